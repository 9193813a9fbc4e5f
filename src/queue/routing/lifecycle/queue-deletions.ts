/**
 * Deletes a queue only if a condition holds, atomically with its state. This is a two-phase commit, led by partition 0:
 *
 * ```
 *  check every partition ─▶ check and seal the others ─▶ check and seal partition 0 ─▶ controller deletes the topic
 *                                   │ a check fails              (the decision)
 *                                   └─▶ the others learn that the attempt has ended, and unseal
 * ```
 * Seals are replicated, and every leader that finds one finishes its work. A decision is never taken back because of a timeout, so a
 * controller command that commits late does no harm.
 */
import type { Topic } from '../../../cluster/metadata/index.ts';
import type { Partition } from '../../../partition/index.ts';
import { sleep } from '../../../platform/ports/index.ts';
import type { QueueEngine, QueueLeader, Subscription } from '../../engine/index.ts';
import { FORWARDING_WAIT_MS } from '../../engine/index.ts';
import { defineOnLeader, LEADERSHIP_LOST, OK, ok } from '../../service/index.ts';
import type { LeaderCall, QueueError, Result } from '../../service/index.ts';
import type { RoutingContext } from '../context.ts';
import { BEING_DELETED, checkDeletion, encodeSeal, sealOf } from './deletion-check.ts';
import type { Check, Conditions, Seal } from './deletion-check.ts';
import type { RoutingResult } from '../result.ts';
import type { TableWriter } from '../table/table-writer.ts';

type RefuseUse = (subscription: Subscription) => QueueError | null;
/** Only for a queue with one partition. */
type Terms = Pick<Seal, 'ifTransient'>;

/** Without an attempt, the partition is only checked. */
type PrepareRequest = Conditions & { readonly attempt?: string };

/** Once partitions are sealed, the others get little time. */
const SEALING_WAIT_MS = 1000;
const RESPONSE_MS = 2000;
/** An automatic deletion has no client to answer. It holds publishes back for a second in each such period. */
const AUTOMATIC_WAIT_MS = 30_000;
const RETRY_MS = 1000;

export class QueueDeletions {
  readonly #context: RoutingContext;
  readonly #writer: TableWriter;
  readonly #refuseUse: RefuseUse;
  readonly #decide: LeaderCall<Conditions, Seal>;
  readonly #prepare: LeaderCall<PrepareRequest, number>;
  /** Succeeds once the attempt can no longer lead to a deletion. */
  readonly #awaitAbort: LeaderCall<string, null>;
  /** The attempt that is sealing the other partitions of each queue, by topic id. */
  readonly #sealing = new Map<string, Promise<unknown>>();
  #attempts = 0;

  constructor(context: RoutingContext, writer: TableWriter, refuseUse: RefuseUse) {
    this.#context = context;
    this.#writer = writer;
    this.#refuseUse = refuseUse;
    const [{ leaders }, engine] = [context.queues, (): QueueEngine => context.engine];
    this.#decide = defineOnLeader(leaders, engine, 'deletion-decide', this.#serveDecide.bind(this));
    this.#prepare = defineOnLeader(leaders, engine, 'deletion-prepare', this.#servePrepare.bind(this));
    this.#awaitAbort = defineOnLeader(leaders, engine, 'deletion-outcome', this.#serveOutcome.bind(this));
    context.engine.onLeader((leader) => {
      if (leader.seal !== null) void this.#resolveSeal(leader, 0);
    });
  }

  /** Resolves to the number of ready messages that were discarded; null if it is not known. */
  async delete(topic: Topic, conditions: Conditions): Promise<RoutingResult<number | null>> {
    const { name, id } = topic;
    for (;;) {
      const decided = await this.#decide({ topicId: id, partition: 0 }, conditions);
      if (decided.kind === 'error' && decided.code !== 'not-found') return decided;
      const seal = decided.kind === 'ok' ? decided.value : null;
      const deleted = await this.#apply(name, id, seal ?? { partitions: topic.partitions.length });
      if (deleted.kind === 'ok') return ok(seal?.messages ?? null);
      if (deleted.code !== 'conflict' || seal === null) return deleted;
      await sleep(this.#context.ports.clock, RETRY_MS);
    }
  }

  /** For auto-delete and `x-expires`, at the leader of partition 0. `refuseUse` says whether the deletion is still due. */
  async deleteUnused(partition: Partition, refuseUse: RefuseUse, terms: Terms = {}): Promise<RoutingResult<unknown>> {
    const leader = this.#context.engine.leader(partition);
    if (leader === null) return LEADERSHIP_LOST;
    const check = { ifEmpty: false, refuseUse, waitMs: AUTOMATIC_WAIT_MS };
    const decided = await this.#coordinate(leader, { ifEmpty: false, ifUnused: true }, check, terms);
    if (decided.kind === 'error') return decided;
    return this.#apply(partition.id.topic, partition.id.topicId, decided.value);
  }

  #apply(
    topic: string,
    instance: string,
    { partitions, ifTransient, logEnd = 0 }: Terms & Pick<Seal, 'partitions' | 'logEnd'>,
  ): Promise<RoutingResult<boolean>> {
    return this.#writer.apply(
      { kind: 'delete-queue', topic },
      { instance, partitions, ...(ifTransient && { ifTransient, logEnd }) },
    );
  }

  #checkOf({ ifEmpty, ifUnused }: Conditions, waitMs: number): Check {
    return { ifEmpty, refuseUse: ifUnused ? this.#refuseUse : () => null, waitMs };
  }

  #serveDecide(leader: QueueLeader, conditions: Conditions): Promise<Result<Seal>> {
    if (leader.seal !== null) return this.#committedSeal(leader);
    return this.#coordinate(leader, conditions, this.#checkOf(conditions, FORWARDING_WAIT_MS));
  }

  async #coordinate(
    leader: QueueLeader,
    conditions: Conditions,
    check: Check,
    terms: Terms = {},
  ): Promise<Result<Seal>> {
    const { topicId } = leader.partition.id;
    const partitions = this.#context.image().topicsById.get(topicId)?.partitions.length ?? 1;
    const attempt = `${this.#context.incarnation}.${(this.#attempts += 1)}`;
    if (partitions === 1) return this.#checkAndSeal(leader, check, { attempt, messages: 0, partitions, ...terms });
    const prepareOthers = async (request: PrepareRequest, waitMs: number): Promise<Result<number>> => {
      const others = Array.from({ length: partitions - 1 }, (_, index) => ({ topicId, partition: index + 1 }));
      const results = await Promise.all(
        others.map((each) => this.#prepare(each, request, waitMs + RESPONSE_MS + this.#context.streams.allowanceMs)),
      );
      const failed = results.find((result) => result.kind === 'error');
      return failed ?? ok(results.reduce((sum, result) => sum + (result.kind === 'ok' ? result.value : 0), 0));
    };
    // Sealing detaches consumers, so it starts only when it is likely to succeed everywhere.
    const own = await checkDeletion(leader, check);
    const checked = own.kind === 'error' ? own : await prepareOthers(conditions, FORWARDING_WAIT_MS);
    if (checked.kind === 'error') return checked;
    if (this.#sealing.has(topicId)) return BEING_DELETED;
    const decided = prepareOthers({ ...conditions, attempt }, SEALING_WAIT_MS).then((sealed) =>
      sealed.kind === 'error'
        ? sealed
        : this.#checkAndSeal(
            leader,
            { ...check, waitMs: SEALING_WAIT_MS },
            { attempt, messages: sealed.value, partitions },
          ),
    );
    const ended = decided.finally(() => this.#sealing.delete(topicId));
    this.#sealing.set(topicId, ended);
    return ended;
  }

  async #servePrepare(leader: QueueLeader, { attempt, ...conditions }: PrepareRequest): Promise<Result<number>> {
    if (attempt === undefined) return checkDeletion(leader, this.#checkOf(conditions, FORWARDING_WAIT_MS));
    const sealed =
      sealOf(leader)?.attempt === attempt
        ? await this.#committedSeal(leader)
        : await this.#checkAndSeal(leader, this.#checkOf(conditions, SEALING_WAIT_MS), {
            attempt,
            messages: 0,
            partitions: 1,
          });
    return sealed.kind === 'ok' ? ok(sealed.value.messages) : sealed;
  }

  async #serveOutcome(leader: QueueLeader, attempt: string): Promise<Result> {
    await this.#sealing.get(leader.partition.id.topicId);
    if (sealOf(leader)?.attempt === attempt) return BEING_DELETED;
    // A deposed leader does not know its successor's attempts. The commit also ends those of its predecessors.
    return (await leader.confirmLeadership()) ? OK : LEADERSHIP_LOST;
  }

  /** Adds the partition's ready messages to those of `seal`. */
  async #checkAndSeal(leader: QueueLeader, check: Check, seal: Seal): Promise<Result<Seal>> {
    const onClear = (messages: number): boolean => {
      const end = seal.ifTransient && { logEnd: leader.partition.logEnd };
      if (!leader.setSeal(encodeSeal({ ...seal, ...end, messages: seal.messages + messages }))) return false;
      // Whoever asked for the decision tells the controller. The leader steps in if that does not happen.
      void this.#resolveSeal(leader, leader.partition.id.index === 0 ? RETRY_MS : 0);
      return true;
    };
    const checked = await checkDeletion(leader, { ...check, onClear });
    return checked.kind === 'error' ? checked : this.#committedSeal(leader);
  }

  async #committedSeal(leader: QueueLeader): Promise<Result<Seal>> {
    const seal = sealOf(leader);
    return seal !== null && (await leader.confirmLeadership()) ? ok(seal) : LEADERSHIP_LOST;
  }

  /** Runs until the topic is deleted, the partition is unsealed or its leader changes. */
  async #resolveSeal(leader: QueueLeader, firstWaitMs: number): Promise<void> {
    const { ports, queues } = this.#context;
    const { topic, topicId, index } = leader.partition.id;
    for (let waitMs = firstWaitMs; ; waitMs = RETRY_MS) {
      await sleep(ports.clock, waitMs);
      if (leader.closed || queues.leaders.closed) return;
      const sealed = await this.#committedSeal(leader);
      if (sealed.kind === 'error') continue;
      const { attempt } = sealed.value;
      const result = await (index === 0
        ? this.#apply(topic, topicId, sealed.value)
        : this.#awaitAbort({ topicId, partition: 0 }, attempt));
      // The controller refuses only if the topic has grown or is no longer transient, and then it refuses every copy of the command.
      const isAborted = result.kind === 'error' ? index === 0 && result.code === 'conflict' : index !== 0;
      if (isAborted && leader.setSeal(null)) return;
    }
  }
}
