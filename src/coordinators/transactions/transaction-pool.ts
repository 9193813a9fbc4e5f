/** A node's pool of transactional ids for queue transactions, and its calls to their coordinators. */
import type { NodeId } from '../../../raft/index.ts';
import { metadataClock } from '../../cluster/metadata/index.ts';
import { ERROR_CODES } from '../../kafka-wire/index.ts';
import { sleep } from '../../platform/ports/index.ts';
import type { CommitProducer } from '../../queue/engine/index.ts';
import { ok, REQUEST_TIMEOUT_MS, timedOut } from '../../queue/service/index.ts';
import type {
  LeaderCall,
  OpenTransaction,
  Participant,
  PartitionRef,
  Result,
  Router,
  TransactionPort,
} from '../../queue/service/index.ts';
import type { ProducerIdentity } from './decision.ts';
import { pooledId } from './pooled-ids.ts';
import { beginPooled, coordinatorError, endPooled } from './pooled-requests.ts';
import type { BeginRequest, Ended, EndRequest } from './pooled-requests.ts';
import type { RemoteVerifier } from './remote-verifier.ts';
import type { TransactionCoordinator } from './transaction-coordinator.ts';

const IDS_MAX = 1024;
/** After this long, a transaction tries another id, which may have another coordinator. The time doubles. */
const BEGIN_MS = 2000;
/** An id whose coordinator did not respond, or whose markers are stuck, is left alone for this long. */
const REST_MS = 30_000;
/** Longer than a failover takes. */
const MARKERS_MS = 10_000;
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
}

interface Slot {
  readonly transactionalId: string;
  readonly coordinator: PartitionRef;
  /** Null: the next transaction first fences whatever the id has left open. */
  readonly producer: ProducerIdentity | null;
}

export class TransactionPool implements TransactionPort {
  readonly #options: TransactionPoolOptions;
  readonly #begin: LeaderCall<BeginRequest, ProducerIdentity | null>;
  readonly #end: LeaderCall<EndRequest, Ended>;
  readonly #free: Slot[] = [];
  readonly #resting: { readonly slot: Slot; readonly until: number }[] = [];
  #created = 0;

  constructor(options: TransactionPoolOptions) {
    const { router, coordinator } = options;
    this.#options = options;
    this.#begin = router.define('commit-begin', (_partition, request) => beginPooled(coordinator, request));
    this.#end = router.define('commit-end', (_partition, request) => endPooled(coordinator, request));
  }

  async begin(participants: readonly Participant[], timeoutMs: number): Promise<Result<OpenTransaction>> {
    const { router } = this.#options;
    const { clock, image } = router.context;
    const deadline = clock.now() + REQUEST_TIMEOUT_MS;
    let reason = 'the node is shutting down';
    for (let patienceMs = BEGIN_MS; !router.closed && clock.now() < deadline;) {
      const slot = this.#take();
      if (typeof slot === 'string') {
        reason = slot;
        await sleep(clock, POLL_MS);
        continue;
      }
      const { transactionalId, coordinator, producer } = slot;
      const request = { transactionalId, producer, participants, timeoutMs, seenAt: metadataClock(image()) };
      const leftMs = Math.max(1, Math.ceil(deadline - clock.now()));
      const begun = await this.#begin(coordinator, request, Math.min(patienceMs, leftMs));
      if (begun.kind === 'ok' && begun.value !== null) return ok(this.#opened(slot, begun.value));
      if (begun.kind === 'ok' || begun.code !== 'unavailable') {
        this.#free.push({ ...slot, producer: null });
        if (begun.kind === 'error') return begun;
        continue;
      }
      this.#rest(slot);
      reason = begun.message;
      patienceMs *= 2;
    }
    return timedOut(REQUEST_TIMEOUT_MS, reason);
  }

  async verify(transactionalId: string, { id, epoch }: CommitProducer, place: Participant): Promise<Result<boolean>> {
    const request = { transactionalId, producerId: id, producerEpoch: epoch, adds: false, partitions: [place] };
    const [error = ERROR_CODES.COORDINATOR_NOT_AVAILABLE.code] = await this.#options.verifier.verify(request);
    return error === 0 || NOT_OPEN.includes(error) ? ok(error === 0) : coordinatorError(error);
  }

  /** Or why there is none. */
  #take(): Slot | string {
    const { self, incarnation, router, coordinator } = this.#options;
    const isRested = (this.#resting[0]?.until ?? Infinity) <= router.context.clock.now();
    const used = this.#free.pop() ?? (isRested ? this.#resting.shift()?.slot : undefined);
    if (used !== undefined) return used;
    if (this.#created === IDS_MAX) return this.#resting.shift()?.slot ?? `${IDS_MAX} other commits are under way`;
    const transactionalId = pooledId(self, incarnation, this.#created);
    const partition = coordinator.topic.partitionOf(transactionalId);
    const topicId = router.context.image().topicsByName.get(coordinator.topic.name)?.id;
    if (partition === null || topicId === undefined) return `topic ${coordinator.topic.name} could not be created`;
    this.#created += 1;
    return { transactionalId, coordinator: { topicId, partition }, producer: null };
  }

  #rest(slot: Slot): void {
    const until = this.#options.router.context.clock.now() + REST_MS;
    this.#resting.push({ slot: { ...slot, producer: null }, until });
  }

  #opened(slot: Slot, producer: ProducerIdentity): OpenTransaction {
    const { transactionalId } = slot;
    return {
      transactionalId,
      producer: { id: producer.producerId, epoch: producer.producerEpoch },
      end: (commits) => this.#finish(slot, { transactionalId, producer, commits }),
    };
  }

  /** Waits for the markers, so that the client's next message does not overtake these. The decision holds without them. */
  async #finish(slot: Slot, request: EndRequest): Promise<Result<boolean>> {
    const { clock } = this.#options.router.context;
    const decided = await this.#end(slot.coordinator, request);
    if (decided.kind === 'error') {
      void this.#abortLater(slot, request);
      return decided;
    }
    const deadline = clock.now() + MARKERS_MS;
    let last: Result<Ended> = decided;
    while (last.kind === 'ok' && !last.value.isMarked && clock.now() < deadline)
      last = await this.#end(slot.coordinator, request, Math.max(1, Math.ceil(deadline - clock.now())));
    if (last.kind === 'ok' && last.value.isMarked) this.#free.push({ ...slot, producer: last.value.next });
    else this.#rest(slot);
    return ok(decided.value.isCommitted);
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
