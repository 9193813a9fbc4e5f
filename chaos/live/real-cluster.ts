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
import { join } from 'node:path';
import type { ClientAccess } from '../../src/client/index.ts';
import type { CrashMode } from '../sim/index.ts';
import type { ClusterState, EncodedRecord } from './controller/fault-controller.ts';
import { packageRoot } from './node-program.ts';

export interface StartRealClusterOptions {
  /** For this kind of cluster it may be left away. */
  readonly clock?: 'real';
  /** 1 to 32; default 3. */
  readonly nodes?: number;
  /** Settings of all nodes, as in their configuration: `{ flush: 'os' }`. */
  readonly settings?: Readonly<Record<string, string | number | boolean>>;
  /** Kafka port of the first node, as `up` takes it; default 0: any free ones. */
  readonly basePort?: number;
  /** Use TLS, logins and ACLs, as `up --secure` does. */
  readonly secure?: boolean;
  /** Protocols to serve beside Kafka, as `up --protocols` takes them. */
  readonly protocols?: readonly string[] | string;
  /** False: run production nodes without proxies, which can only be killed and started. Default true. */
  readonly faults?: boolean;
}

/** One node id, several, or all nodes. */
export type Nodes = number | readonly number[] | 'all';
/** Milliseconds, or a text such as `500ms`, `90s`, `1h30m` or `7d`. */
export type Duration = number | string;

export interface RequestFilter {
  /** How many requests, counted across all nodes. Default 1. */
  readonly times?: number | 'always';
  readonly node?: Nodes;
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
  readonly stomp?: string;
  readonly rocketmqGrpc?: string;
  readonly amqp?: string;
}

interface Answer {
  readonly call: number;
  readonly failure: string | null;
  readonly result?: unknown;
}

const ENDED = { failure: 'the cluster has ended' };

/** Starts a cluster and answers when all nodes serve. Rejects with what `up` said when it cannot. */
export async function startRealCluster(options: StartRealClusterOptions = {}): Promise<RealCluster> {
  const { nodes = 3, settings = {}, basePort = 0 } = options;
  const program = join(packageRoot(), 'dist', 'bin', 'flotilla.js');
  const args = ['up', '--temp', '--nodes', String(nodes), '--base-port', String(basePort), '-o', 'json'];
  if (options.secure === true) args.push('--secure');
  const protocols = [options.protocols ?? []].flat().join(',');
  if (protocols !== '') args.push('--protocols', protocols);
  if (options.faults !== false) args.push('--chaos');
  const flags = Object.entries(settings).flatMap(([key, value]) => ['-X', `${key}=${value}`]);
  const up = spawn(process.execPath, [program, ...args, ...flags], {
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    // They are for the test: a debugger that waits in every process would keep the nodes from starting.
    env: { ...process.env, NODE_OPTIONS: undefined },
  });
  const line = JSON.parse(await firstLine(up)) as {
    readonly nodes: readonly RealNode[];
    readonly security?: ClientAccess;
  };
  return new RealCluster(up, line.nodes, line.security);
}

function firstLine(up: ChildProcess): Promise<string> {
  return new Promise((resolve, reject) => {
    let out = '';
    let errors = '';
    up.stderr?.setEncoding('utf8').on('data', (text: string) => (errors += text));
    up.stdout?.setEncoding('utf8').on('data', (text: string) => {
      out += text;
      if (out.includes('\n')) resolve(out);
    });
    up.once('error', reject);
    up.once('close', () => reject(new Error(`the cluster did not start: ${errors.replace(/^flotilla: /, '').trim()}`)));
  });
}

export class RealCluster {
  readonly nodes: readonly RealNode[];
  /** The CA and the admin login of a secure cluster. */
  readonly security: ClientAccess | null;
  readonly #up: ChildProcess;
  readonly #ended: Promise<void>;
  readonly #waiting = new Map<number, (answer: Omit<Answer, 'call'>) => void>();
  #calls = 0;
  #clockOffsetMs = 0;
  #isStopped = false;

  /** @param up that is ready */
  constructor(up: ChildProcess, nodes: readonly RealNode[], security: ClientAccess | null = null) {
    this.security = security;
    this.#up = up;
    this.nodes = nodes.map(({ pid: _pid, ...node }: RealNode & { readonly pid?: number }) => node);
    this.#ended = new Promise((resolve) => up.once('exit', () => resolve()));
    up.on('message', (message) => {
      const answer = message as Answer;
      this.#waiting.get(answer.call)?.(answer);
    });
    up.once('disconnect', () => {
      for (const settle of this.#waiting.values()) settle(ENDED);
    });
    // A test that forgets to stop it must be able to end.
    up.stdout?.destroy();
    up.stderr?.destroy();
    up.channel?.unref();
    up.unref();
  }

  /** `host:port` of each node, as Kafka clients want them. */
  get bootstrap(): string[] {
    return this.nodes.map(({ kafka }) => kafka);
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
  stopNode(node: Nodes): Promise<void> {
    return this.#inject('stop', { node });
  }

  /** Starts dead nodes on their data and waits until they serve, which takes a majority. */
  async start(node: Nodes): Promise<void> {
    if (node === 'all') return this.#inject('start', { node });
    await Promise.all(this.#idsOf(node).map((id) => this.#call({ order: 'start', node: id })));
  }

  /** SIGSTOP, until `resume` or `heal`. */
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

  /** Answers requests with an error, without executing them: `failRequests('Produce', 'NOT_ENOUGH_REPLICAS')`. */
  failRequests(api: string, error: string, options: RequestFilter = {}): Promise<void> {
    return this.#inject('fail-requests', { api, error, ...options });
  }

  /** Executes requests and closes the connection instead of responding. With `hang` it stays open and silent. */
  dropResponses(api: string, options: RequestFilter & { readonly hang?: boolean } = {}): Promise<void> {
    return this.#inject('drop-responses', { api, ...options });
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

  /** Ends all nodes and removes their data. */
  stop(): Promise<void> {
    this.#isStopped = true;
    if (this.#up.connected) this.#up.disconnect();
    this.#up.ref();
    return this.#ended;
  }

  /** For `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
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

function decoded(base64: string | null): Buffer | null {
  return base64 === null ? null : Buffer.from(base64, 'base64');
}
