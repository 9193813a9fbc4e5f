/** Converts options between `.proto` text and the bytes of a descriptor, by way of Protobuf's text format. */
import { Buffer } from 'node:buffer';
import protobuf from 'protobufjs';
import textformat from 'protobufjs/ext/textformat.js';
import type { Budget } from '../limits.ts';
import type { Option } from './file.ts';
import type { Symbols } from './symbols.ts';
import { Tokens } from './tokens.ts';
import { checkDecodingWork } from './work.ts';

export type OptionTarget =
  | 'File'
  | 'Message'
  | 'Field'
  | 'Oneof'
  | 'Enum'
  | 'EnumValue'
  | 'Service'
  | 'Method'
  | 'ExtensionRange';

export class OptionCodec {
  /** Whether `encode` left out a custom option that nothing defines. Kafka Connect uses `confluent.field_meta` without its import. */
  hasUndefined = false;
  readonly #root: protobuf.Root;
  readonly #symbols: Symbols | null;
  readonly #budget: Budget;

  /** @param symbols those of `root`; without them, custom options are left out */
  constructor(root: protobuf.Root, symbols: Symbols | null, budget: Budget) {
    this.#root = root;
    this.#symbols = symbols;
    this.#budget = budget;
  }

  encode(target: OptionTarget, options: readonly Option[], scope: string): Uint8Array | undefined {
    if (options.length === 0) return undefined;
    const type = this.#root.lookupType(`.google.protobuf.${target}Options`);
    const encoded = options.flatMap(({ name, value }) => {
      const path = (name.match(/\([^)]*\)|\w+/g) ?? []).map((part) =>
        part.startsWith('(') ? this.#extension(part.slice(1, -1), scope) : part,
      );
      if (path.includes(null)) {
        this.hasUndefined = true;
        return [];
      }
      const text = `${path.join(' { ')}: ${value}${' }'.repeat(path.length - 1)}`;
      this.#budget.spend(type.fieldsArray.length + (text.length >> 1));
      return type.encode(textformat.fromText(type, text)).finish();
    });
    return encoded.length === 0 ? undefined : Buffer.concat(encoded);
  }

  #extension(name: string, scope: string): string | null {
    const fullName = this.#symbols?.find(name, scope, ['extension']) ?? null;
    return fullName === null ? null : `[${fullName.slice(1)}]`;
  }

  decode(target: OptionTarget, bytes: Uint8Array | undefined): Option[] {
    if (bytes === undefined || bytes.length === 0) return [];
    const type = this.#root.lookupType(`.google.protobuf.${target}Options`);
    checkDecodingWork(type, bytes, this.#budget);
    const reader = protobuf.Reader.create(bytes);
    reader.discardUnknown = false;
    const tokens = new Tokens(textformat.toText(type, type.decode(reader), { unknowns: this.#symbols !== null }));
    const options: Option[] = [];
    while (tokens.peek() !== '') {
      if (/^\d/.test(tokens.peek()))
        throw new Error(
          `the option number ${tokens.peek()} of ${target}Options is not defined; is an import or a reference missing?`,
        );
      const name = tokens.accept('[') ? `(${tokens.take()})` : tokens.take();
      tokens.accept(']');
      tokens.accept(':');
      options.push({ name, value: tokens.value() });
    }
    return options;
  }
}
