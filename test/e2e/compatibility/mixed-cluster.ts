/** Three real nodes on loopback, each of which can be restarted from a different build. */
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runCommand, startCommand } from '../command.ts';
import type { CommandResult } from '../command.ts';
import { until } from '../deadline.ts';
import { freeBasePort } from '../free-ports.ts';
import { programOf } from './builds.ts';

export const NODES = [1, 2, 3];
export const TIMEOUT_MS = 90_000;

/** Small files, frequent snapshots, and no expiry: fixtures are opened years after they were written. */
const SETTINGS = {
  'journal.file.bytes': 65_536,
  'metadata.snapshot.bytes': 4096,
  'offsets.topic.num.partitions': 2,
  'transaction.state.log.num.partitions': 2,
  'group.initial.rebalance.delay.ms': 0,
  'log.retention.ms': -1,
  'offsets.retention.minutes': 2 ** 31 - 1,
  'transactional.id.expiration.ms': Number.MAX_SAFE_INTEGER,
  'transaction.max.timeout.ms': 2 ** 31 - 1,
};

/** The first release knows none of these. Ports are given by their distance from the Kafka port. */
const PROTOCOL_PORTS = { beanstalk: 200, amqp: 250, stomp: 300, rocketmq: 255, 'rocketmq.grpc': 305 };
const LEVEL_2_SETTINGS = { protocols: 'all', authorizer: true, 'super.users': 'User:ANONYMOUS' };

interface NodeProcess {
  readonly child: ChildProcess;
  readonly exited: Promise<number | null>;
  log: string;
}

export class MixedCluster {
  readonly directory = mkdtempSync(join(tmpdir(), 'flotilla-compatibility-'));
  readonly nodes = new Map<number, NodeProcess>();
  /** Set it before the nodes start. */
  servesAllProtocols = false;
  readonly #basePort: number;

  constructor(basePort: number) {
    this.#basePort = basePort;
  }

  get brokers(): string[] {
    return NODES.map((id) => `127.0.0.1:${this.#ports(id)['kafka.port']}`);
  }

  address(id: number, protocol: string): string {
    return `127.0.0.1:${this.#ports(id)['kafka.port'] + PROTOCOL_PORTS[protocol]}`;
  }

  start(id: number, build: string, dataDirectory = `node-${id}`): NodeProcess {
    const voters = NODES.map((voter) => `${voter}@127.0.0.1:${this.#ports(voter)['peer.port']}`).join();
    const own = { 'node.id': id, 'data.dir': join(this.directory, dataDirectory), voters, ...this.#ports(id) };
    const protocolPorts = Object.keys(PROTOCOL_PORTS).map((name) => [
      `${name}.port`,
      this.address(id, name).split(':')[1],
    ]);
    const more = this.servesAllProtocols ? { ...LEVEL_2_SETTINGS, ...Object.fromEntries(protocolPorts) } : {};
    const flags = Object.entries({ ...SETTINGS, ...more, ...own }).flatMap(([key, value]) => ['-X', `${key}=${value}`]);
    const child = startCommand(['node', ...flags], { program: programOf(build) });
    const node = { child, log: '', exited: new Promise<number | null>((resolve) => child.on('close', resolve)) };
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (node.log += text));
    this.nodes.set(id, node);
    return node;
  }

  async startAll(build: string): Promise<void> {
    for (const id of NODES) this.start(id, build);
    await this.healthy();
  }

  stop(id: number, signal: NodeJS.Signals): Promise<number | null> {
    const { child, exited } = this.nodes.get(id);
    child.kill(signal);
    return exited;
  }

  stopAll(signal: NodeJS.Signals): Promise<(number | null)[]> {
    return Promise.all([...this.nodes.keys()].map((id) => this.stop(id, signal)));
  }

  async healthy(): Promise<void> {
    for (const [id, { child }] of this.nodes) {
      await until(`node ${id} reports a healthy cluster`, TIMEOUT_MS, async () => {
        assert.equal(child.exitCode, null, `node ${id} exited`);
        return (await this.#get(id, '/readyz')).ok && (await this.status(id)).verdict === 'healthy';
      });
    }
  }

  async status(id = 1) {
    return (await this.#get(id, '/v1/status')).json();
  }

  cli(build: string, line: string, input = ''): Promise<CommandResult> {
    const args = [...line.split(' '), '-b', this.brokers.join()];
    return runCommand(args, { program: programOf(build), milliseconds: TIMEOUT_MS, input });
  }

  /** Runs commands that must succeed, and returns their output. */
  succeeding(build: string): (line: string, input?: string) => Promise<string> {
    return async (line, input) => {
      const { code, stdout, stderr } = await this.cli(build, line, input);
      assert.equal(code, 0, `${line}: ${stdout}${stderr}`);
      return stdout;
    };
  }

  #get(id: number, path: string): Promise<Response> {
    return fetch(`http://127.0.0.1:${this.#ports(id)['admin.port']}${path}`);
  }

  #ports(id: number): Record<string, number> {
    const port = this.#basePort + id - 1;
    return { 'kafka.port': port, 'peer.port': port + 100, 'admin.port': port + 552 };
  }
}

export async function withMixedCluster(body: (cluster: MixedCluster) => Promise<void>): Promise<void> {
  const cluster = new MixedCluster(await freeBasePort(NODES.length));
  // An unhandled rejection in a client skips the `finally` below.
  const killNodes = (): void => void cluster.stopAll('SIGKILL');
  process.on('exit', killNodes);
  try {
    await body(cluster);
  } catch (error) {
    for (const [id, { log }] of cluster.nodes) console.error(`node ${id}:\n${log.slice(-3000)}`);
    throw error;
  } finally {
    process.off('exit', killNodes);
    await cluster.stopAll('SIGKILL');
    rmSync(cluster.directory, { recursive: true, force: true });
  }
}
