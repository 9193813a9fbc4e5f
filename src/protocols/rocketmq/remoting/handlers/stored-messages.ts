/** The requests that name stored messages: view by id, query by key, and sending a failed message back for a retry. */
import { isTraced } from '../../../../cluster/metadata/index.ts';
import type { Topic } from '../../../../cluster/metadata/index.ts';
import { HEADER_PREFIX, HEADERS } from '../../../../message/index.ts';
import type { KeySearch } from '../../../../queue/rocketmq/pull/index.ts';
import { ok, payloadBytes, queueError } from '../../../../queue/service/index.ts';
import type { Result, StoredMessage } from '../../../../queue/service/index.ts';
import { fromRecord, PROPERTY, toRecord } from '../../message.ts';
import type { RocketMessage, RocketRecord } from '../../message.ts';
import { deadLetterTopicOf, groupOfTopic, isCreatedOnUse, nameOf, retryTopicOf, topicOf } from '../../names.ts';
import { delayOfLevel } from '../../delay.ts';
import type { Broker } from '../broker.ts';
import type { Client, Handler } from '../client.ts';
import { RESPONSE, SUCCESS } from '../codes.ts';
import { messageIds, topicNumberOf, unpackLocation } from '../message-id.ts';
import { RECONSUME_TIMES_DEFAULT } from './send.ts';

const FOUND_MAX = 64;
const FOUND_BYTES_MAX = 4 << 20;
const MESSAGE_BYTES = 1 << 20;
const SEARCHED_BYTES_MAX = 512 << 20;
const FIRST_RETRY_LEVEL = 3;
/** The other delivery headers of a message are used up. */
const COPIED: readonly string[] = [HEADERS.tag, HEADERS.orderKey, HEADERS.keys];

interface Located {
  readonly name: string;
  readonly topic: Topic;
  readonly record: StoredMessage;
}

/** @param hints the topics that the request suggests */
async function locate(
  broker: Broker,
  client: Client,
  packed: bigint,
  hints: readonly string[],
): Promise<Result<Located>> {
  const { topicNumber, partition, offset } = unpackLocation(packed);
  const { topicsByName } = broker.node.image();
  const isMeant = (topic: Topic): boolean => topicNumberOf(topic) === topicNumber && !topic.internal;
  const hinted = hints.flatMap((name) => topicsByName.get(topicOf(name)) ?? []).find(isMeant);
  const [candidate, other] = hinted === undefined ? [...topicsByName.values()].filter(isMeant) : [hinted];
  const missing = queueError('conflict', `no message is stored at offset ${packed}`);
  const name = candidate === undefined ? null : nameOf(candidate.name);
  if (name === null) return missing;
  if (other !== undefined)
    return queueError('conflict', `offset ${packed} is ambiguous: query by topic and message id`);
  const topic = client.topics.findLog(name);
  // The request does not name the topic, so the refusal must not either.
  if (topic.kind === 'error') return queueError(topic.code, `cannot read the topic of the message at offset ${packed}`);
  const record = await broker.logs.message({ topicId: topic.value.id, partition }, offset);
  if (record.kind === 'error') return record.code === 'not-found' ? missing : record;
  return record.value === null ? missing : ok({ name, topic: topic.value, record: record.value });
}

function encode({ encoder, storeHost }: Broker, name: string, topic: Topic, records: readonly StoredMessage[]): Buffer {
  const placed = records.map((record) => ({ ...record, message: fromRecord(record) }));
  return encoder.encode({ topic: name, topicNumber: topicNumberOf(topic), storeHost }, placed);
}

export const viewMessage: Handler = async (broker, client, request) => {
  const packed = request.long('offset');
  const found =
    request.fault ??
    (await broker.turns.run(client, MESSAGE_BYTES, () => locate(broker, client, packed, [request.text('topic', '')])));
  if (found.kind === 'error') return found;
  return { ...SUCCESS, body: encode(broker, found.value.name, found.value.topic, [found.value.record]) };
};

/** From the index of a topic with `queue.trace=true`, which has keys but no ids. Otherwise from the log. */
async function findByKey(
  broker: Broker,
  client: Client,
  topic: Topic,
  search: KeySearch,
): Promise<Result<StoredMessage[]>> {
  if (isTraced(topic) && !search.isId) {
    const found = await client.operations.run(
      'find',
      { topic: topic.name },
      { key: Buffer.from(search.key), max: 1000 },
    );
    if (found.kind === 'error') return found;
    const inRange = found.value.filter(({ timestamp }) => timestamp >= search.begin && timestamp <= search.end);
    return ok(inRange.flatMap(({ message }) => message ?? []));
  }
  let newest: StoredMessage[] = [];
  for (const { topicId, index } of topic.partitions) {
    const found = await broker.logs.search({ topicId, partition: index }, search);
    if (found.kind === 'error') return found;
    newest = keepNewest([...newest, ...found.value], search.max);
  }
  return ok(newest);
}

function keepNewest(records: readonly StoredMessage[], max: number): StoredMessage[] {
  let room = FOUND_BYTES_MAX;
  return [...records]
    .sort((left, right) => right.timestamp - left.timestamp || right.offset - left.offset)
    .filter((record, index) => ((room -= payloadBytes(record)) >= 0 || index === 0) && index < max);
}

export const queryMessage: Handler = async (broker, client, request) => {
  const [name, key] = [request.text('topic'), request.text('key')];
  const [begin, end] = [request.integer('beginTimestamp'), request.integer('endTimestamp')];
  const max = Math.max(1, Math.min(request.integer('maxNum'), FOUND_MAX));
  const isId = request.text('_UNIQUE_KEY_QUERY', '') === 'true' || request.text('indexType', '') === 'U';
  const topic = request.fault ?? client.topics.findLog(name);
  const fields = {
    indexLastUpdateTimestamp: String(Math.floor(broker.clock.wallNow())),
    indexLastUpdatePhyoffset: '0',
  };
  const nothing = { code: RESPONSE.queryNotFound, remark: 'no message has this key', fields };
  if (topic.kind === 'error') return topic.code === 'not-found' && isCreatedOnUse(name) ? nothing : topic;
  const searchedBytesMax = SEARCHED_BYTES_MAX / topic.value.partitions.length;
  const search = { key, isId, begin, end, max, searchedBytesMax, foundBytesMax: FOUND_BYTES_MAX };
  const found = await broker.turns.run(client, FOUND_BYTES_MAX, () => findByKey(broker, client, topic.value, search));
  if (found.kind === 'error') return found;
  if (found.value.length === 0) return nothing;
  return { ...SUCCESS, fields, body: encode(broker, name, topic.value, keepNewest(found.value, max).reverse()) };
};

/** Only a group's own topics hold earlier attempts. In any other, a producer has written what looks like one. */
function historyOf({ name, record }: Located): RocketMessage {
  const message = fromRecord(record);
  return groupOfTopic(name) === null ? { ...message, properties: new Map(), reconsumeTimes: 0 } : message;
}

/** Keeps the record's own headers as they are, because binary ones would not survive as properties. */
function nextAttempt(
  { storeHost }: Broker,
  { name, topic, record }: Located,
  message: RocketMessage,
  level: number,
): RocketRecord {
  const id = messageIds(storeHost, { topicNumber: topicNumberOf(topic), partition: record.partition }, [record.offset]);
  const properties = new Map([
    [PROPERTY.retryTopic, message.properties.get(PROPERTY.retryTopic) ?? name],
    [PROPERTY.originId, message.properties.get(PROPERTY.originId) ?? id],
    [PROPERTY.delayLevel, String(level)],
  ]);
  const changed = toRecord({ ...message, properties, reconsumeTimes: message.reconsumeTimes + 1 }).headers;
  const kept = record.headers.filter(({ key }) =>
    key.startsWith(HEADER_PREFIX) ? COPIED.includes(key) : !changed.some((header) => header.key === key),
  );
  return { key: record.key, value: record.value, headers: [...kept, ...changed] };
}

export const sendBack: Handler = async (broker, client, request) => {
  const [group, packed, asked] = [request.text('group'), request.long('offset'), request.integer('delayLevel')];
  const limit = request.integer('maxReconsumeTimes', RECONSUME_TIMES_DEFAULT);
  const hints = [request.text('originTopic', ''), retryTopicOf(group)];
  const move = async (): Promise<Result<unknown>> => {
    const found = client.topics.deniedGroup(group) ?? (await locate(broker, client, packed, hints));
    if (found.kind === 'error') return found;
    const history = historyOf(found.value);
    const isDead = history.reconsumeTimes >= limit || asked < 0;
    const level = isDead ? 0 : asked || FIRST_RETRY_LEVEL + history.reconsumeTimes;
    const target = await client.topics.ensure(isDead ? deadLetterTopicOf(group) : retryTopicOf(group), 'write', 1);
    if (target.kind === 'error') return target;
    return client.store(target.value, 0, nextAttempt(broker, found.value, history, level), delayOfLevel(level));
  };
  return request.fault ?? (await broker.turns.run(client, MESSAGE_BYTES, move));
};
