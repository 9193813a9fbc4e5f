/** Redrives dead letters, finds messages by key and reads their traces, with retries. Rejects with `ClientError`. */
import { API_TABLE } from '../../kafka-wire/index.ts';
import type { Decoded } from '../../kafka-wire/index.ts';
import { refuseUnlessOk } from '../client-error.ts';
import type { KafkaClient } from '../kafka-client.ts';
import type { MessagePosition } from './queue-admin.ts';
import { onQueueNode } from './queue-route.ts';

export type FoundMessage = Decoded<typeof API_TABLE.messageFind.schema.response>['messages'][number];
export type TraceEvent = Omit<Decoded<typeof API_TABLE.messageTrace.schema.response>['events'][number], 'dueAt'> & {
  readonly dueAt: number | null;
};

export interface RedriveStep {
  /** At most 1,000. */
  readonly max: number;
  readonly only?: readonly MessagePosition[] | undefined;
  /** A SQL-92 condition on headers. */
  readonly filter?: string | undefined;
  /** From the previous step. */
  readonly cursor?: string | null;
}

export interface RedriveProgress {
  readonly redriven: number;
  readonly skipped: number;
  /** Null at the end. */
  readonly cursor: string | null;
}

export class MessageAdmin {
  readonly #kafka: KafkaClient;
  #runId: string | null = null;
  #steps = 0;

  constructor(kafka: KafkaClient) {
    this.#kafka = kafka;
  }

  /** Use one object for the steps of a redrive, one after the other. A retry moves no message twice. */
  redrive(topic: string, { max, only, filter, cursor = null }: RedriveStep): Promise<RedriveProgress> {
    this.#runId ??= Buffer.from(this.#kafka.ports.random.bytes(9)).toString('base64url');
    const step = { runId: this.#runId, step: (this.#steps += 1) };
    const request = { topic, maxMessages: max, only: only ?? null, filter: filter ?? null, cursor, ...step };
    return onQueueNode(this.#kafka, topic, async (node) => {
      const response = await this.#kafka.on(node, API_TABLE.queueRedrive.schema, request);
      refuseUnlessOk(response.errorCode, `redrive ${topic}`, response.errorMessage);
      return { redriven: response.redriven, skipped: response.skipped, cursor: response.cursor };
    });
  }

  /** Newest first. */
  find(topic: string, key: Uint8Array, max: number): Promise<readonly FoundMessage[]> {
    return onQueueNode(this.#kafka, topic, async (node) => {
      const response = await this.#kafka.on(node, API_TABLE.messageFind.schema, { topic, key, maxMessages: max });
      refuseUnlessOk(response.errorCode, `find in ${topic}`, response.errorMessage);
      return response.messages;
    });
  }

  /** Oldest first. */
  trace(topic: string, { partition, offset }: MessagePosition): Promise<readonly TraceEvent[]> {
    return onQueueNode(this.#kafka, topic, async (node) => {
      const response = await this.#kafka.on(node, API_TABLE.messageTrace.schema, { topic, partition, offset });
      refuseUnlessOk(response.errorCode, `trace in ${topic}`, response.errorMessage);
      return response.events.map((event) => ({ ...event, dueAt: event.dueAt < 0 ? null : event.dueAt }));
    });
  }
}
