/** Writes topics batch by batch at given offsets, for a restore (docs/internals/import.md). Every call retries, and may be repeated. */
import { API_TABLE, errorCode, ZERO_UUID } from '../kafka-wire/index.ts';
import type { Encodable } from '../kafka-wire/index.ts';
import { ClientError, refusal, refuseUnlessOk } from './client-error.ts';
import type { KafkaClient } from './kafka-client.ts';

export interface NewImportedTopic {
  readonly name: string;
  readonly partitions: number;
  /** Default: the cluster's. */
  readonly replicationFactor?: number | undefined;
  readonly configs?: Readonly<Record<string, string>> | undefined;
  readonly internal?: boolean | undefined;
  /** Default: a new id. */
  readonly topicId?: string | undefined;
  /** The first term of every partition is above this one. */
  readonly termAbove?: number | undefined;
  /** These partitions get exactly these nodes, and keep them. */
  readonly pinned?: readonly { readonly partition: number; readonly replicas: readonly number[] }[] | undefined;
}

export interface ImportedPartition {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
}

export interface ImportedRun extends ImportedPartition {
  /** The source has nothing between this offset and the first batch. */
  readonly from: number;
  /** Whole batches in offset order. */
  readonly records?: Uint8Array | readonly Uint8Array[] | undefined;
  /** The source has nothing between the last batch and this offset. */
  readonly end?: number | undefined;
  readonly logStart?: number | undefined;
}

export interface ImportingTopic {
  readonly topic: string;
  readonly topicId: string;
  readonly partitions: number;
  readonly owner: { readonly kind: 'mirror' | 'restore'; readonly name: string };
}

type AppendRequest = Encodable<typeof API_TABLE.importAppend.schema.request>;

/** Longer than the node waits for the controller or for a commit. */
const TIMEOUT_MS = 35_000;
const DELETE_WAIT_MS = 15_000;
const THROTTLED_MS = 250;
/** One CreateTopics command is one batch of the metadata log. */
const PARTITIONS_PER_REQUEST = 1000;

const isThrottled = (error: unknown): boolean =>
  error instanceof ClientError && error.code === 'THROTTLING_QUOTA_EXCEEDED';

function inRequests(topics: readonly NewImportedTopic[]): readonly (readonly NewImportedTopic[])[] {
  const groups: NewImportedTopic[][] = [];
  let room = 0;
  for (const topic of topics) {
    if (groups.length === 0 || topic.partitions > room) {
      groups.push([]);
      room = PARTITIONS_PER_REQUEST;
    }
    groups.at(-1)?.push(topic);
    room -= topic.partitions;
  }
  return groups;
}

/** The read-only topics that the user may describe. Empty if the broker knows no imports. */
export async function importingTopics(client: KafkaClient): Promise<readonly ImportingTopic[]> {
  const api = API_TABLE.importList.schema;
  const response = await client.retry(async () => {
    const nodes = [...(await client.refresh([])).brokers.keys()];
    return client.firstOf(nodes, async (node) => {
      const link = await client.link(node);
      return link.version(api) === null ? null : link.request(api, {}, client.requestTimeoutMs);
    });
  });
  if (response === null) return [];
  refuseUnlessOk(response.errorCode, 'list read-only topics', response.errorMessage);
  return response.topics.map(({ name, topicId, partitions, ownerKind, ownerName }) => ({
    topic: name,
    topicId,
    partitions,
    owner: { kind: ownerKind === 'mirror' ? 'mirror' : 'restore', name: ownerName },
  }));
}

export class ImportAdmin {
  readonly #client: KafkaClient;
  readonly #restoreId: string;
  /** The newest unanswered request of each partition. */
  readonly #newest = new Map<string, Promise<number>>();

  constructor(client: KafkaClient, restoreId: string) {
    this.#client = client;
    this.#restoreId = restoreId;
  }

  /** Resolves to the topics' ids, also of those that this restore has created before. */
  async create(topics: readonly NewImportedTopic[]): Promise<readonly string[]> {
    const ids: string[] = [];
    for (const group of inRequests(topics)) ids.push(...(await this.#client.retry(() => this.#create(group))));
    return ids;
  }

  /**
   * Resolves to the log end once the run is committed; a run without records only asks for it. Runs of one partition may overlap in
   * time if they are started in offset order. When one fails, so do those behind it.
   */
  append({ topic, topicId, partition, from, records, end = 0, logStart = 0 }: ImportedRun): Promise<number> {
    return this.#send(topic, {
      restoreId: this.#restoreId,
      topicId,
      partition,
      from,
      end,
      logStart,
      records: records ?? null,
    });
  }

  /** After the last run is committed: commits the open transactions of these producers of the source, and aborts the others. */
  endPartition(
    end: ImportedPartition & { readonly commit: readonly number[]; readonly logStart: number },
  ): Promise<number> {
    const { topic, ...fields } = end;
    return this.#send(topic, { ...fields, restoreId: this.#restoreId, records: null });
  }

  /**
   * Makes all topics of the restore writable at once. Resolves to their names, unless an earlier attempt had succeeded.
   * Rejects with RESOURCE_NOT_FOUND if one of `topicIds` was deleted first.
   */
  finish(topicIds: readonly string[]): Promise<readonly string[]> {
    // A new run cannot continue a finished restore, so one lost response must not end this one.
    const timeoutMs = TIMEOUT_MS + this.#client.callTimeoutMs;
    return this.#client.retry(async () => {
      const response = await this.#client.any(
        API_TABLE.importFinish.schema,
        { restoreId: this.#restoreId, topicIds },
        TIMEOUT_MS,
      );
      this.#check(response, `finish restore ${this.#restoreId}`);
      return response.topics;
    }, timeoutMs);
  }

  /** By id, so that a repeat cannot hit a later topic of the same name. */
  delete(topicIds: readonly string[]): Promise<void> {
    const request = {
      topics: topicIds.map((topicId) => ({ name: null, topicId })),
      topicNames: [],
      timeoutMs: DELETE_WAIT_MS,
    };
    return this.#client.retry(async () => {
      const { responses } = await this.#client.any(API_TABLE.deleteTopics.schema, request, TIMEOUT_MS);
      for (const each of responses)
        if (each.errorCode !== errorCode('UNKNOWN_TOPIC_ID'))
          this.#check(each, `delete the topics of restore ${this.#restoreId}`);
    });
  }

  async #create(wanted: readonly NewImportedTopic[]): Promise<readonly string[]> {
    const topics = wanted.map((topic) => ({
      name: topic.name,
      topicId: topic.topicId ?? ZERO_UUID,
      partitions: topic.partitions,
      replicationFactor: topic.replicationFactor ?? -1,
      configs: Object.entries(topic.configs ?? {}).map(([key, value]) => ({ key, value })),
      internal: topic.internal ?? false,
      termAbove: topic.termAbove ?? 0,
      pinned: topic.pinned ?? [],
    }));
    const response = await this.#client.any(
      API_TABLE.importCreate.schema,
      { restoreId: this.#restoreId, topics },
      TIMEOUT_MS,
    );
    this.#check(response, 'create topics');
    if (response.topics.length !== topics.length)
      throw new ClientError('protocol', 'the ImportCreate response omits topics');
    for (const topic of response.topics) this.#check(topic, `create topic ${topic.name}`);
    return response.topics.map(({ topicId }) => topicId);
  }

  #check(status: { readonly errorCode: number; readonly errorMessage: string | null }, what: string): void {
    if (status.errorCode === errorCode('NOT_CONTROLLER')) this.#client.askOthers();
    refuseUnlessOk(status.errorCode, what, status.errorMessage);
  }

  #send(topic: string, request: AppendRequest): Promise<number> {
    const key = `${request.topicId}:${request.partition}`;
    const sent = this.#sendAfter(this.#newest.get(key), topic, request);
    const forget = (): void => {
      if (this.#newest.get(key) === sent) this.#newest.delete(key);
    };
    this.#newest.set(key, sent);
    sent.then(forget, forget);
    return sent;
  }

  /** The first attempt does not wait for `previous`. A retry does, because the leader refuses a run that would leave a hole. */
  async #sendAfter(previous: Promise<number> | undefined, topic: string, request: AppendRequest): Promise<number> {
    const client = this.#client;
    if (client.leaderOf(topic, request.partition) !== null) {
      try {
        return await this.#attempt(topic, request);
      } catch (error) {
        if (!(error instanceof ClientError) || !(error.retriable || error.code === 'OUT_OF_ORDER_SEQUENCE_NUMBER'))
          throw error;
      }
    }
    await previous;
    const attempt = async (): Promise<number> => {
      await client.refresh([topic]);
      return this.#attempt(topic, request);
    };
    // The leader of a tiered topic throttles for as long as its uploads are making room, which the timeout does not limit.
    for (;;) {
      try {
        return await client.retry(attempt, client.callTimeoutMs, isThrottled);
      } catch (error) {
        if (!isThrottled(error)) throw error;
        await client.sleep(THROTTLED_MS);
      }
    }
  }

  async #attempt(topic: string, request: AppendRequest): Promise<number> {
    const what = `import into ${topic}-${request.partition}`;
    const known = this.#client.leaderOf(topic, request.partition);
    if (known === null) throw refusal(errorCode('LEADER_NOT_AVAILABLE'), what);
    const response = await this.#client.on(known.leader, API_TABLE.importAppend.schema, request, TIMEOUT_MS);
    refuseUnlessOk(response.errorCode, what, response.errorMessage);
    return response.logEnd;
  }
}
