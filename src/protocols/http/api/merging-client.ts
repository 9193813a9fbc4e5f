/**
 * A Kafka client for an endpoint that reads many groups or topics, each by itself. It merges the lookups of one turn into one request
 * for each node. The protocol has an error code for each item, so every lookup still gets its own result.
 */
import { byTopic, KafkaClient, partitionName, TurnBatches } from '../../../client/index.ts';
import { API_TABLE } from '../../../kafka-wire/index.ts';
import type { ApiSchema, Decoded, Encodable } from '../../../kafka-wire/index.ts';

/** Bounds the size of a response. */
export const MERGED_MAX = 32;

interface Merge<Request, Response> {
  /** Requests are merged if this is equal, as JSON. Null: it goes alone. */
  common(request: Request): unknown;
  merge(first: Request, all: readonly Request[]): Request;
  partFor(request: Request, response: Response): Response;
}

interface Lookup {
  readonly key: string;
  readonly rule: Merge<unknown, unknown>;
  readonly request: unknown;
  readonly send: (request: unknown) => Promise<unknown>;
}

const rule = <Api extends ApiSchema>(
  api: Api,
  merge: Merge<Encodable<Api['request']>, Decoded<Api['response']>>,
): readonly [number, Merge<unknown, unknown>] => [api.key, merge];

const RULES = new Map([
  rule(API_TABLE.metadata.schema, {
    common: (request) =>
      request.topics?.length === 1 && request.allowAutoTopicCreation === false ? { ...request, topics: [] } : null,
    merge(first, all) {
      const names = new Set(all.flatMap(({ topics }) => topics ?? []).map(({ name }) => name));
      return { ...first, topics: [...names].map((name) => ({ name })) };
    },
    partFor: ({ topics }, response) => ({
      ...response,
      topics: response.topics.filter(({ name }) => name === topics?.[0]?.name),
    }),
  }),
  rule(API_TABLE.findCoordinator.schema, {
    common: ({ keyType }) => [keyType],
    merge: (first, all) => ({ ...first, coordinatorKeys: all.flatMap((each) => each.coordinatorKeys ?? []) }),
    partFor: ({ coordinatorKeys = [] }, response) => ({
      ...response,
      coordinators: response.coordinators.filter(({ key }) => coordinatorKeys.includes(key)),
    }),
  }),
  rule(API_TABLE.describeGroups.schema, {
    common: (request) => ({ ...request, groups: [] }),
    merge: (first, all) => ({ ...first, groups: all.flatMap((each) => each.groups) }),
    partFor: ({ groups }, response) => ({
      ...response,
      groups: response.groups.filter(({ groupId }) => groups.includes(groupId)),
    }),
  }),
  rule(API_TABLE.offsetFetch.schema, {
    common: (request) => (request.groups?.every(({ topics }) => topics === null) ? { ...request, groups: [] } : null),
    merge: (first, all) => ({ ...first, groups: all.flatMap((each) => each.groups ?? []) }),
    partFor: ({ groups = [] }, response) => ({
      ...response,
      groups: response.groups.filter(({ groupId }) => groups.some((each) => each.groupId === groupId)),
    }),
  }),
  rule(API_TABLE.listOffsets.schema, {
    // A search by time can be slow, and would delay the others.
    common(request) {
      const times = new Set(request.topics.flatMap(({ partitions }) => partitions.map(({ timestamp }) => timestamp)));
      return times.size === 1 && (times.has(-1) || times.has(-2)) ? { ...request, topics: [...times] } : null;
    },
    // A node refuses a partition that is named twice.
    merge(first, all) {
      const named = all
        .flatMap(({ topics }) => topics)
        .flatMap(({ name, partitions }) =>
          partitions.map((row) => ({ topic: name, partition: row.partitionIndex, row })),
        );
      const unique = new Map(named.map((each) => [partitionName(each), each]));
      return { ...first, topics: byTopic([...unique.values()], ({ row }) => row) };
    },
    partFor({ topics }, response) {
      const names = new Set(topics.map(({ name }) => name));
      return { ...response, topics: response.topics.filter(({ name }) => names.has(name)) };
    },
  }),
]);

export class MergingClient extends KafkaClient {
  readonly #lookups = new TurnBatches<Lookup, unknown>(this, {
    keyOf: ({ key }) => key,
    itemsMax: MERGED_MAX,
    async send(lookups) {
      const [first, requests] = [lookups[0], lookups.map(({ request }) => request)];
      const response = await first.send(first.rule.merge(first.request, requests));
      return requests.map((request) => first.rule.partFor(request, response));
    },
  });

  override on<Api extends ApiSchema>(
    node: number,
    api: Api,
    body: Encodable<Api['request']>,
    ...options: [timeoutMs?: number, kind?: string]
  ): Promise<Decoded<Api['response']>> {
    return this.#merged([node, options], api, body, (request) => super.on(node, api, request, ...options));
  }

  override any<Api extends ApiSchema>(
    api: Api,
    body: Encodable<Api['request']>,
    ...options: [timeoutMs?: number, avoid?: Parameters<KafkaClient['any']>[3]]
  ): Promise<Decoded<Api['response']>> {
    return this.#merged(['any', options], api, body, (request) => super.any(api, request, ...options));
  }

  #merged<Request, Response>(
    route: unknown,
    api: ApiSchema,
    request: Request,
    send: (request: Request) => Promise<Response>,
  ): Promise<Response> {
    const found = RULES.get(api.key);
    const common = found?.common(request) ?? null;
    if (found === undefined || common === null) return send(request);
    const key = JSON.stringify([route, api.key, common]);
    return this.#lookups.add({ key, rule: found, request, send: send as Lookup['send'] }) as Promise<Response>;
  }
}
