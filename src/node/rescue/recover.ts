/** `cluster recover`: the rescue of a cluster that has one machine left. */
import type { NodeId } from '../../../raft/index.ts';
import { nodesText } from '../../cluster/health/index.ts';
import { workerNodeId } from '../../config/index.ts';
import type { StartRefused } from '../start-node.ts';
import { existingWorkers } from '../workers/existing-workers.ts';
import type { RescueSource } from './directories.ts';
import { emptySurvivors } from './plan.ts';
import type { PlannedPartition, RescuePlan } from './plan.ts';
import { orRefused, Refusal } from './refusal.ts';
import { rescueCluster } from './rescue-cluster.ts';
import type { RescueResult } from './rescue-cluster.ts';

type NamedSource = RescueSource & { readonly node: number };

export interface RecoveryRequest {
  /** Every node that still has its data. A machine's id includes its workers. */
  readonly survivors: readonly number[];
  /** False: change nothing. */
  readonly apply: boolean;
}

export interface RecoveryReport {
  readonly applied: boolean;
  readonly lostNodes: readonly NodeId[];
  /** The forced quorums. Records from `logEnd` on may be lost. */
  readonly quorums: readonly { readonly log: string; readonly logEnd: number; readonly voters: readonly NodeId[] }[];
  /** Other partitions that may have lost records. */
  readonly atRisk: readonly { readonly topic: string; readonly partition: number; readonly risk: Risk }[];
}

type Risk = 'no-replica' | 'no-in-sync-replica' | 'unreadable-here';

export async function recoverSurvivor(
  source: NamedSource,
  { survivors, apply }: RecoveryRequest,
): Promise<RescueResult | StartRefused> {
  const shown = (await orRefused(refuseOthers(source, survivors))) ?? (await rescueCluster([source], { apply: false }));
  if ('kind' in shown) return shown;
  if (emptySurvivors(shown.plan).length === shown.plan.survivors.length) {
    const message = `node ${source.node} has never joined a cluster with ${source.directory}`;
    return { kind: 'refused', exitCode: 65, message, next: 'use the directory of a surviving node' };
  }
  return apply ? rescueCluster([source], { apply }) : shown;
}

async function refuseOthers({ ports, directory, node }: NamedSource, survivors: readonly number[]): Promise<null> {
  const workers = await existingWorkers(ports.disk, directory);
  if ('kind' in workers) throw new Refusal(workers.message, workers.next, workers.exitCode);
  if (!survivors.includes(node)) throw new Refusal(`node ${node} is not among the survivors`, 'add it to --survivors');
  const own: readonly number[] = [0, ...workers].map((worker) => workerNodeId(node, worker));
  const others = [...new Set(survivors)].filter((each) => !own.includes(each));
  if (others.length === 0) return null;
  throw new Refusal(
    `nothing was changed: --survivors also names ${nodesText(others)}, and a separate recovery of each survivor would split the cluster`,
    [
      'stop all nodes, and make one plan for all survivors. If their directories are on this machine:',
      `  flotilla cluster rescue ${directory} DIR... --accept-loss`,
      'Otherwise:',
      `  flotilla cluster rescue ${directory} --write-report node${node}.json  # likewise on each machine`,
      '  flotilla cluster rescue --reports node*.json --write-plan plan.json  # on one',
      `  flotilla cluster rescue ${directory} --plan plan.json --accept-loss  # likewise on each machine`,
    ].join('\n'),
  );
}

export function recoveryReport({ plan, applied }: RescueResult): RecoveryReport {
  const atRisk = plan.partitions.flatMap((each) => {
    const risk = riskOf(each);
    return risk === null ? [] : { topic: each.topic, partition: each.partition, risk };
  });
  return { applied, lostNodes: plan.lostNodes, quorums: forcedQuorums(plan), atRisk };
}

function forcedQuorums({ metadata, partitions }: RescuePlan): RecoveryReport['quorums'] {
  return [
    ...(metadata.isForced ? [{ log: 'metadata', logEnd: metadata.end, voters: [metadata.node] }] : []),
    ...partitions.flatMap(({ topic, partition, logEnd, best, isForced }) =>
      isForced && best !== null ? { log: `${topic}-${partition}`, logEnd, voters: [best] } : [],
    ),
  ];
}

function riskOf({ best, damaged, mayLoseTail, isForced }: PlannedPartition): Risk | null {
  if (best === null) return 'no-replica';
  if (damaged.length > 0) return 'unreadable-here';
  return mayLoseTail && !isForced ? 'no-in-sync-replica' : null;
}
