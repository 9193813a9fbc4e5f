/**
 * The frames that wait for a full link. A *flow* is one group's messages, or one channel of posts, and keeps its order.
 *
 * Flows take turns by bytes (deficit round robin). One with a small frame that has not used up its turn goes first,
 * much as in FQ-CoDel (RFC 8290), so a
 * quiet partition does not wait for the busy ones. Copies get half of the bytes, however many other flows there are.
 */
import type { GroupId } from '../../../raft/index.ts';
import type { SentFrame } from './link-window.ts';
import type { AttachmentOwner } from './peer-transport.ts';

/** In turns. A frame is not split to leave a tiny last part. */
const PART_MAX = 1.5;

export type FlowId = GroupId | number;

export interface QueuedFrame extends SentFrame {
  /** False for a message without batches, which waits only to keep the order. */
  readonly hasData: boolean;
  /** Of appends, one without data is replaced by the next. */
  readonly isAppend: boolean;
  readonly owner: AttachmentOwner | undefined;
}

/** What leaves next: a whole frame, or a part of one. */
export interface Piece extends SentFrame {
  readonly flow: FlowId;
  readonly isFirst: boolean;
  readonly isLast: boolean;
  /** Set on the last piece. */
  readonly owner: AttachmentOwner | undefined;
}

export interface FlowState {
  readonly bytes: number;
  /** The frames with data that have not left completely. */
  readonly dataFrames: number;
  /** Of the group's last message. */
  readonly term: number;
}

interface Flow {
  readonly id: FlowId;
  readonly frames: QueuedFrame[];
  bytes: number;
  dataFrames: number;
  term: number;
  isCopy: boolean;
  /** Of the first frame. */
  takenBytes: number;
  /** What it may still send in its turn. Negative after a frame that could not be split. */
  credit: number;
}

/** The bytes [from, to) of `buffers`. */
function slice(buffers: readonly Uint8Array[], from: number, to: number): readonly Uint8Array[] {
  const views: Uint8Array[] = [];
  let start = 0;
  for (const buffer of buffers) {
    if (start >= to) break;
    if (start + buffer.length > from) views.push(buffer.subarray(Math.max(0, from - start), to - start));
    start += buffer.length;
  }
  return views;
}

export class FlowQueue {
  bytes = 0;
  readonly #flows = new Map<FlowId, Flow>();
  /** Each flow is in one of these, in the order of its turn. */
  readonly #fresh = new Set<Flow>();
  readonly #live = new Set<Flow>();
  readonly #copies = new Set<Flow>();
  /** By how many bytes the copies are ahead, while both kinds wait. */
  #copiesAhead = 0;

  /** Undefined if nothing of it waits. */
  get(id: FlowId): FlowState | undefined {
    const flow = this.#flows.get(id);
    return flow?.bytes === 0 ? undefined : flow;
  }

  ids(): readonly FlowId[] {
    return [...this.#flows.values()].filter(({ bytes }) => bytes > 0).map(({ id }) => id);
  }

  add(id: FlowId, frame: QueuedFrame, term: number, isCopy: boolean, turnBytes: number): void {
    const fitsTurn = frame.bytes <= PART_MAX * turnBytes;
    let flow = this.#flows.get(id);
    if (flow === undefined) {
      flow = { id, frames: [], bytes: 0, dataFrames: 0, term, isCopy, takenBytes: 0, credit: 0 };
      this.#flows.set(id, flow);
      (fitsTurn ? this.#fresh : isCopy ? this.#copies : this.#live).add(flow);
    } else if (
      fitsTurn &&
      flow.bytes === 0 &&
      flow.credit > 0 &&
      (this.#live.delete(flow) || this.#copies.delete(flow))
    ) {
      this.#fresh.add(flow);
    }
    const last = flow.frames.at(-1);
    const replaced = frame.isAppend && last?.isAppend === true && !last.hasData ? flow.frames.pop() : undefined;
    const added = frame.bytes - (replaced?.bytes ?? 0);
    flow.frames.push(frame);
    flow.term = term;
    if (frame.hasData) flow.isCopy = isCopy;
    flow.dataFrames += Number(frame.hasData);
    flow.bytes += added;
    this.bytes += added;
  }

  /** Returns whether a frame had left in part. */
  drop(id: FlowId): boolean {
    const flow = this.#flows.get(id);
    if (flow === undefined) return false;
    this.bytes -= flow.bytes;
    this.#remove(flow);
    return flow.takenBytes > 0;
  }

  clear(): void {
    this.bytes = 0;
    for (const flow of this.#flows.values()) this.#remove(flow);
  }

  /** Null if nothing waits. Without `maySplit`, every piece is a whole frame. */
  next(turnBytes: number, maySplit: boolean): Piece | null {
    while (this.bytes > 0) {
      const turns = this.#nextTurns();
      const flow = turns.values().next().value as Flow;
      const [frame] = flow.frames;
      if (frame === undefined && turns !== this.#fresh) this.#remove(flow);
      else if (frame === undefined) this.#endTurn(flow, turns);
      else {
        if (flow.credit <= 0) flow.credit += turnBytes;
        const piece = flow.credit > 0 ? this.#take(flow, frame, maySplit ? turnBytes : Infinity) : null;
        if (flow.credit <= 0) this.#endTurn(flow, turns);
        if (piece === null) continue;
        if (turns !== this.#fresh) this.#countShare(turns === this.#copies ? piece.bytes : -piece.bytes);
        if (this.bytes === 0) this.clear();
        return piece;
      }
    }
    return null;
  }

  #nextTurns(): Set<Flow> {
    if (this.#fresh.size > 0) return this.#fresh;
    return this.#live.size === 0 || (this.#copies.size > 0 && this.#copiesAhead <= 0) ? this.#copies : this.#live;
  }

  #countShare(bytes: number): void {
    this.#copiesAhead = this.#live.size > 0 && this.#copies.size > 0 ? this.#copiesAhead + bytes : 0;
  }

  #endTurn(flow: Flow, turns: Set<Flow>): void {
    turns.delete(flow);
    (flow.isCopy ? this.#copies : this.#live).add(flow);
  }

  #remove(flow: Flow): void {
    this.#flows.delete(flow.id);
    for (const turns of [this.#fresh, this.#live, this.#copies]) turns.delete(flow);
  }

  #take(flow: Flow, frame: QueuedFrame, partBytes: number): Piece {
    const from = flow.takenBytes;
    const isLast = frame.bytes - from <= PART_MAX * partBytes;
    const bytes = isLast ? frame.bytes - from : partBytes;
    flow.takenBytes = isLast ? 0 : from + bytes;
    flow.credit -= bytes;
    flow.bytes -= bytes;
    this.bytes -= bytes;
    if (isLast) {
      flow.frames.shift();
      flow.dataFrames -= Number(frame.hasData);
    }
    const buffers = bytes === frame.bytes ? frame.buffers : slice(frame.buffers, from, from + bytes);
    return { flow: flow.id, buffers, bytes, isFirst: from === 0, isLast, owner: isLast ? frame.owner : undefined };
  }
}
