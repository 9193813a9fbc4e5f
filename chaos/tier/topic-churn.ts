/** An operator who creates, grows and deletes a tiered topic, turns its tiering off and on, and pauses its uploads. */
import type { Random } from '../../raft/index.ts';
import { AdminClient } from '../../src/client/index.ts';
import { pick } from '../nemesis/harm.ts';
import type { Stage } from '../workload/index.ts';
import { PacedUser } from '../workload/paced-user.ts';

export const CHURNED_TOPIC = 'v';
export const COPY_DISABLE = 'remote.log.copy.disable';
const EVERY_MS = 900;
const PARTITIONS_MAX = 3;

type Configs = Readonly<Record<string, string | null>>;

export function setConfigs(admin: AdminClient, name: string, configs: Configs): Promise<void> {
  const changes = Object.entries(configs).map(([key, value]) => ({ key, value }));
  return admin.alterConfigs({ kind: 'topic', name }, changes);
}

export class TopicChurn extends PacedUser {
  readonly #stage: Stage;
  readonly #configs: Readonly<Record<string, string>>;
  readonly #admin: AdminClient;
  readonly #random: Random;

  /** `configs` turn tiering on. */
  constructor(stage: Stage, configs: Readonly<Record<string, string>>) {
    super(stage.cluster, { name: 'churn', everyMs: EVERY_MS, oneAtATime: true });
    [this.#stage, this.#configs, this.#random] = [stage, configs, stage.random(this.name)];
    this.#admin = new AdminClient(stage.cluster.client(this.name, { callTimeoutMs: 5000 }));
  }

  protected override async act(): Promise<void> {
    const [admin, configs, name] = [this.#admin, this.#configs, CHURNED_TOPIC];
    const topic = this.#stage.cluster.image()?.topicsByName.get(name);
    const replicationFactor = Math.min(3, this.#stage.machines.length);
    if (topic === undefined) return void (await admin.createTopic({ name, partitions: 1, replicationFactor, configs }));
    if (topic.tier === undefined || topic.configs.has(COPY_DISABLE))
      return setConfigs(admin, name, { ...configs, [COPY_DISABLE]: null });
    const unlimited = { 'local.retention.ms': null, 'local.retention.bytes': null };
    const off = { 'remote.storage.enable': 'false', 'remote.log.delete.on.disable': 'true' };
    await pick(this.#random, [
      () => admin.deleteTopic(name),
      () => setConfigs(admin, name, off),
      () => setConfigs(admin, name, { ...unlimited, [COPY_DISABLE]: 'true' }),
      () => admin.createPartitions(name, Math.min(PARTITIONS_MAX, topic.partitions.length + 1)),
      null,
      null,
    ])?.();
  }
}
