/** What the backlog drill observes of the nodes: memory, disk, blocks of the event loop and elections. Linux only. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { RealCluster } from '../../../chaos/testing.ts';
import { logFileOf } from '../../../src/cli/up/child-node.ts';
import type { KafkaClient } from '../../../src/client/index.ts';
import { connectClient } from '../bench-cluster.ts';
import { cpuSeconds } from '../node-processes.ts';

const MIB = 2 ** 20;

type Terms = Map<string, { readonly term: number; readonly leader: number | null }>;

function diskMib(directory: string): number {
  const names = readdirSync(directory, { recursive: true, encoding: 'utf8' });
  const blocks = names.map((name) => statSync(join(directory, name), { throwIfNoEntry: false })?.blocks ?? 0);
  return Math.round((512 * blocks.reduce((sum, count) => sum + count, 0)) / MIB);
}

export class NodeWatch {
  /** By node, in MiB. `peak` is the kernel's high-water mark, over both processes of a restarted node. */
  readonly usage = new Map<number, { resident: number; peak: number; disk: number; peakDisk: number }>();
  /** Those that the kill does not explain. */
  readonly elections: string[] = [];
  /** The partitions that the controller has handed back to the restarted node, each at most once. */
  readonly handedBack: string[] = [];
  /** The node that the drill has killed, until it runs again. */
  down: number | null = null;
  readonly #cluster: RealCluster;
  readonly #client: KafkaClient;
  readonly #cpuByPid = new Map<number, number>();
  /** The killed node, by what it had led. */
  readonly #lostBy = new Map<string, number>();
  #terms: Terms = new Map();

  constructor(cluster: RealCluster) {
    this.#cluster = cluster;
    this.#client = connectClient(cluster.bootstrap);
  }

  get running(): readonly number[] {
    return this.#cluster.nodes.map(({ id }) => id).filter((id) => id !== this.down);
  }

  /** Of all nodes, up to the last sample. */
  get cpuSeconds(): number {
    return [...this.#cpuByPid.values()].reduce((sum, seconds) => sum + seconds, 0);
  }

  sample(): void {
    for (const id of this.running) {
      const pid = this.#cluster.pid(id);
      const status = readFileSync(`/proc/${pid}/status`, 'utf8');
      const mib = (field: string): number => Number(new RegExp(`${field}:\\s+(\\d+)`).exec(status)?.[1]) >> 10;
      const { peak = 0, peakDisk = 0 } = this.usage.get(id) ?? {};
      const disk = diskMib(this.#cluster.node(id).dataDir);
      const usage = { resident: mib('VmRSS'), peak: Math.max(peak, mib('VmHWM')) };
      this.usage.set(id, { ...usage, disk, peakDisk: Math.max(peakDisk, disk) });
      this.#cpuByPid.set(pid, cpuSeconds([pid]));
    }
  }

  /** Notes each term that has risen since the last call, unless the killed node has lost it or got it back. */
  async countElections(): Promise<void> {
    const terms = await this.#readTerms();
    for (const [name, before] of this.#terms) {
      const { term, leader } = terms.get(name) ?? before;
      if (term <= before.term) continue;
      if (this.down !== null && before.leader === this.down) this.#lostBy.set(name, this.down);
      else if (term === before.term + 1 && leader === this.#lostBy.get(name) && this.#wasRebalanced(name, leader)) {
        this.#lostBy.delete(name);
        this.handedBack.push(name);
      } else this.elections.push(`${name} from term ${before.term} to ${term}`);
    }
    this.#terms = terms;
  }

  /** At the last count of elections. */
  leaderOf(partition: string): number {
    const leader = this.#terms.get(partition)?.leader ?? null;
    if (leader === null) throw new Error(`${partition} has no leader`);
    return leader;
  }

  /** In milliseconds, from the lines of `probe.cjs`. */
  longestBlock(id: number): { readonly wall: number; readonly cpu: number } {
    const log = readFileSync(logFileOf(this.#cluster.dataDir, id), 'utf8');
    const blocks = [...log.matchAll(/probe: blocked wall=(\d+) cpu=(\d+)/g)];
    const longest = (group: number): number => Math.max(...blocks.map((match) => Number(match[group])));
    return { wall: longest(1), cpu: longest(2) };
  }

  close(): void {
    this.#client.close();
  }

  #wasRebalanced(partition: string, to: number): boolean {
    const lines = this.running.flatMap((id) => readFileSync(logFileOf(this.#cluster.dataDir, id), 'utf8').split('\n'));
    return lines
      .filter((line) => line.includes('"reason":"leader-rebalance"'))
      .map((line) => JSON.parse(line) as { topic: string; to: number; partitions: string })
      .some(
        (change) =>
          change.to === to && change.partitions.split(/\D+/).some((index) => `${change.topic}-${index}` === partition),
      );
  }

  async #controllerView(id: number): Promise<{ id: number; term: number; isController: boolean }> {
    const metrics = await (await fetch(`${this.#cluster.node(id).admin}/metrics`)).text();
    const read = (name: string): number => {
      const match = new RegExp(`^flotilla_${name}(?:\\{.*\\})? (\\d+)`, 'm').exec(metrics);
      if (match === null) throw new Error(`node ${id} reports no flotilla_${name}`);
      return Number(match[1]);
    };
    return { id, term: read('metadata_term'), isController: read('controller') === 1 };
  }

  async #readTerms(): Promise<Terms> {
    const client = this.#client;
    const views = await Promise.all(this.running.map((id) => this.#controllerView(id)));
    const term = Math.max(...views.map((view) => view.term));
    const leader = views.find((view) => view.isController && view.term === term)?.id ?? null;
    const terms: Terms = new Map([['the controller', { term, leader }]]);
    await client.retry(() => client.refresh(['jobs', 'quiet']));
    for (const [name, { partitions }] of client.metadata.topics)
      for (const [index, partition] of partitions.entries()) terms.set(`${name}-${index}`, partition);
    return terms;
  }
}
