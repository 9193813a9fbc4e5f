/**
 * Local transactions. One collects its sends and acknowledgements in memory, and routing commits them atomically.
 *
 * Clients wait only for the commit, so whatever fails before it makes the commit roll back.
 */
import { keptCopy } from '../../../storage/batch/index.ts';
import { transactionIsFull } from '../../queue/activemq/index.ts';
import { memoryOf } from '../../queue/routing/index.ts';
import { commitFailure, noSessionMemory } from '../../server/index.ts';
import { ACK } from './codec/index.ts';
import type { CommandOf, Message } from './codec/index.ts';
import type { SessionContext } from './context.ts';
import { idKey } from './message-mapping.ts';
import { DONE, refusal } from './outcome.ts';
import type { Outcome, Refusal } from './outcome.ts';
import type { Outgoing } from './sender.ts';
import { isInTransaction } from './unacknowledged.ts';
import type { Pending } from './unacknowledged.ts';

const TRANSACTION_BYTES = 512;

export const rolledBack = (reason: string): Refusal =>
  refusal('rolled-back', commitFailure({ outcome: 'aborted', message: reason }));

export class Transaction {
  /** The `failover:` transport may have begun it on another connection. It repeats the sends, but not the acknowledgements. */
  mayBeReplayed: boolean;
  /** The id of the command that began it. */
  readonly beginId: number;
  /** The JMS session of its sends. */
  session: number | null = null;
  readonly #context: SessionContext;
  readonly #sends: Outgoing[] = [];
  readonly #sentIds = new Set<string>();
  readonly #acks = new Set<Pending>();
  #failure: Refusal | null = null;
  #bytes = 0;
  #memory = 0;

  constructor(context: SessionContext, mayBeReplayed: boolean, beginId: number) {
    this.beginId = beginId;
    this.#context = context;
    this.mayBeReplayed = mayBeReplayed;
    this.#charge(TRANSACTION_BYTES);
  }

  get hasAcks(): boolean {
    return this.#acks.size > 0;
  }

  /** Returns the first failure. */
  fail(failure: Refusal): Refusal {
    return (this.#failure ??= failure);
  }

  addSend({ messageId }: Message, copies: readonly Outgoing[]): Outcome {
    const id = idKey(messageId);
    this.session = messageId.producerId.session;
    for (const copy of this.#sentIds.has(id) ? [] : copies) {
      this.#bytes += copy.value?.length ?? 0;
      if (!this.#charge(memoryOf(copy) + 2 * id.length)) break;
      this.#sentIds.add(id);
      // The body is a view, which would keep its whole receive buffer.
      this.#sends.push({ ...copy, value: copy.value && keptCopy(copy.value) });
    }
    return this.#failure ?? DONE;
  }

  /** It acknowledges a message that the application received on the current connection. */
  onCurrentAck({ ackType }: CommandOf<'MessageAck'>): void {
    // So it began to commit after the failover, and no ack was lost.
    // An individual ack after a send proves nothing: the client also answers a redelivery with one while it commits.
    if (ackType === ACK.standard || this.session === null) this.mayBeReplayed = false;
  }

  addAcks(messages: readonly Pending[], ack: CommandOf<'MessageAck'>): Outcome {
    if (messages.at(-1)?.sequence === ack.last.brokerSequence) this.onCurrentAck(ack);
    for (const pending of messages) {
      if (isInTransaction(pending) && !this.#acks.has(pending))
        this.fail(refusal('conflict', 'another transaction has acknowledged one of its messages'));
      if (isInTransaction(pending) || !this.#charge(0)) continue;
      pending.owner.markSeen(pending);
      pending.state = 'enlisted';
      this.#acks.add(pending);
    }
    return this.#failure ?? DONE;
  }

  async commit(): Promise<Outcome> {
    if (this.#failure !== null) this.#excuse(this.#failure);
    const outcome = this.#failure === null ? await this.#apply() : rolledBack(this.#failure.message);
    this.end();
    return outcome;
  }

  /** Rolls back whatever is not committed. */
  end(): void {
    this.#context.memory.remove(this.#memory);
    for (const pending of this.#acks) pending.owner.restore(pending);
  }

  async #apply(): Promise<Outcome> {
    const { queues, connection } = this.#context;
    // The client may have reported one as expired since.
    const acks = [...this.#acks].filter(isInTransaction);
    for (const pending of acks) pending.state = 'committing';
    const sends = this.#sends.map((send) => ({ ...send, mustRoute: send.destination.kind === 'queue' }));
    const settlements = acks.map(({ feed: { consumer }, receipt, endsGroup }) => ({
      consumer,
      receipt,
      settlement: { kind: 'ack', endsGroup } as const,
    }));
    const result = await queues.commit({ sends, settlements }, sends);
    if (result.kind === 'error') {
      const { outcome, code, message } = result;
      this.#excuse(result);
      if (outcome === 'aborted') return { ...rolledBack(message), isFatal: code === 'stale' };
      return { ...refusal(code, commitFailure(result)), isFatal: true };
    }
    for (const pending of acks) pending.owner.forget(pending);
    connection.countPublished(sends.length);
    return DONE;
  }

  #excuse({ code }: Refusal): void {
    if (code === 'unavailable' || code === 'stale') for (const pending of this.#acks) pending.isExcused = true;
  }

  /** For one more message. False if the transaction has failed. */
  #charge(memory: number): boolean {
    const full = transactionIsFull(this.#sends.length + this.#acks.size, this.#bytes);
    if (full !== null) this.fail(refusal('full', full));
    if (this.#failure === null && !this.#context.memory.add(memory))
      this.fail(refusal('full', noSessionMemory('the transaction')));
    if (this.#failure === null) this.#memory += memory;
    return this.#failure === null;
  }
}
