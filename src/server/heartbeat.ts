/** Sends a connection's heartbeats, and notices a client that has fallen silent. */
import { millis } from '../../raft/index.ts';
import type { Clock, Timer } from '../platform/ports/index.ts';
import type { ClientConnection } from './connection.ts';

export interface HeartbeatOptions {
  /** 0: the server sends none. */
  readonly sendMs: number;
  /** 0: the client sends none. */
  readonly checkMs: number;
  /** Checks without input after which the client counts as dead. Counting them keeps a stall of this node from being held against it. */
  readonly silentChecksMax: number;
  /** Not called while earlier output is unsent. */
  readonly send: () => void;
  /** True while the client is silent because the node does not read. */
  readonly isExcused: () => boolean;
  readonly onSilence: () => void;
}

export function startHeartbeat(connection: ClientConnection, clock: Clock, options: HeartbeatOptions): Timer {
  const timers: Timer[] = [];
  const repeat = (slot: number, intervalMs: number, tick: () => void): void => {
    timers[slot] = clock.setTimer(millis(intervalMs), () => {
      repeat(slot, intervalMs, tick);
      tick();
    });
  };
  let [bytesIn, silentChecks] = [-1, 0];
  const check = (): void => {
    silentChecks = connection.bytesIn > bytesIn || options.isExcused() ? 0 : silentChecks + 1;
    bytesIn = connection.bytesIn;
    if (silentChecks >= options.silentChecksMax) options.onSilence();
  };
  if (options.checkMs > 0) repeat(timers.length, options.checkMs, check);
  if (options.sendMs > 0) repeat(timers.length, options.sendMs, () => connection.unsentBytes === 0 && options.send());
  return { cancel: () => timers.forEach((timer) => timer.cancel()) };
}
