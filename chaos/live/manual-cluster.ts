/** Nodes that a test starts one by one with `flotilla node`, as an operator does: for upgrades, membership changes and restores. */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PROTOCOL_NAMES, PROTOCOLS } from '../../src/config/protocols.ts';
import type { ProtocolName } from '../../src/config/protocols.ts';
import { nodeRandom, reservePorts } from '../../src/platform/runtime/index.ts';
import { clusterEnvironment, flotillaProgram, LOG_LENGTH_MAX, settingFlags } from './node-program.ts';
import type { NodeSettings } from './node-program.ts';

export interface StartNodeOptions {
  readonly settings?: NodeSettings;
  /** The `flotilla` program of another installation. */
  readonly program?: string;
  /** Default `['node']`. */
  readonly args?: readonly string[];
  /** Default: this process's environment. */
  readonly env?: Readonly<Record<string, string | undefined>>;
}

/** One `flotilla node`. It shuts down when the process that started it ends. */
export class RealNodeProcess {
  /** Resolves to the exit code, or to null after a signal. */
  readonly exited: Promise<number | null>;
  readonly #child: ChildProcess;
  readonly #ready: Promise<boolean>;
  #log = '';

  constructor({ settings = {}, program = flotillaProgram(), args = ['node'], env = process.env }: StartNodeOptions) {
    const child = spawn(process.execPath, [program, ...args, ...settingFlags(settings)], {
      stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
      env: clusterEnvironment(env),
    });
    this.#child = child;
    const append = (text: string): void => void (this.#log = (this.#log + text).slice(-LOG_LENGTH_MAX));
    for (const stream of [child.stdout, child.stderr]) stream?.setEncoding('utf8').on('data', append);
    child.on('error', ({ message }) => append(message));
    this.exited = new Promise((resolve) => child.once('close', resolve));
    this.#ready = new Promise((resolve) => {
      child.on('message', ({ kind }: { readonly kind: string }) => (kind === 'ready' ? resolve(true) : undefined));
      child.once('close', () => resolve(false));
    });
  }

  /** The last MiB of its output. */
  get log(): string {
    return this.#log;
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  /** Resolves when it serves, which takes a majority of the voters. Rejects if it exits first. */
  async ready(): Promise<void> {
    if (!(await this.#ready)) throw new Error(`the node exited before it was ready:\n${this.#log.slice(-4000)}`);
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }

  /** Resolves as `exited` does. */
  stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    this.signal(signal);
    // A paused process handles no SIGTERM.
    this.signal('SIGCONT');
    return this.exited;
  }
}

/** Starts a node with exactly the given settings. */
export function startNode(options: StartNodeOptions): RealNodeProcess {
  return new RealNodeProcess(options);
}

export type PortName = 'kafka' | 'peer' | 'admin' | ProtocolName;

export interface ManualNodeOptions extends Pick<StartNodeOptions, 'settings' | 'program'> {
  /** Which of the cluster's sets of ports it uses. Default: that of its id. */
  readonly slot?: number;
}

const HOST = '127.0.0.1';
const PORT_NAMES: readonly PortName[] = ['kafka', 'peer', 'admin', ...PROTOCOL_NAMES];
const ONLY_BY_NAME: readonly PortName[] = PROTOCOL_NAMES.filter((name) => 'onlyByName' in PROTOCOLS[name]);
const SLOTS_MAX = 32;

/** Reserves a temporary directory, and ports for the node ids from 1 to `slots`. It starts no node. */
export async function manualCluster({ slots = 3 }: { readonly slots?: number } = {}): Promise<ManualCluster> {
  if (!Number.isInteger(slots) || slots < 1 || slots > SLOTS_MAX)
    throw new RangeError(`slots is ${slots}; use an integer from 1 to ${SLOTS_MAX}`);
  return new ManualCluster(await reservePorts(slots * PORT_NAMES.length, HOST, nodeRandom()));
}

export class ManualCluster {
  /** Holds the nodes' data directories. */
  readonly dataDir: string = mkdtempSync(join(tmpdir(), 'flotilla-'));
  readonly #reservation: { readonly ports: readonly number[]; readonly release: () => void };
  readonly #started = new Map<number, { readonly process: RealNodeProcess; readonly slot: number }>();

  constructor(reservation: { readonly ports: readonly number[]; readonly release: () => void }) {
    this.#reservation = reservation;
    process.once('exit', this.#remove);
  }

  /** The ids of the nodes that are running, in the order of their starts. */
  get ids(): number[] {
    return [...this.#started].flatMap(([id, { process }]) => (process.isRunning ? [id] : []));
  }

  /** The Kafka addresses of the nodes that are running. */
  get bootstrap(): string[] {
    return this.ids.map((id) => this.address(id));
  }

  /** The end of each node's latest log, to show after a failure. */
  get log(): string {
    return [...this.#started].map(([id, { process }]) => `node ${id}:\n${process.log.slice(-4000)}`).join('\n');
  }

  /** `host:port`, also of a node that has not been started. */
  address(id: number, name: PortName = 'kafka'): string {
    return `${HOST}:${this.#port(this.#started.get(id)?.slot ?? id, name)}`;
  }

  /** The value of the `voters` setting for these nodes. */
  voters(ids: readonly number[]): string {
    return ids.map((id) => `${id}@${this.address(id, 'peer')}`).join(',');
  }

  dataDirOf(id: number): string {
    return join(this.dataDir, `node-${id}`);
  }

  /** Its latest process. */
  node(id: number): RealNodeProcess {
    const started = this.#started.get(id);
    if (started === undefined) throw new Error(`node ${id} has not been started`);
    return started.process;
  }

  /** Gives the node its id, its directory and its ports. `settings` adds the rest, such as `voters` or `join`. */
  start(id: number, { settings = {}, slot = id, ...options }: ManualNodeOptions = {}): RealNodeProcess {
    if (this.ids.includes(id)) throw new Error(`node ${id} is running`);
    // A release refuses the settings of protocols that it does not know.
    const { protocols } = settings;
    const known = PORT_NAMES.filter((name) => !ONLY_BY_NAME.includes(name) || String(protocols).includes(name));
    const names = protocols === undefined ? known.slice(0, 3) : known;
    const ports = Object.fromEntries(names.map((name) => [`${name}.port`, this.#port(slot, name)]));
    const own = { 'node.id': id, 'data.dir': this.dataDirOf(id), ...ports };
    const started = startNode({ ...options, settings: { ...own, ...settings } });
    this.#started.delete(id);
    this.#started.set(id, { process: started, slot });
    return started;
  }

  /** Resolves to the exit codes of the nodes that were running. */
  stopNodes(signal: NodeJS.Signals = 'SIGTERM'): Promise<(number | null)[]> {
    return Promise.all(this.ids.map((id) => this.node(id).stop(signal)));
  }

  /** Kills all nodes and removes their data. */
  async stop(): Promise<void> {
    await this.stopNodes('SIGKILL');
    process.off('exit', this.#remove);
    this.#remove();
  }

  /** For `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  readonly #remove = (): void => {
    void this.stopNodes('SIGKILL');
    this.#reservation.release();
    rmSync(this.dataDir, { recursive: true, force: true, maxRetries: 5 });
  };

  #port(slot: number, name: PortName): number {
    const { ports } = this.#reservation;
    const port = PORT_NAMES.includes(name)
      ? ports[(slot - 1) * PORT_NAMES.length + PORT_NAMES.indexOf(name)]
      : undefined;
    if (port !== undefined) return port;
    throw new RangeError(`no ${name} port is reserved for node ${slot}; slots is ${ports.length / PORT_NAMES.length}`);
  }
}
