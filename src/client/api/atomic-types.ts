/** The public types of `flotilla/client` for `atomically`. */
import type { QueueMessage, Sender, SendOptions } from './jobs/queue-types.ts';
import type { Message, ProduceOptions } from './topics/topic-types.ts';

/** Collects what `atomically` commits. Its calls check their arguments at once, and send nothing. */
export interface AtomicTransaction {
  /** `queue` is a queue or fanout of the same client. */
  send<Data>(queue: Sender<Data>, value: Data, options?: SendOptions): void;
  /** Creates the topic if it is missing. Kafka consumers need `read_committed` to skip aborted messages. */
  produce(topic: string, value: unknown, options?: Omit<ProduceOptions, 'compression'>): void;
  /** If the transaction fails, the job stays locked. Its worker then retries it, unless the handler settles it. */
  ack<Result>(job: QueueMessage<unknown, Result>, options?: { readonly result?: Result | undefined }): void;
  /**
   * Commits the position of a `consume` group behind this message. If the transaction fails, the message is handled again.
   * It fails if the consumer has lost the partition, or if it would skip a message: see the `commit` option of `consume`.
   */
  ack(message: Message): void;
}
