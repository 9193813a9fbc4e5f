/**
 * The producer state as bytes: what `ReplicaLog.saveState` keeps, JSON.
 *
 * ```
 *  { "version": 2, "producers": [[id, epoch, batches, lastTimestamp, coordinatorTerm, openFrom, end] …], "aborted": [entry …] }
 *  without `end`                    written by 0.3.0 or earlier
 *  with `true` after `end`          its sequence is unknown
 *  with "forwards": [mark …]       if forwarded batches are unsettled
 *  with "ended": [transaction …]    if markers are not committed yet
 *  [[id, epoch, batches] …]         before transactions: nothing was open, nothing aborted
 * ```
 * A partition can have more aborted transactions than fit in the heap, so that array is written and read in pieces.
 */
import { assert, offset as toOffset } from '../../../raft/index.ts';
import type { AbortedEntry } from '../transactions/aborted-index.ts';
import type { ForwardMark } from './forward-marks.ts';
import type { Ended } from '../transactions/open-transactions.ts';
import type { Producer, ProducerBatch } from './producer.ts';

const VERSION = 2;
const ABORTED_KEY = '"aborted":[';
const PIECE_ENTRIES = 1000;
const PIECE_BYTES = 64 << 10;

type FirstRow = readonly [id: number, producerEpoch: number, batches: readonly Omit<ProducerBatch, 'transactional'>[]];
type Row = readonly [
  id: number,
  producerEpoch: number,
  batches: readonly ProducerBatch[],
  lastTimestamp: number,
  coordinatorTerm: number | null,
  openFrom: number | null,
  end?: number | undefined,
  isSequenceUnknown?: true,
];
interface Saved {
  readonly version: number;
  readonly producers: readonly Row[];
  readonly aborted: readonly AbortedEntry[];
  readonly forwards?: readonly ForwardMark[];
  readonly ended?: readonly Ended[];
}

export interface SavedProducer extends Producer {
  /** End offset of its newest batch or marker. */
  readonly end?: number | undefined;
}

export interface ProducerSnapshot {
  /** From the producer that wrote longest ago to the newest. */
  readonly producers: ReadonlyMap<number, SavedProducer>;
  readonly aborted: Iterable<AbortedEntry>;
  readonly forwards?: readonly ForwardMark[];
  readonly ended?: readonly Ended[];
}

export function encodeProducers({ producers, aborted, forwards = [], ended = [] }: ProducerSnapshot): Uint8Array {
  const saved: Saved = {
    version: VERSION,
    producers: [...producers].map(([id, producer]): Row => {
      const { producerEpoch, batches, lastTimestamp, coordinatorTerm, openFrom, end } = producer;
      const row = [id, producerEpoch, batches, lastTimestamp, coordinatorTerm, openFrom, end] as const;
      return producer.isSequenceUnknown === true ? [...row, true] : row;
    }),
    aborted: [],
    ...(forwards.length === 0 ? {} : { forwards }),
    ...(ended.length > 0 && { ended }),
  };
  const rest = Buffer.from(JSON.stringify(saved));
  const { start } = abortedRange(rest);
  return Buffer.concat([rest.subarray(0, start), ...encodeAborted(aborted), rest.subarray(start)]);
}

/** Where the elements of `aborted` are. They hold only numbers, so the first bracket ends them. Empty if there is no such array. */
function abortedRange(json: Buffer): { readonly start: number; readonly end: number } {
  const key = json.indexOf(ABORTED_KEY);
  return key < 0 ? { start: 0, end: 0 } : { start: key + ABORTED_KEY.length, end: json.indexOf(']', key) };
}

function encodeAborted(entries: Iterable<AbortedEntry>): readonly Buffer[] {
  const pieces: Buffer[] = [];
  const piece: AbortedEntry[] = [];
  const flush = (): void => {
    pieces.push(Buffer.from((pieces.length > 0 ? ',' : '') + JSON.stringify(piece.splice(0)).slice(1, -1)));
  };
  for (const entry of entries) if (piece.push(entry) === PIECE_ENTRIES) flush();
  if (piece.length > 0) flush();
  return pieces;
}

function* decodeAborted(elements: Buffer): Iterable<AbortedEntry> {
  for (let start = 0; start < elements.length;) {
    const comma = elements.indexOf(',{', start + PIECE_BYTES);
    const end = comma < 0 ? elements.length : comma;
    yield* JSON.parse(`[${elements.toString('latin1', start, end)}]`) as readonly AbortedEntry[];
    start = end + 1;
  }
}

/** Reads both forms; the store checks that bytes are those that were saved. */
export function decodeProducers(bytes: Uint8Array): ProducerSnapshot {
  const json = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const range = abortedRange(json);
  const saved = JSON.parse(json.toString('utf8', 0, range.start) + json.toString('utf8', range.end)) as
    | Saved
    | readonly FirstRow[];
  if (isFirst(saved)) return { producers: new Map(saved.map(fromFirst)), aborted: [] };
  assert(saved.version === VERSION, () => `saved producer state of version ${saved.version}`);
  const producers = saved.producers.map(
    ([id, producerEpoch, batches, lastTimestamp, coordinatorTerm, openFrom, end, isSequenceUnknown]): [
      number,
      SavedProducer,
    ] => [
      id,
      {
        producerEpoch,
        batches,
        lastTimestamp,
        coordinatorTerm,
        openFrom: openFrom === null ? null : toOffset(openFrom),
        ...(typeof end === 'number' ? { end } : {}),
        ...(isSequenceUnknown && { isSequenceUnknown }),
      },
    ],
  );
  return {
    producers: new Map(producers),
    aborted: range.end > range.start ? decodeAborted(json.subarray(range.start, range.end)) : saved.aborted,
    forwards: saved.forwards ?? [],
    ...(saved.ended && { ended: saved.ended }),
  };
}

function isFirst(saved: Saved | readonly FirstRow[]): saved is readonly FirstRow[] {
  return Array.isArray(saved);
}

function fromFirst([id, producerEpoch, batches]: FirstRow): [number, Producer] {
  const lastTimestamp = batches.at(-1)?.timestamp ?? -1;
  const plain = batches.map((batch) => ({ ...batch, transactional: false }));
  return [id, { producerEpoch, batches: plain, lastTimestamp, coordinatorTerm: null, openFrom: null }];
}
