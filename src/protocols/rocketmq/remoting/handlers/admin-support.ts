/** What the requests of `mqadmin` share: their turn, calls to many partitions, and tables of message queues. */
import type { Topic } from '../../../../cluster/metadata/index.ts';
import { ok } from '../../../../queue/service/index.ts';
import type { PartitionRef, Result } from '../../../../queue/service/index.ts';
import { BROKER_NAME } from '../../names.ts';
import type { Handler } from '../client.ts';
import { RESPONSE } from '../codes.ts';
import type { Response } from '../codes.ts';

/** Shorter than the 5 s of `mqadmin` 4, so that the operator sees the reason. */
export const ADMIN_TIMEOUT_MS = 4000;
export const RESPONSE_BYTES = 1 << 20;
/** A leader may read a whole batch for each. */
const CONCURRENT_CALLS = 16;

export interface QueueRow {
  readonly topic: string;
  readonly queueId: number;
  readonly value: object | number;
}

/** For a request that asks other nodes, and whose response can be large. */
export function adminHandler(handler: Handler): Handler {
  return (broker, client, request) =>
    broker.turns.run(client, RESPONSE_BYTES, async () => handler(broker, client, request));
}

/** One value for each partition, or the first error. */
export async function onPartitions<Value>(
  { id: topicId, partitions }: Topic,
  call: (target: PartitionRef) => Promise<Result<Value>>,
): Promise<Result<readonly Value[]>> {
  const values: Value[] = [];
  while (values.length < partitions.length) {
    const some = partitions.slice(values.length, values.length + CONCURRENT_CALLS);
    for (const result of await Promise.all(some.map(({ index }) => call({ topicId, partition: index })))) {
      if (result.kind === 'error') return result;
      values.push(result.value);
    }
  }
  return ok(values);
}

/** The keys of `offsetTable` are objects, as fastjson writes them. That is not JSON, but the clients accept nothing else. */
export function offsetTableResponse(rows: readonly QueueRow[], rates: Readonly<Record<string, number>> = {}): Response {
  const entries = rows.map(
    ({ topic, queueId, value }) =>
      `${JSON.stringify({ brokerName: BROKER_NAME, queueId, topic })}:${JSON.stringify(value)}`,
  );
  const others = Object.entries(rates).map(([name, rate]) => `"${name}":${rate.toFixed(3)},`);
  return { code: RESPONSE.success, body: Buffer.from(`{${others.join('')}"offsetTable":{${entries.join(',')}}}`) };
}
