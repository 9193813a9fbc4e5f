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
 */
import { assert, offset as toOffset } from '../../../raft/index.ts';
import type { AbortedEntry } from '../transactions/aborted-index.ts';
import type { ForwardMark } from './forward-marks.ts';
import type { Ended } from '../transactions/open-transactions.ts';
import type { Producer, ProducerBatch } from './producer.ts';

const VERSION = 2;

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
  readonly aborted: readonly AbortedEntry[];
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
    aborted,
    ...(forwards.length === 0 ? {} : { forwards }),
    ...(ended.length > 0 && { ended }),
  };
  return Buffer.from(JSON.stringify(saved));
}

/** Reads both forms; the store checks that bytes are those that were saved. */
export function decodeProducers(bytes: Uint8Array): ProducerSnapshot {
  const saved = JSON.parse(Buffer.from(bytes).toString()) as Saved | readonly FirstRow[];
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
    aborted: saved.aborted,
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
