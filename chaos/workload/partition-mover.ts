/** An operator who moves partitions, changes their replication factor, throttles, redirects and cancels the moves. */
import type { Random } from '../../raft/index.ts';
import { AdminClient, ReassignmentAdmin } from '../../src/client/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { REASSIGNMENT_RATE } from '../../src/cluster/metadata/index.ts';
import { PacedUser } from './paced-user.ts';
import type { PacedUserOptions } from './paced-user.ts';
import type { WorkloadHome } from './workload-home.ts';

export interface PartitionMoverOptions extends PacedUserOptions {
  readonly random: Random;
  /** The nodes of each machine. */
  readonly machines: readonly (readonly number[])[];
  /** Topics to leave alone. */
  readonly excluded: ReadonlySet<string>;
  /** Bytes per second; above what the writers produce. */
  readonly throttle: number;
}

/** Few partitions, so that moves of the same one overlap and nodes return to it. */
const PARTITIONS_MOVED = 2;
/** On average, in a round. The metadata records of many more moves would look to L6 like a node that flaps. */
const TOPICS_MOVED_MAX = 8;

export class PartitionMover extends PacedUser {
  readonly #options: PartitionMoverOptions;
  readonly #client: KafkaClient;
  /** Each topic's first replication factor. The fault budget relies on it, so no target is smaller. */
  readonly #factors = new Map<string, number>();

  constructor(home: WorkloadHome, options: PartitionMoverOptions) {
    super(home, { ...options, oneAtATime: true });
    this.#options = options;
    this.#client = home.client(options.name);
  }

  protected override async act(): Promise<void> {
    const { random, excluded, throttle } = this.#options;
    const topics = [...(await this.#client.refresh(null)).topics.values()].filter(({ name }) => !excluded.has(name));
    const oneIn = Math.max(2, Math.ceil(topics.length / TOPICS_MOVED_MAX));
    const requests = topics.flatMap(({ name, partitions }) => {
      const factor = this.#factors.get(name) ?? partitions[0]?.replicas.length ?? 0;
      this.#factors.set(name, factor);
      if (factor < 3 || random.below(oneIn) !== 1) return [];
      const partition = random.below(Math.min(PARTITIONS_MOVED, partitions.length));
      return [{ topic: name, partition, target: this.#drawNodes(factor + Number(random.below(4) === 0)) }];
    });
    if (random.below(4) === 0)
      await new AdminClient(this.#client).alterConfigs({ kind: 'broker', node: null }, [
        { key: REASSIGNMENT_RATE, value: String(throttle) },
      ]);
    // Refusals are expected: the targets ignore which nodes are down.
    const admin = new ReassignmentAdmin(this.#client);
    await admin.alter(requests);
    if (random.below(3) > 0) return;
    await this.#client.sleep(random.below(150));
    await admin.alter(requests.map((each) => ({ ...each, target: null })));
    if (random.below(2) === 0) await admin.alter(requests);
  }

  #drawNodes(count: number): readonly number[] {
    const { random, machines } = this.#options;
    const hasWorkers = machines.some((workers) => workers.length > 1);
    // Some targets ignore the machines. The controller must refuse those that name two workers of one.
    const left = hasWorkers && random.below(3) === 0 ? machines.flat().map((node) => [node]) : [...machines];
    return Array.from({ length: Math.min(count, machines.length) })
      .flatMap(() => left.splice(random.below(left.length), 1))
      .flatMap((workers) => workers[workers.length > 1 ? random.below(workers.length) : 0] ?? []);
  }
}
