/**
 * One node: everything between its ports, put together.
 *
 * ```
 *  Kafka clients ─▶ KafkaServer ─▶ handlers ─▶ Hosting ─▶ Partition ─▶ Replica ─▶ ReplicaLog (Store)
 *  peers ─▶ PeerTransport ─▶ Replicas ─▶ Replica …                       │
 *                    └─▶ controller.* ─▶ Controller ─▶ MetadataGroup ────┘─▶ image ─▶ Hosting, coordinators, lifecycle
 * ```
 *
 * `build-parts.ts` builds the parts in order, most of them through the `*-wiring.ts` files. `start-sequence.ts` and `stop-sequence.ts`
 * start and stop them. Nothing here touches the outside but through `ports`; the same code runs in the simulator.
 */
import type { NodeId } from '../../raft/index.ts';
import type { CommandPort } from '../cluster/controller/index.ts';
import type { MetadataGroup } from '../cluster/metadata-log/index.ts';
import { emptyImage } from '../cluster/metadata/index.ts';
import type { MetadataImage } from '../cluster/metadata/index.ts';
import { buildParts } from './build-parts.ts';
import { BuilderContext } from './builder-context.ts';
import type { Completion } from './builder-context.ts';
import { commandPort } from './command-wiring.ts';
import type { ClusterNodeOptions } from './node-options.ts';
import type { NodeParts, BuiltParts } from './node-parts.ts';
import { SpaceReports } from './space-reports.ts';
import { startSequence } from './start-sequence.ts';
import { stopSequence } from './stop-sequence.ts';

// oxlint-disable-next-line typescript/no-unsafe-declaration-merging -- the constructor assigns a whole `BuiltParts`
export interface ClusterNode extends BuiltParts {}

// oxlint-disable-next-line typescript/no-unsafe-declaration-merging -- as above
export class ClusterNode implements NodeParts {
  readonly options: ClusterNodeOptions;
  readonly #context: BuilderContext;
  repairing: Promise<void> | null = null;
  hasHeardLeader = false;
  /** Called when the node starts or stops sending its queue clients away. */
  onAvailability: ((isAvailable: boolean) => void) | null = null;
  /** Called when the node becomes the controller. */
  onElected: ((term: number) => void) | null = null;
  readonly boundPorts = new Map<string, number>();
  metadata: MetadataGroup | null = null;
  metadataLeader: NodeId | null = null;
  lowOnSpace: readonly NodeId[] = [];
  readonly withoutSpace = new SpaceReports();
  stopped = false;

  constructor(options: ClusterNodeOptions) {
    this.options = options;
    const completion: Completion = { node: null };
    this.#context = new BuilderContext(this, completion);
    Object.assign(this, buildParts(this.#context));
    completion.node = this;
  }

  get kafkaPort(): number {
    return this.boundPorts.get('kafka') ?? 0;
  }

  image(): MetadataImage {
    return this.metadata?.image ?? emptyImage();
  }

  untilApplied(applied: (image: MetadataImage) => boolean, timeoutMs: number): Promise<boolean> {
    return this.waiters.until(applied, timeoutMs);
  }

  /** Resolves when the listeners are bound and the metadata group runs or is being repaired. Rejects with ListenError. */
  start(): Promise<void> {
    return startSequence(this);
  }

  /** Controlled shutdown: leaderships move away first, then everything closes; the store is closed by the owner. */
  stop(): Promise<void> {
    return stopSequence(this);
  }

  /** How handlers and the node itself ask the controller. */
  commands(): CommandPort {
    return commandPort(this.#context);
  }
}
