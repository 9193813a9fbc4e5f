/**
 * An epilogue of a campaign, on a cluster of its own. The first node's work takes time, and equal producers saturate it. Workers of each
 * protocol send and leave, and producers with short timeouts send bursts. Then the node's process pauses a few times.
 * `overload.ts` adds producers that time out, and a last spike with a failover.
 *
 *   A14  the sends, acknowledgements and commits of a client that has left take effect, in order
 *   D16  overload does not change the order of a producer's batches
 *   L20  a pause costs no client much more than the pause
 *
 * A14 does not cover HTTP requests, which end with their connection, or gRPC calls. D16 allows a second copy of a batch after
 * the wait for replicas has timed out.
 */
import type { Random } from '../../raft/index.ts';
import { AdminClient, openClient } from '../../src/client/index.ts';
import type { Client } from '../../src/client/index.ts';
import { checked } from '../activity.ts';
import {
  BatchOrder,
  IMPATIENT_TOPIC,
  Leavers,
  LEAVING_CLIENTS,
  LEAVING_SETTINGS,
  Neighbours,
  PipelinedProducer,
} from '../busy/index.ts';
import type { LeavingProtocol } from '../busy/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { clockReadings, EventLoop } from '../sim/index.ts';
import { serveHttp } from '../wire/index.ts';
import { violated } from '../workload/index.ts';
import type { Stage } from '../workload/index.ts';
import { shuffled } from './harm.ts';
import { spike, timeOut } from './overload.ts';
import { timeoutSettings } from './shape.ts';
import type { CampaignShape } from './shape.ts';

const PROTOCOLS = (Object.keys(LEAVING_CLIENTS) as LeavingProtocol[]).filter((name) => LEAVING_CLIENTS[name].isStream);
const PROTOCOLS_AT_ONCE = 3;
/** No node is fenced for a pause or a long turn. That would end its connections for another reason. */
const SETTINGS = [...LEAVING_SETTINGS, ...timeoutSettings(5), 'disk.stall.timeout.ms=30000'];
const TOPIC = 'ordered';
const BATCHES = 40;
const WARM_UP_MS = 1000;
/** Covers the interval at which a node checks the deadlines of its connections. */
const SATURATED_MS = 7000;
const PAUSES = 4;
const BETWEEN_PAUSES_MS = 1500;
const SETTLE_MS = 120_000;

function between(random: Random, least: number, most: number): number {
  return least + random.below(most - least + 1);
}

export async function busyNode(stage: Stage, { flush }: CampaignShape, random: Random): Promise<void> {
  const nodes = random.below(3) === 0 ? 3 : 1;
  const cluster = stage.cluster.neighbor('busy', { nodes, serveHttp, settings: [`flush=${flush}`, ...SETTINGS] });
  await cluster.startAll();
  const admin = new AdminClient(cluster.client('admin'));
  const operator = openClient(cluster.client('operator'), (error) => cluster.world.fail(error));
  const layout = { partitions: null, replicationFactor: null, configs: {}, assignments: [cluster.numbers()] };
  for (const name of [TOPIC, IMPATIENT_TOPIC]) await cluster.wait(admin.createTopic({ name, ...layout }));
  await Neighbours.createTopic(cluster, admin);
  const leavers = await cluster.wait(openLeavers(cluster, operator, random.fork('leavers')));

  const loop = await EventLoop.install(cluster.world, cluster.machine(1), clockReadings(between(random, 3, 8)));
  const neighbours = new Neighbours(cluster, between(random, 20, 50), 1);
  neighbours.start();
  await cluster.run(WARM_UP_MS);
  const producers = [false, true].map((isIdempotent) => orderedProducer(cluster, isIdempotent, random));
  const sent = Promise.all([
    ...producers.map((producer) => producer.send(BATCHES)),
    ...leavers.map((each) => each.leave(between(random, 0, 1000))),
  ]);
  const timedOut = timeOut(cluster, random.fork('impatient'));
  await cluster.run(SATURATED_MS);
  await pauseOften(cluster, loop, neighbours, random.fork('pauses'));
  await cluster.wait(Promise.all([neighbours.stop(), sent]), SETTLE_MS);

  for (const each of leavers) await checkLeavers(cluster, each);
  await checkOrder(cluster, operator, producers);
  (await cluster.wait(timedOut))();
  await spike(cluster, operator, random.fork('spike'));
  await cluster.wait(operator.close());
  cluster.stopClients();
  for (const node of cluster.numbers()) await cluster.wait(cluster.stop(node));
}

function openLeavers(cluster: SimCluster, operator: Client, random: Random): Promise<Leavers[]> {
  const opening = shuffled({ random }, PROTOCOLS)
    .slice(0, PROTOCOLS_AT_ONCE)
    .map((protocol) => {
      const counts = { workers: between(random, 1, 2), sends: between(random, 1, 170), acks: between(random, 0, 30) };
      return Leavers.open(cluster, operator, { protocol, ...counts, commits: random.below(3) === 0 });
    });
  return Promise.all(opening);
}

function orderedProducer(cluster: SimCluster, isIdempotent: boolean, random: Random): PipelinedProducer {
  const name = isIdempotent ? 'idempotent' : 'plain';
  const pace = { timeoutMs: between(random, 100, 1000), inFlight: between(random, 2, BATCHES), records: 1 };
  const plan = { name, topic: TOPIC, partition: 0, isIdempotent, ...pace };
  return new PipelinedProducer(cluster, cluster.clientPorts(name), plan);
}

/** A pause may begin while the node works for nobody, so there are several. */
async function pauseOften(cluster: SimCluster, loop: EventLoop, neighbours: Neighbours, random: Random): Promise<void> {
  const usualMs = neighbours.takeStallMs();
  const pauseMs = between(random, 300, 2000);
  const periodMs = pauseMs + BETWEEN_PAUSES_MS;
  for (let count = 0; count < PAUSES; count += 1)
    loop.pauseAt(cluster.world.now() + count * periodMs + 100 * (1 + random.fraction()), pauseMs);
  await cluster.run(PAUSES * periodMs + usualMs);
  const stallMs = neighbours.takeStallMs();
  checked('L20');
  if (stallMs <= 2 * (pauseMs + usualMs) + BETWEEN_PAUSES_MS) return;
  const [stall, usual] = [stallMs, usualMs].map(Math.round);
  violated('L20', `a producer stored nothing for ${stall} ms, with pauses of ${pauseMs} ms; before, for ${usual} ms`);
}

async function checkLeavers(cluster: SimCluster, leavers: Leavers): Promise<void> {
  const { lostSends, lostAcks, order } = await cluster.wait(leavers.result(), SETTLE_MS);
  const who = `workers that left (${JSON.stringify(leavers.plan)})`;
  checked('A14');
  if (lostSends + lostAcks > 0) violated('A14', `${lostSends} sends and ${lostAcks} acks of ${who} had no effect`);
  if (order.overtaken.length > 0) violated('A14', `the send "${order.overtaken[0]}" of ${who} was overtaken`);
}

async function checkOrder(cluster: SimCluster, operator: Client, producers: PipelinedProducer[]): Promise<void> {
  const order = new BatchOrder();
  await cluster.wait(operator.consume(TOPIC, (message) => order.add(message.text()), { from: 'earliest' }));
  const sent = producers.length * BATCHES;
  if (!(await cluster.world.run(() => order.distinct === sent, { milliseconds: SETTLE_MS })))
    violated('D1', `${order.distinct} of ${sent} acknowledged batches can be read from a busy node`);
  checked('D16');
  if (order.overtaken.length === 0) return;
  const failures = [...new Set(producers.flatMap((producer) => producer.failures))].join(', ');
  violated(
    'D16',
    `${order.overtaken.length} batches were overtaken, first "${order.overtaken[0]}", after: ${failures}`,
  );
}
