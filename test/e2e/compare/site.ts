/** A virtual cluster of the build under test, with that build's own simulator, client and default settings. */
import type { SimCluster } from '../../../chaos/cluster/index.ts';
import { HTTP_PORT, HttpClient } from '../../../chaos/wire/http-client.ts';
import type { serveHttp } from '../../../chaos/wire/http-server.ts';
import type { Client, KafkaClient, openClient } from '../../../src/client/index.ts';
import type { nodeConfig, readSettings } from '../../../src/config/index.ts';
import type { Ports } from '../../../src/platform/ports/index.ts';

/** What `build-process.ts` takes from a build's source. */
export interface Product {
  /** The path of its CLI. */
  readonly program: string;
  readonly SimCluster: typeof SimCluster;
  readonly serveHttp: typeof serveHttp;
  readonly KafkaClient: typeof KafkaClient;
  readonly openClient: typeof openClient;
  readonly nodeConfig: typeof nodeConfig;
  readonly readSettings: typeof readSettings;
}

export interface SiteOptions {
  readonly nodes: number;
  readonly settings: readonly string[];
  readonly diskBytes?: number | null;
}

const VERDICTS = ['healthy', 'degraded', 'unavailable'];

export class Site {
  readonly cluster: SimCluster;
  readonly #product: Product;

  private constructor(product: Product, seed: number, { nodes, settings }: SiteOptions) {
    this.#product = product;
    // The simulator's own settings are smaller than those that users get.
    class DefaultCluster extends product.SimCluster {
      override config(number: number): ReturnType<SimCluster['config']> {
        const voters = this.numbers().map((each) => `${each}@${this.host(each)}:9192`);
        const own = [`node.id=${number}`, 'data.dir=/data', `voters=${voters.join(',')}`, `host=${this.host(number)}`];
        const read = product.readSettings({ file: null, environment: {}, flags: [...own, ...settings] });
        const result = read.kind === 'invalid' ? read : product.nodeConfig(read);
        if (result.kind === 'invalid') throw new Error(result.problems.join('; '));
        return result.config;
      }
    }
    this.cluster = new DefaultCluster({ seed, nodes, serveHttp: product.serveHttp });
  }

  static async start(product: Product, seed: number, options: SiteOptions): Promise<Site> {
    const site = new Site(product, seed, options);
    const { cluster } = site;
    for (const node of cluster.numbers()) cluster.machine(node).disk.capacityBytes = options.diskBytes ?? Infinity;
    await cluster.startAll();
    return site;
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
    return this.cluster.host(1 + (client % this.cluster.numbers().length));
  }

  client(ports: Ports, onError: (error: unknown) => void): Client {
    const bootstrap = this.cluster.numbers().map((node) => ({ host: this.cluster.host(node), port: 9092 }));
    const options = { bootstrap, clientId: 'compare', strictTimeouts: true };
    return this.#product.openClient(new this.#product.KafkaClient(ports, options), onError);
  }

  /** The verdict of `flotilla cluster status`, from 0 for healthy to 2 for unavailable. */
  async status(): Promise<{ readonly status: number; readonly reasons: readonly string[] }> {
    const http = await new HttpClient().connect(this.cluster.clientPorts('monitor').network, this.host(0), HTTP_PORT);
    const { text } = await http.fetch('GET', '/v1/status');
    const { verdict, reasons } = JSON.parse(text) as { verdict: string; reasons: string[] };
    if (!VERDICTS.includes(verdict)) throw new Error(`unexpected status: ${text}`);
    return { status: VERDICTS.indexOf(verdict), reasons };
  }
}
