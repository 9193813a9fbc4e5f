/**
 * Writes a session's messages as transfer frames, within the client's incoming window. That window counts frames, so a message can
 * stop halfway. It is then finished before another one starts.
 */
import type { MemoryCharge } from '../../../server/index.ts';
import { COPY_BYTES_MAX } from '../codec/frame-writer.ts';
import { TRANSFER_OVERHEAD } from './codec/frames.ts';
import type { TransferHead } from './codec/frames.ts';
import type { Output } from './output.ts';

/** An encoded message. `head` may be scratch memory. */
export interface Payload {
  readonly head: Buffer;
  readonly body: Uint8Array;
  readonly tail: Uint8Array;
}

export interface Sender {
  readonly handle: number;
  pump(): void;
}

interface Unfinished {
  readonly sender: Sender;
  readonly transfer: TransferHead;
  readonly parts: Uint8Array[];
  readonly charged: number;
  left: number;
}

export const sizeOf = ({ head, body, tail }: Payload): number => head.length + body.length + tail.length;

export class Transfers {
  /** The id of the next frame. */
  nextOutgoingId = 0;
  readonly #output: Output;
  readonly #memory: MemoryCharge;
  readonly #channel: number;
  /** In the order of their turns. */
  readonly #waiting = new Set<Sender>();
  #nextDeliveryId = 0;
  #window: number;
  #unfinished: Unfinished | null = null;

  constructor(output: Output, memory: MemoryCharge, channel: number, window: number) {
    this.#output = output;
    this.#memory = memory;
    this.#channel = channel;
    this.#window = window;
  }

  /** The most messages that can start now. */
  get room(): number {
    return this.#unfinished === null ? this.#window : 0;
  }

  isSending(sender: Sender): boolean {
    return this.#unfinished?.sender === sender;
  }

  /** Calls its `pump` once, when the window opens further. */
  wait(sender: Sender): void {
    this.#waiting.add(sender);
  }

  /** Its link is detaching, which discards a message that is partly sent. */
  forget(sender: Sender): void {
    this.#waiting.delete(sender);
    if (this.#unfinished?.sender === sender) this.#end(this.#unfinished);
  }

  /** @param nextIncomingId null: the client has not seen the `begin` yet */
  setWindow(nextIncomingId: number | null, incomingWindow: number): void {
    const underWay = (this.nextOutgoingId - (nextIncomingId ?? 0)) >>> 0;
    this.#window = Math.max(0, incomingWindow - underWay);
  }

  /** Uses the window for what has waited. */
  resume(): void {
    const unfinished = this.#unfinished;
    if (unfinished !== null) this.#resume(unfinished);
    for (const sender of this.#waiting.size === 0 ? [] : [...this.#waiting]) {
      if (this.room === 0) break;
      this.#waiting.delete(sender);
      sender.pump();
    }
    // It may owe a flow, which needs no room.
    unfinished?.sender.pump();
  }

  /** Needs `room`. Returns the delivery id. */
  send(sender: Sender, isSettled: boolean, payload: Payload): number {
    const { head, body, tail } = payload;
    const { writer, frameBytesMax } = this.#output;
    const deliveryId = this.#nextDeliveryId;
    const transfer = { channel: this.#channel, handle: sender.handle, deliveryId, isSettled };
    const bytes = sizeOf(payload);
    this.#nextDeliveryId = (deliveryId + 1) >>> 0;
    if (bytes + TRANSFER_OVERHEAD <= frameBytesMax && head.length <= COPY_BYTES_MAX) {
      this.#begin(transfer, bytes, false);
      writer.bytes(head);
      writer.bytes(body);
      if (tail.length > 0) writer.bytes(tail);
    } else {
      this.#memory.force(bytes);
      this.#unfinished = { sender, transfer, parts: [Buffer.from(head), body, tail], charged: bytes, left: bytes };
      this.#resume(this.#unfinished);
    }
    return deliveryId;
  }

  #begin(transfer: TransferHead, bytes: number, more: boolean): void {
    this.#output.writer.transfer(transfer, bytes, more);
    this.#window -= 1;
    this.nextOutgoingId = (this.nextOutgoingId + 1) >>> 0;
  }

  #resume(unfinished: Unfinished): void {
    const { writer, frameBytesMax } = this.#output;
    const { parts } = unfinished;
    while (unfinished.left > 0 && this.#window > 0) {
      let bytes = Math.min(unfinished.left, frameBytesMax - TRANSFER_OVERHEAD);
      unfinished.left -= bytes;
      this.#begin(unfinished.transfer, bytes, unfinished.left > 0);
      for (const [index, part] of parts.entries()) {
        const taken = Math.min(bytes, part.length);
        writer.bytes(part.subarray(0, taken));
        parts[index] = part.subarray(taken);
        bytes -= taken;
      }
    }
    if (unfinished.left === 0) this.#end(unfinished);
  }

  #end({ charged }: Unfinished): void {
    this.#unfinished = null;
    this.#memory.remove(charged);
  }
}
