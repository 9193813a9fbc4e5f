/**
 * An operator goes on with what is left of a partition whose replica on this node has failed.
 * A partition that has a leader goes to gap-recovery.ts instead.
 *
 * ```
 *  nobody leads, our log has failed ─▶ it is salvaged, with holes for what it lacks ─▶ opened again
 *     ─▶ controller: accept-loss ─▶ this node (or a better replica) leads, the loss is counted ─▶ the holes become gaps
 * ```
 * Interrupted anywhere, it can be asked for again: a salvaged log counts as lossy until its replica was elected.
 */
import type { GroupId, NodeId } from '../../../raft/index.ts';
import { describeFailure, DiskError } from '../../../storage/index.ts';
import type { Salvaged, Store } from '../../../storage/index.ts';
import type { BrokerLife, ControllerClient, ItemResult } from '../../cluster/controller/index.ts';
import { checkingNodes, isLive } from '../../cluster/metadata/index.ts';
import type { ImageWaiters, MetadataImage, Partition as PartitionRecord } from '../../cluster/metadata/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import { REQUEST_TIMEOUT } from '../hosting/controller-requests.ts';
import { partitionGroup } from '../hosting/hosting.ts';
import type { Hosting } from '../hosting/hosting.ts';
import type { Partition } from '../partition.ts';
import type { GapRecovery } from './gap-recovery.ts';
import { changed, isChanged, refused } from './loss-outcome.ts';
import type { LossAccepted, LossOptions, LossOutcome } from './loss-outcome.ts';

export interface LossAcceptancePorts {
  readonly self: BrokerLife;
  readonly client: Pick<ControllerClient, 'ask'>;
  readonly sink: LogSink;
  readonly hosting: Pick<Hosting, 'partition' | 'salvage' | 'stageOf'>;
  readonly recovery: Pick<GapRecovery, 'run' | 'accepted'>;
  readonly image: () => MetadataImage;
  readonly waiters: Pick<ImageWaiters, 'until'>;
  readonly store: Pick<Store, 'checkpoint'>;
}

type Answer = LossOutcome;

/** The partition changes under a command this often at most. */
const TRIES_MAX = 5;
/** Right after a start, a damaged log may not have failed yet. */
const CHECKS_WAIT_MS = 20_000;
/** Longer than the backoff of another failed replica, which is rebuilt once there is a leader. */
const REBUILDS_WAIT_MS = 12_000;
/** Between two requests to a leader that is changing. */
const RETRY_WAIT_MS = 1000;
const NEEDS_MAJORITY =
  'a quorum partition needs a majority, so start or recover its other replicas; if they are gone for good, see `flotilla partition elect --unclean`';

export class LossAcceptance {
  readonly #ports: LossAcceptancePorts;
  #salvaged = 0;

  constructor(ports: LossAcceptancePorts) {
    this.#ports = ports;
  }

  /** Losses that an operator has accepted since the start of the node. */
  get salvaged(): number {
    return this.#salvaged + this.#ports.recovery.accepted;
  }

  assess(topicName: string, index: number): Promise<Answer> {
    return this.accept(topicName, index, { isDryRun: true });
  }

  async accept(topicName: string, index: number, options: LossOptions = {}): Promise<Answer> {
    const { image, hosting, self, waiters } = this.#ports;
    if (checkingNodes(image()).length > 0)
      await waiters.until((applied) => checkingNodes(applied).length === 0, CHECKS_WAIT_MS);
    const topic = image().topicsByName.get(topicName);
    const recordNow = (): PartitionRecord | undefined => image().topicsByName.get(topicName)?.partitions[index];
    // The report of its failure is on the way.
    if (topic !== undefined && hosting.partition(topic.id, index)?.failed != null)
      await waiters.until(() => recordNow()?.leader !== self.node, REQUEST_TIMEOUT);
    const record = recordNow();
    if (topic === undefined || record === undefined)
      return refused(404, `partition ${topicName}-${index} does not exist`);
    if (record.leader !== null && record.replicas.includes(self.node))
      return this.#ports.recovery.run(record.leader, { ...options, topicId: topic.id, index });
    if (record.leader === null && Object.keys(options).length > 0)
      return refused(503, 'the partition has no leader: nothing was given up, retry');
    return this.#acceptFailed(record);
  }

  async #acceptFailed(record: PartitionRecord): Promise<Answer> {
    const { hosting, self } = this.#ports;
    const { topicId, index } = record;
    if (!record.replicas.includes(self.node)) return refused(409, `node ${self.node} has no replica of it`);
    const partition = hosting.partition(topicId, index);
    if (partition === null) return refused(503, 'the replica is still being opened');
    const group = partitionGroup(topicId, index);
    const stage = hosting.stageOf(group);
    if (stage === 'blocked')
      return refused(
        409,
        `the replica of node ${self.node} has lost nothing and returns by itself: ${partition.failed}`,
      );
    let salvaged: Salvaged | null = null;
    if (partition.failed !== null) {
      const result = await this.#salvage(group, partition);
      if ('kind' in result) return result;
      salvaged = result;
    } else if (record.replication === 'quorum') {
      return refused(409, `the replica of node ${self.node} has not failed: ${NEEDS_MAJORITY}`);
    } else if (!partition.replica.log.lossy && stage !== 'rebuilding') {
      const other = record.lossy.find(({ node, failed }) => failed && node !== self.node);
      const command =
        other === undefined ? 'elect --unclean' : `recover ${partition.id.topic} ${index} --node ${other.node}`;
      return refused(
        409,
        `the replica of node ${self.node} has not failed: start the other replicas, or accept a loss with \`flotilla partition ${command}\``,
      );
    }
    const reopened = hosting.partition(topicId, index);
    if (reopened === null || reopened.failed !== null)
      return refused(500, `the log cannot be opened: ${reopened?.failed ?? 'the partition was removed'}`);
    const result = await (record.replication === 'quorum' ? this.#awaitElection(record) : this.#lead(reopened));
    if (result.kind === 'refused') return refused(503, result.refusal.message);
    // From now on a crash is none that has to be accepted again.
    await this.#ports.store.checkpoint();
    return this.#giveUpHoles(record, this.#view(reopened, salvaged), salvaged !== null);
  }

  /** A running node's failed replica may have copies once it is rebuilt, so only fenced nodes may go unasked. */
  async #giveUpHoles({ topicId, index }: PartitionRecord, view: LossAccepted, isSalvaged: boolean): Promise<Answer> {
    const hasHoles = (): boolean =>
      (this.#ports.hosting.partition(topicId, index)?.replica.log.integrity.holes.length ?? 0) > 0;
    const areRebuilt = ({ topicsById, brokers }: MetadataImage): boolean =>
      topicsById
        .get(topicId)
        ?.partitions[index]?.lossy.some(({ node, failed }) => failed && isLive(brokers.get(node))) !== true;
    const hadHoles = hasHoles();
    if (hadHoles) await this.#ports.waiters.until(areRebuilt, REBUILDS_WAIT_MS);
    const outcome = await this.#recoverOnLeader({ topicId, index, unasked: view.unasked, skipsStore: true });
    if (outcome.kind === 'accepted') {
      const { node, damage, aside } = outcome.accepted;
      const accepted = {
        ...view,
        ...outcome.accepted,
        ...(view.mayLackTail === true && { logEnd: view.logEnd }),
        node: view.node,
        damage: view.damage ?? damage,
        aside: node === view.node ? [...view.aside, ...aside] : view.aside,
      };
      return { kind: 'accepted', accepted };
    }
    if (isSalvaged) this.#salvaged += 1;
    const mayBeGivenUp = hadHoles && outcome.status !== 409;
    const leader = leaderOf(this.#ports.image(), { topicId, index });
    if (leader !== null && !hasHoles() && !mayBeGivenUp) return { kind: 'accepted', accepted: { ...view, leader } };
    // A retry finds no failed log, so it cannot report this.
    const tail = view.mayLackTail === true ? `, and records from offset ${view.logEnd} on may be lost` : '';
    return { ...outcome, error: `the replica is back${tail}. As for its damaged ranges, ${outcome.error}` };
  }

  /** Leadership moves once the preferred replica has caught up, which may be at any time. */
  async #recoverOnLeader(request: Parameters<GapRecovery['run']>[1]): Promise<Answer> {
    const { image, recovery, waiters } = this.#ports;
    for (let tries = 1; ; tries += 1) {
      const leader = leaderOf(image(), request);
      const outcome = leader === null ? changed() : await recovery.run(leader, request);
      if (!isChanged(outcome) || tries === TRIES_MAX) return outcome;
      await waiters.until((applied) => leaderOf(applied, request) !== leader, RETRY_WAIT_MS);
    }
  }

  async #awaitElection(record: PartitionRecord): Promise<ItemResult> {
    const isElected = await this.#ports.waiters.until((image) => leaderOf(image, record) !== null, REQUEST_TIMEOUT);
    return isElected ? { kind: 'done', value: null } : unanswered(`the replica is back, but ${NEEDS_MAJORITY}`);
  }

  async #salvage(
    group: GroupId,
    { id, failed, tier }: Partition,
  ): Promise<Salvaged | Extract<Answer, { kind: 'refused' }>> {
    const { hosting, sink } = this.#ports;
    try {
      const salvaged = await hosting.salvage(group);
      if (salvaged === null)
        return { kind: 'refused', status: 409, error: `its log cannot be salvaged: ${failed ?? ''}` };
      const end = Math.max(salvaged.end, tier?.tieredEnd ?? 0);
      const files = salvaged.aside.join(' ');
      sink.log('error', 'data loss accepted by an operator', {
        topic: id.topic,
        partition: id.index,
        from: end,
        to: end,
        files,
      });
      return salvaged;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      return { kind: 'refused', status: 500, error: error.message };
    }
  }

  /** Has the controller elect, with the version that is applied here. */
  async #lead({ id, replica }: Partition): Promise<ItemResult> {
    const { client, self, image, waiters } = this.#ports;
    const { topicId, index } = id;
    const recordOf = (from: MetadataImage): PartitionRecord | undefined =>
      from.topicsById.get(topicId)?.partitions[index];
    const { terms, startTerm } = replica.core.log;
    const left = { lastTerm: terms.at(-1)?.term ?? startTerm, end: replica.log.logEnd };
    let last: ItemResult = unanswered('the partition was removed');
    for (let tries = 0; tries < TRIES_MAX; tries += 1) {
      const version = recordOf(image())?.version;
      if (version === undefined) return last;
      const command = { kind: 'accept-loss', ...self, topicId, partition: index, version, ...left } as const;
      const outcome = await client.ask(command, REQUEST_TIMEOUT, 'repeatable');
      last = outcome.kind === 'answer' ? outcome.answer : unanswered('the controller did not respond');
      if (last.kind === 'done') {
        await waiters.until((applied) => recordOf(applied)?.leader != null, REQUEST_TIMEOUT);
        return last;
      }
      // A copy of the command was carried out, and its answer was lost.
      if (last.refusal.reason === 'election-not-needed') return { kind: 'done', value: null };
      if (last.refusal.reason !== 'stale-version') return last;
      await waiters.until((applied) => recordOf(applied)?.version !== version, REQUEST_TIMEOUT);
    }
    return last;
  }

  #view({ id, replica, tier }: Partition, salvaged: Salvaged | null): LossAccepted {
    const end = Math.max(salvaged?.end ?? 0, tier?.tieredEnd ?? 0);
    const record = this.#ports.image().topicsById.get(id.topicId)?.partitions[id.index];
    return {
      topic: id.topic,
      partition: id.index,
      node: this.#ports.self.node,
      leader: record?.leader ?? null,
      logEnd: replica.log.logEnd,
      lost: salvaged === null ? null : { from: end, to: end },
      damage: salvaged === null || salvaged.damage === null ? null : describeFailure(salvaged.damage),
      aside: salvaged?.aside ?? [],
      gaps: [],
      withheld: [],
      ...(salvaged !== null && replica.log.settings.flush !== 'always' && { mayLackTail: true, logEnd: end }),
      unasked: record?.replicas.filter((node) => this.#ports.image().brokers.get(node)?.fenced !== false) ?? [],
    };
  }
}

function leaderOf(image: MetadataImage, { topicId, index }: { topicId: string; index: number }): NodeId | null {
  return image.topicsById.get(topicId)?.partitions[index]?.leader ?? null;
}

function unanswered(message: string): Extract<ItemResult, { kind: 'refused' }> {
  return { kind: 'refused', refusal: { reason: 'eligible-leaders-not-available', message } };
}
