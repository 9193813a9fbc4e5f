/** A thread for work that cannot be split into slices, and that would stall the node's event loop. */

/** After anything but `done`, the next job gets a new thread. */
export type JobOutcome =
  | { readonly kind: 'done'; readonly value: unknown }
  | { readonly kind: 'timeout' }
  | { readonly kind: 'failed'; readonly reason: string };

export interface JobWorker {
  /** Jobs run one at a time, in order. They and their results are copied. Never rejects. */
  run(job: unknown): Promise<JobOutcome>;
}

/**
 * @param bundle a file of the build. It exports `createJobs()`, which returns the function that runs a job.
 * @param timeoutMs for one job, including the start of the thread
 */
export type OpenWorker = (bundle: string, timeoutMs: number) => JobWorker;
