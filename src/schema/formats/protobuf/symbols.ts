/** The names that a set of `.proto` files defines, and protoc's rule for finding one from inside a scope. */
import type protobuf from 'protobufjs';
import { FORMAT_LIMITS, stepBudget } from '../limits.ts';
import { inScope, messagesOf } from './file.ts';
import type { Message, ProtoFile, Scope } from './file.ts';

export type SymbolKind = 'package' | 'message' | 'enum' | 'extension' | 'service';

export class Symbols {
  /** By full name. Those of `google/protobuf` are not here. */
  readonly messages = new Map<string, Message>();
  readonly #kinds = new Map<string, SymbolKind>();
  readonly #resolved = new Map<string, string>();
  readonly #budget = stepBudget('resolving the names');

  kindOf(fullName: string): SymbolKind | undefined {
    return this.#kinds.get(fullName.replace(/^\./, ''));
  }

  addFile(file: ProtoFile): void {
    const parts = file.package === '' ? [] : file.package.split('.');
    for (const at of parts.keys()) this.#define(parts.slice(0, at + 1).join('.'), 'package');
    for (const { name } of file.services) this.#define(inScope(file.package, name), 'service');
    this.#addScope(file, file.package);
    for (const [name, message] of messagesOf(file, file.package)) {
      this.#define(name, 'message');
      this.messages.set(name, message);
      this.#addScope(message, name);
    }
  }

  addLibrary({ nested = {} }: protobuf.INamespace, scope = ''): void {
    for (const [name, json] of Object.entries(nested)) {
      this.#kinds.set(inScope(scope, name), 'fields' in json ? 'message' : 'values' in json ? 'enum' : 'package');
      this.addLibrary(json as protobuf.INamespace, inScope(scope, name));
    }
  }

  /** Returns the full name with a leading dot. The innermost scope that has the name's first part decides. */
  resolve(name: string, scope: string, kinds: readonly SymbolKind[] = ['message', 'enum']): string {
    const found = this.find(name, scope, kinds);
    if (found !== null) return found;
    throw new Error(
      `${name}${scope === '' ? '' : `, used in ${scope},`} is not defined; is an import or a reference missing?`,
    );
  }

  /** Like {@link resolve}, but null for a name that is not defined. */
  find(name: string, scope: string, kinds: readonly SymbolKind[]): string | null {
    const key = `${kinds[0]} ${scope} ${name}`;
    const found = this.#resolved.get(key) ?? this.#search(name, scope, kinds);
    if (found !== null) this.#resolved.set(key, found);
    return found;
  }

  #search(name: string, scope: string, kinds: readonly SymbolKind[]): string | null {
    const [first = '', ...rest] = name.split('.');
    const parts = first === '' || scope === '' ? [] : scope.split('.');
    for (let length = parts.length; length >= 0; length -= 1) {
      const outer = parts.slice(0, length).join('.');
      this.#budget.spend(1 + (outer.length >> 6));
      const fullName = inScope(outer, name.replace(/^\./, ''));
      if (kinds.some((kind) => kind === this.#kinds.get(fullName))) return `.${fullName}`;
      if (
        rest.length > 0 &&
        ['package', 'message'].includes(this.#kinds.get(inScope(outer, first)) ?? '') &&
        kinds[0] !== 'extension'
      )
        break;
    }
    return null;
  }

  #addScope({ enums, extensions }: Scope, scope: string): void {
    for (const { name } of enums) this.#define(inScope(scope, name), 'enum');
    for (const { name } of extensions) this.#define(inScope(scope, name), 'extension');
  }

  #define(name: string, kind: SymbolKind): void {
    if (name.length > FORMAT_LIMITS.nameLength)
      throw new Error(`a full name has more than ${FORMAT_LIMITS.nameLength} characters`);
    const known = this.#kinds.get(name);
    if (known !== undefined && (known !== 'package' || kind !== 'package')) throw new Error(`${name} is defined twice`);
    this.#kinds.set(name, kind);
  }
}
