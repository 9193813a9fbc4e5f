/** Finds the bindings of one exchange that a message takes. It follows the table by differences, and is never rebuilt. */
import type { RecordHeader } from '../../../../storage/batch/index.ts';
import { PersistentMap } from '../../../cluster/metadata/index.ts';
import { isHashType, routingTypeOf, SQL_FILTER_ARGUMENT } from '../../../cluster/metadata/routing/index.ts';
import type { Binding, Exchange } from '../../../cluster/metadata/routing/index.ts';
import { compileSqlFilter } from '../../../message/index.ts';
import { HashPicker } from './hash-picker.ts';
import { headerKeys, headersTest, requiredKeys } from './header-bindings.ts';
import { TopicTrie } from './topic-trie.ts';

type HeaderTest = (headers: readonly RecordHeader[]) => boolean;

export class ExchangeMatcher {
  readonly #type: unknown;
  readonly #isReachable: (binding: Binding) => boolean;
  readonly #picker: HashPicker | null;
  readonly #trie = new TopicTrie<Binding>();
  /** A fanout exchange keeps all bindings under the empty key. */
  readonly #byKey = new Map<string, Set<Binding>>();
  /** Where a headers exchange has put each binding in `#byKey`. */
  readonly #headerKeys = new Map<Binding, readonly string[]>();
  readonly #tests = new Map<Binding, readonly HeaderTest[]>();
  #bindings: ReadonlyMap<string, Binding> = PersistentMap.from();

  /** @param isReachable a hash exchange passes over a binding for which it is false */
  constructor(exchange: Exchange, isReachable: (binding: Binding) => boolean) {
    const type = routingTypeOf(exchange);
    this.#type = type;
    this.#isReachable = isReachable;
    this.#picker = isHashType(type) ? new HashPicker(exchange) : null;
  }

  /** Whether the result of `match` can depend on the headers. */
  get readsHeaders(): boolean {
    return this.#tests.size > 0 || this.#picker?.readsHeaders === true;
  }

  update(bindings: ReadonlyMap<string, Binding>): void {
    for (const { before, after } of PersistentMap.changes(this.#bindings, bindings)) {
      if (before !== undefined) this.#remove(before);
      if (after !== undefined) this.#add(after);
    }
    this.#bindings = bindings;
  }

  /** A binding may be returned once for each key. */
  match(keys: readonly string[], headers: readonly RecordHeader[]): readonly Binding[] {
    if (this.#picker !== null) {
      const picked = this.#picker.pick(keys, headers, (each) => this.#isReachable(each) && this.#passes(each, headers));
      return picked === undefined ? [] : [picked];
    }
    const found = this.#candidates(keys, headers);
    return this.readsHeaders ? found.filter((binding) => this.#passes(binding, headers)) : found;
  }

  #passes(binding: Binding, headers: readonly RecordHeader[]): boolean {
    return this.#tests.get(binding)?.every((test) => test(headers)) ?? true;
  }

  #candidates(keys: readonly string[], headers: readonly RecordHeader[]): readonly Binding[] {
    const under = (key: string): Binding[] => [...(this.#byKey.get(key) ?? [])];
    if (this.#type === 'topic') return keys.flatMap((key) => this.#trie.match(key));
    if (this.#type === 'headers') return [...new Set(headerKeys(headers).flatMap(under))];
    return this.#type === 'direct' ? keys.flatMap(under) : under('');
  }

  #keysOf(binding: Binding): readonly string[] {
    return this.#headerKeys.get(binding) ?? [this.#type === 'direct' ? binding.routingKey : ''];
  }

  #add(binding: Binding): void {
    const sql = binding.arguments[SQL_FILTER_ARGUMENT];
    const filter = typeof sql === 'string' ? compileSqlFilter(sql) : null;
    const tests = filter?.kind === 'filter' ? [filter.matches] : [];
    if (this.#type === 'headers') tests.push(headersTest(binding.arguments));
    if (tests.length > 0) this.#tests.set(binding, tests);
    if (this.#picker !== null) return this.#picker.add(binding);
    if (this.#type === 'topic') return this.#trie.add(binding.routingKey, binding);
    const sharing = (key: string): number => this.#byKey.get(key)?.size ?? 0;
    if (this.#type === 'headers') this.#headerKeys.set(binding, requiredKeys(binding.arguments, sharing));
    for (const key of this.#keysOf(binding))
      this.#byKey.set(key, (this.#byKey.get(key) ?? new Set<Binding>()).add(binding));
  }

  #remove(binding: Binding): void {
    this.#tests.delete(binding);
    if (this.#picker !== null) return this.#picker.delete(binding);
    if (this.#type === 'topic') return this.#trie.delete(binding.routingKey, binding);
    for (const key of this.#keysOf(binding)) {
      const same = this.#byKey.get(key);
      if (same?.delete(binding) === true && same.size === 0) this.#byKey.delete(key);
    }
    this.#headerKeys.delete(binding);
  }
}
