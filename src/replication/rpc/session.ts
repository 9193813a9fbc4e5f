/**
 * One side of all streams that one node has opened to another: ordered items on the peer transport's data lane.
 *
 * Requests keep their order across streams, because a close must not overtake a settlement. Responses keep it only within a stream.
 *
 * The transport drops what it cannot send, so envelopes carry the session's id and a sequence number. Any loss ends the session on both
 * sides. The end is reported again after the next reconnect, because the other side may not have noticed.
 */
import { Buffer } from 'node:buffer';
import type { NodeId } from '../../../raft/index.ts';
import { FLOOR_LEVEL } from '../../platform/feature-level/index.ts';
import { COPY_CHANNEL, DEFAULT_PEER_LIMITS } from '../peer/index.ts';
import type { PeerTransport } from '../peer/index.ts';
import { Phase } from './end-of-turn.ts';
import type { EndOfTurn } from './end-of-turn.ts';
import { isItem } from './envelope.ts';
import type { EnvelopeHeader, Fragment, Item, Role, WireItem } from './envelope.ts';
import { decoded } from './method.ts';
import { rpcError } from './result.ts';
import type { CallerListener, ServerListener, StreamError, StreamResult } from './stream.ts';
import { StreamTurns } from './stream-turns.ts';
import { decodeValue, encodeValue, ValueWriter } from './value-codec.ts';

const ENVELOPE_BYTES = 1 << 20;
/** Leaves room for the headers of the frame. */
const ENVELOPE_BYTES_MAX = DEFAULT_PEER_LIMITS.frameBytesMax - 1024;

/** So many items leave at once, even if nobody waits for them. */
const LATE_ITEMS_MAX = 64;

export interface SessionContext {
  readonly self: NodeId;
  readonly transport: Pick<PeerTransport, 'featureLevel' | 'post' | 'room' | 'sendLater' | 'status'>;
  readonly turn: EndOfTurn;
  /** Its sessions carry transfers, and share a full link as copies do. */
  readonly isCopy: boolean;
  /** A larger response takes turns even if the link has room for it. For the simulator. */
  readonly largeItemBytes: number;
  /** Receives the envelopes for the own node, which are not encoded. */
  readonly loopback: (header: EnvelopeHeader, items: readonly WireItem[]) => void;
  readonly onBroken: (session: Session) => void;
}

/** Requests and responses have their own, so that neither waits for the other on a full link. */
export function channelOf({ isCopy }: SessionContext, role: Role): number {
  return isCopy ? COPY_CHANNEL : Number(role === 'leader');
}

export function headerOf({ isCopy }: SessionContext, from: Role, session: string, sequence: number): EnvelopeHeader {
  return isCopy ? { from, session, sequence, isCopy } : { from, session, sequence };
}

interface Waiter {
  readonly stream: number | null;
  readonly callback: () => void;
}

export class Session {
  readonly node: NodeId;
  readonly role: Role;
  readonly id: string;
  /** The open streams. A server's has no listener while its handler runs, or if that only returns a result. */
  readonly streams = new Map<number, CallerListener | ServerListener | null>();
  readonly #context: SessionContext;
  /** The transport had no room for the whole outbox. */
  #isClogged = false;
  readonly #afterOutbox: Waiter[] = [];
  /** Until no large item waits. */
  readonly #afterTurns: Waiter[] = [];
  #outbox: WireItem[] = [];
  /** Null while no large response waits. */
  #turns: StreamTurns | null = null;
  #wasFragmentLast = false;
  #fragments: Uint8Array[] = [];
  #sent = 0;
  #received = 0;
  #closed = false;

  constructor(context: SessionContext, node: NodeId, role: Role, id: string) {
    this.#context = context;
    this.node = node;
    this.role = role;
    this.id = id;
  }

  /** An unawaited item waits for the next frame to the node. Any other takes it along, so the order is kept. */
  send(item: Item, isUnawaited = false): void {
    if (this.#closed) return;
    if (this.#turns?.has(item.stream) === true) return this.#turns.add(item);
    const count = this.#outbox.push(item);
    if (!isUnawaited || count >= LATE_ITEMS_MAX || this.node === this.#context.self) this.resume();
    else if (count === 1) this.#context.transport.sendLater(this.node, this.#flush);
  }

  /** Sends the queued items at the end of this turn. Call it when the transport has room again. */
  resume(): void {
    this.#context.turn.add(Phase.Wire, this.#flush);
  }

  /** @param stream counts the large items of only this stream; null: of all */
  isClogged(stream: number | null): boolean {
    return this.#isClogged || this.#turns?.isWaiting(stream) === true;
  }

  /** Calls back once the queued items have been encoded for the transport, or dropped. `stream` is as in {@link isClogged}. */
  afterSent(stream: number | null, callback: () => void): void {
    if (this.#outbox.length > 0) this.#afterOutbox.push({ stream, callback });
    else if (this.#turns?.isWaiting(stream) === true) this.#afterTurns.push({ stream, callback });
    else callback();
  }

  /** The complete items of a received envelope; null if it is not the next one, or its fragments are malformed. */
  receive(sequence: number, items: readonly WireItem[]): readonly Item[] | null {
    if (sequence !== this.#received) return null;
    this.#received += 1;
    const [first] = items;
    if (first?.kind !== 'fragment') return items as readonly Item[];
    this.#fragments.push(first.bytes);
    if (!first.isLast) return [];
    const { value } = decoded('item', () => decodeValue(Buffer.concat(this.#fragments.splice(0))));
    return isItem(value, this.role === 'caller' ? 'leader' : 'caller', false) ? [value as Item] : null;
  }

  /** Removes a stream and tells its listener. */
  finish(stream: number, result: StreamResult): void {
    const listener = this.streams.get(stream);
    this.streams.delete(stream);
    if (this.role === 'caller') (listener as CallerListener | undefined)?.onEnd(result);
    else (listener as ServerListener | null | undefined)?.onAbort();
  }

  /** Ends a stream on both sides. */
  fail(stream: number, result: StreamError): void {
    this.send(this.role === 'caller' ? { kind: 'abort', stream } : { kind: 'end', stream, result });
    this.finish(stream, result);
  }

  close(): void {
    this.#closed = true;
    this.#outbox = [];
    this.#turns = null;
    this.#onFlushed();
    const error = rpcError('unavailable', `lost the connection to node ${this.node}`);
    for (const stream of this.streams.keys()) this.finish(stream, error);
  }

  #onFlushed(): void {
    this.#isClogged = this.#outbox.length > 0;
    if (this.#turns?.isEmpty === true) this.#turns = null;
    if (this.#isClogged) return;
    const due = this.#turns?.isWaiting(null) === true ? [] : this.#afterTurns.splice(0);
    for (const { stream, callback } of due.concat(this.#afterOutbox.splice(0)))
      if (this.#turns?.isWaiting(stream) === true) this.#afterTurns.push({ stream, callback });
      else callback();
  }

  readonly #flush = (): void => {
    const { self, transport, loopback, onBroken } = this.#context;
    if (this.#outbox.length === 0 && this.#turns === null) return;
    if (this.node === self) {
      const items = this.#outbox.splice(0);
      const callbacks = this.#afterOutbox.splice(0);
      this.#sent += 1;
      loopback(headerOf(this.#context, this.role, this.id, this.#sent - 1), items);
      for (const { callback } of callbacks) callback();
      return;
    }
    const channel = channelOf(this.#context, this.role);
    while (this.#outbox.length > 0 || this.#turns?.isEmpty === false) {
      const room = transport.room(this.node, channel, true);
      if (room <= 0) break;
      const envelope = this.#nextEnvelope(room);
      if (envelope !== null && !transport.post(this.node, envelope, channel)) return onBroken(this);
    }
    this.#onFlushed();
    const isLeft = this.#outbox.length > 0 || this.#turns !== null;
    if (isLeft && transport.status(this.node)?.connected !== true) onBroken(this);
  };

  /** The outbox and the fragments of large responses alternate. Null: the first item has left the outbox instead. */
  #nextEnvelope(room: number): Uint8Array | null {
    // False in embedded logs, which have no level.
    const isAtFloor = this.#context.transport.featureLevel >= FLOOR_LEVEL;
    // A transfer's ping must follow its response. Below the floor, transfers may share this session.
    const takesTurns = this.role === 'leader' && !this.#context.isCopy && isAtFloor;
    const bytesMax = takesTurns ? Math.min(room, ENVELOPE_BYTES) : ENVELOPE_BYTES;
    const fragment = this.#wasFragmentLast && this.#outbox.length > 0 ? null : (this.#turns?.next(bytesMax) ?? null);
    this.#wasFragmentLast = fragment !== null;
    const items = fragment === null ? this.#outbox : [fragment];
    const itemBytesMax = takesTurns && fragment === null ? Math.min(room, this.#context.largeItemBytes) : Infinity;
    for (let countMax = items[0]?.kind === 'fragment' ? 1 : Infinity; ;) {
      const writer = new ValueWriter(isAtFloor);
      writer.write(headerOf(this.#context, this.role, this.id, this.#sent));
      let count = 0;
      let lastFrom: number;
      let { bytes } = writer;
      do {
        writer.write(items[count]);
        lastFrom = bytes;
        bytes = writer.bytes;
        count += 1;
      } while (count < Math.min(items.length, countMax) && bytes < bytesMax);
      const isLarge = bytes - lastFrom > itemBytesMax && items[0]?.kind !== 'fragment';
      if (bytes <= ENVELOPE_BYTES_MAX && !isLarge) {
        items.splice(0, count);
        this.#sent += 1;
        return writer.finish();
      }
      // The last item is the large one. Those before it leave first.
      countMax = count - 1;
      if (countMax > 0) continue;
      if (takesTurns) this.#moveToTurns();
      else this.#replaceOversized();
      return null;
    }
  }

  /** Moves the first item of the outbox, and the later ones of its stream. */
  #moveToTurns(): void {
    const { stream } = this.#outbox[0] as Item;
    const turns = (this.#turns ??= new StreamTurns());
    const others: WireItem[] = [];
    for (const item of this.#outbox)
      if (item.kind !== 'fragment' && item.stream === stream) turns.add(item);
      else others.push(item);
    this.#outbox = others;
  }

  #replaceOversized(): void {
    const item = this.#outbox.shift() as Item;
    const bytes = encodeValue(item);
    const count = Math.ceil(bytes.length / ENVELOPE_BYTES);
    const fragments = Array.from({ length: count }, (_, index): Fragment => {
      const start = index * ENVELOPE_BYTES;
      return { kind: 'fragment', bytes: bytes.subarray(start, start + ENVELOPE_BYTES), isLast: index === count - 1 };
    });
    this.#outbox = [...fragments, ...this.#outbox];
  }
}
