/** The object that the callback of `atomically` fills. A call that throws fails the transaction, also if the callback catches it. */
import { QUEUE_LIMITS } from '../../kafka-wire/index.ts';
import type { OutgoingRecord } from '../producer.ts';
import { checkOptions, invalid } from './arguments.ts';
import type { AtomicTransaction } from './atomic-types.ts';
import { ATTEMPT } from './attempt.ts';
import { ConsumedMessage } from './topics/handler-call.ts';
import type { PositionAck } from './topics/handler-call.ts';
import { HeldMessage } from './jobs/held-message.ts';
import type { Enlistment } from './jobs/held-message.ts';
import { topicRecord } from './message.ts';
import { queueRecord } from './jobs/queue-handles.ts';
import type { QueueContext } from './jobs/queue-handles.ts';
import type { Sender, SendOptions } from './jobs/queue-types.ts';
import type { Message, ProduceOptions } from './topics/topic-types.ts';

/** Well below the default `socket.request.max.bytes`, at which a node would close the connection. */
const BYTES_MAX = 32 << 20;
const OWN_JOB = 'a job or message that this client has received';
const IN_THREAD =
  'tx.ack cannot take a job of a worker thread or of another client: pass work() a function, not a module';

export function sizeOf({ key, value, headers = [] }: OutgoingRecord): number {
  const headerBytes = headers.reduce((sum, each) => sum + Buffer.byteLength(each.key) + (each.value?.length ?? 0), 0);
  return (key?.length ?? 0) + (value?.length ?? 0) + headerBytes;
}

export interface DraftSend {
  record: OutgoingRecord;
  readonly isQueue: boolean;
}

export interface DraftContent {
  readonly sends: DraftSend[];
  readonly acks: Enlistment[];
  readonly positions: Set<PositionAck>;
  /** What its calls have thrown. */
  readonly errors: unknown[];
  isOpen: boolean;
}

export class AtomicDraft implements AtomicTransaction {
  readonly #context: QueueContext;
  readonly #content: DraftContent;
  #bytes = 0;

  constructor(context: QueueContext, content: DraftContent) {
    this.#context = context;
    this.#content = content;
  }

  send<Data>(queue: Sender<Data>, value: Data, options: SendOptions = {}): void {
    this.#add(() => {
      const { senders } = this.#context;
      if (!senders.has(queue)) throw invalid('queue', 'a queue or fanout of this client', queue);
      this.#addSend(queueRecord(queue.name, value, options, this.#context), true);
    });
  }

  produce(topic: string, value: unknown, options: ProduceOptions = {}): void {
    this.#add(() => {
      const record = topicRecord(topic, value, options, this.#context.values);
      if ((record.compression ?? 'none') !== 'none')
        throw new TypeError("tx.produce cannot compress; set the topic's compression.type instead");
      this.#addSend(record, false);
    });
  }

  ack(job: Message, options: { readonly result?: unknown } = {}): void {
    this.#add(() => {
      const { acks } = this.#content;
      checkOptions('ack', options, ['result']);
      if (job instanceof ConsumedMessage) return this.#addPosition(job, options.result);
      if (!(job instanceof HeldMessage) && ATTEMPT in Object(job)) throw new TypeError(IN_THREAD);
      if (!(job instanceof HeldMessage) || !job.belongsTo(this.#context)) throw invalid('job', OWN_JOB, job);
      if (acks.length === QUEUE_LIMITS.messages)
        throw new RangeError(`a transaction has at most ${QUEUE_LIMITS.messages} acks`);
      acks.push(
        job.enlist(
          options.result === undefined ? undefined : this.#context.values.report(job.topic, 'result', options.result),
        ),
      );
    });
  }

  #addPosition(message: ConsumedMessage, result: unknown): void {
    const { positions } = this.#content;
    ConsumedMessage.enlist(message, this.#context, positions);
    if (result !== undefined) throw new TypeError("tx.ack stores a result only for a job, not for a topic's message");
    if (positions.size > QUEUE_LIMITS.positions)
      throw new RangeError(`a transaction acknowledges messages of at most ${QUEUE_LIMITS.positions} partitions`);
  }

  #addSend(record: OutgoingRecord, isQueue: boolean): void {
    const { sends } = this.#content;
    this.#bytes += sizeOf(record);
    if (sends.length === QUEUE_LIMITS.messages || this.#bytes > BYTES_MAX)
      throw new RangeError(`a transaction sends at most ${QUEUE_LIMITS.messages} messages and ${BYTES_MAX} bytes`);
    sends.push({ record, isQueue });
  }

  #add(step: () => void): void {
    if (!this.#content.isOpen) throw new TypeError('the transaction has ended: await your work inside its callback');
    try {
      step();
    } catch (error) {
      this.#content.errors.push(error);
      throw error;
    }
  }
}
