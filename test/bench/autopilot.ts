/**
 * `npm run task -- autopilot:scale [--nodes 25 --partitions 5000]`: destroys one node of a simulated cluster, waits for Autopilot to
 * repair it, and prints how much CPU time the controller's turns took. Exits with 1 if a copy is missing, or if a turn that planned
 * took more than 50 ms. All nodes share one heap, so turns with a garbage collection are shown apart, and are not judged.
 */
import { PerformanceObserver } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { SimCluster } from '../../chaos/cluster/index.ts';
import { present } from '../../raft/index.ts';
import { AdminClient, Producer } from '../../src/client/index.ts';
import { reportOf } from '../../src/cluster/controller/autopilot/report.ts';
import { snapshotOf } from '../../src/cluster/controller/autopilot/situation.ts';
import { planInSlices } from '../../src/cluster/controller/placement/index.ts';
import { Scheduler } from '../../storage/index.ts';

const TURN_MS_MAX = 50;
/** As in storage/work-budget.ts. */
const SLICE_MS = 10;
const TOPIC_PARTITIONS = 100;
const WAIT_MS = 600_000;

interface Turn {
  readonly plans: boolean;
  readonly tookMs: number;
  /** By `performance.now`. */
  readonly from: number;
  readonly until: number;
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** A turn is one event with its promise jobs. Virtual time stands still in it, so the work budget is told of the CPU time instead. */
function measureTurns(cluster: SimCluster, node: number): readonly Turn[] {
  const turns: Turn[] = [];
  const scheduler = Scheduler.of(present(cluster.node(node), 'the controller').node.options.ports.clock);
  const budget = scheduler.background;
  let [since, wallSince, plans] = [cpuMs(), performance.now(), false];
  Object.defineProperty(scheduler, 'checksPerSlice', { get: () => (cpuMs() - since < SLICE_MS ? Infinity : 1) });
  const run = budget.run.bind(budget);
  budget.run = (steps) => {
    const next = steps.next.bind(steps);
    if (steps instanceof snapshotOf || steps instanceof planInSlices || steps instanceof reportOf)
      steps.next = () => {
        plans = true;
        return next();
      };
    return run(steps);
  };
  cluster.world.afterEvent = (machine) => {
    const [now, wallNow] = [cpuMs(), performance.now()];
    // The CPU time includes V8's other threads, and the elapsed time other processes. The turn's own is at most the smaller.
    const tookMs = Math.min(now - since, wallNow - wallSince);
    if (cluster.numberOn(machine) === node) turns.push({ plans, tookMs, from: wallSince, until: wallNow });
    [since, wallSince, plans] = [now, wallNow, false];
  };
  return turns;
}

function describe(turns: readonly Turn[]): string {
  if (turns.length === 0) return 'no turn';
  const sorted = turns.map(({ tookMs }) => tookMs).sort((a, b) => a - b);
  const at = (share: number): string => present(sorted[Math.ceil(share * sorted.length) - 1], 'a turn').toFixed(1);
  return `${turns.length} turns; median ${at(0.5)} ms, p99 ${at(0.99)} ms, longest ${at(1)} ms`;
}

async function runUntil(cluster: SimCluster, what: string, holds: () => boolean): Promise<void> {
  for (const deadline = cluster.world.now() + WAIT_MS; !holds(); await cluster.run(250))
    if (cluster.world.now() > deadline) throw new Error(`${what} is not complete after ${WAIT_MS} simulated ms`);
}

const options = {
  nodes: { type: 'string', default: '25' },
  partitions: { type: 'string', default: '5000' },
} as const;
const { values } = parseArgs({ options });
const [nodes, count] = [Number(values.nodes), Number(values.partitions)];
if (
  !Number.isInteger(nodes) ||
  nodes < 4 ||
  nodes > 100 ||
  !Number.isInteger(count) ||
  count < nodes ||
  count > 100_000
)
  throw new Error('--nodes must be from 4 to 100, and --partitions from that number to 100,000');

const settings = [
  'autopilot.initial=balance',
  'autopilot.dead.ms=6000',
  'autopilot.stable.ms=1000',
  'autopilot.interval.ms=2000',
  'log.retention.check.interval.ms=300000',
  'log.level=info',
];
const cluster = new SimCluster({ seed: 1, nodes, voters: 3, settings });
const partitions = () =>
  [...present(cluster.image(), 'a node').topicsById.values()].flatMap((topic) =>
    topic.partitions.map((partition) => ({ topic: topic.name, ...partition })),
  );
await cluster.startAll();
const client = cluster.client('admin');
for (let made = 0; made < count; made += TOPIC_PARTITIONS) {
  const topic = { name: `t${made}`, partitions: Math.min(TOPIC_PARTITIONS, count - made), replicationFactor: 3 };
  await cluster.wait(new AdminClient(client).createTopic({ ...topic, configs: {} }));
}

const controller = present(cluster.controller(), 'the controller');
const victim = controller === 1 ? 2 : 1;
const held = partitions().filter(({ replicas }) => replicas.some((node) => node === victim));
const producer = new Producer(client, { acks: 'all', idempotent: false });
const value = Buffer.alloc(1024);
await cluster.wait(
  Promise.all(held.map(({ topic, index }) => producer.send({ topic, partition: index, key: null, value }))),
);
cluster.stopClients();

const collections: number[] = [];
const observer = new PerformanceObserver((list) =>
  collections.push(...list.getEntries().map(({ startTime }) => startTime)),
);
observer.observe({ entryTypes: ['gc'] });
const turns = measureTurns(cluster, controller);
const killedAt = cluster.world.now();
cluster.kill(victim);
await runUntil(cluster, 'the repair', () => {
  const { voters } = present(cluster.image(), 'a node');
  const isWhole = ({ replicas, isr }: (typeof held)[number]): boolean => replicas.length === 3 && isr.length === 3;
  const hasVoters = voters.length === 3 && voters.every(({ node }) => node !== victim);
  return hasVoters && partitions().every((each) => isWhole(each) && each.replicas.every((node) => node !== victim));
});
const seconds = ((cluster.world.now() - killedAt) / 1000).toFixed(1);
const lacking = held.filter(({ topic, index }) =>
  present(cluster.record(topic, index), topic).replicas.some((node) => !cluster.replica(node, topic, index)?.logEnd),
);

console.log(
  `${nodes} nodes, ${count} partitions: a vote and ${held.length} replicas replaced after ${seconds} simulated s`,
);
console.log(`partitions with a replica that lacks its record: ${lacking.length}`);
// The observer hears of a collection in a later turn of the real event loop.
await sleep(100);
observer.disconnect();
const collects = ({ from, until }: Turn): boolean => collections.some((at) => at >= from && at < until);
const planning = turns.filter((turn) => turn.plans && !collects(turn));
console.log(`controller, planning: ${describe(planning)}`);
console.log(
  `controller, planning with a garbage collection: ${describe(turns.filter((turn) => turn.plans && collects(turn)))}`,
);
console.log(`controller, all else without one: ${describe(turns.filter((turn) => !turn.plans && !collects(turn)))}`);
if (cluster.controller() !== controller) throw new Error('the controller changed, so some turns were not measured');
process.exitCode = lacking.length > 0 || planning.some(({ tookMs }) => tookMs > TURN_MS_MAX) ? 1 : 0;
