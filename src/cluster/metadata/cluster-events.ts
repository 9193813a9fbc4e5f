/** Controller elections, fencings and demotions. The image holds the latest, so they outlive the log. */
import { nodeId } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';

/** Part of the format: every node must drop the same events. */
const CLUSTER_EVENTS_MAX = 1000;

export interface ClusterEvent {
  /** Cluster time, in milliseconds since 1970. */
  readonly time: number;
  /** Kinds and causes are listed in docs/operate/troubleshooting.md. Newer versions may add more. */
  readonly kind: string;
  readonly node: NodeId;
  /** Of the metadata group. */
  readonly term: number;
  readonly cause: string;
  /** The previous controller, or the other ends of broken links. */
  readonly peers: readonly NodeId[];
}

interface EventMessage {
  readonly time?: number | null;
  readonly kind?: string | null;
  readonly node?: number | null;
  readonly term?: number | null;
  readonly cause?: string | null;
  readonly peers?: number[] | null;
}

export function withEvent(events: readonly ClusterEvent[], event: ClusterEvent): readonly ClusterEvent[] {
  return [...events, event].slice(-CLUSTER_EVENTS_MAX);
}

export function writeEvent(event: ClusterEvent): EventMessage {
  return { ...event, peers: [...event.peers] };
}

export function readEvent({ time, kind, node, term, cause, peers }: EventMessage): ClusterEvent {
  return {
    time: time ?? 0,
    kind: kind ?? '',
    node: nodeId(node ?? 0),
    term: term ?? 0,
    cause: cause ?? '',
    peers: (peers ?? []).map((peer) => nodeId(peer)),
  };
}
