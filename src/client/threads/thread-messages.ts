/** What a worker exchanges with `thread-script.ts`. Values travel as JSON, so `toJSON` has the same effect as without threads. */
import { JsonCopy } from '../api/json-loss.ts';
import type { Loss } from '../api/json-loss.ts';
import { unknownAttemptLimit } from '../api/jobs/attempt-limit.ts';
import type { AttemptLimit } from '../api/jobs/attempt-limit.ts';
import type { HeldMessage } from '../api/jobs/held-message.ts';
import type { QueueMessage } from '../api/jobs/queue-types.ts';

export const JOB_METHODS = ['ack', 'retry', 'postpone', 'reject', 'bury', 'renew', 'progress'] as const;
/** The script has code of its own for the last two. */
export type JobMethod = (typeof JOB_METHODS)[number] | 'waitFor' | 'children';

/** A new member of `QueueMessage` does not compile until it is copied or listed as a method. */
type JobFields = Omit<
  QueueMessage,
  JobMethod | 'text' | 'json' | 'signal' | 'lockLost' | 'value' | 'rawKey' | keyof AttemptLimit
> &
  Readonly<Record<'value' | 'rawKey', Uint8Array | null>> & {
    readonly limit: AttemptLimit | { readonly error: ErrorFields };
  };

type ErrorFields = Readonly<Record<string, unknown>>;

/** Stand-ins for the values that `JSON.stringify` turns into `undefined`. */
const FORMLESS = {
  function: (): void => undefined,
  symbol: Symbol('value'),
  object: { toJSON: (): void => undefined },
};

export type Packed =
  | { readonly kind: 'plain'; readonly value: unknown }
  | { readonly kind: 'json'; readonly text: string; readonly loss: Loss | null }
  | { readonly kind: 'formless'; readonly type: keyof typeof FORMLESS }
  | { readonly kind: 'invalid'; readonly reason: string }
  | { readonly kind: 'list'; readonly items: readonly Packed[] }
  | { readonly kind: 'options'; readonly entries: readonly (readonly [string, Packed])[] }
  | {
      readonly kind: 'error';
      readonly fields: ErrorFields;
      readonly cause?: Packed;
      readonly errors?: readonly Packed[];
    };

export interface JobCall {
  readonly kind: 'call';
  readonly run: number;
  readonly id: number;
  readonly method: JobMethod;
  readonly argument: Packed;
}

export type FromThread =
  | { readonly kind: 'ready' }
  /** The handler has read `job.signal`. */
  | { readonly kind: 'signal'; readonly run: number }
  | JobCall
  | { readonly kind: 'returned'; readonly value: Packed; readonly unawaited: readonly number[] }
  /** Code of this run is ending the thread. */
  | { readonly kind: 'exiting'; readonly run: number }
  | { readonly kind: 'threw'; readonly value: Packed; readonly isAbort: boolean };

export type ToThread =
  | { readonly kind: 'run'; readonly run: number; readonly fields: JobFields }
  | { readonly kind: 'abort'; readonly run: number; readonly reason: ErrorFields }
  | { readonly kind: 'reply'; readonly id: number; readonly value: unknown }
  /** `isRefused`: outside a thread, the call would have thrown. */
  | { readonly kind: 'reply'; readonly id: number; readonly error: ErrorFields; readonly isRefused: boolean }
  | { readonly kind: 'exit' };

/** Cloning a view would copy the whole response that it is part of. */
const copy = (bytes: Uint8Array | null): Uint8Array | null => bytes && new Uint8Array(bytes);

export function jobFields(job: HeldMessage): JobFields {
  const { id, topic, partition, offset, timestamp, key, headers, attempts, priority, tag, deadLetter, schedule } = job;
  const rawHeaders = job.rawHeaders.map((header) => ({ key: header.key, value: copy(header.value) }));
  const bytes = { value: copy(job.value), rawKey: copy(job.rawKey), rawHeaders };
  return {
    id,
    identity: job.identity,
    topic,
    topicId: job.topicId,
    partition,
    offset,
    timestamp,
    key,
    headers,
    attempts,
    priority,
    tag,
    deadLetter,
    schedule,
    jobId: job.jobId,
    stage: job.stage,
    state: job.state instanceof Uint8Array ? copy(job.state) : job.state,
    limit: job.attemptLimit ?? { error: errorFields(unknownAttemptLimit()) },
    ...bytes,
  };
}

/** Of an error of the client. Cloning it would drop its name and fields. */
export function errorFields(error: unknown): ErrorFields {
  const { name, message, stack, kind, code, outcome } = error as ErrorFields;
  return { name, message, stack, kind, code, ...(outcome !== undefined && { outcome }) };
}

export function unpack(packed: Packed): unknown {
  switch (packed.kind) {
    case 'plain':
      return packed.value;
    case 'json': {
      const parsed = new JsonCopy(packed.text, packed.loss);
      // An object stays an object, also if its JSON is a string.
      return parsed.loss === null && parsed.value instanceof Object ? parsed.value : parsed;
    }
    case 'formless':
      return FORMLESS[packed.type];
    case 'invalid':
      // It fails where the original would have: when it is encoded.
      return {
        toJSON: (): never => {
          throw new TypeError(packed.reason);
        },
      };
    case 'list':
      return packed.items.map(unpack);
    case 'options':
      return Object.fromEntries(packed.entries.map(([key, value]) => [key, unpack(value)]));
    case 'error': {
      const {
        fields: { name = 'Error', ...fields },
        cause,
        errors,
      } = packed;
      const error = new Error('', cause && { cause: unpack(cause) });
      Object.defineProperty(error, 'name', { value: name, writable: true, configurable: true });
      return Object.assign(error, { stack: undefined }, fields, errors && { errors: errors.map(unpack) });
    }
  }
}
