/** The state of a node, from what it knows about itself. `admission.ts` says what each state allows. */
import type { Incarnation, NodeId } from '../../../raft/index.ts';
import type { MetadataImage } from '../metadata/index.ts';

export type NodeState =
  | 'fenced'
  | 'demoted'
  | 'catching-up'
  | 'leaving'
  | 'starting'
  | 'isolated'
  | 'no-session'
  | 'serving';

/** What the health monitor found at its last tick. */
export interface HealthFacts {
  /** It reaches no controller, and a peer says that it is fenced or demoted. */
  readonly isOutdated: boolean;
  /** A recent heartbeat response said so, or a peer while that response is overdue. */
  readonly isDemoted: boolean;
  /** It reaches no majority of the voters. They may be down, or it may be cut off. */
  readonly isIsolated: boolean;
}

export interface NodeFacts {
  readonly health: HealthFacts;
  readonly isRegistered: boolean;
  /** It has been unfenced since its start. */
  readonly hasStarted: boolean;
  readonly isLeaving: boolean;
  /** Heartbeat responses have said so for a session timeout. A node that was only paused is unfenced sooner. */
  readonly staysFenced: boolean;
  /** False from the moment when the controller may have fenced it. */
  readonly hasSession: boolean;
}

export function nodeState(facts: NodeFacts): NodeState {
  if (facts.staysFenced || facts.health.isOutdated) return 'fenced';
  if (facts.health.isDemoted) return 'demoted';
  if (!facts.isRegistered) return 'catching-up';
  if (facts.isLeaving) return 'leaving';
  if (!facts.hasStarted) return 'starting';
  if (facts.hasSession) return 'serving';
  return facts.health.isIsolated ? 'isolated' : 'no-session';
}

/** Whether the image has the registration of this process, and so everything that was committed before it started. */
export function isRegistered(image: MetadataImage, node: NodeId, incarnation: Incarnation): boolean {
  return image.brokers.get(node)?.incarnation === incarnation;
}
