/** A virtual cluster of the build under test, with that build's own simulator, client and default settings. */
import { Neighbours } from '../../../chaos/busy/index.ts';
import type { SimCluster } from '../../../chaos/cluster/index.ts';
import { EventLoop } from '../../../chaos/sim/event-loop.ts';
import { HTTP_PORT, HttpClient } from '../../../chaos/wire/http-client.ts';
import type { serveHttp } from '../../../chaos/wire/http-server.ts';
import type { AdminClient, Client, KafkaClient, openClient } from '../../../src/client/index.ts';
import type { nodeConfig, readSettings } from '../../../src/config/index.ts';
import type { Ports } from '../../../src/platform/ports/index.ts';
import { counters } from '../../queue/matrix/visits.ts';
import { PLAIN } from './conditions.ts';
import type { Conditions } from './conditions.ts';
import { countCosts } from './costs.ts';
import type { Measures, Observation } from './judge.ts';

/** What `build-process.ts` takes from a build's source. */
export interface Product {
  /** The path of its CLI. */
  readonly program: string;
  readonly SimCluster: typeof SimCluster;
  readonly serveHttp: typeof serveHttp;
  readonly AdminClient: typeof AdminClient;
  readonly KafkaClient: typeof KafkaClient;
  readonly openClient: typeof openClient;
  readonly nodeConfig: typeof nodeConfig;
  readonly readSettings: typeof readSettings;
}

export interface SiteOptions {
  readonly nodes: number;
  readonly settings: readonly string[];
  readonly diskBytes?: number | null;
  readonly conditions?: Conditions;
}

const VERDICTS = ['healthy', 'degraded', 'unavailable'];
const USED_DISK_BYTES = 200 * 2 ** 30;
const GROWN_NODES = 3;
/** The neighbours send for this long, and the pauses fall into its first half. */
const BUSY_MS = 16_000;
const PAUSES = 3;
const PAUSE_GAP_MS = 1500;
/** A batch of the neighbours then takes a few milliseconds. */
const VISIT_RATE_PER_RECORD = 2;
/** Autopilot waits 30 s for new nodes, and plans every 10 s. */
const GROWTH_MS = 70_000;
const RECOVERY_MS = 10_000;

export class Site {
  readonly cluster: SimCluster;
  readonly #product: Product;
  readonly #conditions: Conditions;
  /** The nodes that run from the start. */
  readonly #founders: readonly number[];
  #loop: EventLoop | null = null;
  #costs: () => Measures;
  #disturbed: Promise<Measures> = Promise.resolve({});

  private constructor(product: Product, seed: number, { nodes, settings, conditions = PLAIN }: SiteOptions) {
    const founders = Array.from({ length: conditions.grows ? 1 : nodes }, (_, at) => at + 1);
    [this.#product, this.#conditions, this.#founders] = [product, conditions, founders];
    // The simulator's own settings are smaller than those that users get.
    class DefaultCluster extends product.SimCluster {
      override config(number: number): ReturnType<SimCluster['config']> {
        const voters = founders.map((each) => `${each}@${this.host(each)}:9192`);
        const peers = founders.includes(number) ? `voters=${voters.join(',')}` : `join=${this.host(1)}:9192`;
        const own = [`node.id=${number}`, 'data.dir=/data', peers, `host=${this.host(number)}`];
        const read = product.readSettings({ file: null, environment: {}, flags: [...own, ...settings] });
        const result = read.kind === 'invalid' ? read : product.nodeConfig(read);
        if (result.kind === 'invalid') throw new Error(result.problems.join('; '));
        // A founder would need a restart with `join`, which the comparison is not about.
        return { ...result.config, missingSettings: [] };
      }

      override startDead(): void {
        super.startDead(this.numbers().slice(founders.length));
      }
    }
    const all = conditions.grows ? GROWN_NODES : nodes;
    this.cluster = new DefaultCluster({ seed, nodes: all, serveHttp: product.serveHttp });
  }

  static async start(product: Product, seed: number, options: SiteOptions): Promise<Site> {
    const site = new Site(product, seed, options);
    const { cluster } = site;
    const { diskUsedPercent, neighbours, visitsPerMs } = site.#conditions;
    for (const node of cluster.numbers()) {
      const { disk } = cluster.machine(node);
      disk.capacityBytes = options.diskBytes ?? (diskUsedPercent === null ? Infinity : USED_DISK_BYTES);
      const own = disk.usedBytes.bind(disk);
      if (diskUsedPercent !== null) disk.usedBytes = () => own() + (USED_DISK_BYTES * diskUsedPercent) / 100;
    }
    await cluster.startAll();
    if (neighbours > 0) await Neighbours.createTopic(cluster, new product.AdminClient(cluster.client('admin')));
    if (visitsPerMs !== null) {
      const { total } = counters();
      const meter = { unitsPerMs: visitsPerMs, total: () => total[0] };
      site.#loop = await EventLoop.install(cluster.world, cluster.machine(1), meter);
    }
    site.#costs = countCosts(cluster);
    return site;
  }

  /** Starts the neighbours, the pauses and the nodes that join. Resolves when the first two are over. */
  disturb(): Promise<unknown> {
    for (const node of this.cluster.numbers().slice(this.#founders.length)) this.cluster.launch(node);
    const { pauseMs, neighbours } = this.#conditions;
    for (let count = 0; pauseMs !== null && count < PAUSES; count += 1)
      this.#loop?.pauseAt(this.now() + (count + 1) * PAUSE_GAP_MS + count * pauseMs, pauseMs);
    if (neighbours > 0 || pauseMs !== null) this.#disturbed = this.#keepBusy();
    return this.#disturbed;
  }

  /** Adds the costs up to now, what the neighbours have seen, and the state in which the cluster ends. */
  async finish(observation: Observation): Promise<Observation> {
    const costs = this.#costs();
    const neighbours = await this.#disturbed;
    const { grows, visitsPerMs } = this.#conditions;
    if (grows || visitsPerMs !== null) await this.sleep(grows ? GROWTH_MS : RECOVERY_MS);
    const { status, reasons } = await this.#status();
    const topics = [...(this.cluster.image()?.topicsByName.values() ?? [])];
    const own = topics.filter(({ name }) => name !== Neighbours.TOPIC);
    const copies = Math.min(...own.flatMap(({ partitions }) => partitions.map(({ isr }) => isr.length)));
    const measures = { ...observation.measures, ...costs, ...neighbours, copies, status };
    return { ...observation, measures, notes: [...reasons, ...observation.notes] };
  }

  now(): number {
    return this.cluster.world.now();
  }

  /** It outlives the process that calls it. */
  sleep(milliseconds: number): Promise<void> {
    return new Promise((resolve) => this.cluster.world.after(milliseconds, resolve));
  }

  /** Clients spread over the nodes. */
  host(client: number): string {
    return this.cluster.host(1 + (client % this.#founders.length));
  }

  client(ports: Ports, onError: (error: unknown) => void): Client {
    const bootstrap = this.#founders.map((node) => ({ host: this.cluster.host(node), port: 9092 }));
    const options = { bootstrap, clientId: 'compare', strictTimeouts: true };
    return this.#product.openClient(new this.#product.KafkaClient(ports, options), onError);
  }

  async #keepBusy(): Promise<Measures> {
    const { neighbours: count, visitsPerMs } = this.#conditions;
    const neighbours = new Neighbours(this.cluster, count, Math.ceil((visitsPerMs ?? 0) / VISIT_RATE_PER_RECORD));
    neighbours.start();
    await this.sleep(BUSY_MS);
    const stallMs = neighbours.takeStallMs();
    const neighboursStored = neighbours.producers.reduce((sum, { stored }) => sum + stored, 0);
    await neighbours.stop();
    const neighboursRefused = neighbours.producers.flatMap(({ failures }) => failures).length;
    return count === 0 ? {} : { stallMs, neighboursStored, neighboursRefused };
  }

  /** The verdict of `flotilla cluster status`, from 0 for healthy to 2 for unavailable. */
  async #status(): Promise<{ readonly status: number; readonly reasons: readonly string[] }> {
    const http = await new HttpClient().connect(this.cluster.clientPorts('monitor').network, this.host(0), HTTP_PORT);
    const { text } = await http.fetch('GET', '/v1/status');
    const { verdict, reasons } = JSON.parse(text) as { verdict: string; reasons: string[] };
    if (!VERDICTS.includes(verdict)) throw new Error(`unexpected status: ${text}`);
    return { status: VERDICTS.indexOf(verdict), reasons };
  }
}
