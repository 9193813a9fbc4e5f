/**
 * Metadata: brokers, controller, topics and their partitions, as applied on this node. Any node answers.
 *
 * Topics that are asked for by name and do not exist are created where both client and cluster allow it; the answer is
 * 3 meanwhile and clients ask again, as with Kafka. However often a topic is asked for, it is told once.
 */
import type { NodeId } from '../../../../raft/index.ts';
import { inSlicesIfLong, mapRows, Scheduler } from '../../../../storage/index.ts';
import type { Steps } from '../../../../storage/index.ts';
import { brokersOn, invalidTopicName, isOfflineReplica, RESTORED_FROM } from '../../../cluster/metadata/index.ts';
import type { MetadataImage, Partition, Topic } from '../../../cluster/metadata/index.ts';
import { ADMISSION } from '../../../cluster/serving/index.ts';
import { apiHandler, respond } from '../server/index.ts';
import type { ApiHandler, HandlerResult, RequestContext } from '../server/index.ts';
import { API_TABLE, CLUSTER_OPERATIONS, errorCode, TOPIC_OPERATIONS, ZERO_UUID } from '../../../kafka-wire/index.ts';
import type { MetadataRequest, MetadataResponse } from '../../../kafka-wire/index.ts';
import type { ReadPartition } from '../../../server/index.ts';
import { RESERVED_TOPICS } from './broker-view.ts';
import type { BrokerView } from './broker-view.ts';

/** Topics that one request may bring into being; the rest is created when the client asks again. */
const CREATED_AT_ONCE = 1000;
const TOPICS_PER_STEP = 16;
/** The last version of kafkajs, whose admin client gives up on a response that lists no broker. */
const IMPATIENT_VERSION = 6;
const START_WAIT_MS = 10_000;

type TopicResponse = MetadataResponse['topics'][number];
type PartitionResponse = TopicResponse['partitions'][number];

export interface MetadataOptions {
  /** Kafka: auto.create.topics.enable. */
  readonly autoCreateTopics: () => boolean;
  /** Begins to create topics; their names are valid. Returns those for which an earlier attempt found no memory. */
  readonly createTopics: (names: readonly string[]) => ReadonlySet<string>;
  readonly controller: () => NodeId | null;
  readonly untilApplied: (applied: (image: MetadataImage) => boolean, timeoutMs: number) => Promise<boolean>;
}

const listsBroker = ({ brokers }: MetadataImage): boolean => [...brokers.values()].some(({ fenced }) => !fenced);

/** Clients send admin requests to this node, so it must be listed. Every node passes them on to the real controller. */
function listedController(live: readonly number[], controller: NodeId | null, self: NodeId): number {
  return [controller, self].find((node) => node !== null && live.includes(node)) ?? live[0] ?? -1;
}

function partitionResponse(record: Partition, live: readonly number[], version: number): PartitionResponse {
  const offline = record.replicas.filter((node) => !live.includes(node) || isOfflineReplica(record, node));
  const { leader } = record;
  const available = leader !== null && live.includes(leader);
  // Version 0 also complains of offline replicas; newer clients read the list instead.
  const replicaMissing = version === 0 && offline.length > 0;
  const failing = replicaMissing ? errorCode('REPLICA_NOT_AVAILABLE') : 0;
  return {
    errorCode: available ? failing : errorCode('LEADER_NOT_AVAILABLE'),
    partitionIndex: record.index,
    leaderId: available ? leader : -1,
    leaderEpoch: record.leaderTerm,
    replicaNodes: record.replicas,
    isrNodes: record.isr,
    offlineReplicas: offline,
  };
}

function* topicResponse(topic: Topic, live: readonly number[], version: number): Steps<TopicResponse> {
  const partitions = yield* mapRows(topic.partitions, (record) => partitionResponse(record, live, version));
  return { errorCode: 0, name: topic.name, topicId: topic.id, isInternal: topic.internal, partitions };
}

function leaderless({ name = null, partitions }: TopicResponse): readonly ReadPartition[] {
  return partitions.flatMap(({ leaderId, partitionIndex: index }) =>
    leaderId < 0 ? { name, topicId: null, index } : [],
  );
}

/**
 * On a partition error, kafkajs discards the response and asks the same node again. Without one it drops this node, which is not
 * among the brokers. The leader -1 still tells every client to refresh.
 */
function withoutPartitionErrors(topic: TopicResponse): TopicResponse {
  return { ...topic, partitions: topic.partitions.map((partition) => ({ ...partition, errorCode: 0 })) };
}

function withOperations(topic: TopicResponse): TopicResponse {
  return topic.errorCode === 0 ? { ...topic, topicAuthorizedOperations: TOPIC_OPERATIONS } : topic;
}

/** `name` null: asked by id; the answer could not say so before version 12. */
function missing(name: string | null, topicId: string, code: number, version: number): TopicResponse {
  return { errorCode: code, name: name ?? (version < 12 ? '' : null), topicId, isInternal: false, partitions: [] };
}

/** A topic to describe, or the error for one. */
type Found = Topic | TopicResponse;

function withRefusals(found: readonly Found[], lacksMemory: (name: string) => boolean): Found[] {
  return found.map((each) =>
    'errorCode' in each && lacksMemory(each.name ?? '') ? { ...each, errorCode: errorCode('POLICY_VIOLATION') } : each,
  );
}

function* describe(found: readonly Found[], live: readonly number[], version: number): Steps<TopicResponse[]> {
  const responses: TopicResponse[] = [];
  for (const each of found) {
    responses.push('errorCode' in each ? each : yield* topicResponse(each, live, version));
    if (responses.length % TOPICS_PER_STEP === 0) yield;
  }
  return responses;
}

export function metadataHandler(broker: BrokerView, options: MetadataOptions): ApiHandler {
  function* topicsOf(request: MetadataRequest, context: RequestContext, image: MetadataImage): Steps<Found[]> {
    const { version, access } = context;
    const all = request.topics === null || (version === 0 && request.topics.length === 0);
    const lookedUp: string[] = [];
    if (context.work !== undefined) context.work.lookedUp = all ? 'all' : lookedUp;
    if (all)
      return yield* mapRows(image.topicsByName.values(), (topic) =>
        access?.allows('describe', 'topic', topic.name) === false ? undefined : topic,
      );
    const { staleness } = broker.serving;
    const creates = request.allowAutoTopicCreation && options.autoCreateTopics() && staleness?.isIncomplete !== true;
    const denied = errorCode('TOPIC_AUTHORIZATION_FAILED');
    const wanted = new Set<string>();
    const asked = new Map((request.topics ?? []).map((topic) => [`${topic.topicId} ${topic.name ?? ''}`, topic]));
    const responses = yield* mapRows(asked.values(), ({ name, topicId }): Found => {
      const byId = name === null || (topicId !== ZERO_UUID && name === '');
      const topic = byId ? image.topicsById.get(topicId) : image.topicsByName.get(name);
      const known = byId ? topic?.name : name;
      if (known !== undefined && access?.denies('describe', 'topic', known) === true)
        return byId ? missing(null, topicId, denied, version) : missing(name, ZERO_UUID, denied, version);
      if (topic !== undefined) {
        lookedUp.push(topic.id);
        return topic;
      }
      // A node that is cut off does not learn of new topics.
      context.work?.refuse();
      if (byId) return missing(null, topicId, errorCode('UNKNOWN_TOPIC_ID'), version);
      if (invalidTopicName(name) !== null)
        return missing(name, ZERO_UUID, errorCode('INVALID_TOPIC_EXCEPTION'), version);
      // Clients give up after a denial, and the topic may exist.
      if (creates && access?.deniesTopicCreation(name) === true)
        return missing(name, ZERO_UUID, staleness === null ? denied : errorCode('LEADER_NOT_AVAILABLE'), version);
      if (!RESERVED_TOPICS.has(name)) wanted.add(name);
      return missing(name, ZERO_UUID, errorCode('UNKNOWN_TOPIC_OR_PARTITION'), version);
    });
    if (!creates || wanted.size === 0) return responses;
    const refused = options.createTopics([...wanted].slice(0, CREATED_AT_ONCE));
    return withRefusals(responses, (name) => wanted.has(name) && refused.has(name));
  }
  function* responseTo(request: MetadataRequest, context: RequestContext): Steps<HandlerResult<MetadataResponse>> {
    const image = broker.image();
    const [controller, hidesSelf] = [options.controller(), !broker.serving.admission.advertisesSelf];
    const brokers = brokersOn(image, context.listener?.name)
      .filter(({ node, fenced }) => !fenced && !(node === broker.self && hidesSelf))
      .map(({ node, kafka, rack }) => ({ nodeId: node, host: kafka.host, port: kafka.port, rack }));
    const live = brokers.map(({ nodeId }) => nodeId);
    const known = yield* describe(yield* topicsOf(request, context, image), live, context.version);
    const topics = hidesSelf && brokers.length > 0 ? known.map(withoutPartitionErrors) : known;
    // The client will ask again, and this node may never learn of the new leaders.
    if (hidesSelf && context.work !== undefined) context.work.reads = topics.flatMap(leaderless);
    return respond({
      brokers,
      clusterId: image.clusterId,
      controllerId: listedController(live, controller, broker.self),
      topics: request.includeTopicAuthorizedOperations ? topics.map(withOperations) : topics,
      errorCode: 0,
      restoredFrom: request.includeRestoredFrom ? (image.clusterConfigs.get(RESTORED_FROM) ?? '') : '',
      ...(request.includeClusterAuthorizedOperations && { clusterAuthorizedOperations: CLUSTER_OPERATIONS }),
    });
  }
  return apiHandler(API_TABLE.metadata, (request, context) => {
    // kafkajs would reconnect to this node, unless the connection closes during a request.
    if (context.work?.isMisled === true)
      return { kind: 'close', reason: 'this node and the leader have no controller' };
    const [{ admission }, budget] = [broker.serving, Scheduler.of(broker.clock).current];
    const isStarting = admission === ADMISSION.starting || admission === ADMISSION['catching-up'];
    if (!isStarting || context.version > IMPATIENT_VERSION || listsBroker(broker.image()))
      return inSlicesIfLong(budget, responseTo(request, context));
    return options
      .untilApplied(listsBroker, START_WAIT_MS)
      .then(() => inSlicesIfLong(budget, responseTo(request, context)));
  });
}
