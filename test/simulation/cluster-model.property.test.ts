/**
 * A model test of a whole cluster. fast-check generates client operations and faults, runs them on three simulated nodes, and
 * shrinks a failure to a short list of commands.
 *
 * The model is what clients know about one partition: once a value was acknowledged or read at an offset, it stays there. The test
 * uses none of the chaos suite's checkers. `MODEL_RUNS` and `TEST_SEED` select a longer or a different search.
 */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { SimCluster } from '../../chaos/cluster/index.ts';
import { TestCluster } from '../../chaos/cluster/test-cluster.ts';
import { ClientError, Consumer, Producer } from '../../src/client/index.ts';

const TOPIC = 'orders';
const NODES = [1, 2, 3];
/** Virtual time. A request may fail while faults are active, but must succeed after they are healed. */
const FAULTY_TIMEOUT_MS = 4000;
const HEALED_TIMEOUT_MS = 50_000;

interface Model {
  /** Every value that was sent, acknowledged or not, in order. */
  readonly sent: string[];
  /** Offset to value, for every record that was acknowledged or read. */
  readonly committed: Record<number, string>;
  faulty: boolean;
}

/** Runs a request on a new client. Resolves to null if it fails during a fault. */
async function request<T>(
  model: Model,
  cluster: TestCluster,
  send: (client: ReturnType<TestCluster['client']>) => Promise<T>,
) {
  const timeoutMs = model.faulty ? FAULTY_TIMEOUT_MS : HEALED_TIMEOUT_MS;
  const client = cluster.client({ callTimeoutMs: timeoutMs, requestTimeoutMs: 1000 });
  void client.sleep(timeoutMs).then(() => client.close());
  const result = await cluster.until(
    send(client).catch((error: unknown) => {
      if (model.faulty && error instanceof ClientError) return null;
      throw error;
    }),
  );
  client.close();
  return result;
}

async function produce(model: Model, cluster: TestCluster) {
  const value = `value-${model.sent.length}`;
  model.sent.push(value);
  const delivery = await request(model, cluster, (client) =>
    new Producer(client, { acks: 'all' }).send({ topic: TOPIC, partition: 0, key: null, value: Buffer.from(value) }),
  );
  if (delivery === null) return;
  const highest = Math.max(-1, ...Object.keys(model.committed).map(Number));
  expect(delivery.offset, 'a new record follows all committed records').toBeGreaterThan(highest);
  model.committed[Number(delivery.offset)] = value;
}

/** Reads from the start. The result may be only a prefix: a leader that was cut off has an old high watermark. */
async function consume(model: Model, cluster: TestCluster) {
  const log: Record<number, string> = {};
  await request(model, cluster, async (client) => {
    const consumer = new Consumer(client, { assignments: [{ topic: TOPIC, partition: 0, from: 'earliest' }] });
    while (!consumer.caughtUp) {
      for (const { records } of await consumer.poll())
        for (const { offset, value } of records) log[offset] = String(value);
    }
  });
  const values = Object.values(log);
  expect(values, 'only sent values, once each, in order').toEqual(model.sent.filter((value) => values.includes(value)));
  expect({ ...model.committed, ...log }, 'committed records never change').toMatchObject(model.committed);
  Object.assign(model.committed, log);
  return log;
}

async function heal(model: Model, cluster: TestCluster) {
  cluster.heal();
  await cluster.simulation.startAll();
  model.faulty = false;
}

function command(
  name: string,
  run: (model: Model, cluster: TestCluster) => unknown,
): fc.AsyncCommand<Model, TestCluster> {
  return { check: () => true, run: async (model, cluster) => void (await run(model, cluster)), toString: () => name };
}

/** Targets are roles, not node numbers, so that a command keeps its meaning when shrinking removes earlier ones. */
function fault(name: string, inject: (cluster: TestCluster, node: number) => void) {
  return fc.constantFrom('leader', 'follower', 'controller', 'all').map((target) =>
    command(`${name}(${target})`, (model, cluster) => {
      const leader = cluster.leader(TOPIC, 0) ?? 1;
      const nodes = {
        leader: [leader],
        follower: [(leader % 3) + 1],
        controller: [cluster.controller() ?? 1],
        all: NODES,
      };
      for (const node of nodes[target]) inject(cluster, node);
      model.faulty = true;
    }),
  );
}

const commands = fc.oneof(
  { weight: 4, arbitrary: fc.constant(command('produce', produce)) },
  fc.constant(command('consume', consume)),
  { weight: 2, arbitrary: fc.constant(command('heal', heal)) },
  fc.nat(3000).map((ms) => command(`wait(${ms})`, (_model, cluster) => cluster.pass(ms))),
  fault('partition', (cluster, node) => {
    for (const other of NODES) cluster.cut(node, other);
  }),
  fault('crash', (cluster, node) => cluster.kill(node)),
  fault('powerLoss', (cluster, node) => cluster.powerLoss(node)),
);

it.each(['isr', 'quorum'])('a topic with replication=%s behaves as one append-only log', async (replication) => {
  const seeds = fc.noShrink(fc.nat());
  const property = fc.asyncProperty(
    seeds,
    fc.commands([commands], { maxCommands: 20, size: 'max' }),
    async (seed, steps) => {
      const model: Model = { sent: [], committed: {}, faulty: false };
      const cluster = new TestCluster(new SimCluster({ nodes: NODES.length, seed }));
      await cluster.simulation.startAll();
      await cluster.createTopic(TOPIC, 1, { replication });

      await fc.asyncModelRun(() => ({ model, real: cluster }), steps);

      await heal(model, cluster);
      await produce(model, cluster);
      // Long enough for a deposed leader to learn of its successor.
      await cluster.pass(3000);
      expect(await consume(model, cluster), 'no committed record is lost').toEqual(model.committed);
      cluster.close();
    },
  );
  await fc.assert(property, {
    numRuns: Number(process.env['MODEL_RUNS'] ?? 8),
  });
});
