/** Executes the frames of a client that has logged in, on one session of the routing service. */
import type { Owner } from '../../queue/routing/index.ts';
import { CLOSED_BY_BROKER, CLOSED_BY_CLIENT } from '../../queue/service/index.ts';
import type { Settlement, Unconfirmed } from '../../queue/service/index.ts';
import { MemoryCharge, noSessionMemory } from '../../server/index.ts';
import type { ChannelDetails } from '../../server/index.ts';
import { missingHeader, quoted, refusal } from './frame.ts';
import type { Frame, Refusal } from './frame.ts';
import { ignoredHeaders } from './ignored-headers.ts';
import type { Ignored } from './ignored-headers.ts';
import { QueueCreation } from './queue-creation.ts';
import { Sender } from './sender.ts';
import type { ClientContext, SessionContext } from './session-context.ts';
import { DONE, outcomeOf, overlapping } from './step.ts';
import type { Step } from './step.ts';
import { Subscriptions } from './subscriptions.ts';
import { Transactions } from './transactions.ts';
import { LINGERING_ACK, REQUEUE, Unacknowledged } from './unacknowledged.ts';

/** NACK requeues by default in RabbitMQ, and dead-letters in ActiveMQ. */
function settlementOf({ command, headers }: Frame, isRabbitMq: boolean): Settlement {
  if (command === 'ACK') return headers.has('receipt') || headers.has('transaction') ? { kind: 'ack' } : LINGERING_ACK;
  const requeue = headers.get('requeue')?.toLowerCase();
  return requeue === 'true' || (isRabbitMq && requeue !== 'false') ? REQUEUE : { kind: 'reject' };
}

export class StompSession {
  readonly context: SessionContext;
  readonly subscriptions: Subscriptions;
  readonly owner: Owner;
  /** Its entry in `ServerState.clientIds`. */
  readonly #claim: string | null;
  readonly #sender: Sender;
  readonly #unacknowledged: Unacknowledged;
  readonly #transactions: Transactions;
  #closing: Promise<void> | null = null;

  /** Most clients send the server's name as `host`, so it selects a virtual host only if there is one of that name. */
  static open(client: ClientContext, frame: Frame): StompSession | Refusal {
    const { node, connection, clientIds } = client;
    const routing = node.routing.as(connection.login.caller, 'stomp');
    const onEnd = ({ message }: Refusal): void => connection.fail(message);
    const named = routing.connect(frame.headers.get('host') || '/', onEnd);
    const owner = named.kind === 'error' && named.code === 'not-found' ? routing.connect('/', onEnd) : named;
    if (owner.kind === 'error') return owner;
    const clientId = frame.headers.get('client-id') || null;
    const claim = clientId && JSON.stringify([connection.principal, owner.value.vhost, clientId]);
    if (claim !== null && clientIds.has(claim)) {
      void owner.value.close();
      return refusal(`client-id: ${quoted(clientId ?? '')} is already connected`);
    }
    // Both are kept until the connection closes.
    if (clientId !== null && claim !== null && !connection.retain(2 * (clientId.length + claim.length))) {
      void owner.value.close();
      return refusal(noSessionMemory('such a long client-id'));
    }
    if (claim !== null) clientIds.add(claim);
    const session = new StompSession(client, owner.value, clientId, claim);
    session.#report(frame, ignoredHeaders(frame));
    return session;
  }

  private constructor(client: ClientContext, owner: Owner, clientId: string | null, claim: string | null) {
    const session = owner.session();
    const creation = new QueueCreation(client.node, session, owner.vhost);
    const memory = new MemoryCharge(client.connection);
    this.context = { ...client, session, creation, memory, vhost: owner.vhost, clientId };
    this.owner = owner;
    this.#claim = claim;
    this.#sender = new Sender(this.context);
    this.#unacknowledged = new Unacknowledged(memory, () => this.subscriptions.updateCredit());
    this.#transactions = new Transactions(this.context, this.#sender, this.#unacknowledged);
    this.subscriptions = new Subscriptions(this.context, this.#unacknowledged);
  }

  /** @param unconfirmed for a SEND without a receipt */
  execute(frame: Frame, unconfirmed?: Unconfirmed): Step {
    const step = this.#execute(frame, unconfirmed);
    const ignored = ignoredHeaders(frame);
    if (ignored.length > 0)
      void Promise.resolve(outcomeOf(step)).then(({ kind }) => kind === 'ok' && this.#report(frame, ignored));
    return step;
  }

  /** A connection is shown as one channel. */
  details(): ChannelDetails {
    const fixed = { number: 1, prefetch: null, isConfirming: false, unconfirmed: 0 };
    return { ...fixed, ...this.#transactions.details(), ...this.subscriptions.details() };
  }

  #report({ command, headers }: Frame, ignored: readonly Ignored[]): void {
    const destination = headers.get('destination');
    const resource = destination === undefined ? command : `${command} ${quoted(destination)}`;
    for (const [option, effect] of ignored)
      this.context.node.ignoredOptions.report({ protocol: 'stomp', option, resource, effect });
  }

  #execute(frame: Frame, unconfirmed: Unconfirmed | undefined): Step {
    switch (frame.command) {
      case 'SEND':
        return this.#send(frame, unconfirmed);
      case 'ACK':
      case 'NACK':
        return this.#settle(frame);
      case 'SUBSCRIBE':
        return this.subscriptions.subscribe(frame);
      case 'UNSUBSCRIBE':
        return this.subscriptions.unsubscribe(frame);
      case 'BEGIN':
        return this.#transactions.begin(frame);
      case 'COMMIT':
        return this.#transactions.commit(frame);
      case 'ABORT':
        return this.#transactions.abort(frame);
      case 'DISCONNECT':
        this.owner.reportClose(CLOSED_BY_CLIENT);
        return this.close().then(() => DONE);
      case 'CONNECT':
      case 'STOMP':
        return refusal('the client is connected already');
    }
  }

  /** Discards open transactions, releases unacknowledged messages and deletes temporary queues. */
  close(isForced = false): Promise<void> {
    if (isForced) this.owner.reportClose(CLOSED_BY_BROKER);
    if (this.#closing === null && this.#claim !== null) this.context.clientIds.delete(this.#claim);
    return (this.#closing ??= this.owner.close());
  }

  #send(frame: Frame, unconfirmed: Unconfirmed | undefined): Step {
    if (!frame.headers.has('transaction'))
      return this.#sender.prepare(frame, (outgoing) => this.#sender.send(outgoing), unconfirmed);
    const transaction = this.#transactions.find(frame);
    if ('kind' in transaction) return transaction;
    return this.#sender.prepare(frame, (outgoing) => this.#transactions.addSend(transaction, outgoing, frame));
  }

  /**
   * NACK is cumulative only on RabbitMQ's destinations. A late or repeated acknowledgement is common and harmless, and an ERROR would
   * close the connection. So a failure is reported only to a client that asks for a receipt.
   */
  #settle(frame: Frame): Step {
    const { headers } = frame;
    const id = headers.get('id') ?? headers.get('message-id');
    if (id === undefined) return missingHeader(frame, 'id (STOMP 1.2) or message-id');
    const transaction = headers.has('transaction') ? this.#transactions.find(frame) : null;
    if (transaction !== null && 'kind' in transaction) return transaction;
    const isRabbitMq = frame.command === 'NACK' && this.#unacknowledged.isRabbitMq(id);
    const settlement = settlementOf(frame, isRabbitMq);
    const taken = this.#unacknowledged.take(id, frame.command === 'ACK' || isRabbitMq);
    const report = (failure: Refusal): typeof DONE => {
      if (headers.has('receipt')) return failure;
      const fields = { ...this.context.connection.login.caller, reason: failure.message };
      this.context.log.log('warn', `STOMP ${frame.command} had no effect`, fields);
      return DONE;
    };
    if (taken.length === 0) return report(refusal(`no unacknowledged message has the id ${quoted(id)}`));
    this.context.connection.noteConsuming();
    if (transaction !== null) return this.#transactions.addSettlement(transaction, taken, settlement);
    const settled = this.#unacknowledged.settle(taken, settlement);
    return overlapping(settled.then((outcome) => (outcome.kind === 'error' ? report(outcome) : outcome)));
  }
}
