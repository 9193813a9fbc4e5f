/** The calls with which an application watches and manages its group. Types only. */
import type { CallOptions } from '../contract.ts';
import type { MachineStatus } from '../machine/index.ts';

export interface AdminOptions extends CallOptions {
  /** Replaces the log's `timeoutMs` for this call. A new voter may need long to catch up. */
  readonly timeoutMs?: number | undefined;
}

/** Who leads, as far as this node knows. */
export interface Leadership {
  readonly leader: number | null;
  /** Every later leader has a higher term, so a leader can use its own as a fencing token. */
  readonly term: number;
  readonly isLeader: boolean;
  /** Aborts when this node learns of a change, or closes. */
  readonly signal: AbortSignal;
}

export interface MemberStatus {
  readonly id: number;
  /** Null for a learner that connected without being added. */
  readonly address: string | null;
  readonly role: 'voter' | 'learner';
  /** A change of its vote that is not complete. `replacing`: it has returned with an empty directory. */
  readonly change: 'adding' | 'removing' | 'replacing' | null;
  /** It is connected to the reporting node, and has this log open. */
  readonly connected: boolean;
  /** Committed offsets that it has not acknowledged. Only the leader knows. */
  readonly lag: number | null;
  /** Absent if the member is not connected, or has no machine. */
  readonly machine?: Pick<MachineStatus, 'version' | 'maxVersion' | 'health'>;
}

/** One replica's view, as plain JSON. Later releases may add fields. */
export interface LogStatus {
  readonly name: string;
  readonly id: number;
  readonly role: 'leader' | 'follower' | 'candidate' | 'learner' | 'stopped';
  readonly term: number;
  readonly leader: number | null;
  readonly preferredLeader: number | null;
  readonly logStart: number;
  readonly logEnd: number;
  /** The offsets below this are committed. */
  readonly highWatermark: number;
  readonly pendingCalls: number;
  /** Leaders that this replica has seen since it was opened. */
  readonly leaderChanges: number;
  readonly members: readonly MemberStatus[];
  /** Null for a log without a machine. */
  readonly machine: MachineStatus | null;
  /** Offsets that this replica cannot read from its disk. A damaged snapshot counts as all that it covers. */
  readonly damaged: readonly { readonly firstOffset: number; readonly endOffset: number }[];
  /** Everything stored was checked within this time. Null: the scrub is off. */
  readonly scrubAgeMs: number | null;
  /** Empty when the log is healthy. */
  readonly problems: readonly string[];
}

export interface MachineAdmin extends GroupAdmin {
  /**
   * Raises the group's version, by default to `machine.version`, and resolves to it once this node has migrated. It waits for absent
   * members, and is refused unless all support that version and a trial of `migrate` on this node succeeds. It cannot be undone.
   */
  upgrade(version?: number, options?: AdminOptions): Promise<number>;
}

/** Every call works on any node, and concerns this log only. */
export interface GroupAdmin {
  status(): LogStatus;
  /** The metrics of all logs in this directory, in the Prometheus text format. */
  metrics(): string;
  leadership(): Leadership;
  /** Calls `listener` soon with the current leadership, and after each change. Returns the function that unsubscribes. */
  onLeadership(listener: (leadership: Leadership) => void): () => void;
  /** Resolves to the id of the new leader. Without `id`, that is the voter with the longest log. */
  transferLeadership(id?: number, options?: AdminOptions): Promise<number>;
  /** This voter takes over whenever it has caught up. Null: no preference. */
  setPreferredLeader(id: number | null, options?: AdminOptions): Promise<void>;
  /** Takes `id@host:port`, and resolves when that node has caught up and votes. */
  addVoter(member: string, options?: AdminOptions): Promise<void>;
  /** Also cancels an unfinished `addVoter`. The node remains a learner until it is closed. */
  removeVoter(id: number, options?: AdminOptions): Promise<void>;
  /** Takes `id@host:port`, and makes all members connect to that node. */
  addLearner(member: string, options?: AdminOptions): Promise<void>;
  /** Forgets its address. The node remains a learner until it is closed. */
  removeLearner(id: number, options?: AdminOptions): Promise<void>;
}
