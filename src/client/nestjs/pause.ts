/** A pause on the client's clock. */
import { millis } from '../../../raft/index.ts';
import { clockOf } from '../api/clock-of.ts';

/** Resolves after the time, or once the signal aborts. A mock has no clock, so only the signal ends its pause. */
export function pause(clockOwner: object | null, durationMs: number, signal: AbortSignal): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const end = (): void => {
      timer?.cancel();
      signal.removeEventListener('abort', end);
      resolve();
    };
    const timer = clockOf(clockOwner)?.setTimer(millis(durationMs), end);
    signal.addEventListener('abort', end);
  });
}
