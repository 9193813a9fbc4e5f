/** The queue workload of a seed: the policy of the queue `jobs`, and who uses it. Plain JSON, like the rest of the shape. */
import type { Random } from '../../raft/index.ts';
import type { LedgerPolicy } from '../checkers/index.ts';

export interface QueueShape extends LedgerPolicy {
  readonly partitions: number;
  readonly quorum: boolean;
  readonly lockMs: number;
  readonly graceMs: number;
  readonly retrySchedule: string;
  readonly inFlightMax: number;
  readonly singleActive: boolean;
  /** Otherwise the first dead letter creates it. */
  readonly deadLetterExists: boolean;
  /** Bytes added to each message. */
  readonly padding: number;
  /** Messages that are sent at the start. */
  readonly backlog: number;
  readonly consumers: number;
  /** An operator kicks and cancels messages. */
  readonly operator: boolean;
  /** An operator moves dead letters back. */
  readonly redrive: boolean;
  /** The queue `timers` forwards delayed messages to the plain topic `due`. */
  readonly timers: boolean;
  /** Half messages go to `jobs` and `due`. */
  readonly halves: boolean;
  /** The queue `mail` dead-letters every message through a fanout exchange to two plain topics. */
  readonly fanOut: boolean;
  /** Share group members on `jobs`. */
  readonly sharers: number;
  /** Share group members on the plain topic `events`. */
  readonly plainSharers: number;
}

export function drawQueues(random: Random): QueueShape {
  const pick = <T>(label: string, first: T, ...others: readonly T[]): T =>
    [first, ...others][random.fork(label).below(others.length + 1)] ?? first;
  return {
    partitions: pick('partitions', 1, 1, 2, 3),
    quorum: pick('quorum', false, false, false, true),
    order: pick('order', 'none', 'none', 'none', 'key', 'key', 'strict'),
    deliveryLimit: pick('limit', 1, 2, 3, 3, 5),
    deadLetter: pick('dead letter', 'topic', 'topic', 'topic', 'topic', 'bury', 'drop'),
    lengthMax: pick('length', 20, 0, 0, 0, 0, 0) || null,
    lockMs: pick('lock', 200, 700, 3000),
    graceMs: pick('grace', 0, 500, 5000),
    retrySchedule: pick('schedule', '', '50ms,200ms', '500ms'),
    inFlightMax: pick('in flight', 3, 20_000, 20_000, 20_000),
    singleActive: pick('single active', false, false, false, false, false, true),
    deadLetterExists: pick('dead-letter topic', false, true),
    padding: pick('padding', 0, 400, 900),
    backlog: pick('backlog', 0, 40, 120),
    consumers: pick('consumers', 1, 2, 3, 3),
    operator: pick('operator', false, true, true),
    redrive: pick('redrive', false, true),
    timers: pick('timers', false, true),
    halves: pick('halves', false, true),
    fanOut: pick('fan-out', false, true),
    sharers: pick('sharers', 0, 1, 2),
    plainSharers: pick('plain sharers', 0, 1, 2),
  };
}

/** Smaller variants, for the shrinker. */
export function lessQueueWork(shape: QueueShape): readonly Partial<QueueShape>[] {
  const least = {
    operator: false,
    redrive: false,
    timers: false,
    halves: false,
    fanOut: false,
    sharers: 0,
    plainSharers: 0,
    backlog: 0,
    consumers: 1,
    partitions: 1,
  };
  return Object.entries(least)
    .filter(([key, value]) => shape[key as keyof typeof least] !== value)
    .map(([key, value]) => ({ [key]: value }));
}
