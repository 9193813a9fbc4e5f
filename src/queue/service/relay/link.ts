/**
 * An ordered stream of items to one node, on the peer transport's data lane. The link to the own node copies nothing.
 *
 * The transport drops what it cannot send, so envelopes carry the session and a sequence number. Any loss ends the session on both
 * sides. The end is reported after the next reconnect, because the other side may not have noticed.
 */
import type { NodeId } from '../../../../raft/index.ts';
import { DEFAULT_PEER_LIMITS } from '../../../replication/peer/index.ts';
import type { PeerTransport } from '../../../replication/peer/index.ts';
import type { PartitionRef } from '../queue-service.ts';
import type { Result } from '../result.ts';
import { Phase } from './end-of-turn.ts';
import type { EndOfTurn } from './end-of-turn.ts';
import { readValues, ValueWriter } from '../../../replication/rpc/index.ts';

export type Item =
  | {
      readonly kind: 'open';
      readonly stream: number;
      readonly method: string;
      readonly target: PartitionRef;
      readonly body: unknown;
    }
  | { readonly kind: 'data'; readonly stream: number; readonly body: unknown }
  /** From the caller: it gives the stream up. */
  | { readonly kind: 'abort'; readonly stream: number }
  /** From the leader. */
  | { readonly kind: 'end'; readonly stream: number; readonly result: Result<unknown> };

/** A piece of the encoding of an item that no frame can hold. It is alone in its envelope. Needs feature level 3. */
interface Fragment {
  readonly kind: 'fragment';
  readonly bytes: Uint8Array;
  readonly isLast: boolean;
}

export type WireItem = Item | Fragment;

/** The first value of an envelope; items follow. */
export interface EnvelopeHeader {
  /** The role of the sender. The caller chooses the session, which is unique for its node. */
  readonly from: 'caller' | 'leader';
  readonly session: string;
  readonly sequence: number;
}

/** As `sequence`: the session has ended. */
export const RESET = -1;
const ENVELOPE_BYTES = 1 << 20;
/** Leaves room for the headers of the frame. */
const ENVELOPE_BYTES_MAX = DEFAULT_PEER_LIMITS.frameBytesMax - 1024;

export interface LinkContext {
  readonly self: NodeId;
  readonly transport: Pick<PeerTransport, 'post' | 'room' | 'status' | 'together'>;
  readonly turn: EndOfTurn;
  /** Receives the envelopes for the own node. */
  readonly loopback: (header: EnvelopeHeader, items: readonly WireItem[]) => void;
  /** Whether every node can assemble fragments. */
  readonly mayFragment: () => boolean;
}

export interface LinkEvents {
  onBroken(): void;
  /** An item of this stream was too large to send, and was dropped. */
  onOversized(stream: number, bytes: number): void;
}

export function postReset({ transport }: LinkContext, to: NodeId, from: EnvelopeHeader['from'], session: string): void {
  const writer = new ValueWriter();
  writer.write({ from, session, sequence: RESET });
  transport.post(to, writer.finish());
}

export class Link {
  readonly node: NodeId;
  readonly session: string;
  readonly #context: LinkContext;
  readonly #role: EnvelopeHeader['from'];
  readonly #events: LinkEvents;
  #outbox: WireItem[] = [];
  #fragments: Uint8Array[] = [];
  #sent = 0;
  #received = 0;
  #closed = false;

  constructor(context: LinkContext, node: NodeId, id: Omit<EnvelopeHeader, 'sequence'>, events: LinkEvents) {
    this.#context = context;
    this.node = node;
    this.session = id.session;
    this.#role = id.from;
    this.#events = events;
  }

  send(item: Item): void {
    if (this.#closed) return;
    this.#outbox.push(item);
    if (this.#outbox.length === 1) this.resume();
  }

  /** Call when the transport has room again. */
  resume(): void {
    this.#context.turn.add(Phase.Wire, this.#flush);
  }

  /** Whether an envelope of this session is the next one. */
  accepts(sequence: number): boolean {
    this.#received += 1;
    return sequence === this.#received - 1;
  }

  /** The complete items of a received envelope; null if its fragments are malformed. */
  assemble(items: readonly WireItem[]): readonly Item[] | null {
    const [first] = items;
    if (first?.kind !== 'fragment') return items as readonly Item[];
    this.#fragments.push(first.bytes);
    return first.isLast ? (readValues(Buffer.concat(this.#fragments.splice(0))) as Item[] | null) : [];
  }

  /** Drops the items of a stream that have not left yet. */
  forget(stream: number): void {
    this.#outbox = this.#outbox.filter((item) => item.kind === 'fragment' || item.stream !== stream);
  }

  close(): void {
    this.#closed = true;
    this.#outbox = [];
  }

  readonly #flush = (): void => {
    const { self, transport, loopback } = this.#context;
    if (this.#outbox.length === 0) return;
    if (this.node === self) return loopback(this.#nextHeader(), this.#outbox.splice(0));
    transport.together(() => {
      while (this.#outbox.length > 0 && transport.room(this.node) > 0)
        if (!transport.post(this.node, this.#nextEnvelope())) return this.#events.onBroken();
    });
    if (this.#outbox.length > 0 && transport.status(this.node)?.connected !== true) this.#events.onBroken();
  };

  #nextHeader(): EnvelopeHeader {
    this.#sent += 1;
    return { from: this.#role, session: this.session, sequence: this.#sent - 1 };
  }

  #nextEnvelope(): Uint8Array {
    const header = this.#nextHeader();
    for (let countMax = this.#outbox[0]?.kind === 'fragment' ? 1 : Infinity; ;) {
      const writer = new ValueWriter();
      writer.write(header);
      let count = 0;
      for (; count < Math.min(this.#outbox.length, countMax) && writer.bytes < ENVELOPE_BYTES; count += 1)
        writer.write(this.#outbox[count]);
      if (writer.bytes <= ENVELOPE_BYTES_MAX) {
        this.#outbox.splice(0, count);
        return writer.finish();
      }
      // The last item is the large one. Those before it leave first.
      if (count === 1) this.#replaceOversized();
      countMax = Math.max(count - 1, 1);
    }
  }

  #replaceOversized(): void {
    const item = this.#outbox.shift() as Item;
    const writer = new ValueWriter();
    writer.write(item);
    if (!this.#context.mayFragment()) return this.#events.onOversized(item.stream, writer.bytes);
    const bytes = writer.finish();
    const count = Math.ceil(bytes.length / ENVELOPE_BYTES);
    const fragments = Array.from({ length: count }, (_, index): Fragment => {
      const start = index * ENVELOPE_BYTES;
      return { kind: 'fragment', bytes: bytes.subarray(start, start + ENVELOPE_BYTES), isLast: index === count - 1 };
    });
    this.#outbox = [...fragments, ...this.#outbox];
  }
}
