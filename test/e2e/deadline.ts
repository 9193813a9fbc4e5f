/** Waiting for conditions of real processes: with a deadline, never for a fixed time. */

const POLL_MS = 25;
const POLL_MAX_MS = 500;

/** A poll may be a request or a whole process, so a long wait polls less often. That makes it at most a tenth longer. */
function pause(waitedMs: number): number {
  return waitedMs < 1000 ? POLL_MS : Math.min(POLL_MAX_MS, waitedMs / 10);
}

/** Polls until `condition` gives something other than undefined and false. Rejects after `milliseconds`, naming `what`. */
export async function until<T>(
  what: string,
  milliseconds: number,
  condition: () => Promise<T | undefined | false> | T | undefined | false,
): Promise<T> {
  const start = performance.now();
  let last: unknown = null;
  for (;;) {
    try {
      const value = await condition();
      if (value !== undefined && value !== false) return value;
    } catch (error) {
      last = error;
    }
    const waitedMs = performance.now() - start;
    if (waitedMs > milliseconds) {
      const why = last instanceof Error ? `: ${last.message}` : '';
      throw new Error(`not within ${milliseconds} ms: ${what}${why}`, { cause: last });
    }
    await new Promise((resolve) => setTimeout(resolve, pause(waitedMs)));
  }
}

/** `promise`, or a rejection after `milliseconds` that names `what`. */
export async function within<T>(what: string, milliseconds: number, promise: Promise<T>): Promise<T> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`not within ${milliseconds} ms: ${what}`)), milliseconds);
  });
  try {
    return await Promise.race([promise, late]);
  } finally {
    clearTimeout(timer);
  }
}
