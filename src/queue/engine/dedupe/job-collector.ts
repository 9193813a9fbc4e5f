/** Finds the job ids whose jobs are gone, in passes over the rows, so that the owner can drop them like ended windows. */
import type { Clock } from '../../../../storage/index.ts';
import { longNow } from '../../../platform/ports/index.ts';
import type { IdOwner, JobRow } from './id-owner.ts';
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

export class JobCollector {
  readonly #host: CollectorHost;
  readonly #probe: JobProbe;
  /** The chunks that the current pass has yet to examine. */
  #pass: { next: number; readonly last: number } | null = null;
  #passAt: number;
  #kept = 0;
  #isProbing = false;
  #gone: JobRow[] = [];

  constructor(host: CollectorHost, probe: JobProbe) {
    this.#host = host;
    this.#probe = probe;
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
    const gone = await jobsIn(this.#probe, rows, ['gone', 'lost']);
    this.#isProbing = false;
    if (gone === null) return this.#endPass();
    this.#gone = rows.filter((row) => gone.has(row));
    this.#kept += rows.length - gone.size;
    this.#host.schedule();
  }

  #endPass(): void {
    this.#passAt = longNow(this.#host.clock) + PASS_EVERY_MS + this.#kept * PAUSE_MS_PER_JOB;
    this.#pass = null;
    this.#kept = 0;
  }
}
