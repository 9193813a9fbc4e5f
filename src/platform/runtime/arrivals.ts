/** Tells how fast bytes come in from the network, without a timer. */
import type { Clock } from '../ports/index.ts';

export interface Arrivals {
  afterReceiving(bytes: number, arrived: () => void): void;
}

/** Calls `reached` each time that `bytes` have come in within a second, for as long as it returns true. */
export function watchRate(network: Arrivals, clock: Clock, bytes: number, reached: () => boolean): void {
  const since = clock.now();
  network.afterReceiving(bytes, () => {
    if (clock.now() - since > 1000 || reached()) watchRate(network, clock, bytes, reached);
  });
}
