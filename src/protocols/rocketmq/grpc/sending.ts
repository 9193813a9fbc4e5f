/**
 * SendMessage, EndTransaction and RecallMessage.
 *
 * The API has no producer groups. As in RocketMQ's proxy, the topic's name is the group of its half messages.
 */
import type { Topic } from '../../../cluster/metadata/index.ts';
import { reportIgnored } from '../ignored.ts';
import { fromRecord, memoryOf, partitionOfGroup, PROPERTY } from '../message.ts';
import type { RocketMessage } from '../message.ts';
import { delayOf } from '../delay.ts';
import { Code, commonStatus, isRefusal, refusal, refusalOf, SUCCESS, v2 } from './api.ts';
import type { apache, Refusal, Status } from './api.ts';
import type { Client } from './client.ts';
import { readMessage } from './message.ts';

interface Outgoing {
  readonly message: RocketMessage;
  readonly delayMs: number;
  readonly isHalf: boolean;
}

type Entry = apache.rocketmq.v2.SendResultEntry.$Properties & { readonly status: Status };

/** The place in the delay queue, and the message id. */
const RECALL_HANDLE = /^(\d{1,4}):(\d{1,15}):(.+)$/;

function outgoingOf(
  client: Client,
  given: apache.rocketmq.v2.Message.$Properties,
  bodyBytesMax: number,
): Outgoing | Refusal {
  const now = client.node.options.ports.clock.wallNow();
  const message = readMessage(given, { remote: client.connection.remote, now, bodyBytesMax });
  if (isRefusal(message)) return message;
  const delay = delayOf(message, now);
  if (delay.kind === 'error') return refusalOf(delay, { invalid: Code.ILLEGAL_DELIVERY_TIME });
  const isHalf = given.systemProperties?.messageType === v2.MessageType.TRANSACTION;
  if (isHalf && delay.value > 0)
    return refusal(
      Code.MESSAGE_PROPERTY_CONFLICT_WITH_TYPE,
      'a transactional message cannot have a delivery_timestamp',
    );
  return { message, delayMs: delay.value, isHalf };
}

async function store(
  client: Client,
  name: string,
  topic: Topic,
  { message, delayMs, isHalf }: Outgoing,
): Promise<Entry> {
  const messageId = message.properties.get(PROPERTY.id) ?? '';
  if (isHalf) {
    const partition = partitionOfGroup(message, topic.partitions.length);
    const prepared = await client.prepare(name, topic, partition, message);
    if (prepared.kind === 'error') return { status: refusalOf(prepared), messageId };
    return { status: SUCCESS, messageId, transactionId: prepared.value };
  }
  const stored = await client.send(topic, null, message, delayMs);
  if (stored.kind === 'error') return { status: refusalOf(stored), messageId };
  const { offset } = stored.value;
  const recallHandle = delayMs > 0 ? `${stored.value.partition}:${offset}:${messageId}` : '';
  return { status: SUCCESS, messageId, offset, recallHandle };
}

/** Stores nothing if any message is invalid. `onHalf` is told the topic of a transactional message. */
export async function sendMessage(
  client: Client,
  { messages }: apache.rocketmq.v2.SendMessageRequest,
  requestBytes: number,
  onHalf: (topic: string) => void,
): Promise<apache.rocketmq.v2.SendMessageResponse.$Properties | Refusal> {
  const name = messages[0]?.topic?.name ?? '';
  if (messages.length === 0 || messages.some(({ topic }) => (topic?.name ?? '') !== name))
    return refusal(Code.MESSAGE_CORRUPTED, 'messages must have at least one entry, and all the same topic');
  const topic = client.topic(messages[0]?.topic, 'write');
  if (isRefusal(topic)) return topic;
  const batch: Outgoing[] = [];
  let bytesLeft = client.server.messageBytesMax;
  for (const given of messages) {
    const outgoing = outgoingOf(client, given, bytesLeft);
    if (isRefusal(outgoing)) return outgoing;
    if (given.systemProperties?.bodyDigest?.checksum)
      reportIgnored(client.node, 'body_digest', `topic ${name}`, 'the body is stored without being compared with it');
    bytesLeft -= outgoing.message.body.length;
    batch.push(outgoing);
  }
  if (batch.some(({ isHalf }) => isHalf)) onHalf(name);
  // The publish buffer counts the messages.
  const held = Math.max(0, requestBytes - memoryOf(batch.map(({ message }) => message)));
  client.connection.hold(held);
  const entries = await Promise.all(batch.map((outgoing) => store(client, name, topic, outgoing)));
  client.connection.release(held);
  client.connection.countPublished(entries.filter(({ status }) => status === SUCCESS).length);
  return { status: commonStatus(entries), entries };
}

export async function endTransaction(
  client: Client,
  request: apache.rocketmq.v2.EndTransactionRequest,
): Promise<Status> {
  const topic = client.topic(request.topic, 'write');
  if (isRefusal(topic)) return topic;
  const { COMMIT, ROLLBACK } = v2.TransactionResolution;
  // The producer does not know yet. It will be asked again.
  if (request.resolution !== COMMIT && request.resolution !== ROLLBACK) return SUCCESS;
  const decision = request.resolution === COMMIT ? 'commit' : 'rollback';
  const winner = await client.messages.decide(request.topic?.name ?? '', request.transactionId, decision);
  const unknown = Code.INVALID_TRANSACTION_ID;
  if (winner.kind === 'error') return refusalOf(winner, { invalid: unknown, 'not-found': unknown });
  if (winner.value === null) return refusal(unknown, 'the transaction is unknown, or ended long ago');
  return winner.value === decision
    ? SUCCESS
    : refusal(Code.BAD_REQUEST, `the transaction has already ended with a ${winner.value}`);
}

export async function recallMessage(
  client: Client,
  request: apache.rocketmq.v2.RecallMessageRequest,
): Promise<apache.rocketmq.v2.RecallMessageResponse.$Properties | Refusal> {
  const topic = client.topic(request.topic, 'write');
  if (isRefusal(topic)) return topic;
  const [, partition, offset, messageId] = RECALL_HANDLE.exec(request.recallHandle) ?? [];
  if (messageId === undefined) return refusal(Code.BAD_REQUEST, 'recall_handle must be one that SendMessage returned');
  const id = { partition: Number(partition), offset: Number(offset) };
  const recalled = await client.server.delays.recall(
    topic.name,
    id,
    (each) => fromRecord(each).properties.get(PROPERTY.id) === messageId,
  );
  return recalled.kind === 'ok'
    ? { status: SUCCESS, messageId }
    : refusalOf(recalled, { 'not-found': Code.BAD_REQUEST });
}
