/**
 * Avro's binary encoding to its JSON encoding. avsc's decoder is not used: it rounds large longs, and a few bytes that announce
 * 2^50 nulls keep it busy for ever.
 */
import { isUtf8 } from 'node:buffer';
import { Budget, checkDepth, FORMAT_LIMITS, stepBudget } from '../limits.ts';
import type { ByteInput } from '../varints.ts';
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
  readonly #input: ByteInput;
  readonly #steps = stepBudget('decoding the record');
  readonly #length = new Budget(FORMAT_LIMITS.decodedLength, 'the decoded record has too many characters');

  constructor(input: ByteInput) {
    this.#input = input;
  }

  value(type: AvroType, depth = 0): string {
    this.#steps.spend();
    checkDepth(depth);
    switch (type.kind) {
      case 'null':
        return 'null';
      case 'boolean':
        return this.#choose(['false', 'true'], this.#input.take(1).readUInt8(), 'boolean');
      case 'int':
      case 'long': {
        const value = this.#input.long();
        if (type.kind === 'int' && BigInt.asIntN(32, value) !== value) throw new Error(`${value} is not an int`);
        return String(value);
      }
      case 'float':
        return floatJson(shortestFloat(this.#input.take(4).readFloatLE()));
      case 'double':
        return floatJson(this.#input.take(8).readDoubleLE());
      case 'bytes':
      case 'fixed':
        return this.#quote(
          this.#input.take('size' in type ? type.size : Number(this.#input.long())).toString('latin1'),
        );
      case 'string':
        return this.#string();
      case 'enum':
        return this.#quote(this.#choose(type.symbols, Number(this.#input.long()), type.name));
      case 'array':
        return `[${this.#blocks(() => this.value(type.element, depth + 1))}]`;
      case 'map':
        return `{${this.#blocks(() => `${this.#string()}:${this.value(type.element, depth + 1)}`)}}`;
      case 'record':
        return `{${type.fields.map((field) => `${this.#quote(field.name)}:${this.value(field.type, depth + 1)}`).join(',')}}`;
      case 'union': {
        const branch = this.#choose(type.branches, Number(this.#input.long()), 'union');
        return branch.kind === 'null' ? 'null' : `{${this.#quote(typeName(branch))}:${this.value(branch, depth + 1)}}`;
      }
    }
  }

  #quote(text: string): string {
    this.#length.spend(text.length);
    return JSON.stringify(text);
  }

  #string(): string {
    const bytes = this.#input.take(Number(this.#input.long()));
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
    for (let count = Number(this.#input.long()); count !== 0; count = Number(this.#input.long())) {
      // A negative count is followed by the block's size.
      if (count < 0) this.#input.long();
      for (let left = Math.abs(count); left > 0; left -= 1) items.push(item());
    }
    return items.join(',');
  }
}
