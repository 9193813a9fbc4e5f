/** Turns acquisitions into deliveries: in their order, once they are committed, and within the node's delivery memory. */
import type { RecordHeader } from '../../../../storage/batch/index.ts';
import type { WorkBudget } from '../../../../storage/index.ts';
import { totalStoredBytes } from '../machine/index.ts';
import type { Grant, Receipt } from '../machine/index.ts';
import { payloadBytes } from '../message/index.ts';
import type { Delivery } from './api.ts';
import type { DeliveryMemory, Reservation } from './delivery-memory.ts';
import { DeliveryWindow } from './delivery-window.ts';
import { HeldMessages, MESSAGE_HEAP_BYTES } from './held-messages.ts';
import { PREFETCH_RANGES } from './message-reader.ts';
import type { Found, MessageReader } from './message-reader.ts';

export interface DeliveryHost {
  readonly reader: MessageReader;
  readonly memory: DeliveryMemory;
  readonly budget: WorkBudget;
  commit(): Promise<boolean>;
  schedule(): void;
  isClosed(): boolean;
  holds(offset: number, token: number): boolean;
  /** Reads an unfinished message from where it is now. */
  locate(offset: number): Found;
  mayAddHeaders(): boolean;
  /** For this delivery only. Null: they cannot be read. */
  addedHeaders(offset: number): readonly RecordHeader[] | Promise<readonly RecordHeader[] | null> | null;
  giveBack(receipts: readonly Receipt[], delayMs?: number): void;
  onSent(grants: readonly Grant[]): void;
}

export interface Loaded {
  readonly deliveries: readonly Delivery[] | null;
  /** Ends their charge. */
  readonly release: () => void;
}

/** A job whose wait is damaged is tried again after this long. */
const UNREADABLE_MS = 5000;
const NO_HEADERS: readonly RecordHeader[] = [];

function receiptsOf({ first, last, token }: Grant): Receipt[] {
  return Array.from({ length: last - first + 1 }, (_, index) => ({ offset: first + index, token }));
}

function deliveryOf(grant: Grant, offset: number, record: Delivery['record'], batch: Uint8Array): Delivery {
  const { token, attempts, priority, lockMs, requeues, isSuspect, doublings, opensGroup, maxAttempts, isLastAttempt } =
    grant;
  return {
    offset,
    token,
    attempts,
    priority,
    lockMs,
    requeues,
    isSuspect,
    doublings,
    opensGroup,
    maxAttempts,
    isLastAttempt,
    record,
    batch,
  };
}

export class DeliveryPipeline {
  readonly #host: DeliveryHost;
  readonly #window: DeliveryWindow;
  /** The pushes have waited for the window, and are next. */
  #hasTurn = false;
  #last: Promise<unknown> = Promise.resolve();
  #lastToken = 0;
  /** Estimated payload bytes that are acquired but not handed out yet. */
  #bytes = 0;
  /** Payload bytes per stored byte in the last delivery; at least 1. */
  #expansion = 1;
  /** Acquisitions below this token are returned: they were sized by too low an expansion, or follow a damaged message. */
  #oversizedBelow = 0;
  /** The request for the next pushes. */
  #claim: Reservation | null = null;
  /** The last pushes were limited by memory. */
  #isLimited = false;

  constructor(host: DeliveryHost) {
    this.#host = host;
    this.#window = new DeliveryWindow(host.budget);
  }

  /**
   * Calls `dispatch` with the stored bytes and the runs that it may acquire now, and `onPush` for each push that it returns.
   * @param size the stored size of the next message; null if nobody waits for one
   */
  push<Consumer>(
    size: number | null,
    dispatch: (bytesMax: number, runsMax: number) => readonly (readonly [Consumer, readonly Grant[]])[],
    onPush: (consumer: Consumer, grants: readonly Grant[], loaded: Promise<Loaded>) => void,
  ): void {
    let runsLeft = this.#hasTurn || this.#window.isOpen ? Math.max(1, this.#window.room) : 0;
    const claim = this.#claimFor(runsLeft > 0 ? size : null);
    const before = this.#bytes;
    const bytesMax = claim === null ? 0 : Math.max(1, Math.round(this.storedBytes(claim.bytes)));
    for (const [consumer, grants] of dispatch(bytesMax, runsLeft)) {
      if (claim !== null) onPush(consumer, grants, this.deliver(grants, claim));
      runsLeft -= grants.length;
    }
    if (claim !== null || size === null) this.#hasTurn = false;
    if (size !== null && runsLeft <= 0) this.#window.wait(Infinity, this.#onTurn);
    this.#isLimited = size !== null && 2 * (this.#bytes - before) >= (claim?.bytes ?? 0);
    claim?.release();
  }

  readonly #onTurn = (): void => {
    this.#hasTurn = true;
    this.#host.schedule();
  };

  /** Memory for taking `count` messages of this stored size, or for as many as its share allows. */
  reserve(size: number, count: number, bytesMax = Infinity): Reservation | Promise<Reservation> {
    if (this.#window.isOpen) return this.#reserve(size, count, bytesMax);
    return new Promise<void>((resolve) => this.#window.wait(count, resolve)).then(() =>
      this.#reserve(size, count, bytesMax),
    );
  }

  #reserve(size: number, count: number, bytesMax: number): Reservation | Promise<Reservation> {
    const { memory } = this.#host;
    const messageBytes = size * this.#expansion;
    // Later messages may be larger, so only a single one is asked for by its size.
    return memory.reserve(messageBytes, messageBytes, count === 1 ? 1 : Math.min(bytesMax, memory.shareMax));
  }

  /** An estimate of the stored size of so much payload. */
  storedBytes(payload: number): number {
    return payload / this.#expansion;
  }

  /** The caller releases `claim`, under which it has acquired the messages. */
  deliver(grants: readonly Grant[], claim: Reservation, keepsBatches = false): Promise<Loaded> {
    const count = grants.reduce((sum, { first, last }) => sum + last - first + 1, 0);
    const bytes = Math.ceil(totalStoredBytes(grants) * this.#expansion);
    const runs = this.#window.enter(grants);
    // Deliveries are loaded in order, and each would wait for the disk by itself.
    if (this.#window.runs > runs && 2 * runs > grants.length)
      this.#host.reader.prefetchBlocks(grants, this.#window.runs);
    let reservation = claim.split(bytes + count * MESSAGE_HEAP_BYTES);
    this.#bytes += bytes;
    this.#lastToken = grants[0]?.token ?? this.#lastToken;
    const committed = this.#host.commit();
    const delivered = this.#last.then(async () => {
      const isCommitted = await committed;
      if (reservation.stage === 'granted') reservation.startReading();
      else if (isCommitted) reservation = await this.#host.memory.resume(reservation.least);
      const deliveries = isCommitted ? await this.#load(grants, reservation, keepsBatches) : null;
      this.#host.onSent(grants);
      if (this.#isLimited) this.#host.schedule();
      this.#bytes -= bytes;
      this.#window.leave(runs);
      return { deliveries, release: reservation.release };
    });
    this.#last = delivered.then(() => undefined);
    return delivered;
  }

  close(): void {
    this.#claim?.release();
    this.#claim = null;
  }

  /** Null unless it is granted. */
  #claimFor(size: number | null): Reservation | null {
    const { memory, schedule } = this.#host;
    const room = memory.shareMax - this.#bytes;
    if (size === null || room <= 0 || this.#claim?.stage === 'ended') this.close();
    if (size === null || room <= 0) return null;
    const messageBytes = size * this.#expansion;
    this.#claim ??= memory.request(messageBytes, messageBytes, room, schedule);
    return this.#claim.stage === 'granted' ? this.#claim : null;
  }

  /** Leaves out messages whose acquisition has ended meanwhile. */
  async #load(
    grants: readonly Grant[],
    reservation: Reservation,
    keepsBatches: boolean,
  ): Promise<Loaded['deliveries']> {
    const host = this.#host;
    const held = new HeldMessages<Delivery>(keepsBatches);
    const mayAddHeaders = host.mayAddHeaders();
    let hasWaited = false;
    let prefetched = 0;
    let storedBytes = 0;
    let payload = 0;
    for (const [index, grant] of grants.entries()) {
      const { first, last, token } = grant;
      if (held.bytes > reservation.bytes) reservation.resize(held.bytes);
      // Those under way are returned too, or they would overtake the returned ones.
      if (held.bytes > 4 * reservation.least && host.memory.isOverdrawn) this.#oversizedBelow = this.#lastToken + 1;
      if (token < this.#oversizedBelow) {
        host.giveBack(receiptsOf(grant));
        continue;
      }
      for (let offset = first; offset <= last; offset += 1) {
        let found = host.reader.find(grant.location, offset);
        if (found instanceof Promise && index >= prefetched) {
          prefetched = index + PREFETCH_RANGES;
          host.reader.prefetch(grants.slice(index, prefetched));
        }
        hasWaited ||= found instanceof Promise || found === null;
        if (found instanceof Promise) found = await found;
        found ??= await host.locate(offset);
        let added = mayAddHeaders ? host.addedHeaders(offset) : NO_HEADERS;
        hasWaited ||= added instanceof Promise;
        if (added instanceof Promise) added = await added;
        if (added === null) host.giveBack([{ offset, token }], UNREADABLE_MS);
        if (added === null || !host.holds(offset, token)) continue;
        if (found === null) {
          // Its batch is damaged. Later messages of its group must not overtake it.
          this.#oversizedBelow = this.#lastToken + 1;
          host.giveBack(receiptsOf({ ...grant, first: offset }));
          break;
        }
        const record =
          added.length === 0 ? found.record : { ...found.record, headers: [...found.record.headers, ...added] };
        const batch = found.batch.bytes;
        storedBytes += grant.size;
        payload += payloadBytes(record);
        held.add(deliveryOf(grant, offset, record, batch), found);
      }
    }
    const deliveries = held.finish();
    reservation.onLoaded(held.bytes);
    if (host.isClosed()) return null;
    const expansion = storedBytes === 0 ? this.#expansion : Math.max(1, payload / storedBytes);
    if (expansion < this.#expansion) host.schedule();
    this.#expansion = expansion;
    return hasWaited ? deliveries.filter(({ offset, token }) => host.holds(offset, token)) : deliveries;
  }
}
