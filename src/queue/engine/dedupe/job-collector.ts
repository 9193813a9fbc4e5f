/**
 * Finds the job ids whose jobs are gone, in passes over the rows, so that the owner can drop them like ended windows.
 *
 * An id stays while a dead letter has it, because a lookup by job id finds nothing but the id's row.
 */
import type { Clock } from '../../../../storage/index.ts';
import { longNow } from '../../../platform/ports/index.ts';
import type { IdOwner, JobRow } from './id-owner.ts';
import type { HashedId } from './id-rows.ts';
import { jobsIn } from './job-probe.ts';
import type { JobProbe } from './job-probe.ts';

const PASS_EVERY_MS = 30_000;
/** Added for each job that a pass kept, which bounds the share of time that a backlog costs. */
const PAUSE_MS_PER_JOB = 0.05;
/** The first `result()` on a queue can bring the outcome of a job that finished just before. */
const AGE_MIN_MS = 15_000;

interface CollectorHost {
  readonly clock: Clock;
  schedule(): void;
}

export interface CollectorLink {
  readonly probe: JobProbe;
  /** For each id, whether a dead letter of the queue may have it. Null if the call failed. */
  haveLetters(ids: readonly HashedId[]): Promise<readonly boolean[] | null>;
}

export class JobCollector {
  readonly #host: CollectorHost;
  readonly #link: CollectorLink;
  /** The chunks that the current pass has yet to examine. */
  #pass: { next: number; readonly last: number } | null = null;
  #passAt: number;
  #kept = 0;
  #isProbing = false;
  #gone: JobRow[] = [];

  constructor(host: CollectorHost, link: CollectorLink) {
    this.#host = host;
    this.#link = link;
    this.#passAt = longNow(host.clock) + AGE_MIN_MS;
  }

  /** Call it in each turn. */
  step(owner: IdOwner): void {
    for (const row of this.#gone.splice(0)) owner.forgetJob(row);
    const { clock } = this.#host;
    if (this.#isProbing || !owner.hasJobs || longNow(clock) < this.#passAt) return;
    const pass = (this.#pass ??= { next: 0, last: owner.lastChunk });
    if (pass.next > pass.last) return this.#endPass();
    const { rows, next } = owner.jobRows(pass.next);
    pass.next = next;
    const wallNow = clock.wallNow();
    void this.#examine(rows.filter(({ time }) => Math.abs(wallNow - time) >= AGE_MIN_MS));
  }

  async #examine(rows: readonly JobRow[]): Promise<void> {
    this.#isProbing = true;
    const gone = await jobsIn(this.#link.probe, rows, ['gone', 'lost']);
    const ended = rows.filter((row) => gone?.has(row) === true);
    const haveLetters = ended.length === 0 ? [] : await this.#link.haveLetters(ended);
    this.#isProbing = false;
    if (gone === null || haveLetters === null) return this.#endPass();
    this.#gone = ended.filter((_row, at) => haveLetters[at] !== true);
    this.#kept += rows.length - this.#gone.length;
    this.#host.schedule();
  }

  #endPass(): void {
    this.#passAt = longNow(this.#host.clock) + PASS_EVERY_MS + this.#kept * PAUSE_MS_PER_JOB;
    this.#pass = null;
    this.#kept = 0;
  }
}
