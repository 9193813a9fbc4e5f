/** A simulated cluster with a store, and sizes so small that a few records are uploaded and trimmed within seconds. */
import type { SimClusterOptions, Sizes } from '../../chaos/cluster/index.ts';
import type { SimStore } from '../../chaos/sim/index.ts';
import type { Stage } from '../../chaos/workload/index.ts';
import { present } from '../../raft/index.ts';
import { deleteRecords, Producer } from '../../src/client/index.ts';
import { partitionTier } from '../../src/cluster/metadata/index.ts';
import type { PartitionTier } from '../../src/cluster/metadata/index.ts';
import type { Partition } from '../../src/partition/index.ts';
import { decodeIndex, indexKeys } from '../../src/tier/format/index.ts';
import type { RangeIndex } from '../../src/tier/format/index.ts';
import type { TierProblem } from '../../src/tier/index.ts';
import { clientOf, committedRecords } from './restore-rig.ts';
import { tell } from './story.ts';

export const STORE_SETTING = 'remote.storage.location=s3://sim/tier';
/** A record of `produce` takes about 170 bytes: 3 fill a chunk, and 6 a segment. */
export const TIER_SIZES = { tierChunk: 500, tierUpload: 2000, tierRange: 8000, tierUploadMs: 500, tierCheckMs: 1000 };
/** The disks keep only the active segment. */
export const TRIMMED = { 'local.retention.bytes': '1' };

export const valueAt = (number: number): string => String(number).padEnd(100, '.');

export function tierOptions({
  settings = [],
  sizes,
  ...options
}: Partial<SimClusterOptions>): Partial<SimClusterOptions> {
  const small: Sizes = { ...TIER_SIZES, ...sizes };
  return { segmentBytes: 1100, ...options, settings: [STORE_SETTING, ...settings], sizes: small };
}

/** Tells a story on three nodes, unless `options` say otherwise. */
export async function withTier(
  options: Partial<SimClusterOptions>,
  plot: (rig: TierRig) => Promise<void>,
): Promise<void> {
  await tell(tierOptions(options), (stage) => plot(new TierRig(stage)));
}

/** Its methods act on partition 0 of the topic `t`, unless they are told otherwise. */
export class TierRig {
  readonly stage: Stage;
  readonly #written = new Map<string, number>();

  constructor(stage: Stage) {
    this.stage = stage;
  }

  get cluster(): Stage['cluster'] {
    return this.stage.cluster;
  }

  get store(): SimStore {
    return this.cluster.store();
  }

  topic(configs: Record<string, string> = {}, name = 't', shape: Parameters<Stage['topic']>[1] = {}): Promise<void> {
    return this.stage.topic(name, { ...shape, configs: { 'remote.storage.enable': 'true', ...configs } });
  }

  /** One batch for each record. The values are `valueAt(0)`, `valueAt(1)` and so on. */
  async produce(count: number, topic = 't', partition = 0, timestamp?: number): Promise<void> {
    const client = clientOf(this.stage);
    const producer = new Producer(client);
    const first = this.#written.get(`${topic}-${partition}`) ?? 0;
    this.#written.set(`${topic}-${partition}`, first + count);
    for (let number = first; number < first + count; number += 1) {
      const record = { topic, partition, key: null, value: Buffer.from(valueAt(number)) };
      await this.stage.wait(producer.send(timestamp === undefined ? record : { ...record, timestamp }));
    }
    client.close();
  }

  configure(configs: Record<string, string | null>, name = 't'): Promise<void> {
    const changes = Object.entries(configs).map(([key, value]) => ({ key, value }));
    return this.stage.wait(this.stage.admin.alterConfigs({ kind: 'topic', name }, changes));
  }

  deleteRecords(offset: number, topic = 't'): Promise<void> {
    return this.stage.wait(deleteRecords(clientOf(this.stage), [{ topic, partition: 0, offset }]));
  }

  /** `offset:value` of each committed record, from both tiers. */
  read(topic = 't'): Promise<readonly string[]> {
    return committedRecords(this.stage, topic);
  }

  /** What `read` returns for the records of `produce`. */
  expected(from: number, end: number): readonly string[] {
    return Array.from({ length: end - from }, (_, at) => `${from + at}:${valueAt(from + at)}`);
  }

  tier(topic = 't', partition = 0): PartitionTier {
    const image = present(this.cluster.image(), 'an image');
    return present(partitionTier(image, image.topicsByName.get(topic)?.id ?? '', partition), `the tier of ${topic}`);
  }

  /** The recorded indexes, as their first copies in the store have them. */
  indexes(topic = 't', partition = 0): readonly RangeIndex[] {
    const tier = this.tier(topic, partition);
    return tier.ranges.map(({ end, indexDigest }) => {
      const [key] = indexKeys(tier, { end, digest: indexDigest });
      const decoded = decodeIndex(present(this.store.objects.get(key), key).contents);
      if (decoded.kind === 'invalid') throw new Error(`${key}: ${decoded.reason}`);
      return decoded.index;
    });
  }

  leaderNode(topic = 't', partition = 0): number {
    return present(this.cluster.leader(topic, partition), `a leader of ${topic}`);
  }

  leader(topic = 't', partition = 0): Partition {
    return present(this.cluster.replica(this.leaderNode(topic, partition), topic, partition), 'its replica');
  }

  /** On the nodes that run. */
  replicas(topic = 't', partition = 0): readonly Partition[] {
    return this.cluster.numbers().flatMap((node) => this.cluster.replica(node, topic, partition) ?? []);
  }

  problems(): readonly TierProblem[] {
    return this.cluster.nodes().flatMap(({ node }) => node.tier.status().problems);
  }

  async until(what: string, holds: () => boolean, milliseconds = 20_000): Promise<void> {
    await this.cluster.until(holds, milliseconds, what);
  }

  /** Default: the leader's log end. */
  untilUploaded(end?: number, topic = 't', partition = 0): Promise<void> {
    const wanted = end ?? this.leader(topic, partition).logEnd;
    return this.until(
      `uploaded to ${wanted}`,
      () => (this.cluster.image() && this.tier(topic, partition).tieredEnd >= wanted) === true,
    );
  }

  /** On every replica. Default: up to the leader's active segment. */
  untilTrimmed(start?: number, topic = 't', partition = 0): Promise<void> {
    const wanted = start ?? this.leader(topic, partition).replica.log.closedSegmentEnds().at(-1) ?? 0;
    const isTrimmed = (): boolean => this.replicas(topic, partition).every(({ localStart }) => localStart >= wanted);
    return this.until(`trimmed to ${wanted}`, isTrimmed);
  }
}
