/** A queue partition's state, replayed in memory from its committed batches, and the comparison of two such states. */
import { present } from '../../raft/index.ts';
import { QUEUE_GROUP } from '../../src/queue/engine/partition/index.ts';
import { PartitionState } from '../../src/queue/engine/partition/partition-state.ts';
import type { StoredSubscription } from '../../src/queue/engine/partition/partition-state.ts';

export interface ReplayedLog {
  /** False: a topic with subscriptions. */
  readonly isQueue: boolean;
  readonly deduplicates: boolean;
  /** By each offset that they contain. */
  readonly batches: Buffer[];
}

/** What two states may disagree about: reports that have expired by `time`, and whatever retention took below `retainedFrom`. */
export interface Horizon {
  readonly time: number;
  readonly retainedFrom: number;
}

export function emptyState({ isQueue, deduplicates }: ReplayedLog, logStart: number): PartitionState {
  const state = new PartitionState({
    readPage: () => null,
    pageCells: undefined,
    shapeOf: () => ({ keyed: false, ttlMs: null }),
    logStart: () => logStart,
    deduplicates,
  });
  if (isQueue) state.subscribe(0, QUEUE_GROUP, 0);
  return state;
}

export function replay(state: PartitionState, { batches }: ReplayedLog): PartitionState {
  for (;;) {
    const lagging = state.lagging();
    if (lagging === null && state.applied >= batches.length) return state;
    state.apply(present(batches[lagging?.cursor ?? state.applied], 'a committed batch'), lagging);
  }
}

/** Null if they agree. */
export function differenceOf(found: PartitionState, expected: PartitionState, horizon: Horizon): string | null {
  const [left, right] = [new Map(factsOf(found, horizon)), new Map(factsOf(expected, horizon))];
  const key = [...right.keys(), ...left.keys()].find((each) => left.get(each) !== right.get(each));
  return key === undefined ? null : `${key} is ${left.get(key) ?? 'missing'}, not ${right.get(key) ?? 'missing'}`;
}

type Fact = readonly [name: string, value: string];

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');
const withoutTrailingZeros = (counters: readonly number[]): string => counters.join().replace(/(,0)+$/, '');

function* factsOf({ notes, dedupe, subscriptions }: PartitionState, horizon: Horizon): Generator<Fact> {
  for (const [key, value] of notes) yield [`note ${key}`, hex(value)];
  for (let batch = dedupe?.undecided(); batch; batch = dedupe?.undecided(batch.base + 1))
    yield [`undecided batch ${batch.base}`, JSON.stringify(batch)];
  for (let chunk = dedupe?.ids.chunk(); dedupe && chunk; chunk = dedupe.ids.chunk(chunk.number + 1))
    if (chunk.end > horizon.time) yield [`id chunk ${chunk.number}`, hex(dedupe.ids.rows(chunk.number))];
  for (const subscription of subscriptions.values())
    for (const [name, value] of subscriptionFacts(subscription, horizon))
      yield [`${name} of subscription ${subscription.id}`, value];
}

/** One fact per message, because replicas split runs differently. Keys, expiry and value sizes follow the configs, not the log. */
function* subscriptionFacts(
  { group, start, state, notes, reports }: StoredSubscription,
  { time, retainedFrom }: Horizon,
): Generator<Fact> {
  const { totals, history } = state;
  yield ['definition', `${group} from ${start}`];
  yield [
    'totals',
    `${totals.sequence} ${withoutTrailingZeros(totals.events)} ${withoutTrailingZeros(totals.finished)}`,
  ];
  for (const [key, value] of notes) yield [`note ${key}`, hex(value)];
  for (const { first, last, key: _key, expiresAt: _expiresAt, valueSize: _valueSize, ...run } of state.runs())
    for (let offset = first; offset <= last; offset += 1) yield [`message ${offset}`, JSON.stringify(run)];
  for (let run = history.from(0); run !== null; run = history.from(run.last + 1)) {
    const { first, last, ...rest } = run;
    for (let offset = first; offset <= last && run.location >= retainedFrom; offset += 1)
      yield [`finished message ${offset}`, JSON.stringify(rest)];
  }
  for (const { last, slot, ...report } of reports.below(Infinity))
    if ((report.expiresAt === 0 || report.expiresAt > time) && report.location >= retainedFrom)
      yield [`report ${slot} of message ${last}`, JSON.stringify(report)];
}
