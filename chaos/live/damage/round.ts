/**
 * One damage round on real processes: write, back up the victim, write more, kill -9, damage, restart, read everything back.
 *
 * A cluster must keep all acknowledged data and accept writes again. A victim that refuses to start gets an empty directory, as
 * the manual tells operators. A single node may lose data only if it refuses to start or its status reports the damage.
 */
import { cpSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Random } from '../../../raft/index.ts';
import { AdminClient, ClientError } from '../../../src/client/index.ts';
import type { KafkaClient } from '../../../src/client/index.ts';
import { notInSync } from '../aftermath.ts';
import { HarnessError } from '../disk-image.ts';
import { LiveCluster } from '../live-cluster.ts';
import type { LiveClusterOptions } from '../live-cluster.ts';
import { LiveHome } from '../live-home.ts';
import type { LifeEnd } from '../node-process.ts';
import { patience } from '../real-time.ts';
import { damageDirectory } from './directory-damage.ts';
import type { DamageDone } from './directory-damage.ts';
import { Ledger } from './ledger.ts';
import type { Loss } from './ledger.ts';
import type { DamagePlan } from './plan.ts';

/** Both grow with the system load. */
const TIMEOUT_MS = 20_000;
const HEAD_START_MS = 1000;
const EXIT_DAMAGED = 65;
/** One write of values this large exceeds `checkpoint.bytes`. */
const LARGE_VALUE_BYTES = 32_768;
const SETTINGS = [
  'journal.file.bytes=65536',
  'checkpoint.bytes=1048576',
  'metadata.snapshot.bytes=4096',
  'offsets.topic.num.partitions=3',
  'tail.max.bytes=0',
];

export const FAILURES = ['lost', 'unavailable', 'crashed', 'unrepaired'] as const;
export type Outcome = 'recovered' | 'replaced' | 'refused' | 'reported' | (typeof FAILURES)[number];

export interface Verdict {
  readonly outcome: Outcome;
  readonly lost: number;
  readonly detail: string;
}

export interface RoundResult extends Verdict, DamageDone {
  readonly acknowledged: number;
  /** With `--rot`: the size of one replica before the damage, and what the repairs of all replicas copied. */
  readonly logBytes?: number;
  readonly copiedBytes?: number;
}

export interface RoundOptions {
  readonly directory: string;
  /** The node bundle to run. */
  readonly program: string;
  /** Additional node settings, as `key=value`. */
  readonly settings: readonly string[];
  readonly plan: DamagePlan;
  readonly random: Random;
  /** Resolves on Ctrl-C. */
  readonly interrupted: Promise<null>;
}

/** The nodes live for seconds, so V8's optimizer only costs CPU. Setting the flag any earlier would invalidate the code cache. */
export function writeLauncher({ directory, program }: Pick<RoundOptions, 'directory' | 'program'>): string {
  const path = join(directory, 'node.cjs');
  const later = "setTimeout(() => require('node:v8').setFlagsFromString('--no-opt'), 150);";
  writeFileSync(path, `require(${JSON.stringify(program)});\n${later}\n`);
  return path;
}

/** Plays a round on a new cluster. Resolves to null when interrupted. No process outlives the call. */
export async function withCluster<T>(
  { directory, plan, random, program, settings, interrupted }: RoundOptions,
  own: Pick<LiveClusterOptions, 'program' | 'settings' | 'onUnasked'>,
  play: (cluster: LiveCluster, home: LiveHome) => Promise<T>,
): Promise<T | null> {
  const cluster = await LiveCluster.create({
    ...own,
    directory,
    nodes: plan.nodes,
    direct: true,
    programs: { shipped: program, power: join(dirname(program), 'power-node.js') },
    recordedBytesMax: 0,
    settings: [...own.settings, ...settings],
    // Two campaigns with the same seed must not choose the same ports.
    random: random.fork(`ports ${process.pid}`),
    onBroken: (error) => {
      throw error;
    },
  });
  const home = new LiveHome(cluster.addresses(), (port) => port, random.fork('clients'));
  try {
    return await Promise.race([play(cluster, home), interrupted]);
  } finally {
    home.close();
    await cluster.close();
  }
}

export function runRound(options: RoundOptions): Promise<RoundResult | null> {
  let round: DamageRound | null = null;
  return withCluster(
    { ...options, program: writeLauncher(options) },
    { program: 'shipped', settings: SETTINGS, onUnasked: (node, end) => round?.onExit(node, end) },
    (cluster, home) => (round = new DamageRound(options, cluster, home)).run(),
  );
}

class DamageRound {
  readonly #options: RoundOptions;
  readonly #cluster: LiveCluster;
  readonly #home: LiveHome;
  readonly #ledger: Ledger;
  #victim: 'intact' | 'damaged' | 'replaced' = 'intact';
  /** Resolves when the exit of a node decides the round. */
  readonly #exited: Promise<Verdict>;
  #decide: (verdict: Verdict) => void = () => undefined;

  constructor(options: RoundOptions, cluster: LiveCluster, home: LiveHome) {
    this.#options = options;
    this.#ledger = new Ledger(options.plan.isBulk);
    this.#cluster = cluster;
    this.#home = home;
    this.#exited = new Promise((resolve) => (this.#decide = resolve));
  }

  async run(): Promise<RoundResult> {
    const { directory, plan, random } = this.#options;
    const data = this.#cluster.dataDirectory(plan.victim);
    const backup = join(directory, 'backup');
    const exit = await Promise.race([this.#writeAndKill(backup), this.#exited]);
    if (exit !== undefined) throw new HarnessError(`before any damage, ${exit.detail}`);
    const done = damageDirectory(data, backup, plan, random.fork('file'));
    cpSync(data, join(directory, 'damaged'), { recursive: true });
    this.#victim = 'damaged';
    const verdict = await Promise.race([this.#restartAndCheck(), this.#exited]);
    return { ...done, ...verdict, acknowledged: this.#ledger.acknowledged };
  }

  onExit(node: number, { code, signal, refusal }: LifeEnd): void {
    const { victim, nodes } = this.#options.plan;
    const refused = node === victim && this.#victim === 'damaged' && code === EXIT_DAMAGED;
    if (refused && nodes > 1) {
      this.#victim = 'replaced';
      this.#cluster.wipe(node);
      this.#cluster.start(node);
      return;
    }
    const detail = `node ${node} exited with ${code ?? signal}: ${refusal ?? 'see its log'}`;
    this.#decide({ outcome: refused ? 'refused' : 'crashed', lost: 0, detail });
  }

  async #writeAndKill(backup: string): Promise<undefined> {
    const { plan } = this.#options;
    const victim = this.#cluster.node(plan.victim);
    const client = this.#client();
    this.#cluster.startDead();
    await this.#waitInSync(client);
    await this.#ledger.createTopics(client, plan.nodes);
    await this.#write(client, 3);
    if (plan.cleanRestart) {
      await victim.stop();
      this.#cluster.start(plan.victim);
      await this.#waitInSync(client);
      await this.#write(client, 1);
    }
    await this.#snapshot(backup);
    // Metadata that the backup lacks.
    await new AdminClient(client).createTopic({ name: 'later', partitions: 1, replicationFactor: null, configs: {} });
    await this.#write(client, 1, plan.recyclesJournal ? LARGE_VALUE_BYTES : 0);
    await this.#write(client, 2);
    await this.#waitInSync(client);
    const inFlight = this.#ledger.write(client);
    await this.#home.time.pass(plan.killAfterMs);
    // Stopping all first keeps the last node from noticing that the others died.
    for (const node of plan.restartOrder) this.#cluster.pause(node);
    await this.#cluster.kill(...plan.restartOrder);
    client.close();
    await inFlight;
  }

  /** Copies the victim's directory as a volume snapshot would. */
  async #snapshot(backup: string): Promise<void> {
    const { victim } = this.#options.plan;
    this.#cluster.pause(victim);
    // System calls in progress still complete after SIGSTOP.
    await this.#home.time.pass(patience(20));
    cpSync(this.#cluster.dataDirectory(victim), backup, { recursive: true });
    this.#cluster.node(victim).resume();
  }

  async #restartAndCheck(): Promise<Verdict> {
    const { restartOrder, nodes } = this.#options.plan;
    const client = this.#client();
    let earlyWrite: Promise<unknown> = Promise.resolve();
    for (const node of restartOrder) {
      if (this.#cluster.running().length > nodes / 2) {
        // A majority gets time to elect leaders and accept writes without the last node.
        earlyWrite = this.#ledger.write(client);
        await Promise.race([earlyWrite, this.#home.time.pass(patience(HEAD_START_MS))]);
      } else if (node !== restartOrder[0]) await this.#home.time.pass(patience(100));
      this.#cluster.start(node);
    }
    if (nodes === 1) return this.#checkSingleNode(client);
    await earlyWrite;
    return this.#check(client);
  }

  async #checkSingleNode(client: KafkaClient): Promise<Verdict> {
    const checking = this.#check(client);
    // An offline partition makes the check wait, so the status is polled meanwhile.
    for (;;) {
      const verdict = await Promise.race([checking, this.#home.time.pass(patience(HEAD_START_MS))]);
      if (verdict?.outcome === 'recovered') return verdict;
      const report = this.#cluster.allReady() ? await this.#reportedDamage() : null;
      if (report !== null) return { outcome: 'reported', lost: 0, detail: report };
      if (verdict !== undefined) return verdict;
    }
  }

  /** What `cluster status` shows; null if it shows nothing wrong. */
  async #reportedDamage(): Promise<string | null> {
    const response = await fetch(`${this.#cluster.adminUrl(1)}/v1/status`);
    const { reasons, uncleanElections } = (await response.json()) as { reasons: string[]; uncleanElections: number };
    if (reasons.length > 0) return reasons.join('; ');
    return uncleanElections > 0 ? `${uncleanElections} unclean elections` : null;
  }

  async #check(client: KafkaClient): Promise<Verdict> {
    let losses: readonly Loss[];
    try {
      if (!(await this.#home.time.eventually(() => this.#cluster.allReady(), TIMEOUT_MS)))
        return { outcome: 'unavailable', lost: 0, detail: 'timed out waiting for all nodes to become ready' };
      // A committed write moves every high watermark past all earlier records.
      await this.#write(this.#client(), 1);
      losses = await this.#ledger.lostByCluster(client);
      if (losses.length === 0) {
        await this.#waitInSync(client);
        losses = await this.#ledger.lostByReplica(client, this.#options.plan.victim);
      }
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      return { outcome: 'unavailable', lost: 0, detail: error.message };
    }
    const lost = losses.reduce((sum, { count }) => sum + count, 0);
    if (lost > 0) return { outcome: 'lost', lost, detail: losses.map(({ description }) => description).join('; ') };
    return { outcome: this.#victim === 'replaced' ? 'replaced' : 'recovered', lost, detail: '' };
  }

  #client(): KafkaClient {
    return this.#home.client('damage', { requestTimeoutMs: patience(3000), callTimeoutMs: patience(TIMEOUT_MS) });
  }

  /** The pauses let segments roll. */
  async #write(client: KafkaClient, times: number, valueBytes = 0): Promise<void> {
    for (let written = 0; written < times; written += 1) {
      if (written > 0) await this.#home.time.pass(60);
      const failure = await this.#ledger.write(client, valueBytes);
      if (failure !== null) throw failure;
    }
  }

  async #waitInSync(client: KafkaClient): Promise<void> {
    let problem: string | null = null;
    const inSync = await this.#home.time.eventually(async () => {
      const late = this.#cluster.numbers().find((node) => !this.#cluster.node(node).ready);
      problem =
        late === undefined ? await notInSync(this.#cluster, client, ['isr', 'compacted']) : `node ${late} is not ready`;
      return problem === null;
    }, TIMEOUT_MS);
    if (!inSync) throw new ClientError('timeout', `timed out waiting for all replicas: ${problem ?? ''}`);
  }
}
