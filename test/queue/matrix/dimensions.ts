/** The columns of the cost matrix: what a cluster holds at size N and at 10 N. */

const BASE = {
  /** Messages that wait in the queue `jobs`, beyond those that its consumers hold. */
  backlog: 2000,
  /** Messages in one batch of the log. */
  batch: 100,
  messageBytes: 200,
  /** The cache of recent batches. */
  tailBytes: 65_536,
  /** Messages in one peek, which has to ask each partition for some. */
  peeked: 200,
  priorities: 1,
  /** Distinct due times, or 0 for no delays. */
  dueTimes: 0,
  /** Distinct order keys, or 0 for no order. */
  keys: 0,
  /** Waiting consumers whose selectors match no message. */
  selectors: 0,
  /** So many hold messages of `jobs`, and as many wait on the queue `empty`. */
  consumers: 4,
  partitions: 1,
  /** Other queues, each with a consumer that holds one message. */
  queues: 0,
};

export type Shape = typeof BASE;

const vary =
  (name: keyof Shape, n: number, others: Partial<Shape> = {}) =>
  (scale: number): Shape => ({ ...BASE, ...others, [name]: n * scale });

export const DIMENSIONS: Record<string, (scale: number) => Shape> = {
  backlog: vary('backlog', 1500, { priorities: 5, keys: 500, dueTimes: 7 }),
  priorities: vary('priorities', 5),
  'due-times': vary('dueTimes', 5),
  keys: vary('keys', 150),
  selectors: vary('selectors', 4, { backlog: 1000 }),
  unmatched: vary('backlog', 600, { selectors: 2 }),
  consumers: vary('consumers', 50),
  partitions: vary('partitions', 3, { backlog: 8000, peeked: 2000 }),
  queues: vary('queues', 40),
  // At neither size does a message fit into the cache.
  'message-size': vary('messageBytes', 4096, { tailBytes: 4096, backlog: 200, batch: 5, priorities: 5 }),
  'batch-size': vary('batch', 50, { priorities: 50 }),
};
