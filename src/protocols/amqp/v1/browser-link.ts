/** A link with the distribution mode `copy` on a queue, which JMS calls a browser. It takes no message. */
import { compileSqlFilter, FILTER_LIMITS } from '../../../message/index.ts';
import { BrowseCursor, isQueueWildcard } from '../../../queue/activemq/index.ts';
import type { PeekedMessage } from '../../../queue/service/index.ts';
import { kindOf, parseAddress } from './addresses.ts';
import type { Composite } from './codec/composites.ts';
import { Fault } from './codec/values.ts';
import type { SessionContext } from './context.ts';
import { faultOf, quoted, unsupported } from './faults.ts';
import { encodeDelivery } from './delivered-message.ts';
import type { Receiver } from './delivered-message.ts';
import { readFilters } from './filters.ts';
import type { Reply } from './link.ts';
import { OutgoingLink } from './outgoing-link.ts';
import type { Payload } from './transfers.ts';

/** Subscribers ask for copies too, and a stream has nothing else to give. */
export function isBrowser({ session }: SessionContext, source: Composite<'source'>): boolean {
  if (source.distributionMode !== 'copy' || source.dynamic === true) return false;
  const address = parseAddress(source.address ?? '', kindOf(source.capabilities));
  return !(address instanceof Fault) && address.exchange === '' && !session.traitsOf(address.routingKey).isStream;
}

export class BrowserLink extends OutgoingLink<PeekedMessage> {
  #open: { readonly cursor: BrowseCursor; readonly receiver: Receiver } | null = null;
  #wanted = 0;
  #reading: Promise<void> | null = null;

  protected async open(): Promise<Reply | Fault> {
    const { clock, queues, session, isJms } = this.context;
    const source = this.attach.source as Composite<'source'>;
    const address = parseAddress(source.address ?? '', kindOf(source.capabilities));
    const filters = readFilters(source.filter, clock.wallNow());
    if (address instanceof Fault) return address;
    if (filters instanceof Fault) return filters;
    const { routingKey: queue, destination } = address;
    if (filters.stream !== null || filters.properties.length > 0)
      return unsupported('a filter for streams on a browser');
    const isReplicated = destination === null ? !session.traitsOf(queue).isTemporary : destination.kind === 'queue';
    if (!isReplicated || (destination !== null && isQueueWildcard(destination)))
      return unsupported(`browsing ${quoted(queue)}, which is not one replicated queue,`);
    const filter = compileSqlFilter(filters.selector ?? '', FILTER_LIMITS.selectorBytes);
    if (filter.kind === 'invalid') return new Fault('invalid-field', `invalid selector: ${filter.reason}`);
    const found = await (destination === null ? session.checkQueue(queue) : session.flush());
    if (found?.kind === 'error') return faultOf(found);
    const receiver = { queue, destination, isJms, traits: { isStream: false, isQuorum: false } };
    this.#open = { cursor: new BrowseCursor(clock, queues.topicOf(queue), filter), receiver };
    // Without a demand it takes nothing, but shows whether the client may browse.
    return (await this.#readPage()) ?? { source, maxMessageSize: this.attach.maxMessageSize };
  }

  protected encode(stored: PeekedMessage): Payload {
    const { output, clock } = this.context;
    const { receiver } = this.#open as { readonly receiver: Receiver };
    return encodeDelivery(output.scratch, { ...stored, attempts: 1, requeues: 0 }, receiver, clock.wallNow());
  }

  protected onSent(): void {}

  protected override onBatch(count: number, bytes: number): void {
    this.context.connection.countDelivered(count);
    this.context.admission.chargeDelivery(bytes);
    this.context.output.flush();
  }

  protected demand(count: number): void {
    this.#wanted = count;
    if (this.#reading === null && this.#mayRead) this.#reading = this.#read();
  }

  protected async drainSource(): Promise<boolean> {
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#onEnd = resolve;
    if (this.#open?.cursor.state === 'open') await promise;
    return true;
  }

  protected release(): Promise<null> {
    this.stopSending();
    this.#open?.cursor.close();
    return Promise.resolve(null);
  }

  /** The client takes an answered drain for the end of the queue, so no other limit may end it. */
  #onEnd: () => void = () => undefined;

  get #mayRead(): boolean {
    const { connection, admission } = this.context;
    const isOpen = this.state === 'attached' && this.#open?.cursor.state === 'open';
    return isOpen && this.#wanted > 0 && !connection.isCongested && admission.mayDeliver();
  }

  async #readPage(): Promise<Fault | null> {
    const { node, connection } = this.context;
    const read = await this.#open?.cursor.read(node.operations.as(connection.login.caller, 'amqp'), (stored) => {
      if (!this.#mayRead) return false;
      this.waiting.push(stored);
      this.pump();
      return true;
    });
    return read?.kind === 'error' ? faultOf(read) : null;
  }

  async #read(): Promise<void> {
    do {
      const fault = await this.#readPage();
      if (fault !== null) this.fail(fault);
    } while (this.#mayRead);
    this.#reading = null;
    if (this.#open?.cursor.state !== 'open') this.#onEnd();
  }
}
