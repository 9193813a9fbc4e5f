/** What the clients are pointed at: a cluster that runs already, or three nodes of this build, started and ended here. */
import { startCluster } from '../../chaos/testing.ts';
import type { RealCluster } from '../../chaos/testing.ts';
import { createDriverUser } from './login.ts';
import type { Login } from './login.ts';

export interface System {
  readonly name: 'flotilla' | 'kafka';
  readonly bootstrap: string;
  /** Null for a plaintext cluster. */
  readonly login: Login | null;
  /** Kills one node after the other (kill -9), each so long after the one before it, and starts it again. Absent: nobody can. */
  readonly killNodes?: (everyMs: number) => NodeDeaths;
  close(): Promise<void>;
}

export interface NodeDeaths {
  /** So far. */
  readonly count: number;
  /** Resolves when all nodes serve again. */
  stop(): Promise<void>;
}

export function running(name: System['name'], bootstrap: string, login: Login | null): System {
  return { name, bootstrap, login, close: () => Promise.resolve() };
}

/** As Kafka's clients' own suites set it: a group does not wait for more members. And a group can be full, and each node has its rack. */
const SETTINGS = {
  'group.initial.rebalance.delay.ms': 0,
  'group.consumer.max.size': 10,
  rack: 'zone-{id}',
  'replica.selector.class': 'rack-aware',
};

function killNodes(cluster: RealCluster, everyMs: number): NodeDeaths {
  let restart: Promise<void> | null = null;
  const again = async (victim: number): Promise<void> => {
    await cluster.kill(victim);
    await cluster.start(victim);
    restart = null;
  };
  const timer = setInterval(() => {
    if (restart !== null) return;
    restart = again(1 + (deaths.count % cluster.nodes.length));
    deaths.count += 1;
  }, everyMs);
  const stop = async (): Promise<void> => {
    clearInterval(timer);
    await restart;
  };
  const deaths = { count: 0, stop };
  return deaths;
}

export async function startFlotilla(secure: boolean): Promise<System> {
  const cluster = await startCluster({ settings: SETTINGS, secure, faults: false });
  const bootstrap = cluster.bootstrap.join(',');
  return {
    name: 'flotilla',
    bootstrap,
    login: cluster.security === null ? null : createDriverUser(bootstrap, cluster.security),
    killNodes: (everyMs) => killNodes(cluster, everyMs),
    close: () => cluster.stop(),
  };
}
