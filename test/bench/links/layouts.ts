/**
 * `npm run task -- links:layouts`: what each replication mode costs in three zones, and in two near sites with a far one. It uses
 * the racks and links of `flotilla/testing`, in virtual time, and prints the table of docs/operate/regions.md.
 */
import { startCluster } from '../../../chaos/testing.ts';
import type { RackLink, StartClusterOptions, TestCluster } from '../../../chaos/testing.ts';
import { MODES, printHeader, printRow, probe, quantile } from './measure.ts';
import type { Mode } from './measure.ts';

const NEAR = { roundTripMs: 2, mbit: 1000 };
const FAR = { roundTripMs: 100, mbit: 50 };
const ZONES: readonly RackLink[] = [
  { between: ['a', 'b'], ...NEAR },
  { between: ['a', 'c'], ...NEAR },
  { between: ['b', 'c'], ...NEAR },
];
const SITES: readonly RackLink[] = [
  { between: ['a', 'b'], ...NEAR },
  { between: [['a', 'b'], 'c'], ...FAR },
];
/** As docs/operate/production.md suggests for round trips near 100 ms. */
const LONG_TIMEOUTS = {
  'peer.heartbeat.ms': 500,
  'election.timeout.min.ms': 2000,
  'election.timeout.max.ms': 4000,
  'broker.session.timeout.ms': 6000,
  'replica.lag.time.max.ms': 10_000,
};
const BURST = { records: 200, bytes: 100_000 };
const SEND_EVERY_MS = 100;
const WAIT_MS = 120_000;

type Layout = Pick<StartClusterOptions, 'links' | 'settings'>;

/** Node 1 is in rack a, 2 in b and 3 in c. The client is in rack b. */
async function measure(
  layout: Layout,
  replicas: readonly [number, number, number],
  replication: Mode,
): Promise<readonly string[]> {
  const cluster = await startCluster({ clock: 'virtual', racks: ['a', 'b', 'c'], ...layout });
  const topic = {
    name: 't',
    partitions: null,
    replicationFactor: null,
    assignments: [replicas],
    configs: { replication },
  };
  await cluster.until(cluster.admin.createTopic(topic));
  const client = cluster.connect({ rack: 'b' });
  const send = (bytes = 100): Promise<unknown> => client.produce('t', Buffer.alloc(bytes));
  await cluster.until(send());
  const settle = (): Promise<void> =>
    cluster.until(() => cluster.leader('t', 0) === replicas[0] && cluster.isr('t', 0).length === 3, WAIT_MS);

  await settle();
  const median = quantile(await sendTimes(cluster, 3000, send), 0.5);
  const since = cluster.now();
  await cluster.until(Promise.all(Array.from({ length: BURST.records }, () => send(BURST.bytes))), WAIT_MS);
  const megabytesPerSecond = (BURST.records * BURST.bytes) / 1000 / (cluster.now() - since);
  await settle();
  cluster.powerLoss(replicas[2]);
  const followerMs = quantile(await sendTimes(cluster, 1000, send), 1);
  await cluster.start(replicas[2]);
  await settle();
  const failedAt = cluster.now();
  cluster.powerLoss(replicas[0]);
  await cluster.until(() => ![null, replicas[0]].includes(cluster.leader('t', 0)), WAIT_MS);
  cluster.close();
  return [
    duration(median),
    `${megabytesPerSecond.toFixed(0)} MB/s`,
    duration(followerMs),
    duration(cluster.now() - failedAt),
  ];
}

function duration(ms: number): string {
  return ms < 1000 ? `${ms.toFixed(0)} ms` : `${(ms / 1000).toFixed(1)} s`;
}

async function sendTimes(
  cluster: TestCluster,
  milliseconds: number,
  send: () => Promise<unknown>,
): Promise<readonly number[]> {
  const end = probe(cluster.simulation.world, SEND_EVERY_MS, send);
  await cluster.pass(milliseconds);
  return cluster.until(end(), WAIT_MS);
}

const ROWS = [
  ['three zones', { links: ZONES }, [1, 2, 3]],
  ['far site follows', { links: SITES, settings: LONG_TIMEOUTS }, [1, 2, 3]],
  ['far site leads', { links: SITES, settings: LONG_TIMEOUTS }, [3, 2, 1]],
] as const;

printHeader(['layout', 'mode', 'one send', 'burst', 'a follower fails', 'failover']);
for (const [name, layout, replicas] of ROWS)
  for (const mode of MODES) printRow([name, `\`${mode}\``, ...(await measure(layout, replicas, mode))]);
