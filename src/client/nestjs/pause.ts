/** Pauses on the clock port of the application's client, so that the simulator controls the timers of the NestJS module too. */
import { sleep } from '../../platform/ports/index.ts';
import { clockOf } from '../api/clock-of.ts';

export interface Pause {
  readonly over: Promise<void>;
  /** Ends it early. */
  end(): void;
}

/** A mock has no clock, so only `end` ends its pause. */
export function pause(clockOwner: object | null, durationMs: number): Pause {
  const [clock, wakers] = [clockOf(clockOwner), new Set<() => void>()];
  return {
    over: clock === null ? new Promise((resolve) => void wakers.add(resolve)) : sleep(clock, durationMs, wakers),
    end: () => wakers.forEach((wake) => wake()),
  };
}
