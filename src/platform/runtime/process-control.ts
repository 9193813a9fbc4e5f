/**
 * Recognises other Flotilla processes on this machine, and asks them to shut down.
 *
 * On Windows, `process.kill` can only terminate (libuv's src/win/process.c), and Node cannot read a process's start time.
 * There a process listens on two named pipes, to which only its user and administrators may write:
 *
 *   flotilla-PID          takes the name of a stop signal
 *   flotilla-PID-BEGAN    exists while this process does, and not for a later one with its id
 */
import type { ChildProcess } from 'node:child_process';
import { closeSync, existsSync, openSync, readFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { Socket } from 'node:net';

/** A process, told apart from a later one with the same id. */
export interface StartedProcess {
  readonly pid: number;
  /** Its start time, in a form that depends on the platform; empty if unknown. */
  readonly began: string;
}

const STOP_SIGNALS = ['SIGTERM', 'SIGUSR2'] as const;
export type StopSignal = (typeof STOP_SIGNALS)[number];

const BEGAN_VARIABLE = '_FLOTILLA_BEGAN';
/** How long a new process may take to open its pipes. */
const STARTUP_MS = 10_000;
const RETRY_MS = 20;
const PIPE_IDLE_MS = 60_000;
/** Field 22 of /proc/<pid>/stat, counted after the name, which may hold anything. */
const BEGAN_AT = 19;

const isWindows = (): boolean => process.platform === 'win32';
const pipeName = (...parts: readonly (number | string)[]): string => `\\\\.\\pipe\\flotilla-${parts.join('-')}`;
const codeOf = (error: unknown): string | undefined => (error as NodeJS.ErrnoException).code;

/** Variables to add to a child's environment, and to pass to {@link startedProcess}. */
export function startVariables(): Readonly<Record<string, string>> {
  return isWindows() ? { [BEGAN_VARIABLE]: String(Date.now()) } : {};
}

/** Identifies this process, or a child that was just started with `variables`. */
export function startedProcess(pid: number, variables: NodeJS.ProcessEnv = process.env): StartedProcess {
  return { pid, began: (isWindows() ? variables[BEGAN_VARIABLE] : beganOf(pid)) ?? '' };
}

export function isAlive(started: StartedProcess | null): started is StartedProcess {
  if (started === null) return false;
  const { pid, began } = started;
  if (isWindows())
    return processExists(pid) && (Math.abs(Date.now() - Number(began)) < STARTUP_MS || hasPipe(pipeName(pid, began)));
  const actual = beganOf(pid);
  return actual !== null && (actual === began || actual === '' || began === '');
}

/** False also for a process that this user may not signal. */
export function processExists(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    if (codeOf(error) === undefined) throw error;
    return false;
  }
}

/** Empty if unknown, null if there is no such process. */
function beganOf(pid: number): string | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8');
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    // Z: dead, and not yet reaped by its parent.
    return fields[0] === 'Z' ? null : (fields[BEGAN_AT] ?? '');
  } catch (error) {
    if (codeOf(error) === undefined) throw error;
    if (existsSync('/proc/self/stat') || !processExists(pid)) return null;
    return process.platform === 'darwin' ? beganByPs(pid) : '';
  }
}

function beganByPs(pid: number): string {
  const { status, stdout } = process
    .getBuiltinModule('node:child_process')
    .spawnSync('/bin/ps', ['-o', 'lstart=', '-p', String(pid)], { encoding: 'utf8', env: { LC_ALL: 'C', TZ: 'UTC' } });
  return status === 0 ? stdout.trim() : '';
}

function hasPipe(name: string): boolean {
  try {
    closeSync(openSync(name, 'r'));
    return true;
  } catch (error) {
    // A busy pipe exists.
    return codeOf(error) !== 'ENOENT';
  }
}

/** Call once at start-up. On Windows, {@link requestStop} then reaches this process's signal listeners. */
export function acceptStopRequests(): void {
  if (!isWindows()) return;
  const began = (process.env[BEGAN_VARIABLE] ??= String(Date.now()));
  for (const name of [pipeName(process.pid), pipeName(process.pid, began)])
    createServer(readSignal)
      .on('error', (error) => process.emitWarning(`\`flotilla down\` cannot stop this process: ${error.message}`))
      .listen(name)
      .unref();
}

function readSignal(socket: Socket): void {
  const close = (): void => void socket.destroy();
  socket.unref().setTimeout(PIPE_IDLE_MS, close).on('error', close);
  socket.once('data', (bytes) => {
    close();
    const signal = STOP_SIGNALS.find((name) => name === bytes.toString());
    // As on Unix, a signal without a listener terminates the process.
    if (signal !== undefined && !process.emit(signal, signal)) process.kill(process.pid, 'SIGKILL');
  });
}

/** Asks a process to shut down, also a paused one. It may have exited already. */
export function requestStop(pid: number, signal: StopSignal): void {
  if (isWindows()) return writeSignal(pid, signal);
  try {
    process.kill(pid, signal);
    process.kill(pid, 'SIGCONT');
  } catch (error) {
    if (codeOf(error) !== 'ESRCH') throw error;
  }
}

/** Retries until a starting process has opened its pipe. */
function writeSignal(pid: number, signal: StopSignal): void {
  const socket = connect(pipeName(pid), () => socket.write(signal)).unref();
  socket.on('error', ({ syscall }: NodeJS.ErrnoException) => {
    if (syscall === 'connect' && processExists(pid)) setTimeout(() => writeSignal(pid, signal), RETRY_MS).unref();
  });
}

/** Kills a child or asks it to shut down, unless it has exited. */
export function endChild(child: ChildProcess, signal: StopSignal | 'SIGKILL'): void {
  if (signal === 'SIGKILL') child.kill(signal);
  else if (child.pid !== undefined && child.exitCode === null && child.signalCode === null)
    requestStop(child.pid, signal);
}
