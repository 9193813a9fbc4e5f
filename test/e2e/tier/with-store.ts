/** A real S3 server behind the proxy, for the nodes and commands that this process starts. */
import type { RealCluster } from '../../../chaos/live/real-cluster.ts';
import { startS3Server } from '../s3-server.ts';
import { startStoreProxy } from './store-proxy.ts';
import type { StoreProxy } from './store-proxy.ts';

export const LOCATION = 's3://history/eu west';
const LATENCY_MS = 50;

export interface Store {
  readonly proxy: StoreProxy;
  /** Of the server. */
  readonly pid: number;
  /** For the nodes. */
  readonly settings: Readonly<Record<string, string>>;
}

export async function withStore(kind: string, body: (store: Store) => Promise<void>): Promise<void> {
  const server = await startS3Server(kind, 'history');
  try {
    const proxy = await startStoreProxy(server.port, LATENCY_MS);
    Object.assign(process.env, server.environment);
    const settings = { 'remote.storage.location': LOCATION, 'remote.storage.s3.endpoint': proxy.endpoint };
    try {
      await body({ proxy, pid: server.pid, settings });
    } finally {
      await proxy.stop();
    }
  } finally {
    await server.stop();
  }
}

/** The sum of `flotilla_tier_NAME` for the topic over the nodes. Throws while no node reports it. */
export async function tierMetric({ nodes }: RealCluster, name: string, topic: string): Promise<number> {
  const pages = await Promise.all(nodes.map(async ({ admin }) => (await fetch(`${admin}/metrics`)).text()));
  const samples = [...pages.join('').matchAll(new RegExp(`^flotilla_tier_${name}{.*topic="${topic}".*} (.*)$`, 'gm'))];
  if (samples.length === 0) throw new Error(`no node reports flotilla_tier_${name} for ${topic}`);
  return samples.reduce((sum, [, value]) => sum + Number(value), 0);
}
