/** Parses schemas with their references, and compares them. Each step runs in a slice of the node's work budget. */
import { Buffer } from 'node:buffer';
import { present } from '../../../raft/index.ts';
import { WorkBudget } from '../../../storage/index.ts';
import { findVersion, schemaOf } from '../../cluster/metadata/schemas/index.ts';
import type {
  CompatibilityLevel,
  SchemaContent,
  SchemaState,
  SubjectVersion,
} from '../../cluster/metadata/schemas/index.ts';
import type { Ports } from '../../platform/ports/index.ts';
import { parseSchema } from '../formats/index.ts';
import type { ParsedSchema } from '../formats/index.ts';
import { failure } from './errors.ts';
import { REFERENCES_MAX } from './input.ts';
import type { SchemaInput } from './input.ts';

/** For all comparisons of one request. */
export const CHECK_MS_MAX = 20_000;

export interface Candidate {
  readonly parsed: ParsedSchema;
  readonly content: SchemaContent;
}

export class SchemaParser {
  readonly ports: Pick<Ports, 'clock' | 'crypto'>;
  readonly #budget: WorkBudget;

  constructor(ports: Pick<Ports, 'clock' | 'crypto'>) {
    this.ports = ports;
    this.#budget = WorkBudget.of(ports.clock);
  }

  /** The references must exist in `state`. */
  async parse(state: SchemaState, input: SchemaInput): Promise<ParsedSchema> {
    const source = { type: input.type, schema: input.text, references: resolveReferences(state, input) };
    const outcome = await this.#step(() => parseSchema(source));
    if (!outcome.ok) throw failure('invalid-schema', `Invalid schema: ${outcome.reason}`);
    return outcome.value;
  }

  /** What would be stored for `input`. */
  async candidate(state: SchemaState, input: SchemaInput, normalize: boolean): Promise<Candidate> {
    const parsed = await this.parse(state, input);
    const byName = input.references.toSorted((a, b) => (a.name < b.name ? -1 : 1));
    const normalized = { ...input, text: await this.#step(() => parsed.normalized()), references: byName };
    const stored = normalize ? normalized : { ...input, text: parsed.canonical };
    if (/\p{Surrogate}/u.test(stored.text))
      throw failure('invalid-schema', 'Invalid schema: it contains a lone surrogate');
    const fingerprint = this.#hash(stored);
    const guid = fingerprint.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, '$1-$2-$3-$4-$5');
    return { parsed, content: { ...stored, fingerprint, normalizedFingerprint: this.#hash(normalized), guid } };
  }

  /** Why `next` may not follow these versions at this level. It stops at the first version that it conflicts with. */
  async incompatibilities(
    state: SchemaState,
    next: ParsedSchema,
    level: CompatibilityLevel,
    versions: readonly SubjectVersion[],
  ): Promise<readonly string[]> {
    const deadline = this.ports.clock.now() + CHECK_MS_MAX;
    for (const { version, id } of level === 'NONE' ? [] : versions) {
      if (this.ports.clock.now() > deadline)
        throw failure(
          'unavailable',
          `comparing ${versions.length} versions took more than ${CHECK_MS_MAX} ms; retry, or delete old ones`,
        );
      const stored = schemaOf(state, id);
      if (stored.type !== next.type)
        return [`version ${version} is ${stored.type}, and the new schema is ${next.type}`];
      const previous = await this.parse(state, stored);
      const backward = level.startsWith('FORWARD') ? [] : await this.#step(() => next.incompatibilities(previous));
      const forward = level.startsWith('BACKWARD') ? [] : await this.#step(() => previous.incompatibilities(next));
      const reasons = [
        ...backward.map((reason) => `the new schema cannot read data of version ${version}: ${reason}`),
        ...forward.map((reason) => `version ${version} cannot read data of the new schema: ${reason}`),
      ];
      if (reasons.length > 0) return reasons;
    }
    return [];
  }

  async #step<Result>(work: () => Result): Promise<Result> {
    if (this.#budget.exhausted()) await this.#budget.nextSlice();
    return work();
  }

  #hash({ type, text, references, metadata }: SchemaInput): string {
    const names = references.map(({ name, subject, version }) => [name, subject, version]);
    return this.ports.crypto.hash('sha256', Buffer.from(JSON.stringify([type, text, names, metadata]))).toString('hex');
  }
}

/** Direct and indirect references, each after those that it needs. The first reference with a name counts, as in clients. */
function resolveReferences(
  state: SchemaState,
  root: SchemaInput,
): readonly { readonly name: string; readonly schema: string }[] {
  const resolved: { readonly name: string; readonly schema: string }[] = [];
  const seen = new Set<string>();
  const visit = (from: SchemaInput): void => {
    for (const reference of from.references) {
      const { name } = reference;
      if (seen.has(name)) continue;
      if (seen.add(name).size > REFERENCES_MAX)
        throw failure(
          'invalid-schema',
          `Invalid schema: it has more than ${REFERENCES_MAX} direct and indirect references`,
        );
      const schema = schemaOf(state, present(findVersion(state, reference), `the reference ${name}`).id);
      if (schema.type !== root.type)
        throw failure('invalid-schema', `Invalid schema: the reference '${name}' is ${schema.type}`);
      visit(schema);
      resolved.push({ name, schema: schema.text });
    }
  };
  visit(root);
  return resolved;
}
