/** A handler module for worker threads. The job's tag chooses what it does. */
import { threadId } from 'node:worker_threads';

const aborted = ({ signal }) =>
  new Promise((resolve) => signal.addEventListener('abort', () => resolve(signal.reason)));
const never = () => new Promise(() => undefined);

const HANDLERS = {
  echo: (job) => ({
    ...job,
    value: job.json(),
    limit: [job.maxAttempts, job.isLastAttempt],
    rawKey: job.rawKey.toString('hex'),
    url: new URL('https://example.org'),
    threadId,
  }),
  bytes: (job) => job.value.subarray(1),
  bigint: () => 1n,
  postpone: async (job) => (globalThis.postponed ? job.attempts : (globalThis.postponed = await job.postpone(50))),
  ack: (job) => void job.ack({ result: 'by hand' }),
  throw: () => Promise.reject(new TypeError('fetch failed', { cause: new Error('expired') })),
  reject: (job) => job.reject(new RangeError('too large')),
  misspell: (job) => void job.retry({ dealy: 1 }),
  exit: () => process.exit(0),
  stray: () => (setImmediate(() => JSON.parse('{')), never()),
  spin: () => {
    for (;;);
  },
  block: (job) => (Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, job.json()), job.attempts),
  busy: async (job) => {
    await job.progress(job.json() ? job.signal.aborted : false);
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  },
  litter: (job) => {
    const fail = { throw: () => JSON.parse('{'), reject: async () => JSON.parse('{') }[job.text()];
    globalThis.litter = setInterval(() => globalThis.hasVictim && fail(), 5);
  },
  victim: (job) => {
    globalThis.hasVictim = 'litter' in globalThis;
    return globalThis.hasVictim ? never() : job.attempts;
  },
  listen: async (job) => {
    const [{ kind }] = await Promise.all([aborted(job), job.progress('listening')]);
    if (kind === 'lock-lost') throw new Error(`${kind} ${job.lockLost}`);
  },
};

// oxlint-disable-next-line import/no-default-export -- a worker thread runs the default export
export default (job) => HANDLERS[job.tag](job);
