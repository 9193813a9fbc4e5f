/** The handler of the generated test. Each message says what to do, and a file that all members share records what happened. */
import { appendFileSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';
import { isMainThread } from 'node:worker_threads';

export const setup = JSON.parse(process.env.MEMBER);
export const client = createRequire(`${setup.root}/`)('flotilla/client');
export const note = (fields) => appendFileSync(setup.journal, `${JSON.stringify({ ...fields, pid: process.pid })}\n`);
const compute = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

const planned = () => Promise.reject(new Error('planned failure'));
/** Set for a member whose positions move only in transactions. */
let commit = null;
export const commitWith = (transaction) => (commit = transaction);

const MISHAPS = {
  throw: planned,
  poison: planned,
  catch: (message) => commit?.(message, planned).catch(() => undefined) ?? planned(),
  exit: () => process.exit(9),
  retry: (job) => job.retry({ delay: 50 }),
  postpone: (job) => job.postpone(50),
  'give up': (job) => new Promise((resolve) => job.signal.addEventListener('abort', resolve)),
  hang: () => (isMainThread ? new Promise(() => undefined) : compute(Infinity)),
};

async function run(message) {
  const { number, waitMs, computeMs, mishap, acks } = message.json();
  note({ event: 'start', number });
  if (waitMs !== null) await (waitMs === 0 ? Promise.resolve() : sleep(waitMs));
  const isFirst = () => !readFileSync(setup.journal, 'utf8').includes(`"mishap","number":${number},`);
  if (mishap === 'poison' || (mishap !== null && isFirst())) {
    note({ event: 'mishap', number });
    return MISHAPS[mishap](message);
  }
  compute(computeMs);
  note({ event: 'done', number });
  if (acks) await message.ack();
  await commit?.(message);
}

export const handle = setup.deduplicates ? client.deduplicate(run) : run;
// oxlint-disable-next-line import/no-default-export -- a worker thread runs the default export
export default handle;
