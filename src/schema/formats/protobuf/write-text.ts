/** Writes a `ProtoFile` as text. Messages keep their order, also among map entries and groups: records refer to them by position. */
import { ENUM_NUMBER_MAX, FIELD_NUMBER_MAX, inScope, isEdition, isMapEntry, isScalar } from './file.ts';
import type { Enum, Field, Message, Option, ProtoFile, Range, Reservations, Scope, Service } from './file.ts';
import { quoted } from './tokens.ts';

/** Gives the full name, with a leading dot, of a type that is named in `scope`. */
export type Resolve = (name: string, scope: string) => string;

export interface TextStyle {
  readonly resolve: Resolve;
  /** Write full names. */
  readonly qualify: boolean;
  /** Write only what protobufjs needs: no custom options, and every map as `map<K, V>`. */
  readonly forLibrary: boolean;
}

const indent = (lines: readonly string[]): string[] => lines.map((line) => `  ${line}`);

const block = (head: string, lines: readonly string[]): string[] =>
  lines.length === 0 ? [`${head} {}`] : [`${head} {`, ...indent(lines), '}'];

function rangeText([start, end]: Range, most: number): string {
  return start === end ? String(start) : `${start} to ${end === most ? 'max' : end}`;
}

/** The messages of a scope that are still to be written. */
class PendingMessages {
  readonly #messages: readonly Message[];
  readonly #positions: ReadonlyMap<string, number>;
  #next = 0;

  constructor({ messages }: Scope, scope: string) {
    this.#messages = messages;
    this.#positions = new Map(messages.map(({ name }, at) => [`.${inScope(scope, name)}`, at]));
  }

  find(fullName: string): Message | undefined {
    return this.#messages[this.#positions.get(fullName) ?? -1];
  }

  /** Takes the messages before `last` and drops `last` itself; without it, takes all. */
  takeBefore(last?: Message): readonly Message[] {
    const end = last === undefined ? this.#messages.length : this.#messages.indexOf(last, this.#next);
    if (end < 0) throw new Error(`the map entry or group ${last?.name} is used twice, or out of order`);
    const taken = this.#messages.slice(this.#next, end);
    this.#next = end + 1;
    return taken;
  }
}

class TextWriter {
  readonly #file: ProtoFile;
  readonly #style: TextStyle;
  /** Map entries and groups that their fields have declared. */
  readonly #inlined = new Set<Message>();

  constructor(file: ProtoFile, style: TextStyle) {
    this.#file = file;
    this.#style = style;
  }

  file(): string {
    const { syntax, package: name, imports, options, enums, services } = this.#file;
    const pending = new PendingMessages(this.#file, name);
    const extensions = this.#extensions(this.#file, name, pending);
    const sections = [
      [`${isEdition(syntax) ? 'edition' : 'syntax'} = "${syntax}";`, ...(name === '' ? [] : [`package ${name};`])],
      imports.map(({ modifier, path }) => `${`import ${modifier}`.trim()} ${quoted(path)};`),
      this.#options(options),
      extensions,
      [
        ...pending.takeBefore().flatMap((message) => this.#message(message, name)),
        ...enums.flatMap((each) => this.#enum(each)),
      ],
      services.flatMap((service) => this.#service(service, name)),
    ];
    return `${sections.flatMap((lines) => (lines.length === 0 ? [] : lines.join('\n'))).join('\n\n')}\n`;
  }

  #type(name: string, scope: string): string {
    return this.#style.qualify && !isScalar(name) ? this.#style.resolve(name, scope) : name;
  }

  #assignments(options: readonly Option[]): string[] {
    return options.flatMap(({ name, value }) =>
      this.#style.forLibrary && name.includes('(') ? [] : `${name} = ${value}`,
    );
  }

  #options(options: readonly Option[]): string[] {
    return this.#assignments(options).map((assignment) => `option ${assignment};`);
  }

  #inline(options: readonly Option[]): string {
    const assignments = this.#assignments(options);
    return assignments.length === 0 ? '' : ` [${assignments.join(', ')}]`;
  }

  #reserved({ reservedRanges, reservedNames }: Reservations, most: number): string[] {
    const names = isEdition(this.#file.syntax) ? reservedNames : reservedNames.map(quoted);
    const lists = [reservedRanges.map((range) => rangeText(range, most)), names];
    return lists.flatMap((list) => (list.length === 0 ? [] : `reserved ${list.join(', ')};`));
  }

  /** Appends to `before` the messages that must be declared before this field. */
  #field(field: Field, scope: string, pending: PendingMessages, before: string[]): string[] {
    const label = field.label === '' ? '' : `${field.label} `;
    const tail = `= ${field.number}${this.#inline(field.options)}`;
    const nested = isScalar(field.type) ? undefined : pending.find(this.#style.resolve(field.type, scope));
    const isMap = nested !== undefined && (nested.isImplicit || (this.#style.forLibrary && isMapEntry(nested)));
    if (nested === undefined || !(isMap || field.isGroup))
      return [`${label}${this.#type(field.type, scope)} ${field.name} ${tail};`];
    // protobufjs does not care about the order.
    const skipped = this.#style.forLibrary ? [] : pending.takeBefore(nested);
    before.push(...skipped.flatMap((message) => this.#message(message, scope)));
    this.#inlined.add(nested);
    if (field.isGroup)
      return block(`${label}group ${nested.name} ${tail}`, this.#body(nested, inScope(scope, nested.name)));
    const types = nested.fields.map(({ type }) => this.#type(type, scope));
    if (field.label !== 'repeated' || types.length !== 2) throw new Error(`${field.name} is not a valid map field`);
    return [`map<${types.join(', ')}> ${field.name} ${tail};`];
  }

  #extensions({ extensions }: Scope, scope: string, pending: PendingMessages): string[] {
    const lines: string[] = [];
    for (const field of extensions) {
      const own = this.#field(field, scope, pending, lines);
      lines.push(...block(`extend ${this.#type(field.extendee ?? '', scope)}`, own));
    }
    return lines;
  }

  #message(message: Message, scope: string): string[] {
    return this.#inlined.has(message)
      ? []
      : block(`message ${message.name}`, this.#body(message, inScope(scope, message.name)));
  }

  #body(message: Message, scope: string): string[] {
    const pending = new PendingMessages(message, scope);
    const lines = [...this.#options(message.options), ...this.#reserved(message, FIELD_NUMBER_MAX)];
    const oneofs = new Map(message.oneofs.map((oneof) => [oneof.name, oneof]));
    for (const field of message.fields) {
      const oneof = oneofs.get(field.oneof ?? '');
      if (field.oneof !== null && oneof === undefined) continue;
      oneofs.delete(field.oneof ?? '');
      const members = oneof === undefined ? [field] : message.fields.filter((each) => each.oneof === oneof.name);
      const own = members.flatMap((each) => this.#field(each, scope, pending, lines));
      lines.push(
        ...(oneof === undefined ? own : block(`oneof ${oneof.name}`, [...this.#options(oneof.options), ...own])),
      );
    }
    return [
      ...lines,
      ...message.extensionRanges.map(
        ({ range, options }) => `extensions ${rangeText(range, FIELD_NUMBER_MAX)}${this.#inline(options)};`,
      ),
      ...this.#extensions(message, scope, pending),
      ...pending.takeBefore().flatMap((nested) => this.#message(nested, scope)),
      ...message.enums.flatMap((nested) => this.#enum(nested)),
    ];
  }

  #enum(definition: Enum): string[] {
    return block(`enum ${definition.name}`, [
      ...this.#options(definition.options),
      ...this.#reserved(definition, ENUM_NUMBER_MAX),
      ...definition.values.map(({ name, number, options }) => `${name} = ${number}${this.#inline(options)};`),
    ]);
  }

  #service({ name, options, methods }: Service, scope: string): string[] {
    const parameter = (type: string, streaming: boolean): string =>
      `(${streaming ? 'stream ' : ''}${this.#type(type, scope)})`;
    const lines = methods.flatMap((method) => {
      const input = parameter(method.input, method.clientStreaming);
      const head = `rpc ${method.name}${input} returns ${parameter(method.output, method.serverStreaming)}`;
      return method.options.length === 0 ? `${head};` : block(head, this.#options(method.options));
    });
    return block(`service ${name}`, [...this.#options(options), ...lines]);
  }
}

export function writeText(file: ProtoFile, style: TextStyle): string {
  return new TextWriter(file, style).file();
}
