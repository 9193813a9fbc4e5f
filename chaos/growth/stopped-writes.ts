/**
 * N11: when a move that Autopilot chose ends, it has stopped no partition that took writes before.
 *
 * Writers fill disks too. A move is therefore blamed only if its receiver lacks the space now, and would lack it with nothing but the
 * copies that were known at its start.
 */
import { addingReplicas, requiredReplicas } from '../../src/cluster/metadata/index.ts';
import type { MetadataImage } from '../../src/cluster/metadata/index.ts';
import { queueReserveBytes } from '../../src/partition/index.ts';
import { checked } from '../activity.ts';
import { violated } from '../workload/index.ts';
import { partitionsOf, STALE_MS } from './growth-stage.ts';
import type { GrowthStage, NamedPartition } from './growth-stage.ts';

const SAMPLE_MS = 100;

interface Move {
  readonly what: string;
  readonly tookWrites: ReadonlySet<string>;
  /** By receiver, the spare bytes that Autopilot could expect to be left. */
  readonly expectedSpare: ReadonlyMap<number, number>;
}

/** The space beyond the reserve that a replica needs for writes. */
export function neededBytes({ cluster }: GrowthStage, { partition }: NamedPartition): number {
  const { topicId, index, replicas } = partition;
  const [hosted] = replicas.flatMap((node) => cluster.node(node)?.node.hosting.partition(topicId, index) ?? []);
  return hosted?.settings.queue === undefined ? 0 : queueReserveBytes(hosted);
}

export class StoppedWrites {
  readonly #stage: GrowthStage;
  readonly #moves = new Map<string, Move>();
  #samples: readonly { readonly at: number; readonly spare: ReadonlyMap<number, number> }[] = [];

  constructor(stage: GrowthStage) {
    this.#stage = stage;
  }

  /** Remembers the spare bytes for as long as Autopilot may plan with them. */
  sample(): void {
    const stage = this.#stage;
    const at = stage.now();
    if (at < (this.#samples.at(-1)?.at ?? -Infinity) + SAMPLE_MS) return;
    const spare = new Map([...stage.present].map((node) => [node, stage.spareOf(node)]));
    this.#samples = [...this.#samples.filter((each) => each.at >= at - STALE_MS), { at, spare }];
  }

  onStart(before: MetadataImage, image: MetadataImage, name: string, receivers: readonly number[], what: string): void {
    const writable = partitionsOf(before).filter((each) => this.#takesWrites(before, each));
    const expectedSpare = new Map(
      receivers.map((node) => {
        const seen = this.#samples.map(({ spare }) => spare.get(node) ?? Infinity);
        return [node, Math.max(this.#stage.spareOf(node), ...seen) - this.#incomingBytes(image, node)];
      }),
    );
    this.#moves.set(name, { what, tookWrites: new Set(writable.map((each) => each.name)), expectedSpare });
  }

  /** The move is complete, cancelled or redirected. */
  onEnd(image: MetadataImage, name: string): void {
    const move = this.#moves.get(name);
    if (move === undefined) return;
    this.#moves.delete(name);
    checked('N11');
    for (const each of partitionsOf(image)) {
      if (!move.tookWrites.has(each.name) || this.#takesWrites(image, each)) continue;
      const filled = each.partition.replicas.find(
        (node) =>
          Math.max(move.expectedSpare.get(node) ?? Infinity, this.#stage.spareOf(node)) <
          neededBytes(this.#stage, each),
      );
      if (filled !== undefined)
        violated('N11', `${move.what}, which leaves ${each.name} no space for writes on node ${filled}`);
    }
  }

  #takesWrites(image: MetadataImage, named: NamedPartition): boolean {
    const stage = this.#stage;
    const { topic, partition } = named;
    const able = partition.isr.filter(
      (node) => stage.cluster.isReady(node) && stage.spareOf(node) >= neededBytes(stage, named),
    );
    return able.length >= requiredReplicas(image, topic, partition);
  }

  #incomingBytes(image: MetadataImage, node: number): number {
    const stage = this.#stage;
    return partitionsOf(image)
      .filter(({ partition }) => addingReplicas(partition).some((each) => each === node))
      .reduce((sum, { topic, partition }) => {
        const copied = stage.cluster.replica(node, topic.name, partition.index)?.replica.log.sizeBytes ?? 0;
        return sum + Math.max(0, stage.bytesOf(partition) - copied);
      }, 0);
  }
}
