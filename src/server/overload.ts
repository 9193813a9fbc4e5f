/** How long a send may wait for the scheduler. After that it is refused, because its client is about to time out and send it again. */

/** A shorter wait is no overload, whatever the request's timeout. */
export const SEND_WAIT_MS_MIN = 250;
/** The rest of a request's time is needed to replicate it and to respond. */
const WAIT_SHARE = 3 / 4;

export function schedulerWaitMsMax(timeoutMs: number): number {
  return Math.max(SEND_WAIT_MS_MIN, timeoutMs * WAIT_SHARE);
}
