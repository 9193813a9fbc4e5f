/** What the comparison needs from a job queue: sends, a worker, results and a count of unfinished jobs. */

export interface Email {
  readonly to: string;
  readonly subject: string;
  readonly number: number;
}

export const emailOf = (number: number): Email => ({
  to: `user-${number}@example.org`,
  subject: 'Your order has shipped',
  number,
});

export interface Receipt {
  readonly delivered: number;
}

export interface JobQueue {
  send(email: Email): Promise<unknown>;
  /** Resolves to the ids, once the jobs are synced to disk. */
  sendBulk(emails: readonly Email[]): Promise<readonly string[]>;
  /** Returns a function that stops the worker, and resolves once its jobs are recorded as finished. */
  work(handler: (email: Email) => Receipt | undefined, concurrency: number): () => Promise<void>;
  result(id: string): Promise<unknown>;
  unfinished(): Promise<number>;
}

/** Each parent waits for so many children, so many times. */
export interface TreeShape {
  readonly parents: number;
  readonly children: number;
  readonly stages: number;
}

export interface JobSystem {
  readonly name: string;
  queue(name: string, keepsResults: boolean): Promise<JobQueue>;
  /** Resolves to the milliseconds from the first send until every parent has read its children's results. */
  trees(name: string, shape: TreeShape, concurrency: number): Promise<number>;
  close(): Promise<void>;
}
