/**
 * The memory limit of the coordinator partitions that one node leads. See docs/internals/state-memory.md.
 *
 * After failures a node may lead every partition of which it has a replica. So a partition's allowance is a node's limit divided by
 * that node's replicas, for the replica where that is least. A leader pools the allowances of its partitions, because ids are
 * unevenly spread.
 */
import type { NodeId } from '../../../raft/index.ts';
import type { Clock } from '../../../storage/index.ts';
import { clusterLimit, heapCapacity, nodeShare, noMemoryFor } from '../../cluster/memory/index.ts';
import type { StateKind, StateMemory } from '../../cluster/memory/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { limitedLog } from '../../platform/ports/index.ts';
import type { Host, LogSink } from '../../platform/ports/index.ts';

/** With less of the old space in use, garbage included, the heap has room whatever is charged. */
const CROWDED_SHARE = 0.7;

export interface Heap {
  readonly state: StateMemory;
  readonly host: Pick<Host, 'oldSpaceBytes' | 'heapUsedBytes'>;
}

export interface CoordinatorMemoryOptions {
  readonly kind: StateKind;
  readonly topic: string;
  /** The part of the limit that only existing ids may grow into. */
  readonly reserve: number;
  readonly image: () => MetadataImage;
  readonly led: () => readonly {
    readonly partition: number;
    readonly chargedBytes: number;
    readonly isWithheld: boolean;
  }[];
  readonly heap?: Heap | undefined;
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
    return Math.floor(this.pooled() * (1 - this.#options.reserve));
  }

  get refusal(): string {
    return noMemoryFor(this.#options.kind, this.#isHeapShort ? 0 : this.limit());
  }

  get #isHeapShort(): boolean {
    return this.#options.heap?.state.isHeapShort === true;
  }

  /** Whether the state of `id` may grow by `bytes`. Logs a refusal, because most responses have no room for a message. */
  admits(id: string, bytes: number, age: 'new' | 'existing'): boolean {
    if (this.#isHeapShort) return this.reject(id);
    const limit = age === 'new' ? this.limit() : this.pooled();
    return limit === Infinity || this.bytes() + bytes <= limit || this.reject(id);
  }

  reject(id: string): false {
    this.#log.log('warn', 'coordinator request rejected', { id, reason: this.refusal });
    return false;
  }

  /** The partitions that are led here, but not loaded for lack of heap. */
  withheld(): readonly number[] {
    return this.#options.led().flatMap(({ partition, isWithheld }) => (isWithheld ? partition : []));
  }

  /** Whether the heap can take `bytes` more, by what is charged. The kind's own share always fits. */
  fitsHeap(bytes: number): boolean {
    const { heap, kind } = this.#options;
    if (heap === undefined || this.bytes() + bytes <= heap.state.limit(kind)) return true;
    return heap.state.heapBytes() + bytes <= heapCapacity(heap.host.oldSpaceBytes?.());
  }

  /** Whether a load must stop. Charges can be twice the truth, so the real heap has to agree. */
  isHeapExhausted(): boolean {
    const host = this.#options.heap?.host;
    const isCrowded = (host?.heapUsedBytes?.() ?? Infinity) > (host?.oldSpaceBytes?.() ?? Infinity) * CROWDED_SHARE;
    return isCrowded && !this.fitsHeap(0);
  }

  /** Where existing ids are refused. */
  pooled(): number {
    const { kind, topic, led } = this.#options;
    const [image, partitions] = [this.#options.image(), led()];
    if (partitions.length === 0) return clusterLimit(image, kind);
    if (this.#known?.image !== image)
      this.#known = {
        image,
        allowances: allowancesOf(image, topic, kind, this.#options.heap?.state.limit(kind) ?? Infinity),
      };
    const { allowances } = this.#known;
    const pool = partitions.reduce((sum, { partition }) => sum + (allowances[partition] ?? Infinity), 0);
    // The ceiling counts only what is led here, so new ids may use all that it leaves.
    return Math.min(pool, (this.#options.heap?.state.available(kind) ?? Infinity) / (1 - this.#options.reserve));
  }
}

function allowancesOf(image: MetadataImage, topic: string, kind: StateKind, ownLimit: number): readonly number[] {
  const partitions = image.topicsByName.get(topic)?.partitions ?? [];
  const counts = new Map<NodeId, number>();
  for (const { replicas } of partitions) for (const node of replicas) counts.set(node, (counts.get(node) ?? 0) + 1);
  // A limit of 0 is a shortage of heap. That node refuses for itself, and the other leaders go on.
  return partitions.map(({ replicas }) =>
    Math.min(...replicas.map((node) => (nodeShare(image, node, kind) || ownLimit) / (counts.get(node) ?? 1))),
  );
}
