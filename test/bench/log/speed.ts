/** What the drivers of all three systems report, and the processes that they start. */
import { spawn } from 'node:child_process';
import type { ChildProcess, StdioOptions } from 'node:child_process';
import { once } from 'node:events';

export interface Speed {
  /** Writes a second, with 2,000 in flight. */
  readonly rate: number;
  /** Milliseconds, with one in flight. */
  readonly latencies: readonly number[];
}

export interface Rig {
  readonly directory: string;
  /** Six free ports. */
  readonly ports: readonly number[];
  /** Of each phase. */
  readonly seconds: number;
  readonly processes: Processes;
}

export class Processes {
  readonly #running = new Set<ChildProcess>();

  start(command: string, args: readonly string[], stdio: StdioOptions): ChildProcess {
    const child = spawn(command, args, { stdio });
    this.#running.add(child);
    child.once('exit', () => this.#running.delete(child));
    return child;
  }

  async kill(children: readonly ChildProcess[] = [...this.#running]): Promise<void> {
    await Promise.all(children.map((child) => (child.kill('SIGKILL'), once(child, 'exit'))));
  }
}
