/** What topics, queues and bindings are charged, against the heap of a real node. */
import { randomUUID } from 'node:crypto';
import { connect as connectAmqp } from 'amqplib';
import { expect, it, onTestFinished, vi } from 'vitest';
import { manualCluster } from '../../chaos/live/manual-cluster.ts';
import { flotillaProgram } from '../../chaos/live/node-program.ts';
import { connect } from '../../src/client/connect.ts';

/** Leaves out compiled code. Collects without a V8 flag, which would invalidate the program's code cache. */
const PROBE = `import { Session } from 'node:inspector';
import { getHeapSpaceStatistics } from 'node:v8';
const data = () => getHeapSpaceStatistics().filter((each) => /^(old|new|large)_/.test(each.space_name));
const used = () => data().reduce((sum, each) => sum + each.space_used_size, 0);
process.on('SIGURG', () => {
  const session = new Session();
  session.connect();
  session.post('HeapProfiler.collectGarbage', () => console.error('collected', used()));
});`;

const times = (count, work) => Promise.all(Array.from({ length: count }, (_, index) => work(index)));

it('charges about what stays in the heap', async () => {
  const cluster = await manualCluster({ slots: 1 });
  onTestFinished(() => cluster.stop());
  // The options of Node.js go before the program's path.
  const probed = {
    program: `--import=data:text/javascript,${encodeURIComponent(PROBE)}`,
    args: [flotillaProgram(), 'node'],
  };
  const node = cluster.start(1, {
    settings: { voters: cluster.voters([1]), protocols: 'amqp', flush: 'os' },
    ...probed,
  });
  await node.ready();
  const client = await connect(cluster.address(1));
  const amqp = await connectAmqp(`amqp://${cluster.address(1, 'amqp')}`);
  const channel = await amqp.createConfirmChannel();
  await channel.assertQueue('bound');

  async function measure() {
    const heaps = () => [...node.log.matchAll(/collected (\d+)/g)].map(([, bytes]) => Number(bytes));
    const metrics = await (await fetch(`http://${cluster.address(1, 'admin')}/metrics`)).text();
    const charged = [...metrics.matchAll(/^flotilla_state_memory_bytes\{.*"(?:replicas|routing)".* (\d+)$/gm)];
    const { length } = heaps();
    node.signal('SIGURG');
    await vi.waitUntil(() => heaps().length > length, { timeout: 60_000 });
    return { heap: heaps().at(-1), charged: charged.reduce((sum, [, bytes]) => sum + Number(bytes), 0) };
  }

  async function topic(partitions) {
    const name = randomUUID();
    await client.createTopic(name, { partitions });
    await times(partitions, (partition) => client.produce(name, 'x', { partition }));
  }

  async function queues(count) {
    await times(count, async () =>
      channel.sendToQueue((await channel.assertQueue(randomUUID())).queue, Buffer.from('x')),
    );
    await channel.waitForConfirms();
  }

  const loads = {
    partitions: [400, topic],
    topics: [200, (count) => times(count, () => topic(1))],
    queues: [100, queues],
    bindings: [3000, (count) => times(count, () => channel.bindQueue('bound', 'amq.topic', `user.${randomUUID()}.#`))],
  };
  // The first use of each also loads and compiles code.
  for (const [count, load] of Object.values(loads)) await load(count / 5);
  let before = await measure();
  for (const [name, [count, load]] of Object.entries(loads)) {
    await load(count);
    const after = await measure();
    const ratio = (after.charged - before.charged) / (after.heap - before.heap);
    expect.soft(ratio, name).toBeGreaterThan(0.8);
    expect.soft(ratio, name).toBeLessThan(2);
    before = after;
  }
  await Promise.all([amqp.close(), client.close()]);
});
