/** Avro's schema resolution as a check: can the reader read all that the writer can write? Logical types play no part. */
import { stepBudget } from '../limits.ts';
import { Verdicts } from '../verdicts.ts';
import { shortName, typeName } from './types.ts';
import type { AvroEnum, AvroNamed, AvroRecord, AvroType } from './types.ts';

/** What each type can read besides itself. */
const PROMOTIONS: Readonly<Record<string, readonly string[]>> = {
  long: ['int'],
  float: ['int', 'long'],
  double: ['int', 'long', 'float'],
  bytes: ['string'],
  string: ['bytes'],
};

function namesMatch(reader: AvroNamed, writer: AvroNamed): boolean {
  return shortName(reader.name) === shortName(writer.name) || reader.aliases.includes(writer.name);
}

export class AvroComparison {
  readonly #budget = stepBudget('comparing the schemas');
  readonly #verdicts = new Verdicts(this.#budget);

  reasons(reader: AvroType, writer: AvroType, path: string): readonly string[] {
    this.#budget.spend();
    if (writer.kind === 'union') return writer.branches.flatMap((branch) => this.reasons(reader, branch, path));
    if (reader.kind === 'union') return this.#anyBranch(reader.branches, writer, path);
    if (reader.kind !== writer.kind)
      return PROMOTIONS[reader.kind]?.includes(writer.kind) === true
        ? []
        : [`${path}: the reader's type ${typeName(reader)} cannot read the writer's type ${typeName(writer)}`];
    if ('element' in reader && 'element' in writer) return this.reasons(reader.element, writer.element, `${path}[]`);
    if (!('name' in reader && 'name' in writer)) return [];
    if (!namesMatch(reader, writer))
      return [`${path}: the reader's ${reader.kind} ${reader.name} has neither the name nor the alias ${writer.name}`];
    if (reader.kind === 'fixed' && writer.kind === 'fixed' && reader.size !== writer.size)
      return [`${path}: the reader's ${reader.name} has ${reader.size} bytes and the writer's has ${writer.size}`];
    if (reader.kind === 'enum' && writer.kind === 'enum') return this.#symbols(reader, writer, path);
    if (reader.kind !== 'record' || writer.kind !== 'record') return [];
    return this.#verdicts.of(`${reader.name} ${writer.name}`, () => this.#fields(reader, writer));
  }

  #anyBranch(branches: readonly AvroType[], writer: AvroType, path: string): readonly string[] {
    let closest: readonly string[] = [
      `${path}: the reader's union has no type that can read the writer's ${typeName(writer)}`,
    ];
    for (const branch of branches) {
      const reasons = this.reasons(branch, writer, path);
      if (reasons.length === 0) return reasons;
      if (typeName(branch) === typeName(writer)) closest = reasons;
    }
    return closest;
  }

  #symbols(reader: AvroEnum, writer: AvroEnum, path: string): readonly string[] {
    if (reader.hasDefault) return [];
    this.#budget.spend(reader.symbols.length + writer.symbols.length);
    const known = new Set(reader.symbols);
    const missing = writer.symbols.filter((symbol) => !known.has(symbol));
    return missing.length === 0
      ? []
      : [`${path}: the reader's enum ${reader.name} has no default and lacks ${missing.join(', ')}`];
  }

  *#fields(reader: AvroRecord, writer: AvroRecord): Iterable<string> {
    this.#budget.spend(writer.fields.length);
    const written = new Map(writer.fields.map((field) => [field.name, field]));
    for (const field of reader.fields) {
      const path = `${shortName(reader.name)}.${field.name}`;
      this.#budget.spend(1 + field.aliases.length);
      const [match, other] = [...new Set([field.name, ...field.aliases])].flatMap((name) => written.get(name) ?? []);
      if (other !== undefined)
        yield `${path}: the reader's field matches both ${match?.name} and ${other.name} of the writer`;
      else if (match !== undefined) yield* this.reasons(field.type, match.type, path);
      else if (field.default === undefined) yield `${path}: the reader's field has no default, and the writer lacks it`;
    }
  }
}
