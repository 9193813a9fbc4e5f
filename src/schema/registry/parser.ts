/** Parses schemas with their references, and compares them. That can take seconds, so a worker thread does it. */
import { Buffer } from 'node:buffer';
import { findReferenced, qualified, schemaOf } from '../../cluster/metadata/schemas/index.ts';
import type {
  CompatibilityLevel,
  SchemaContent,
  SchemaReference,
  SchemaState,
  SubjectVersion,
} from '../../cluster/metadata/schemas/index.ts';
import type { JobWorker, Ports } from '../../platform/ports/index.ts';
import type { Outcome, SchemaJob, SchemaJobResults, SchemaSource } from '../formats/index.ts';
import { failure } from './errors.ts';
import { REFERENCES_MAX } from './input.ts';
import type { SchemaInput } from './input.ts';

/** For all comparisons of one request. */
export const CHECK_MS_MAX = 20_000;
export const JOB_MS_MAX = 15_000;
const UNPARSED_BYTES_MAX = 1 << 20;

export interface Candidate {
  readonly source: SchemaSource;
  readonly content: SchemaContent;
  /** Why only an import may register it. */
  readonly flaw: string | null;
  /** False: the text is kept as it is, and `flaw` says why it does not parse. */
  readonly isParsed: boolean;
  /** The fingerprint that it has if it was stored while it did not parse. */
  readonly verbatimFingerprint: string;
}

export class SchemaParser {
  readonly ports: Pick<Ports, 'clock' | 'crypto'>;
  readonly #worker: JobWorker;

  constructor(ports: Pick<Ports, 'clock' | 'crypto'>, worker: JobWorker) {
    this.ports = ports;
    this.#worker = worker;
  }

  serialized(state: SchemaState, stored: SchemaInput): Promise<string> {
    return this.#run({ kind: 'serialized', source: sourceOf(state, stored) });
  }

  /** @param checkAccess gets each subject whose types the result may show */
  resolved(state: SchemaState, stored: SchemaInput, checkAccess: (subject: string) => void): Promise<string> {
    return this.#run({ kind: 'resolved', source: sourceOf(state, stored, checkAccess), normalize: false });
  }

  /** The last of `versions` whose schema is `content` once the types of its references are written out. */
  async findResolved(
    state: SchemaState,
    subject: string,
    content: SchemaContent,
    versions: readonly SubjectVersion[],
  ): Promise<SubjectVersion | undefined> {
    const checkTime = this.#timeLimit(versions);
    for (const version of versions.toReversed()) {
      checkTime();
      const source = sourceOf(state, schemaOf(state, subject, version.id));
      const text = await this.#attempt({ kind: 'resolved', source, normalize: true });
      if (text.ok && this.#hash({ ...content, text: text.value }) === content.normalizedFingerprint) return version;
    }
    return undefined;
  }

  /** What would be stored for `input`. */
  async candidate(state: SchemaState, input: SchemaInput, normalize: boolean): Promise<Candidate> {
    const { missing, ...source } = sourceOf(state, input);
    const parsed =
      missing === null ? await this.#attempt({ kind: 'texts', source }) : ({ ok: false, reason: missing } as const);
    if (!parsed.ok && Buffer.byteLength(input.text) > UNPARSED_BYTES_MAX)
      throw failure('invalid-schema', `Invalid schema: ${parsed.reason}`);
    const texts = parsed.ok ? parsed.value : { canonical: input.text, normalized: input.text, flaw: parsed.reason };
    const byName = input.references.toSorted((a, b) => (a.name < b.name ? -1 : 1));
    const normalized = { ...input, text: texts.normalized, references: byName };
    const stored = normalize ? normalized : { ...input, text: texts.canonical };
    if (/\p{Surrogate}/u.test(stored.text))
      throw failure('invalid-schema', 'Invalid schema: it contains a lone surrogate');
    const fingerprint = this.#hash(stored);
    // The same references name other schemas in another context.
    const unique =
      input.context === undefined ? fingerprint : this.#hash({ ...stored, text: input.context + fingerprint });
    const guid = unique.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, '$1-$2-$3-$4-$5');
    return {
      source,
      flaw: texts.flaw,
      isParsed: parsed.ok,
      verbatimFingerprint: this.#hash(input),
      content: { ...stored, fingerprint, normalizedFingerprint: this.#hash(normalized), guid },
    };
  }

  /** Why `next` may not follow these versions at this level. It stops at the first version that it conflicts with. */
  async incompatibilities(
    state: SchemaState,
    subject: string,
    next: SchemaSource,
    level: CompatibilityLevel,
    versions: readonly SubjectVersion[],
  ): Promise<readonly string[]> {
    const compare = async (source: SchemaSource, writer: SchemaSource): Promise<readonly string[]> => {
      const result = await this.#attempt({ kind: 'incompatibilities', source, writer });
      return result.ok
        ? result.value
        : [`cannot be judged, because the stored version does not parse: ${result.reason}`];
    };
    const checkTime = this.#timeLimit(versions);
    for (const { version, id } of level === 'NONE' ? [] : versions) {
      checkTime();
      const stored = schemaOf(state, subject, id);
      if (stored.type !== next.type)
        return [`version ${version} is ${stored.type}, and the new schema is ${next.type}`];
      const previous = sourceOf(state, stored);
      const backward = level.startsWith('FORWARD') ? [] : await compare(next, previous);
      const forward = level.startsWith('BACKWARD') ? [] : await compare(previous, next);
      const reasons = [
        ...backward.map((reason) => `the new schema cannot read data of version ${version}: ${reason}`),
        ...forward.map((reason) => `version ${version} cannot read data of the new schema: ${reason}`),
      ];
      if (reasons.length > 0) return reasons;
    }
    return [];
  }

  /** Returns a function that throws once the comparisons with `versions` have taken too long. */
  #timeLimit(versions: readonly SubjectVersion[]): () => void {
    const deadline = this.ports.clock.now() + CHECK_MS_MAX;
    return () => {
      if (this.ports.clock.now() > deadline)
        throw failure(
          'unavailable',
          `comparing ${versions.length} versions took more than ${CHECK_MS_MAX} ms; retry, or delete old ones`,
        );
    };
  }

  async #run<Job extends SchemaJob>(job: Job): Promise<SchemaJobResults[Job['kind']]> {
    const result = await this.#attempt(job);
    if (!result.ok) throw failure('invalid-schema', `Invalid schema: ${result.reason}`);
    return result.value;
  }

  async #attempt<Job extends SchemaJob>(job: Job): Promise<Outcome<SchemaJobResults[Job['kind']]>> {
    const outcome = await this.#worker.run(job);
    if (outcome.kind === 'failed') throw new Error(`the thread that parses schemas failed: ${outcome.reason}`);
    if (outcome.kind === 'timeout')
      throw failure(
        'unavailable',
        `the schema was not parsed or compared within ${JOB_MS_MAX} ms; retry, or simplify it`,
      );
    return outcome.value as Outcome<SchemaJobResults[Job['kind']]>;
  }

  #hash({ type, text, references, metadata, ruleSet }: SchemaInput): string {
    const names = references.map(({ name, subject, version }) => [name, subject, version]);
    const fields = [type, text, names, metadata, ...(ruleSet === undefined ? [] : [ruleSet])];
    return this.ports.crypto.hash('sha256', Buffer.from(JSON.stringify(fields))).toString('hex');
  }
}

export function missingReference({ name, subject, version }: SchemaReference): string {
  return `the reference '${name}' names version ${version} of '${subject}', which does not exist`;
}

/** With direct and indirect references, each after those that it needs. The first reference with a name counts, as in clients. */
function sourceOf(
  state: SchemaState,
  root: SchemaInput,
  onSubject?: (subject: string) => void,
): SchemaSource & { readonly missing: string | null } {
  let missing: string | null = null;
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
      const { context = '' } = from;
      onSubject?.(qualified(context, reference.subject));
      const found = findReferenced(state, context, reference);
      if (found === undefined) {
        missing ??= from === root ? missingReference(reference) : `the indirect reference '${name}' does not exist`;
        continue;
      }
      const schema = schemaOf(state, qualified(context, reference.subject), found.id);
      if (schema.type !== root.type)
        throw failure('invalid-schema', `Invalid schema: the reference '${name}' is ${schema.type}`);
      visit(schema);
      resolved.push({ name, schema: schema.text });
    }
  };
  visit(root);
  return { type: root.type, schema: root.text, references: resolved, missing };
}
