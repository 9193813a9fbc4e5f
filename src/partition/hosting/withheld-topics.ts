/**
 * Chooses the topics whose replicas this node leaves offline, because opening them would exhaust its heap. A replica that is
 * hosted stays so. See docs/internals/state-memory.md.
 */
import type { NodeId } from '../../../raft/index.ts';
import { heapCapacity, idleReplicaCost, ReplicaCharges } from '../../cluster/memory/index.ts';
import type { MetadataImage, Partition, Topic, TopicChange } from '../../cluster/metadata/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';

/** A node that must withhold replicas keeps only this much of the maximum, so that it has room to work. */
const KEPT_SHARE = 0.7;

export const WITHHELD_REMEDY = 'delete topics or queues, or restart the node with more memory';

export class WithheldTopics {
  readonly #self: NodeId;
  readonly #bytesMax: number;
  readonly #sink: LogSink;
  readonly #isHosted: (record: Partition) => boolean;
  readonly #charges = new ReplicaCharges();
  #topics: ReadonlyMap<string, Topic> = new Map();

  constructor(
    self: NodeId,
    oldSpaceBytes: number | undefined,
    sink: LogSink,
    isHosted: (record: Partition) => boolean,
  ) {
    this.#self = self;
    this.#bytesMax = heapCapacity(oldSpaceBytes);
    this.#sink = sink;
    this.#isHosted = isHosted;
  }

  has(topicId: string): boolean {
    return this.#topics.has(topicId);
  }

  /** The replicas that are offline, by the name of their topic. */
  replicas(): ReadonlyMap<string, readonly Partition[]> {
    return new Map([...this.#topics.values()].map((topic) => [topic.name, this.#missing(topic)]));
  }

  /** Returns the ids of the topics that were withheld until this image. */
  apply(image: MetadataImage, changes: readonly TopicChange[]): readonly string[] {
    if (this.#bytesMax === Infinity || changes.length === 0) return [];
    for (const { before, after } of changes) {
      if (before !== undefined) this.#charges.count(before, -1, idleReplicaCost);
      if (after !== undefined) this.#charges.count(after, 1, idleReplicaCost);
    }
    const before = this.#topics;
    this.#topics = this.#choose(image);
    for (const { id, name } of this.#topics.values())
      if (!before.has(id))
        this.#sink.log('error', 'replicas stay offline: the heap is too small for them', {
          topic: name,
          next: WITHHELD_REMEDY,
        });
    return [...before.keys()].filter((id) => !this.#topics.has(id));
  }

  /** The largest topics go first, so that the fewest are affected. Internal topics go last. */
  #choose(image: MetadataImage): ReadonlyMap<string, Topic> {
    const chosen = new Map<string, Topic>();
    const charged = this.#charges.on(this.#self);
    if (charged <= this.#bytesMax) return chosen;
    let excess = charged - this.#bytesMax * KEPT_SHARE;
    const candidates = [...image.topicsById.values()]
      .map((topic) => ({ topic, bytes: this.#missing(topic).length * idleReplicaCost(topic) }))
      .filter(({ bytes }) => bytes > 0)
      .sort(
        (a, b) =>
          Number(a.topic.internal) - Number(b.topic.internal) ||
          b.bytes - a.bytes ||
          (a.topic.name < b.topic.name ? 1 : -1),
      );
    for (const { topic, bytes } of candidates) {
      if (excess <= 0) break;
      chosen.set(topic.id, topic);
      excess -= bytes;
    }
    return chosen;
  }

  #missing({ partitions }: Topic): readonly Partition[] {
    return partitions.filter((record) => record.replicas.includes(this.#self) && !this.#isHosted(record));
  }
}
