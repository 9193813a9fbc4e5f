/**
 * Encodes what an application sends or reports, and tells it of anything that does not arrive.
 *
 * A send of which nothing would arrive is refused. Every other loss is a warning, since the part may not matter to the program,
 * and a job that has done its work must not run again because of its result.
 */
import { keptCopy } from '../../../storage/batch/index.ts';
import { droppedReport, encodeReport, truncated } from '../../message/index.ts';
import type { Clock } from '../../platform/ports/index.ts';
import { describeError } from '../queue/thrown-error.ts';
import { invalid } from './arguments.ts';
import { findLoss } from './json-loss.ts';
import type { Loss } from './json-loss.ts';

/** Within this time, a warning is not repeated, and at most `WARNINGS_MAX` are given. */
const QUIET_MS = 60_000;
const WARNINGS_MAX = 100;
const PATH_BYTES = 200;
const LONE_SURROGATE = /\p{Surrogate}/u;

function bytesOf(value: unknown): Uint8Array | null {
  if (value instanceof Uint8Array) return value;
  if (ArrayBuffer.isView(value)) return new Uint8Array(value.buffer, value.byteOffset, value.byteLength);
  // Not `instanceof`: under Jest, a buffer may come from another realm.
  const type = (value as { readonly [Symbol.toStringTag]?: string } | null | undefined)?.[Symbol.toStringTag];
  return type === 'ArrayBuffer' || type === 'SharedArrayBuffer' ? new Uint8Array(value as ArrayBuffer) : null;
}

function describeLoss(field: string, { path, type, isTotal }: Loss): string {
  if (isTotal) return `${field} is a ${type}, which would be stored as {}; pass bytes, a string or a JSON value`;
  const place = truncated(field + path, PATH_BYTES).replaceAll(/\p{Cc}/gu, ' ');
  return `JSON drops the content of ${place} (${type}); convert it to a JSON value`;
}

export class ValueEncoder {
  readonly #clock: Clock;
  readonly #onWarning: (message: string) => void;
  readonly #warned = new Set<string>();
  #quietUntil = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, onWarning: (message: string) => void) {
    this.#clock = clock;
    this.#onWarning = onWarning;
  }

  /** Copies bytes, because the caller may reuse its buffer before they are sent. */
  message(topic: string, value: unknown): Uint8Array | null {
    if (value === null) return null;
    if (typeof value === 'string') {
      const encoded = keptCopy(value);
      if (encoded.length !== value.length && LONE_SURROGATE.test(value))
        this.#warn(topic, 'value has a lone surrogate, which UTF-8 replaces with U+FFFD; send bytes instead');
      return encoded;
    }
    const bytes = bytesOf(value);
    if (bytes !== null) return keptCopy(bytes);
    const json = JSON.stringify(value) as string | undefined;
    if (json === undefined) throw invalid('value', 'bytes, a string, null or a JSON value', value);
    const loss = findLoss(value);
    if (loss?.isTotal === true) throw new TypeError(describeLoss('value', loss));
    if (loss !== null) this.#warn(topic, describeLoss('value', loss));
    return keptCopy(json);
  }

  /** Throws if the value has no JSON form or exceeds its limit. */
  report(topic: string, field: 'result' | 'progress' | 'state', value: unknown): Uint8Array {
    const bytes = bytesOf(value);
    const report = encodeReport(field, bytes ?? value);
    const loss = bytes === null ? findLoss(value) : null;
    if (loss?.isTotal === true && field === 'state') throw new TypeError(describeLoss(field, loss));
    if (loss?.isTotal === true) return this.#drop(topic, field, describeLoss(field, loss));
    if (loss !== null) this.#warn(topic, describeLoss(field, loss));
    return report;
  }

  /** What a handler has returned. If it cannot be stored, the caller of `result()` gets the reason instead. */
  returned(topic: string, value: unknown): Uint8Array {
    try {
      return this.report(topic, 'result', value);
    } catch (error) {
      return this.#drop(topic, 'result', describeError(error).message);
    }
  }

  #drop(topic: string, field: string, reason: string): Uint8Array {
    this.#warn(topic, `the ${field} of a job was dropped: ${reason.replaceAll(/[\s\p{Cc}]+/gu, ' ')}`);
    return droppedReport(reason);
  }

  #warn(topic: string, problem: string): void {
    const now = this.#clock.now();
    if (now >= this.#quietUntil) {
      this.#warned.clear();
      this.#quietUntil = now + QUIET_MS;
    }
    // Sizes and numeric keys differ from value to value.
    const key = `${topic} ${problem.replaceAll(/\d+/g, '')}`;
    if (this.#warned.has(key) || this.#warned.size >= WARNINGS_MAX) return;
    this.#warned.add(key);
    this.#onWarning(`${topic}: ${problem}`);
  }
}
