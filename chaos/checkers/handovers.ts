/**
 * What must be so when metadata hands something from one node to another.
 *
 *   L9   who leaves is let go when all who serve know of it, and no partition is left that a replica which is up could have taken over
 *   P12  a broker serves only when it has applied its own registration
 *   P13  of replicas that have all lost something, none leads while one that has more is up; see also `stale-elections.ts`
 *
 * One event may apply several decisions: only what is true both before and after it counts against any of them.
 */
import type { Incarnation, NodeId } from '../../raft/index.ts';
import type { Broker, LossyReplica, MetadataImage, Partition } from '../../src/cluster/metadata/index.ts';
import type { RunningNode } from '../../src/node/index.ts';
import { checked } from '../activity.ts';
import type { SimCluster } from '../cluster/index.ts';
import { violated } from '../workload/history.ts';

/** Metadata before and after an event. */
interface Change {
  readonly before: MetadataImage;
  readonly after: MetadataImage;
}

export class Handovers {
  readonly #cluster: SimCluster;
  /** Lives that a controller took for dead or stuck: these are fenced, whatever becomes of their partitions. */
  readonly #givenUp = new Set<Incarnation>();

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
  }

  /** To be called once for each life of a node. */
  follow({ controller }: RunningNode['node']): void {
    const submit = controller.submit.bind(controller);
    controller.submit = (command) => {
      if (command.kind === 'fence-broker') {
        this.#givenUp.add(command.incarnation);
        for (const other of command.others ?? []) this.#givenUp.add(other.incarnation);
      }
      return submit(command);
    };
  }

  check(change: Change): void {
    const letGo: NodeId[] = [];
    for (const broker of change.after.brokers.values()) {
      const { node, incarnation, fenced } = broker;
      const own = fenced ? null : this.#imageOf(broker);
      if (own !== null) checked('P12');
      if (own !== null && own.end <= broker.registeredAt)
        violated('P12', `node ${node} serves, and has not applied its own registration`);
      const was = change.before.brokers.get(node);
      if (!fenced || was?.incarnation !== incarnation || was.fenced || this.#givenUp.has(incarnation)) continue;
      if (!was.leaving) continue;
      letGo.push(node);
      this.#judgeHeard(change, broker);
    }
    for (const [name, was, now] of appointments(change))
      if (was.leader !== null && letGo.includes(was.leader)) judgeLeft(change, name, was, now);
    judgeLosses(change);
  }

  #judgeHeard(change: Change, { node, incarnation }: Broker): void {
    for (const other of change.after.brokers.values()) {
      const known = isUp(change, other.node) ? this.#imageOf(other)?.brokers.get(node) : undefined;
      if (known !== undefined) checked('L9');
      if (known?.incarnation === incarnation && !known.leaving && !known.fenced)
        violated('L9', `node ${node} was allowed to shut down while node ${other.node} still directs clients to it`);
    }
  }

  /** Null: that life does not run. */
  #imageOf({ node, incarnation }: Broker): MetadataImage | null {
    const running = this.#cluster.node(node)?.node;
    return running?.options.incarnation === incarnation ? running.image() : null;
  }
}

/** P13 alone, which needs nothing but metadata, and holds beyond the budget, too. */
export function judgeLosses(change: Change): void {
  for (const [name, was, now] of appointments(change)) if (now.unclean) judgeLoss(change, name, was, now);
}

/** The partitions that the controller has given exactly one new term. */
function* appointments({ before, after }: Change): Generator<[name: string, was: Partition, now: Partition]> {
  for (const { id, name, partitions } of after.topicsById.values()) {
    const former = before.topicsById.get(id)?.partitions;
    for (const now of partitions) {
      const was = former?.[now.index];
      if (was?.replication === 'isr' && now.leaderTerm === was.leaderTerm + 1) yield [`${name}-${now.index}`, was, now];
    }
  }
}

function isSameLife({ before, after }: Change, node: NodeId): boolean {
  return before.brokers.get(node)?.incarnation === after.brokers.get(node)?.incarnation;
}

function isUp(change: Change, node: NodeId): boolean {
  const both = [change.before.brokers.get(node), change.after.brokers.get(node)];
  return isSameLife(change, node) && both.every((broker) => broker !== undefined && !broker.fenced && !broker.leaving);
}

function hasFailed(node: NodeId | null, ...records: readonly Partition[]): boolean {
  return records.some(({ lossy }) => lossy.some((each) => each.node === node && each.failed));
}

/** Its leader was let go. */
function judgeLeft(change: Change, name: string, was: Partition, now: Partition): void {
  if ((now.leader !== null && !now.unclean) || hasFailed(was.leader, now)) return;
  const other = now.replicas.find((node) => isUp(change, node) && !hasFailed(node, was, now));
  if (other !== undefined)
    violated(
      'L9',
      `node ${was.leader} was allowed to shut down as the last ISR member of ${name}, although node ${other} could take over`,
    );
}

/** A brief leader has a high last term, and may still lack committed records that an eligible log has. */
function mayLackCommitted({ lossy }: Partition, report: LossyReplica): boolean {
  const followed = report.matchedTerm ?? report.lastTerm;
  return lossy.some(
    ({ wasEligible, end, matchedTerm = 0, isShortened }) =>
      wasEligible === true && (report.end < end || (isShortened !== true && followed < matchedTerm)),
  );
}

/** Its leader may lack records. */
function judgeLoss(change: Change, name: string, was: Partition, now: Partition): void {
  const elected = was.lossy.find(({ node }) => node === now.leader);
  if (elected === undefined || elected.failed || !isSameLife(change, elected.node)) return;
  checked('P13');
  for (const { node, lastTerm, end } of was.lossy.filter((report) => !mayLackCommitted(was, report))) {
    const hasMore = lastTerm === elected.lastTerm ? end > elected.end : lastTerm > elected.lastTerm;
    if (hasMore && isUp(change, node) && !hasFailed(node, was, now))
      violated(
        'P13',
        `node ${elected.node} was elected for ${name} with log end ${elected.end}, although live node ${node} has log end ${end}`,
      );
  }
}
