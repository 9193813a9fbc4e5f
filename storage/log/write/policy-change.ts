/**
 * The change of a log's flush policy that is under way, if there is one.
 *
 * ```
 *  begin ── changes of the log are held back ── checkpoint durable ── end ─▶ they go to the pipeline, under the new policy
 * ```
 * No journal record and no segment write of two policies mix behind one checkpoint.
 *
 * A quarantine copy holds changes back in the same way, so that a truncation reaches the journal only after the copy is durable.
 * So do a deferred check of the log's files, and the write of its start state.
 */
import type { LogSettings } from '../../replica-log.ts';
import type { GroupRecord } from '../checkpoint/group-record.ts';
import type { LogFacts } from '../log-state.ts';

/** Whether a start must know of the change before anything is written under it. */
export function changesRecovery(before: LogSettings, wanted: LogSettings, { gaps }: GroupRecord): boolean {
  const isJournaled = wanted.flush === 'always';
  if (isJournaled !== (before.flush === 'always')) return true;
  // There may be nothing between two batches from now on: to a scan that would be damage.
  return !isJournaled && wanted.compact && !gaps;
}

/** One per log. */
export class PolicyChange {
  /** What the checkpoint that begins the new policy records; null: no change is under way. */
  #facts: LogFacts | null = null;
  #held: (() => void)[] = [];
  /** Waiting for the end; null: nothing is under way. */
  #onEnd: (() => void)[] | null = null;
  #copy: Promise<void> | null = null;

  /** Not null while a copy holds changes back. */
  get copy(): Promise<void> | null {
    return this.#copy;
  }

  get facts(): LogFacts | null {
    return this.#facts;
  }

  /** Calls `submit` now, or when the change is over. */
  pass(submit: () => void): void {
    if (this.#facts === null) submit();
    else this.#held.push(submit);
  }

  /** Holds everything back until `checkpoint` is durable. */
  async during(facts: LogFacts, checkpoint: () => Promise<void>): Promise<void> {
    this.#facts = facts;
    await checkpoint();
    this.#release();
  }

  /** Holds later changes back until `copy` resolves; for ever if it resolves to false. Checkpoints record `facts` meanwhile. */
  holdForCopy(facts: LogFacts, copy: () => Promise<boolean>): void {
    this.pass(() => {
      this.#facts = facts;
      this.#copy = copy().then((isCopied) => {
        this.#copy = null;
        if (isCopied) this.#release();
      });
    });
  }

  #release(): void {
    this.#facts = null;
    // One of them may start the next hold.
    for (const submit of this.#held.splice(0)) this.pass(submit);
  }

  /** Resolves when no policy change or copy is under way. */
  async ended(): Promise<void> {
    const waiting = this.#onEnd;
    if (waiting !== null) await new Promise<void>((resolve) => waiting.push(resolve));
    while (this.#copy !== null) await this.#copy;
  }

  /**
   * Runs `action`, which makes one change after the other as long as there is something to change. Beside one that runs it
   * only waits for that one's end.
   */
  async alone(action: () => Promise<void>): Promise<void> {
    if (this.#onEnd !== null) return this.ended();
    const onEnd: (() => void)[] = [];
    this.#onEnd = onEnd;
    await action();
    this.#onEnd = null;
    for (const resolve of onEnd) resolve();
  }
}
