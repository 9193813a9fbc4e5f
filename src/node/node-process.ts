/** How a node's process, or the supervisor of its workers, reports to its parent and ends. */
import { STOP_ALL } from './node-report.ts';
import type { NodeReport } from './node-report.ts';
import type { RealPorts } from './real-ports.ts';

export const USAGE = 64;
export const DATA = 65;
export const CONFIG = 78;

export function report(message: NodeReport): void {
  if (process.connected) process.send?.(message, undefined, {}, () => undefined);
}

/** Ends the process with a message for people, or for the parent to show. With `real`, it is queued after the pending log lines. */
export function refuse(exitCode: number, message: string, next: string, real?: RealPorts): never {
  const writeError = (text: string): void =>
    real === undefined ? void process.stderr.write(text) : real.log.writeText(text);
  if (process.send === undefined) writeError(`flotilla: ${message}\n${next === '' ? '' : `${next}\n`}`);
  else {
    writeError(`${JSON.stringify({ level: 'error', message, next })}\n`);
    report({ kind: 'refused', exitCode, message, next });
  }
  process.exit(exitCode);
}

const START_SIGNALS = ['SIGTERM', 'SIGINT', 'SIGHUP'] as const;

/** The node leads nothing yet, and its recovery can be interrupted at any point. */
function exitWhileStarting(signal: string): void {
  // The exit waits for disk operations that are under way. If one hangs, a second signal must end the process.
  for (const each of START_SIGNALS) process.off(each, exitWhileStarting);
  process.stderr.write(`flotilla: stopped by ${signal} while starting\n`);
  process.exit(0);
}

/** Holds until {@link shutdownOnSignals}. A parent with an IPC channel learns from the signal why its child has ended. */
export function exitOnEarlySignals(): void {
  if (process.send === undefined) for (const signal of START_SIGNALS) process.on(signal, exitWhileStarting);
}

/** Shuts down once, whatever the reason; a second signal of the same kind ends the process at once. */
export function shutdownOnSignals(real: RealPorts, stay: boolean, alone: () => void, stop: () => Promise<void>): void {
  let stopping = false;
  const shutdown = (why: string): void => {
    if (stopping) {
      if (process.send === undefined) process.exit(130);
      return;
    }
    stopping = true;
    real.ports.log.log('info', 'controlled shutdown', { why });
    void stop().then(() => {
      process.exit(0);
    });
  };
  process.on('SIGTERM', () => shutdown('SIGTERM'));
  process.on(STOP_ALL, () => {
    alone();
    shutdown('the whole cluster stops');
  });
  // On a terminal Ctrl-C reaches the whole group: `up` decides for its nodes.
  process.on('SIGINT', () => {
    if (!process.connected) shutdown('SIGINT');
  });
  // So does the hangup of a closed terminal. It can arrive twice, and the second one must not end the shutdown.
  process.on('SIGHUP', () => {
    if (!process.connected && !stopping) shutdown('SIGHUP');
  });
  // Last, because a pending signal is lost if it has no listener for a moment.
  for (const signal of START_SIGNALS) process.off(signal, exitWhileStarting);
  if (!stay) process.on('disconnect', () => shutdown('the parent has gone'));
}
