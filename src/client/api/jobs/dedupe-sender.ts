/** Sends messages that have a deduplication id, and asks for their verdicts: one request for those that were confirmed together. */
import { API_TABLE, QUEUE_LIMITS } from '../../../kafka-wire/index.ts';
import type { Decoded } from '../../../kafka-wire/index.ts';
import { HEADER_LIMITS, HEADERS, headerText } from '../../../message/index.ts';
import { keptCopy } from '../../../../storage/batch/index.ts';
import type { RecordHeader } from '../../../../storage/batch/index.ts';
import { ClientError, refuseUnlessOk } from '../../client-error.ts';
import { Deadlines } from '../../deadlines.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import type { OutgoingRecord, Producer } from '../../producer.ts';
import { onQueueNode } from '../../queue/queue-route.ts';
import { invalid, text } from '../arguments.ts';
import type { DedupeOptions } from './dedupe-types.ts';
import { findJob } from './job-ids.ts';
import { getJob } from './job-results.ts';
import { messageId } from '../message.ts';
import type { MessagePlace } from '../message.ts';
import type { JobState } from './result-types.ts';
import type { Sent } from '../topics/topic-types.ts';

/** The broker waits this long for a verdict. */
const VERDICT_WAIT_MS = 5000;
/** An id of this many characters is within the limit, whatever they are. */
const SHORT_ID = Math.floor(HEADER_LIMITS.keyBytes / 3);
const LONE_SURROGATE = /\p{Surrogate}/u;
const HOLDS_ID: readonly JobState[] = ['ready', 'delayed', 'acquired', 'buried', 'waiting'];

type Verdicts = Decoded<typeof API_TABLE.queueDuplicates.schema.response>;

interface Stored {
  readonly offset: number;
  readonly resolve: (sent: Sent) => void;
  readonly reject: (error: unknown) => void;
}

/** Messages of one partition, by rising offset. */
interface Question {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  end: number;
  readonly messages: Stored[];
}

/** The headers of a message that has only a key and a short id. That is the usual case, and needs no parser. Otherwise null. */
export function onlyIdHeaders(options: DedupeOptions): RecordHeader[] | null {
  if (options.dedupeId === undefined) return null;
  const id = text('dedupeId', options.dedupeId);
  // UTF-8 has one replacement for all lone surrogates, so different ids would become one.
  if (LONE_SURROGATE.test(id)) throw invalid('dedupeId', 'well-formed text', id);
  for (const name in options) if (name !== 'dedupeId' && name !== 'key') return null;
  return id.length > SHORT_ID ? null : [{ key: HEADERS.dedupeId, value: keptCopy(id) }];
}

const forgotten = (topic: string, partition: number): Sent => ({ id: null, topic, partition, offset: null });

function sent(topic: string, partition: number, offset: number, duplicate: boolean): Sent {
  return { id: messageId({ topic, partition, offset }), topic, partition, offset, duplicate };
}

/** Not `refused`, which would say that the message is not stored. */
function withoutVerdict(cause: ClientError): ClientError {
  const what = 'the message is stored, but it is not known whether it is a duplicate';
  return new ClientError('timeout', `${what}: ${cause.message}`, { cause });
}

/** The unfinished job that has this id. Null also if the cluster does not tell, as to a user who may only write. */
export async function jobHolding(kafka: KafkaClient, topic: string, jobId: string): Promise<MessagePlace | null> {
  try {
    const place = await findJob(kafka, topic, jobId);
    const job = place && (await getJob(kafka, { topic }, place));
    return job && HOLDS_ID.includes(job.state) ? place : null;
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    return null;
  }
}

export class DedupeSender {
  readonly #kafka: KafkaClient;
  readonly #producer: Producer;
  readonly #deadlines: Deadlines;
  readonly #asking = new Set<Promise<void>>();
  /** Its own connections, because a question may wait. */
  #fork: KafkaClient | null = null;
  #open: Question | null = null;

  constructor(kafka: KafkaClient, producer: Producer) {
    this.#kafka = kafka;
    this.#producer = producer;
    this.#deadlines = new Deadlines(kafka.ports.clock, kafka.strictTimeoutMs);
  }

  send(record: OutgoingRecord): Promise<Sent> {
    return new Promise((resolved, rejected) => {
      let isStored = false;
      let refusal: ClientError | null = null;
      // Until it is stored, the producer has the same deadline and a better error.
      const pending = this.#deadlines.start(() => {
        if (isStored) reject(withoutVerdict(this.#kafka.timeoutError()));
        else if (refusal !== null) reject(refusal);
        else this.#deadlines.end(pending);
      });
      const resolve = (result: Sent): void => {
        this.#deadlines.end(pending);
        resolved(result);
      };
      const reject = (error: unknown): void => {
        this.#deadlines.end(pending);
        rejected(error);
      };
      this.#producer.push(record, (result) => {
        if (result instanceof ClientError) {
          const jobId = result.code === 'POLICY_VIOLATION' ? headerText(record.headers ?? [], HEADERS.jobId) : null;
          if (jobId === null) return reject(result);
          refusal = result;
          return this.#track(this.#duplicateOf(record.topic, jobId, result).then(resolve, reject));
        }
        const { topic, partition, offset } = result;
        isStored = true;
        if (offset === null) resolve(forgotten(topic, partition));
        else this.#questionFor(topic, partition, offset).messages.push({ offset, resolve, reject });
      });
    });
  }

  /** Resolves once every message that the producer has confirmed has its verdict. */
  async flush(): Promise<void> {
    await Promise.all(this.#asking);
  }

  #questionFor(topic: string, partition: number, offset: number): Question {
    const open = this.#open;
    const isSame = open?.topic === topic && open.partition === partition;
    if (isSame && offset >= open.end && offset - open.offset < QUEUE_LIMITS.messages) {
      open.end = offset + 1;
      return open;
    }
    const question: Question = { topic, partition, offset, end: offset + 1, messages: [] };
    this.#open = question;
    this.#track(Promise.resolve().then(() => this.#ask(question)));
    return question;
  }

  #track(work: Promise<void>): void {
    const asking: Promise<void> = work.then(() => void this.#asking.delete(asking));
    this.#asking.add(asking);
  }

  /** A full queue refuses a message before it looks at the id. That refusal stands unless a job is found that holds the id. */
  async #duplicateOf(topic: string, jobId: string, refusal: ClientError): Promise<Sent> {
    const place = await jobHolding((this.#fork ??= this.#kafka.fork()), topic, jobId);
    if (place === null) throw refusal;
    return sent(topic, place.partition, place.offset, true);
  }

  #ask(question: Question): Promise<void> {
    if (this.#open === question) this.#open = null;
    const { topic, partition, offset, end, messages } = question;
    const kafka = (this.#fork ??= this.#kafka.fork());
    const { moves } = kafka;
    const request = async (node: number): Promise<Verdicts> => {
      if (kafka.moves !== moves) throw new ClientError('refused', 'the client has moved to another cluster');
      const body = { topic, partition, offset, count: end - offset };
      const timeoutMs = VERDICT_WAIT_MS + kafka.requestTimeoutMs;
      const response = await kafka.on(node, API_TABLE.queueDuplicates.schema, body, timeoutMs);
      refuseUnlessOk(response.errorCode, `deduplicate in ${topic}`, response.errorMessage);
      return response;
    };
    return onQueueNode(kafka, topic, request).then(
      (verdicts) => this.#resolve(question, verdicts),
      (cause: unknown) => {
        const error = cause instanceof ClientError ? withoutVerdict(cause) : cause;
        for (const { reject } of messages) reject(error);
      },
    );
  }

  #resolve({ topic, partition, messages }: Question, { knownFrom, duplicates }: Verdicts): void {
    const firsts = new Map(duplicates.map((duplicate) => [duplicate.offset, duplicate]));
    for (const { offset, resolve } of messages) {
      const first = firsts.get(offset);
      if (first !== undefined) resolve(sent(topic, first.firstPartition, first.firstOffset, true));
      else resolve(offset < knownFrom ? forgotten(topic, partition) : sent(topic, partition, offset, false));
    }
  }
}
