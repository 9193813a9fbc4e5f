/**
 * What comes to its end once all is healed and nobody works on the cluster any more.
 *
 *   L7  every change of who holds what is carried out, or given up, and nothing is left of it: a leader's proposal of another ISR ·
 *       a transfer of leadership · a change of the voters · the opening of a new log · the deletion of a log whose topic is gone ·
 *       a reassignment · a node's orderly stop · a replaced voter's return
 *   L6  what processes held in memory for peers, clients and disks is sent, taken, written: who counts some of it for ever has less
 *       and less room
 */
import type { CoreState } from '../../raft/index.ts';
import { hasVote, partitionVoters, reassigningPartitions } from '../../src/cluster/metadata/index.ts';
import type { RunningNode } from '../../src/node/index.ts';
import { logDirectory } from '../../src/partition/hosting/hosting.ts';
import { checked } from '../activity.ts';
import type { SimCluster } from '../cluster/index.ts';
import { violated } from '../workload/history.ts';
import { heldBytes } from './bounds.ts';

/** Virtual milliseconds after the heal, of the default timeouts. */
const ENDED_MS = 120_000;
const LOGS = '/data/logs';

/** What has not ended on that node, for messages; null: nothing. */
type FindOpen = (cluster: SimCluster, number: number) => string | null;

/** L7 */
export function changesEnded(cluster: SimCluster, patience: number): Promise<void> {
  return ended('L7', cluster, patience, openChange);
}

/** L7, for the nodes whose disk was replaced. */
export function votesRegained(cluster: SimCluster, patience: number): Promise<void> {
  return ended('L7', cluster, patience, (_cluster, number) => {
    const running = cluster.node(number);
    const group = running && missingVote(running);
    return group && `node ${number} has no vote in ${group}`;
  });
}

/** L6 */
export function memoryGivenBack(cluster: SimCluster, patience: number): Promise<void> {
  return ended('L6', cluster, patience, heldMemory);
}

async function ended(invariant: string, cluster: SimCluster, patience: number, find: FindOpen): Promise<void> {
  const milliseconds = patience * ENDED_MS;
  checked(invariant);
  const isEnded = (): boolean => cluster.numbers().every((number) => find(cluster, number) === null);
  if (isEnded() || (await cluster.world.run(isEnded, { milliseconds }))) return;
  const open = cluster.numbers().flatMap((number) => find(cluster, number) ?? []);
  violated(invariant, `still pending after ${milliseconds} ms: ${open.join('; ')}`);
}

function heldMemory(cluster: SimCluster, number: number): string | null {
  const node = cluster.node(number)?.node;
  if (node === undefined) return null;
  const held = Object.entries(heldBytes(node, cluster.numbers())).find(([, bytes]) => bytes > 0);
  return held === undefined ? null : `node ${number} holds ${held[1]} bytes for its ${held[0]}`;
}

/** A change that is under way on that node; null: none. */
function openChange(cluster: SimCluster, number: number): string | null {
  const running = cluster.node(number);
  if (running === null) return null;
  if (cluster.stopping.has(running)) return `node ${number} is stopping`;
  const { metadata, hosting } = running.node;
  if (hosting.opening > 0) return `node ${number} opens ${hosting.opening} logs`;
  if (hosting.deferred > 0) return `node ${number} defers ${hosting.deferred} assignments`;
  const cores = hosting.all().flatMap(({ id, replica, failed }) => {
    const change = failed === null ? changeIn(replica.core) : null;
    return change === null ? [] : [`node ${number} has ${change} of ${id.topic}-${id.index}`];
  });
  if (cores[0] !== undefined) return cores[0];
  const own = metadata === null ? null : changeIn(metadata.replica.core);
  if (own !== null) return `node ${number} has ${own} of metadata`;
  const moving = openReassignment(cluster, running);
  if (moving !== null) return `node ${number} sees a reassignment of ${moving}`;
  const voteless = missingVote(running);
  if (voteless !== null) return `node ${number} has no vote in ${voteless}`;
  const left = leftDirectory(cluster, number, running);
  return left === null ? null : `node ${number} still has ${left}`;
}

/** A group with a leader in which the node should vote and does not. */
function missingVote({ node }: RunningNode): string | null {
  const image = node.image();
  const self = node.options.config.node;
  if (image.assignedVoters.includes(self) && !hasVote(image, image.voters, self)) return 'metadata';
  for (const { id, failed } of node.hosting.all()) {
    const record = image.topicsById.get(id.topicId)?.partitions[id.index];
    if (failed !== null || record?.replication !== 'quorum' || record.leader === null) continue;
    if (record.reassignment !== undefined) continue;
    if (!hasVote(image, partitionVoters(record), self)) return `${id.topic}-${id.index}`;
  }
  return null;
}

/** A move whose target has a dead node or a failed log waits for the operator. */
function openReassignment(cluster: SimCluster, { node }: RunningNode): string | null {
  for (const topic of node.image().topicsById.values()) {
    for (const { index, reassignment } of reassigningPartitions(topic)) {
      const works = (number: number): boolean =>
        cluster.node(number) !== null && (cluster.replica(number, topic.name, index)?.failed ?? null) === null;
      if (reassignment?.target.every(works) === true) return `${topic.name}-${index}`;
    }
  }
  return null;
}

function changeIn({ role, log, highWatermark }: CoreState): string | null {
  if (role.kind !== 'leader') return null;
  if (role.proposal !== null) return 'a pending ISR proposal';
  if (role.transfer !== null) return 'a pending leadership transfer';
  if (role.openSequence !== null) return 'a term that is not open';
  return log.voters.some(({ base }) => base >= highWatermark) ? 'a change of voters that is not committed' : null;
}

/** The directory of a log that the node is not to have. */
function leftDirectory(cluster: SimCluster, number: number, { node }: RunningNode): string | null {
  const wanted = new Set<string>();
  for (const topic of node.image().topicsById.values())
    for (const { index, replicas } of topic.partitions)
      if (replicas.some((replica) => Number(replica) === number)) wanted.add(logDirectory(topic, index));
  const logs = cluster.machine(number).disk.find(LOGS);
  if (logs?.kind !== 'directory') return null;
  return [...logs.entries.keys()].find((name) => !name.startsWith('@') && !wanted.has(name)) ?? null;
}
