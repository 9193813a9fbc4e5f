/**
 * The ACLs on the routing keys of one exchange. The topics of JMS and STOMP are such keys.
 *
 * A subscription with wildcards needs read on every key that it could match. Reading or writing the whole exchange is the pattern `#`,
 * so code that names no key cannot pass a deny on one. Subscriptions are checked when they bind and when ACLs change, not per message.
 */
import { isWildcardWord, keyResource, parseExchangeResource } from '../cluster/metadata/index.ts';
import type { Acl } from '../cluster/metadata/index.ts';
import { AclIndex } from './acl-index.ts';
import type { AclMatch } from './acl-index.ts';
import type { Caller } from './principal.ts';

type Words = readonly string[];

function patternOf(key: string): Words {
  const words = key.split('.');
  return words.includes('>') ? [...words.slice(0, words.indexOf('>')), '#'] : words;
}

function matchesKey(pattern: Words, key: string): boolean {
  const words = key === '' ? [] : key.split('.');
  // Whether the pattern so far matches the first 0, 1, 2 … words.
  let matched = [true, ...words.map(() => false)];
  for (const wanted of pattern) {
    const [before, first] = [matched, matched.indexOf(true)];
    if (first < 0) return false;
    matched = before.map((_each, count) =>
      wanted === '#' ? count >= first : before[count - 1] === true && (wanted === '*' || wanted === words[count - 1]),
    );
  }
  return matched[words.length] === true;
}

function matchesAnyWithPrefix(pattern: Words, prefix: string): boolean {
  const words = prefix.split('.');
  for (const [at, word] of words.entries()) {
    const wanted = pattern[at];
    if (wanted === undefined || wanted === '#') return wanted === '#';
    if (wanted !== '*' && !(at === words.length - 1 ? wanted.startsWith(word) : wanted === word)) return false;
  }
  return true;
}

export class KeyAcls {
  readonly #exchange: string;
  readonly #acls: readonly Acl[];
  readonly #index: AclIndex;

  constructor(exchange: string, acls: readonly Acl[]) {
    this.#exchange = exchange;
    this.#acls = acls;
    this.#index = new AclIndex(acls);
  }

  /** @param key a binding key for `read`, a message's key for `write`, or null for all keys */
  match(caller: Caller, operation: 'read' | 'write', key: string | null): AclMatch {
    const exact = (text: string): AclMatch =>
      this.#index.match(caller, operation, 'topic', keyResource(this.#exchange, text));
    if (key !== null && (operation === 'write' || !key.split('.').some(isWildcardWord))) return exact(key);
    const pattern = patternOf(key ?? '#');
    const overlaps = (acl: Acl): boolean =>
      (acl.pattern === 'prefixed' ? matchesAnyWithPrefix : matchesKey)(pattern, this.#keyOf(acl));
    const own = this.#index.aclsOf(caller, operation, 'topic');
    const deny = own.find((acl) => acl.permission === 'deny' && overlaps(acl));
    if (deny !== undefined) return deny;
    const fixed = pattern.slice(0, pattern.findIndex(isWildcardWord));
    const start = [...fixed, ''].join('.');
    const grant = own.find(
      (acl) => acl.permission === 'allow' && acl.pattern === 'prefixed' && start.startsWith(this.#keyOf(acl)),
    );
    // `prices.#` also matches `prices`, which the prefix `prices.` does not cover.
    const parent = fixed.join('.');
    if (grant !== undefined && !(matchesKey(pattern, parent) && typeof exact(parent) === 'string')) return grant;
    return this.#acls.some(overlaps) ? 'no-matching-acl' : 'no-acls';
  }

  /** Whoever may use a key may describe its exchange, because clients check or redeclare that first. */
  describeGrant(caller: Caller): Acl | undefined {
    return this.#index.aclsOf(caller, 'describe', 'topic').find(({ permission }) => permission === 'allow');
  }

  #keyOf({ name }: Acl): string {
    return name.slice(this.#exchange.length + 1);
  }
}

/** By the resource of their exchange. */
export function indexKeyAcls(acls: Iterable<Acl>): ReadonlyMap<string, KeyAcls> {
  const lists = new Map<string, Acl[]>();
  for (const acl of acls) {
    const resource = acl.resourceType === 'topic' ? parseExchangeResource(acl.name) : null;
    if (resource?.key == null) continue;
    const list = lists.get(resource.exchange) ?? [];
    list.push(acl);
    lists.set(resource.exchange, list);
  }
  return new Map([...lists].map(([exchange, list]) => [exchange, new KeyAcls(exchange, list)]));
}
