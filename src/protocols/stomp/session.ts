/** Executes the frames of a client that has logged in, on one session of the routing service. */
import type { Owner } from '../../queue/routing/index.ts';
import type { Settlement } from '../../queue/service/index.ts';
import { MemoryCharge } from '../../server/index.ts';
import type { ClientConnection } from '../../server/index.ts';
import { missingHeader, quoted, refusal } from './frame.ts';
import type { Frame, Refusal } from './frame.ts';
import { ignoredHeaders } from './ignored-headers.ts';
import type { Ignored } from './ignored-headers.ts';
import { QueueCreation } from './queue-creation.ts';
import { Sender } from './sender.ts';
import type { ServerState } from './server-state.ts';
import { DONE, outcomeOf, overlapping } from './step.ts';
import type { Step } from './step.ts';
import { Subscriptions } from './subscriptions.ts';
import type { Client } from './subscriptions.ts';
import { Transactions } from './transactions.ts';
import { REQUEUE, UNAWAITED_ACK, Unacknowledged } from './unacknowledged.ts';

interface Login {
  readonly connection: ClientConnection;
  readonly owner: Owner;
  readonly clientId: string | null;
  /** Its entry in `ServerState.clientIds`. */
  readonly claim: string | null;
}

export class StompSession {
  readonly subscriptions: Subscriptions;
  /** Null while a SEND may start. */
  readonly backpressure: () => Promise<void> | null;
  readonly #server: ServerState;
  readonly #login: Login;
  readonly #sender: Sender;
  readonly #unacknowledged: Unacknowledged;
  readonly #transactions: Transactions;
  #closing: Promise<void> | null = null;

  /** Most clients send the server's name as `host`, so it selects a virtual host only if there is one of that name. */
  static open(server: ServerState, connection: ClientConnection, frame: Frame, client: Client): StompSession | Refusal {
    const { caller } = connection.login;
    const { headers } = frame;
    const routing = server.node.routing.as(caller, 'stomp');
    const named = routing.connect(headers.get('host') || '/', (error) => client.fail(error));
    const owner = named.kind === 'error' && named.code === 'not-found' ? routing.connect('/') : named;
    if (owner.kind === 'error') return owner;
    const clientId = headers.get('client-id') || null;
    const claim = clientId && JSON.stringify([caller.principal, owner.value.vhost, clientId]);
    if (claim !== null && server.clientIds.has(claim)) {
      void owner.value.close();
      return refusal(`client-id: ${quoted(clientId ?? '')} is already connected`);
    }
    const session = new StompSession(server, { connection, owner: owner.value, clientId, claim }, client);
    session.#report(frame, ignoredHeaders(frame));
    return session;
  }

  private constructor(server: ServerState, login: Login, client: Client) {
    const { connection, owner, clientId, claim } = login;
    const session = owner.session();
    const creation = new QueueCreation(server.node, session, owner.vhost);
    const memory = new MemoryCharge(connection);
    const context = { node: server.node, session, creation, vhost: owner.vhost, clientId };
    this.#server = server;
    this.#login = login;
    this.#sender = new Sender(session, creation, server.clock, connection);
    this.#unacknowledged = new Unacknowledged(memory, () => this.subscriptions.updateCredit());
    this.backpressure = () => session.backpressure();
    this.#transactions = new Transactions(this.#sender, this.#unacknowledged, memory, this.backpressure);
    this.subscriptions = new Subscriptions(context, client, this.#unacknowledged, memory, server.clock);
    if (claim !== null) server.clientIds.add(claim);
  }

  execute(frame: Frame): Step {
    const step = this.#execute(frame);
    const ignored = ignoredHeaders(frame);
    if (ignored.length > 0)
      void Promise.resolve(outcomeOf(step)).then(({ kind }) => kind === 'ok' && this.#report(frame, ignored));
    return step;
  }

  #report({ command, headers }: Frame, ignored: readonly Ignored[]): void {
    const destination = headers.get('destination');
    const resource = destination === undefined ? command : `${command} ${quoted(destination)}`;
    for (const [option, effect] of ignored)
      this.#server.node.ignoredOptions.report({ protocol: 'stomp', option, resource, effect });
  }

  #execute(frame: Frame): Step {
    switch (frame.command) {
      case 'SEND':
        return this.#send(frame);
      case 'ACK':
        return this.#settle(
          frame,
          frame.headers.has('receipt') || frame.headers.has('transaction') ? { kind: 'ack' } : UNAWAITED_ACK,
        );
      case 'NACK':
        return this.#settle(
          frame,
          frame.headers.get('requeue')?.toLowerCase() === 'true' ? REQUEUE : { kind: 'reject' },
        );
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
        return this.close().then(() => DONE);
      case 'CONNECT':
      case 'STOMP':
        return refusal('the client is connected already');
    }
  }

  /** Discards open transactions, releases unacknowledged messages and deletes temporary queues. */
  close(): Promise<void> {
    if (this.#closing === null && this.#login.claim !== null) this.#server.clientIds.delete(this.#login.claim);
    return (this.#closing ??= this.#login.owner.close());
  }

  #send(frame: Frame): Step {
    if (!frame.headers.has('transaction'))
      return this.#sender.prepare(frame, (outgoing) => this.#sender.send(outgoing));
    const transaction = this.#transactions.find(frame);
    if ('kind' in transaction) return transaction;
    return this.#sender.prepare(frame, (outgoing) => this.#transactions.addSend(transaction, outgoing, frame));
  }

  /**
   * As in ActiveMQ, NACK is never cumulative. A late or repeated acknowledgement is common and harmless, and an ERROR would close the
   * connection. So a failure is reported only to a client that asks for a receipt.
   */
  #settle(frame: Frame, settlement: Settlement): Step {
    const { headers } = frame;
    const id = headers.get('id') ?? headers.get('message-id');
    if (id === undefined) return missingHeader(frame, 'id (STOMP 1.2) or message-id');
    const transaction = headers.has('transaction') ? this.#transactions.find(frame) : null;
    if (transaction !== null && 'kind' in transaction) return transaction;
    const taken = this.#unacknowledged.take(id, frame.command === 'ACK');
    const report = (failure: Refusal): typeof DONE => {
      if (headers.has('receipt')) return failure;
      const fields = { ...this.#login.connection.login.caller, reason: failure.message };
      this.#server.log.log('warn', `STOMP ${frame.command} had no effect`, fields);
      return DONE;
    };
    if (taken.length === 0) return report(refusal(`no unacknowledged message has the id ${quoted(id)}`));
    if (transaction !== null) return this.#transactions.addSettlement(transaction, taken, settlement);
    const settled = this.#unacknowledged.settle(taken, settlement);
    return overlapping(settled.then((outcome) => (outcome.kind === 'error' ? report(outcome) : outcome)));
  }
}
