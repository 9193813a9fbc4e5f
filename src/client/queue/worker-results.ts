/**
 * Decides what a worker reports about its jobs.
 *
 * A handler's value leaves the process only while the queue keeps results, which each response from a node tells. The first
 * `result()` turns that on, and its job may finish before the worker hears of it. So the worker remembers the small values of its
 * last jobs, and then acknowledges those jobs again with their results.
 */
import { findLoss, JsonCopy } from '../api/json-loss.ts';
import type { Receipt } from './queue-requests.ts';
import type { Settler } from './settler.ts';

const RECENT_JOBS = 1024;
const RECENT_MS = 10_000;
/** A remembered value has about this many bytes at most, counting {@link FIELD_BYTES} for each field. */
const RECENT_BYTES = 8192;
const FIELD_BYTES = 64;
/** A small buffer may be a view of Node's pool, but not of more. In Node 26 that is 64 KiB and some padding. */
const POOL_BYTES = 65 << 10;
/** Partition, offset, token and time. */
const FIELDS = 4;
const UNFIT = Symbol('unfit');

/**
 * Subtracts the size of a value from `room`. It stops below 0, so a huge or circular value costs no more than a small one.
 * An instance of a class fits only `withInstances`, and only if its fields are all of its JSON form.
 */
function roomAfter(value: unknown, room: number, withInstances: boolean): number {
  if (typeof value === 'string') return room - value.length;
  if (typeof value === 'function') return -1;
  if (typeof value !== 'object' || value === null) return room;
  if (ArrayBuffer.isView(value)) return value.buffer.byteLength > POOL_BYTES ? -1 : room - value.byteLength;
  let left = room;
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length && left >= 0; at += 1)
      left = roomAfter(value[at], left - FIELD_BYTES, withInstances);
    return left;
  }
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype !== null && Object.getPrototypeOf(prototype) !== null) {
    const tag = Object.prototype.toString.call(value);
    if (tag === '[object Date]') return room;
    if (!withInstances || tag !== '[object Object]' || 'toJSON' in value) return -1;
  }
  for (const key in value) {
    const field = Object.getOwnPropertyDescriptor(value, key);
    left =
      left < FIELD_BYTES || field?.get !== undefined ? -1 : roomAfter(field?.value, left - FIELD_BYTES, withInstances);
    if (left < 0) break;
  }
  return left;
}

/** The value or a copy, or {@link UNFIT}. An instance is copied, because its private fields may hold a socket or much memory. */
function remembered(value: unknown): unknown {
  try {
    if (roomAfter(value instanceof JsonCopy ? value.value : value, RECENT_BYTES, false) >= 0) return value;
    return roomAfter(value, RECENT_BYTES, true) >= 0 ? new JsonCopy(JSON.stringify(value), findLoss(value)) : UNFIT;
  } catch {
    return UNFIT;
  }
}

export class WorkerResults {
  readonly #settler: Settler;
  readonly #now: () => number;
  readonly #encode: (value: unknown) => Uint8Array;
  /** A ring. Receipts are copied, because they hold on to their messages. */
  readonly #receipts = new Float64Array(RECENT_JOBS * FIELDS);
  readonly #values: unknown[] = [];
  #next = 0;
  #areKept = false;

  constructor(settler: Settler, now: () => number, encode: (value: unknown) => Uint8Array) {
    this.#settler = settler;
    this.#now = now;
    this.#encode = encode;
  }

  /** Undefined while the queue keeps no results. Those of children are always kept. */
  report({ partition, offset, token }: Receipt, value: unknown, isChild = false): Uint8Array | undefined {
    if (this.#areKept || isChild) return this.#encode(value);
    const kept = remembered(value);
    if (kept === UNFIT) return undefined;
    const at = this.#next * FIELDS;
    this.#receipts[at] = partition;
    this.#receipts[at + 1] = offset;
    this.#receipts[at + 2] = token;
    this.#receipts[at + 3] = this.#now();
    this.#values[this.#next] = kept;
    this.#next = (this.#next + 1) % RECENT_JOBS;
    return undefined;
  }

  setKept(areKept: boolean): void {
    this.#areKept = areKept;
    if (this.#values.length === 0) return;
    const latest = this.#receipts[((this.#next + RECENT_JOBS - 1) % RECENT_JOBS) * FIELDS + 3] ?? 0;
    if (!areKept && this.#now() - latest < RECENT_MS) return;
    this.#next = 0;
    for (const [index, value] of this.#values.splice(0).entries()) {
      const [partition = 0, offset = 0, token = 0, time = 0] = this.#receipts.subarray(
        index * FIELDS,
        (index + 1) * FIELDS,
      );
      // If this fails, the caller of `result()` learns that the result was not kept.
      if (this.#now() - time < RECENT_MS)
        this.#settler.push({
          receipt: { partition, offset, token },
          action: 'ack',
          report: this.#encode(value),
          done: () => undefined,
        });
    }
  }
}
