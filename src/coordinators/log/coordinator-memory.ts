/**
 * The memory limit of the coordinator partitions that one node leads. See docs/internals/state-memory.md.
 *
 * After failures a node may lead every partition of which it has a replica. So a partition's allowance is a node's limit divided by
 * that node's replicas, for the replica where that is least. A leader pools the allowances of its partitions, because ids are
 * unevenly spread.
 */
import type { NodeId } from '../../../raft/index.ts';
import type { Clock } from '../../../storage/index.ts';
import { clusterLimit, nodeLimit, noMemoryFor } from '../../cluster/memory/index.ts';
import type { StateKind } from '../../cluster/memory/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { limitedLog } from '../../platform/ports/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';

export interface CoordinatorMemoryOptions {
  readonly kind: StateKind;
  readonly topic: string;
  /** The part of the limit that only existing ids may grow into. */
  readonly reserve: number;
  readonly image: () => MetadataImage;
  readonly led: () => readonly { readonly partition: number; readonly chargedBytes: number }[];
  readonly clock: Clock;
  readonly sink: LogSink;
}

export class CoordinatorMemory {
  readonly #options: CoordinatorMemoryOptions;
  readonly #log: Pick<LogSink, 'log'>;
  #known: { readonly image: MetadataImage; readonly allowances: readonly number[] } | null = null;

  constructor(options: CoordinatorMemoryOptions) {
    this.#options = options;
    this.#log = limitedLog(options.sink, options.clock);
  }

  bytes(): number {
    return this.#options.led().reduce((sum, { chargedBytes }) => sum + chargedBytes, 0);
  }

  /** Where new ids are refused. */
  limit(): number {
    return Math.floor(this.#pooled() * (1 - this.#options.reserve));
  }

  get refusal(): string {
    return noMemoryFor(this.#options.kind, this.limit());
  }

  /** Whether the state of `id` may grow by `bytes`. Logs a refusal, because most responses have no room for a message. */
  admits(id: string, bytes: number, age: 'new' | 'existing'): boolean {
    const limit = age === 'new' ? this.limit() : this.#pooled();
    if (limit === Infinity || this.bytes() + bytes <= limit) return true;
    this.#log.log('warn', 'coordinator request rejected', { id, reason: this.refusal });
    return false;
  }

  #pooled(): number {
    const { kind, topic, led } = this.#options;
    const [image, partitions] = [this.#options.image(), led()];
    if (partitions.length === 0) return clusterLimit(image, kind);
    if (this.#known?.image !== image) this.#known = { image, allowances: allowancesOf(image, topic, kind) };
    const { allowances } = this.#known;
    return partitions.reduce((sum, { partition }) => sum + (allowances[partition] ?? Infinity), 0);
  }
}

function allowancesOf(image: MetadataImage, topic: string, kind: StateKind): readonly number[] {
  const partitions = image.topicsByName.get(topic)?.partitions ?? [];
  const counts = new Map<NodeId, number>();
  for (const { replicas } of partitions) for (const node of replicas) counts.set(node, (counts.get(node) ?? 0) + 1);
  return partitions.map(({ replicas }) =>
    Math.min(...replicas.map((node) => nodeLimit(image, node, kind) / (counts.get(node) ?? 1))),
  );
}
