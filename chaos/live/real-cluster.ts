/**
 * A cluster of real processes for tests with stock clients: `flotilla up --chaos` on free ports and temporary data.
 *
 * ```
 *  test ──IPC──▶ up ──IPC──▶ node 1 … n
 * ```
 *
 * Each process ends when the channel from the one before it closes, and `up` removes the data. So nothing is left behind
 * by a test that forgot to stop its cluster, or was killed.
 */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ClientAccess } from '../../src/client/index.ts';
import { processExists, requestStop } from '../../src/platform/runtime/index.ts';
import type { CrashMode } from '../sim/index.ts';
import type { ClusterState, EncodedRecord } from './controller/fault-controller.ts';
import type { FaultProtocol } from './controller/request-actions.ts';
import { clusterEnvironment, flotillaProgram, LOG_LENGTH_MAX, settingFlags } from './node-program.ts';
import type { NodeSettings } from './node-program.ts';

export interface StartRealClusterOptions {
  /** For this kind of cluster it may be left away. */
  readonly clock?: 'real';
  /** 1 to 32; default 3. */
  readonly nodes?: number;
  /** Settings of all nodes, as in their configuration: `{ flush: 'os' }`. */
  readonly settings?: NodeSettings;
  /** Kafka port of the first node, as `up` takes it; default 0: any free ones. */
  readonly basePort?: number;
  /** Use TLS, logins and ACLs, as `up --secure` does. */
  readonly secure?: boolean;
  /** Protocols to serve beside Kafka, as `up --protocols` takes them. */
  readonly protocols?: readonly string[] | string;
  /** False: run production nodes without proxies, which can only be killed, stopped and started. Default true. */
  readonly faults?: boolean;
  /** Keeps the data here instead of in a temporary directory. A cluster that is there already restarts on its ports. */
  readonly dataDir?: string;
  /** The `flotilla` program of another installation. */
  readonly program?: string;
}

/** One node id, several, or all nodes. */
export type Nodes = number | readonly number[] | 'all';
/** Milliseconds, or a text such as `500ms`, `90s`, `1h30m` or `7d`. */
export type Duration = number | string;

export interface MessageFilter {
  /** How many requests or messages, counted across all nodes. Default 1. */
  readonly times?: number | 'always';
  readonly node?: Nodes;
  /** Default: every protocol that can express the fault. `native` is `flotilla/client`. */
  readonly protocol?: FaultProtocol;
  /** A queue or topic. For an AMQP or STOMP publish: its routing key or exchange. */
  readonly queue?: string;
}

export interface RequestFilter extends MessageFilter {
  /** Only requests on the Kafka port have one. */
  readonly clientId?: string;
}

export interface TopicRecord {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
  readonly headers: readonly { readonly key: string; readonly value: Buffer | null }[];
}

export interface RealNode {
  /** 1, 2, … */
  readonly id: number;
  /** `host:port` for Kafka clients. */
  readonly kafka: string;
  /** URL of the admin server. */
  readonly admin: string;
  readonly dataDir: string;
  /** `host:port`, if that protocol is served. */
  readonly beanstalk?: string;
  readonly openwire?: string;
  readonly stomp?: string;
  readonly rocketmq?: string;
  readonly rocketmqGrpc?: string;
  readonly amqp?: string;
  /** URL of RabbitMQ's management API, if it is served. */
  readonly management?: string;
  /** URL of the schema registry, if it is served. */
  readonly schemaRegistry?: string;
}

/** What `up -o json` printed when the cluster was ready. */
export interface ClusterInfo {
  readonly clusterId: string;
  readonly readyMs: number;
  readonly nodes: readonly RealNode[];
  readonly security?: ClientAccess;
}

interface ClusterFile {
  readonly nodes: readonly { readonly id: number; readonly process: { readonly pid: number } | null }[];
}

interface Answer {
  readonly call: number;
  readonly failure: string | null;
  readonly result?: unknown;
}

const POLL_MS = 10;
const ENDED = { failure: 'the cluster has ended' };

/** Starts a cluster and answers when all nodes serve. Rejects with what `up` said when it cannot. */
export async function startRealCluster(options: StartRealClusterOptions = {}): Promise<RealCluster> {
  const { nodes, settings = {}, dataDir, program = flotillaProgram() } = options;
  const isNew = dataDir === undefined || !existsSync(join(dataDir, 'cluster.json'));
  const basePort = options.basePort ?? (isNew ? 0 : undefined);
  const args = ['up', ...(dataDir === undefined ? ['--temp'] : ['--data', dataDir]), '-o', 'json'];
  if (nodes !== undefined) args.push('--nodes', String(nodes));
  if (basePort !== undefined) args.push('--base-port', String(basePort));
  if (options.secure === true) args.push('--secure');
  const protocols = [options.protocols ?? []].flat().join(',');
  if (protocols !== '') args.push('--protocols', protocols);
  if (options.faults !== false) args.push('--chaos');
  // Balancing would move partitions under a test. Another program may be a release without this setting.
  const defaults = isNew && options.program === undefined ? { 'autopilot.initial': 'repair' } : {};
  const up = spawn(process.execPath, [program, ...args, ...settingFlags({ ...defaults, ...settings })], {
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    env: clusterEnvironment(process.env),
    // Windows would kill `up` with this process, before it has removed the data.
    detached: process.platform === 'win32',
  });
  let log = '';
  up.stderr?.setEncoding('utf8').on('data', (text: string) => (log = (log + text).slice(-LOG_LENGTH_MAX)));
  const info = JSON.parse(await firstLine(up, () => log)) as ClusterInfo;
  return new RealCluster(up, info.nodes, info.security, { info, log: () => log });
}

function firstLine(up: ChildProcess, log: () => string): Promise<string> {
  return new Promise((resolve, reject) => {
    let out = '';
    up.stdout?.setEncoding('utf8').on('data', (text: string) => {
      out += text;
      if (out.includes('\n')) resolve(out);
    });
    up.once('error', reject);
    up.once('close', () =>
      reject(
        new Error(
          `the cluster did not start: ${log()
            .replace(/^flotilla: /, '')
            .trim()}`,
        ),
      ),
    );
  });
}

export class RealCluster {
  readonly nodes: readonly RealNode[];
  /** The CA and the admin login of a secure cluster. */
  readonly security: ClientAccess | null;
  readonly info: ClusterInfo;
  /** Resolves to the exit code of `up`, or to null if it was killed. */
  readonly exited: Promise<number | null>;
  readonly #up: ChildProcess;
  readonly #log: () => string;
  readonly #waiting = new Map<number, (answer: Omit<Answer, 'call'>) => void>();
  #calls = 0;
  #clockOffsetMs = 0;
  #isStopped = false;

  /** @param up that is ready */
  constructor(
    up: ChildProcess,
    nodes: readonly RealNode[],
    security: ClientAccess | null = null,
    {
      info = { clusterId: '', readyMs: 0, nodes },
      log = () => '',
    }: { readonly info?: ClusterInfo; readonly log?: () => string } = {},
  ) {
    this.info = info;
    this.#log = log;
    this.security = security;
    this.#up = up;
    this.nodes = nodes.map(({ pid: _pid, ...node }: RealNode & { readonly pid?: number }) => node);
    this.exited = new Promise((resolve) => up.once('exit', resolve));
    up.on('message', (message) => {
      const answer = message as Answer;
      this.#waiting.get(answer.call)?.(answer);
    });
    up.once('disconnect', () => {
      for (const settle of this.#waiting.values()) settle(ENDED);
    });
    // A test that forgets to stop it must be able to end.
    up.stdout?.destroy();
    (up.stderr as Socket | null)?.unref();
    up.channel?.unref();
    up.unref();
  }

  /** `host:port` of each node, as Kafka clients want them. */
  get bootstrap(): string[] {
    return this.nodes.map(({ kafka }) => kafka);
  }

  /** The cluster's directory, for the `--data` option of commands. */
  get dataDir(): string {
    return dirname(this.node(1).dataDir);
  }

  /** The last MiB of the nodes' warnings and errors, and of notes on their exits. */
  get log(): string {
    return this.#log();
  }

  node(id: number): RealNode {
    const node = this.nodes.find((each) => each.id === id);
    if (node === undefined) throw new Error(`there is no node ${id}`);
    return node;
  }

  /** The id of a node's latest process, or of the `up` process that supervises them. */
  pid(node: number | 'up'): number {
    const pid = node === 'up' ? this.#up.pid : this.#pidOf(node);
    if (pid === undefined) throw new Error(`there is no process of node ${node}`);
    return pid;
  }

  /** Resolves when every partition has a leader. */
  async createTopic(
    topic: string,
    partitions = 1,
    configs: Readonly<Record<string, string | number | boolean>> = {},
  ): Promise<void> {
    await this.perform('create-topic', { topic, partitions, configs });
  }

  /** Waits for a leader that is running and connected to a majority of the nodes. */
  async leader(topic: string, partition = 0, options: { readonly timeout?: Duration } = {}): Promise<number> {
    return (await this.perform<{ readonly leader: number }>('leader', { topic, partition, ...options })).leader;
  }

  /** Waits for a controller that is running and connected to a majority of the nodes. */
  async controller(options: { readonly timeout?: Duration } = {}): Promise<number> {
    return (await this.perform<{ readonly node: number }>('controller', options)).node;
  }

  /** All records of the topic, by partition and offset. By default without those of open or aborted transactions. */
  async records(
    topic: string,
    options: { readonly partition?: number; readonly isolation?: 'committed' | 'uncommitted' } = {},
  ): Promise<TopicRecord[]> {
    const { records } = await this.perform<{ readonly records: readonly EncodedRecord[] }>('records', {
      topic,
      ...options,
    });
    return records.map(({ key, value, headers, ...rest }) => ({
      ...rest,
      key: decoded(key),
      value: decoded(value),
      headers: headers.map((header) => ({ key: header.key, value: decoded(header.value) })),
    }));
  }

  /** The state of each node, and the active faults. */
  state(): Promise<ClusterState> {
    return this.perform('state');
  }

  /** kill -9; resolves when the processes are gone. */
  async kill(node: Nodes): Promise<void> {
    await Promise.all(this.#idsOf(node).map((id) => this.#call({ order: 'kill', node: id })));
  }

  /** Controlled shutdown; resolves when the processes are gone. */
  async stopNode(node: Nodes): Promise<void> {
    if (this.#hasFaults) return this.#inject('stop', { node });
    // With SIGUSR2 a node does not try to move its leaderships to nodes that are stopping too.
    const signal = node === 'all' ? 'SIGUSR2' : 'SIGTERM';
    const pids = this.#idsOf(node).flatMap((id) => this.#pidOf(id) ?? []);
    for (const pid of pids) requestStop(pid, signal);
    while (pids.some(processExists)) await sleep(POLL_MS);
    // Resolves when `up` has seen the exits too.
    await this.kill(node);
  }

  /** Starts dead nodes on their data and waits until they serve, which takes a majority. */
  async start(node: Nodes): Promise<void> {
    if (node === 'all' && this.#hasFaults) return this.#inject('start', { node });
    const ids = this.#idsOf(node).filter((id) => node !== 'all' || !isRunning(this.#pidOf(id)));
    await Promise.all(ids.map((id) => this.#call({ order: 'start', node: id })));
  }

  /** SIGSTOP, until `resume` or `heal`. Rejects on Windows. */
  pause(node: Nodes): Promise<void> {
    return this.#inject('pause', { node });
  }

  resume(node: Nodes): Promise<void> {
    return this.#inject('resume', { node });
  }

  /** kill -9, after which `mode` decides about the writes that were not synced. */
  powerLoss(node: Nodes, mode: CrashMode = 'lose-all'): Promise<void> {
    return this.#inject('power-loss', { node, mode });
  }

  /** Cuts these nodes off from the other nodes. Clients still reach them. */
  partition(nodes: Nodes): Promise<void> {
    return this.#inject('partition', { nodes });
  }

  /** Cuts each of these nodes off from all nodes and clients. */
  isolate(node: Nodes): Promise<void> {
    return this.#inject('isolate', { node });
  }

  cut(from: Nodes | 'clients', to: Nodes | 'clients', options: { readonly oneWay?: boolean } = {}): Promise<void> {
    return this.#inject('cut', { from, to, ...options });
  }

  /** Delays traffic in one direction. Null or 0 ends the delay. */
  delay(from: Nodes | 'clients', to: Nodes | 'clients', by: Duration | null): Promise<void> {
    return this.#inject('delay', { from, to, ms: by === null ? 0 : by });
  }

  /** Delays all traffic to and from these nodes. 0 ends the delay. */
  slow(node: Nodes, by: Duration): Promise<void> {
    return this.#inject('slow', { node, ms: by });
  }

  fillDisk(node: Nodes): Promise<void> {
    return this.#inject('fill-disk', { node });
  }

  freeDisk(node: Nodes): Promise<void> {
    return this.#inject('free-disk', { node });
  }

  /**
   * Answers requests with an error, without executing them: `failRequests('Produce', 'NOT_ENOUGH_REPLICAS')`,
   * `failRequests('GET /readyz', 503)`, or on every protocol `failRequests('publish', 'full')`.
   */
  failRequests(api: string, error: string | number, options: RequestFilter = {}): Promise<void> {
    return this.#inject('fail-requests', { api, error, ...options });
  }

  /** Executes requests and closes the connection instead of responding. With `hang` it stays open and silent. */
  dropResponses(api: string, options: RequestFilter & { readonly hang?: boolean } = {}): Promise<void> {
    return this.#inject('drop-responses', { api, ...options });
  }

  /** Stores a published message and closes the connection instead of confirming it. A publisher that retries stores it twice. */
  dropConfirms(options: RequestFilter & { readonly hang?: boolean } = {}): Promise<void> {
    return this.#inject('drop-confirms', options);
  }

  /** Delivers a message again after its consumer has acknowledged it. */
  deliverTwice(options: MessageFilter = {}): Promise<void> {
    return this.#inject('deliver-twice', options);
  }

  /** Expires a message's lock as it is delivered. It is delivered again, and the first consumer can no longer settle it. */
  expireLocks(options: MessageFilter = {}): Promise<void> {
    return this.#inject('expire-locks', options);
  }

  /** Ends all pauses and network, disk and request faults. With `start` it also restarts dead nodes. */
  heal(options: { readonly start?: boolean } = {}): Promise<void> {
    return this.#inject('heal', options);
  }

  /** Moves the wall clock of all nodes forward and runs retention. Heartbeats and timeouts keep real time. */
  advanceTime(by: Duration): Promise<void> {
    return this.#inject('advance-time', { by });
  }

  /** The nodes' wall clock, in milliseconds since 1970. */
  now(): number {
    return Date.now() + this.#clockOffsetMs;
  }

  /** Runs any action of the fault controller, as `POST /v1/<action>` does. */
  async perform<Result = unknown>(action: string, body: object = {}): Promise<Result> {
    const result = await this.#call({ order: 'fault', action, body });
    this.#clockOffsetMs = (result as { readonly clockOffsetMs?: number }).clockOffsetMs ?? this.#clockOffsetMs;
    return result as Result;
  }

  /** Ends all nodes and removes their data. With `dataDir` they shut down in order, and the data stays. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    if (this.#up.connected) this.#up.disconnect();
    this.#up.ref();
    await this.exited;
  }

  /** For `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  get #hasFaults(): boolean {
    return this.#up.spawnargs.includes('--chaos');
  }

  /** From the cluster file, which also knows the nodes that `flotilla node start` has started. */
  #pidOf(node: number): number | undefined {
    const { id } = this.node(node);
    const { nodes } = JSON.parse(readFileSync(join(this.dataDir, 'cluster.json'), 'utf8')) as ClusterFile;
    return nodes.find((each) => each.id === id)?.process?.pid;
  }

  #idsOf(node: Nodes): readonly number[] {
    return node === 'all' ? this.nodes.map(({ id }) => id) : [node].flat();
  }

  async #inject(action: string, body: object): Promise<void> {
    await this.perform(action, body);
  }

  async #call(order: object): Promise<unknown> {
    this.#calls += 1;
    const call = this.#calls;
    // Keeps this process alive until the answer is there, without a timer, which tests may have faked.
    this.#up.ref();
    const { failure, result } = await new Promise<Omit<Answer, 'call'>>((resolve) => {
      this.#waiting.set(call, resolve);
      this.#up.send({ call, ...order }, (error) => {
        if (error !== null) resolve(ENDED);
      });
    });
    this.#waiting.delete(call);
    if (this.#waiting.size === 0 && !this.#isStopped) this.#up.unref();
    if (failure !== null) throw new Error(failure);
    return result;
  }
}

function isRunning(pid: number | undefined): boolean {
  return pid !== undefined && processExists(pid);
}

function decoded(base64: string | null): Buffer | null {
  return base64 === null ? null : Buffer.from(base64, 'base64');
}
