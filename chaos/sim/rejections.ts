/** Gives the process's unhandled rejections to the world that is running, and to their usual listeners when none is. */
type Listener = (reason: unknown, promise: Promise<unknown>) => void;

/** Runs may overlap and end in any order. The latest gets the rejections. */
const running: Listener[] = [];
let usual: readonly Listener[] = [];

const dispatch: Listener = (reason, promise) => running.at(-1)?.(reason, promise);

/** Returns the function that ends the capture. */
export function captureRejections(listener: Listener): () => void {
  if (running.push(listener) === 1) {
    usual = process.listeners('unhandledRejection');
    process.removeAllListeners('unhandledRejection').on('unhandledRejection', dispatch);
  }
  return () => {
    const at = running.indexOf(listener);
    if (at < 0) return;
    running.splice(at, 1);
    if (running.length > 0) return;
    process.off('unhandledRejection', dispatch);
    for (const each of usual) process.on('unhandledRejection', each);
  };
}
