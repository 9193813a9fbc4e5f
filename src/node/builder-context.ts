/**
 * What a builder of one of the node's parts may use. Its type names the parts that it needs, and `build-parts.ts` passes
 * those that exist. The compiler therefore rejects a builder that runs before a part that it needs.
 */
import { present } from '../../raft/index.ts';
import type { NodeId } from '../../raft/index.ts';
import type { CommandPort } from '../cluster/controller/index.ts';
import type { MetadataGroup } from '../cluster/metadata-log/index.ts';
import type { MetadataImage } from '../cluster/metadata/index.ts';
import type { ClusterNodeOptions } from './node-options.ts';
import type { BuiltParts, NodeParts } from './node-parts.ts';

export type Needs<Part extends keyof BuiltParts = never> = BuilderContext & Pick<BuiltParts, Part>;

/** The node's state that exists before any part. */
type NodeState = Pick<NodeParts, 'options' | 'metadata' | 'metadataLeader' | 'image' | 'untilApplied' | 'commands'>;

/** Holds the node once all its parts are built. */
export interface Completion {
  node: NodeParts | null;
}

export class BuilderContext {
  readonly options: ClusterNodeOptions;
  readonly #state: NodeState;
  readonly #completion: Completion;

  constructor(state: NodeState, completion: Completion) {
    this.options = state.options;
    this.#state = state;
    this.#completion = completion;
  }

  /** A context with more parts. */
  with<Parts extends Partial<BuiltParts>>(parts: Parts): this & Parts {
    return Object.assign(new BuilderContext(this.#state, this.#completion), this, parts);
  }

  /** The whole node, for callbacks into parts that are built later. Throws while the node is being built. */
  get later(): NodeParts {
    return present(this.#completion.node, 'a node whose parts are all built');
  }

  get metadata(): MetadataGroup | null {
    return this.#state.metadata;
  }

  get metadataLeader(): NodeId | null {
    return this.#state.metadataLeader;
  }

  image(): MetadataImage {
    return this.#state.image();
  }

  untilApplied(applied: (image: MetadataImage) => boolean, timeoutMs: number): Promise<boolean> {
    return this.#state.untilApplied(applied, timeoutMs);
  }

  commands(): CommandPort {
    return this.#state.commands();
  }
}
