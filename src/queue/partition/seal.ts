/**
 * What the leader of a queue partition offers to a conditional deletion. A sealed partition takes no publish or forwarded batch and
 * does not serve its subscription, so its state stays as it was when the condition was checked.
 */

/** A note of the queue's subscription. Its value belongs to the deletion. */
export const SEAL_NOTE = 'deletion/seal';

export interface SealableLeader {
  readonly closed: boolean;
  /** Whether every subscription is served and has seen the whole log. */
  readonly isCurrent: boolean;
  /** Whether messages of the subscription are being forwarded, or are overdue for it. */
  isForwarding(group: string): boolean;
  /** Null unless it is sealed. May not be committed yet. */
  readonly seal: Uint8Array | null;
  /**
   * Takes effect at once; null unseals. A seal that is not `stored` ends with this leader. Returns false, and changes nothing, if
   * the log takes no writes.
   */
  setSeal(seal: Uint8Array | null, stored: boolean): boolean;
  /** Commits a record. True proves that this node still led the partition after the call, with everything before committed. */
  confirmLeadership(): Promise<boolean>;
  /**
   * Resolves when `isDone` is true, the leader closes or `timeoutMs` has passed. It is asked at once and after each turn, and may seal.
   * Publishes wait during
   * the first second, so that a steady stream of dead letters ends.
   */
  until(isDone: () => boolean, timeoutMs: number): Promise<void>;
}
