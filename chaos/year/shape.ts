/** The parameters that a seed of the `year` profile draws, as plain JSON. */
import type { Random } from '../../raft/index.ts';
import { RESIDENT_NAMES } from './residents.ts';
import { VISITOR_NAMES } from './visitors.ts';

export const YEAR_FAULT_NAMES = ['restart', 'kill', 'outage'] as const;

export interface YearShape {
  readonly profile: 'year';
  readonly nodes: number;
  readonly days: number;
  /** Virtual time in each day for the nodes' periodic checks. The clients take theirs in addition. */
  readonly milliseconds: number;
  /** A rolling restart stops each node (`restart`) or kills it. An `outage` stops all nodes once, for longer than any expiry. */
  readonly faults: readonly (typeof YEAR_FAULT_NAMES)[number][];
  readonly restartEveryDays: number;
  readonly outageDay: number;
  /** From this day on no node restarts, so that connections get old and leaks in memory add up. */
  readonly calmFromDay: number;
  /** Kinds of clients that come once, in turn. */
  readonly visitors: readonly string[];
  readonly visitorsPerDay: number;
  /** Kinds of clients that stay all year, and work every `idleDays`. */
  readonly residents: readonly string[];
  readonly idleDays: number;
  /** The cluster has a store and two tiered topics. */
  readonly tiering: boolean;
}

export function drawYearShape(random: Random, fixed: Partial<YearShape> = {}): YearShape {
  const { days = 365 } = fixed;
  const calmFromDay = Math.ceil(days * 0.75);
  return {
    profile: 'year',
    nodes: 3,
    days,
    milliseconds: 600,
    faults: YEAR_FAULT_NAMES.filter((name) => name === 'restart' || random.fork(name).below(3) > 0),
    restartEveryDays: 5,
    outageDay: 1 + random.fork('outage day').below(calmFromDay),
    calmFromDay,
    visitors: VISITOR_NAMES,
    visitorsPerDay: 3,
    residents: RESIDENT_NAMES,
    idleDays: 16 + random.fork('idle').below(10),
    tiering:
      Object.keys(fixed).every((key) => key === 'profile' || key === 'days') && random.fork('tiering').below(3) > 0,
    ...fixed,
  };
}

/** Null, or what is wrong with the parameters that a user has fixed. */
export function invalidYearShape(shape: Partial<YearShape>): string | null {
  const { profile: _profile, faults: _faults, visitors = [], residents = [], tiering = false, ...numbers } = shape;
  if (typeof tiering !== 'boolean') return 'tiering must be true or false';
  for (const [name, value] of Object.entries(numbers)) {
    const most = { nodes: 7, milliseconds: 3_600_000, idleDays: 25, visitorsPerDay: 100 }[name] ?? 3650;
    if (!Number.isInteger(value) || value < 1 || value > most)
      return `${name} must be a whole number from 1 to ${most}`;
  }
  const lists = [
    ['visitors', visitors, VISITOR_NAMES],
    ['residents', residents, RESIDENT_NAMES],
  ] as const;
  const wrong = lists.find(([, given, known]) => !Array.isArray(given) || given.some((name) => !known.includes(name)));
  return wrong === undefined ? null : `${wrong[0]} must be a list of ${wrong[2].join(', ')}`;
}

export function smallerYearShapes(): ((shape: YearShape) => Partial<YearShape>)[] {
  return [() => ({ residents: [] }), () => ({ visitors: [] }), () => ({ faults: [] }), () => ({ tiering: false })];
}
