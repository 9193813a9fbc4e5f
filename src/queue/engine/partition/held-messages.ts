/** Collects messages that outlive their read. A record is a view of a buffer, so it is copied out if that is much larger. */
import { allocKept, BATCH_HEADER_SIZE, keptCopy } from '../../../../storage/batch/index.ts';
import type { LogRecord } from '../../../../storage/batch/index.ts';
import { contentBytes } from '../message/index.ts';
import type { FoundMessage } from './message-batch.ts';

/** Estimated heap bytes of a message on its way, and of each header. */
export const MESSAGE_HEAP_BYTES = 512;
const HEADER_HEAP_BYTES = 128;

interface Held {
  record: LogRecord;
  batch: Uint8Array;
}

export class HeldMessages<Message extends Held> {
  readonly #keepsBatches: boolean;
  readonly #messages: Message[] = [];
  #bytes = 0;
  /** The last messages, which share their buffers and are still views. */
  #views: FoundMessage['batch'][] = [];
  #viewBytes = 0;

  /** @param keepsBatches a batch stays complete if all its messages are held; otherwise it may be cut to its header */
  constructor(keepsBatches = false) {
    this.#keepsBatches = keepsBatches;
  }

  get length(): number {
    return this.#messages.length;
  }

  /** The memory that the messages keep alive. Exact after `finish`. */
  get bytes(): number {
    return this.#bytes + this.#viewBytes;
  }

  /** `message` is changed later. */
  add(message: Message, { batch }: FoundMessage): void {
    const last = this.#views.at(-1);
    if (last !== undefined && last !== batch && last.body.buffer !== batch.body.buffer) this.#endViews();
    this.#messages.push(message);
    this.#views.push(batch);
    this.#viewBytes += contentBytes(message.record);
    this.#bytes += MESSAGE_HEAP_BYTES + HEADER_HEAP_BYTES * message.record.headers.length;
  }

  finish(): Message[] {
    this.#endViews();
    return this.#messages;
  }

  #endViews(): void {
    const [first] = this.#views;
    if (first === undefined) return;
    const { buffer } = first.body;
    const pinned = buffer.byteLength + (first.bytes.buffer === buffer ? 0 : first.bytes.buffer.byteLength);
    if (pinned <= 2 * this.#viewBytes + MESSAGE_HEAP_BYTES * this.#views.length) this.#bytes += pinned;
    else this.#copyViews();
    this.#views = [];
    this.#viewBytes = 0;
  }

  #copyViews(): void {
    const views = this.#views;
    const target = allocKept(this.#viewBytes);
    let at = 0;
    const own = (view: Uint8Array | null): Uint8Array | null => {
      if (view === null) return null;
      target.set(view, at);
      at += view.length;
      return target.subarray(at - view.length, at);
    };
    let batch: Uint8Array = target;
    for (const [index, message] of this.#messages.slice(-views.length).entries()) {
      const view = views[index];
      if (view !== undefined && view !== views[index - 1]) {
        const isKept = this.#keepsBatches && views[index + view.header.recordCount - 1] === view;
        batch = keptCopy(isKept ? view.bytes : view.bytes.subarray(0, BATCH_HEADER_SIZE));
        this.#bytes += batch.length;
      }
      const { record } = message;
      const headers = record.headers.map(({ key, value }) => ({ key, value: own(value) }));
      message.record = { ...record, key: own(record.key), value: own(record.value), headers };
      message.batch = batch;
    }
    this.#bytes += target.length;
  }
}
