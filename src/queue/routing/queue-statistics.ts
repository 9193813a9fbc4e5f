/** Reads the counts and totals of many queues, with one request per node and batch instead of one per partition. */
import type { NodeId } from '../../../raft/index.ts';
import { eachRow, inSlices, mapRows, Scheduler } from '../../../storage/index.ts';
import { homeInstance, isReachable } from '../../cluster/controller/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { isStreamTopic } from '../../cluster/metadata/routing/index.ts';
import { sleep } from '../../platform/ports/index.ts';
import type { StreamMethod } from '../../replication/rpc/index.ts';
import { ok, queueError } from '../service/index.ts';
import type { Result } from '../service/index.ts';
import type { QueueName, QueueStatistics } from './api.ts';
import { topicOfQueue } from './names.ts';
import type { NodeParts } from './parts.ts';

/** A partition, or the address of a temporary queue. */
type Target = readonly [topicId: string, partition: number] | string;
/** The values of {@link FIELDS}. Null: this node cannot tell now. */
type Figures = readonly number[] | null;

interface Wanted {
  readonly index: number;
  readonly target: Target;
}

const FIELDS = [
  'messages',
  'unacknowledged',
  'consumers',
  'published',
  'delivered',
  'acknowledged',
  'incomplete',
] as const;
const STATISTICS: StreamMethod<readonly Target[], Result<readonly Figures[]>> = { name: 'routing-statistics' };
const BATCH_TARGETS = 500;
/** For one batch, and for a failover to end. */
const TIMEOUT_MS = 3000;
const RETRY_MS = 100;

export function serveStatistics({ context, keepers, streams, temporaries }: NodeParts): void {
  const read = async (target: Target): Promise<QueueStatistics | null> => {
    if (typeof target === 'string') return temporaries.statistics(target);
    const partition = context.hosting.use(...target);
    if (partition?.leading == null) return null;
    return (isStreamTopic(context.image().routing, partition.id.topic) ? streams : keepers).statisticsAt(partition);
  };
  context.streams.serve(STATISTICS, async (targets) => {
    // A node that was paused or is cut off may not know yet that others lead its partitions.
    if (context.ports.clock.now() >= context.heardAt() + context.sessionMs) return ok(targets.map(() => null));
    const all = await Promise.all(await inSlices(Scheduler.of(context.ports.clock).background, mapRows(targets, read)));
    return ok(all.map((each) => each && FIELDS.map((field) => each[field] ?? 0)));
  });
}

/** Where the parts of a queue are now; a null node is a partition without a leader. Empty if the queue is gone. */
function placesOf(image: MetadataImage, topicName: string): readonly (readonly [NodeId | null, Target])[] {
  const home = image.routing.queues.get(topicName)?.home;
  if (home) return isReachable(image, home) ? [[home.node as NodeId, homeInstance(home)]] : [];
  const partitions = image.topicsByName.get(topicName)?.partitions ?? [];
  return partitions.map(({ leader, topicId, index }) => [leader, [topicId, index]]);
}

/** One attempt. Sets the results of the queues that are gone or whose parts all responded, and returns the other indexes. */
async function readOnce(
  { context }: NodeParts,
  queues: readonly QueueName[],
  indexes: Iterable<number>,
  results: (QueueStatistics | null)[],
): Promise<ReadonlySet<number>> {
  const { clock, crypto } = context.ports;
  const [image, byNode, failed] = [context.image(), new Map<NodeId, Wanted[]>(), new Set<number>()];
  const placing = eachRow(indexes, (index) => {
    const { topic, vhost, name } = queues[index] as QueueName;
    results[index] = null;
    for (const [node, target] of placesOf(image, topic ?? topicOfQueue(crypto, vhost, name))) {
      if (node === null) failed.add(index);
      else (byNode.get(node) ?? byNode.set(node, []).get(node))?.push({ index, target });
    }
  });
  await inSlices(Scheduler.of(clock).background, placing);
  const add = (index: number, figures: readonly number[]): void => {
    const sum = {
      messages: 0,
      unacknowledged: 0,
      consumers: 0,
      published: 0,
      delivered: 0,
      acknowledged: 0,
      incomplete: 0,
    };
    for (const [at, field] of FIELDS.entries()) sum[field] = (results[index]?.[field] ?? 0) + (figures[at] ?? 0);
    results[index] = sum;
  };
  const ask = async ([node, wanted]: readonly [NodeId, readonly Wanted[]]): Promise<void> => {
    for (let start = 0; start < wanted.length; start += BATCH_TARGETS) {
      const batch = wanted.slice(start, start + BATCH_TARGETS);
      const targets = batch.map(({ target }) => target);
      const response = await context.streams.call(node, STATISTICS, targets, TIMEOUT_MS);
      if (response.kind === 'error') return wanted.slice(start).forEach(({ index }) => failed.add(index));
      for (const [at, { index }] of batch.entries()) {
        const figures = response.value[at];
        if (figures == null) failed.add(index);
        else add(index, figures);
      }
    }
  };
  await Promise.all([...byNode].map(ask));
  return failed;
}

export async function readStatistics(
  parts: NodeParts,
  queues: readonly QueueName[],
): Promise<Result<readonly (QueueStatistics | null)[]>> {
  const { clock } = parts.context.ports;
  const deadline = clock.now() + TIMEOUT_MS;
  const results = queues.map((): QueueStatistics | null => null);
  let failed = await readOnce(parts, queues, queues.keys(), results);
  while (failed.size > 0 && clock.now() < deadline) {
    await sleep(clock, RETRY_MS);
    failed = await readOnce(parts, queues, failed, results);
  }
  const [index = -1] = failed;
  const queue = queues[index];
  if (queue === undefined) return ok(results);
  const which = `queue '${queue.name}' in vhost '${queue.vhost}'${failed.size > 1 ? ` and ${failed.size - 1} more` : ''}`;
  return queueError('unavailable', `the counts of ${which} are unknown: no leader responds`);
}
