/**
 * The data lane to one peer. It keeps the queue of a full link in this node, where it can be ordered.
 *
 * ```
 *  push ─┬─ no data, and nothing of its group waits ──────────────────────┬─▶ OutgoingLane ─▶ socket, with probes
 *        ├─ nothing waits, and it fits the LinkWindow ────────────────────┤
 *        └─▶ FlowQueue ─(the window opens)─▶ a frame, or a part of one ───┘
 * ```
 *
 * Senders ask for `room` first, so little of each flow waits here, and the rest is read from the log late.
 */
import type { GroupId, Millis } from '../../../raft/index.ts';
import { FLOOR_LEVEL } from '../../platform/feature-level/index.ts';
import type { Connection } from '../../platform/ports/index.ts';
import { FlowQueue } from './flow-queue.ts';
import type { FlowId, Piece } from './flow-queue.ts';
import type { FrameItem } from './frame-item.ts';
import { FrameBuilder, frameOf } from './frame.ts';
import { LinkWindow } from './link-window.ts';
import type { SentFrame } from './link-window.ts';
import { OutgoingLane } from './outgoing-lane.ts';
import type { LaneOptions } from './outgoing-lane.ts';
import type { AttachmentOwner, LinkUse } from './peer-transport.ts';

/** A peer below the floor may respond to it as to an unknown method. */
export const PROBE_METHOD = 'link.probe';
/** The transport's posts on this channel have the share of copies. */
export const COPY_CHANNEL = 2;

/** Upper bound of what a part takes besides its bytes and the name of its group. */
const PART_HEADER_BYTES = 32;
/** The period of the figures in {@link LinkUse}. */
const USE_PERIOD_MS = 1000;
const NO_BYTES = new Uint8Array(0);

export interface DataLaneOptions extends Omit<LaneOptions, 'onWritten' | 'prepare'> {
  readonly newProbeId: () => number;
  /** A sender that found no `room` may have some now. */
  readonly onRoom: () => void;
}

export class DataLane {
  readonly #options: DataLaneOptions;
  readonly #lane: OutgoingLane;
  readonly #window: LinkWindow;
  readonly #queue = new FlowQueue();
  /** The flows that have waited since the last tick, here or in their sender. */
  readonly #waited = new Set<FlowId>();
  #maySplit = false;
  #lackedRoom = false;
  #wantsProbe = false;
  #probedAt = -Infinity;
  #deliveredAtTick = 0;
  #tickedAt = 0;
  #fullAt = -Infinity;
  #period = { since: 0, sentBytes: 0, bytesPerSecond: 0 };

  constructor(options: DataLaneOptions) {
    this.#options = options;
    this.#window = new LinkWindow(() => {
      const id = options.newProbeId();
      return { id, buffers: frameOf({ kind: 'request', id, method: PROBE_METHOD, body: NO_BYTES }) };
    });
    this.#lane = new OutgoingLane({
      ...options,
      onWritten: () => this.#offerRoom(),
      beforeFlush: () => {
        options.beforeFlush();
        if (this.#queue.bytes > 0) this.#release();
      },
      prepare: (frames, bytes) => this.#withProbes(frames, bytes),
    });
  }

  get queuedBytes(): number {
    return this.#lane.queuedBytes + this.#queue.bytes;
  }

  /** See `PeerTransport.room`. */
  room(flow: FlowId, isLight: boolean): number {
    const { queueBytesMax, slackBytes } = this.#options;
    const waiting = this.#queue.bytes;
    const free = queueBytesMax - this.queuedBytes;
    const flowBytesMax = 2 * this.#window.stepBytes;
    // An append commits as a whole, so it stays short even if a full link has emptied the queue for a moment. Nothing can overtake a post.
    if (waiting === 0 && free > 0)
      return this.#isFull || typeof flow === 'number'
        ? Math.min(free, Math.max(0, this.#freeBytes) + flowBytesMax)
        : free;
    const hasRoom = isLight ? waiting > 0 && free + slackBytes / 2 > 0 : free > 0 && waiting < queueBytesMax / 2;
    if (hasRoom && (this.#queue.get(flow)?.bytes ?? 0) < flowBytesMax) return flowBytesMax;
    this.#lackedRoom = true;
    this.#waited.add(flow);
    return 0;
  }

  /** @param peerLevel the highest feature level that the peer supports */
  open(connection: Connection, peerLevel: number): void {
    this.#maySplit = peerLevel >= FLOOR_LEVEL;
    this.#period.since = this.#options.clock.now();
    this.#lane.open(connection);
    if (this.#queue.bytes > 0) this.#lane.scheduleFlush();
  }

  close(): void {
    this.#queue.clear();
    this.#lane.close();
  }

  /** Writes all that waits, whatever the window says. */
  flush(): void {
    this.#release(true);
    this.#lane.flush();
  }

  /** As `OutgoingLane.push`. */
  push(item: FrameItem, attachment: readonly Uint8Array[], bytes: number, owner?: AttachmentOwner): boolean {
    const flow = item.kind === 'message' ? item.group : item.kind === 'post' ? (item.channel ?? 0) : null;
    const hasData = item.kind === 'post' || attachment.length > 0;
    if (!this.#lane.hasPlace(bytes, this.#queue.bytes)) return false;
    if (this.#queue.bytes > 0 && item.kind === 'message') this.#dropEarlierTerm(item.group, item.message.term);
    const mustWait =
      this.#queue.bytes === 0
        ? hasData && bytes > this.#freeBytes
        : flow !== null && (hasData || this.#queue.get(flow) !== undefined);
    if (flow === null || !mustWait) this.#lane.add(item, attachment, bytes, owner);
    else this.#enqueue(flow, item, attachment, hasData, owner);
    return true;
  }

  onProbeAnswered(id: number, readAt: number | null): void {
    const now = this.#options.clock.now();
    this.#window.onAnswer(id, readAt ?? now, now, this.#queue.bytes > 0);
    if (this.#queue.bytes > 0) this.#lane.scheduleFlush();
  }

  /**
   * Call it once in each keep-alive interval of the control lane. If the link is moving, `onQueued` hears of each group that has
   * waited for it.
   */
  tick(now: Millis, onQueued: (group: GroupId, queuedAppends: number) => void): void {
    const { sentBytes, deliveredBytes } = this.#window;
    const isMoving = deliveredBytes > this.#deliveredAtTick;
    this.#deliveredAtTick = deliveredBytes;
    this.#tickedAt = now;
    const elapsed = now - this.#period.since;
    if (elapsed >= USE_PERIOD_MS)
      this.#period = { since: now, sentBytes, bytesPerSecond: (1000 * (sentBytes - this.#period.sentBytes)) / elapsed };
    // A response is lost if the peer's own connections break, and the window would stay closed.
    const isStuck = this.#queue.bytes > 0 && !isMoving;
    if ((isStuck || now - this.#probedAt >= this.#options.keepAlive) && this.#lane.room > 0) {
      this.#wantsProbe = true;
      this.#lane.scheduleFlush();
    }
    if (this.#queue.bytes === 0 && this.#waited.size === 0) return;
    const flows = new Set([...this.#waited, ...this.#queue.ids()]);
    this.#waited.clear();
    if (!isMoving) return;
    if (this.#queue.bytes > 0) this.#fullAt = now;
    for (const flow of flows) if (typeof flow !== 'number') onQueued(flow, this.#queue.get(flow)?.dataFrames ?? 0);
  }

  use(): Omit<LinkUse, 'peer'> {
    const { roundTripMs, leastRoundTripMs, bytesPerSecond } = this.#window;
    return {
      roundTripMs,
      leastRoundTripMs,
      sentBytesPerSecond: this.#period.bytesPerSecond,
      capacityBytesPerSecond: this.#fullAt === -Infinity ? null : bytesPerSecond,
      queuedBytes: this.queuedBytes,
      isFull: this.#isFull,
    };
  }

  get #isFull(): boolean {
    return this.#tickedAt - this.#fullAt < USE_PERIOD_MS;
  }

  get #freeBytes(): number {
    return this.#window.freeBytes - this.#lane.unwrittenBytes;
  }

  #enqueue(
    flow: FlowId,
    item: FrameItem,
    attachment: readonly Uint8Array[],
    hasData: boolean,
    owner: AttachmentOwner | undefined,
  ): void {
    const builder = new FrameBuilder(this.#options.featureLevel() >= FLOOR_LEVEL);
    builder.add(item, attachment);
    const message = item.kind === 'message' ? item.message : null;
    const isAppend = message?.kind === 'append';
    const isCopy = isAppend ? message.prevOffset < message.highWatermark : message !== null || flow === COPY_CHANNEL;
    const frame = { bytes: builder.bytes, buffers: builder.seal(), hasData, isAppend, owner };
    this.#queue.add(flow, frame, message?.term ?? 0, isCopy, this.#window.stepBytes);
    this.#waited.add(flow);
    // The heartbeat keeps its place behind the batches. An empty part tells the follower meanwhile that its leader is alive.
    if (isAppend && !hasData && this.#maySplit) this.#addPart(flow, false, [], 0);
    this.#lane.scheduleFlush();
  }

  /** The receiver would refuse them once it knows the term, and they would delay the election. */
  #dropEarlierTerm(group: GroupId, term: number): void {
    if ((this.#queue.get(group)?.term ?? term) >= term) return;
    if (this.#queue.drop(group)) this.#addPart(group, true, [], 0);
  }

  #release(ignoresWindow = false): void {
    while (ignoresWindow || this.#freeBytes > 0) {
      const piece = this.#queue.next(this.#window.stepBytes, this.#maySplit);
      if (piece === null) break;
      this.#addPiece(piece);
    }
    if (this.#queue.bytes > 0 && !this.#window.hasProbes) this.#wantsProbe = true;
  }

  #addPiece(piece: Piece): void {
    if (piece.isFirst && piece.isLast) return this.#lane.addFrame(piece, piece.owner);
    this.#addPart(piece.flow, piece.isFirst, piece.buffers, piece.bytes, piece.owner);
    // Probes stand between frames.
    this.#lane.seal();
  }

  #addPart(
    flow: FlowId,
    isFirst: boolean,
    buffers: readonly Uint8Array[],
    bytes: number,
    owner?: AttachmentOwner,
  ): void {
    const size = PART_HEADER_BYTES + 3 * String(flow).length + bytes;
    this.#lane.add({ kind: 'part', flow, isFirst, bytes }, buffers, size, owner);
  }

  #offerRoom(): void {
    if (!this.#lackedRoom || this.#lane.room === 0) return;
    this.#lackedRoom = false;
    this.#options.onRoom();
  }

  #withProbes(frames: readonly SentFrame[], bytes: number): readonly Uint8Array[] | null {
    if (!this.#wantsProbe && !this.#window.needsProbe(bytes)) {
      this.#window.onWritten(bytes);
      return null;
    }
    this.#wantsProbe = false;
    this.#probedAt = this.#options.clock.now();
    return this.#window.withProbes(frames, this.#probedAt);
  }
}
