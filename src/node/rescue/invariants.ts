/**
 * What every plan satisfies, stated without the rules that make it. A violation is a bug, and ends the rescue before it changes a
 * directory. See docs/internals/rescue.md.
 */
import { assert, present } from '../../../raft/index.ts';
import { isTermJump } from '../../cluster/metadata/index.ts';
import { historyOf, isPrefix } from './history.ts';
import type { History } from './history.ts';
import type { PlannedPartition, RescuePlan } from './plan.ts';
import type { DirectoryReport } from './report.ts';

type Plan = Omit<RescuePlan, 'id'>;

/** `survivors` are the reports as the plan counts them. `followers` are those on the chosen side of any earlier forced quorum. */
export function assertPlan(
  plan: Plan,
  survivors: readonly DirectoryReport[],
  followers: readonly DirectoryReport[],
): void {
  const chosen = present(
    followers.find(({ node }) => node === plan.metadata.node),
    'the survivor with the newest metadata',
  );
  assertMembers(plan, survivors, chosen);
  if (plan.metadata.isForced) assertForcedMetadata(plan, survivors, followers, chosen);
  for (const partition of plan.partitions) assertPartition(plan, partition, survivors);
}

function isExtensionOf(longer: History, shorter: History): boolean {
  return longer.end > shorter.end && isPrefix(shorter, longer);
}

function assertMembers({ lostNodes }: Plan, survivors: readonly DirectoryReport[], chosen: DirectoryReport): void {
  const nodes = survivors.map(({ node }) => node);
  for (const node of lostNodes) assert(!nodes.includes(node), `node ${node} is both lost and a survivor`);
  for (const { node } of chosen.metadata.brokers)
    assert(nodes.includes(node) || lostNodes.includes(node), `node ${node} is neither lost nor a survivor`);
}

function assertForcedMetadata(
  { metadata: { newTerm }, unknown }: Plan,
  survivors: readonly DirectoryReport[],
  followers: readonly DirectoryReport[],
  chosen: DirectoryReport,
): void {
  assert(unknown.length > 0, 'the plan forces a quorum without a warning');
  for (const { node, metadata } of survivors)
    assert(isTermJump(metadata.term, newTerm), `term ${newTerm} is too close to term ${metadata.term} of node ${node}`);
  for (const { node, metadata } of followers)
    assert(
      !isExtensionOf(metadata.history, chosen.metadata.history),
      `the metadata of node ${node} extends that of node ${chosen.node}`,
    );
}

function assertPartition({ setAside }: Plan, planned: PlannedPartition, survivors: readonly DirectoryReport[]): void {
  const { topic, topicId, partition, best, logStart, logEnd, term, isForced, needsElection } = planned;
  const name = `${topic}-${partition}`;
  const isMeant = (log: Pick<PlannedPartition, 'topicId' | 'partition'>): boolean =>
    log.topicId === topicId && log.partition === partition;
  const copies = survivors.flatMap(({ node, logs }) =>
    logs.filter((log) => isMeant(log) && log.logEnd > 0).map((log) => ({ node, log })),
  );
  const kept = copies.find(({ node }) => node === best)?.log;
  assert(best !== null || copies.length === 0, `${name} has a copy, but starts empty`);
  assert(
    logStart <= logEnd && logEnd === (kept?.logEnd ?? 0),
    `${name} is planned as ${logStart} to ${logEnd}, which is not its best copy`,
  );
  assert(!isForced || (planned.replication === 'quorum' && !needsElection), `${name} is both forced and elected`);
  assert(!setAside.some((each) => isMeant(each) && each.node === best), `the best copy of ${name} is set aside`);
  assert(
    planned.truncated.every(({ node }) => node !== best),
    `the best copy of ${name} is truncated`,
  );
  for (const { node, log } of copies) {
    assert(log.term <= term, `${name} goes on from term ${term}, but node ${node} has seen term ${log.term}`);
    // An ordinary election may pass over records that were never committed.
    if (isForced || needsElection)
      assert(
        !isExtensionOf(log.history, kept?.history ?? historyOf([], 0)),
        `the copy of ${name} on node ${node} extends the best one`,
      );
  }
}
