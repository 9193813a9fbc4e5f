/** A node's pool of transactional ids for queue transactions, and its calls to their coordinators. */
import { present } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import { metadataClock } from '../../cluster/metadata/index.ts';
import { ERROR_CODES } from '../../kafka-wire/index.ts';
import { sleep } from '../../platform/ports/index.ts';
import type { CommitProducer } from '../../queue/engine/index.ts';
import { ok, participantsKey, queueError, REQUEST_TIMEOUT_MS, timedOut } from '../../queue/service/index.ts';
import type {
  CommitIdentity,
  LeaderCall,
  OpenTransaction,
  Participant,
  PartitionRef,
  PositionPort,
  Result,
  Router,
  TransactionPort,
} from '../../queue/service/index.ts';
import { CoordinatorChoice } from './coordinator-choice.ts';
import type { ProducerIdentity } from './decision.ts';
import { pooledId } from './pooled-ids.ts';
import { beginPooled, coordinatorError, endPooled, resolvePooled } from './pooled-requests.ts';
import type { BeginRequest, Ended, EndRequest } from './pooled-requests.ts';
import type { RemoteVerifier } from './remote-verifier.ts';
import { SpareTransactions } from './spare-transactions.ts';
import type { TransactionCoordinator } from './transaction-coordinator.ts';

/** For each coordinator partition. */
const IDS_MAX = 1024;
/** After this long, a transaction tries another coordinator. The time doubles. */
const BEGIN_MS = 2000;
/** An id whose coordinator did not respond, or whose markers are stuck, is left alone for this long. */
const REST_MS = 30_000;
/** Longer than a failover takes. */
const MARKERS_MS = 10_000;
/** A repeat has less of its client's timeout left. */
const REPEAT_MARKERS_MS = 5000;
const POLL_MS = 20;
const NOT_OPEN: readonly number[] = [
  ERROR_CODES.INVALID_PRODUCER_EPOCH.code,
  ERROR_CODES.INVALID_PRODUCER_ID_MAPPING.code,
  ERROR_CODES.TRANSACTION_ABORTABLE.code,
];

export interface TransactionPoolOptions {
  readonly self: NodeId;
  readonly incarnation: string;
  readonly router: Router;
  readonly coordinator: TransactionCoordinator;
  readonly verifier: RemoteVerifier;
  readonly positions: PositionPort;
}

interface Slot {
  readonly transactionalId: string;
  readonly coordinator: PartitionRef;
  /** Null: the next transaction first fences whatever the id has left open. */
  readonly producer: ProducerIdentity | null;
}

/** Its transaction is open. */
interface Begun extends Slot {
  readonly producer: ProducerIdentity;
}

type Scope = Pick<BeginRequest, 'participants' | 'timeoutMs' | 'identities'>;

const removeAt = <Item>(items: Item[], at: number): Item | undefined => (at < 0 ? undefined : items.splice(at, 1)[0]);
/** Distinct numbers above `IDS_MAX`. Kafka's hash of consecutive ones would miss some partitions, for example of 31. */
const scattered = (count: number): number => IDS_MAX + (Math.imul(count, 0x9e37_79b1) >>> 0);

export class TransactionPool implements TransactionPort {
  readonly positions: PositionPort;
  readonly #options: TransactionPoolOptions;
  readonly #begin: LeaderCall<BeginRequest, ProducerIdentity | null>;
  readonly #end: LeaderCall<EndRequest, Ended>;
  readonly #resolve: LeaderCall<CommitIdentity, Ended>;
  readonly #free: Slot[] = [];
  readonly #resting: { readonly slot: Slot; readonly until: number }[] = [];
  /** How many ids were created for each coordinator partition. */
  readonly #created = new Map<number, number>();
  readonly #choice = new CoordinatorChoice();
  readonly #beginMs: number;
  readonly #spares: SpareTransactions<Begun>;
  #candidates = 0;

  constructor(options: TransactionPoolOptions) {
    const { router, coordinator } = options;
    this.#options = options;
    this.positions = options.positions;
    this.#beginMs = BEGIN_MS + router.context.streams.allowanceMs;
    this.#spares = new SpareTransactions(router.context.clock, (spare) => this.#release(spare));
    this.#begin = router.define('commit-begin', (_partition, request) => beginPooled(coordinator, request));
    this.#end = router.define('commit-end', (_partition, request) => endPooled(coordinator, request));
    this.#resolve = router.define('commit-resolve', ({ id }, identity) =>
      resolvePooled(coordinator, id.index, identity),
    );
  }

  coordinator(node = this.#options.self): number | null {
    const { router, coordinator } = this.#options;
    const topic = router.context.image().topicsByName.get(coordinator.topic.name);
    return topic === undefined ? null : this.#choice.choose(topic, node, router.context.clock.now());
  }

  async begin(
    participants: readonly Participant[],
    timeoutMs: number,
    identities?: readonly CommitIdentity[],
  ): Promise<Result<OpenTransaction>> {
    const { router } = this.#options;
    const { clock } = router.context;
    const [identity] = identities ?? [];
    const deadline = clock.now() + REQUEST_TIMEOUT_MS;
    let reason = 'the node is shutting down';
    for (let patienceMs = this.#beginMs * 2 ** (identity?.attempt ?? 0); !router.closed && clock.now() < deadline;) {
      const target = this.#coordinatorOf(identity?.coordinator ?? this.coordinator() ?? 0);
      const waitMs = Math.min(patienceMs, Math.max(1, Math.ceil(deadline - clock.now())));
      const open =
        typeof target === 'string'
          ? target
          : await this.#beginAt(target, { participants, timeoutMs, identities }, waitMs);
      if (open === null) continue;
      if (typeof open === 'string') {
        reason = open;
        await sleep(clock, POLL_MS);
        continue;
      }
      // Only the client can choose another coordinator for an identity.
      if (open.kind === 'ok' || open.code !== 'unavailable' || identity !== undefined) return open;
      reason = open.message;
      patienceMs *= 2;
    }
    return timedOut(REQUEST_TIMEOUT_MS, reason);
  }

  close(): void {
    this.#spares.close();
  }

  async resolve(identity: CommitIdentity): Promise<Result<boolean>> {
    const target = this.#coordinatorOf(identity.coordinator);
    if (typeof target === 'string') return queueError('unavailable', target);
    const resolved = await this.#resolve(target, identity);
    if (resolved.kind === 'error') return resolved;
    await this.#untilMarked(resolved, REPEAT_MARKERS_MS, (timeoutMs) => this.#resolve(target, identity, timeoutMs));
    return ok(resolved.value.isCommitted);
  }

  async verify(transactionalId: string, { id, epoch }: CommitProducer, place: Participant): Promise<Result<boolean>> {
    const request = { transactionalId, producerId: id, producerEpoch: epoch, adds: false, partitions: [place] };
    const [error = ERROR_CODES.COORDINATOR_NOT_AVAILABLE.code] = await this.#options.verifier.verify(request);
    return error === 0 || NOT_OPEN.includes(error) ? ok(error === 0) : coordinatorError(error);
  }

  /** Or why there is none. */
  #coordinatorOf(number: number): PartitionRef | string {
    const { router, coordinator } = this.#options;
    const topic = router.context.image().topicsByName.get(coordinator.topic.name);
    if (topic !== undefined && topic.partitions.length > 0)
      return { topicId: topic.id, partition: number % topic.partitions.length };
    coordinator.options.ensureTopic();
    return `topic ${coordinator.topic.name} could not be created`;
  }

  /**
   * A spare is begun again, which takes no round. The coordinator thereby checks the partitions, the identities and the epoch as
   * they are now. Null: the id was out of date. A string: why there is no id.
   */
  async #beginAt(target: PartitionRef, scope: Scope, waitMs: number): Promise<Result<OpenTransaction> | string | null> {
    const key = `${target.partition} ${participantsKey(scope.participants)}`;
    const spare = await this.#spares.take(key, scope.timeoutMs);
    const slot = spare ?? this.#take(target);
    if (typeof slot === 'string') return slot;
    const begun = await this.#open(slot, scope, waitMs, spare);
    return begun?.kind === 'ok' ? ok(this.#opened(begun.value, scope, key)) : begun;
  }

  /** Returns the slot to the pool unless its transaction has begun. Null: the id was out of date. */
  async #open(slot: Slot, scope: Scope, waitMs: number, spare: Begun | null): Promise<Result<Begun> | null> {
    const { clock, image } = this.#options.router.context;
    const { transactionalId, coordinator, producer } = slot;
    const request = { ...scope, transactionalId, producer, seenAt: metadataClock(image()) };
    const begun = await this.#begin(coordinator, request, waitMs);
    if (begun.kind === 'ok' && begun.value !== null) return ok({ ...slot, producer: begun.value });
    const isUnavailable = begun.kind === 'error' && begun.code === 'unavailable';
    if (isUnavailable) this.#choice.avoid(coordinator.partition, clock.now());
    if (spare !== null && begun.kind === 'error') this.#release(spare);
    else if (isUnavailable) this.#rest(slot);
    else this.#free.push({ ...slot, producer: null });
    return begun.kind === 'error' ? begun : null;
  }

  /** A failure is left to the next commit, which begins its own transaction and reports what it meets. */
  async #beginSpare(target: PartitionRef, scope: Scope): Promise<Begun | null> {
    const slot = this.#take(target);
    const begun = typeof slot === 'string' ? null : await this.#open(slot, scope, this.#beginMs, null);
    return begun?.kind === 'ok' ? begun.value : null;
  }

  #release(spare: Begun): void {
    const { transactionalId, producer } = spare;
    void this.#finish(spare, { transactionalId, producer, commits: false, isUnused: true });
  }

  /** Or why there is none. */
  #take(target: PartitionRef): Slot | string {
    const wanted = target.partition;
    const fits = ({ coordinator }: Slot): boolean => coordinator.partition === wanted;
    const created = this.#created.get(wanted) ?? 0;
    const restedBy = created === IDS_MAX ? Infinity : this.#options.router.context.clock.now();
    const used =
      removeAt(this.#free, this.#free.findLastIndex(fits)) ??
      removeAt(
        this.#resting,
        this.#resting.findIndex(({ slot, until }) => until <= restedBy && fits(slot)),
      )?.slot;
    if (used !== undefined) return used;
    if (created === IDS_MAX) return `${IDS_MAX} other commits are under way`;
    this.#created.set(wanted, created + 1);
    for (;;) {
      const slot = this.#newSlot(target.topicId, scattered((this.#candidates += 1)));
      if (fits(slot)) return slot;
    }
  }

  #newSlot(topicId: string, number: number): Slot {
    const { self, incarnation, coordinator } = this.#options;
    const transactionalId = pooledId(self, incarnation, number);
    const partition = present(coordinator.topic.partitionOf(transactionalId), 'the partition of a pooled id');
    return { transactionalId, coordinator: { topicId, partition }, producer: null };
  }

  #rest(slot: Slot): void {
    const until = this.#options.router.context.clock.now() + REST_MS;
    this.#resting.push({ slot: { ...slot, producer: null }, until });
  }

  #opened(slot: Begun, { participants, timeoutMs, identities }: Scope, key: string): OpenTransaction {
    const { router } = this.#options;
    const { transactionalId, coordinator, producer } = slot;
    const end = (commits: boolean): Promise<Result<boolean>> => {
      const ended = this.#finish(slot, { transactionalId, producer, commits, identities });
      // In the same turn, so that the decision and the spare share an append.
      if (commits && !router.closed)
        this.#spares.onCommit(key, timeoutMs, (spareMs) =>
          this.#beginSpare(coordinator, { participants, timeoutMs: spareMs }),
        );
      return ended;
    };
    return { transactionalId, producer: { id: producer.producerId, epoch: producer.producerEpoch }, end };
  }

  /** Waits for the markers, so that the client's next message does not overtake these. The decision holds without them. */
  async #finish(slot: Slot, request: EndRequest): Promise<Result<boolean>> {
    const decided = await this.#end(slot.coordinator, request);
    if (decided.kind === 'error') {
      void this.#abortLater(slot, request);
      return decided;
    }
    const last = await this.#untilMarked(decided, MARKERS_MS, (timeoutMs) =>
      this.#end(slot.coordinator, request, timeoutMs),
    );
    if (last.kind === 'ok' && last.value.isMarked) this.#free.push({ ...slot, producer: last.value.next });
    else this.#rest(slot);
    return ok(decided.value.isCommitted);
  }

  async #untilMarked(
    first: Result<Ended>,
    waitMs: number,
    ask: (timeoutMs: number) => Promise<Result<Ended>>,
  ): Promise<Result<Ended>> {
    const { clock } = this.#options.router.context;
    const deadline = clock.now() + waitMs;
    let last = first;
    while (last.kind === 'ok' && !last.value.isMarked && clock.now() < deadline)
      last = await ask(Math.max(1, Math.ceil(deadline - clock.now())));
    return last;
  }

  /** The coordinator may not have heard of the end. Without this, the messages would wait for the transaction's timeout. */
  async #abortLater(slot: Slot, request: EndRequest): Promise<void> {
    while (!this.#options.router.closed) {
      const ended = await this.#end(slot.coordinator, { ...request, commits: false });
      if (ended.kind === 'ok' || ended.code !== 'unavailable') break;
    }
    this.#rest(slot);
  }
}
