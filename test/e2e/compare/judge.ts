/**
 * Decides whether a build has done worse than its baseline. Two builds schedule differently, so a measure must be worse by a margin:
 * twice as bad, and by more than its slack. With several runs, most of the build's must be worse than all of the baseline's.
 */
import { isDeepStrictEqual } from 'node:util';

interface Measure {
  readonly meaning: string;
  readonly slack: number;
  /** Default: 2. */
  readonly factor?: number;
  readonly moreIsBetter?: true;
}

export const MEASURES = {
  failed: { meaning: 'the program failed or hung', slack: 0 },
  refused: { meaning: 'sends that were refused', slack: 0 },
  removed: { meaning: 'healthy jobs that were dead-lettered, buried or dropped', slack: 0 },
  lost: { meaning: 'records that were stored and not read, or last requests of a worker that had no effect', slack: 0 },
  reordered: { meaning: 'sends that a later one of their client overtook', slack: 0 },
  errors: { meaning: 'errors that the application was told of', slack: 0 },
  unfinished: { meaning: 'jobs or records that were left at the time limit', slack: 0 },
  repeats: { meaning: 'deliveries of jobs that had succeeded', slack: 5 },
  passedOver: { meaning: 'most jobs that started before a more urgent one that was ready', slack: 20 },
  outOfOrder: { meaning: 'jobs that finished after a later one of their key', slack: 5 },
  placesLost: { meaning: 'most places that a job fell behind', slack: 50 },
  handlersAtOnce: { meaning: 'mean number of handlers that ran at once', slack: 1, moreIsBetter: true },
  idleConsumers: { meaning: 'consumers with less than a fifth of an equal share', slack: 0 },
  waitMs: { meaning: 'wait of nine jobs in ten for their first start', slack: 250 },
  doneMs: { meaning: 'time until the last job was done', slack: 2000 },
  // Compaction looks for work every 15 s, and a writer may just miss that.
  writtenMs: { meaning: 'time until the last record was written', slack: 30_000 },
  stallMs: { meaning: 'longest time in which a busy neighbour stored nothing', slack: 1000 },
  neighboursRefused: { meaning: 'batches of busy neighbours that were refused', slack: 0 },
  neighboursStored: { meaning: 'batches that busy neighbours stored', slack: 100, moreIsBetter: true },
  clientBytes: { meaning: 'bytes between the clients and the nodes', slack: 50_000 },
  peerBytes: { meaning: 'bytes between the nodes', slack: 200_000 },
  clientVisits: { meaning: 'calls and loop rounds in flotilla/client', slack: 100_000 },
  copies: { meaning: 'fewest in-sync replicas of a partition at the end', slack: 0, factor: 1, moreIsBetter: true },
  status: { meaning: 'cluster status at the end (0 healthy, 1 degraded, 2 unavailable)', slack: 0, factor: 1 },
} as const satisfies Record<string, Measure>;

export type MeasureName = keyof typeof MEASURES;
export type Measures = Readonly<Partial<Record<MeasureName, number>>>;

/** They say nothing against a build that has kept far more jobs than its baseline. */
const GROWING_WITH_WORK: readonly MeasureName[] = [
  'repeats',
  'passedOver',
  'outOfOrder',
  'placesLost',
  'waitMs',
  'doneMs',
  'clientBytes',
  'peerBytes',
  'clientVisits',
];
const MORE_WORK = 1.5;

export interface Observation {
  readonly measures: Measures;
  /** The jobs that were neither refused nor removed. */
  readonly kept?: number;
  /** For programs whose results do not depend on scheduling: the result of each step. */
  readonly results?: readonly unknown[];
  readonly notes: readonly string[];
}

export interface Finding {
  readonly measure: MeasureName | 'results';
  readonly text: string;
}

function isWorse({ slack, factor = 2, moreIsBetter }: Measure, before: number, after: number): boolean {
  const [low, high] = moreIsBetter ? [after, before] : [before, after];
  return high >= factor * low && high - low > slack;
}

const isMost = <Item>(items: readonly Item[], holds: (item: Item) => boolean): boolean =>
  2 * items.filter(holds).length > items.length;

function differentResults(baseline: readonly Observation[], build: readonly Observation[]): Finding[] {
  const expected = baseline[0]?.results;
  // A baseline that disagrees with itself promises nothing.
  if (expected === undefined || baseline.some(({ results }) => !isDeepStrictEqual(results, expected))) return [];
  const differs = ({ results }: Observation): boolean => results !== undefined && !isDeepStrictEqual(results, expected);
  if (!isMost(build, differs)) return [];
  const found = build.find(differs)?.results ?? [];
  const step = [...expected, undefined].findIndex((result, at) => !isDeepStrictEqual(result, found[at]));
  return [
    { measure: 'results', text: `step ${step}: ${JSON.stringify(expected[step])} -> ${JSON.stringify(found[step])}` },
  ];
}

export function judge(baseline: readonly Observation[], build: readonly Observation[]): Finding[] {
  const hasMoreWork = isMost(build, ({ kept = 0 }) =>
    baseline.every((each) => kept > MORE_WORK * (each.kept ?? Infinity)),
  );
  const findings = (Object.keys(MEASURES) as MeasureName[]).flatMap((measure): Finding[] => {
    if (hasMoreWork && GROWING_WITH_WORK.includes(measure)) return [];
    const [before, after] = [baseline, build].map((runs) => runs.flatMap(({ measures }) => measures[measure] ?? []));
    if (
      before.length === 0 ||
      !isMost(after, (value) => before.every((each) => isWorse(MEASURES[measure], each, value)))
    )
      return [];
    const [from, to] = [before, after].map((values) => values.map((value) => Number(value.toFixed(1))).join(', '));
    return [{ measure, text: `${from} -> ${to} (${MEASURES[measure].meaning})` }];
  });
  return [...findings, ...differentResults(baseline, build)];
}
