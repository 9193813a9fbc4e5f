/** The cluster of a `growth` seed, and what its operator knows. The checkers judge by this, and not by Autopilot's own facts. */
import { FLOOR_LEVEL } from '../../src/platform/feature-level/index.ts';
import { present } from '../../raft/index.ts';
import type { NewTopic } from '../../src/client/index.ts';
import type { AutopilotMode, MetadataImage, Partition, Topic } from '../../src/cluster/metadata/index.ts';
import { Stage } from '../workload/index.ts';
import type { GrowthMarker } from './markers.ts';
import type { GrowthShape } from './shape.ts';

export const DEAD_MS = 6000;
/** A partition is balanced at most once in this time, which is an hour with the default settings. */
export const REST_MS = 4 * DEAD_MS;
export const INTERVAL_MS = 500;
/** A step may have been planned from facts that are this old. */
export const STALE_MS = 4 * INTERVAL_MS;
export const NEGLIGIBLE_BYTES = 20_000;
/** Bytes per second. */
export const COPY_RATE = 80_000;
const GIB = 2 ** 30;
const RESERVE_BYTES = GIB / 16;
/** The founders of a cluster with mixed settings keep records for ever. */
export const RETENTION = 'log.retention.ms';
/** A setting that must agree, and that the workload does not depend on. */
const OTHER_DEFAULT = 'num.partitions=2';
/** What a node that joins such a cluster may have. The audits would notice the short retentions. */
const JOINERS = [
  [],
  [`${RETENTION}=-1`],
  [`${RETENTION}=1`],
  [OTHER_DEFAULT],
  [OTHER_DEFAULT, `${RETENTION}=1`],
] as const;

export class GrowthStage extends Stage {
  readonly shape: GrowthShape;
  /** Started, and neither destroyed nor removed. */
  readonly present = new Set<number>();
  /** Destroyed or removed. */
  readonly gone = new Set<number>();
  readonly drained = new Set<number>();
  /** Created with an explicit assignment, so they do not grow either. */
  readonly pinnedTopics = new Set<string>();
  /** The partitions that the operator has moved. */
  readonly pinned = new Set<string>();
  readonly reached = new Set<GrowthMarker>();
  readonly lines: string[] = [];
  /** By node, when the rest of its disk was last filled. */
  readonly filledAt = new Map<number, number>();
  /** The mode that the operator chose. */
  mode: AutopilotMode;
  /** The operator is changing the voters. */
  changesVoters = false;
  /** The partition that the operator is asking to move. */
  movesByHand: string | null = null;
  /** The topic whose only partition is about to lose its majority, or has lost it. */
  lostTopic: string | null = null;
  /** What is happening, if that must move nothing. */
  calm: string | null = null;
  readonly #racks = new Map<number, string>();
  readonly #settings = new Map<number, readonly string[]>();
  /** Whether the members have `OTHER_DEFAULT`, because all nodes without it have been removed. */
  #hasOtherDefault = false;

  constructor(seed: string, shape: GrowthShape) {
    const settings = [
      `autopilot.initial=${shape.mode}`,
      `autopilot.dead.ms=${DEAD_MS}`,
      'autopilot.stable.ms=1000',
      `autopilot.interval.ms=${INTERVAL_MS}`,
      `autopilot.balance.min.bytes=${NEGLIGIBLE_BYTES}`,
      `disk.free.min.bytes=${RESERVE_BYTES}`,
      ...(shape.upgraded ? [`feature.level.initial=${FLOOR_LEVEL}`] : []),
      ...(shape.replicas > 0 ? [`default.replication.factor=${shape.replicas}`] : []),
    ];
    const { nodes, founders: voters, workload } = shape;
    super({ seed, nodes, voters, settings, segmentBytes: workload.segmentBytes, watchesMarkers: false });
    this.shape = shape;
    this.mode = shape.mode;
    const random = this.random('machines');
    for (const node of this.cluster.numbers()) {
      if (shape.racks > 0) this.#racks.set(node, `rack-${random.below(shape.racks)}`);
      if (shape.mixedSettings) this.#settings.set(node, this.#drawSettings(node));
      this.cluster.machine(node).disk.capacityBytes = 4 * GIB * (shape.unequalDisks ? 2 ** random.below(3) : 1);
    }
  }

  #drawSettings(node: number): readonly string[] {
    if (node <= this.shape.founders) return [`${RETENTION}=-1`];
    return present(JOINERS[this.random(`settings of ${node}`).below(JOINERS.length)], 'settings');
  }

  /** It differs from the members in a setting that must agree. */
  isLastResort(node: number): boolean {
    return (this.#settings.get(node)?.includes(OTHER_DEFAULT) ?? false) !== this.#hasOtherDefault;
  }

  onUnregistered(node: number): void {
    const left = [...this.image().brokers.keys()].filter((each) => each !== node);
    if (left.every((each) => this.isLastResort(each))) this.#hasOtherDefault = !this.#hasOtherDefault;
  }

  override async open(): Promise<this> {
    for (const node of this.cluster.numbers().slice(0, this.shape.founders)) this.add(node, []);
    await this.cluster.untilReady();
    return this;
  }

  /** Topics name no replication factor, so that they grow with the cluster. */
  override topic(name: string, shape: Partial<Omit<NewTopic, 'name'>> = {}): Promise<void> {
    return super.topic(name, { ...shape, replicationFactor: null });
  }

  /** Each change undoes its own faults, and the disks keep their sizes. */
  override heal(): void {
    this.cluster.world.network.heal();
  }

  /** Starts a node with an empty disk. */
  add(node: number, peers = [...this.present].filter((each) => each !== node)): void {
    const { cluster } = this;
    const rack = this.#racks.get(node);
    const join = peers.map((peer) => `${cluster.host(peer)}:9192`).join();
    cluster.configure(node, [
      ...(rack === undefined ? [] : [`rack=${rack}`]),
      ...(join ? [`join=${join}`] : []),
      ...(this.#settings.get(node) ?? []),
    ]);
    this.present.add(node);
    cluster.launch(node);
  }

  /** A founder starts again with the settings of its first day, so only the calls of its peers tell it of the cluster. */
  wipe(node: number): void {
    this.note(`node ${node} starts again with an empty disk`);
    this.cluster.kill(node);
    this.cluster.machine(node).wipe();
    if (node <= this.shape.founders) this.cluster.launch(node);
    else this.add(node);
  }

  destroy(node: number): void {
    this.cluster.kill(node);
    this.cluster.machine(node).wipe();
    this.present.delete(node);
    this.gone.add(node);
  }

  /** Other files take the disk up to this share. */
  fill(node: number, share: number): void {
    const { disk } = this.cluster.machine(node);
    disk.foreignBytes = Math.floor(share * disk.capacityBytes);
    this.filledAt.set(node, this.now());
  }

  fillOf(node: number): number {
    const { disk } = this.cluster.machine(node);
    return disk.usedBytes() / disk.capacityBytes;
  }

  /** The free bytes beyond `disk.free.min.bytes`. */
  spareOf(node: number): number {
    const { disk } = this.cluster.machine(node);
    return disk.capacityBytes - disk.usedBytes() - RESERVE_BYTES;
  }

  /** A node without a rack is a rack of its own. */
  rackOf(node: number): string | number {
    return this.#racks.get(node) ?? node;
  }

  /** The nodes that may get replicas and votes. */
  receivers(): readonly number[] {
    return [...this.present].filter((node) => !this.drained.has(node));
  }

  now(): number {
    return this.cluster.world.now();
  }

  note(text: string): void {
    this.lines.push(`${this.now().toFixed(1)} ${text}`);
  }

  image(): MetadataImage {
    return present(this.cluster.image(), 'a running node');
  }

  isPinned({ name, topic }: NamedPartition): boolean {
    return this.pinned.has(name) || this.pinnedTopics.has(topic.name);
  }

  /** All partitions but the one that is meant to be lost. */
  owedPartitions(image = this.image()): readonly NamedPartition[] {
    return partitionsOf(image).filter(({ topic }) => topic.name !== this.lostTopic);
  }

  /** The size of the partition's largest replica. */
  bytesOf({ topicId, index, replicas }: Partition): number {
    const hosted = replicas.flatMap((node) => this.cluster.node(node)?.node.hosting.partition(topicId, index) ?? []);
    return Math.max(0, ...hosted.map(({ replica }) => replica.log.sizeBytes));
  }

  /** For each receiver but the last resorts, the bytes and replicas that it has once all moves are complete, and its share of both. */
  loads(image = this.image()): readonly Load[] {
    const partitions = partitionsOf(image).map(({ partition }) => partition);
    const sharing = this.receivers().filter((node) => !this.isLastResort(node));
    const held = sharing.map((node) => {
      const own = partitions.filter((each) => (each.reassignment?.target ?? each.replicas).some((id) => id === node));
      const { capacityBytes } = this.cluster.machine(node).disk;
      const leads = own.filter((each) => (each.reassignment?.target ?? each.replicas)[0] === node).length;
      return {
        node,
        capacityBytes,
        leads,
        count: own.length,
        bytes: own.reduce((sum, each) => sum + this.bytesOf(each), 0),
      };
    });
    const sum = (key: 'bytes' | 'count' | 'leads' | 'capacityBytes'): number =>
      held.reduce((all, each) => all + each[key], 0);
    return held.map((each) => ({
      ...each,
      byteShare: (sum('bytes') * each.capacityBytes) / sum('capacityBytes'),
      countShare: sum('count') / held.length,
      leadShare: sum('leads') / held.length,
    }));
  }
}

export interface Load {
  readonly node: number;
  readonly bytes: number;
  readonly byteShare: number;
  readonly count: number;
  readonly countShare: number;
  readonly leads: number;
  readonly leadShare: number;
}

/** Whether the bytes are off by more than `slack` times what Autopilot tolerates. */
export function hasUnevenBytes({ bytes, byteShare }: Load, slack: number): boolean {
  return Math.abs(bytes - byteShare) > slack * Math.max(0.2 * byteShare, NEGLIGIBLE_BYTES);
}

/** Of replicas, or of preferred leaders. */
export function hasUnevenCount({ count, countShare, leads, leadShare }: Load): boolean {
  const isOff = (held: number, share: number): boolean => Math.abs(held - share) > Math.max(0.2 * share, 1);
  return isOff(count, countShare) || isOff(leads, leadShare);
}

export interface NamedPartition {
  readonly name: string;
  readonly topic: Topic;
  readonly partition: Partition;
}

export function partitionsOf(image: MetadataImage): readonly NamedPartition[] {
  return [...image.topicsById.values()].flatMap((topic) =>
    topic.partitions.map((partition) => ({ name: `${topic.name}-${partition.index}`, topic, partition })),
  );
}
