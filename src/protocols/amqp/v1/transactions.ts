/**
 * The local transactions of a session. One collects its sends and outcomes in memory, and routing commits them atomically.
 *
 * Clients wait only for the discharge, so whatever fails before it makes the commit roll back.
 */
import { keptCopy } from '../../../../storage/batch/index.ts';
import { transactionIsFull } from '../../../queue/activemq/index.ts';
import { memoryOf } from '../../../queue/routing/index.ts';
import type { RoutedMessage } from '../../../queue/routing/index.ts';
import type { Settlement } from '../../../queue/service/index.ts';
import { commitFailure } from '../../../server/index.ts';
import type { ChannelDetails } from '../../../server/index.ts';
import { FAIL, REQUEUE } from '../consuming.ts';
import type { Address } from './addresses.ts';
import type { AnyComposite } from './codec/composites.ts';
import { Fault } from './codec/values.ts';
import type { SessionContext } from './context.ts';
import { faultOf, noMemory } from './faults.ts';
import { ERROR_CHARACTERS_MAX, receiptOf, settlementOf, verdictOf } from './unsettled.ts';
import type { Held, Verdict } from './unsettled.ts';

const TRANSACTIONS_MAX = 1000;
const TRANSACTION_BYTES = 512;
export const TXN_ID_BYTES_MAX = 32;

export const txnIdOf = (state: AnyComposite | null): Buffer | null =>
  state?.kind === 'transactional-state' ? state.txnId : null;

/** This node's channel of the session that has declared it. NaN if no session could have. */
export const channelOfTxn = (id: Buffer): number => Number.parseInt(id.toString('latin1', 0, TXN_ID_BYTES_MAX), 10);

interface Send extends RoutedMessage {
  readonly mustRoute: boolean;
  /** Only a `queue` is created if it is missing. */
  readonly destination: { readonly kind: string; readonly name: string };
}

interface Enlisted {
  readonly held: Held;
  readonly verdict: Verdict;
  /** Otherwise the client keeps the delivery after a rollback. */
  readonly isSettled: boolean;
}

const rolledBack = (message: string): Fault =>
  new Fault('transaction:rollback', commitFailure({ outcome: 'aborted', message }));

export class Transaction {
  readonly sends: Send[] = [];
  readonly enlisted: Enlisted[] = [];
  /** Its messages whose last transfer has not arrived. */
  unfinished = 0;
  readonly #context: SessionContext;
  #failure: Fault | null = null;
  #bytes = 0;
  #memory = 0;

  constructor(context: SessionContext) {
    this.#context = context;
    this.#charge(TRANSACTION_BYTES);
  }

  /** Returns the first failure. */
  fail(fault: Fault): Fault {
    return (this.#failure ??= fault);
  }

  addSend(message: RoutedMessage, { exchange, routingKey, destination }: Address): Fault | null {
    const denial = this.#context.session.checkPublish(exchange, routingKey);
    if (denial !== null) return this.fail(faultOf(denial));
    this.#bytes += message.value?.length ?? 0;
    if (!this.#charge(memoryOf(message) + (message.amqp1?.length ?? 0))) return this.#failure;
    this.sends.push({
      ...message,
      // The body is a view, which would keep its whole network chunk.
      value: message.value && keptCopy(message.value),
      // The client has been told `accepted`, and a commit has no way to say `released`.
      mustRoute: destination === null || destination.kind === 'queue',
      destination: destination ?? { kind: 'address', name: routingKey },
    });
    return null;
  }

  /** It takes them even if it has failed, so that the rollback returns them. */
  addOutcomes(taken: readonly Held[], outcome: AnyComposite, isSettled: boolean): void {
    const given = verdictOf(outcome, this.#context.clock);
    const verdict =
      given.report === null || this.#charge(4 * ERROR_CHARACTERS_MAX) ? given : { ...given, report: null };
    for (const held of taken) {
      this.#charge(0);
      held.holder.enlisted += 1;
      this.enlisted.push({ held, verdict, isSettled });
    }
  }

  /** Resolves to the reason if it was rolled back. */
  async commit(): Promise<Fault | null> {
    const { queues, connection, failConnection, send } = this.#context;
    if (this.unfinished > 0) this.fail(new Fault('illegal-state', 'one of its messages is not complete'));
    if (this.#failure !== null) return this.rollback().then(() => rolledBack(this.#failure?.message ?? ''));
    const settlements = this.enlisted.map(({ held, verdict }) => {
      const settlement = settlementOf(held, verdict);
      return {
        consumer: held.holder.consumer,
        receipt: receiptOf(held, verdict),
        settlement: settlement.kind === 'ack' ? { kind: 'ack' as const, endsGroup: held.endsGroup } : settlement,
      };
    });
    const result = await queues.commit({ sends: this.sends, settlements }, this.sends);
    if (result.kind === 'error') {
      // Neither answer to the discharge would be true.
      if (result.outcome !== 'aborted') failConnection(new Fault('internal-error', commitFailure(result)));
      // The cluster has failed, and not the messages.
      await this.rollback(result.code === 'unavailable' || result.code === 'stale' ? REQUEUE : FAIL);
      return rolledBack(result.message);
    }
    connection.countPublished(this.sends.length);
    for (const { held, verdict, isSettled } of this.enlisted)
      if (!isSettled)
        send({ kind: 'disposition', isReceiver: false, first: held.deliveryId, settled: true, state: verdict.state });
    this.#end(this.enlisted.length);
    return null;
  }

  async rollback(settlement: Settlement = FAIL): Promise<void> {
    const { unsettled } = this.#context;
    const released: Promise<unknown>[] = [];
    for (const { held, isSettled } of this.enlisted) {
      if (!isSettled && held.holder.isOpen) unsettled.add(held);
      else released.push(held.holder.consumer.settle(held, settlement));
      if (!isSettled && !held.holder.isOpen) unsettled.noteReturned(held.deliveryId);
    }
    this.#end(released.length);
    await Promise.all(released);
  }

  #end(finished: number): void {
    const { memory, unsettled, onMemory } = this.#context;
    const { isOverdrawn } = memory;
    for (const { held } of this.enlisted) held.holder.enlisted -= 1;
    memory.remove(this.#memory);
    unsettled.free(finished);
    if (isOverdrawn) onMemory();
  }

  /** For one more message. False if the transaction has failed. */
  #charge(memory: number): boolean {
    const full = transactionIsFull(this.sends.length + this.enlisted.length, this.#bytes);
    if (full !== null) this.fail(new Fault('resource-limit-exceeded', full));
    if (this.#failure === null && !this.#context.memory.add(memory)) this.fail(noMemory('the transaction'));
    if (this.#failure === null) this.#memory += memory;
    return this.#failure === null;
  }
}

export class Transactions {
  readonly #open = new Map<string, { readonly transaction: Transaction; readonly coordinator: object }>();
  #lastId = 0;

  details(): Pick<ChannelDetails, 'isTransactional' | 'uncommitted' | 'uncommittedAcks'> {
    const all = [...this.#open.values()].map(({ transaction }) => transaction);
    return {
      isTransactional: this.#lastId > 0,
      uncommitted: all.reduce((sum, { sends }) => sum + sends.length, 0),
      uncommittedAcks: all.reduce((sum, { enlisted }) => sum + enlisted.length, 0),
    };
  }

  /** Returns its id. That names the session too, so that no other session takes it for one of its own. */
  declare(context: SessionContext, coordinator: object): Buffer | Fault {
    if (this.#open.size >= TRANSACTIONS_MAX)
      return new Fault('resource-limit-exceeded', `a session can have at most ${TRANSACTIONS_MAX} open transactions`);
    const id = `${context.channel}:${(this.#lastId += 1)}`;
    this.#open.set(id, { transaction: new Transaction(context), coordinator });
    return Buffer.from(id);
  }

  find(id: Buffer): Transaction | Fault {
    return (
      this.#open.get(id.toString('latin1'))?.transaction ??
      new Fault('transaction:unknown-id', 'the transaction is not open in this session')
    );
  }

  /** A message of it was not taken. These two do nothing outside an open transaction. */
  fail(id: Buffer | null, fault: Fault): void {
    if (id !== null) this.#open.get(id.toString('latin1'))?.transaction.fail(fault);
  }

  countUnfinished(id: Buffer | null, change: number): void {
    const entry = id === null ? undefined : this.#open.get(id.toString('latin1'));
    if (entry !== undefined) entry.transaction.unfinished += change;
  }

  /** The caller commits it or rolls it back. */
  take(id: Buffer): Transaction | Fault {
    const found = this.find(id);
    this.#open.delete(id.toString('latin1'));
    return found;
  }

  takeAllOf(coordinator: object): Transaction[] {
    const own = [...this.#open].filter(([, entry]) => entry.coordinator === coordinator);
    for (const [id] of own) this.#open.delete(id);
    return own.map(([, { transaction }]) => transaction);
  }
}
