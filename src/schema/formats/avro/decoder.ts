/**
 * Avro's binary encoding to its JSON encoding. avsc's decoder is not used: it rounds large longs, and a few bytes that announce
 * 2^50 nulls keep it busy for ever.
 */
import type { Buffer } from 'node:buffer';
import { isUtf8 } from 'node:buffer';
import { Budget, checkDepth, FORMAT_LIMITS, stepBudget } from '../limits.ts';
import { typeName } from './types.ts';
import type { AvroType } from './types.ts';

/** The shortest decimal that is read as this 32-bit float. */
function shortestFloat(value: number): number {
  for (let digits = 1; digits < 10; digits += 1) {
    const rounded = Number(value.toPrecision(digits));
    if (Math.fround(rounded) === value) return rounded;
  }
  return value;
}

const floatJson = (value: number): string => (Number.isFinite(value) ? String(value) : `"${value}"`);

export class AvroDecoder {
  readonly #bytes: Buffer;
  readonly #steps = stepBudget('decoding the record');
  readonly #length = new Budget(FORMAT_LIMITS.decodedLength, 'the decoded record has too many characters');
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  get rest(): Buffer {
    return this.#bytes.subarray(this.#at);
  }

  /** A zigzag varint. */
  long(): bigint {
    let value = 0n;
    for (let shift = 0n; shift < 70n; shift += 7n) {
      const byte = this.#bytes[this.#at++];
      if (byte === undefined) throw new Error('the record ends too early');
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80 && value >> 64n === 0n) return (value >> 1n) ^ -(value & 1n);
    }
    throw new Error('an integer has more than 64 bits');
  }

  value(type: AvroType, depth = 0): string {
    this.#steps.spend();
    checkDepth(depth);
    switch (type.kind) {
      case 'null':
        return 'null';
      case 'boolean':
        return this.#choose(['false', 'true'], this.#take(1).readUInt8(), 'boolean');
      case 'int':
      case 'long': {
        const value = this.long();
        if (type.kind === 'int' && BigInt.asIntN(32, value) !== value) throw new Error(`${value} is not an int`);
        return String(value);
      }
      case 'float':
        return floatJson(shortestFloat(this.#take(4).readFloatLE()));
      case 'double':
        return floatJson(this.#take(8).readDoubleLE());
      case 'bytes':
      case 'fixed':
        return this.#quote(this.#take('size' in type ? type.size : Number(this.long())).toString('latin1'));
      case 'string':
        return this.#string();
      case 'enum':
        return this.#quote(this.#choose(type.symbols, Number(this.long()), type.name));
      case 'array':
        return `[${this.#blocks(() => this.value(type.element, depth + 1))}]`;
      case 'map':
        return `{${this.#blocks(() => `${this.#string()}:${this.value(type.element, depth + 1)}`)}}`;
      case 'record':
        return `{${type.fields.map((field) => `${this.#quote(field.name)}:${this.value(field.type, depth + 1)}`).join(',')}}`;
      case 'union': {
        const branch = this.#choose(type.branches, Number(this.long()), 'union');
        return branch.kind === 'null' ? 'null' : `{${this.#quote(typeName(branch))}:${this.value(branch, depth + 1)}}`;
      }
    }
  }

  #quote(text: string): string {
    this.#length.spend(text.length);
    return JSON.stringify(text);
  }

  #take(length: number): Buffer {
    if (length < 0 || this.#at + length > this.#bytes.length) throw new Error('the record ends too early');
    return this.#bytes.subarray(this.#at, (this.#at += length));
  }

  #string(): string {
    const bytes = this.#take(Number(this.long()));
    if (!isUtf8(bytes)) throw new Error('a string is not valid UTF-8');
    return this.#quote(bytes.toString());
  }

  #choose<Choice>(choices: readonly Choice[], index: number, name: string): Choice {
    const choice = choices[index];
    if (choice === undefined) throw new Error(`${index} is not a valid index of ${name}`);
    return choice;
  }

  #blocks(item: () => string): string {
    const items: string[] = [];
    for (let count = Number(this.long()); count !== 0; count = Number(this.long())) {
      // A negative count is followed by the block's size.
      if (count < 0) this.long();
      for (let left = Math.abs(count); left > 0; left -= 1) items.push(item());
    }
    return items.join(',');
  }
}
