/**
 * The script of a handler's thread. It loads the user's module, and gives it jobs whose calls go to the worker's own thread.
 * It is text, so that it needs no file of its own and no bundler rewrites it. `thread-messages.ts` describes what it exchanges.
 */

/** The key of a registered symbol that the thread's global object has. */
export const IN_HANDLER_THREAD = 'flotilla.handlerThread';

export const THREAD_SCRIPT = `
import('node:worker_threads').then(async ({ parentPort, workerData: { url, methods } }) => {
  const post = (message) => parentPort.postMessage({ flotilla: message });
  const buffer = (bytes) => bytes && Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const isObject = (value) => typeof value === 'object' && value !== null;
  const isPlain = (value) => ['string', 'number', 'boolean'].includes(typeof value);
  // For instanceof with the client's error classes.
  const brandOf = ({ name }) => ({ [Symbol.for('flotilla.' + name)]: true });
  const errorOf = (fields) => Object.assign(fields.name === 'TypeError' ? new TypeError() : new Error(), fields, brandOf(fields));
  const replies = new Map();
  let calls = 0;
  let current = null;

  function packError(error, depth) {
    const { name, message, stack, code, cause, errors } = error;
    const fields = Object.entries({ ...error, name, message, stack, code }).filter(([, value]) => isPlain(value));
    const isLast = depth >= 8;
    return {
      kind: 'error',
      fields: Object.fromEntries(fields),
      cause: isLast || cause === undefined ? undefined : packThrown(cause, depth + 1),
      errors: isLast || !Array.isArray(errors) ? undefined : errors.slice(0, 8).map((each) => packThrown(each, depth + 4)),
    };
  }

  function packThrown(value, depth = 0) {
    return typeof value?.message === 'string' ? packError(value, depth) : pack(value);
  }

  function pack(value) {
    if (value === undefined || isPlain(value) || value instanceof ArrayBuffer) return { kind: 'plain', value };
    if (ArrayBuffer.isView(value)) return { kind: 'plain', value: new Uint8Array(buffer(value)) };
    try {
      const text = JSON.stringify(value);
      return text === undefined ? { kind: 'invalid', reason: 'a ' + typeof value + ' has no JSON form' } : { kind: 'json', text };
    } catch (error) {
      return { kind: 'invalid', reason: String(error?.message) };
    }
  }

  function packOptions(options) {
    if (options instanceof Error) return packThrown(options);
    if (!isObject(options)) return pack(options);
    const entries = Object.entries(options).map(([key, value]) => [key, key === 'error' ? packThrown(value) : pack(value)]);
    return { kind: 'options', entries };
  }

  function call(run, method, argument) {
    const id = (calls += 1);
    const settles = method !== 'renew' && method !== 'progress';
    if (settles) run.settledBy ??= method;
    post({ kind: 'call', run: run.id, id, method, argument: settles ? packOptions(argument) : pack(argument) });
    const reply = new Promise((resolve) => replies.set(id, resolve));
    if (settles) run.settlements.push(reply);
    const result = reply.then(({ value, error }) => {
      // The worker reports a failed settlement, so one that nobody awaits need not end the thread.
      if (settles && error?.name === 'ClientError') void Promise.allSettled([result]);
      if (error !== undefined) throw errorOf(error);
      run.sawLockLost ||= !value;
      return value;
    });
    return result;
  }

  function jobOf(run, fields) {
    const value = buffer(fields.value);
    const rawHeaders = fields.rawHeaders.map((header) => ({ key: header.key, value: buffer(header.value) }));
    const shared = {
      ...Object.fromEntries(methods.map((method) => [method, (argument) => call(run, method, argument)])),
      text: () => value?.toString() ?? '',
      json: () => JSON.parse(value?.toString() ?? 'null'),
      get signal() {
        if (!run.usesSignal) post({ kind: 'signal', run: run.id });
        run.usesSignal = true;
        return run.controller.signal;
      },
      get lockLost() {
        const isLost = run.reasons.some(({ kind }) => kind === 'lock-lost');
        run.sawLockLost ||= isLost;
        return isLost;
      },
      [Symbol.for('flotilla.attempt')]: {
        get isUnfinished() {
          if (run.settledBy !== undefined) return run.settledBy !== 'ack';
          return run.sawLockLost === true || (run.usesSignal === true && run.reasons.length > 0);
        },
        onAbort(listener) {
          run.listeners.push(listener);
          for (const reason of run.reasons) listener(reason);
        },
      },
    };
    return Object.assign(Object.create(shared), fields, { value, rawKey: buffer(fields.rawKey), rawHeaders });
  }

  async function handle({ run: id, fields }) {
    const run = (current = { id, controller: new AbortController(), reasons: [], listeners: [], settlements: [] });
    let outcome;
    try {
      outcome = { kind: 'returned', value: pack(await handler(jobOf(run, fields))) };
    } catch (error) {
      const isAbort = run.reasons.includes(error) || run.reasons.includes(error?.cause);
      outcome = { kind: 'threw', value: packThrown(error), isAbort };
    }
    // A settlement that was refused, and that the handler did not await, must not turn into an acknowledgement.
    const answers = await Promise.all(run.settlements);
    if (outcome.kind === 'returned' && answers.length > 0 && answers.every(({ error }) => error?.name === 'TypeError'))
      outcome = { kind: 'threw', value: packThrown(answers[0].error), isAbort: false };
    current = null;
    // An unhandled rejection ends the thread first, and so fails this job instead of the next.
    setImmediate(post, outcome);
  }

  function abort({ run, reason: fields }) {
    if (current?.id !== run) return;
    const reason = errorOf(fields);
    current.reasons.push(reason);
    current.controller.abort(reason);
    for (const listener of current.listeners) listener(reason);
  }

  globalThis[Symbol.for('${IN_HANDLER_THREAD}')] = true;
  const loaded = await import(url);
  const handler = typeof loaded.default === 'function' ? loaded.default : loaded.default?.default;
  if (typeof handler !== 'function') throw new TypeError('its default export is not a function');
  parentPort.on('message', (message) => {
    if (message.kind === 'run') handle(message).catch(crash);
    else if (message.kind === 'abort') abort(message);
    else if (message.kind === 'exit') process.exit();
    else {
      replies.get(message.id)(message);
      replies.delete(message.id);
    }
  });
  post({ kind: 'ready' });
}).catch(crash);

// Whatever --unhandled-rejections says.
function crash(error) {
  setImmediate(() => {
    throw error;
  });
}
`;
