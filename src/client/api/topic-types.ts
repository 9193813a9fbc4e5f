/** The public types of `flotilla/client` for plain topics, and those that queues share with them. */

/** Milliseconds, or text such as `'500ms'`, `'90s'`, `'10m'`, `'1h30m'` or `'7d'`. */
export type Duration = number | string;

export type MessageHeaders = Readonly<Record<string, string | Uint8Array>>;

export interface Message {
  /** `topic:partition:offset`. The same for every delivery of this message. */
  readonly id: string;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  /** Milliseconds since 1970. */
  readonly timestamp: number;
  /** Decoded as UTF-8. */
  readonly key: string | null;
  readonly rawKey: Buffer | null;
  readonly value: Buffer | null;
  /** Decoded as UTF-8. Of a repeated header, the last value. */
  readonly headers: Readonly<Record<string, string>>;
  readonly rawHeaders: readonly { readonly key: string; readonly value: Uint8Array | null }[];
  text(): string;
  json<T = unknown>(): T;
}

/** May return a promise. A throw or a rejection means that the message was not processed. */
export type Handler<M extends Message = Message> = (message: M) => unknown;

/** Receives errors that are retried. `message` is set if a handler threw. */
export type ErrorListener = (error: unknown, message?: Message & { readonly attempts?: number }) => void;

export interface TopicOptions {
  readonly partitions?: number;
  readonly replicationFactor?: number;
  /** Topic configs, such as `{ 'retention.ms': 86400000 }`. */
  readonly config?: Readonly<Record<string, string | number | boolean>>;
}

export interface ProduceOptions {
  /** Messages with the same key go to the same partition. */
  readonly key?: string | Uint8Array | null;
  readonly headers?: MessageHeaders;
  readonly partition?: number;
  readonly timestamp?: Date | number;
}

/** Where a confirmed message is stored. */
export interface Sent {
  /** Null, as is `offset`, if a retry was recognised as a duplicate whose position the broker no longer remembers. */
  readonly id: string | null;
  readonly topic: string;
  readonly partition: number;
  readonly offset: number | null;
  /** Only with a `dedupeId` or `jobId`. True: it was dropped, and the other fields are those of the first message with that id. */
  readonly duplicate?: boolean;
}

export interface ConsumeOptions {
  /** The members of a group share the partitions and commit their offsets. Without a group, every consumer gets every message. */
  readonly group?: string;
  /** Where to start without a committed offset. Default: `'earliest'` in a group, otherwise `'latest'`. */
  readonly from?: 'earliest' | 'latest' | Date;
  readonly onError?: ErrorListener;
}

export interface StopOptions {
  /** How long to wait for running handlers. Default: 30 seconds. */
  readonly timeout?: Duration;
}

/** A running consumer or worker. */
export interface Runner {
  /** Resolves once stopped. Rejects if an error that cannot be retried stopped it, such as a denied permission. */
  readonly done: Promise<void>;
  /** Takes no more messages, waits for running handlers and records their results. */
  stop(options?: StopOptions): Promise<void>;
}
