/** One listener on an `AbortSignal` for any number of calls. Node warns of a leak at the eleventh. */

const callbacksOf = new WeakMap<AbortSignal, { readonly callbacks: Set<() => void>; readonly listener: () => void }>();

/** Returns the undo. */
export function onAbort(signal: AbortSignal, callback: () => void): () => void {
  let shared = callbacksOf.get(signal);
  if (shared === undefined) {
    const all = new Set<() => void>();
    shared = { callbacks: all, listener: () => all.forEach((each) => each()) };
    callbacksOf.set(signal, shared);
  }
  const { callbacks, listener } = shared;
  if (callbacks.add(callback).size === 1) signal.addEventListener('abort', listener);
  return () => {
    if (callbacks.delete(callback) && callbacks.size === 0) signal.removeEventListener('abort', listener);
  };
}
