/**
 * Logs that the process has run out of file descriptors.
 *
 * libuv does not report a failed accept: on EMFILE or ENFILE it closes the waiting connections itself. So the watch tries to open a
 * file after each accepted connection, which may have taken the last descriptor, and every second, because files take them too.
 */
import { subscribe } from 'node:diagnostics_channel';
import { closeSync, openSync } from 'node:fs';
import { devNull } from 'node:os';
import { millis } from '../../../raft/index.ts';
import type { Clock, LogSink } from '../ports/index.ts';

const CHECK_INTERVAL = millis(1000);
const LOG_INTERVAL_MS = 10_000;

const ADVICE = new Map([
  ['EMFILE', "raise `ulimit -n` or systemd's LimitNOFILE, or lower max.connections"],
  ['ENFILE', 'raise the limit of the whole system (fs.file-max on Linux)'],
]);

/** The error code of opening a file, or null. */
function openFailure(): string | null {
  try {
    closeSync(openSync(devNull, 'r'));
    return null;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? null;
  }
}

/** Call it once in a process. On Windows it does nothing, because sockets use no descriptors there. */
export function watchDescriptors(clock: Clock, log: LogSink): void {
  if (process.platform === 'win32') return;
  let loggedAt = -Infinity;
  const check = (): void => {
    if (clock.now() - loggedAt < LOG_INTERVAL_MS) return;
    const code = openFailure() ?? '';
    const next = ADVICE.get(code);
    if (next === undefined) return;
    loggedAt = clock.now();
    log.log('warn', 'out of file descriptors: new connections are closed', { code, next });
  };
  const tick = (): void => {
    clock.setTimer(CHECK_INTERVAL, tick, 'aligned');
    check();
  };
  subscribe('net.server.socket', check);
  tick();
}
