/** Reads `.proto` text into a `ProtoFile`. It checks the grammar; names are resolved, and protobufjs checks the rest, on linking. */
import type { Budget } from '../limits.ts';
import { checkDepth, FORMAT_LIMITS } from '../limits.ts';
import { emptyMessage, ENUM_NUMBER_MAX, FIELD_NUMBER_MAX, mapEntryName } from './file.ts';
import type { Enum, Field, Message, Method, Option, ProtoFile, Range, Reservations, Scope, Service } from './file.ts';
import { isString, Tokens } from './tokens.ts';

const LABELS = ['optional', 'required', 'repeated'] as const;

class TextReader {
  readonly #tokens: Tokens;
  readonly #budget: Budget;
  readonly #file: ProtoFile = {
    syntax: 'proto2',
    package: '',
    imports: [],
    options: [],
    messages: [],
    enums: [],
    extensions: [],
    services: [],
  };
  #depth = 0;

  constructor(text: string, budget: Budget) {
    this.#tokens = new Tokens(text);
    this.#budget = budget;
  }

  file(): ProtoFile {
    const [tokens, file] = [this.#tokens, this.#file];
    const known = tokens.accept('syntax') ? ['proto2', 'proto3'] : tokens.accept('edition') ? ['2023'] : null;
    if (known !== null) {
      tokens.expect('=');
      file.syntax = tokens.bytes().toString();
      if (!known.includes(file.syntax))
        throw tokens.error(`only proto2, proto3 and edition 2023 are supported, not "${file.syntax}"`);
      tokens.expect(';');
    }
    while (tokens.peek() !== '') {
      this.#budget.spend();
      if (file.package === '' && tokens.accept('package')) {
        file.package = tokens.typeName();
        checkDepth(file.package.split('.').length);
        tokens.expect(';');
      } else if (tokens.accept('import')) {
        const modifier = (['public', 'weak'] as const).find((word) => tokens.accept(word)) ?? '';
        file.imports.push({ modifier, path: tokens.bytes().toString() });
        tokens.expect(';');
      } else if (tokens.accept('service')) file.services.push(this.#service());
      else if (!this.#common(file.options) && !this.#definition(file))
        throw tokens.unexpected('message, enum, service, extend, import, option or package');
    }
    return file;
  }

  /** Reads `{ ... }`; `statement` reads whatever is not an option. */
  #block(options: Option[] | null, statement: () => unknown): void {
    this.#tokens.expect('{');
    checkDepth((this.#depth += 1));
    while (!this.#tokens.accept('}')) {
      this.#budget.spend();
      if (!this.#common(options)) statement();
    }
    this.#depth -= 1;
  }

  #common(options: Option[] | null): boolean {
    if (options !== null && this.#tokens.accept('option')) {
      options.push(this.#option());
      this.#tokens.expect(';');
      return true;
    }
    return this.#tokens.accept(';');
  }

  #option(): Option {
    const tokens = this.#tokens;
    let name = '';
    do {
      this.#budget.spend();
      if (tokens.accept('(')) {
        name += `(${tokens.typeName()})`;
        tokens.expect(')');
      } else if (/^[\w.]+$/.test(tokens.peek())) name += tokens.take();
      else throw tokens.unexpected(name === '' ? "an option's name" : '=');
    } while (!tokens.accept('='));
    return { name, value: tokens.value() };
  }

  #inlineOptions(): Option[] {
    if (!this.#tokens.accept('[')) return [];
    const options = [this.#option()];
    while (this.#tokens.accept(',')) options.push(this.#option());
    this.#tokens.expect(']');
    return options;
  }

  #definition(scope: Scope): boolean {
    const tokens = this.#tokens;
    if (tokens.accept('message')) scope.messages.push(this.#message(tokens.identifier()));
    else if (tokens.accept('enum')) scope.enums.push(this.#enum());
    else if (tokens.accept('extend')) {
      const extendee = tokens.typeName();
      this.#block(null, () => scope.extensions.push(this.#field(scope, null, extendee)));
    } else return false;
    return true;
  }

  #message(name: string): Message {
    const [tokens, message] = [this.#tokens, emptyMessage(name)];
    this.#block(message.options, () => {
      if (tokens.accept('reserved')) this.#reserved(message, 1, FIELD_NUMBER_MAX);
      else if (tokens.accept('extensions')) {
        const [ranges, options] = [this.#ranges(1, FIELD_NUMBER_MAX), this.#inlineOptions()];
        this.#budget.spend(ranges.length * options.length);
        message.extensionRanges.push(...ranges.map((range) => ({ range, options })));
        tokens.expect(';');
      } else if (tokens.accept('oneof')) {
        const [oneof, before] = [{ name: tokens.identifier(), options: [] }, message.fields.length];
        message.oneofs.push(oneof);
        this.#block(oneof.options, () => message.fields.push(this.#field(message, oneof.name, null)));
        if (message.fields.length === before) throw tokens.error(`the oneof ${oneof.name} has no fields`);
      } else if (!this.#definition(message)) message.fields.push(this.#field(message, null, null));
    });
    if (message.fields.length > FORMAT_LIMITS.messageFields)
      throw new Error(`the message ${name} has more than ${FORMAT_LIMITS.messageFields} fields`);
    return message;
  }

  #field(scope: Scope, oneof: string | null, extendee: string | null): Field {
    const [tokens, { syntax }] = [this.#tokens, this.#file];
    const label: Field['label'] = LABELS.find((word) => tokens.accept(word)) ?? '';
    const type = tokens.typeName();
    if (type === 'map' && label === '' && oneof === null && extendee === null && tokens.accept('<'))
      return this.#map(scope);
    const allowed: readonly string[] =
      oneof !== null
        ? ['']
        : syntax === 'proto2'
          ? LABELS
          : syntax === 'proto3'
            ? ['', 'optional', 'repeated']
            : ['', 'repeated'];
    const name = tokens.identifier();
    if (!allowed.includes(label))
      throw tokens.error(`the field ${name} ${label === '' ? 'needs a label in proto2' : `cannot be ${label} here`}`);
    const isGroup = type === 'group' && syntax === 'proto2';
    const field = { label, oneof, extendee, isGroup, ...this.#numberAndOptions() };
    if (isGroup) scope.messages.push(this.#message(name));
    else tokens.expect(';');
    return isGroup ? { ...field, name: name.toLowerCase(), type: name } : { ...field, name, type };
  }

  #numberAndOptions(): Pick<Field, 'number' | 'options'> {
    this.#tokens.expect('=');
    const number = this.#tokens.integer(1, FIELD_NUMBER_MAX);
    if (number >= 19_000 && number <= 19_999) throw this.#tokens.error('the field numbers 19000 to 19999 are reserved');
    return { number, options: this.#inlineOptions() };
  }

  #map(scope: Scope): Field {
    const tokens = this.#tokens;
    const key = tokens.typeName();
    tokens.expect(',');
    const value = tokens.typeName();
    tokens.expect('>');
    const name = tokens.identifier();
    const plain = {
      oneof: null,
      extendee: null,
      isGroup: false,
      label: this.#file.syntax === 'proto2' ? 'optional' : '',
    } as const;
    scope.messages.push({
      ...emptyMessage(mapEntryName(name)),
      isImplicit: true,
      options: [{ name: 'map_entry', value: 'true' }],
      fields: [
        { ...plain, name: 'key', number: 1, type: key, options: [] },
        { ...plain, name: 'value', number: 2, type: value, options: [] },
      ],
    });
    const field: Field = { ...plain, label: 'repeated', name, type: mapEntryName(name), ...this.#numberAndOptions() };
    tokens.expect(';');
    return field;
  }

  #ranges(least: number, most: number): Range[] {
    const [tokens, ranges] = [this.#tokens, [] as Range[]];
    do {
      this.#budget.spend();
      const start = tokens.integer(least, most);
      ranges.push([start, tokens.accept('to') ? (tokens.accept('max') ? most : tokens.integer(start, most)) : start]);
    } while (tokens.accept(','));
    return ranges;
  }

  #reserved({ reservedRanges, reservedNames }: Reservations, least: number, most: number): void {
    const tokens = this.#tokens;
    if (/^[-\d]/.test(tokens.peek())) reservedRanges.push(...this.#ranges(least, most));
    else
      do {
        this.#budget.spend();
        reservedNames.push(isString(tokens.peek()) ? tokens.bytes().toString() : tokens.identifier());
      } while (tokens.accept(','));
    tokens.expect(';');
  }

  #enum(): Enum {
    const tokens = this.#tokens;
    const result: Enum = { name: tokens.identifier(), options: [], values: [], reservedRanges: [], reservedNames: [] };
    this.#block(result.options, () => {
      if (tokens.accept('reserved')) return this.#reserved(result, -ENUM_NUMBER_MAX - 1, ENUM_NUMBER_MAX);
      const name = tokens.identifier();
      tokens.expect('=');
      result.values.push({
        name,
        number: tokens.integer(-ENUM_NUMBER_MAX - 1, ENUM_NUMBER_MAX),
        options: this.#inlineOptions(),
      });
      return tokens.expect(';');
    });
    if (result.values.length === 0) throw tokens.error(`the enum ${result.name} has no values`);
    if (this.#file.syntax === 'proto3' && result.values[0]?.number !== 0)
      throw tokens.error(`the first value of the enum ${result.name} must be 0 in proto3`);
    return result;
  }

  #service(): Service {
    const service: Service = { name: this.#tokens.identifier(), options: [], methods: [] };
    this.#block(service.options, () => service.methods.push(this.#method()));
    return service;
  }

  #method(): Method {
    const tokens = this.#tokens;
    const parameter = (): readonly [boolean, string] => {
      tokens.expect('(');
      const result = [tokens.accept('stream'), tokens.typeName()] as const;
      tokens.expect(')');
      return result;
    };
    tokens.expect('rpc');
    const [name, [clientStreaming, input]] = [tokens.identifier(), parameter()];
    tokens.expect('returns');
    const [[serverStreaming, output], options] = [parameter(), [] as Option[]];
    if (!tokens.accept(';')) this.#block(options, () => tokens.expect('option'));
    return { name, options, input, output, clientStreaming, serverStreaming };
  }
}

export function readText(text: string, budget: Budget): ProtoFile {
  return new TextReader(text, budget).file();
}
