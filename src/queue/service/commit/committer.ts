/**
 * Commits queue transactions, on the node that the client is connected to or that they are relayed to
 * (docs/internals/queue-transactions.md).
 *
 * A transaction that is one append needs no coordinator. Any other is prepared in all its partitions, and then decided by the
 * transaction coordinator. Only this node asks for the commit, so a failure before that is certain to end in an abort.
 * Commits that have shared an aborted transaction are therefore safe to try again, each alone.
 */
import type { Random } from '../../../../raft/index.ts';
import { buildBatch } from '../../../../storage/batch/index.ts';
import { queueMode } from '../../../cluster/metadata/index.ts';
import type { QueueMode } from '../../../cluster/metadata/index.ts';
import { isJobId, needsVerdict } from '../../../message/index.ts';
import { FeatureLevel } from '../../../platform/feature-level/index.ts';
import { sleep } from '../../../platform/ports/index.ts';
import { rejectsWhenFull } from '../../engine/index.ts';
import type { CommitProducer, QueueEngine } from '../../engine/index.ts';
import type { MessageId } from '../messages.ts';
import type { Publisher } from '../publisher.ts';
import type { PartitionRef } from '../queue-service.ts';
import { REQUEST_TIMEOUT_MS, SHUTTING_DOWN } from '../relay/router.ts';
import type { Router } from '../relay/router.ts';
import { ok, queueError } from '../result.ts';
import type { QueueError, Result } from '../result.ts';
import { CommitPlan } from './commit-plan.ts';
import type { Committable, PlannedPart } from './commit-plan.ts';
import { CommitRelay } from './commit-relay.ts';
import { GroupCommit } from './group-commit.ts';
import { defineCommitCalls } from './leader-commit.ts';
import type { CommitCalls, TransactionRef } from './leader-commit.ts';
import { defineWaitCalls } from './leader-waits.ts';
import type { WaitCalls } from './leader-waits.ts';
import { bindWaits } from './planned-wait.ts';
import { placeOf } from './shared-plan.ts';
import type { SharablePlan, SharedPlan } from './shared-plan.ts';
import { aborted, unknownOutcome } from './types.ts';
import type { CommitIdentity, Committed, Participant, PositionRequest, TransactionPort } from './types.ts';

/** The coordinator aborts a transaction when it sees this node fenced, or its clock jumps. Neither is the client's fault. */
const ATTEMPTS_MAX = 3;
/** How long a refusal waits for the abort markers, after which its messages can be settled again. */
const ABORT_WAIT_MS = 2000;
/** A shared transaction waits no longer for a partition, because the cause may be the lock or the size of one commit. */
const SHARED_PREPARE_MS = 2000;
/** Longer than a failover takes. */
const VERDICTS_WAIT_MS = 10_000;
const STOP_WAIT_MS = 5000;
/** A large transaction gets a longer timeout. */
const BYTES_PER_MS = 1000;
const ID_RETRY_MS = 100;
const EPOCH_MAX = 32_767;

const COMMITTED = ok(null) as Committed;
const INTERRUPTED = queueError('unavailable', 'the transaction timed out, or this node was fenced');
const OVERDUE = queueError('unavailable', 'the commit was dropped, because its timeout had passed');
const LOCK_LOST = queueError('stale', 'a message is no longer held: its lock has expired, or it is finished');
const NOT_ONE_BATCH = queueError('too-large', 'a commit with a producer id must fit into one batch of one partition');

export interface CommitterOptions {
  readonly router: Router;
  readonly publisher: Publisher;
  readonly random: Random;
  readonly engine: () => QueueEngine;
  readonly transactions: () => TransactionPort;
  readonly producerId: () => Promise<number | null>;
}

/**
 * How a transaction gets room in its queues. `shared` and `tentative` ones do not wait for it. An `ordered` one takes its queues
 * that have a limit one at a time in a fixed order, so that two never wait for each other.
 */
type Mode = 'parallel' | 'shared' | 'tentative' | 'ordered';

interface Attempt {
  transaction: TransactionRef;
  /** An earlier attempt may have been applied, or may still reserve room. */
  readonly followsAnother: boolean;
  /** Of each call. */
  readonly timeoutMs: number;
  /** Of the plan. */
  readonly deadline: number;
  /** A call ended without a response and was repeated. */
  isRepeated: boolean;
  hasFailed: boolean;
}

const targetOf = ({ participant: { topicId, index } }: PlannedPart): PartitionRef => ({ topicId, partition: index });

/** Does not wait for the others once one has failed. */
function firstError(steps: readonly Promise<QueueError | null>[]): Promise<QueueError | null> {
  return new Promise((resolve, reject) => {
    const watched = steps.map((step) => step.then((error) => error && resolve(error)));
    Promise.all(watched).then(() => resolve(null), reject);
  });
}

export class Committer {
  readonly #options: CommitterOptions;
  readonly #calls: CommitCalls;
  readonly #waitCalls: WaitCalls;
  readonly #groups: GroupCommit;
  readonly #relay: CommitRelay;
  /** Unused idempotent producers. Each commit of one batch takes the next epoch of one. */
  readonly #producers: CommitProducer[] = [];
  readonly #onIdle = new Set<() => void>();
  readonly #onClosed = new Set<() => void>();
  #running = 0;
  #isStopping = false;

  constructor(options: CommitterOptions) {
    this.#options = options;
    this.#calls = defineCommitCalls(options.router, options.engine, options.transactions);
    this.#waitCalls = defineWaitCalls(options.router, options.engine);
    const { clock, image } = options.router.context;
    this.#groups = new GroupCommit({
      clock,
      image,
      running: () => this.#running,
      coordinator: () => this.coordinator(),
      commit: (shared) => this.#commitShared(shared),
    });
    this.#relay = new CommitRelay({
      ...options,
      groups: this.#groups,
      running: () => this.#running,
      commit: ({ plan, identity }) => this.admit(() => this.#commitInGroup(plan, identity), false),
    });
  }

  coordinator(): number | null {
    return this.#options.transactions().coordinator();
  }

  participantOf(group: string): Participant | null {
    return this.#options.transactions().positions.participantOf(group);
  }

  /** Resolves once the messages that the partition has now hold their ids. */
  untilIdsTaken(target: PartitionRef): Promise<Result> {
    return this.#calls.verdicts(target, null);
  }

  /** How many parents a job has above it. */
  depthOf(target: PartitionRef, offset: number): Promise<Result<number>> {
    return this.#waitCalls.depth(target, offset);
  }

  /** @param mayOverfill see {@link PlannedPart} */
  plan(mayOverfill = false): CommitPlan {
    return new CommitPlan(this.#options.publisher, this.#options.router.context.clock.wallNow(), mayOverfill);
  }

  /**
   * Runs all the work of one commit, unless the node is stopping.
   * @param outwaitsStop the refusal waits until the connection is closed, which is what sends its client to another node
   */
  async admit<Value>(work: () => Promise<Value>, outwaitsStop: boolean): Promise<Value | Committed<never>> {
    const { router } = this.#options;
    if (this.#isStopping) {
      if (outwaitsStop && !router.closed) await sleep(router.context.clock, REQUEST_TIMEOUT_MS, this.#onClosed);
      return aborted(SHUTTING_DOWN);
    }
    this.#running += 1;
    try {
      return await work();
    } finally {
      this.#running -= 1;
      // In a later turn, when the response has been written.
      if (this.#running === 0) for (const wake of this.#onIdle) router.context.clock.defer(wake);
    }
  }

  /** Admits no more commits, and waits for those that have begun. */
  stop(): Promise<void> | null {
    this.#isStopping = true;
    return this.#running === 0 ? null : sleep(this.#options.router.context.clock, STOP_WAIT_MS, this.#onIdle);
  }

  close(): void {
    for (const wake of this.#onClosed) wake();
  }

  /** @param needsOffsets false lets another node commit it, and the batches may then keep a `base` of -1 */
  async commit(plan: CommitPlan, identity?: CommitIdentity, needsOffsets = true): Promise<Committed> {
    const result = await this.#store(plan, identity, needsOffsets);
    if (result.kind === 'ok') await this.#untilVerdicts(plan, identity === undefined ? isJobId : needsVerdict);
    return result;
  }

  /** The identity chooses the path, so that a repeat takes the same one even if the size of a batch has been changed. */
  async #store(plan: CommitPlan, identity: CommitIdentity | undefined, needsOffsets: boolean): Promise<Committed> {
    const [part, other] = plan.parts;
    if (part === undefined) return COMMITTED;
    // A repeat has to learn the outcome first.
    if (identity?.isRepeat !== true && this.#isOverdue(plan.deadline)) return aborted(OVERDUE);
    // A wait names the offsets of its children, so it cannot be appended before them.
    const batchesMax = plan.waits.length > 0 ? 0 : 1;
    const isOneAppend = other === undefined && part.batches.length <= batchesMax && part.positions.length === 0;
    if (identity === undefined) {
      if (isOneAppend) return (await this.#publishAlone(part, plan.time)) ?? this.#commitAlone(part);
      const relayed = needsOffsets ? null : this.#relay.relay(plan);
      return relayed === null
        ? this.#commitInGroup(plan)
        : ((await relayed) ?? this.#coordinate(plan, undefined, true));
    }
    if (isOneAppend && (identity.producerId !== null || part.batches.length === 0))
      return this.#commitAlone(part, identity, plan.deadline);
    if (identity.producerId !== null) return aborted(NOT_ONE_BATCH);
    return identity.isRepeat ? this.#repeat(plan, identity) : this.#commitInGroup(plan, identity);
  }

  #isOverdue(deadline = Infinity): boolean {
    return deadline < Infinity && this.#options.router.context.clock.now() > deadline;
  }

  async #commitInGroup(plan: SharablePlan, identity?: CommitIdentity): Promise<Committed> {
    return (await this.#groups.join({ plan, identity })) ?? this.#coordinate(plan, identity);
  }

  /** Null: it is aborted. An unknown outcome is that of all its commits. */
  async #commitShared(shared: SharedPlan): Promise<Committed | null> {
    const [first, second] = shared.commits;
    if (first !== undefined && second === undefined) return this.#coordinate(first.plan, first.identity);
    const identities = shared.commits.flatMap(({ identity }) => identity ?? []);
    const result = await this.#commitCoordinated(
      shared.merge(),
      identities.length > 0 ? identities : undefined,
      'shared',
    );
    if (result?.kind === 'ok') shared.onCommitted();
    // An identity binds the group to one coordinator. Alone, a commit without one can choose another.
    const isMixed = identities.length > 0 && identities.length < shared.commits.length;
    return isMixed && result?.kind === 'error' && result.outcome === 'aborted' ? null : result;
  }

  async #repeat(plan: CommitPlan, identity: CommitIdentity): Promise<Committed> {
    const wasCommitted = await this.#options.transactions().resolve(identity);
    if (wasCommitted.kind === 'error') return unknownOutcome(wasCommitted);
    const result = wasCommitted.value ? COMMITTED : await this.#coordinate(plan, identity);
    return result.kind === 'error' && result.outcome === 'aborted' ? { ...result, isFinal: true } : result;
  }

  async #coordinate(
    plan: SharablePlan,
    identity?: CommitIdentity,
    followsAnother = identity?.isRepeat === true,
  ): Promise<Committed> {
    const sends = this.#sendsTo(plan.parts, 'queue');
    const mayDeadlock = sends.length > 1 && sends.filter((part) => this.#isLimited(part)).length > 1;
    for (let attempts = 0; attempts < ATTEMPTS_MAX; attempts += 1) {
      if (this.#isOverdue(plan.deadline)) return aborted(OVERDUE);
      const mode = mayDeadlock ? (attempts === 0 ? 'tentative' : 'ordered') : 'parallel';
      const result = await this.#commitCoordinated(plan, identity && [identity], mode, followsAnother);
      if (result !== null) return result;
    }
    return aborted(INTERRUPTED);
  }

  /** A lookup or a send after the commit must find its ids taken. The commit holds even if this wait fails. */
  async #untilVerdicts({ parts }: CommitPlan, isId: typeof isJobId): Promise<void> {
    const { topicsById } = this.#options.router.context.image();
    const calls = parts.flatMap((part) => {
      const topic = topicsById.get(part.participant.topicId);
      if (topic === undefined || topic.internal || queueMode(topic) === null) return [];
      const last = part.batches.findLast(({ records }) => records.some(({ headers }) => headers?.some(isId)));
      if (last === undefined) return [];
      return this.#calls.verdicts(
        targetOf(part),
        last.base < 0 ? null : last.base + last.records.length,
        VERDICTS_WAIT_MS,
      );
    });
    await Promise.all(calls);
  }

  /**
   * One message is atomic by itself, so it shares a batch with those of other clients, unless its own timestamp could spoil that.
   * Null: there is more to commit, or it was refused and is not stored. A commit may wait for room where a publish does not.
   */
  async #publishAlone(part: PlannedPart, time: number): Promise<Committed | null> {
    const [batch] = part.batches;
    const [record, other] = batch?.records ?? [];
    if (batch === undefined || record?.timestamp !== time || other !== undefined || part.settlements.size > 0)
      return null;
    const result = await new Promise<Result<MessageId>>((resolve) =>
      this.#options.publisher
        .of(targetOf(part))
        .add({ ...record, placedAmong: part.placedAmong, user: null, fanOut: null, resolve }),
    );
    if (result.kind === 'error')
      return result.code === 'unavailable' || result.code === 'not-found' ? unknownOutcome(result) : null;
    batch.base = result.value.offset;
    return COMMITTED;
  }

  async #commitAlone(part: PlannedPart, identity?: CommitIdentity, deadline = Infinity): Promise<Committed> {
    const attempt: Attempt = {
      transaction: null,
      followsAnother: identity?.isRepeat === true,
      timeoutMs: REQUEST_TIMEOUT_MS,
      deadline,
      isRepeated: false,
      hasFailed: false,
    };
    let error: QueueError | null;
    if (part.batches.length === 0) error = await this.#settle(part, attempt);
    else if (identity !== undefined && identity.producerId !== null) {
      const producer = { id: identity.producerId, epoch: identity.sequence };
      error = await this.#append(part, producer, attempt);
      if (error !== null && identity.isRepeat) return this.#refuseRepeat(part, producer, error);
    } else {
      const producer = this.#producers.pop() ?? (await this.#newProducer());
      if (producer === null) return aborted(queueError('unavailable', 'no controller is reachable'));
      error = await this.#append(part, producer, attempt);
      if (producer.epoch < EPOCH_MAX) this.#producers.push({ id: producer.id, epoch: producer.epoch + 1 });
    }
    if (error === null) return COMMITTED;
    return error.code === 'unavailable' || attempt.isRepeated ? unknownOutcome(error) : aborted(error);
  }

  /** The refusal is the outcome only once the earlier attempts, which may still be on their way, are fenced. */
  async #refuseRepeat(part: PlannedPart, producer: CommitProducer, error: QueueError): Promise<Committed> {
    const stored = await this.#calls.fence(targetOf(part), producer);
    if (stored.kind === 'error') return unknownOutcome(error);
    if (stored.value === null) return { ...aborted(error), isFinal: true };
    for (const batch of part.batches) batch.base = stored.value;
    return COMMITTED;
  }

  async #newProducer(): Promise<CommitProducer | null> {
    const { router, producerId } = this.#options;
    const { clock } = router.context;
    for (const deadline = clock.now() + REQUEST_TIMEOUT_MS; !router.closed && clock.now() < deadline;) {
      const id = await producerId();
      if (id !== null) return { id, epoch: 0 };
      await sleep(clock, ID_RETRY_MS);
    }
    return null;
  }

  /** Null: the coordinator has aborted it, it is shared and was refused, or it is tentative and a queue is full. */
  async #commitCoordinated(
    plan: Committable,
    identities: readonly CommitIdentity[] | undefined,
    mode: Mode,
    followsAnother = false,
  ): Promise<Committed | null> {
    const { parts, bytes } = plan;
    const isShared = mode === 'shared';
    const { router, transactions } = this.#options;
    const participants = parts.map(({ participant }) => participant);
    const open = await transactions().begin(
      participants,
      REQUEST_TIMEOUT_MS + Math.ceil(bytes / BYTES_PER_MS),
      identities,
    );
    if (open.kind === 'error' && open.code === 'conflict') return isShared ? null : unknownOutcome(open);
    if (open.kind === 'error') return aborted(open);
    const { transactionalId, producer } = open.value;
    const attempt: Attempt = {
      transaction: { transactionalId, producer, isTentative: isShared || mode === 'tentative' },
      followsAnother,
      timeoutMs: isShared ? SHARED_PREPARE_MS + router.context.streams.allowanceMs : REQUEST_TIMEOUT_MS,
      deadline: plan.deadline ?? Infinity,
      isRepeated: false,
      hasFailed: false,
    };
    const error = await (plan.waits.length > 0
      ? this.#prepareWaits(plan, producer, attempt, mode)
      : this.#prepare(parts, { transactionalId, producer }, attempt, mode));
    if (error === null) {
      const isCommitted = await open.value.end(true);
      if (isCommitted.kind === 'error') return unknownOutcome(isCommitted);
      return isCommitted.value ? COMMITTED : null;
    }
    attempt.hasFailed = true;
    const timers = new Set<() => void>();
    // Until its markers, a shared transaction reserves room that its commits need.
    const waitMs = isShared ? REQUEST_TIMEOUT_MS : ABORT_WAIT_MS + router.context.streams.allowanceMs;
    await Promise.race([open.value.end(false), sleep(router.context.clock, waitMs, timers)]);
    for (const cancel of timers) cancel();
    if (error.code === 'full' && attempt.transaction?.isTentative === true) return null;
    return isShared || error === INTERRUPTED ? null : aborted(error);
  }

  /** Kafka's consumers read aborted records by default, so topics are written after the locks and lengths that may refuse. */
  async #prepare(
    parts: readonly PlannedPart[],
    open: Omit<PositionRequest, 'position'>,
    attempt: Attempt,
    mode: Mode,
  ): Promise<QueueError | null> {
    const appendTo = (kind: QueueMode | null, isOrdered: boolean): Promise<QueueError | null> =>
      this.#appendAll(this.#sendsTo(parts, kind), open.producer, attempt, isOrdered);
    const error = await firstError([
      ...parts.map((part) => this.#settle(part, attempt)),
      ...parts.flatMap((part) => part.positions.map((position) => this.#advance(part, { ...open, position }))),
      appendTo('queue', mode === 'ordered'),
    ]);
    if (error !== null) return error;
    // Another attempt would write the records of topics twice, so these wait for room at once.
    attempt.transaction &&= { ...attempt.transaction, isTentative: false };
    return (await appendTo('subscriptions', true)) ?? appendTo(null, false);
  }

  /** All sends go to queues. Their offsets are needed for the waits and the claims. */
  async #prepareWaits(
    plan: Committable,
    producer: CommitProducer,
    attempt: Attempt,
    mode: Mode,
  ): Promise<QueueError | null> {
    const error = await this.#appendAll(this.#sendsTo(plan.parts, 'queue'), producer, attempt, mode === 'ordered');
    if (error !== null) return error;
    plan.onAppended?.();
    const claiming = bindWaits(plan.waits).map(async ({ target, claims }) => {
      const result = await this.#waitCalls.claim(target, { producerId: producer.id, claims }, attempt.timeoutMs);
      if (result.kind === 'error') return result;
      return result.value ? null : INTERRUPTED;
    });
    return firstError([...claiming, ...plan.parts.map((part) => this.#settle(part, attempt))]);
  }

  #sendsTo(parts: readonly PlannedPart[], kind: QueueMode | null): readonly PlannedPart[] {
    const { topicsById } = this.#options.router.context.image();
    return parts.filter(({ participant, batches }) => {
      const topic = topicsById.get(participant.topicId);
      return batches.length > 0 && (topic === undefined ? 'queue' : queueMode(topic)) === kind;
    });
  }

  #isLimited({ participant }: PlannedPart): boolean {
    const image = this.#options.router.context.image();
    const topic = image.topicsById.get(participant.topicId);
    return topic !== undefined && rejectsWhenFull(image, topic);
  }

  async #appendAll(
    parts: readonly PlannedPart[],
    producer: CommitProducer,
    attempt: Attempt,
    isOrdered: boolean,
  ): Promise<QueueError | null> {
    const limited = new Set(isOrdered && parts.length > 1 ? parts.filter((part) => this.#isLimited(part)) : []);
    for (const part of [...limited].sort((left, right) =>
      placeOf(left.participant) < placeOf(right.participant) ? -1 : 1,
    )) {
      const error = await this.#append(part, producer, attempt);
      if (error !== null) return error;
    }
    return firstError(parts.filter((part) => !limited.has(part)).map((part) => this.#append(part, producer, attempt)));
  }

  /** One batch at a time, because a partition accepts any sequence number from a producer that it does not know. */
  async #append(part: PlannedPart, producer: CommitProducer, attempt: Attempt): Promise<QueueError | null> {
    const { transaction, followsAnother: isRepeat } = attempt;
    const onRepeat = (): void => void (attempt.isRepeated = true);
    const isWhole = transaction === null && part.settlements.size > 0;
    const settles = isWhole ? { settlements: [...part.settlements], producer } : null;
    let sequence = 0;
    for (const planned of part.batches) {
      const { records, bytes } = planned;
      const sequenced = { ...producer, baseSequence: sequence };
      const result = await this.#options.publisher.copies.run(bytes, false, async () => {
        if (attempt.hasFailed) return INTERRUPTED;
        if (this.#isOverdue(attempt.deadline)) return OVERDUE;
        const batch = buildBatch({ records, producer: sequenced, transactional: transaction !== null });
        const { mayOverfill, placedAmong } = part;
        const request = { mayOverfill, placedAmong, isRepeat, transaction, batch, settles, ...this.#timeLeft(attempt) };
        return this.#calls.append(targetOf(part), request, attempt.timeoutMs, onRepeat);
      });
      if (result.kind === 'error') return result;
      if (result.value === 'fenced') return INTERRUPTED;
      if (result.value === 'stale') return LOCK_LOST;
      if (result.value === 'overdue') return OVERDUE;
      planned.base = result.value;
      sequence += records.length;
    }
    return null;
  }

  #timeLeft({ deadline }: Attempt): { readonly timeoutMs: number } | null {
    const { clock, image } = this.#options.router.context;
    if (deadline === Infinity || image().featureLevel < FeatureLevel.V10) return null;
    return { timeoutMs: Math.ceil(deadline - clock.now()) };
  }

  async #advance(part: PlannedPart, request: PositionRequest): Promise<QueueError | null> {
    const result = await this.#options.transactions().positions.prepare(targetOf(part), request);
    if (result.kind === 'error') return result;
    return result.value === 'fenced' ? INTERRUPTED : null;
  }

  async #settle(part: PlannedPart, attempt: Attempt): Promise<QueueError | null> {
    if (part.settlements.size === 0) return null;
    const [{ transaction }, settlements] = [attempt, [...part.settlements]];
    const onRepeat = (): void => void (attempt.isRepeated = true);
    const result = await this.#calls.settle(targetOf(part), { transaction, settlements }, attempt.timeoutMs, onRepeat);
    if (result.kind === 'error') return result;
    if (result.value === 'ok') return null;
    if (result.value === 'fenced') return INTERRUPTED;
    const onlyAcks = settlements.every(([, runs]) => runs.every(({ settlement }) => settlement.kind === 'ack'));
    const isRepeated = attempt.isRepeated || attempt.followsAnother;
    // As with a plain ack whose response was lost: the messages are finished, and the commit asked for nothing else.
    return transaction === null && isRepeated && onlyAcks && result.value === 'finished' ? null : LOCK_LOST;
  }
}
