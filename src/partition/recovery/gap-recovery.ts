/**
 * `partition recover` for a partition that has a leader. It runs on that leader. See docs/internals/gaps.md.
 *
 * ```
 *  verify and repair all replicas ─▶ narrow their holes ─▶ repair again ─▶ plan ─▶ metadata ─▶ every replica writes the gaps
 * ```
 * Nothing is given up before the metadata has the plan, and from then on each replica's `GapWriter` finishes by itself.
 */
import type { NodeId } from '../../../raft/index.ts';
import { describeFailure, failureOf, isName, isWhole } from '../../../storage/index.ts';
import type { Hole, Store, UnprovenOffer } from '../../../storage/index.ts';
import { DAMAGED_SCHEDULES, damagedSchedules } from '../../cluster/controller/index.ts';
import type { ControllerClient } from '../../cluster/controller/index.ts';
import { gapsOf } from '../../cluster/metadata/index.ts';
import type { Gap, MetadataImage } from '../../cluster/metadata/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import { Verification } from '../../replication/repair/index.ts';
import type { LogRepairs } from '../../replication/repair/index.ts';
import { defineMethod, hasFields } from '../../replication/rpc/index.ts';
import type { Rpc } from '../../replication/rpc/index.ts';
import { REQUEST_TIMEOUT } from '../hosting/controller-requests.ts';
import type { Hosting } from '../hosting/hosting.ts';
import type { Partition } from '../partition.ts';
import { NO_ENGINE } from '../tier-reads.ts';
import { gapRuns } from './gap-batches.ts';
import type { GapPlan, LastBatch } from './gap-planner.ts';
import type { GapWriter } from './gap-writer.ts';
import { changed, refused } from './loss-outcome.ts';
import type { LossAccepted, LossOptions, LossOutcome } from './loss-outcome.ts';
import { areWithin, findInterrupted, planFrom, planGaps } from './plan-gaps.ts';
import { electorsOf, isUncommitted } from './unfilled-holes.ts';

const STEP_BYTES = 8 << 20;

interface Place {
  readonly topicId: string;
  readonly index: number;
}

interface Request extends Place, LossOptions {}

/** Retention or an erasure asks, not an operator. */
export interface Release {
  readonly cause: 'expired' | 'erased';
  /** Only the holes that end by `end` are given up, and only from `base` on. */
  readonly base: number;
  readonly end: number;
  readonly skipsVerify: boolean;
  /** The last step before the plan is accepted. False keeps the holes. */
  readonly confirm: (plan: GapPlan) => Promise<boolean>;
}

const place = { topicId: isName, index: isWhole };
const isGap = hasFields({ base: isWhole, end: isWhole, term: isWhole });
const RECOVER = defineMethod<Request, LossOutcome>('loss.recover', {
  timeoutMs: 86_400_000,
  isRequest: hasFields(place),
});
/** False: the replica is offline. */
const NARROW = defineMethod<Request, boolean>('loss.narrow', { timeoutMs: 600_000, isRequest: hasFields(place) });
/** The transactions that are open at a replica's holes. Null: it is offline, or its log has changed. */
const INTERRUPTED = defineMethod<Place, readonly LastBatch[] | null>('loss.interrupted', {
  timeoutMs: 600_000,
  isRequest: hasFields(place),
});
/** Responds with an error, or null. */
const WRITE = defineMethod<Place & { readonly gaps: readonly Gap[] }, string | null>('loss.write', {
  timeoutMs: 600_000,
  isRequest: hasFields({ ...place, gaps: (gaps) => Array.isArray(gaps) && gaps.every(isGap) }),
});

export interface GapRecoveryPorts {
  readonly self: { readonly node: NodeId };
  readonly client: Pick<ControllerClient, 'ask'>;
  readonly sink: LogSink;
  readonly rpc: Pick<Rpc, 'call' | 'serve'>;
  readonly hosting: Pick<Hosting, 'use' | 'tierHooks'>;
  readonly repairs: Pick<LogRepairs, 'repairNow'>;
  readonly gaps: Pick<GapWriter, 'write'>;
  readonly image: () => MetadataImage;
  readonly store: Pick<Store, 'status'>;
}

type Preview = Pick<LossAccepted, 'mayRestore' | 'unproven' | 'foreignFiles'>;

interface Damage {
  readonly holes: readonly Hole[];
  readonly unasked: readonly NodeId[];
  readonly preview?: Preview;
}

export class GapRecovery {
  /** Since the node started. */
  accepted = 0;
  readonly #ports: GapRecoveryPorts;
  readonly #running = new Set<Partition>();

  constructor(ports: GapRecoveryPorts) {
    this.#ports = ports;
    const { rpc, gaps } = ports;
    rpc.serve(RECOVER, (request) => this.#serve(request));
    rpc.serve(NARROW, async (request) => {
      const partition = this.#online(request);
      await partition?.replica.log.integrity.narrow(request.isDryRun !== true);
      return partition !== null;
    });
    rpc.serve(INTERRUPTED, (request) => {
      const partition = this.#online(request);
      return partition && findInterrupted(partition);
    });
    rpc.serve(DAMAGED_SCHEDULES, ({ topicId }) => {
      const hooks = this.#online({ topicId, index: 0 })?.queueHooks;
      return { end: hooks?.indexedEnd ?? null, names: hooks?.damagedSchedules() ?? [] };
    });
    rpc.serve(WRITE, (request) => {
      const partition = this.#online(request);
      return partition === null ? 'the replica is offline' : gaps.write(partition, request.gaps);
    });
  }

  async run(leader: NodeId, request: Request): Promise<LossOutcome> {
    const result = await this.#ports.rpc.call(leader, RECOVER, request);
    return result.kind === 'ok' ? result.value : refused(503, `leader ${leader}: ${result.message}`);
  }

  /** Null: a recovery is running. */
  async release(partition: Partition, release: Release): Promise<LossOutcome | null> {
    const { topicId, index } = partition.id;
    if (this.#running.has(partition)) return null;
    return this.#serve({ topicId, index, skipsVerify: release.skipsVerify, unasked: [] }, release);
  }

  #online({ topicId, index }: Place): Partition | null {
    const partition = this.#ports.hosting.use(topicId, index);
    return partition?.failed === null ? partition : null;
  }

  async #serve(request: Request, release?: Release): Promise<LossOutcome> {
    const partition = this.#online(request);
    if (partition?.leading == null) return changed();
    if (this.#running.has(partition)) return refused(503, 'a recovery of this partition is running: retry later');
    this.#running.add(partition);
    try {
      return await this.#recover(partition, partition.leading.term, request, release);
    } catch (error) {
      const failure = failureOf(error);
      if (failure === null) throw error;
      return refused(503, `${describeFailure(failure)}: nothing was given up, retry`);
    } finally {
      this.#running.delete(partition);
    }
  }

  async #recover(partition: Partition, term: number, request: Request, release?: Release): Promise<LossOutcome> {
    const { image, gaps, self } = this.#ports;
    const topic = image().topicsById.get(request.topicId);
    const replicas = topic?.partitions[request.index]?.replicas ?? [];
    const unwritten = await gaps.write(partition, gapsOf(topic, request.index));
    if (unwritten !== null) return refused(500, `an accepted gap cannot be written: ${unwritten}`);
    const damage = await this.#findDamage(partition, replicas, request, release);
    if ('kind' in damage) return damage;
    if (partition.leading?.term !== term) return changed();
    if (damage.holes.length === 0) return this.#recoverStore(partition, term, request);
    const tieredEnd = partition.tier?.tieredEnd ?? 0;
    if (damage.holes.some(({ base }) => base < tieredEnd)) return refused(503, inTheStore(tieredEnd));
    const isAllowed = ({ base, end }: Hole): boolean =>
      request.within?.some(({ firstOffset, endOffset }) => firstOffset <= base && end <= endOffset) !== false;
    if (!damage.holes.every(isAllowed)) return refused(409, 'other offsets are damaged too: nothing was given up');
    const unexpected = damage.unasked.filter((node) => request.unasked?.includes(node) === false);
    if (unexpected.length > 0)
      return refused(
        503,
        `the replicas on nodes ${unexpected.join(', ')} could not be asked: nothing was given up, retry`,
      );
    const followers = replicas.filter((node) => node !== self.node && !damage.unasked.includes(node));
    const foreign = partition.replica.log.compactedEnd === 0 ? [] : await this.#interruptedOn(followers, request);
    const schedules = release === undefined ? await this.#schedulesAtRisk(partition, followers) : [];
    if (foreign === null || partition.leading?.term !== term) return changed();
    const whole = await planGaps(partition, damage.holes, foreign, damage.unasked.length > 0);
    if (whole === null) return changed();
    const plan = planFrom(whole, release?.base ?? 0);
    if (plan === null) return refused(409, 'a transaction was open at the damage: run `flotilla partition recover`');
    const loss = { ...describeLoss(self.node, partition, damage, plan), ...(schedules.length > 0 && { schedules }) };
    if (request.isDryRun === true) return { kind: 'accepted', accepted: { ...loss, ...damage.preview } };
    if ((await release?.confirm(plan)) === false)
      return refused(503, 'an index may hold the last copy of the damaged range, or the range is still needed');
    if (partition.leading?.term !== term) return changed();
    if (release === undefined) partition.queueHooks?.repeatSchedules();
    return this.#giveUp(partition, term, followers, plan, loss, release);
  }

  /** The disks have no hole left, but the store may have lost records that they no longer have. */
  async #recoverStore(partition: Partition, term: number, request: Request): Promise<LossOutcome> {
    const { self, hosting } = this.#ports;
    const { findLoss } = hosting.tierHooks;
    if (request.skipsStore === true || partition.firstOffset >= partition.localStart) return noLoss(self.node);
    const found = findLoss === null ? NO_ENGINE : await findLoss(partition, request);
    if (partition.leading?.term !== term) return changed();
    if (found.kind === 'none') return noLoss(self.node);
    if (found.kind === 'unlinked') return refused(409, found.reason);
    if (found.kind !== 'lost') return refused(503, `${found.reason}: nothing was given up, retry`);
    const loss = {
      ...describeLoss(self.node, partition, { holes: [], unasked: [] }, found.plan),
      damage: found.damage,
      inStore: true,
    } as const;
    if (request.isDryRun === true) return { kind: 'accepted', accepted: loss };
    return this.#giveUp(partition, term, [], found.plan, loss);
  }

  /** An index that waits at a hole cannot log its schedules again: later records may have changed or deleted them. */
  async #schedulesAtRisk({ id, queueHooks }: Partition, followers: readonly NodeId[]): Promise<readonly string[]> {
    if (queueHooks === null || id.index !== 0) return [];
    const [furthest] = await damagedSchedules(this.#ports.rpc, id.topicId, [this.#ports.self.node, ...followers]);
    return furthest?.names ?? [];
  }

  /** A follower that has compacted less may have transactions that the leader no longer sees. */
  async #interruptedOn(followers: readonly NodeId[], request: Place): Promise<readonly LastBatch[] | null> {
    const results = await Promise.all(followers.map((node) => this.#ports.rpc.call(node, INTERRUPTED, request)));
    return results.some(({ value }) => value == null) ? null : results.flatMap(({ value }) => value ?? []);
  }

  /** What is left of the leader's holes once every reachable replica has helped. */
  async #findDamage(
    partition: Partition,
    replicas: readonly NodeId[],
    request: Request,
    release?: Release,
  ): Promise<Damage | LossOutcome> {
    const { rpc, repairs, self } = this.#ports;
    const { group, log } = partition.replica;
    const verification = new Verification(rpc, group, replicas);
    await verification.open();
    if (request.skipsVerify !== true) while ((await verification.step(STEP_BYTES)) !== null);
    await verification.finish(true);
    const unasked = new Set<NodeId>();
    for (const { node, failure } of verification.replicas) {
      if (failure !== null && node === self.node) return refused(503, failure.reason);
      if (failure !== null) unasked.add(node);
    }
    if (log.integrity.holes.length === 0) return { holes: [], unasked: [] };
    // Retention and erasure restore nothing that no list proves.
    const mayGuess = release === undefined && request.isDryRun !== true;
    for (const node of release === undefined ? replicas : [])
      if (!unasked.has(node) && (await rpc.call(node, NARROW, request)).value !== true) unasked.add(node);
    // A follower serves the last copies inside its own holes only after a repair that may guess.
    const followers = verification.replicas.filter(
      ({ node, remaining }) => node !== self.node && !unasked.has(node) && remaining?.holes.length !== 0,
    );
    if (mayGuess) await verification.finish(true, followers);
    for (const { node, failure } of followers) if (failure !== null) unasked.add(node);
    const isAlone = replicas.every((node) => node === self.node || unasked.has(node));
    if (isAlone && request.isDryRun !== true) await log.integrity.salvage(mayGuess);
    // A background attempt may have used up the first permission before the followers were ready.
    if (!isAlone && mayGuess) await log.integrity.narrow();
    const tried = log.integrity.holes;
    const repair = await repairs.repairNow(group);
    if (repair.error !== null) return refused(503, `the repair failed, so nothing was given up: ${repair.error}`);
    // Nobody may have been asked for damage that was found during the repair.
    if (unasked.has(self.node) || !areWithin(repair.holes, tried)) return changed();
    if (repair.unstorable !== undefined) return refused(409, intactElsewhere(self.node, repair.unstorable));
    // As a gap, the range would commit, and a producer's retry would be acknowledged as its duplicate.
    const record = this.#ports.image().topicsById.get(request.topicId)?.partitions[request.index];
    if (record !== undefined && isUncommitted(electorsOf(record), partition.highWatermark, repair))
      return refused(
        503,
        'a damaged batch is uncommitted, and the next leader will truncate it: nothing was given up, retry',
      );
    return {
      holes: repair.holes.filter(({ end }) => end <= (release?.end ?? end)),
      unasked: replicas.filter((node) => unasked.has(node) || repair.unasked.includes(node)),
      preview: previewOf(repair.hasUnproven === true, [
        [self.node, repair.offer],
        ...followers.map(({ node, remaining }) => [node, remaining?.offer] as const),
      ]),
    };
  }

  async #giveUp(
    partition: Partition,
    leaderTerm: number,
    followers: readonly NodeId[],
    { gaps }: GapPlan,
    loss: LossAccepted,
    release?: Release,
  ): Promise<LossOutcome> {
    const { client, rpc, sink, store } = this.#ports;
    const { topicId, topic, index } = partition.id;
    if (loss.unasked.length > 0)
      sink.log('warn', 'accepting a loss without asking all replicas', {
        topic,
        partition: index,
        nodes: loss.unasked.join(),
      });
    const quarantined = (): readonly string[] => store.status().quarantine.map(({ path }) => path);
    const before = new Set(quarantined());
    const command = { kind: 'change-gaps', topicId, partition: index, leaderTerm, logStart: 0, added: gaps } as const;
    const outcome = await client.ask(command, REQUEST_TIMEOUT, 'repeatable');
    if (outcome.kind !== 'answer')
      return refused(503, 'the controller did not respond, so the loss may or may not be accepted: retry');
    const { answer } = outcome;
    if (answer.kind === 'refused')
      return refused(answer.refusal.reason === 'invalid-request' ? 409 : 503, answer.refusal.message);
    if (release === undefined) this.accepted += 1;
    const offsets = loss.gaps.map(({ firstOffset, endOffset }) => `${firstOffset}-${endOffset - 1}`).join();
    const message = release === undefined ? 'data loss accepted by an operator' : `${release.cause} damage given up`;
    sink.log('error', message, {
      topic,
      partition: index,
      ...loss.lost,
      offsets,
      ...(loss.schedules && { schedules: loss.schedules.join() }),
    });
    const error = await this.#ports.gaps.write(partition, gaps);
    if (error !== null)
      return refused(500, `offsets ${offsets} are given up, but their gap cannot be written: ${error}`);
    // A follower that fails here gets the gaps from the metadata, or by repairing its holes.
    await Promise.all(followers.map((node) => rpc.call(node, WRITE, { topicId, index, gaps })));
    return { kind: 'accepted', accepted: { ...loss, aside: quarantined().filter((path) => !before.has(path)) } };
  }
}

function previewOf(hasUnproven: boolean, offers: readonly (readonly [NodeId, UnprovenOffer | undefined])[]): Preview {
  const unproven = offers.flatMap(
    ([node, offer]) => offer?.ranges.map(({ base, end }) => ({ node, firstOffset: base, endOffset: end })) ?? [],
  );
  const foreignFiles = offers.flatMap(([node, offer]) => offer?.foreignFiles.map((path) => ({ node, path })) ?? []);
  return {
    ...((hasUnproven || unproven.length > 0) && { mayRestore: true }),
    ...(unproven.length > 0 && { unproven }),
    ...(foreignFiles.length > 0 && { foreignFiles }),
  };
}

function intactElsewhere(leader: NodeId, nodes: readonly NodeId[]): string {
  const copies = `the damaged records are intact on node ${nodes.join(', ')}, so nothing was given up`;
  return `${copies}, but node ${leader} cannot store them: move its replica to another node, or stop it and remove the log directory`;
}

function inTheStore(tieredEnd: number): string {
  const plan = 'the leader deletes its damaged copy once it has checked them';
  return `the offsets below ${tieredEnd} are in the store, and ${plan}: nothing was given up, retry`;
}

function noLoss(leader: NodeId): LossOutcome {
  return refused(409, `node ${leader} leads it: there is no loss to accept`, 'no-loss');
}

function describeLoss(
  node: NodeId,
  { id, logEnd }: Partition,
  { holes: [hole], unasked }: Damage,
  plan: GapPlan,
): LossAccepted {
  return {
    topic: id.topic,
    partition: id.index,
    node,
    leader: node,
    logEnd,
    lost: { from: plan.gaps[0]?.base ?? 0, to: plan.gaps.at(-1)?.end ?? 0 },
    damage: hole === undefined ? null : describeFailure({ kind: 'damaged', ...hole }),
    aside: [],
    gaps: gapRuns(plan.gaps).map(({ base, end }) => ({ firstOffset: base, endOffset: end })),
    withheld: plan.withheld.map(({ producerId, first, last, records }) => ({
      producerId,
      firstOffset: first,
      endOffset: last + 1,
      records,
    })),
    unasked,
  };
}
