/** One listener for each abort signal. Many calls share a signal, and Node 20 warns above ten listeners. */

const callbacksOf = new WeakMap<AbortSignal, Set<() => void>>();

/** Returns a function that removes the callback. */
export function onAbort(signal: AbortSignal, callback: () => void): () => void {
  const callbacks = callbacksOf.get(signal) ?? new Set();
  if (!callbacksOf.has(signal)) signal.addEventListener('abort', () => callbacks.forEach((each) => each()));
  callbacksOf.set(signal, callbacks.add(callback));
  return () => void callbacks.delete(callback);
}
