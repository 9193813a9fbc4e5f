/** Reads a FileDescriptorProto into a `ProtoFile`. The caller writes that as text and reads it again, which checks it. */
import type { Buffer } from 'node:buffer';
import { Budget, FORMAT_LIMITS } from '../limits.ts';
import { EDITION_2023, FILE_DESCRIPTOR, LABELS } from './descriptor.ts';
import type {
  EnumDescriptor,
  FieldDescriptor,
  FileDescriptor,
  MessageDescriptor,
  RangeDescriptor,
  ServiceDescriptor,
} from './descriptor.ts';
import { FIELD_NUMBER_MAX, FIELD_TYPES, isMapEntry, jsonName, mapEntryName } from './file.ts';
import type { Element, Enum, Field, Message, Option, ProtoFile, Range, Service } from './file.ts';
import type { OptionCodec, OptionTarget } from './options.ts';
import { quoted } from './tokens.ts';
import { checkDecodingWork } from './work.ts';

/** What is written into the text without quotes must be one token. */
function word(text: string | undefined, pattern = /^[A-Za-z_]\w*$/): string {
  if (text === undefined || !pattern.test(text))
    throw new Error(`the descriptor has the invalid name or value ${JSON.stringify(text ?? '')}`);
  return text;
}

const dotted = (text: string | undefined): string => word(text, /^[\w.]+$/);

/** A message's ranges exclude their end. */
const messageRange = ({ start = 0, end = 0 }: RangeDescriptor): Range => [start, Math.min(end - 1, FIELD_NUMBER_MAX)];

function pseudoOptions({ name = '', defaultValue, jsonName: given }: FieldDescriptor, type: string): Option[] {
  const options: Option[] = [];
  if (defaultValue !== undefined) {
    const value =
      type === 'string'
        ? quoted(defaultValue)
        : type === 'bytes'
          ? `"${word(defaultValue, /^(?:[^"\\\n]|\\.)*$/)}"`
          : word(defaultValue, /^[\w.+-]+$/);
    options.push({ name: 'default', value });
  }
  if (given !== undefined && given !== jsonName(name)) options.push({ name: 'json_name', value: quoted(given) });
  return options;
}

class DescriptorReader {
  readonly #options: OptionCodec;
  readonly #syntax: string;

  constructor(options: OptionCodec, { syntax, edition }: FileDescriptor) {
    this.#options = options;
    if (syntax === 'editions' && edition !== EDITION_2023)
      throw new Error('only proto2, proto3 and edition 2023 are supported');
    this.#syntax = syntax === 'editions' ? '2023' : word(syntax || 'proto2', /^proto[23]$/);
  }

  file(file: FileDescriptor): ProtoFile {
    const [open, weak] = [new Set(file.publicDependency), new Set(file.weakDependency)];
    return {
      syntax: this.#syntax,
      package: file.package ? dotted(file.package) : '',
      imports: file.dependency.map((path, at) => ({
        path,
        modifier: open.has(at) ? 'public' : weak.has(at) ? 'weak' : '',
      })),
      options: this.#options.decode('File', file.options),
      messages: file.messageType.map((message) => this.#message(message, new Set())),
      enums: file.enumType.map((each) => this.#enum(each)),
      extensions: file.extension.map((field) => this.#field(field, [])),
      services: file.service.map((service) => this.#service(service)),
    };
  }

  #element(target: OptionTarget, { name, options }: Pick<FieldDescriptor, 'name' | 'options'>): Element {
    return { name: word(name), options: this.#options.decode(target, options) };
  }

  #field(field: FieldDescriptor, oneofs: readonly Element[]): Field {
    const { name, options } = this.#element('Field', field);
    const kind = FIELD_TYPES[field.type ?? 0];
    const type = field.typeName ? dotted(field.typeName) : word(kind);
    const oneof =
      field.oneofIndex === undefined || field.proto3Optional === true ? null : word(oneofs[field.oneofIndex]?.name);
    const label = LABELS[field.label ?? 1] ?? '';
    const isUnlabelled =
      oneof !== null || (this.#syntax !== 'proto2' && label !== 'repeated' && field.proto3Optional !== true);
    return {
      name,
      options: [...pseudoOptions(field, type), ...options],
      number: field.number ?? 0,
      label: isUnlabelled ? '' : label,
      type,
      isGroup: kind === 'group' && this.#syntax === 'proto2',
      oneof,
      extendee: field.extendee ? dotted(field.extendee) : null,
    };
  }

  /** @param entryNames what the entries of the enclosing message's map fields would be called */
  #message(message: MessageDescriptor, entryNames: ReadonlySet<string>): Message {
    const oneofs = message.oneofDecl.map((oneof) => this.#element('Oneof', oneof));
    const fields = message.field.map((field) => this.#field(field, oneofs));
    const [names, used] = [
      new Set(fields.map(({ name }) => mapEntryName(name))),
      new Set(fields.map(({ oneof }) => oneof)),
    ];
    const result = {
      ...this.#element('Message', message),
      fields,
      oneofs: oneofs.filter(({ name }) => used.has(name)),
      messages: message.nestedType.map((nested) => this.#message(nested, names)),
      enums: message.enumType.map((each) => this.#enum(each)),
      extensions: message.extension.map((field) => this.#field(field, [])),
      extensionRanges: message.extensionRange.map((range) => ({
        range: messageRange(range),
        options: this.#options.decode('ExtensionRange', range.options),
      })),
      reservedRanges: message.reservedRange.map(messageRange),
      reservedNames: message.reservedName.map((name) => word(name)),
      isImplicit: false,
    };
    return { ...result, isImplicit: isMapEntry(result) && entryNames.has(result.name) };
  }

  #enum(definition: EnumDescriptor): Enum {
    return {
      ...this.#element('Enum', definition),
      values: definition.value.map((value) => ({ ...this.#element('EnumValue', value), number: value.number ?? 0 })),
      reservedRanges: definition.reservedRange.map(({ start = 0, end = 0 }) => [start, end]),
      reservedNames: definition.reservedName.map((name) => word(name)),
    };
  }

  #service(service: ServiceDescriptor): Service {
    const methods = service.method.map((method) => ({
      ...this.#element('Method', method),
      input: dotted(method.inputType),
      output: dotted(method.outputType),
      clientStreaming: method.clientStreaming === true,
      serverStreaming: method.serverStreaming === true,
    }));
    return { ...this.#element('Service', service), methods };
  }
}

export function readDescriptor(bytes: Buffer, options: OptionCodec): ProtoFile {
  checkDecodingWork(FILE_DESCRIPTOR, bytes, new Budget(FORMAT_LIMITS.elements * 30, 'the descriptor is too large'));
  const file = FILE_DESCRIPTOR.toObject(FILE_DESCRIPTOR.decode(bytes), { arrays: true }) as FileDescriptor;
  return new DescriptorReader(options, file).file(file);
}
