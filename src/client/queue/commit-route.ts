/** Where a commit goes. A repeat must take the same route, because that is where the cluster recognizes it. */
import { API_TABLE, errorCode, partitionOfKey } from '../../kafka-wire/index.ts';
import { partitionKey } from '../../message/index.ts';
import { refuseUnlessOk } from '../client-error.ts';
import type { KafkaClient } from '../kafka-client.ts';
import type { OutgoingRecord } from '../producer.ts';
import type { CommitSession } from './commit-sessions.ts';
import type { QueueSource, Receipt } from './queue-requests.ts';

/** A node splits more than this into several batches. */
const BATCH_BYTES = 512 << 10;

export type PlacedRecord = OutgoingRecord & { readonly partition: number };

export interface CommitRoute {
  readonly sends: readonly PlacedRecord[];
  /** -1 unless the commit is one append. */
  readonly producerId: number;
  readonly coordinator: number;
}

/** A topic's records without a key share one partition, which has a leader if any has. */
export async function placeRecords(kafka: KafkaClient, records: readonly OutgoingRecord[]): Promise<PlacedRecord[]> {
  const topics = new Map<string, { readonly count: number; readonly keyless: number }>();
  const placed: PlacedRecord[] = [];
  for (const record of records) {
    let topic = topics.get(record.topic);
    if (topic === undefined) {
      const { partitions } = await kafka.topic(record.topic);
      const led = partitions.flatMap(({ leader }, index) => (leader === null ? [] : index));
      topic = { count: partitions.length, keyless: led[kafka.ports.random.below(Math.max(1, led.length))] ?? 0 };
      topics.set(record.topic, topic);
    }
    const key = partitionKey(record);
    const partition = record.partition ?? (key === null ? topic.keyless : partitionOfKey(key, topic.count));
    placed.push({ ...record, partition });
  }
  kafka.keepFresh(topics.keys());
  return placed;
}

/** The node has the last word, because the topic may allow only smaller batches. */
export function mayBeOneAppend(
  sends: readonly PlacedRecord[],
  acks: readonly { readonly source: QueueSource; readonly receipt: Receipt }[],
): boolean {
  const [first] = sends;
  if (first === undefined) return false;
  return (
    sends.every(({ topic, partition }) => topic === first.topic && partition === first.partition) &&
    acks.every(({ source, receipt }) => source.topic === first.topic && receipt.partition === first.partition) &&
    (sends.length === 1 || sends.reduce((sum, { value }) => sum + (value?.length ?? 0), 0) <= BATCH_BYTES)
  );
}

/** Null for a user who may write to no topic. The commit's own refusal then names the topic. */
export async function producerIdOf(kafka: KafkaClient, session: CommitSession): Promise<number | null> {
  const { moves } = kafka;
  if (session.producer?.moves === moves) return session.producer.id;
  const request = { transactionalId: null, transactionTimeoutMs: 60_000 };
  const response = await kafka.any(API_TABLE.initProducerId.schema, request);
  if (response.errorCode === errorCode('CLUSTER_AUTHORIZATION_FAILED')) return null;
  refuseUnlessOk(response.errorCode, 'producer id');
  session.producer = { id: response.producerId, moves };
  return response.producerId;
}
