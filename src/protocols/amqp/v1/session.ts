/** One session: its windows, its links, and the outcomes that the client gives to deliveries. It has one session of routing. */
import { ActiveMqQueues } from '../../../queue/activemq/index.ts';
import { CLOSED_BY_CLIENT } from '../../../queue/service/index.ts';
import { CONSUMER_BYTES, MemoryCharge } from '../../../server/index.ts';
import type { ChannelDetails, ConsumerDetails, ConsumerInfo } from '../../../server/index.ts';
import { MANAGEMENT_ADDRESS } from './addresses.ts';
import { BrowserLink, isBrowser } from './browser-link.ts';
import type { AnyComposite, Composite, Draft } from './codec/composites.ts';
import type { Frame } from './codec/frames.ts';
import { Fault } from './codec/values.ts';
import { ConsumerLink } from './consumer-link.ts';
import { freeNumber } from './context.ts';
import type { ConnectionContext, LinkFlow, SessionContext } from './context.ts';
import { noMemory } from './faults.ts';
import { CoordinatorLink } from './coordinator-link.ts';
import { IncomingLink } from './incoming-link.ts';
import type { Link, LinkSetup } from './link.ts';
import { RequestLink, ResponseLink } from './management-links.ts';
import { Outcomes } from './outcomes.ts';
import { OutgoingLink } from './outgoing-link.ts';
import { PublisherLink, rememberedBytesMax } from './publisher-link.ts';
import { Transactions } from './transactions.ts';
import { Transfers } from './transfers.ts';
import { changesMessage, isOutcome, receiptOf, settlementOf, Unsettled, verdictOf } from './unsettled.ts';
import type { Held } from './unsettled.ts';

const HANDLE_MAX = 9999;
/** In frames. Link credit and the server's pause limit a sender, so this only has to stay open. */
const INCOMING_WINDOW = 65_536;
const OUTGOING_WINDOW = 2 ** 31 - 1;
const LINK_BYTES = 2 << 10;
/** A compiled selector takes many times the memory of its text. */
const FILTER_FACTOR = 16;

export class AmqpSession {
  /** `ending`: its links are being released. `ended`: this node has sent `end`. */
  state: 'open' | 'ending' | 'ended' = 'open';
  readonly #context: SessionContext;
  /** By the client's handle, until the client detaches. */
  readonly #links = new Map<number, Link>();
  /** By this node's handle, until both sides have detached. */
  readonly #own = new Map<number, Link>();
  readonly #transactions = new Transactions();
  readonly #handleMax: number;
  #nextIncomingId: number;
  #windowLeft = INCOMING_WINDOW;
  #ended: Promise<void> | null = null;
  #wasOverdrawn = false;

  constructor(shared: ConnectionContext, channel: number, remoteChannel: number, begin: Composite<'begin'>) {
    const { connection, output, owner, node } = shared;
    const [session, memory] = [owner.session(), new MemoryCharge(connection)];
    const send = (body: Draft): number => (this.state === 'ended' ? 0 : output.send(channel, body));
    this.#context = {
      ...shared,
      channel,
      session,
      queues: new ActiveMqQueues(node, session, owner.vhost),
      memory,
      transfers: new Transfers(output, memory, channel, begin.incomingWindow),
      outcomes: new Outcomes(output, send),
      unsettled: new Unsettled(memory),
      send,
      sendFlow: (link) => this.#sendFlow(link),
      onMemory: () => this.pump(),
      failSession: (fault) => void this.end(fault),
    };
    this.#handleMax = Math.min(begin.handleMax ?? HANDLE_MAX, HANDLE_MAX);
    this.#nextIncomingId = begin.nextOutgoingId;
    const windows = { incomingWindow: INCOMING_WINDOW, outgoingWindow: OUTGOING_WINDOW };
    send({ kind: 'begin', remoteChannel, nextOutgoingId: 0, ...windows, handleMax: HANDLE_MAX });
  }

  get channel(): number {
    return this.#context.channel;
  }

  /** Null while the node takes its publishes. */
  backpressure(): Promise<void> | null {
    return this.#context.session.backpressure();
  }

  /** Whether a transfer with this handle goes to a queue. */
  publishesOn(handle: number): boolean {
    return this.#links.get(handle) instanceof PublisherLink;
  }

  consumers(): (ConsumerInfo & ConsumerDetails)[] {
    return [...this.#own.values()].flatMap((link) => (link instanceof ConsumerLink ? (link.info() ?? []) : []));
  }

  details(): ChannelDetails {
    const { unsettled, channel } = this.#context;
    let unconfirmed = 0;
    for (const link of this.#own.values()) if (link instanceof PublisherLink) unconfirmed += link.running;
    const fixed = { number: channel, prefetch: null, isConfirming: true };
    return {
      ...fixed,
      unacknowledged: unsettled.size,
      unconfirmed,
      ...this.#transactions.details(),
      consumers: this.consumers(),
    };
  }

  receive({ body, payload, memory }: Frame): void {
    if (this.state !== 'open') return this.#discard(body);
    this.#wasOverdrawn ||= this.#context.memory.isOverdrawn;
    if (body.kind === 'transfer') this.#onTransfer(body, payload);
    else if (body.kind === 'disposition') this.#onDisposition(body);
    else if (body.kind === 'flow') this.#onFlow(body);
    else if (body.kind === 'attach') this.#onAttach(body, memory);
    else if (body.kind === 'detach') this.#onDetach(body);
    else this.#context.failConnection(new Fault('illegal-state', `unexpected ${body.kind} in a session`));
    this.#onMemory();
  }

  /** Another session refuses a send or an outcome of this transaction, which must not commit without it. */
  onForeignUse(txnId: Buffer): void {
    this.#transactions.fail(txnId, new Fault('transaction:unknown-id', 'it was used in another session'));
  }

  /** A limit of the connection has changed. */
  pump(): void {
    for (const link of this.#own.values()) if (link instanceof OutgoingLink) link.pump();
  }

  /**
   * Sends the outcomes of the received messages and returns the unsettled ones, and then tells the client.
   * @param fault null if the client has asked for it
   */
  end(fault: Fault | null, isSilent = false): Promise<void> {
    return (this.#ended ??= this.#end(fault, isSilent));
  }

  /** The client has hung up: waits for the results of what it has sent. */
  async flush(): Promise<void> {
    const incoming = [...this.#own.values()].filter((link) => link instanceof IncomingLink);
    await Promise.all(incoming.map((link) => link.whenIdle()));
  }

  /** The caller closes the connection's owner. */
  abandon(): void {
    this.#context.outcomes.flush();
    this.state = 'ended';
    for (const link of this.#own.values()) link.abandon();
  }

  async #end(fault: Fault | null, isSilent: boolean): Promise<void> {
    const { session, memory, send, output, outcomes, connection, log } = this.#context;
    if (this.state === 'open') this.state = 'ending';
    const failures = await Promise.all(
      [...this.#own.values()].map((link) => link.end(fault === null ? 'ended' : 'failed', null, true)),
    );
    session.reportClose(CLOSED_BY_CLIENT);
    await session.close();
    // The session itself stays until the client has ended it too.
    this.#links.clear();
    this.#own.clear();
    memory.clear();
    outcomes.flush();
    const error = fault ?? failures.find((each) => each !== null) ?? null;
    if (fault !== null) {
      connection.countError();
      log.log('info', 'AMQP session closed', { remote: connection.remote, reason: fault.message });
    }
    if (!isSilent || error !== null) send({ kind: 'end', error: output.error(error) });
    this.state = 'ended';
  }

  /** The session has failed, and the client does not know yet. */
  #discard(body: AnyComposite): void {
    if (body.kind === 'transfer' && body.settled === true && body.more !== true)
      this.#context.unconfirmed.countFailure({ message: 'its session has failed' });
  }

  /** Deliveries stop while the session's memory is overdrawn. */
  #onMemory(): void {
    const { isOverdrawn } = this.#context.memory;
    const hasRecovered = this.#wasOverdrawn && !isOverdrawn;
    this.#wasOverdrawn = isOverdrawn;
    if (hasRecovered) this.pump();
  }

  #sendFlow(link: LinkFlow): void {
    const { send, transfers } = this.#context;
    this.#windowLeft = INCOMING_WINDOW;
    send({
      kind: 'flow',
      nextIncomingId: this.#nextIncomingId,
      incomingWindow: INCOMING_WINDOW,
      nextOutgoingId: transfers.nextOutgoingId,
      outgoingWindow: OUTGOING_WINDOW,
      ...link,
    });
  }

  #linkOf(handle: number): Link | undefined {
    const link = this.#links.get(handle);
    if (link === undefined) void this.end(new Fault('session:unattached-handle', `no link has the handle ${handle}`));
    return link;
  }

  #onTransfer(transfer: Composite<'transfer'>, payload: Buffer): void {
    this.#nextIncomingId = (this.#nextIncomingId + 1) >>> 0;
    this.#windowLeft -= 1;
    const link = this.#linkOf(transfer.handle);
    if (link instanceof IncomingLink) link.onTransfer(transfer, payload);
    else if (link !== undefined) void this.end(new Fault('illegal-state', 'a receiver cannot send a transfer'));
    if (this.#windowLeft <= INCOMING_WINDOW / 2) this.#sendFlow({});
  }

  #onFlow(flow: Composite<'flow'>): void {
    const { transfers, connection } = this.#context;
    // The link first, so that a wider window sends nothing on credit that this frame takes back.
    transfers.setWindow(flow.nextIncomingId, flow.incomingWindow);
    if (flow.handle !== null) this.#linkOf(flow.handle)?.onFlow(flow);
    else if (flow.echo === true) this.#sendFlow({});
    transfers.resume();
    connection.flushSoon();
  }

  /** The client's dispositions as a sender need nothing, because this node settles first. */
  #onDisposition({ isReceiver, first, last, settled, state }: Composite<'disposition'>): void {
    if (!isReceiver) return;
    const { unsettled, connection, send, clock } = this.#context;
    const transaction = state?.kind === 'transactional-state' ? this.#transactions.find(state.txnId) : null;
    if (transaction instanceof Fault) return void this.end(transaction);
    const given = state?.kind === 'transactional-state' ? state.outcome : state;
    const outcome = given !== null && isOutcome(given) ? given : null;
    if (outcome === null && settled !== true) return;
    const taken = unsettled.take(first, last ?? first);
    if (transaction !== null && unsettled.lacksReturned(first, last ?? first, taken))
      transaction.fail(new Fault('illegal-state', 'a message that it has settled was returned when its link ended'));
    if (taken.length === 0) return;
    connection.noteConsuming();
    this.#reportAnnotations(outcome, taken);
    if (transaction !== null && outcome !== null) return transaction.addOutcomes(taken, outcome, settled === true);
    const verdict = outcome && verdictOf(outcome, clock);
    for (const held of taken) void held.holder.consumer.settle(receiptOf(held, verdict), settlementOf(held, verdict));
    unsettled.free(taken.length);
    if (settled !== true)
      send({ kind: 'disposition', isReceiver: false, first, last, settled: true, state: verdict?.state });
  }

  #reportAnnotations(outcome: AnyComposite | null, [held]: readonly Held[]): void {
    if (changesMessage(outcome))
      this.#context.reportIgnored(
        'message-annotations',
        `the outcome modified on queue '${held?.holder.queue}'`,
        'the outcome applies, and the message stays unchanged',
      );
  }

  #onAttach(attach: Composite<'attach'>, frameMemory: number): void {
    const context = this.#context;
    const handle = freeNumber(this.#own, attach.handle, this.#handleMax);
    if (this.#links.has(attach.handle))
      return void this.end(new Fault('session:handle-in-use', `the handle ${attach.handle} is in use`));
    if (handle === null || attach.handle > HANDLE_MAX)
      return void this.end(new Fault('resource-limit-exceeded', `a session can have ${this.#handleMax + 1} links`));
    const hasFilter = attach.source?.kind === 'source' && attach.source.filter !== null;
    const linkBytes = attach.isReceiver ? CONSUMER_BYTES : LINK_BYTES + rememberedBytesMax(handle);
    const bytes = linkBytes + frameMemory * (hasFilter ? FILTER_FACTOR : 1);
    // A refused link would stay in memory too, until the client detaches it.
    if (!context.memory.add(bytes)) return void this.end(noMemory('another link'));
    const forget = (): void => {
      if (link.state !== 'detached' || this.#links.get(attach.handle) === link || this.#own.get(handle) !== link)
        return;
      this.#own.delete(handle);
      context.memory.remove(bytes);
    };
    const onDetached = (): void => {
      forget();
      context.transfers.resume();
      if (this.#wasOverdrawn) this.#onMemory();
    };
    const link = this.#createLink({ context, transactions: this.#transactions, attach, handle, onDetached });
    this.#links.set(attach.handle, link);
    this.#own.set(handle, link);
    link.start();
  }

  #createLink(setup: LinkSetup): Link {
    const { isReceiver, source, target, name } = setup.attach;
    if (isReceiver) {
      if (source?.kind === 'source' && source.address === MANAGEMENT_ADDRESS) return new ResponseLink(setup);
      return source?.kind === 'source' && isBrowser(this.#context, source)
        ? new BrowserLink(setup)
        : new ConsumerLink(setup);
    }
    if (target?.kind === 'coordinator') return new CoordinatorLink(setup);
    if (target?.kind !== 'target' || target.address !== MANAGEMENT_ADDRESS) return new PublisherLink(setup);
    const isPair = (link: Link): link is ResponseLink =>
      link instanceof ResponseLink && link.attach.name === name && link.state === 'attached';
    return new RequestLink(setup, () => this.#own.values().find(isPair));
  }

  #onDetach({ handle, closed }: Composite<'detach'>): void {
    const link = this.#linkOf(handle);
    this.#links.delete(handle);
    link?.onDetach(closed === true);
  }
}
