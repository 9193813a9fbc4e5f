/**
 * All replicas of this node: routes messages and connection changes to them, and ticks those that are due with one
 * timer, so that thousands of idle groups cost nothing.
 *
 * Only replicas that announced a due instant are looked at by a tick; those that want none any more are forgotten
 * until they announce one again. Ticks are at least `TICK_LEAST` apart, whatever the replicas say.
 *
 * Quorum groups are never idle. While there is one, an aligned timer sends the heartbeats of all of them in the wake-up of the node's
 * other periodic work. What is due only after its next run, such as an election timeout, needs no timer of its own.
 *
 * An ISR leader announces its high watermark one heartbeat after its last append. It does so a little earlier if the node ticks or
 * sends batches anyway.
 */
import { METADATA_GROUP, millis } from '../../../raft/index.ts';
import type { GroupId, Message, Millis, NodeId } from '../../../raft/index.ts';
import { eventTime } from '../../../storage/index.ts';
import type { Clock, Timer } from '../../../storage/index.ts';
import type { PeerIdentity } from '../peer/index.ts';
import type { Replica } from './replica.ts';
import type { TurnQueue } from './turn-queue.ts';

/** Least time between two ticks, in milliseconds. */
const TICK_LEAST = 5;
/** The share of a heartbeat interval by which an announcement may be early. */
const EARLY_SHARE = 1 / 4;

export class Replicas {
  readonly #clock: Clock;
  readonly #turns: TurnQueue;
  readonly isBacklogged: () => boolean;
  readonly #beforeTick: (() => void) | undefined;
  #messages = 0;
  readonly #byGroup = new Map<GroupId, Replica>();
  readonly #connected = new Map<NodeId, PeerIdentity>();
  /** Those that want ticks. */
  readonly #timed = new Set<Replica>();
  #timer: Timer | null = null;
  #timerDue = Number.POSITIVE_INFINITY;
  #heartbeatTimer: Timer | null = null;
  /** The latest time at which `#heartbeatTimer` fires. */
  #heartbeatDue = Number.POSITIVE_INFINITY;
  #tickedAt = Number.NEGATIVE_INFINITY;
  /** From then on, a round takes an announcement along. */
  #announceFrom = Number.POSITIVE_INFINITY;
  #commitsPaused = false;
  #closed = false;

  /** @param isBacklogged whether so much waits for this node's disk that it accepts no more batches */
  constructor(clock: Clock, turns: TurnQueue, isBacklogged: () => boolean = () => false, beforeTick?: () => void) {
    this.#beforeTick = beforeTick;
    this.#clock = clock;
    this.#turns = turns;
    this.isBacklogged = isBacklogged;
    const announce = (): boolean => {
      this.#timer?.cancel();
      if (!this.#closed) this.#tick(false);
      return false;
    };
    turns.onRound(() => {
      if (eventTime(clock).now() >= this.#announceFrom) turns.add({ flushSends: announce, hasSends: false });
    });
  }

  get size(): number {
    return this.#byGroup.size;
  }

  get(group: GroupId): Replica | null {
    return this.#byGroup.get(group) ?? null;
  }

  /** Adds a replica and tells it which peers are connected. */
  add(replica: Replica): void {
    this.#byGroup.set(replica.group, replica);
    if (this.#commitsPaused) this.#applyPause(replica);
    for (const peer of this.#connected.values()) replica.input(connectedInput(peer));
    const due = replica.nextDue();
    if (due !== null) this.noteDue(due, replica);
  }

  remove(group: GroupId): void {
    const replica = this.#byGroup.get(group);
    if (replica === undefined) return;
    replica.close();
    this.#timed.delete(replica);
    this.#byGroup.delete(group);
  }

  /** Stops or resumes the commits of all partitions on this node, including replicas that are added meanwhile. Metadata goes on. */
  pauseCommits(paused: boolean): void {
    this.#commitsPaused = paused;
    this.#turns.together(() => {
      for (const replica of [...this.#byGroup.values()]) this.#applyPause(replica);
    });
  }

  #applyPause(replica: Replica): void {
    if (replica.group !== METADATA_GROUP) replica.input({ kind: 'pause-commits', paused: this.#commitsPaused });
  }

  /** From other nodes, so far. */
  get messages(): number {
    return this.#messages;
  }

  /**
   * Messages for groups that this node does not (yet) host are dropped, and batches while its disk is too far behind: the leaders'
   * windows bound what waits of one log, not of all. Their senders try again. Of metadata there is little, and all else needs it.
   */
  onMessage(from: NodeId, group: GroupId, message: Message, attachment: Uint8Array): void {
    this.#messages += 1;
    const bringsBatches = message.kind === 'append' && message.batches.length > 0;
    if (bringsBatches && group !== METADATA_GROUP && this.isBacklogged()) return;
    if (message.kind === 'append-reply' && group !== METADATA_GROUP) this.#turns.onReply();
    this.#byGroup.get(group)?.receive(from, message, attachment);
  }

  /** A follower that receives an append in parts does not campaign meanwhile. */
  onPart(from: NodeId, group: GroupId): void {
    const replica = this.#byGroup.get(group);
    if (replica !== undefined && isQuorum(replica) && !replica.leads) replica.input({ kind: 'peer-alive', peer: from });
  }

  onQueued(peer: NodeId, group: GroupId, queuedAppends: number): void {
    this.#byGroup.get(group)?.onQueued(peer, queuedAppends);
  }

  onConnected(peer: PeerIdentity): void {
    this.#connected.set(peer.node, peer);
    for (const replica of [...this.#byGroup.values()]) replica.input(connectedInput(peer));
  }

  onDisconnected(node: NodeId): void {
    this.#connected.delete(node);
    for (const replica of [...this.#byGroup.values()]) replica.input({ kind: 'peer-disconnected', peer: node });
  }

  /** Only groups that vote act on the hint, which comes again with every refused reconnect. */
  onSuspect(node: NodeId): void {
    for (const replica of [...this.#byGroup.values()].filter(isQuorum)) replica.input({ kind: 'suspect', peer: node });
  }

  onRoom(): void {
    this.#turns.onRoom();
  }

  /** `replica` wants a tick no later than `due`. Before it was added it gets none: its owner may not be ready. */
  noteDue(due: Millis, replica: Replica): void {
    if (this.#byGroup.get(replica.group) !== replica) return;
    this.#timed.add(replica);
    this.#scheduleHeartbeats(replica);
    this.#tickAt(due);
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
    this.#heartbeatTimer?.cancel();
    for (const replica of this.#byGroup.values()) replica.close();
    this.#byGroup.clear();
    this.#timed.clear();
  }

  #tickAt(due: number): void {
    const at = Math.max(due, this.#tickedAt + TICK_LEAST);
    if (this.#closed || at >= this.#timerDue || at >= this.#heartbeatDue) return;
    this.#timer?.cancel();
    this.#timerDue = at;
    this.#timer = this.#clock.setTimer(millis(Math.max(0, at - this.#clock.now())), () => this.#tick(false));
  }

  #scheduleHeartbeats(replica: Replica): void {
    if (this.#heartbeatTimer !== null || this.#closed || !isQuorum(replica)) return;
    const { heartbeat } = replica.core.config;
    this.#heartbeatDue = this.#clock.now() + heartbeat;
    this.#heartbeatTimer = this.#clock.setTimer(heartbeat, () => this.#sendHeartbeats(), 'aligned');
  }

  #sendHeartbeats(): void {
    this.#heartbeatTimer = null;
    this.#heartbeatDue = Number.POSITIVE_INFINITY;
    for (const replica of this.#timed) this.#scheduleHeartbeats(replica);
    this.#timer?.cancel();
    this.#tick(true);
  }

  #tick(withHeartbeats: boolean): void {
    const now = this.#clock.now();
    this.#tickedAt = now;
    // Replicas announce what they want next while they are ticked; one timer is set when all have been.
    this.#timerDue = Number.NEGATIVE_INFINITY;
    this.#beforeTick?.();
    let next = Number.POSITIVE_INFINITY;
    // Heartbeats of all groups leave as one frame for each peer.
    this.#turns.together(() => {
      for (const replica of [...this.#timed]) {
        const due = replica.nextDue();
        const heartbeat = replica.leads && (isQuorum(replica) ? withHeartbeats : earliest(replica, due) <= now);
        if (heartbeat || (due !== null && due <= now)) replica.input({ kind: 'tick', heartbeat });
      }
    });
    this.#announceFrom = Number.POSITIVE_INFINITY;
    for (const replica of this.#timed) {
      const due = replica.nextDue();
      if (due === null) this.#timed.delete(replica);
      else next = Math.min(next, due);
      const from = earliest(replica, due);
      if (from > now) this.#announceFrom = Math.min(this.#announceFrom, Math.max(from, now + TICK_LEAST));
    }
    this.#timer = null;
    this.#timerDue = Number.POSITIVE_INFINITY;
    this.#tickAt(next);
  }
}

function isQuorum(replica: Replica): boolean {
  return replica.core.config.policy === 'quorum';
}

/** When an ISR leader may send what is due at `due`. */
function earliest(replica: Replica, due: Millis | null): number {
  if (due === null || isQuorum(replica)) return Number.POSITIVE_INFINITY;
  return due - replica.core.config.heartbeat * EARLY_SHARE;
}

function connectedInput(peer: PeerIdentity): Parameters<Replica['input']>[0] {
  return { kind: 'peer-connected', peer: peer.node, directory: peer.directory, incarnation: peer.incarnation };
}
