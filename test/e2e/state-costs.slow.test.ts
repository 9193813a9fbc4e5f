/** What topics, queues, bindings and groups are charged, against the heap of a real node. */
import { randomUUID } from 'node:crypto';
import { connect as connectAmqp } from 'amqplib';
import { expect, it, onTestFinished, vi } from 'vitest';
import { manualCluster } from '../../chaos/live/manual-cluster.ts';
import { flotillaProgram } from '../../chaos/live/node-program.ts';
import { RawLink } from '../../chaos/workload/raw-link.ts';
import { connect } from '../../src/client/connect.ts';
import { realClientPorts } from '../../src/log/real-ports.ts';
import { send } from '../security/raw-clients.ts';

/** Leaves out compiled code. Collects without a V8 flag, which would invalidate the program's code cache. */
const PROBE = `import { Session } from 'node:inspector';
import { getHeapSpaceStatistics } from 'node:v8';
const data = () => getHeapSpaceStatistics().filter((each) => /^(old|new|large)_/.test(each.space_name));
process.on('SIGURG', () => {
  const session = new Session();
  session.connect();
  session.post('HeapProfiler.collectGarbage', () =>
    console.error('collected', data().reduce((sum, each) => sum + each.space_used_size, 0)));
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
    const charged = [...metrics.matchAll(/^flotilla_state_memory_bytes\{.* (\d+)$/gm)];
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

  const [host, port] = cluster.address(1).split(':');
  const link = await RawLink.open(realClientPorts(), { host, port: Number(port) }, 'app');
  const indexes = Array.from({ length: 20 }, (_, index) => index);
  await client.createTopic('t', { partitions: indexes.length });

  /** Repeats while a coordinator is loading. */
  const ask = (api, version, body, errorOf) =>
    vi.waitUntil(async () => errorOf(await send(link, api, version, body)) === 0, { timeout: 60_000 });
  await ask('findCoordinator', 1, { key: 'any', keyType: 0 }, ({ errorCode }) => errorCode);

  function group(offsets) {
    const partitions = indexes.slice(0, offsets).map((partitionIndex) => ({ partitionIndex, committedOffset: 0 }));
    const body = {
      groupId: randomUUID(),
      generationIdOrMemberEpoch: -1,
      memberId: '',
      topics: [{ name: 't', partitions }],
    };
    return ask('offsetCommit', 7, body, ({ topics }) => topics[0].partitions[0].errorCode);
  }

  const loads = {
    groups: [1000, (count) => times(count, () => group(1))],
    offsets: [250, (count) => times(count, () => group(20))],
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
  link.destroy();
  await Promise.all([amqp.close(), client.close()]);
});
