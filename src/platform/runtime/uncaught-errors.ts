/** Observes the uncaught errors of the process, without handling them. */

/** One listener of the process serves all, because Node warns of more than ten. */
const listeners = new Set<() => void>();

function notify(): void {
  for (const listener of listeners) listener();
}

/** Returns the function that stops listening. */
export function onUncaughtError(listener: () => void): () => void {
  if (listeners.size === 0) process.on('uncaughtExceptionMonitor', notify);
  listeners.add(listener);
  return () => {
    if (listeners.delete(listener) && listeners.size === 0) process.off('uncaughtExceptionMonitor', notify);
  };
}
