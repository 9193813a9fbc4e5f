/** A node's work on schemas and records as jobs of plain data, so that a worker thread can run them. */
import { Buffer } from 'node:buffer';
import { parseSchema } from './parse-schema.ts';
import type { Encoded, Outcome, ParsedSchema, SchemaSource } from './schema.ts';

export type SchemaJob =
  | { readonly kind: 'texts'; readonly source: SchemaSource }
  | { readonly kind: 'serialized'; readonly source: SchemaSource }
  | { readonly kind: 'resolved'; readonly source: SchemaSource; readonly normalize: boolean }
  | {
      readonly kind: 'encode';
      readonly source: SchemaSource;
      readonly json: string;
      readonly message: string | undefined;
    }
  | { readonly kind: 'decode'; readonly source: SchemaSource; readonly payload: Uint8Array }
  /** Why `source` cannot read what `writer` can write. */
  | { readonly kind: 'incompatibilities'; readonly source: SchemaSource; readonly writer: SchemaSource };

export interface SchemaJobResults {
  readonly texts: Pick<ParsedSchema, 'canonical' | 'flaw'> & { readonly normalized: string };
  readonly encode: Encoded;
  readonly decode: string;
  readonly serialized: string;
  readonly resolved: string;
  readonly incompatibilities: readonly string[];
}

/** Enough for a new schema to stay parsed while it is compared with one version after another. */
const KEPT_MAX = 3;

export function createJobs(): (job: SchemaJob) => Outcome<SchemaJobResults[SchemaJob['kind']]> {
  const kept = new Map<string, Outcome<ParsedSchema>>();
  const parse = (source: SchemaSource): Outcome<ParsedSchema> => {
    const key = JSON.stringify(source);
    const outcome = kept.get(key) ?? parseSchema(source);
    kept.delete(key);
    for (const oldest of [...kept.set(key, outcome).keys()].slice(0, -KEPT_MAX)) kept.delete(oldest);
    return outcome;
  };
  return (job) => {
    const parsed = parse(job.source);
    if (!parsed.ok) return parsed;
    const schema = parsed.value;
    if (job.kind === 'texts')
      return { ok: true, value: { canonical: schema.canonical, flaw: schema.flaw, normalized: schema.normalized() } };
    if (job.kind === 'serialized') return { ok: true, value: schema.serialized() };
    if (job.kind === 'resolved') return schema.resolved(job.normalize);
    if (job.kind === 'encode') return schema.encode(job.json, job.message);
    if (job.kind === 'decode') return schema.decode(Buffer.from(job.payload));
    const writer = parse(job.writer);
    return writer.ok ? { ok: true, value: schema.incompatibilities(writer.value) } : writer;
  };
}
