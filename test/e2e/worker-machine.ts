/** One `flotilla node` with workers on reserved ports, for the tests and the benchmark. */
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { nodeRandom, reservePorts } from '../../src/platform/runtime/index.ts';
import { startCommand } from './command.ts';
import { until } from './deadline.ts';

const WORKERS_MAX = 16;

export class WorkerMachine {
  readonly directory = mkdtempSync(join(tmpdir(), 'flotilla-workers-'));
  readonly ports: Readonly<Record<'kafka' | 'peer' | 'admin' | 'amqp' | 'beanstalk', number>>;
  /** Standard error since the last start. */
  log = '';
  /** The exit code, once the supervisor and all workers are gone. */
  closed: Promise<number | null> = Promise.resolve(null);
  environment: Readonly<Record<string, string>> = {};
  #child: ChildProcess | null = null;

  static async create(): Promise<WorkerMachine> {
    return new WorkerMachine((await reservePorts(5, '127.0.0.1', nodeRandom(), WORKERS_MAX)).ports);
  }

  private constructor([kafka = 0, peer = 0, admin = 0, amqp = 0, beanstalk = 0]: readonly number[]) {
    this.ports = { kafka, peer, admin, amqp, beanstalk };
  }

  get bootstrap(): string {
    return `127.0.0.1:${this.ports.kafka}`;
  }

  get pid(): number {
    return this.#child?.pid ?? 0;
  }

  /** Of the latest process of each worker. */
  get workerPids(): readonly number[] {
    const pids: number[] = [];
    for (const [, worker, pid] of this.log.matchAll(/"worker started".*"worker":(\d+),"pid":(\d+)/g))
      pids[Number(worker)] = Number(pid);
    return pids;
  }

  spawn(workers: number, settings: readonly string[] = []): void {
    const ports = Object.entries(this.ports).map(([name, port]) => `${name}.port=${port}`);
    const all = ['node.id=1', `data.dir=${this.directory}`, ...ports, ...settings];
    const child = startCommand(['node', '--workers', String(workers), ...all.flatMap((each) => ['-X', each])], {
      environment: this.environment,
    });
    this.log = '';
    child.stderr?.setEncoding('utf8').on('data', (text: string) => (this.log += text));
    // The workers share the supervisor's pipes, so these close with the last of them.
    this.closed = new Promise((resolve) => child.on('close', resolve));
    this.#child = child;
  }

  async start(workers: number, settings: readonly string[] = []): Promise<void> {
    this.spawn(workers, settings);
    await this.untilReady();
  }

  async untilReady(): Promise<void> {
    await until('ready', 30_000, async () => (await this.get('/readyz')) === 'ready\n').catch((error: unknown) => {
      throw new Error(this.log, { cause: error });
    });
  }

  async get(path: string): Promise<string> {
    return (await fetch(`http://127.0.0.1:${this.ports.admin}${path}`)).text();
  }

  stop(signal: NodeJS.Signals): Promise<number | null> {
    this.#child?.kill(signal);
    return this.closed;
  }

  async remove(): Promise<void> {
    await this.stop('SIGKILL');
    rmSync(this.directory, { recursive: true, force: true });
  }
}
