/** Starts worker threads for the scripts of a client. They inherit the environment and the flags of the process. */
import type { Thread, ThreadListener } from '../ports/index.ts';

export async function startNodeThread(script: string, data: unknown, listener: ThreadListener): Promise<Thread> {
  const threads = await import('node:worker_threads');
  // With `eval`, the thread would skip the modules of `--import`.
  const thread = new threads.Worker(new URL(`data:text/javascript,${encodeURIComponent(script)}`), {
    workerData: data,
  });
  let thrown: unknown;
  thread.on('message', (message) => listener.onMessage(message));
  thread.on('error', (error) => (thrown ??= error));
  thread.on('exit', (code) => listener.onEnd(thrown ?? new Error(`the worker thread exited with code ${code}`)));
  return { post: (message) => thread.postMessage(message, []), terminate: () => void thread.terminate() };
}
