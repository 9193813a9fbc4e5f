/** Chooses the node for a queue request. Every node serves every queue, but a partition's leader saves the relay. */
import { ClientError, untilNoMemory } from '../client-error.ts';
import type { KafkaClient } from '../kafka-client.ts';
import { receiveMessages, settleMessages } from './queue-requests.ts';
import type { QueueSource, ReceivedMessage, ReceiveRequest } from './queue-requests.ts';

/** A long wait is split, so that a node that has stopped responding is noticed. */
const POLL_WAIT_MAX_MS = 5000;
const MISSING_MS = 3000;

/** `failed` is the node of the last failed attempt. It is chosen only if there is no other. */
export async function queueNode(kafka: KafkaClient, topic: string, failed: number | null = null): Promise<number> {
  if (failed !== null) {
    kafka.queueFailures.note(String(failed));
    await kafka.refresh([topic], { avoid: failed });
  }
  const { partitions } = await kafka.topic(topic);
  const all = [...kafka.metadata.brokers.keys()];
  const others = all.filter((node) => node !== failed);
  // Nodes that are cut off together name each other as leaders.
  const untried = others.filter((node) => failed === null || !kafka.queueFailures.has(String(node)));
  const leads = (node: number): boolean => partitions.some(({ leader }) => leader === node);
  const pool =
    [untried.filter(leads), untried, others.filter(leads), others, all].find(({ length }) => length > 0) ?? [];
  const node = pool[kafka.ports.random.below(Math.max(1, pool.length))];
  if (node === undefined) throw new ClientError('unreachable', 'the cluster has no node that is ready');
  return node;
}

/** For one call: true once every attempt for some time has found its topic missing. A node may lag behind a creation briefly. */
export function untilDeleted({ ports: { clock } }: KafkaClient): (error: ClientError) => boolean {
  let missingSince: number | null = null;
  return ({ code }) => {
    missingSince = code === 'UNKNOWN_TOPIC_OR_PARTITION' ? (missingSince ?? clock.now()) : null;
    return missingSince !== null && clock.now() - missingSince >= MISSING_MS;
  };
}

/** Retries `request` on other nodes until it succeeds or the client's call timeout is over. A long poll adds `waitMs`. */
export function onQueueNode<T>(
  kafka: KafkaClient,
  topic: string,
  request: (node: number) => Promise<T>,
  waitMs = 0,
  givesUp?: (error: ClientError) => boolean,
): Promise<T> {
  let last: number | null = null;
  const hasNoMemory = untilNoMemory();
  const attempt = async (): Promise<T> => {
    last = await queueNode(kafka, topic, last);
    return request(last);
  };
  return kafka.within(
    kafka.retry(attempt, undefined, (error) => hasNoMemory(error) || givesUp?.(error) === true),
    kafka.strictTimeoutMs + waitMs,
  );
}

/** Waits up to `waitMs` for messages, across node failures. */
export async function receiveWithin(
  kafka: KafkaClient,
  source: QueueSource,
  request: Omit<ReceiveRequest, 'consumerId'>,
): Promise<readonly ReceivedMessage[]> {
  const { clock } = kafka.ports;
  const deadline = clock.now() + request.waitMs;
  const waitMs = (): number => Math.min(POLL_WAIT_MAX_MS, Math.max(0, Math.ceil(deadline - clock.now())));
  let hasEnded = false;
  const poll = async (node: number): Promise<readonly ReceivedMessage[]> => {
    const messages = await receiveMessages(kafka, node, source, { ...request, waitMs: waitMs() });
    // The call has timed out, so nobody would settle them before their locks expire.
    if (hasEnded && messages.length > 0)
      await settleMessages(
        kafka,
        node,
        source,
        messages.map((receipt) => ({ receipt, action: 'return' })),
      );
    return messages;
  };
  try {
    for (;;) {
      const messages = await onQueueNode(kafka, source.topic, poll, waitMs());
      if (messages.length > 0 || clock.now() >= deadline) return messages;
    }
  } finally {
    hasEnded = true;
  }
}
