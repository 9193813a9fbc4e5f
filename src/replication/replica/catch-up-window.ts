/**
 * Bounds the unacknowledged bytes that all groups of a node send to one peer that is catching up. The windows of many groups
 * together would overflow that peer's write backlog, and whatever it drops has to be sent again.
 *
 * The window is at most a quarter of the node's own backlog limit, so a peer with the same memory budget can take four leaders
 * at once.
 */
import type { CoreState, NodeId } from '../../../raft/index.ts';

export const CATCH_UP_BYTES_MAX = 32 << 20;

/** One per peer. */
export interface CatchUpWindow {
  /** Negative when the last grant has exceeded it. */
  freeBytes: number;
  /** In the order of their requests. */
  readonly waiting: Set<CatchUpShare>;
}

/** What one group holds of a peer's window. */
export class CatchUpShare {
  readonly #window: CatchUpWindow;
  readonly #onGranted: () => void;
  #wantedBytes = 0;
  /** For the append that is being read. */
  #grantedBytes = 0;
  #inflightBytes = 0;

  constructor(window: CatchUpWindow, onGranted: () => void) {
    this.#window = window;
    this.#onGranted = onGranted;
  }

  /** Whether one append may leave. If not, `onGranted` is called when it may. */
  acquire(bytes: number): boolean {
    if (this.#grantedBytes > 0) return true;
    this.#wantedBytes = bytes;
    if (this.#window.freeBytes > 0) this.#grant();
    else this.#window.waiting.add(this);
    return this.#grantedBytes > 0;
  }

  /** The append has left, or will not. Call {@link update} next. */
  endGrant(): void {
    this.#window.waiting.delete(this);
    this.#inflightBytes += this.#grantedBytes;
    this.#grantedBytes = 0;
  }

  /** Returns false if it holds and wants nothing any more. */
  update(inflightBytes: number): boolean {
    const window = this.#window;
    window.freeBytes += this.#inflightBytes - inflightBytes;
    this.#inflightBytes = inflightBytes;
    for (const share of window.waiting) {
      if (window.freeBytes <= 0) break;
      share.#grant();
      share.#onGranted();
    }
    return inflightBytes + this.#grantedBytes > 0 || window.waiting.has(this);
  }

  #grant(): void {
    this.#window.waiting.delete(this);
    this.#grantedBytes = this.#wantedBytes;
    this.#window.freeBytes -= this.#wantedBytes;
  }
}

/** The committed bytes in flight to `peer`. A replica that does not even answer probes may be offline, and must not block the others. */
export function catchUpBytes({ role, peers, now, config, highWatermark }: CoreState, peer: NodeId): number {
  const progress = role.kind === 'leader' ? role.progress.get(peer) : undefined;
  if (progress === undefined || peers.get(peer)?.connected !== true || progress.match >= highWatermark) return 0;
  return now - (progress.unansweredSince ?? now) > 2 * config.electionTimeoutMax ? 0 : progress.inflights.bytes;
}
