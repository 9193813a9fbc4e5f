/** Creates the topics and queues of a scenario while the cluster is healthy. */
import type { ScenarioContext } from '../scenario.ts';

type Configs = Readonly<Record<string, string | number>>;

/** Long enough for every node to apply the metadata. */
const SETTLE_MS = 50;

export async function createTopic(
  { stage }: ScenarioContext,
  name: string,
  configs: Configs = {},
  partitions = 1,
): Promise<void> {
  const texts = Object.fromEntries(Object.entries(configs).map(([key, value]) => [key, String(value)]));
  await stage.admin.createTopic({ name, partitions, replicationFactor: Math.min(3, stage.nodes), configs: texts });
  await new Promise<void>((resolve) => stage.cluster.world.after(SETTLE_MS, resolve));
}

/** By default it has no delivery limit, and retries almost at once. */
export function createQueue(
  context: ScenarioContext,
  name: string,
  configs: Configs = {},
  partitions = 1,
): Promise<void> {
  const defaults = {
    'queue.mode': 'queue',
    'queue.delivery.limit': -1,
    'queue.retry.schedule': '20ms',
    'segment.ms': 500,
  };
  return createTopic(context, name, { ...defaults, ...configs }, partitions);
}
