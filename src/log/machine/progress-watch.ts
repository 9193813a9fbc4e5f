/** Notices a machine that does not keep up with its group. It counts checks, not time, so that a paused process is no stuck machine. */

export const CHECKS_PER_PERIOD = 5;

export interface Progress {
  /** As far as the leader has said. */
  readonly committed: number;
  /** Committed, and in this replica's log. */
  readonly available: number;
  readonly applied: number;
  /** Changes with each command, and with each block of a snapshot that commands wait for. */
  readonly work: number;
}

export class ProgressWatch {
  #checks: Progress[] = [];

  check(progress: Progress): void {
    this.#checks = [...this.#checks.slice(-CHECKS_PER_PERIOD), progress];
  }

  /** Behind: it has not applied what was committed a period ago. Stuck: it had entries to apply, and has done nothing since. */
  verdict({ applied, work }: Progress): 'ok' | 'behind' | 'stuck' {
    const then = this.#checks.at(-CHECKS_PER_PERIOD - 1);
    if (then === undefined || applied >= then.committed) return 'ok';
    return applied === then.applied && work === then.work && applied < then.available ? 'stuck' : 'behind';
  }
}
