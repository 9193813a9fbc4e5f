/**
 * Reports which voters of the quorum partitions that this node leads are in sync. A replica joins when it
 * has every committed record or keeps pace with the leader, and leaves when it lags (`raft/lag.ts`).
 */
import { hearsMajority, keepsPace, lagsAt, millis, stallsAt } from '../../../raft/index.ts';
import type { CoreState, Millis, NodeId, PeerStatus } from '../../../raft/index.ts';
import type { Clock } from '../../../storage/index.ts';
import type { ControllerClient } from '../../cluster/controller/index.ts';
import { hasVote, isLive, isOfflineReplica, partitionVoters } from '../../cluster/metadata/index.ts';
import type { MetadataImage, Partition as PartitionRecord } from '../../cluster/metadata/index.ts';
import type { Hosting } from '../hosting/hosting.ts';
import { Periodic } from '../../platform/ports/index.ts';
import type { Partition } from '../partition.ts';

const CHECK_INTERVAL = millis(100);

export interface QuorumInSyncPorts {
  readonly client: Pick<ControllerClient, 'proposeIsr'>;
  readonly clock: Clock;
  readonly hosting: Pick<Hosting, 'quorumPartitions'>;
  readonly image: () => MetadataImage;
}

export interface QuorumLeaderView {
  readonly image: MetadataImage;
  readonly record: PartitionRecord;
  readonly core: CoreState;
  readonly now: Millis;
}

/** Why a follower is out of sync, or about to be. Null if nothing is wrong. */
export function whyOutOfSync(
  { image, record, core, now }: QuorumLeaderView,
  node: NodeId,
): PeerStatus['why'] | 'offline' | 'not-a-voter' {
  const { role, config, peers, highWatermark } = core;
  const broker = image.brokers.get(node);
  if (!isLive(broker)) return 'not-registered';
  if (isOfflineReplica(record, node)) return 'offline';
  if (!hasVote(image, partitionVoters(record), node)) return 'not-a-voter';
  if (role.kind !== 'leader') return 'unverified';
  const progress = role.progress.get(node);
  if (!record.isr.includes(node)) {
    if (progress === undefined || peers.get(node)?.connected !== true) return 'disconnected';
    if (progress.incarnation !== broker.incarnation) return 'other-incarnation';
    if (!progress.verified) return 'unverified';
    if (progress.match < highWatermark && !keepsPace(core, progress, now)) return 'below-high-watermark';
    if (progress.match <= role.termStart) return 'below-term-start';
  }
  if (progress === undefined) return now - role.since >= config.lagMax ? 'lagging' : null;
  // One that has all that is committed belongs to the majority.
  return now >= (progress.match >= highWatermark ? stallsAt : lagsAt)(core, progress) ? 'lagging' : null;
}

export class QuorumInSync {
  readonly #ports: QuorumInSyncPorts;
  /** Records with a proposal that is under way or accepted. */
  readonly #proposed = new WeakSet<PartitionRecord>();
  readonly #checks: Periodic;

  constructor(ports: QuorumInSyncPorts) {
    this.#ports = ports;
    this.#checks = new Periodic(ports.clock, CHECK_INTERVAL, () => this.#check(), 'aligned');
  }

  /** Every new leadership shows in an image. */
  onImage(): void {
    if (!this.#checks.isRunning && !this.#checks.isStopped) this.#check();
  }

  stop(): void {
    this.#checks.stop();
  }

  #check(): void {
    const { hosting, clock } = this.#ports;
    const led = hosting.quorumPartitions().filter(({ leading }) => leading !== null);
    const [image, now] = [this.#ports.image(), clock.now()];
    for (const partition of led) this.#review(partition, image, now);
    if (led.length === 0) this.#checks.pause();
    else this.#checks.start();
  }

  #review({ id: { topicId, index }, replica: { core } }: Partition, image: MetadataImage, now: Millis): void {
    const record = image.topicsById.get(topicId)?.partitions[index];
    const self = core.config.self.node;
    if (record?.leaderTerm !== core.term || record.leader !== self || !record.isr.includes(self)) return;
    const view = { image, record, core, now };
    const wanted = record.replicas.filter((node) => node === self || whyOutOfSync(view, node) === null);
    if (wanted.length === record.isr.length && wanted.every((node) => record.isr.includes(node))) return;
    // After a pause of this process, every follower seems to lag.
    if (this.#proposed.has(record) || !hearsMajority(core, now)) return;
    this.#proposed.add(record);
    const isr = wanted.map((node) => ({ node, incarnation: image.brokers.get(node)?.incarnation ?? null }));
    const { leaderTerm, version } = record;
    void this.#ports.client
      .proposeIsr({ topicId, partition: index, leaderTerm, version, isr, expelled: [] })
      .then(({ kind }) => kind === 'done' || this.#proposed.delete(record));
  }
}
