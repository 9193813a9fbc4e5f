/**
 * Verifies the replicas that stay, and compares them with those that leave, before the controller removes any.
 * Nothing is stored: a new controller verifies again.
 * See "Verification" in docs/internals/reassignment.md.
 */
import { groupId } from '../../../../raft/index.ts';
import type { NodeId } from '../../../../raft/index.ts';
import type { Clock } from '../../../../storage/index.ts';
import { retryDelayMs, sleep } from '../../../platform/ports/index.ts';
import type { LogSink } from '../../../platform/ports/index.ts';
import { mayFill, STEP_BYTES_MAX, Verification } from '../../../replication/repair/index.ts';
import type { Disagreement, VerifiedReplica } from '../../../replication/repair/index.ts';
import type { RpcClient } from '../../../replication/rpc/index.ts';
import { isOnlyBalancing, queueMode } from '../../metadata/index.ts';
import type { MetadataImage, Partition } from '../../metadata/index.ts';
import { buildingIndexes } from '../elections/building-indexes.ts';
import { damagedSchedules } from './damaged-schedules.ts';
import { differenceObstacle } from './differing-copies.ts';

const RUNNING_MAX = 4;
const RETRY_MIN_MS = 250;
const RETRY_MAX_MS = 10_000;
/** Each further round reads what was appended during the one before. */
const ROUNDS_MAX = 3;
const RENEWAL_MS = 2000;
/** A move for balance reads in small steps. After each, it pauses for this many times as long as the step took. */
const PACED_STEP_BYTES = 512 << 10;
const PAUSE_FACTOR = 3;
const PAUSE_MAX_MS = 1000;

export interface Removal {
  readonly partition: Partition;
  readonly staying: readonly NodeId[];
  readonly leaving: readonly NodeId[];
}

export interface MoveGate {
  /** Starts the verification if need be. It continues for as long as the decision keeps asking. */
  isVerified(image: MetadataImage, removal: Removal): boolean;
  /** True once in a while for a removal that waits. */
  isRenewalDue(image: MetadataImage, removal: Removal): boolean;
  /** The partition has a new target. What was read for an earlier one does not count for it. */
  onRequest(partition: Partition): void;
}

export interface WaitingMove {
  readonly topic: string;
  readonly partition: number;
  readonly waitingFor: string;
}

interface Job extends Removal {
  readonly key: string;
  readonly topic: string;
  readonly isQueue: boolean;
  readonly silent: Set<NodeId>;
  readonly verification: Verification;
  /** The leaving replicas that were unfenced at the last decision. */
  unfenced: readonly NodeId[];
  /** Nothing depends on the move, as of the last decision. */
  isPaced: boolean;
  /** A failure or a wait has let some replicas read ranges without the others. */
  wasInterrupted: boolean;
  /** The disagreement that blocks the move. */
  dispute: Disagreement | null;
  state: 'queued' | 'running' | 'blocked' | 'verified';
  obstacle: string | null;
  /** What the last attempt left, as JSON. */
  holes: string;
  /** Once it is verified, asking no longer prolongs it. */
  expiresAt: number;
  renewedAt: number;
  retryAt: number;
  retries: number;
}

interface Ports {
  readonly rpc: RpcClient;
  readonly clock: Clock;
  readonly sink: LogSink;
}

export class MoveVerifications implements MoveGate {
  readonly #ports: Ports;
  readonly #lifetimeMs: number;
  readonly #isRepairWaiting: () => boolean;
  readonly #isCommitted: (moving: Partition) => boolean;
  readonly #jobs = new Map<string, Job>();
  readonly #queue = new Set<Job>();
  /** Autopilot's limit of copies for each machine keeps this one short. */
  readonly #pacedQueue = new Set<Job>();
  readonly #running = new Set<Job>();
  /** Counts by group, for as long as there are jobs. */
  readonly #requests = new Map<string, number>();

  /**
   * @param lifetimeMs longer than the time between two decisions about a waiting move
   * @param isRepairWaiting whether a more urgent move cannot start until others have completed
   * @param isCommitted whether the committed metadata has this partition's target
   */
  constructor(
    ports: Ports,
    lifetimeMs: number,
    isRepairWaiting: () => boolean,
    isCommitted: (moving: Partition) => boolean,
  ) {
    this.#isCommitted = isCommitted;
    this.#isRepairWaiting = isRepairWaiting;
    this.#ports = ports;
    this.#lifetimeMs = lifetimeMs;
  }

  isVerified(image: MetadataImage, removal: Removal): boolean {
    if (removal.leaving.length === 0) return true;
    return removal.staying.length > 0 && this.#job(image, removal).state === 'verified';
  }

  isRenewalDue(image: MetadataImage, removal: Removal): boolean {
    const [job, now] = [this.#job(image, removal), this.#ports.clock.now()];
    if (now - job.renewedAt < RENEWAL_MS) return false;
    job.renewedAt = now;
    return true;
  }

  onRequest({ topicId, index }: Partition): void {
    const group = `${topicId}:${index}`;
    this.#requests.set(group, (this.#requests.get(group) ?? 0) + 1);
  }

  /** Those with an obstacle come first. */
  waiting(): readonly WaitingMove[] {
    const jobs = [...this.#jobs.values()].toSorted((left, right) => left.expiresAt - right.expiresAt);
    const rank = ({ obstacle, state }: Job): number => (obstacle !== null ? 0 : state === 'running' ? 1 : 2);
    return [...new Map(jobs.map((job) => [job.verification.group, job])).values()]
      .filter(({ state }) => state !== 'verified')
      .sort((left, right) => rank(left) - rank(right))
      .map((job) => {
        const { topic, partition, obstacle, staying } = job;
        const checkedBytes = stayingReplicas(job).reduce((sum, replica) => sum + replica.checkedBytes, 0);
        const totalBytes = stayingReplicas(job).reduce((sum, { extent }) => sum + (extent?.bytes ?? 0), 0);
        const percent = Math.min(99, Math.floor((100 * checkedBytes) / Math.max(1, totalBytes)));
        const waitingFor = obstacle ?? `verification on node ${staying.join(', ')} (${percent}%)`;
        return { topic, partition: partition.index, waitingFor };
      });
  }

  /** Ends the jobs that no decision asks for any more. */
  expire(now: number): void {
    for (const job of this.#jobs.values()) {
      if (job.expiresAt > now) continue;
      this.#jobs.delete(job.key);
      this.#queueOf(job).delete(job);
      this.#running.delete(job);
    }
    if (this.#jobs.size === 0) this.#requests.clear();
    this.#startQueued();
  }

  #job(image: MetadataImage, { partition, staying, leaving: all }: Removal): Job {
    const { topicId, index, removedAt, uncleanTerm } = partition;
    const leaving = all.filter((node) => image.brokers.has(node));
    const unfenced = leaving.filter((node) => image.brokers.get(node)?.fenced === false);
    const incarnations = staying.map((node) => `${node}@${image.brokers.get(node)?.incarnation}`).sort();
    const request = this.#requests.get(`${topicId}:${index}`);
    const key = JSON.stringify([topicId, index, request, removedAt, uncleanTerm, incarnations, leaving]);
    const now = this.#ports.clock.now();
    let job = this.#jobs.get(key);
    if (job === undefined) {
      const silent = new Set<NodeId>();
      const group = groupId(`${topicId}:${index}`);
      const verification = new Verification(this.#ports.rpc, group, [...staying, ...unfenced], silent);
      const topic = image.topicsById.get(topicId);
      const times = { expiresAt: now, renewedAt: now, retryAt: now, retries: 0 };
      job = {
        key,
        topic: topic?.name ?? topicId,
        isQueue: topic !== undefined && queueMode(topic) !== null,
        partition,
        staying,
        leaving,
        silent,
        verification,
        unfenced,
        isPaced: false,
        wasInterrupted: false,
        dispute: null,
        state: 'blocked',
        obstacle: null,
        holes: '',
        ...times,
      };
      this.#jobs.set(key, job);
    }
    job.unfenced = unfenced;
    const isPaced = isOnlyBalancing(image, partition) && !this.#isRepairWaiting();
    const changesQueue = isPaced !== job.isPaced && this.#queueOf(job).delete(job);
    job.isPaced = isPaced;
    if (job.state !== 'verified') job.expiresAt = now + this.#lifetimeMs;
    // Without a quorum, the removal would take effect long after the read that allowed it.
    if (changesQueue || (job.state === 'blocked' && now >= job.retryAt && this.#isCommitted(partition))) {
      job.state = 'queued';
      this.#queueOf(job).add(job);
      if (isPaced) this.#startPaced([job]);
      else this.#startUnpaced();
    }
    return job;
  }

  #queueOf({ isPaced }: Job): Set<Job> {
    return isPaced ? this.#pacedQueue : this.#queue;
  }

  #startQueued(): void {
    this.#startUnpaced();
    this.#startPaced(this.#pacedQueue);
  }

  /** Paced jobs take no place from these. */
  #startUnpaced(): void {
    let running = 0;
    for (const { isPaced } of this.#running) if (!isPaced) running += 1;
    for (const job of this.#queue) {
      if (running >= RUNNING_MAX) return;
      this.#start(job);
      running += 1;
    }
  }

  /** A paced job starts only on nodes that read for no other job. */
  #startPaced(jobs: Iterable<Job>): void {
    const reading = new Set([...this.#running].flatMap(readingNodes));
    const isReading = (node: NodeId): boolean => reading.has(node);
    for (const job of jobs) {
      if (job.staying.some(isReading) || job.unfenced.some(isReading)) continue;
      this.#start(job);
      for (const node of readingNodes(job)) reading.add(node);
    }
  }

  #start(job: Job): void {
    this.#queueOf(job).delete(job);
    this.#running.add(job);
    job.state = 'running';
    void this.#attempt(job).then(() => {
      this.#running.delete(job);
      this.#startQueued();
    });
  }

  /** The rounds that follow read what is left, and what was appended meanwhile. */
  async #readPaced(job: Job): Promise<void> {
    const [{ clock }, { verification }] = [this.#ports, job];
    await verification.open();
    while (this.#running.has(job) && job.isPaced) {
      const startedAt = clock.now();
      if ((await verification.step(PACED_STEP_BYTES)) === null) break;
      await sleep(clock, Math.min(PAUSE_FACTOR * (clock.now() - startedAt), PAUSE_MAX_MS));
    }
    job.wasInterrupted ||= verification.replicas.some(({ failure }) => failure !== null);
  }

  /** Any replica that stays may lead next. This comes before the reads, which must be recent when the move completes. */
  async #awaitIndexes(job: Job): Promise<void> {
    const [{ rpc, clock }, { obstacle }] = [this.#ports, job];
    while (this.#running.has(job)) {
      const nodes = await buildingIndexes(rpc, job.staying, () => [job.partition]);
      if (nodes.length === 0) break;
      job.obstacle = `the queue index on node ${nodes.join(', ')} to catch up`;
      await sleep(clock, RETRY_MIN_MS);
    }
    job.obstacle = obstacle;
  }

  async #attempt(job: Job): Promise<void> {
    const { verification, topic, partition } = job;
    job.silent.clear();
    if (job.isQueue) await this.#awaitIndexes(job);
    if (job.isPaced) await this.#readPaced(job);
    for (let round = 0; round < ROUNDS_MAX; round += 1) {
      const before = verification.checkedBytes;
      await verification.open();
      while (this.#running.has(job)) if ((await verification.step(STEP_BYTES_MAX)) === null) break;
      if (!this.#running.has(job)) return;
      job.wasInterrupted ||= verification.replicas.some(({ failure }) => failure !== null);
      if (verification.checkedBytes - before < STEP_BYTES_MAX) break;
    }
    if (job.dispute === null) noteDispute(job, verification.disagreements);
    const obstacle = (await this.#obstacle(job)) ?? (await this.#comparisonObstacle(job));
    job.wasInterrupted = true;
    if (obstacle !== null && obstacle !== job.obstacle)
      this.#ports.sink.log('warn', 'move is waiting', { topic, partition: partition.index, waitingFor: obstacle });
    for (const { failure } of obstacle === null ? stayingReplicas(job) : [])
      if (failure !== null)
        this.#ports.sink.log('warn', 'move keeps a replica that cannot be verified', {
          topic,
          partition: partition.index,
          reason: failure.reason,
        });
    // What was read before a long wait proves little now, so the next decision starts a new job.
    const delayMs = retryDelayMs(RETRY_MIN_MS, RETRY_MAX_MS, job.retries++);
    if (obstacle === null && delayMs === RETRY_MAX_MS && this.#running.has(job)) this.#jobs.delete(job.key);
    job.obstacle = obstacle;
    job.state = obstacle === null ? 'verified' : 'blocked';
    job.retryAt = this.#ports.clock.now() + delayMs;
  }

  /** A hole is no obstacle once it is certain that no leaving replica can fill any of it. */
  async #obstacle(job: Job): Promise<string | null> {
    const { group } = job.verification;
    const replicas = stayingReplicas(job);
    await job.verification.finish(true, replicas);
    const before = job.holes;
    job.holes = JSON.stringify(replicas.map(({ remaining }) => remaining?.holes));
    for (const { node, failure, remaining } of replicas) {
      if (failure !== null) return `verification on node ${node}: ${failure.reason}`;
      if (remaining === null) continue;
      const unasked = job.leaving.find((each) => remaining.unasked.includes(each));
      const unproven = job.leaving.find((each) => remaining.unproven?.includes(each) === true);
      for (const hole of remaining.holes) {
        const repair = `repair of offsets ${hole.base} to ${hole.end - 1} on node ${node}`;
        if (remaining.error !== null) return `${repair}: ${remaining.error}`;
        if (unasked !== undefined) return `${repair}: node ${unasked} could not be asked for a copy`;
        if (unproven !== undefined)
          return `${repair}: node ${unproven} may have a copy that needs \`flotilla partition recover\``;
        // The attempt may have been interrupted, or have begun before the hole was found.
        if (job.holes !== before || (await mayFill(this.#ports.rpc, group, job.leaving, hole))) return repair;
      }
    }
    const holesEnd = Math.max(0, ...replicas.map(({ remaining }) => remaining?.holes.at(-1)?.end ?? 0));
    return holesEnd > 0 && job.isQueue && job.partition.index === 0 ? this.#scheduleObstacle(job, holesEnd) : null;
  }

  /** The verification has compared the logs. They are read again after damage, a failure, a wait or the return of a fenced node. */
  async #comparisonObstacle(job: Job): Promise<string | null> {
    const { replicas } = job.verification;
    const isComplete =
      !job.wasInterrupted &&
      job.dispute === null &&
      replicas.every(({ damaged }) => damaged.length === 0) &&
      job.unfenced.every((node) => replicas.some((replica) => replica.node === node));
    if (isComplete) return null;
    const known = await this.#recheckDispute(job);
    if (known !== null || job.unfenced.length === 0) return known;
    const comparison = this.#comparison(job);
    await comparison.open();
    if (!comparison.replicas.some(({ node, failure }) => failure === null && job.leaving.includes(node))) return null;
    while (this.#running.has(job)) if ((await comparison.step(STEP_BYTES_MAX)) === null) break;
    if (!this.#running.has(job)) return job.obstacle;
    const failed = comparison.replicas.find(({ node, failure }) => job.staying.includes(node) && failure !== null);
    if (failed?.failure) return `verification on node ${failed.node}: ${failed.failure.reason}`;
    // This read may have found new damage.
    return noteDispute(job, comparison.disagreements) ?? this.#obstacle(job);
  }

  /** Reads only the disputed range. A copy that is known to differ counts until its node is fenced, even if it cannot be read. */
  async #recheckDispute(job: Job): Promise<string | null> {
    const { dispute } = job;
    if (dispute === null) return null;
    const comparison = this.#comparison(job);
    await comparison.readRange(dispute);
    const isUnread = ({ node, failure, extent }: VerifiedReplica): boolean =>
      dispute.copies.flat().includes(node) && (failure !== null || (extent?.highWatermark ?? 0) < dispute.end);
    const nodes = comparison.replicas.map(({ node }) => node);
    const copies = dispute.copies
      .map((equal) => equal.filter((node) => nodes.includes(node)))
      .filter((equal) => equal.length > 0);
    const isUnsettled = copies.length > 1 && comparison.replicas.some(isUnread);
    return noteDispute(job, isUnsettled ? [{ ...dispute, copies }] : comparison.disagreements);
  }

  #comparison({ verification, staying, unfenced, silent }: Job): Verification {
    return new Verification(this.#ports.rpc, verification.group, [...staying, ...unfenced], silent);
  }

  /** A leader that serves the queue soon logs such schedules again. One whose index waits at a hole cannot. */
  async #scheduleObstacle({ topic, partition, staying, leaving }: Job, holesEnd: number): Promise<string | null> {
    const indexes = await damagedSchedules(this.#ports.rpc, partition.topicId, [...staying, ...leaving]);
    if (indexes.some(({ node, end }) => staying.includes(node) && (end ?? 0) >= holesEnd)) return null;
    const recover = `\`flotilla partition recover ${topic} 0\``;
    const unknown = indexes.find(({ node, end }) => end === null && leaving.includes(node));
    if (unknown !== undefined)
      return `the queue index on node ${unknown.node}, which may have the last copy of a schedule, or ${recover}`;
    const [furthest] = indexes;
    if (furthest === undefined || furthest.names.length === 0 || staying.includes(furthest.node)) return null;
    const reason = `the queue index on node ${furthest.node} may have the last copy of schedule ${furthest.names[0]}`;
    return `an operator: ${reason}. Cancel the move, so that it can lead, or give the schedule up with ${recover}`;
  }
}

function readingNodes({ verification }: Job): readonly NodeId[] {
  return verification.replicas.map(({ node }) => node);
}

function stayingReplicas({ verification, staying }: Job): readonly VerifiedReplica[] {
  return verification.replicas.filter(({ node }) => staying.includes(node));
}

/** Remembers the first disagreement that blocks the move, and returns the reason. */
function noteDispute(job: Job, disagreements: readonly Disagreement[]): string | null {
  const { partition, staying } = job;
  const roles = { original: partition.reassignment?.original ?? partition.replicas, staying };
  job.dispute = disagreements.find((each) => differenceObstacle(each, roles) !== null) ?? null;
  return job.dispute === null ? null : differenceObstacle(job.dispute, roles);
}
