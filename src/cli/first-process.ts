/**
 * The duties of process 1, which Flotilla is in a container without an init.
 *
 * The kernel drops a signal for process 1 unless it has a handler, and makes it the parent of every orphan: see pid_namespaces(7).
 */
import type { ChildProcess } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { loadLibc } from '../platform/runtime/index.ts';
import type { Libc } from '../platform/runtime/index.ts';

/** Those that end an ordinary process, with their numbers on Linux. */
const SIGNALS = { SIGHUP: 1, SIGINT: 2, SIGQUIT: 3, SIGTERM: 15 } as const;
type Signal = keyof typeof SIGNALS;

const WNOHANG = 1;
const PRELOAD_FLAG = /(^|\s)(-r|--require|--import|--(experimental-)?loader)\b/;

/** Call it once, before any other signal listener is added. */
export function actAsFirstProcess(): void {
  reapOrphans();
  // A preloaded module that adds and removes a listener leaves the same trace as a dropped signal.
  const hasPreload = PRELOAD_FLAG.test([...process.execArgv, process.env['NODE_OPTIONS'] ?? ''].join(' '));
  const dropped = hasPreload ? null : droppedSignal(readStatus());
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT'] as const)
    process.on(signal, () => {
      if (process.listenerCount(signal) === 1) process.exit(128 + SIGNALS[signal]);
    });
  if (dropped !== null) process.kill(process.pid, dropped);
}

/**
 * The signal that arrived while Node was loading, from the text of /proc/self/status.
 *
 * Node starts with one-shot handlers for SIGINT and SIGTERM, which raise the signal again to end the process. Process 1 survives
 * that, and then lacks the handler. If it lacks both, the system may just not report handlers.
 */
export function droppedSignal(status: string): Signal | null {
  const caught = BigInt(`0x${/^SigCgt:\s*([\da-f]+)$/m.exec(status)?.[1] ?? 0}`);
  const [first, second] = (['SIGINT', 'SIGTERM'] as const).filter(
    (signal) => ((caught >> BigInt(SIGNALS[signal] - 1)) & 1n) === 0n,
  );
  return second === undefined ? (first ?? null) : null;
}

/** Empty without /proc. */
function readStatus(): string {
  try {
    return readFileSync('/proc/self/status', 'latin1');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === undefined) throw error;
    return '';
  }
}

/** libuv waits only for the children that it started, and would never report the exit of one that was reaped here. */
function reapOrphans(): void {
  const own = new Set<ChildProcess>();
  process.getBuiltinModule('node:diagnostics_channel').subscribe('child_process', (message) => {
    const child = (message as { readonly process: ChildProcess }).process;
    own.add(child.once('close', () => own.delete(child)));
  });
  let libc: Libc | null = null;
  let hasWarned = false;
  process.on('SIGCHLD', () => {
    const known = new Set([1, ...[...own].map(({ pid }) => pid)]);
    try {
      // For a process that still runs, or is no child, the call does nothing.
      for (const pid of readdirSync('/proc').map(Number))
        if (pid > 0 && !known.has(pid)) (libc ??= loadLibc()).call('waitpid', pid, 0, WNOHANG);
    } catch (error) {
      if (!hasWarned) process.emitWarning(`cannot reap orphaned processes, so use an init: ${String(error)}`);
      hasWarned = true;
    }
  });
}
