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
  let latestRun = 0;
  // The run that has started the code that is executing, also in a timer that outlives it.
  const origin = new (await import('node:async_hooks')).AsyncLocalStorage();
  process.on('exit', () => post({ kind: 'exiting', run: origin.getStore() ?? latestRun }));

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
    if (typeof value === 'function' || typeof value === 'symbol') return pack(String(value));
    if (!isObject(value)) return pack(value);
    return typeof value.message === 'string' ? packError(value, depth) : packJson(value, () => null);
  }

  // As in json-loss.ts.
  function findLoss(value) {
    const lost = (type, isTotal = false) => ({ path: '', type, isTotal });
    if (typeof value === 'number') return Number.isFinite(value) ? null : lost(String(value));
    if (!isObject(value)) return null;
    const isOrdinary = value.constructor === Object || Array.isArray(value);
    const type = isOrdinary ? 'Object' : Object.prototype.toString.call(value).slice(8, -1);
    if (type === 'Date' && Number.isNaN(Number(value))) return lost('invalid Date');
    if (typeof value.toJSON === 'function') return null;
    if (type !== 'Object') {
      if (/^(\\w+Array|String|Number|Boolean)$/.test(type) || value.size === 0) return null;
      const keys = Object.keys(value);
      if (keys.length === 0) return lost(type, type === 'Promise' || Number(value.size) > 0);
      if (type === 'Map' || type === 'Set' || (type === 'Error' && !keys.includes('message'))) return lost(type);
    }
    for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) {
      const loss = findLoss(value[key]);
      if (loss !== null) return { ...lost(loss.type), path: (typeof key === 'number' ? '[]' : '.' + key) + loss.path };
    }
    return null;
  }

  function packJson(value, lossOf) {
    try {
      const text = JSON.stringify(value);
      return text === undefined ? { kind: 'formless', type: typeof value } : { kind: 'json', text, loss: lossOf(value) };
    } catch (error) {
      return { kind: 'invalid', reason: String(error?.message) };
    }
  }

  function pack(value) {
    if (value === undefined || value === null || isPlain(value)) return { kind: 'plain', value };
    // The module may have given bigints a JSON form.
    if (typeof value === 'bigint' && value.toJSON === undefined) return { kind: 'plain', value };
    if (value instanceof ArrayBuffer || value instanceof SharedArrayBuffer) return pack(new Uint8Array(value));
    if (ArrayBuffer.isView(value)) return { kind: 'plain', value: new Uint8Array(buffer(value)) };
    return packJson(value, findLoss);
  }

  function packOptions(options) {
    if (options instanceof Error) return packThrown(options);
    if (!isObject(options)) return pack(options);
    const entries = Object.entries(options).map(([key, value]) => [key, key === 'error' ? packThrown(value) : pack(value)]);
    return { kind: 'options', entries };
  }

  // Only a value and a state travel as JSON. Options may have bytes and dates, and a queue travels by name.
  function packWait([stage, children, options]) {
    const cloned = (value) => ({ kind: 'plain', value });
    const fields = (object, packers) =>
      isObject(object)
        ? { kind: 'options', entries: Object.entries(object).map(([key, value]) => [key, (packers[key] ?? cloned)(value)]) }
        : pack(object);
    const queue = (value) => pack(isObject(value) ? (value.name ?? {}) : value);
    const list = Array.isArray(children)
      ? { kind: 'list', items: Array.from(children, (child) => fields(child, { queue, value: pack })) }
      : pack(children);
    return { kind: 'list', items: [pack(stage), list, fields(options, { state: pack })] };
  }

  const withBuffer = (value) => (value instanceof Uint8Array ? buffer(value) : value);

  async function* outcomes(run) {
    for (let from = 0, total = 1; from < total; ) {
      const page = await call(run, 'children', from);
      for (const outcome of page.outcomes) yield { ...outcome, result: withBuffer(outcome.result) };
      from += page.outcomes.length;
      total = page.total;
    }
  }

  // A promise that knows whether the handler has awaited it.
  class Reply extends Promise {
    static get [Symbol.species]() {
      return Promise;
    }
    then(...listeners) {
      this.onAwaited?.();
      return super.then(...listeners);
    }
  }

  function call(run, method, argument) {
    const id = (calls += 1);
    const settles = !['renew', 'progress', 'children'].includes(method);
    const packed = (method === 'waitFor' ? packWait : settles ? packOptions : pack)(argument);
    post({ kind: 'call', run: run.id, id, method, argument: packed });
    if (settles) run.settlements.set(id, method);
    run.unawaited.add(id);
    const reply = new Reply((resolve, reject) =>
      replies.set(id, ({ value, error, isRefused }) => {
        (isRefused ? run.settlements : run.unawaited).delete(id);
        run.sawLockLost ||= value === false;
        if (error === undefined) return resolve(value);
        // The worker reports these, so one that nobody awaits need not end the thread.
        if (isRefused ? run !== current : settles) void Promise.allSettled([reply]);
        reject(errorOf(error));
      }),
    );
    return Object.defineProperty(reply, 'onAwaited', { value: () => run.unawaited.delete(id) });
  }

  function jobOf(run, { limit, ...fields }) {
    const knownLimit = () => {
      if (limit.error !== undefined) throw errorOf(limit.error);
      return limit;
    };
    const value = buffer(fields.value);
    const rawHeaders = fields.rawHeaders.map((header) => ({ key: header.key, value: buffer(header.value) }));
    const shared = {
      ...Object.fromEntries(methods.map((method) => [method, (argument) => call(run, method, argument)])),
      waitFor: (...given) => call(run, 'waitFor', given),
      children: () => outcomes(run),
      text: () => value?.toString() ?? '',
      json: () => JSON.parse(value?.toString() ?? 'null'),
      get maxAttempts() {
        return knownLimit().maxAttempts;
      },
      get isLastAttempt() {
        return knownLimit().isLastAttempt;
      },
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
          const [settledBy] = run.settlements.values();
          if (settledBy !== undefined) return settledBy !== 'ack';
          return run.sawLockLost === true || (run.usesSignal === true && run.reasons.length > 0);
        },
        onAbort(listener) {
          run.listeners.push(listener);
          for (const reason of run.reasons) listener(reason);
        },
      },
    };
    const state = withBuffer(fields.state);
    return Object.assign(Object.create(shared), fields, { value, rawKey: buffer(fields.rawKey), rawHeaders, state });
  }

  async function handle({ run: id, fields }) {
    const controller = new AbortController();
    const run = (current = { id, controller, reasons: [], listeners: [], settlements: new Map(), unawaited: new Set() });
    latestRun = id;
    let outcome;
    try {
      outcome = { kind: 'returned', value: pack(await handler(jobOf(run, fields))), unawaited: [...run.unawaited] };
    } catch (error) {
      const isAbort = run.reasons.includes(error) || run.reasons.includes(error?.cause);
      outcome = { kind: 'threw', value: packThrown(error), isAbort };
    }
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
    if (message.kind === 'run') origin.run(message.run, handle, message).catch(crash);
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
