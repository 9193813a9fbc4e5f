/** Fetches and parses a registered schema. The parsers are loaded with the first one, from a bundle of their own. */
import type * as Formats from '../formats/index.ts';
import type { Outcome, ParsedSchema, SchemaLookup, SchemaSelector } from '../formats/index.ts';

export interface LoadedSchema {
  readonly id: number;
  readonly guid: string | undefined;
  readonly parsed: ParsedSchema;
}

const loaded = new Map<'formats', typeof Formats>();

/** The simulator calls it first, because a node cannot wait for an import there. */
export async function loadFormats(): Promise<typeof Formats> {
  // oxlint-disable-next-line flotilla/no-dynamic-import -- the simulator preloads it
  const formats = loaded.get('formats') ?? (await import('../formats/index.ts'));
  loaded.set('formats', formats);
  return formats;
}

export async function loadSchema(lookUp: SchemaLookup, selector: SchemaSelector): Promise<Outcome<LoadedSchema>> {
  const found = await lookUp(selector);
  if (!found.ok) return found;
  const { id, guid } = found.value;
  const parsed = (await loadFormats()).parseSchema(found.value);
  return parsed.ok ? { ok: true, value: { id, guid, parsed: parsed.value } } : parsed;
}
