/**
 * Decides the health of a partition, a topic or the cluster. The CLI, the HTTP routes, the metrics and the console gather facts and
 * show the result; none of them has rules of its own.
 */
import { nodesText, PARTITION_RULES } from './partition-rules.ts';
import type { PartitionFacts, PartitionFault } from './partition-rules.ts';

export const HEALTH_STATES = ['healthy', 'degraded', 'unavailable', 'unknown'] as const;

/**
 * `healthy`: everything has its replicas. `degraded`: all can be written and read, with fewer replicas or nodes than
 * wanted. `unavailable`: something can not.
 */
export type Verdict = 'healthy' | 'degraded' | 'unavailable';

export interface Health {
  /** `unknown`: the metadata of the responding node may be out of date. */
  readonly state: (typeof HEALTH_STATES)[number];
  /** Empty when healthy. */
  readonly reasons: string[];
}

/** What a node reports about itself, or what a caller found when it asked the node. */
export interface NodeFindings {
  readonly node: number;
  /** The number of partitions that it leads. */
  readonly leaders?: number;
  /** The address at which it did not respond, although it is not fenced. */
  readonly silentAt?: string | undefined;
  readonly refusedSends?: string | null | undefined;
  /** A sentence that names the work which it puts off for lack of disk space. */
  readonly waitingForSpace?: string | null | undefined;
  /** Sentences about damaged and differing copies. */
  readonly damage?: readonly string[] | undefined;
  readonly writeFailure?: string | null | undefined;
}

/** A fact that is left out counts as sound. */
export interface HealthFacts<Partition extends PartitionFacts> {
  /** Why the metadata may be out of date. */
  readonly staleness?: string | null;
  /** A result to which the other facts are added; no reason is listed twice. */
  readonly earlier?: Pick<Assessment, 'verdict' | 'reasons'> & { readonly health?: Health };
  /** Its faults are described, whereas those of `partitions` are counted. */
  readonly partition?: Partition | undefined;
  readonly partitions?: readonly Partition[];
  readonly hasController?: boolean;
  readonly fenced?: readonly number[];
  readonly checkingLogs?: readonly number[];
  /** Sentences about what the cluster lacks while it still serves, such as a voter or disk space. */
  readonly shortfalls?: readonly string[];
  readonly nodes?: readonly NodeFindings[];
}

export interface Assessment<Partition = unknown> {
  /** By the last known metadata, even if that is out of date. */
  readonly verdict: Verdict;
  readonly reasons: readonly string[];
  readonly health: Health;
  /** The partitions that have each fault. */
  readonly faulty: Readonly<Record<PartitionFault, readonly Partition[]>>;
}

type Problem = readonly [verdict: Verdict, reason: string];

const NO_CONTROLLER = 'no controller is known: a majority of the voters is needed to elect one';

export function assessHealth<Partition extends PartitionFacts>(facts: HealthFacts<Partition>): Assessment<Partition> {
  const { earlier, partition, hasController = true, fenced = [], checkingLogs = [] } = facts;
  const partitions = partition === undefined ? (facts.partitions ?? []) : [partition];
  const problems = (earlier?.reasons ?? []).map((reason): Problem => ['degraded', reason]);
  if (!hasController) problems.push(['unavailable', NO_CONTROLLER]);
  const faulty = {} as Record<PartitionFault, readonly Partition[]>;
  for (const [fault, { verdict, applies, describe, summary }] of Object.entries(PARTITION_RULES)) {
    const { length } = (faulty[fault as PartitionFault] = partitions.filter(applies));
    if (length > 0) problems.push([verdict, partition === undefined ? counted(summary, length) : describe(partition)]);
  }
  if (fenced.length > 0) problems.push(['degraded', `${nodesAre(fenced)} fenced`]);
  // It may explain the other reasons, but is no fault by itself.
  if (problems.length > 0 && checkingLogs.length > 0)
    problems.push(['degraded', `${nodesAre(checkingLogs)} still checking logs`]);
  for (const reason of facts.shortfalls ?? []) problems.push(['degraded', reason]);
  problems.push(...(facts.nodes ?? []).flatMap(nodeProblems));

  const found = [earlier?.verdict, ...problems.map(([verdict]) => verdict)];
  const verdict = (['unavailable', 'degraded'] as const).find((each) => found.includes(each)) ?? 'healthy';
  const reasons = [...new Set(problems.map(([, reason]) => reason))];
  return { verdict, reasons, faulty, health: unknownHealth(facts) ?? { state: verdict, reasons } };
}

function unknownHealth({ staleness, earlier }: HealthFacts<PartitionFacts>): Health | null {
  if (staleness != null) return { state: 'unknown', reasons: [`${staleness}, so its metadata may be out of date`] };
  return earlier?.health?.state === 'unknown' ? earlier.health : null;
}

function nodeProblems({
  node,
  leaders = 0,
  silentAt,
  refusedSends,
  waitingForSpace,
  damage = [],
  writeFailure,
}: NodeFindings): Problem[] {
  const problems: Problem[] = [];
  if (silentAt !== undefined) problems.push(['degraded', `node ${node} is not responding at ${silentAt}`]);
  if (refusedSends != null) problems.push(['unavailable', refusedSends]);
  if (waitingForSpace != null)
    problems.push(['degraded', `${waitingForSpace}; grow the volume, purge a queue or delete a topic`]);
  for (const reason of damage) problems.push(['degraded', reason]);
  if (writeFailure != null)
    problems.push([leaders > 0 ? 'unavailable' : 'degraded', `node ${node} cannot write to disk: ${writeFailure}`]);
  return problems;
}

function counted(summary: string, count: number): string {
  return summary.replace('#', String(count)).replace('(s)', count === 1 ? '' : 's');
}

/** `node 3 is`, or `nodes 1 and 3 are`. */
export function nodesAre(nodes: readonly number[]): string {
  return `${nodesText(nodes.toSorted((left, right) => left - right))} ${nodes.length === 1 ? 'is' : 'are'}`;
}
