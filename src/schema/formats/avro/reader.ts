/**
 * Reads Avro schemas that share their named types. avsc checks each one. The result is the type graph and the schema in the
 * spelling of Apache Avro's `Schema.toString`, so that a serializer's text finds a schema that was registered from a file.
 */
import avsc from 'avsc';
import { isObject, parseJson, sortedEntries, withoutComments } from '../json-text.ts';
import type { JsonObject } from '../json-text.ts';
import { elementBudget, FORMAT_LIMITS } from '../limits.ts';
import { AvroEncoder } from './encoder.ts';
import { namespaceOf, PRIMITIVES, qualified, shortName } from './types.ts';
import type { AvroNamed, AvroRecord, AvroType } from './types.ts';

interface Spelling {
  /** Whether custom properties and aliases are sorted. */
  readonly sorted: boolean;
  /** If set, a type of another schema is defined at its first use. It collects the names that are defined so far. */
  readonly defined?: Set<string>;
}

export interface ReadType {
  readonly type: AvroType;
  spell(spelling: Spelling): unknown;
}

interface Definition {
  readonly type: AvroNamed;
  /** @param outer the enclosing namespace */
  spellIn(outer: string, spelling: Spelling): unknown;
}

const TOLERATED_IN_NAMES = /[^\w.]|(?<!\w)\d/gu;
const EMPTY_NAME_PART = /(?<=\.)(?=\.|$)/g;
const PRIMITIVE_TYPES: ReadonlyMap<unknown, AvroType> = new Map(PRIMITIVES.map((kind) => [kind, { kind }]));

function properties(json: JsonObject, reserved: readonly string[], sorted: boolean): JsonObject {
  return Object.fromEntries(
    (sorted ? sortedEntries(json) : Object.entries(json)).filter(([key]) => !reserved.includes(key)),
  );
}

function aliasesOf({ aliases = [] }: JsonObject): readonly string[] {
  if (Array.isArray(aliases) && aliases.every((alias) => typeof alias === 'string')) return aliases;
  throw new Error('aliases must be an array of strings');
}

function spellAliases(aliases: readonly string[], sorted: boolean): readonly string[] | undefined {
  if (aliases.length === 0) return undefined;
  return sorted ? aliases.toSorted() : aliases;
}

function relativeName(name: string, namespace: string): string {
  return namespaceOf(name) === namespace ? shortName(name) : name;
}

/** avsc takes the symbol `constructor` for a duplicate. */
function symbolForAvsc(symbol: unknown): unknown {
  return typeof symbol === 'string' && symbol in Object.prototype ? `${symbol}_symbol` : symbol;
}

export class AvroReader {
  /** Of the schema that was read last. */
  flaws: string[] = [];
  readonly #named = new Map<string, Definition>();
  readonly #encoder = new AvroEncoder();
  readonly #checked = Object.create(null) as Record<string, avsc.Type>;
  readonly #budget = elementBudget();

  read(text: string): ReadType {
    const [json, known] = [parseJson(withoutComments(text)), this.#named.size];
    this.flaws = [];
    avsc.Type.forSchema(this.#forAvsc(json) as avsc.Schema, {
      registry: this.#checked,
      noAnonymousTypes: true,
      wrapUnions: true,
      omitRecordMethods: true,
      typeHook: (schema, { namespace }) =>
        typeof schema === 'string'
          ? (this.#checked[qualified(schema, namespace ?? '')] ?? this.#checked[schema])
          : undefined,
    });
    const root = this.#type(json, '');
    for (const { type } of [...this.#named.values()].slice(known))
      if (type.kind === 'record') this.#checkDefaults(type);
    return root;
  }

  #checkDefaults({ name, fields }: AvroRecord): void {
    for (const field of fields) {
      const encoded = field.default === undefined ? null : this.#encoder.encodeDefault(field, `${name}.${field.name}`);
      if (typeof encoded !== 'string') continue;
      this.flaws.push(`invalid default of ${encoded}`);
      field.default = undefined;
    }
  }

  /** Other registries hold names that the specification forbids. That is only a flaw, so avsc must not see them. */
  #nameForAvsc(name: unknown): unknown {
    if (typeof name === 'string' && name.length > FORMAT_LIMITS.nameLength)
      throw new Error(`a name has more than ${FORMAT_LIMITS.nameLength} characters`);
    if (typeof name !== 'string') return name;
    const valid = name
      .replaceAll(TOLERATED_IN_NAMES, (character) => `_${character.codePointAt(0)}_`)
      .replaceAll(EMPTY_NAME_PART, '_0_');
    if (valid !== name)
      this.flaws.push(
        `invalid name: "${name}" has a hyphen or another character outside A-Z, a-z, 0-9 and _, or a part that starts with a digit`,
      );
    return valid;
  }

  /** Leaves out the defaults of fields: avsc refuses large longs, and a union's default that is not of its first branch. */
  #forAvsc(json: unknown): unknown {
    if (Array.isArray(json)) return json.map((branch) => this.#forAvsc(branch));
    this.#budget.spend();
    if (typeof json === 'string') return this.#nameForAvsc(json);
    if (!isObject(json) || typeof json['type'] !== 'string')
      throw new Error('a type must be a name, an array of types, or an object whose "type" is a name');
    const { type, items, values, fields, name, namespace } = json;
    if (type === 'array') return { type, items: this.#forAvsc(items) };
    if (type === 'map') return { type, values: this.#forAvsc(values) };
    if (!['record', 'error', 'enum', 'fixed'].includes(type)) return this.#nameForAvsc(type);
    if (typeof name !== 'string' || typeof (namespace ?? '') !== 'string')
      throw new Error(`the name and the namespace of a ${type} must be strings`);
    const named = {
      ...json,
      doc: undefined,
      aliases: undefined,
      name: this.#nameForAvsc(name),
      namespace: name.includes('.') ? undefined : this.#nameForAvsc(namespace ?? undefined),
    };
    const symbol = (each: unknown): unknown => symbolForAvsc(this.#nameForAvsc(each));
    if (type === 'enum' && Array.isArray(json['symbols']))
      return { ...named, symbols: json['symbols'].map(symbol), default: symbol(json['default']) };
    if (type === 'enum' || type === 'fixed' || !Array.isArray(fields)) return named;
    const checkable = fields.map((field: unknown) => {
      if (!isObject(field) || field['type'] === undefined) throw new Error(`a field of ${name} has no type`);
      return { name: this.#nameForAvsc(field['name']), order: field['order'], type: this.#forAvsc(field['type']) };
    });
    return { ...named, fields: checkable };
  }

  #type(json: unknown, namespace: string): ReadType {
    if (Array.isArray(json)) {
      const branches = json.map((branch) => this.#type(branch, namespace));
      return {
        type: { kind: 'union', branches: branches.map(({ type }) => type) },
        spell: (spelling) => branches.map((branch) => branch.spell(spelling)),
      };
    }
    const object = isObject(json) ? json : { type: json };
    const kind = object['type'] as string;
    const primitive = PRIMITIVE_TYPES.get(kind);
    if (primitive !== undefined) {
      const isPlain = Object.keys(object).length === 1;
      return {
        type: primitive,
        spell: ({ sorted }) => (isPlain ? kind : { type: kind, ...properties(object, ['type'], sorted) }),
      };
    }
    if (isObject(json) && (kind === 'array' || kind === 'map')) {
      const key = kind === 'array' ? 'items' : 'values';
      const element = this.#type(object[key], namespace);
      return {
        type: { kind, element: element.type },
        spell: (spelling) => ({
          type: kind,
          [key]: element.spell(spelling),
          ...properties(object, ['type', key], spelling.sorted),
        }),
      };
    }
    if (isObject(json) && ['record', 'error', 'enum', 'fixed'].includes(kind)) return this.#define(json, namespace);
    const definition = this.#named.get(qualified(kind, namespace)) ?? this.#named.get(kind);
    if (definition === undefined) throw new Error(`undefined type name: ${kind}`);
    const { type } = definition;
    return {
      type,
      spell: (spelling) =>
        spelling.defined?.has(type.name) === false
          ? definition.spellIn(namespace, spelling)
          : relativeName(type.name, namespace),
    };
  }

  #define(json: JsonObject, outer: string): ReadType {
    const name = qualified(json['name'] as string, (json['namespace'] ?? outer) as string);
    const namespace = namespaceOf(name);
    this.#budget.spend(aliasesOf(json).length);
    const common = { name, aliases: aliasesOf(json).map((alias) => qualified(alias, namespace)) };
    const { type: kind, doc, symbols, size } = json;
    const type: AvroNamed =
      kind === 'enum'
        ? { ...common, kind, symbols: symbols as string[], hasDefault: json['default'] !== undefined }
        : kind === 'fixed'
          ? { ...common, kind, size: size as number }
          : { ...common, kind: 'record', fields: [] };
    const aliases = common.aliases.map((alias) =>
      alias.includes('.') || namespace === '' ? relativeName(alias, namespace) : `.${alias}`,
    );
    const spellIn = (enclosing: string, spelling: Spelling): unknown => {
      const { sorted, defined } = spelling;
      // An earlier reference to an inner type may have defined it before the type that contains it.
      if (defined?.has(name) === true) return relativeName(name, enclosing);
      defined?.add(name);
      const body =
        fields?.map((field) => field(spelling)) ?? (kind === 'enum' ? { symbols, default: json['default'] } : { size });
      const own = {
        type: kind,
        name: shortName(name),
        namespace: namespace === enclosing ? undefined : namespace,
        doc,
        ...(Array.isArray(body) ? { fields: body } : body),
      };
      return {
        ...own,
        ...properties(json, [...Object.keys(own), 'aliases'], sorted),
        aliases: spellAliases(aliases, sorted),
      };
    };
    this.#named.set(name, { type, spellIn });
    const fields =
      type.kind === 'record' ? (json['fields'] as JsonObject[]).map((field) => this.#field(type, field)) : null;
    return { type, spell: (spelling) => spellIn(outer, spelling) };
  }

  /** Adds the field to its record, and returns how to spell it. */
  #field(record: AvroRecord, json: JsonObject): ReadType['spell'] {
    const { type, spell } = this.#type(json['type'], namespaceOf(record.name));
    const { name, doc, order } = json;
    const aliases = aliasesOf(json);
    record.fields.push({ name: name as string, aliases, type, default: json['default'] });
    return (spelling) => {
      const { sorted } = spelling;
      const own = {
        name,
        type: spell(spelling),
        doc,
        default: json['default'],
        order: order === 'ascending' ? undefined : order,
        aliases: spellAliases(aliases, sorted),
      };
      return { ...own, ...properties(json, Object.keys(own), sorted) };
    };
  }
}
