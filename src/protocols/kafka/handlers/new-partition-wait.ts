/**
 * Delays an acks=0 Produce request until the partitions that it names are ready on this node.
 *
 * A client can learn of a new partition before its leader has applied the metadata or opened the log. With acks=0 the client
 * never retries, so refusing the request would drop its records. Later requests of the same connection wait behind it.
 */
import { millis } from '../../../../raft/index.ts';
import type { ProduceRequest } from '../../../kafka-wire/index.ts';
import { sleep } from '../../../platform/ports/index.ts';
import type { ApiHandler } from '../server/index.ts';
import { findPartition, findTopic } from './broker-view.ts';
import type { BrokerView, FoundPartition } from './broker-view.ts';

/** Short, because the partition may not exist at all. */
const METADATA_WAIT_MS = 1000;
const LOG_OPEN_WAIT_MS = 10_000;
const POLL_INTERVAL = millis(10);
const TOPIC_IDS_SINCE = 13;

export function waitForNewPartitions(broker: BrokerView, produce: ApiHandler): ApiHandler {
  const { clock } = broker;
  /** By connection: resolves when its newest delayed request may start. */
  const delayed = new Map<string, Promise<void>>();
  const handle: ApiHandler['handle'] = (request, context) => {
    const { remote, version } = context;
    const shouldWait = (waitedMs: number): boolean => isEarly(broker, request as ProduceRequest, version, waitedMs);
    const previous = delayed.get(remote);
    if (previous === undefined && !shouldWait(0)) return produce.handle(request, context);
    const arrivedAt = clock.now();
    const turn = (previous ?? Promise.resolve()).then(async () => {
      while (shouldWait(clock.now() - arrivedAt)) await sleep(clock, POLL_INTERVAL);
    });
    delayed.set(remote, turn);
    return turn.then(() => {
      if (delayed.get(remote) === turn) delayed.delete(remote);
      return produce.handle(request, context);
    });
  };
  return { ...produce, handle };
}

function isEarly(broker: BrokerView, request: ProduceRequest, version: number, waitedMs: number): boolean {
  if (request.acks !== 0) return false;
  return request.topicData.some(({ name, topicId, partitionData }) => {
    const topic = findTopic(broker, name, topicId, version >= TOPIC_IDS_SINCE);
    return partitionData.some(({ index }) => waitedMs < waitLimitMs(broker, findPartition(broker, topic, index)));
  });
}

function waitLimitMs(broker: BrokerView, found: FoundPartition | null): number {
  if (found === null) return METADATA_WAIT_MS;
  const { record, hosted } = found;
  if (record.leader !== broker.self) return 0;
  if (hosted === null) return LOG_OPEN_WAIT_MS;
  return hosted.leading === null && hosted.failed === null ? METADATA_WAIT_MS : 0;
}
