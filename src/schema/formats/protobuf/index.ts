/** The Protobuf format. A schema is `.proto` text or a FileDescriptorProto in base64, and a reference's name is an import's path. */
import { Buffer } from 'node:buffer';
import protobuf from 'protobufjs';
import protojson from 'protobufjs/ext/protojson.js';
import { compactJson, member, quoteLargeIntegers } from '../json-text.ts';
import type { JsonObject } from '../json-text.ts';
import { checkDepth, elementBudget, stepBudget } from '../limits.ts';
import type { Encoded, FormatSchema, SchemaSource } from '../schema.ts';
import { ByteInput, zigzagVarint } from '../varints.ts';
import { ProtobufComparison } from './compatibility.ts';
import type { FileDescriptor } from './descriptor.ts';
import { inScope, isMapEntry, messagesOf } from './file.ts';
import type { Message, ProtoFile, Scope } from './file.ts';
import { Linker } from './linker.ts';
import { readDescriptor } from './read-descriptor.ts';
import { readText } from './read-text.ts';
import { checkDecodingWork, checkEncodingWork } from './work.ts';
import { describe, descriptorBytes } from './write-descriptor.ts';

/** Sorts what has no meaning in its order. A map or a group fixes its field's place, since it also declares a message. */
function sortFile(file: ProtoFile): ProtoFile {
  file.imports.sort((left, right) => (left.path < right.path ? -1 : 1));
  for (const [, message] of messagesOf(file, '')) {
    if (!message.messages.some(isMapEntry) && !message.fields.some(({ isGroup }) => isGroup))
      message.fields.sort((left, right) => left.number - right.number);
    message.reservedRanges.sort(([left], [right]) => left - right);
    message.reservedNames.sort();
  }
  return file;
}

/** protobufjs would write a default in place of a missing required field. */
function checkRequired(type: protobuf.Type, message: object): void {
  for (const { name, required, resolvedType, map } of type.fieldsArray) {
    const value = member(message as JsonObject, name);
    if (value === undefined && required) throw new Error(`the required field ${type.name}.${name} is missing`);
    if (value === undefined || !(resolvedType instanceof protobuf.Type)) continue;
    for (const each of map ? Object.values(value as object) : [value].flat())
      checkRequired(resolvedType, each as object);
  }
}

export class ProtobufSchema implements FormatSchema {
  readonly canonical: string;
  readonly #linker: Linker;
  readonly #file: ProtoFile;
  readonly #descriptor: FileDescriptor;
  readonly #normalized: string;

  constructor({ schema, references }: SchemaSource) {
    if (schema.trim() === '') throw new Error('the schema is empty');
    const linker = new Linker(references);
    const { file, descriptor } = linker.load(schema);
    linker.root.resolveAll();
    this.#linker = linker;
    this.canonical = linker.text(descriptor === null ? file : readDescriptor(descriptor, linker.options()));
    this.#file = readText(this.canonical, elementBudget());
    const options = linker.options();
    this.#descriptor = describe(this.#file, linker.symbols, options);
    const described = options.hasUndefined
      ? readText(this.canonical, elementBudget())
      : readDescriptor(descriptorBytes(this.#descriptor, ''), linker.options());
    this.#normalized = linker.text(sortFile(described), { qualify: true });
  }

  normalized(): string {
    return this.#normalized;
  }

  serialized(fileName: string): string {
    return descriptorBytes(this.#descriptor, fileName).toString('base64');
  }

  incompatibilities(writer: this): Iterable<string> {
    return new ProtobufComparison(
      { file: this.#file, symbols: this.#linker.symbols },
      { file: writer.#file, symbols: writer.#linker.symbols },
    ).reasons();
  }

  encode(json: string, message: string | undefined): Encoded {
    const indexes = message === undefined ? [0] : this.#indexesOf(message);
    const type = this.#linker.root.lookupType(this.#nameAt(indexes));
    const text = quoteLargeIntegers(compactJson(json));
    const widest = [...this.#linker.symbols.messages.values()].reduce(
      (most, { fields }) => Math.max(most, fields.length),
      0,
    );
    checkEncodingWork(JSON.parse(text), widest, stepBudget('encoding the value'));
    const value = protojson.fromJsonString(type, text);
    checkRequired(type, value);
    const bytes = type.encode(value).finish();
    const prefix = indexes.join() === '0' ? [0] : [indexes.length, ...indexes];
    return { indexes: Buffer.concat(prefix.map(zigzagVarint)), payload: Buffer.from(bytes) };
  }

  decode(payload: Buffer): string {
    const input = new ByteInput(payload);
    const length = Number(input.long());
    checkDepth(length);
    if (length < 0) throw new Error('the record has no valid message indexes');
    const indexes = length === 0 ? [0] : Array.from({ length }, () => Number(input.long()));
    const type = this.#linker.root.lookupType(this.#nameAt(indexes));
    checkDecodingWork(type, input.rest, stepBudget('decoding the record'));
    return protojson.toJsonString(type, type.decode(input.rest));
  }

  #nameAt(indexes: readonly number[]): string {
    let [scope, name]: [Scope, string] = [this.#file, this.#file.package];
    for (const index of indexes) {
      const message: Message | undefined = scope.messages[index];
      if (message === undefined || isMapEntry(message))
        throw new Error(`the schema has no message at the indexes ${indexes.join(', ')}`);
      [scope, name] = [message, inScope(name, message.name)];
    }
    return `.${name}`;
  }

  /** @param wanted with or without the package */
  #indexesOf(wanted: string): readonly number[] {
    const names = [...messagesOf(this.#file, '')].flatMap(([name, message]) => (isMapEntry(message) ? [] : name));
    const found = names.find((name) => wanted === name || wanted === inScope(this.#file.package, name));
    if (found === undefined) throw new Error(`the schema has no message ${wanted}; it has ${names.join(', ')}`);
    let scope: Scope = this.#file;
    return found.split('.').map((part) => {
      const index = scope.messages.findIndex(({ name }) => name === part);
      scope = scope.messages[index] ?? scope;
      return index;
    });
  }
}
