/**
 * CreateTopics, DeleteTopics, CreatePartitions: wire to controller command and back. They are answered when this node
 * has applied the change too, so that a client that asks it next finds what it made.
 */
import { withRetentionInForce } from '../../../config/index.ts';
import { millis, nodeId } from '../../../../raft/index.ts';
import { kafkaErrorOf, noAnswer } from '../../../cluster/controller/index.ts';
import type {
  CommandPort,
  CreatedTopic,
  CreateTopics,
  ItemResult,
  NewTopic,
  TopicRef,
} from '../../../cluster/controller/index.ts';
import {
  describeTopicConfigs,
  growthWarning,
  KAFKA_CONFIG_SOURCE,
  QUEUE_MODE,
} from '../../../cluster/metadata/index.ts';
import type { MetadataImage, NodeValues } from '../../../cluster/metadata/index.ts';
import { API_TABLE, errorCode, ZERO_UUID } from '../../../kafka-wire/index.ts';
import type { CreateTopicsRequest } from '../../../kafka-wire/index.ts';
import type { Routing, RoutingService } from '../../../queue/routing/index.ts';
import { apiHandler, respond } from '../server/index.ts';
import type { ApiHandler } from '../server/index.ts';
import { RESERVED_TOPICS } from './broker-view.ts';

export interface TopicAdminOptions {
  readonly commands: CommandPort;
  /** Resolves true when `applied` holds for this node's image, false when `timeoutMs` is over. */
  readonly untilApplied: (applied: (image: MetadataImage) => boolean, timeoutMs: number) => Promise<boolean>;
  readonly image: () => MetadataImage;
  readonly values: NodeValues;
}

type CreateItem = CreateTopicsRequest['topics'][number];

const DEFAULT = -1;

interface Senseless {
  readonly code: number;
  readonly reason: string;
}

/** Ids of brokers as a client wrote them: negative ones exist nowhere, and are no node ids. */
function namesNoBroker(assignments: readonly { readonly brokerIds: readonly number[] }[]): Senseless | null {
  const wrong = assignments.flatMap(({ brokerIds }) => brokerIds).find((id) => id < 0);
  return wrong === undefined
    ? null
    : { code: errorCode('INVALID_REPLICA_ASSIGNMENT'), reason: `broker ${wrong} is not registered` };
}

/** Why an item cannot even be asked of the controller, or null. */
function senseless(item: CreateItem, twice: boolean): Senseless | null {
  const invalid = (reason: string): Senseless => ({ code: errorCode('INVALID_REQUEST'), reason });
  if (twice) return invalid('the topic is named twice in the request');
  if (RESERVED_TOPICS.has(item.name)) {
    return {
      code: errorCode('INVALID_TOPIC_EXCEPTION'),
      reason: `${item.name} is an internal topic and is created automatically`,
    };
  }
  const manual = item.assignments.length > 0;
  if (manual && (item.numPartitions !== DEFAULT || item.replicationFactor !== DEFAULT)) {
    return invalid('with assignments, partitions and replication factor must be -1');
  }
  const numbers = item.assignments.map(({ partitionIndex }) => partitionIndex).sort((a, b) => a - b);
  if (numbers.some((number, at) => number !== at)) return invalid('assignments must number the partitions 0, 1, 2 …');
  if (item.configs.some(({ value }) => value === null)) {
    return { code: errorCode('INVALID_CONFIG'), reason: 'a config has no value' };
  }
  return namesNoBroker(item.assignments);
}

function newTopic(item: CreateItem): NewTopic {
  const assignments = [...item.assignments]
    .sort((a, b) => a.partitionIndex - b.partitionIndex)
    .map(({ brokerIds }) => brokerIds.map(nodeId));
  return {
    name: item.name,
    partitions: item.numPartitions === DEFAULT ? null : item.numPartitions,
    replicationFactor: item.replicationFactor === DEFAULT ? null : item.replicationFactor,
    assignments: assignments.length > 0 ? assignments : null,
    configs: item.configs.map(({ name, value }) => ({ key: name, value: value ?? '' })),
    internal: false,
  };
}

function failedTopic(name: string, code: number, message: string | null): CreatedResponse {
  return { name, topicId: ZERO_UUID, errorCode: code, errorMessage: message, configs: null };
}

interface CreatedResponse {
  readonly name: string;
  readonly topicId: string;
  readonly errorCode: number;
  readonly errorMessage: string | null;
  readonly numPartitions?: number;
  readonly replicationFactor?: number;
  readonly configs: readonly CreatedConfig[] | null;
}

interface CreatedConfig {
  readonly name: string;
  readonly value: string | null;
  readonly readOnly: boolean;
  readonly configSource: number;
  readonly isSensitive: boolean;
}

/** What is in force for a topic that was made (or, only asked for, would be). */
function effectiveConfigs({ image, values }: TopicAdminOptions, created: CreatedTopic): readonly CreatedConfig[] {
  const configs = new Map(created.configs.map(({ key, value }) => [key, value]));
  return describeTopicConfigs(
    image(),
    { configs },
    created.replicationFactor,
    withRetentionInForce(image(), values),
  ).map(({ key, value, source, definition }) => ({
    name: key,
    value,
    readOnly: !definition.dynamic,
    configSource: KAFKA_CONFIG_SOURCE[source],
    isSensitive: false,
  }));
}

function createdResponse(
  options: TopicAdminOptions,
  name: string,
  result: ItemResult<CreatedTopic> | undefined,
): CreatedResponse {
  if (result?.kind !== 'done') {
    const { errorCode: code, errorMessage } = resultCode(result);
    return failedTopic(name, code, errorMessage);
  }
  const { topicId, partitions, replicationFactor } = result.value;
  const configs = effectiveConfigs(options, result.value);
  return { name, topicId, errorCode: 0, errorMessage: null, numPartitions: partitions, replicationFactor, configs };
}

async function withVirtualTopic(routing: Routing, queue: CreatedResponse): Promise<CreatedResponse> {
  const isNew = queue.errorCode === 0;
  if (!isNew && queue.errorCode !== errorCode('TOPIC_ALREADY_EXISTS')) return queue;
  const bound = await routing.bindVirtualTopic(queue.name, isNew);
  if (bound.kind === 'ok') return queue;
  const code = errorCode(bound.code === 'unavailable' ? 'REQUEST_TIMED_OUT' : 'POLICY_VIOLATION');
  return failedTopic(queue.name, code, bound.message);
}

const isQueue = ({ configs }: CreateItem): boolean =>
  configs.some(({ name, value }) => name === QUEUE_MODE && value?.trim() === 'queue');

export function createTopicsHandler(options: TopicAdminOptions, routing: RoutingService): ApiHandler {
  return apiHandler(API_TABLE.createTopics, async (request, context) => {
    const times = new Map<string, number>();
    for (const { name } of request.topics) times.set(name, (times.get(name) ?? 0) + 1);
    const checked = request.topics.map((item) => ({ item, wrong: senseless(item, times.get(item.name) !== 1) }));
    const sound = checked.filter(({ wrong }) => wrong === null).map(({ item }) => item);
    const command: CreateTopics = {
      kind: 'create-topics',
      topics: sound.map(newTopic),
      validateOnly: request.validateOnly,
    };
    const outcome = await options.commands.submit(command, millis(Math.max(0, request.timeoutMs)));
    let asked = 0;
    const topics = checked.map(({ item, wrong }) => {
      if (wrong !== null) return failedTopic(item.name, wrong.code, wrong.reason);
      const at = asked;
      asked += 1;
      if (outcome.kind === 'answer') return createdResponse(options, item.name, outcome.answer[at]);
      const { code, message } = noAnswer(outcome);
      return failedTopic(item.name, code, message);
    });
    if (!request.validateOnly) {
      const made = topics.filter((topic) => topic.errorCode === 0).map(({ topicId }) => topicId);
      await options.untilApplied((image) => made.every((id) => image.topicsById.has(id)), request.timeoutMs);
    }
    const queues = new Set(request.validateOnly ? [] : sound.filter(isQueue).map(({ name }) => name));
    if (queues.size === 0) return respond({ topics });
    const asCaller = routing.as(context.caller, 'CreateTopics', 'kafka');
    const bound = topics.map(async (topic) => (queues.has(topic.name) ? withVirtualTopic(asCaller, topic) : topic));
    return respond({ topics: await Promise.all(bound) });
  });
}

/** Null: both or neither are given. */
function refOf({ name, topicId }: { readonly name: string | null; readonly topicId: string }): TopicRef | null {
  if ((name === null) === (topicId === ZERO_UUID)) return null;
  return name === null ? { kind: 'id', id: topicId } : { kind: 'name', name };
}

export function deleteTopicsHandler(options: TopicAdminOptions): ApiHandler {
  return apiHandler(API_TABLE.deleteTopics, async (request, context) => {
    const topics =
      context.version < 6 ? request.topicNames.map((name) => ({ name, topicId: ZERO_UUID })) : request.topics;
    const refs = topics.map(refOf);
    const outcome = await options.commands.submit(
      { kind: 'delete-topics', topics: refs.filter((ref) => ref !== null) },
      millis(Math.max(0, request.timeoutMs)),
    );
    let asked = 0;
    const responses = topics.map(({ name, topicId }, place) => {
      const named = { name, topicId };
      if (refs[place] === null)
        return { ...named, errorCode: errorCode('INVALID_REQUEST'), errorMessage: 'give either a name or an id' };
      const at = asked;
      asked += 1;
      if (outcome.kind !== 'answer') {
        const { code, message } = noAnswer(outcome);
        return { ...named, errorCode: code, errorMessage: message };
      }
      const result = outcome.answer[at];
      if (result?.kind === 'done')
        return { name: result.value.name, topicId: result.value.topicId, errorCode: 0, errorMessage: null };
      const refusal = result?.refusal;
      return {
        ...named,
        errorCode: refusal === undefined ? -1 : kafkaErrorOf(refusal),
        errorMessage: refusal?.message ?? null,
      };
    });
    const gone = responses.filter((response) => response.errorCode === 0).map(({ topicId }) => topicId);
    await options.untilApplied((image) => gone.every((id) => !image.topicsById.has(id)), request.timeoutMs);
    return respond({
      responses: context.version < 6 ? responses.map((each) => ({ ...each, name: each.name ?? '' })) : responses,
    });
  });
}

export function createPartitionsHandler(options: TopicAdminOptions): ApiHandler {
  return apiHandler(API_TABLE.createPartitions, async (request) => {
    const checked = request.topics.map((item) => ({ item, wrong: namesNoBroker(item.assignments ?? []) }));
    const sound = checked.filter(({ wrong }) => wrong === null).map(({ item }) => item);
    const topics = sound.map(({ name, count, assignments }) => ({
      name,
      count,
      assignments: assignments === null ? null : assignments.map(({ brokerIds }) => brokerIds.map(nodeId)),
    }));
    const { validateOnly } = request;
    const outcome = await options.commands.submit(
      { kind: 'create-partitions', topics, validateOnly },
      millis(Math.max(0, request.timeoutMs)),
    );
    let asked = 0;
    const results = checked.map(({ item: { name }, wrong }) => {
      if (wrong !== null) return { name, errorCode: wrong.code, errorMessage: wrong.reason };
      const at = asked;
      asked += 1;
      // Kafka's clients ignore the message of a success. Flotilla's tools show it.
      if (outcome.kind === 'answer' && outcome.answer[at]?.kind === 'done')
        return {
          name,
          errorCode: 0,
          errorMessage: growthWarning(options.image(), options.image().topicsByName.get(name)),
        };
      if (outcome.kind === 'answer') return { name, ...resultCode(outcome.answer[at]) };
      const { code, message } = noAnswer(outcome);
      return { name, errorCode: code, errorMessage: message };
    });
    if (!validateOnly) {
      const grown = checked.filter((_, at) => results[at]?.errorCode === 0).map(({ item }) => item);
      const applied = (image: MetadataImage): boolean =>
        grown.every(({ name, count }) => (image.topicsByName.get(name)?.partitions.length ?? count) >= count);
      await options.untilApplied(applied, request.timeoutMs);
    }
    return respond({ results });
  });
}

/** Code and message of one item of an answer. */
export function resultCode(result: ItemResult<unknown> | undefined): {
  readonly errorCode: number;
  readonly errorMessage: string | null;
} {
  if (result === undefined)
    return { errorCode: errorCode('UNKNOWN_SERVER_ERROR'), errorMessage: 'the controller response omits this item' };
  if (result.kind === 'done') return { errorCode: 0, errorMessage: null };
  return { errorCode: kafkaErrorOf(result.refusal), errorMessage: result.refusal.message };
}
