/** Creates queues and subscriptions, and brings their configs up to date. Nothing is changed if nothing differs. */
import { AdminClient } from '../admin-client.ts';
import type { NewTopic, ResourceName } from '../admin-client.ts';
import { ClientError } from '../client-error.ts';
import type { KafkaClient } from '../kafka-client.ts';
import { QueueAdmin } from './queue-admin.ts';
import type { QueueSource } from './queue-requests.ts';

type Configs = Readonly<Record<string, string>>;

/** Time for a committed change to reach a node other than the controller. */
const PROPAGATION_MS = 1000;

/** Resolves to false if the topic exists already. */
export async function createIfMissing(kafka: KafkaClient, topic: NewTopic): Promise<boolean> {
  // Looking first spares the caller the permission to create a topic that exists.
  if ((await kafka.retry(() => kafka.refresh([topic.name]))).topics.has(topic.name)) return false;
  try {
    await kafka.retry(() => new AdminClient(kafka).createTopic(topic));
    return true;
  } catch (error) {
    if (error instanceof ClientError && error.code === 'TOPIC_ALREADY_EXISTS') return false;
    throw error;
  }
}

/** Resolves to whether it created the topic. */
export async function declareQueue(
  kafka: KafkaClient,
  topic: NewTopic,
  mode: 'queue' | 'subscriptions',
): Promise<boolean> {
  const created = await createIfMissing(kafka, { ...topic, configs: { ...topic.configs, 'queue.mode': mode } });
  const found = await new QueueAdmin(kafka).describe(topic.name, { counts: false });
  if (found.mode !== mode) {
    const message = `${topic.name} exists with queue.mode=${found.mode}, not ${mode}; choose another name`;
    throw new ClientError('refused', message, { code: 'TOPIC_ALREADY_EXISTS' });
  }
  if (!created) await applyConfigs(kafka, { topic: topic.name }, topic.configs);
  return created;
}

/** One sentence for each option that applies only to a new topic, and that this existing one contradicts. */
export async function ignoredLayout(
  kafka: KafkaClient,
  { name, partitions, replicationFactor }: Omit<NewTopic, 'configs'>,
): Promise<readonly string[]> {
  if (partitions === null && replicationFactor === null) return [];
  const found = (await kafka.topic(name)).partitions;
  const replicas = found[0]?.replicas.length;
  return [
    ...((partitions ?? found.length) === found.length
      ? []
      : [`partitions=${partitions} is ignored: ${name} exists with ${found.length}; see \`flotilla topic alter\``]),
    ...((replicationFactor ?? replicas) === replicas
      ? []
      : [`replication factor ${replicationFactor} is ignored: ${name} exists with ${replicas}`]),
  ];
}

/** One sentence for each value in `earlier` that `later` replaces. */
export function overriddenConfigs(earlier: Configs, later: Configs): readonly string[] {
  return Object.entries(earlier).flatMap(([key, value]) =>
    (later[key] ?? value) === value ? [] : `${key}=${value} is ignored: another option sets it to ${later[key]}`,
  );
}

/** Sets the configs of a queue or subscription. Resolves once its leaders have applied them. */
export async function applyConfigs(kafka: KafkaClient, source: QueueSource, configs: Configs): Promise<void> {
  if (Object.keys(configs).length === 0) return;
  if (source.group === undefined) await applyTopicConfigs(kafka, source.topic, configs);
  else await new QueueAdmin(kafka).configure(source, configs);
}

/** Resolves once the leaders have applied it. It always writes the config: a node that lags behind may show an earlier value. */
export async function setPaused(kafka: KafkaClient, source: QueueSource, isPaused: boolean): Promise<void> {
  const configs = { 'queue.paused': String(isPaused) };
  if (source.group === undefined) await kafka.within(applyTopicConfigs(kafka, source.topic, configs, 'all'));
  else await new QueueAdmin(kafka).configure(source, configs);
}

async function applyTopicConfigs(
  kafka: KafkaClient,
  topic: string,
  configs: Configs,
  writes: 'all' | 'differences' = 'differences',
): Promise<void> {
  const wanted = Object.entries(configs);
  const resource: ResourceName = { kind: 'topic', name: topic };
  const admin = new AdminClient(kafka);
  const differences = async (node?: number): Promise<typeof wanted> => {
    const current = await admin.describeConfigs(resource, { keys: Object.keys(configs), node });
    return wanted.filter(([key, value]) => !current.some((each) => each.key === key && each.value === value));
  };
  const written = writes === 'all' ? wanted : await kafka.retry(() => differences());
  const changes = written.map(([key, value]) => ({ key, value }));
  if (changes.length === 0) return;
  // With queue.mode the values are the queue's declaration, which AlterConfigs keeps. A pause is an operator's override.
  const isDeclaration = writes === 'differences' && !changes.some(({ key }) => key === 'queue.mode');
  const mode = isDeclaration ? await kafka.retry(() => admin.describeConfigs(resource, { keys: ['queue.mode'] })) : [];
  await kafka.retry(() =>
    admin.alterConfigs(resource, [...changes, ...mode.filter(({ source }) => source === 'topic')]),
  );
  const writtenAt = kafka.ports.clock.now();
  // The controller has the change. If it shows another value, a later change has replaced it and no leader will ever show it.
  const replaced = async (leader: number): Promise<typeof wanted> => {
    const { controller, brokers } = kafka.metadata;
    if (controller !== null && brokers.has(controller)) return differences(controller);
    if (kafka.ports.clock.now() - writtenAt < PROPAGATION_MS) return [];
    return differences([...brokers.keys()].find((node) => node !== leader) ?? leader);
  };
  await kafka.retry(async () => {
    await kafka.refresh([topic]);
    for (const leader of new Set((await kafka.topic(topic)).partitions.flatMap((each) => each.leader ?? []))) {
      const different = await differences(leader);
      const excused = different.length === 0 ? [] : await replaced(leader);
      const missing = different.find((entry) => !excused.includes(entry));
      if (missing !== undefined)
        throw new ClientError('timeout', `node ${leader} has not applied ${missing.join('=')}`);
    }
  });
}
