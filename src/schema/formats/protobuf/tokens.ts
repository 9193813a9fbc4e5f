/** The tokens of `.proto` text and of Protobuf's text format. String literals stay as they are written. */
import { Buffer } from 'node:buffer';
import { checkDepth, FORMAT_LIMITS } from '../limits.ts';

const TOKEN =
  /(\s+|\/\/.*|\/\*[^]*?\*\/)|"[^"\\\n]*(?:\\.[^"\\\n]*)*"|'[^'\\\n]*(?:\\.[^'\\\n]*)*'|-?\.?\d(?:[eE][+-]|[\w.])*|-?[\w.]+|[{}[\]()<>=;,:+-]|\/(?!\*)/y;
const ESCAPE = /\\(?:([0-7]{1,3})|[xX]([\da-fA-F]{1,2})|u([\da-fA-F]{4})|U([\da-fA-F]{8})|(.))|[^\\]+/g;
const CONTROL_CHARACTERS: Readonly<Record<string, number>> = { a: 7, b: 8, t: 9, n: 10, v: 11, f: 12, r: 13 };
const NAME_LENGTH_MAX = FORMAT_LIMITS.nameLength;

export const isString = (token: string): boolean => token.startsWith('"') || token.startsWith("'");

export function integerOf(token: string): bigint | null {
  const [, sign, digits] = /^(-?)(0[xX][\da-fA-F]{1,16}|0[0-7]{0,22}|[1-9]\d{0,19})$/.exec(token) ?? [];
  if (digits === undefined) return null;
  return BigInt(digits.replace(/^0(?=\d)/, '0o')) * (sign === '-' ? -1n : 1n);
}

/** Escapes as protoc does for the default of a `bytes` field. */
export function escapeBytes(bytes: Buffer): string {
  return bytes.toString('latin1').replaceAll(/[^ -~]|["'\\]/g, (character) => {
    const short = { '\n': 'n', '\r': 'r', '\t': 't' }[character] ?? (/["'\\]/.test(character) ? character : null);
    return `\\${short ?? character.charCodeAt(0).toString(8).padStart(3, '0')}`;
  });
}

export const quoted = (text: string): string => `"${escapeBytes(Buffer.from(text))}"`;

function unescape(literal: string): Buffer {
  const parts = [...literal.slice(1, -1).matchAll(ESCAPE)].map(([text, octal, hex, short, long, single]) => {
    if (octal !== undefined || hex !== undefined)
      return Buffer.of(Number(octal === undefined ? `0x${hex}` : `0o${octal}`));
    if (short !== undefined || long !== undefined)
      return Buffer.from(String.fromCodePoint(Number(`0x${short ?? long}`)));
    const control = CONTROL_CHARACTERS[single ?? ''];
    return control === undefined ? Buffer.from(single ?? text) : Buffer.of(control);
  });
  return Buffer.concat(parts);
}

export class Tokens {
  readonly #text: string;
  readonly #pattern = new RegExp(TOKEN);
  /** The next token, or '' at the end. */
  #next = '';
  #at = 0;

  constructor(text: string) {
    this.#text = text;
    this.#advance();
  }

  peek(): string {
    return this.#next;
  }

  unexpected(expected: string): Error {
    return this.error(`expected ${expected}, found ${this.#next === '' ? 'the end' : this.#next.slice(0, 40)}`);
  }

  error(message: string): Error {
    return new Error(`line ${this.#text.slice(0, this.#at).split('\n').length}: ${message}`);
  }

  take(): string {
    const token = this.#next;
    if (token === '') throw this.unexpected('more');
    this.#advance();
    return token;
  }

  accept(token: string): boolean {
    return this.#next === token && this.take() !== '';
  }

  expect(token: string): void {
    if (!this.accept(token)) throw this.unexpected(token);
  }

  identifier(): string {
    return this.#name(/^[A-Za-z_]\w*$/);
  }

  /** A name with dots, which may span lines. */
  typeName(): string {
    let name = this.#name(/^\.?(?:[A-Za-z_]\w*(?:\.|$))*$/);
    while (name.endsWith('.') || this.#next.startsWith('.')) {
      if (name.length > NAME_LENGTH_MAX) throw this.error(`a name has more than ${NAME_LENGTH_MAX} characters`);
      name += this.#name(/^\.?(?:[A-Za-z_]\w*(?:\.|$))*$/);
    }
    return name;
  }

  integer(least: number, most: number): number {
    const value = integerOf(this.#next);
    if (value === null || value < least || value > most) throw this.unexpected(`an integer from ${least} to ${most}`);
    this.take();
    return Number(value);
  }

  /** Adjacent literals are one string. */
  bytes(): Buffer {
    if (!isString(this.#next)) throw this.unexpected('a string');
    const parts: Buffer[] = [];
    while (isString(this.#next)) parts.push(unescape(this.take()));
    return Buffer.concat(parts);
  }

  /** The text of an option's value on one line: a scalar, or a message in braces. */
  value(): string {
    const parts: string[] = [];
    let depth = 0;
    do {
      const token = this.take();
      if (['{', '<'].includes(token)) checkDepth((depth += 1));
      else if (['}', '>'].includes(token)) depth -= 1;
      parts.push(token);
    } while (depth > 0 || isString(this.#next) || ['-', '+'].includes(parts.at(-1) ?? ''));
    const isTight = (token: string, at: number): boolean =>
      at === 0 || [':', ',', ';', ']', '/'].includes(token) || ['[', '-', '+', '/'].includes(parts[at - 1] ?? '');
    return parts.map((token, at) => (isTight(token, at) ? token : ` ${token}`)).join('');
  }

  #name(pattern: RegExp): string {
    if (this.#next.length > NAME_LENGTH_MAX) throw this.error(`a name has more than ${NAME_LENGTH_MAX} characters`);
    // protobufjs would drop whatever has this name.
    if (/\b__proto__\b/.test(this.#next)) throw this.error('the name __proto__ is not supported');
    if (this.#next === '' || !pattern.test(this.#next)) throw this.unexpected('a name');
    return this.take();
  }

  #advance(): void {
    for (this.#next = ''; this.#next === '' && this.#pattern.lastIndex < this.#text.length;) {
      this.#at = this.#pattern.lastIndex;
      const match = this.#pattern.exec(this.#text);
      if (match === null) throw this.error(`cannot read ${JSON.stringify(this.#text.slice(this.#at, this.#at + 20))}`);
      if (match[1] === undefined) this.#next = match[0];
    }
  }
}
