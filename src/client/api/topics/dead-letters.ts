/**
 * Stores the messages that a group has given up on in its dead-letter queue, which is created when first needed.
 *
 * Only the broker may write the headers behind a job's `deadLetter`, so the origin and the error go into ordinary headers.
 */
import type { LogRecord, RecordHeader } from '../../../../storage/batch/index.ts';
import {
  CONSUMER_LETTER_PREFIX as PREFIX,
  DEAD_LETTER_CONFIGS,
  defaultDeadLetterTopic,
  errorSummary,
  HEADER_PREFIX,
  isAsserted,
  textHeader,
} from '../../../message/index.ts';
import { ClientError } from '../../client-error.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import { bytesOf } from '../../open-batches.ts';
import type { OutgoingRecord, Producer } from '../../producer.ts';
import { CommitCall } from '../../queue/commit-call.ts';
import { CommitSessions } from '../../queue/commit-sessions.ts';
import { applyConfigs, createIfMissing } from '../../queue/declare.ts';
import { describeError } from '../../queue/thrown-error.ts';
import { messageId, sendRecord } from '../message.ts';
import type { CallSource, Failure, PositionOwner } from './handler-call.ts';

/** The source topic may allow larger messages than a new queue does, and a letter is not compressed. */
const BYTES_MAX = 32 << 20;
const SIZE_CONFIG = { 'max.message.bytes': String(BYTES_MAX) };
const CONFIGS = { ...DEAD_LETTER_CONFIGS, 'queue.mode': 'queue', ...SIZE_CONFIG };

export interface DeadLetterPlan {
  readonly group: string;
  readonly maxAttempts: number;
  /** Null: each topic has its own. */
  readonly queue: string | null;
}

/** A queue would obey a delay, a TTL or a deduplication id, and hide what only the broker may write. */
function inert(header: RecordHeader): RecordHeader {
  const isSpecial = header.key.startsWith(HEADER_PREFIX) || header.key.startsWith(PREFIX) || isAsserted(header);
  return isSpecial ? { key: `original-${header.key}`, value: header.value } : header;
}

export class DeadLetters {
  readonly maxAttempts: number;
  readonly #plan: DeadLetterPlan;
  readonly #kafka: KafkaClient;
  readonly #producer: Producer;
  readonly #sessions: CommitSessions;

  constructor(plan: DeadLetterPlan, kafka: KafkaClient, producer: Producer) {
    this.maxAttempts = plan.maxAttempts;
    this.#plan = plan;
    this.#kafka = kafka;
    this.#producer = producer;
    this.#sessions = new CommitSessions(kafka.ports.random);
  }

  /** Resolves to null once the letter is stored. With `commit: 'transaction'`, the position has then moved with it. */
  async store(source: CallSource, record: LogRecord, attempts: number, { error }: Failure): Promise<Failure | null> {
    const { group, queue } = this.#plan;
    const name = queue ?? defaultDeadLetterTopic(source.topic, group);
    const origin = messageId({ ...source, offset: record.offset });
    const details = describeError(error);
    const fields = { origin, group, attempts, error: errorSummary(details), stack: details.stack ?? '' };
    const own = Object.entries(fields).map(([field, value]) => textHeader(PREFIX + field, value));
    const letter = {
      topic: name,
      key: record.key,
      value: record.value,
      headers: [...record.headers.map(inert), ...own],
    };
    try {
      await createIfMissing(this.#kafka, { name, partitions: 1, replicationFactor: null, configs: CONFIGS });
      const send = (): Promise<unknown> =>
        source.needsAck && typeof source.owner !== 'string'
          ? this.#commit(letter, source.owner, record.offset + 1)
          : sendRecord(this.#producer, letter);
      await send().catch(async (refusal: unknown) => {
        const isTooLarge = refusal instanceof ClientError && refusal.code === 'MESSAGE_TOO_LARGE';
        if (!isTooLarge || queue !== null || bytesOf({ ...record, ...letter }) >= BYTES_MAX) throw refusal;
        await this.#enlarge(name, refusal);
        return send();
      });
      return null;
    } catch (cause) {
      const reason = describeError(cause).message;
      return {
        error: new Error(`cannot move message ${origin} to the dead-letter queue ${name}: ${reason}`, { cause }),
      };
    }
  }

  /** A worker for the letters usually creates the queue first, with the default limit. */
  #enlarge(topic: string, refusal: ClientError): Promise<void> {
    return applyConfigs(this.#kafka, { topic }, SIZE_CONFIG).catch((cause: unknown) => {
      throw new Error(`${refusal.message}; cannot raise max.message.bytes: ${describeError(cause).message}`, { cause });
    });
  }

  async #commit(letter: OutgoingRecord, owner: PositionOwner, offset: number): Promise<void> {
    try {
      const request = { sends: [letter], acks: [], positions: [await owner.begin(offset)], topics: new Set<string>() };
      await new CommitCall(this.#kafka, this.#sessions, request).run();
    } catch (error) {
      owner.end(offset, { error });
      throw error;
    }
    owner.end(offset, null);
  }
}
