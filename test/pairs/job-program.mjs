/** A handler that interprets the program in its job, and broadcasts what it sees. It runs in a thread and in the process. */
/* oxlint-disable no-restricted-globals -- the dates are fixed values and read no clock */
const channel = new BroadcastChannel('job-programs');
channel.unref();

class Point {
  x = 1;
}

export const VALUES = {
  undefined: () => undefined,
  null: () => null,
  zero: () => 0,
  false: () => false,
  nan: () => Number.NaN,
  text: () => 'gr\u00fc\u00df \ud800',
  long: () => 'x'.repeat(5000),
  huge: () => 'x'.repeat(70_000),
  bigint: () => 1n,
  symbol: () => Symbol('s'),
  function: () => Math.abs,
  buffer: () => Buffer.from('abcd').subarray(1),
  words: () => Uint16Array.of(1, 2),
  arrayBuffer: () => Uint8Array.of(3).buffer,
  sharedBuffer: () => new SharedArrayBuffer(2),
  dataView: () => new DataView(new ArrayBuffer(4), 1),
  map: () => new Map([['a', 1]]),
  emptyMap: () => new Map(),
  namedSet: () => Object.assign(new Set([1]), { label: 's' }),
  blob: () => new Blob(['a']),
  iterator: () => [1].values(),
  pattern: () => /a/,
  date: () => new Date(0),
  invalidDate: () => new Date(Number.NaN),
  url: () => new URL('https://example.org'),
  instance: () => new Point(),
  bare: () => Object.assign(Object.create(null), { a: 1 }),
  formless: () => ({ toJSON: () => undefined }),
  circular: () => {
    const value = {};
    return Object.assign(value, { value });
  },
  error: () => new RangeError('too far'),
  codedError: () => Object.assign(new Error('failed', { cause: new Error('why') }), { code: 'E1' }),
  errors: () => new AggregateError([new Error('one'), 'two'], 'both'),
  errorLike: () => ({ name: 'Like', message: 'an error' }),
};

export const WRAPPERS = { array: (value) => [1, value], object: (value) => ({ a: 1, inner: value }) };

export const CALLS = {
  ack: (job) => job.ack(),
  ackWithResult: (job, result) => job.ack({ result }),
  retry: (job, error) => job.retry({ error }),
  retryLater: (job) => job.retry({ delay: '1h' }),
  misspelt: (job) => job.retry({ dealy: 1 }),
  postpone: (job) => job.postpone('1h'),
  badDelay: (job, value) => job.postpone(value === 0 ? -1 : value),
  reject: (job, error) => job.reject({ error }),
  rejectDirectly: (job, error) => job.reject(error),
  bury: (job, error) => job.bury({ error }),
  renew: (job) => job.renew(),
  progress: (job, value) => job.progress(value),
  look: (job) => [job.key, job.headers, job.tag, job.priority, job.attempts, job.value.length, job.lockLost],
  signal: (job) => job.signal.aborted,
};

const build = ({ name, wrappers }) => wrappers.reduce((value, wrapper) => WRAPPERS[wrapper](value), VALUES[name]());
const note = (job, ...seen) => channel.postMessage([job.topic, seen]);

async function take(job, { call, value, catches }) {
  try {
    note(job, call, await CALLS[call](job, build(value)));
  } catch (error) {
    note(job, call, error instanceof TypeError, error.message);
    if (!catches) throw error;
  }
}

async function interpret(job) {
  if (job.value === null) return null;
  const { attempts, interruption } = job.json();
  const { steps, ending, value } = attempts[job.attempts - 1];
  if (interruption !== null) {
    const aborted = new Promise((resolve) => job.signal.addEventListener('abort', resolve));
    await Promise.all([aborted, interruption === 'timeout' || job.progress('waiting')]);
    note(job, job.signal.reason.name, job.signal.reason.kind, job.lockLost);
  } else for (const step of steps) await take(job, step);
  // oxlint-disable-next-line typescript/only-throw-error -- handlers can throw anything
  if (ending === 'throw') throw build(value);
  if (ending === 'give up') job.signal.throwIfAborted();
  if (ending in CALLS) void CALLS[ending](job, build(value));
  return build(value);
}

// oxlint-disable-next-line import/no-default-export -- a worker thread runs the default export
export default interpret;
