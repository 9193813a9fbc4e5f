/** Executes the commands of a client that has logged in, on one session of the routing service. */
import {
  ActiveMqQueues,
  DurableNoLocal,
  durableQueueName,
  hasWildcard,
  isGenerated,
} from '../../queue/activemq/index.ts';
import type { Owner, Routing } from '../../queue/routing/index.ts';
import { CLOSED_BY_BROKER } from '../../queue/service/index.ts';
import { MemoryCharge } from '../../server/index.ts';
import { ACK, DESTINATION, TRANSACTION } from './codec/index.ts';
import type { Command, CommandOf, ConsumerId, Message, TransactionId } from './codec/index.ts';
import { UNMATCHED } from './consumer.ts';
import type { ClientContext, SessionContext } from './context.ts';
import { describe, isTemporary, keyOf, partsOf } from './destination.ts';
import { DONE, firstRefusal, overlapping, quoted, refusal, unsupported } from './outcome.ts';
import type { Outcome, Refusal, Step } from './outcome.ts';
import { Sender } from './sender.ts';
import { Subscribers } from './subscribers.ts';
import { rolledBack, Transaction } from './transactions.ts';

const LIMITS = { transactions: 1000, temporaries: 1000, transactedSessions: 1000 };
const NO_XA = unsupported('XA');
const NOT_BEGUN = rolledBack('it is not open on this connection');
const INTERRUPTED = refusal('stale', 'its acknowledgements may have been lost in a failover');

/** Whether the `failover:` transport sends such a command while it restores a connection. */
function isRestored(command: Command): boolean {
  if ('content' in command) return command.transactionId !== null;
  if (command.kind === 'TransactionInfo') return command.operation === TRANSACTION.begin;
  if (command.kind === 'RemoveInfo') return command.id.kind === 'ProducerId';
  return ['DestinationInfo', 'SessionInfo', 'ProducerInfo', 'ConsumerInfo', 'ConnectionControl'].includes(command.kind);
}

/** The last delivered sequence of the client's goodbye. `lost`: it may have crashed. `forced`: the node has ended the connection. */
export type Ending = number | 'lost' | 'forced';

export class OpenWireSession {
  readonly context: SessionContext;
  readonly subscribers: Subscribers;
  readonly sender: Sender;
  /** The commands so far may all be repeats after a reconnect. Nobody reads the responses to those. */
  isRestoring: boolean;
  readonly owner: Owner;
  readonly #transactions = new Map<number, Transaction>();
  /** The JMS sessions that have used a transaction. The protocol has no other sign of a session's mode. */
  readonly #transactedSessions = new Set<number>();
  readonly #temporaries = new Set<string>();
  /** The latest command ids that arrived without a gap. The client numbers its commands, and a repeat keeps its number. */
  readonly #received = { first: 1, last: 0 };

  constructor(client: ClientContext, routing: Routing, owner: Owner) {
    const session = owner.session();
    const queues = new ActiveMqQueues(client.node, session, owner.vhost);
    const memory = new MemoryCharge(client.connection);
    this.context = { ...client, routing, session, queues, memory, noLocal: new DurableNoLocal() };
    this.subscribers = new Subscribers(this.context);
    this.sender = new Sender(this.context);
    this.isRestoring = client.client.failoverReconnect;
    this.owner = owner;
  }

  /** That another connection may be waiting for. */
  get holdsAnything(): boolean {
    return (
      !isGenerated(this.context.client.clientId) || this.subscribers.list().some((each) => each.list !== undefined)
    );
  }

  /** @param tooLarge set for a send whose body was discarded */
  execute(command: Command, tooLarge: Refusal | null): Step {
    this.isRestoring &&= isRestored(command);
    if ('commandId' in command && command.commandId > 0) {
      if (command.commandId !== this.#received.last + 1) this.#received.first = command.commandId;
      this.#received.last = command.commandId;
    }
    if ('content' in command) return this.#send(command, tooLarge);
    switch (command.kind) {
      case 'MessageAck':
        return this.#acknowledge(command);
      case 'TransactionInfo':
        return this.#transact(command);
      case 'MessagePull':
        this.subscribers.get(command.consumerId)?.pull?.(command.timeout);
        return DONE;
      case 'ConsumerControl':
        this.subscribers.get(command.consumerId)?.setPrefetch?.(command.prefetch);
        return DONE;
      case 'ConsumerInfo':
        return this.subscribers.add(command);
      case 'ProducerInfo':
        return this.sender.addProducer(command);
      case 'RemoveInfo':
        return this.#remove(command);
      case 'DestinationInfo':
        return this.#changeDestination(command);
      case 'RemoveSubscriptionInfo':
        return this.#unsubscribe(command.subscriptionName);
      case 'SessionInfo':
      case 'KeepAliveInfo':
      case 'ConnectionControl':
        return DONE;
      case 'BrokerInfo':
      case 'ConnectionError':
      case 'ConnectionInfo':
      case 'ExceptionResponse':
      case 'MessageDispatch':
      case 'ProducerAck':
      case 'Response':
      case 'ShutdownInfo':
      case 'WireFormatInfo':
        return { ...refusal('invalid', `unexpected ${command.kind}`), isFatal: true };
    }
  }

  /** Rolls back open transactions, returns unacknowledged messages and deletes temporary destinations. */
  async close(ending: Ending): Promise<void> {
    if (ending === 'forced') this.owner.reportClose(CLOSED_BY_BROKER);
    if (ending === 'lost') for (const subscriber of this.subscribers.list()) subscriber.onLost?.();
    if (typeof ending !== 'number') void this.owner.close();
    for (const transaction of this.#transactions.values()) transaction.end();
    // This client has not rolled back, so it may not have reported what it received.
    if (this.#transactions.size > 0) this.#transactedSessions.clear();
    this.#transactions.clear();
    await this.#removeConsumers(typeof ending === 'number' ? ending : -1);
    await this.owner.close();
    this.context.memory.clear();
  }

  #join(id: TransactionId, session: number): Transaction | Refusal {
    if (id.kind === 'xa') return NO_XA;
    if (this.#transactedSessions.size < LIMITS.transactedSessions) this.#transactedSessions.add(session);
    return this.#transactions.get(id.value) ?? NOT_BEGUN;
  }

  #send(message: Message, tooLarge: Refusal | null): Step {
    if (message.transactionId === null) return tooLarge ?? this.sender.send(message);
    const transaction = this.#join(message.transactionId, message.messageId.producerId.session);
    if ('kind' in transaction) return transaction;
    const copies = tooLarge ?? this.sender.prepare(message);
    const outcome = 'kind' in copies ? transaction.fail(copies) : transaction.addSend(message, copies);
    return message.responseRequired ? outcome : DONE;
  }

  #acknowledge(ack: CommandOf<'MessageAck'>): Step {
    const isTransacted = ack.transactionId !== null && ack.ackType !== ACK.delivered;
    const transaction = isTransacted ? this.#join(ack.transactionId, ack.consumerId.session) : null;
    if (transaction !== null && 'kind' in transaction) return transaction;
    const subscriber = this.subscribers.get(ack.consumerId);
    if (subscriber === undefined) return transaction?.fail(UNMATCHED) ?? UNMATCHED;
    return subscriber.acknowledge?.(ack, transaction) ?? DONE;
  }

  #transact({ transactionId: id, operation, commandId }: CommandOf<'TransactionInfo'>): Step {
    if (id?.kind !== 'local' || !Object.values<number>(TRANSACTION).includes(operation)) return NO_XA;
    const transaction = this.#transactions.get(id.value);
    if (operation === TRANSACTION.begin) {
      if (this.#transactions.size >= LIMITS.transactions)
        return refusal('full', `a connection can have at most ${LIMITS.transactions} open transactions`);
      this.#transactions.set(id.value, transaction ?? new Transaction(this.context, this.isRestoring, commandId));
      return DONE;
    }
    this.#transactions.delete(id.value);
    if (operation === TRANSACTION.rollback) {
      transaction?.end();
      return DONE;
    }
    if (transaction === undefined) return NOT_BEGUN;
    const { mayBeReplayed, session, beginId } = transaction;
    // A lost acknowledgement leaves a gap between the begin and the commit.
    const isComplete = this.#received.first <= beginId && beginId < commandId;
    const mayLackAcks = session === null || (!isComplete && this.subscribers.list(session).length > 0);
    if (mayBeReplayed && (transaction.hasAcks || mayLackAcks)) transaction.fail(INTERRUPTED);
    return overlapping(transaction.commit());
  }

  #remove({ id, lastDelivered }: CommandOf<'RemoveInfo'>): Step {
    if (id.kind === 'ConsumerId') return this.#removeConsumer(id, lastDelivered);
    if (id.kind === 'ProducerId') this.sender.removeProducers(id.session, id.value);
    if (id.kind !== 'SessionId') return DONE;
    this.sender.removeProducers(id.session);
    const removed = this.#removeConsumers(lastDelivered, id.session);
    this.#transactedSessions.delete(id.session);
    return removed;
  }

  /** A client acknowledges all that a transaction has received before it commits or rolls back, and it rolls back before it closes. */
  #removeConsumer(id: ConsumerId, lastDelivered: number): Promise<Outcome> {
    return this.subscribers.remove(id, lastDelivered, this.#transactedSessions.has(id.session));
  }

  #removeConsumers(lastDelivered: number, session?: number): Promise<Outcome> {
    return firstRefusal(this.subscribers.list(session).map(({ id }) => this.#removeConsumer(id, lastDelivered)));
  }

  async #changeDestination({ destination, operation }: CommandOf<'DestinationInfo'>): Promise<Outcome> {
    const { session, queues } = this.context;
    const parts = partsOf(destination);
    if ('kind' in parts) return parts;
    const [part = destination] = parts;
    const name = keyOf(part);
    if (parts.length > 1 || hasWildcard(name))
      return unsupported(`creating or deleting several destinations as ${describe(destination)}`);
    if (operation === DESTINATION.remove) {
      if (part.kind === 'topic') return unsupported('deleting a topic');
      const deleted = await session.deleteQueue(name, { ifUnused: true });
      if (deleted.kind === 'ok') this.#temporaries.delete(name);
      return deleted;
    }
    if (operation !== DESTINATION.add) return unsupported(`the destination operation ${operation}`);
    if (!isTemporary(part)) return part.kind === 'queue' ? queues.replicated(name) : DONE;
    if (this.#temporaries.size >= LIMITS.temporaries)
      return refusal('full', `a connection can have at most ${LIMITS.temporaries} temporary destinations`);
    const declared = await session.declareQueue({ name, durable: false, exclusive: true });
    if (declared.kind === 'ok') this.#temporaries.add(name);
    return declared;
  }

  async #unsubscribe(subscription: string): Promise<Outcome> {
    const { session, client } = this.context;
    const name = durableQueueName(client.clientId, subscription);
    const found = await session.checkQueue(name);
    if (found.kind === 'ok') return session.deleteQueue(name, { ifUnused: true });
    return found.code === 'not-found'
      ? refusal('destination', `there is no durable subscription ${quoted(subscription)}`)
      : found;
  }
}
