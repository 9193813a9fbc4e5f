/** What counts once as a clock, as a witness and as demoted: a rack if there are three or more, or else a machine. */
import type { NodeId } from '../../../raft/index.ts';
import type { MetadataImage } from './image.ts';
import { machineOf } from './machines.ts';

type Brokers = Pick<MetadataImage, 'brokers'>;

/** Of two, neither can be outvoted. */
export const DOMAINS_MIN = 3;

export class FailureDomains {
  readonly areRacks: boolean;
  readonly #image: Brokers;

  constructor(image: Brokers) {
    this.#image = image;
    this.areRacks = new Set([...image.brokers.keys()].flatMap((node) => this.#rackOf(node) ?? [])).size >= DOMAINS_MIN;
  }

  /** A rack's name, or the id of a machine that counts by itself. */
  of(node: NodeId): string | NodeId {
    return (this.areRacks ? this.#rackOf(node) : null) ?? machineOf(this.#image, node);
  }

  count(nodes: Iterable<NodeId> = this.#image.brokers.keys()): number {
    return new Set(Array.from(nodes, (node) => this.of(node))).size;
  }

  /** One node of each domain, unfenced if it has one. */
  representatives(): readonly NodeId[] {
    const brokers = [...this.#image.brokers.values()].sort((left, right) => Number(left.fenced) - Number(right.fenced));
    const chosen = new Map<string | NodeId, NodeId>();
    for (const { node } of brokers) if (!chosen.has(this.of(node))) chosen.set(this.of(node), node);
    return [...chosen.values()];
  }

  #rackOf(node: NodeId): string | null {
    const { brokers } = this.#image;
    return (brokers.get(machineOf(this.#image, node)) ?? brokers.get(node))?.rack ?? null;
  }
}
