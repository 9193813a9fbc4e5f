/** Fetches a registered schema and opens its codec, in this thread or in a worker. The parsers load with the first one. */
import type { Buffer } from 'node:buffer';
import type { JobWorker } from '../../platform/ports/index.ts';
import type * as Formats from '../formats/index.ts';
import type {
  Encoded,
  Outcome,
  RegisteredSchema,
  SchemaJob,
  SchemaLookup,
  SchemaSelector,
  SchemaSource,
} from '../formats/index.ts';

interface SchemaCodec {
  encode(json: string, message: string | undefined): Outcome<Encoded> | Promise<Outcome<Encoded>>;
  decode(payload: Buffer): Outcome<string> | Promise<Outcome<string>>;
}

export interface SchemaAccess {
  readonly lookUp: SchemaLookup;
  /** Runs the jobs of the formats. A node needs it, because a large schema takes seconds to parse. */
  readonly worker?: JobWorker | undefined;
}

export type LoadedSchema = RegisteredSchema & { readonly codec: SchemaCodec };

const loaded = new Map<'formats', typeof Formats>();

/** The simulator calls it first, because a node cannot wait for an import there. */
export async function loadFormats(): Promise<typeof Formats> {
  // oxlint-disable-next-line flotilla/no-dynamic-import -- the simulator preloads it
  const formats = loaded.get('formats') ?? (await import('../formats/index.ts'));
  loaded.set('formats', formats);
  return formats;
}

async function openInWorker(worker: JobWorker, source: SchemaSource): Promise<Outcome<SchemaCodec>> {
  const run = async <Value>(job: SchemaJob): Promise<Outcome<Value>> => {
    const outcome = await worker.run(job);
    if (outcome.kind === 'done') return outcome.value as Outcome<Value>;
    if (outcome.kind === 'failed') return { ok: false, reason: `the thread for schemas failed: ${outcome.reason}` };
    return { ok: false, reason: 'it takes too long on a node; use the CLI' };
  };
  const codec: SchemaCodec = {
    encode: (json, message) => run({ kind: 'encode', source, json, message }),
    // A view would be sent with all of its underlying buffer.
    decode: (payload) => run({ kind: 'decode', source, payload: new Uint8Array(payload) }),
  };
  const parsed = await run({ kind: 'texts', source });
  return parsed.ok ? { ok: true, value: codec } : parsed;
}

export async function loadSchema(
  { lookUp, worker }: SchemaAccess,
  selector: SchemaSelector,
): Promise<Outcome<LoadedSchema>> {
  const found = await lookUp(selector);
  if (!found.ok) return found;
  const codec =
    worker === undefined ? (await loadFormats()).parseSchema(found.value) : await openInWorker(worker, found.value);
  return codec.ok ? { ok: true, value: { ...found.value, codec: codec.value } } : codec;
}
