/**
 * What a node is made of, and how it may end: the types between `start-node.ts` and `cluster-node.ts`.
 */
import type { Incarnation } from '../../raft/index.ts';
import type { Store } from '../../storage/index.ts';
import type { NodeConfig } from '../config/index.ts';
import type { ClusterPorts } from '../protocols/index.ts';

/** Why a node stopped by itself. */
export type NodeEnd =
  /** Another life of this node id has registered: two processes with one id. */
  | { readonly kind: 'superseded' }
  /** It founded a cluster although it was a member of another, or it must not join the one that it has found. */
  | { readonly kind: 'claimed'; readonly message: string; readonly next: string }
  /** It is new, and its settings would open a secured cluster, or found an open one. */
  | { readonly kind: 'insecure'; readonly message: string }
  /** `isReplaceable`: its files are damaged, and the other voters have a controller without it. */
  | { readonly kind: 'damaged'; readonly reason: string; readonly isReplaceable: boolean };

export interface ClusterNodeOptions {
  readonly config: NodeConfig;
  readonly ports: ClusterPorts;
  readonly store: Store;
  /** Identity of this life of the process. */
  readonly incarnation: Incarnation;
  readonly onReady: () => void;
  readonly onEnd: (end: NodeEnd) => void;
}
