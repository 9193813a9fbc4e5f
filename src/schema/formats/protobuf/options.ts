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
    const encoded = options.map(({ name, value }) => {
      const path = (name.match(/\([^)]*\)|\w+/g) ?? []).map((part) =>
        part.startsWith('(') ? `[${this.#symbols?.resolve(part.slice(1, -1), scope, ['extension']).slice(1)}]` : part,
      );
      const text = `${path.join(' { ')}: ${value}${' }'.repeat(path.length - 1)}`;
      this.#budget.spend(type.fieldsArray.length + (text.length >> 1));
      return type.encode(textformat.fromText(type, text)).finish();
    });
    return Buffer.concat(encoded);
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
