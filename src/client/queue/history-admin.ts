/** Reads, replays and erases the history of a queue or subscription, with retries. Rejects with `ClientError`. */
import { API_TABLE, MESSAGE_BATCH_MAX } from '../../kafka-wire/index.ts';
import type { Decoded } from '../../kafka-wire/index.ts';
import { refuseUnlessOk } from '../client-error.ts';
import type { KafkaClient } from '../kafka-client.ts';
import { QueueAdmin } from './queue-admin.ts';
import type { MessagePosition, OnProgress } from './queue-admin.ts';
import { queueOperation } from './queue-operation.ts';
import { sourceName } from './queue-requests.ts';
import type { QueueSource } from './queue-requests.ts';
import { onQueueNode } from './queue-route.ts';

export type HistoryEntry = Decoded<typeof API_TABLE.queueHistory.schema.response>['messages'][number] & {
  readonly topicId: string;
};

export interface HistoryRange {
  /** Finish times, both inclusive. */
  readonly from?: number | undefined;
  readonly to?: number | undefined;
  readonly causes?: readonly string[] | undefined;
}

export interface ReplayPlan extends HistoryRange {
  readonly only?: readonly MessagePosition[] | undefined;
  readonly again?: boolean | undefined;
  readonly dryRun?: boolean | undefined;
  /** Most messages of one step. */
  readonly step?: number | undefined;
}

/** Totals so far. */
export interface ReplayTotals {
  readonly replayed: number;
  readonly skipped: number;
  readonly historyMs: number;
}

/** The leader waits this long for the log start to move. */
const ERASE_WAIT_MS = 10_000;

export class HistoryAdmin {
  readonly #kafka: KafkaClient;
  readonly #source: QueueSource;
  readonly #named: { readonly topic: string; readonly group: string };

  constructor(kafka: KafkaClient, source: QueueSource) {
    this.#kafka = kafka;
    this.#source = source;
    this.#named = { topic: source.topic, group: source.group ?? '' };
  }

  /** Newest first. */
  async list({ from = -1, to = -1, causes = [] }: HistoryRange, max: number): Promise<readonly HistoryEntry[]> {
    const { schema } = API_TABLE.queueHistory;
    const messages: HistoryEntry[] = [];
    let cursor: string | null = null;
    do {
      const request = {
        ...this.#named,
        from,
        to,
        causes,
        maxMessages: Math.min(max - messages.length, MESSAGE_BATCH_MAX),
        cursor,
      };
      const page: Decoded<typeof schema.response> = await this.#call('read the history of', (node) =>
        this.#kafka.on(node, schema, request),
      );
      const { topicId } = page;
      messages.push(...page.messages.map((message) => ({ ...message, topicId })));
      ({ cursor } = page);
    } while (cursor !== null && messages.length < max);
    return messages;
  }

  /** Yields after each step. A retry replays no message twice. */
  async *replay(plan: ReplayPlan): AsyncGenerator<ReplayTotals> {
    const {
      from = -1,
      to = -1,
      causes = [],
      only = null,
      again = false,
      dryRun = false,
      step = MESSAGE_BATCH_MAX,
    } = plan;
    const { schema } = API_TABLE.queueReplay;
    let [replayed, skipped] = [0, 0];
    let cursor: string | null = null;
    do {
      const request = { ...this.#named, from, to, causes, only, again, dryRun, maxMessages: step, cursor };
      const progress: Decoded<typeof schema.response> = await this.#call('replay', (node) =>
        this.#kafka.on(node, schema, request),
      );
      replayed += progress.replayed;
      skipped += progress.skipped;
      ({ cursor } = progress);
      yield { replayed, skipped, historyMs: progress.historyMs };
    } while (cursor !== null);
  }

  /** Resolves to the number of purged messages. Purges nothing if the cluster cannot erase. */
  async purgeAndErase(onProgress?: OnProgress): Promise<number> {
    await this.#checkErasure();
    const purged = await new QueueAdmin(this.#kafka).purge(this.#source, onProgress);
    await this.#eraseInSteps();
    return purged;
  }

  /** Each step has its own timeout and retries. */
  async #eraseInSteps(): Promise<void> {
    const send = (cursor?: string): Promise<{ readonly cursor: string | null }> =>
      queueOperation(this.#kafka, 'eraseStep', this.#source, { cursor });
    let step = await send();
    while (step.cursor !== null) step = await send(step.cursor);
  }

  async #checkErasure(): Promise<void> {
    const { schema } = API_TABLE.queueEraseHistory;
    const timeoutMs = this.#kafka.requestTimeoutMs + ERASE_WAIT_MS;
    await this.#call('erase the history of', (node) =>
      this.#kafka.on(node, schema, { ...this.#named, validateOnly: true, beforePurge: true }, timeoutMs),
    );
  }

  #call<Response extends { readonly errorCode: number; readonly errorMessage: string | null }>(
    action: string,
    send: (node: number) => Promise<Response>,
  ): Promise<Response> {
    return onQueueNode(this.#kafka, this.#source.topic, async (node) => {
      const response = await send(node);
      refuseUnlessOk(response.errorCode, `${action} ${sourceName(this.#source)}`, response.errorMessage);
      return response;
    });
  }
}
