/**
 * The overloading clients of `busy-node.ts`.
 *
 *   L22  a saturated node stores nothing for producers that have timed out and closed
 *   L23  a well-behaved client is served during a spike on every protocol, also through a failover, and promptly after it
 */
import type { Random } from '../../raft/index.ts';
import type { Client, Queue } from '../../src/client/index.ts';
import { checked } from '../activity.ts';
import { IMPATIENT_TOPIC, sendImpatiently, Spike } from '../busy/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { violated } from '../workload/index.ts';

/** For the node to read the requests, and later the close. */
const NOTICE_MS = 1000;
const SPIKE_MS = 3000;
const SEND_INTERVAL_MS = 200;
/** The longest send during the spike, without a failover and with one, and after the recovery. */
const SERVED_MS = { busy: 5000, failover: 20_000, calm: 1000 };
const RECOVERY_MS = 5000;

function sleep(cluster: SimCluster, milliseconds: number): Promise<void> {
  return new Promise((resolve) => cluster.world.after(milliseconds, resolve));
}

function impatientLogEnd(cluster: SimCluster): number {
  return cluster.replica(1, IMPATIENT_TOPIC, 0)?.replica.log.logEnd ?? 0;
}

/** Call it while the node is saturated. Resolves to a check for when it is idle again. */
export async function timeOut(cluster: SimCluster, random: Random): Promise<() => void> {
  const timeoutMs = 1500 + random.below(1000);
  await sendImpatiently(cluster, 'impatient', timeoutMs);
  await sleep(cluster, NOTICE_MS);
  const before = impatientLogEnd(cluster);
  return () => {
    const late = impatientLogEnd(cluster) - before;
    checked('L22');
    if (late > 0)
      violated('L22', `${late} batches were stored over ${NOTICE_MS} ms after their timeout of ${timeoutMs} ms`);
  };
}

/** A send that fails is as bad as one that never ends. */
async function expectServed(cluster: SimCluster, queue: Queue, limitMs: number, when: string): Promise<void> {
  const start = cluster.world.now();
  const failure = await queue.send('job').then(() => null, String);
  const tookMs = Math.round(cluster.world.now() - start);
  checked('L23');
  if (failure !== null) violated('L23', `a well-behaved client's send failed ${when}: ${failure}`);
  if (tookMs > limitMs) violated('L23', `a well-behaved client's send took ${tookMs} ms ${when}`);
}

export async function spike(cluster: SimCluster, operator: Client, random: Random): Promise<void> {
  const quiet = await cluster.wait(operator.queue('quiet', { partitions: 1 }));
  const clients = await cluster.wait(Spike.open(cluster, operator));
  const victim = cluster.numbers().length > 1 ? (cluster.leader('quiet', 0) ?? 1) : null;
  const until = cluster.world.now() + SPIKE_MS;
  const behave = async (): Promise<void> => {
    for (; cluster.world.now() < until; await sleep(cluster, SEND_INTERVAL_MS))
      await expectServed(cluster, quiet, victim === null ? SERVED_MS.busy : SERVED_MS.failover, 'during a spike');
  };
  const running = Promise.all([
    behave(),
    clients.run(random.fork('spike')),
    sendImpatiently(cluster, 'spike-kafka', 100 + random.below(900)),
  ]);
  const failOver = async (node: number): Promise<void> => {
    await sleep(cluster, 100 + random.below(SPIKE_MS / 2));
    cluster.kill(node);
  };
  await cluster.wait(Promise.all([running, victim === null ? null : failOver(victim)]));
  await cluster.run(RECOVERY_MS);
  await cluster.wait(expectServed(cluster, quiet, SERVED_MS.calm, `${RECOVERY_MS} ms after a spike`));
  if (victim !== null) await cluster.wait(cluster.start(victim));
}
