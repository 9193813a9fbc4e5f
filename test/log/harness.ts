/** Embedded logs on the simulator: one machine per node, named `node<id>`, with its directory at `/data`. */
import { World } from '../../chaos/sim/index.ts';
import type { Machine } from '../../chaos/sim/index.ts';
import { present } from '../../raft/index.ts';
import type { LogOptions, LogPorts, Sizes } from '../../src/log/contract.ts';
import { LogError } from '../../src/log/errors.ts';
import type { ReplicatedGroup } from '../../src/log/group.ts';
import { openGroup } from '../../src/log/open-group.ts';
import { openLogOn } from '../../src/log/open-log.ts';
import type { Log } from '../../src/log/open-log.ts';
import { checkOptions } from '../../src/log/options.ts';

export const SMALL_SIZES: Sizes = {
  segmentBytes: 4096,
  journalFileBytes: 64 << 10,
  checkpointBytes: 256 << 10,
  tailBytes: 8192,
  batchBytes: 4096,
  snapshotChunkBytes: 1024,
  reusedBuffers: { bufferBytesMin: 32, freeBytesMax: 8192, poisons: true },
};

export const bytes = (text: string): Uint8Array => Buffer.from(text);
export const text = (data: Uint8Array): string => Buffer.from(data).toString();

/** The handle of node `id`. */
export const at = <T>(handles: readonly T[], id: number): T => present(handles[id - 1], `node ${id}`);

export class SimNodes {
  readonly world: World;
  readonly ids: readonly number[];
  readonly #sizes: Partial<Sizes>;
  readonly #ports = new Map<number, LogPorts>();

  constructor(seed: string | number, count = 3, sizes: Partial<Sizes> = SMALL_SIZES) {
    this.world = new World({ seed });
    this.ids = Array.from({ length: count }, (_, index) => index + 1);
    this.#sizes = sizes;
  }

  machine(id: number): Machine {
    return this.world.machine(`node${id}`);
  }

  /** The ports of the node's process, which is started if none runs. */
  ports(id: number): LogPorts {
    const running = this.machine(id).running ? this.#ports.get(id) : undefined;
    const ports = running ?? { ...this.machine(id).ports(), sizes: this.#sizes };
    this.#ports.set(id, ports);
    return ports;
  }

  options(id: number): LogOptions {
    return { id, directory: '/data', voters: this.ids.map((each) => `${each}@node${each}:7000`) };
  }

  /** Opens a log without a machine. */
  open(id: number, options: Partial<LogOptions> = {}): Promise<Log> {
    return this.run(openLogOn(this.ports(id), { ...this.options(id), ...options }));
  }

  async openAll(options: Partial<LogOptions> = {}): Promise<[Log, Log, Log]> {
    return [await this.open(1, options), await this.open(2, options), await this.open(3, options)];
  }

  /** Opens the group under a log's handle. */
  openGroup(
    id: number,
    options: Partial<LogOptions> = {},
    mode: 'log' | 'machine' = 'machine',
  ): Promise<ReplicatedGroup> {
    return this.run(openGroup(this.ports(id), checkOptions({ ...this.options(id), ...options }, mode, [])));
  }

  /** Runs the world until `promise` settles, for at most two virtual minutes. */
  run<T>(promise: Promise<T>): Promise<T> {
    return this.world.complete(promise, { milliseconds: 120_000 });
  }

  /** The error with which `promise` rejects. */
  failure(promise: Promise<unknown>): Promise<LogError> {
    return this.run(rejection(promise));
  }

  /** The node that last logged its election. */
  leader(): number {
    const termOf = (id: number): number => {
      const line = this.machine(id).log.lines.findLast((each) => each.includes('quorum leader changed'));
      return Number(/term\W+(\d+)/.exec(line ?? '')?.[1] ?? 0);
    };
    return this.ids.reduce((best, id) => (termOf(id) > termOf(best) ? id : best));
  }
}

export function rejection(promise: Promise<unknown>): Promise<LogError> {
  return promise.then(
    (value) => Promise.reject(new Error(`expected a LogError, but the call resolved to ${JSON.stringify(value)}`)),
    (error: unknown) => (error instanceof LogError ? error : Promise.reject(error as Error)),
  );
}

/** Everything that is committed and not trimmed, as text. */
export async function contents(log: Pick<Log, 'read'>): Promise<string[]> {
  const texts = [];
  for await (const { data } of log.read({ follow: false })) texts.push(text(data));
  return texts;
}
