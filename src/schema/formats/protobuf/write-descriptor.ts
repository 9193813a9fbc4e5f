/** Writes a linked `ProtoFile` as a FileDescriptorProto, as protoc would. */
import { Buffer } from 'node:buffer';
import { EDITION_2023, FILE_DESCRIPTOR, LABELS } from './descriptor.ts';
import type {
  EnumDescriptor,
  FieldDescriptor,
  FileDescriptor,
  MessageDescriptor,
  ServiceDescriptor,
} from './descriptor.ts';
import { FIELD_TYPES, inScope, isEdition, isScalar, jsonName, optionOf } from './file.ts';
import type { Element, Enum, Field, Message, ProtoFile, Service } from './file.ts';
import type { OptionCodec, OptionTarget } from './options.ts';
import type { Symbols } from './symbols.ts';
import { escapeBytes, integerOf, Tokens } from './tokens.ts';

function defaultValue(field: Field): string | undefined {
  const text = optionOf(field, 'default');
  if (text === undefined) return undefined;
  if (field.type === 'string') return new Tokens(text).bytes().toString();
  if (field.type === 'bytes') return escapeBytes(new Tokens(text).bytes());
  if (field.type !== 'float' && field.type !== 'double') return String(integerOf(text) ?? text);
  const number = Number(integerOf(text) ?? text);
  return Number.isFinite(number) ? String(number) : text;
}

class DescriptorWriter {
  readonly #file: ProtoFile;
  readonly #symbols: Symbols;
  readonly #options: OptionCodec;

  constructor(file: ProtoFile, symbols: Symbols, options: OptionCodec) {
    this.#file = file;
    this.#symbols = symbols;
    this.#options = options;
  }

  file(): FileDescriptor {
    const { syntax, package: scope, imports, options, messages, enums, services, extensions } = this.#file;
    const importsWith = (modifier: string): number[] =>
      imports.flatMap((each, at) => (each.modifier === modifier ? at : []));
    return {
      package: scope || undefined,
      dependency: imports.map(({ path }) => path),
      publicDependency: importsWith('public'),
      weakDependency: importsWith('weak'),
      messageType: messages.map((message) => this.#message(message, scope)),
      enumType: enums.map((each) => this.#enum(each, scope)),
      service: services.map((service) => this.#service(service, scope)),
      extension: extensions.map((field) => this.#field(field, scope, undefined)),
      options: this.#options.encode('File', options, scope),
      syntax: isEdition(syntax) ? 'editions' : syntax === 'proto3' ? syntax : undefined,
      edition: isEdition(syntax) ? EDITION_2023 : undefined,
    };
  }

  #element(target: OptionTarget, { name, options }: Element, scope: string): Pick<FieldDescriptor, 'name' | 'options'> {
    return { name, options: this.#options.encode(target, options, scope) };
  }

  #isProto3Optional({ label }: Field): boolean {
    return this.#file.syntax === 'proto3' && label === 'optional';
  }

  #field(field: Field, scope: string, oneofIndex: number | undefined): FieldDescriptor {
    const typeName = isScalar(field.type) ? undefined : this.#symbols.resolve(field.type, scope);
    const kind = typeName === undefined ? field.type : field.isGroup ? 'group' : this.#symbols.kindOf(typeName);
    const options = field.options.filter(({ name }) => name !== 'default' && name !== 'json_name');
    const givenName = optionOf(field, 'json_name');
    return {
      ...this.#element('Field', { name: field.name, options }, scope),
      number: field.number,
      label: LABELS.indexOf(field.label || 'optional'),
      type: FIELD_TYPES.indexOf(kind ?? ''),
      typeName,
      extendee: field.extendee === null ? undefined : this.#symbols.resolve(field.extendee, scope),
      defaultValue: defaultValue(field),
      oneofIndex,
      jsonName: givenName === undefined ? jsonName(field.name) : new Tokens(givenName).bytes().toString(),
      proto3Optional: this.#isProto3Optional(field) || undefined,
    };
  }

  #message(message: Message, outer: string): MessageDescriptor {
    const scope = inScope(outer, message.name);
    const oneofDecl = message.oneofs.map((oneof) => this.#element('Oneof', oneof, scope));
    const taken = new Set([...message.fields, ...message.oneofs].map(({ name }) => name));
    const oneofIndex = (field: Field): number | undefined => {
      if (field.oneof !== null) return message.oneofs.findIndex(({ name }) => name === field.oneof);
      if (!this.#isProto3Optional(field)) return undefined;
      // An optional field of proto3 is the only member of a oneof of its own.
      let name = field.name.replace(/^_?/, '_');
      while (taken.has(name)) name = `X${name}`;
      taken.add(name);
      return oneofDecl.push({ name }) - 1;
    };
    return {
      ...this.#element('Message', message, outer),
      field: message.fields.map((field) => this.#field(field, scope, oneofIndex(field))),
      oneofDecl,
      extension: message.extensions.map((field) => this.#field(field, scope, undefined)),
      nestedType: message.messages.map((nested) => this.#message(nested, scope)),
      enumType: message.enums.map((each) => this.#enum(each, scope)),
      extensionRange: message.extensionRanges.map(({ range: [start, end], options }) => ({
        start,
        end: end + 1,
        options: this.#options.encode('ExtensionRange', options, scope),
      })),
      reservedRange: message.reservedRanges.map(([start, end]) => ({ start, end: end + 1 })),
      reservedName: message.reservedNames,
    };
  }

  #enum(definition: Enum, scope: string): EnumDescriptor {
    return {
      ...this.#element('Enum', definition, scope),
      value: definition.values.map((value) => ({ ...this.#element('EnumValue', value, scope), number: value.number })),
      reservedRange: definition.reservedRanges.map(([start, end]) => ({ start, end })),
      reservedName: definition.reservedNames,
    };
  }

  #service(service: Service, scope: string): ServiceDescriptor {
    const method = service.methods.map((each) => ({
      ...this.#element('Method', each, scope),
      inputType: this.#symbols.resolve(each.input, scope, ['message']),
      outputType: this.#symbols.resolve(each.output, scope, ['message']),
      clientStreaming: each.clientStreaming || undefined,
      serverStreaming: each.serverStreaming || undefined,
    }));
    return { ...this.#element('Service', service, scope), method };
  }
}

export function describe(file: ProtoFile, symbols: Symbols, options: OptionCodec): FileDescriptor {
  return new DescriptorWriter(file, symbols, options).file();
}

export function descriptorBytes(descriptor: FileDescriptor, name: string): Buffer {
  return Buffer.from(FILE_DESCRIPTOR.encode({ ...descriptor, name }).finish());
}
