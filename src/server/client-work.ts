/** What a connection waits for, besides its queue consumers. A node that has lost its peers closes those that wait in vain. */

/** Names its topic in one of the two ways. */
export interface ReadPartition {
  readonly name?: string | null;
  readonly topicId: string | null;
  readonly index: number;
}

const NONE: readonly ReadPartition[] = [];

export class ClientWork {
  /** Requests that a healthy cluster finishes promptly, such as publishes. Long polls do not count. */
  started = 0;
  finished = 0;
  /** The partitions of its last fetch or coordinator lookup, or those for which it was given no leader. */
  reads = NONE;
  /** The ids of the topics whose leaders it last asked for. */
  lookedUp: readonly string[] | 'all' | null = null;
  /** It was sent to a leader that is cut off with this node. If it asks again, it is disconnected. */
  isMisled = false;
  /**
   * It got an error that clients retry on the same node, so it waits although each request finishes.
   * Null while the node has a controller: sessions need not look.
   */
  isRefused: boolean | null = null;

  refuse(): void {
    if (this.isRefused !== null) this.isRefused = true;
  }

  track(request: Promise<unknown>): void {
    const finish = (): void => void (this.finished += 1);
    this.started += 1;
    request.then(finish, finish);
  }
}
