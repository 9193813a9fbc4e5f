/** Who leads what, according to the nodes themselves. Of two that claim a partition, the one with the higher term counts. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { NodeReport } from '../node-messages.ts';
import type { FaultyCluster } from './faulty-cluster.ts';
import { FaultError } from './parameters.ts';

export type PartitionLead = NodeReport['leads'][number] & { readonly leader: number };

export interface Leadership {
  readonly controller: { readonly node: number; readonly term: number } | null;
  readonly leads: readonly PartitionLead[];
  readonly reports: readonly NodeReport[];
}

const INSPECT_TIMEOUT_MS = 1000;
const POLL_MS = 20;

/** A node that is cut off from the majority is not asked: it may not know yet that it was replaced. */
export async function leadership(cluster: FaultyCluster, topics: readonly string[] | null): Promise<Leadership> {
  const answers = await Promise.all(
    cluster.connected().map(async (node) => ({ id: node.id, report: await node.inspect(topics, INSPECT_TIMEOUT_MS) })),
  );
  return mergeReports(answers);
}

export function mergeReports(
  answers: readonly { readonly id: number; readonly report: NodeReport | null }[],
): Leadership {
  const leads = new Map<string, PartitionLead>();
  let controller: Leadership['controller'] = null;
  for (const { id, report } of answers) {
    const term = report?.controllerTerm ?? null;
    if (term !== null && (controller === null || term > controller.term)) controller = { node: id, term };
    for (const lead of report?.leads ?? []) {
      const key = `${lead.topic}-${lead.partition}`;
      if (lead.term > (leads.get(key)?.term ?? -1)) leads.set(key, { ...lead, leader: id });
    }
  }
  return { controller, leads: [...leads.values()], reports: answers.flatMap(({ report }) => report ?? []) };
}

/** Polls until `find` returns a value. */
export async function waitFor<T>(
  cluster: FaultyCluster,
  {
    topics,
    what,
    timeoutMs,
  }: { readonly topics: readonly string[]; readonly what: string; readonly timeoutMs: number },
  find: (now: Leadership) => T | undefined,
): Promise<T> {
  for (const deadline = performance.now() + timeoutMs; !cluster.isStopping; await sleep(POLL_MS)) {
    const found = find(await leadership(cluster, topics));
    if (found !== undefined) return found;
    if (performance.now() >= deadline) break;
  }
  const states = cluster.nodes.map(({ id, state }) => `node ${id} is ${state}`);
  const faults = cluster.faults.all.map(({ text }) => text);
  throw new FaultError(503, `no ${what} after ${timeoutMs} ms: ${[...states, ...faults].join('; ')}`);
}

export function waitForLeader(
  cluster: FaultyCluster,
  topic: string,
  partition: number,
  timeoutMs: number,
): Promise<PartitionLead> {
  const what = `leader of ${topic}-${partition}`;
  return waitFor(cluster, { topics: [topic], what, timeoutMs }, ({ leads, reports }) => {
    const count = Math.max(0, ...reports.map(({ topics }) => topics[0]?.partitions ?? 0));
    const isCurrent = reports.some(({ controllerTerm }) => controllerTerm !== null);
    if (isCurrent && count === 0) throw new FaultError(404, `there is no topic ${topic}; create it first`);
    if (isCurrent && partition >= count)
      throw new FaultError(404, `${topic} has no partition ${partition}; its partitions are 0 to ${count - 1}`);
    return leads.find((lead) => lead.partition === partition);
  });
}
