/**
 * How far each counter jumps when metadata may have been lost, because logs and clients may hold the values that it gave out.
 *
 * The metadata term jumps first: in an election without a full comparison, or in a forced quorum. That records the event in the
 * log itself, so whichever controller becomes active next moves the other counters before it decides anything else.
 */
import type { SchemaRecord, SchemaState } from './schemas/state.ts';

export const ID_MARGINS = {
  term: 1000,
  /** Also moves `metadataClock`. Far below 2³⁰, which marks a cluster as restored into. */
  producerId: 50_000_000,
  schemaId: 10_000,
  subscriptionGeneration: 1_000_000,
} as const;

/** How far an offline command raises the term of a quorum that it forces. */
export const TERM_JUMP = 100_000;

/** Records carry a schema id in four bytes. */
const SCHEMA_ID_MAX = 2 ** 31 - 1;

/** Pre-votes keep ordinary elections from raising a term this far. */
export function isTermJump(before: number, after: number): boolean {
  return after - before >= ID_MARGINS.term;
}

export function skipSchemaIds({ nextId }: SchemaState): SchemaRecord {
  const change = { kind: 'reserve-ids', nextId: Math.min(nextId + ID_MARGINS.schemaId, SCHEMA_ID_MAX) } as const;
  return { kind: 'schema-changed', change };
}
