/** Connections, consumers and locks at their limits, and a node whose heap is nearly full. */
import { expect, it } from 'vitest';
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { openClient } from '../../../src/client/index.ts';
import { serveApi } from '../../rigs/http-api-rig.ts';

const times = (count, make) => Array.from({ length: count }, (_, index) => make(index));

async function open(nodes = 1, oldSpaceMiB = 48) {
  const cluster = new SimCluster({ seed: 1, nodes, settings: ['group.initial.rebalance.delay.ms=0'] });
  for (const node of cluster.numbers()) cluster.machine(node).oldSpaceBytes = oldSpaceMiB << 20;
  await cluster.startAll();
  const errors = [];
  const connect = (name, options = {}) =>
    openClient(cluster.client(name, { strictTimeouts: true, callTimeoutMs: 5000, ...options }), ({ message }) =>
      errors.push(message),
    );
  const told = (call) => cluster.wait(call.then(() => 'done').catch(({ message }) => message));
  const { memory, clients } = cluster.node(1).node;
  /** Leaves so many bytes of a kind. */
  const fill = (held, left) => held.add('others', held.limit() - held.bytes() - left);
  return { cluster, connect, told, errors, memory, clients, fill, run: (call) => cluster.wait(call) };
}

it('charges consumers for each partition, refuses the largest holder, and frees everything', async () => {
  const { cluster, connect, told, errors, memory, fill, run } = await open();
  const [leak, app] = [connect('leak'), connect('app')];
  const wide = await run(leak.queue('wide', { partitions: 8 }));
  const jobs = await run(app.queue('jobs'));
  fill(memory.consumers, 300_000);
  const before = memory.consumers.bytes();
  const workers = times(10, () => wide.work(() => undefined));
  await cluster.run(1000);
  expect(errors[0]).toMatch(/no memory for more consumers/);
  expect(await told(wide.receive())).toMatch(/POLICY_VIOLATION .no memory for more consumers/);
  await run(jobs.send('x'));
  expect(await run(jobs.receive({ wait: '1s' }))).toHaveLength(1);
  await run(Promise.all(workers.map((worker) => worker.stop())));
  await cluster.run(1000);
  expect(memory.consumers.bytes()).toBe(before);
});

it('holds back the queue whose locks leak, serves another, and goes on when there is room', async () => {
  const { cluster, connect, memory, fill, run } = await open();
  const client = connect('app');
  const [leak, jobs] = await run(Promise.all([client.queue('leak'), client.queue('jobs')]));
  for (const queue of [leak, jobs]) await run(queue.sendBulk(times(1000, () => ({ value: 'x' }))));
  fill(memory.locks, 500 * 360);
  const before = memory.locks.bytes();
  const take = async (queue, max = 1000) => (await run(queue.receive({ max, lock: '1h', wait: '2s' }))).length;
  expect([await take(leak), await take(leak), await take(jobs, 20)]).toEqual([444, 0, 20]);
  const waiting = leak.receive({ max: 1000, wait: '4s' });
  await cluster.run(500);
  memory.locks.add('others', -before);
  expect(await run(waiting)).toHaveLength(556);
  for (const name of ['leak', 'jobs']) await run(client.deleteQueue(name));
  await cluster.run(2000);
  expect(memory.locks.bytes()).toBe(0);
});

it('keeps a reserve of connections for the CLI and health checks, which silent clients cannot fill', async () => {
  const { cluster, connect, told, memory, fill, run } = await open();
  const app = connect('app');
  await run(app.createTopic('t'));
  fill(memory.connections, 0);
  const { network } = cluster.clientPorts('silent');
  const handler = () => ({ onData() {}, onDrain() {}, onClose() {} });
  times(100, () => network.connect('node1', 9092, handler, () => undefined));
  await cluster.run(100);
  expect(await told(connect('late').listTopics())).toMatch(/no memory for more connections/);
  expect(await run(app.health())).toMatchObject({ available: true });
  expect(await told(connect('operator', { clientId: 'flotilla-cli' }).deleteTopic('t'))).toBe('done');
  memory.connections.add('others', -(1 << 20));
  expect(await told(connect('later').listTopics())).toBe('done');
});

it('tells each call at once that its connection was refused for memory, and keeps its consumers going', async () => {
  const { cluster, connect, told, errors, memory, clients, run } = await open();
  const app = connect('app');
  const jobs = await run(app.queue('jobs'));
  await run(Promise.all([jobs.send('first'), app.produce('t', 'first')]));
  const [worked, consumed] = [[], []];
  jobs.work(({ value }) => void worked.push(String(value)));
  await run(app.consume('t', ({ value }) => void consumed.push(String(value)), { group: 'g', from: 'earliest' }));
  await cluster.run(2000);
  const taken = memory.connections.limit();
  memory.connections.add('others', taken);
  while (clients.closeLargest().length > 0) await cluster.run(10);
  const calls = {
    list: () => app.listTopics(),
    create: () => app.createTopic('new'),
    produce: () => app.produce('t', 'refused'),
    send: () => jobs.send('refused'),
    once: () => jobs.send('refused', { dedupeId: 'a' }),
    receive: () => jobs.receive(),
    commit: () => app.atomically((tx) => tx.send(jobs, 'refused')),
    consume: () => app.consume('t', () => undefined, { group: 'other' }),
    fresh: () => connect('late').produce('t', 'refused'),
  };
  for (const [name, call] of Object.entries(calls)) {
    const startedAt = cluster.world.now();
    expect.soft(await told(call()), name).toMatch(/no memory for more connections/);
    expect.soft(cluster.world.now() - startedAt, name).toBeLessThan(1000);
  }
  await cluster.run(10_000);
  expect(errors.join()).toMatch(/no memory for more connections/);
  memory.connections.add('others', -taken);
  await run(Promise.all([jobs.send('last'), app.produce('t', 'last')]));
  await cluster.run(60_000);
  expect([worked, [...new Set(consumed)]]).toEqual(times(2, () => ['first', 'last']));
});

it('lowers the limit of topics while another node is full of connections, but not that of dead-letter queues', async () => {
  const { cluster, connect, told, run } = await open(3);
  const client = connect('app');
  const jobs = await run(client.queue('jobs', { partitions: 20, maxAttempts: 1 }));
  const { connections } = cluster.node(3).node.memory;
  connections.add('others', 7 << 20);
  cluster.node(3).node.memory.locks.add('others', 1 << 20);
  await cluster.run(3000);
  expect(await told(client.createTopic('new', { partitions: 50 }))).toMatch(
    /no memory for more topics .* on node 3.*has lowered/,
  );
  await run(jobs.send('x'));
  const [job] = await run(jobs.receive({ wait: '1s' }));
  await run(job.retry());
  await cluster.run(3000);
  expect(JSON.stringify(await run(client.listQueues()))).toContain('jobs.dlq');
  connections.add('others', -(7 << 20));
  await cluster.run(3000);
  expect(await told(client.createTopic('new', { partitions: 50 }))).toBe('done');
});

it('refuses growth in the whole cluster while one heap is nearly full, and still deletes', async () => {
  const { cluster, connect, told, memory, run } = await open(3);
  const cli = connect('operator', { clientId: 'flotilla-cli' });
  for (const name of ['t', 'unused']) await run(cli.createTopic(name));
  await run((await run(cli.consume('t', () => undefined, { group: 'old' }))).stop());
  memory.setHeapShort(true);
  await cluster.run(3000);
  expect(await told(cli.createTopic('new'))).toMatch(/no memory for more topics .*heap is nearly full/);
  const others = cluster.nodes().filter(({ node }) => node.memory !== memory);
  expect(others.map(({ node }) => node.coordinators.groups.memory.admits('g', 50_000, 'new'))).toEqual([true, true]);
  for (const { node } of others) node.memory.setHeapShort(true);
  const startedAt = cluster.world.now();
  const consuming = cli.consume('t', () => undefined, { group: 'new' }).then((consumer) => consumer.done);
  expect(await told(consuming)).toMatch(/join group new: .*no memory for more groups/);
  expect(cluster.world.now() - startedAt).toBeLessThan(1000);
  for (const { node } of others) node.memory.setHeapShort(false);
  expect([await told(cli.produce('t', 'x')), await told(cli.deleteTopic('unused'))]).toEqual(['done', 'done']);
  const { nodes } = await serveApi(cluster).ok('GET /cluster');
  expect(nodes.flatMap(({ live }) => live.memoryWarnings)).toEqual([
    expect.stringMatching(/^the heap of node 1 is nearly full/),
  ]);
  memory.setHeapShort(false);
  await cluster.run(3000);
  expect(await told(cli.createTopic('new'))).toBe('done');
});

it('closes the connection that holds most, and no other', async () => {
  const { cluster, connect, clients, run } = await open();
  const [leak, app] = [connect('leak', { clientId: 'leak' }), connect('app')];
  const [many, few] = await run(Promise.all([leak.queue('many'), app.queue('few')]));
  await run(Promise.all([many.sendBulk(times(500, () => ({ value: 'x' }))), few.send('x')]));
  for (const queue of [many, few]) queue.work(() => new Promise(() => undefined), { prefetch: 500 });
  await cluster.run(2000);
  expect(clients.closeLargest().map(({ clientName }) => clientName)).toEqual(['leak']);
});

it('closes those that have sent most if the known holdings are small, and twice as many after each miss', async () => {
  const { cluster, connect, clients, run } = await open();
  const jobs = await run(connect('app').queue('jobs'));
  jobs.work(() => undefined);
  for (const leak of times(40, (index) => connect(`leak${index}`, { clientId: 'leak' })))
    await run(leak.produce('t', 'x'.repeat(32_000)));
  await cluster.run(1000);
  const [first, second] = [clients.closeLargest(1 << 20, 0), clients.closeLargest(1 << 20, 2)];
  expect(new Set([...first, ...second].map(({ clientName }) => clientName))).toEqual(new Set(['leak']));
  expect(second.length).toBeGreaterThan(2 * first.length);
});

it('refuses `receive` during a shortage of heap, and keeps a running worker going', async () => {
  const { cluster, connect, told, memory, run } = await open();
  const [jobs, worked] = [await run(connect('app').queue('jobs')), []];
  await run(jobs.receive());
  await run(jobs.send('before'));
  jobs.work(({ value }) => void worked.push(String(value)));
  await cluster.run(1000);
  memory.setHeapShort(true);
  await run(jobs.send('during'));
  expect(await told(jobs.receive())).toMatch(/no memory for more consumers .a node's heap is nearly full/);
  await cluster.run(1000);
  expect(worked).toEqual(['before', 'during']);
});

it('keeps only the start of a long client id', async () => {
  const { connect, clients, run } = await open();
  await run(connect('app', { clientId: 'x'.repeat(32_000) }).listTopics());
  expect(Math.max(...clients.connections.list().map(({ clientName }) => clientName.length))).toBe(249);
});

it('serves the CLI and more health checks than the reserve has places', async () => {
  const { connect, told, memory, fill, run } = await open();
  const apps = times(70, (index) => connect(`app${index}`));
  fill(memory.connections, 0);
  for (const app of [...apps, ...apps]) expect(await run(app.health())).toMatchObject({ available: true });
  for (const clientId of ['flotilla-cli', '__admin_client'])
    expect(await told(connect(clientId, { clientId }).listTopics())).toBe('done');
});

it.each([[[1]], [[2, 3]]])('serves queue calls on another node while nodes %j refuse connections', async (full) => {
  const { cluster, connect, fill, run } = await open(3);
  const admin = connect('admin');
  await run((await run(admin.queue('jobs', { partitions: 3 }))).sendBulk(times(50, () => ({ value: 'x' }))));
  await run(admin.createTopic('events'));
  for (const node of full) fill(cluster.node(node).node.memory.connections, 0);
  for (const client of times(12, (index) => connect(`app${index}`))) {
    const jobs = await run(client.queue('jobs'));
    const [job] = await run(jobs.receive({ wait: '1s' }));
    await run(job.ack());
    await run(client.atomically((tx) => (tx.send(jobs, 'x'), tx.produce('events', 'x'))));
  }
});

it.each([1, 4])('admits topics and groups on %i nodes after a leak of consumers', async (nodes) => {
  const { cluster, connect, told, run } = await open(nodes, 96);
  const client = connect('app');
  await run(client.queue('jobs', { partitions: 300 }));
  await cluster.run(3000);
  for (const { node } of cluster.nodes()) {
    const { consumers, connections } = node.memory;
    connections.add('apps', 2 << 20);
    consumers.add('leaks', consumers.limit() - consumers.bytes());
  }
  await cluster.run(3000);
  expect(await told(client.createTopic('new', { partitions: 3 }))).toBe('done');
  for (const { node } of cluster.nodes()) expect(node.coordinators.groups.memory.admits('g', 50_000, 'new')).toBe(true);
});

it('learns the outcome of a commit whose connection the backstop has closed', async () => {
  const { cluster, connect, told, memory, clients, run } = await open();
  const app = connect('app');
  const jobs = await run(app.queue('jobs', { partitions: 1 }));
  const commit = (value) => app.atomically((tx) => (tx.send(jobs, value), tx.produce('events', value)));
  await run(commit('first'));
  const received = () => clients.connections.list().reduce((sum, { bytesIn }) => sum + bytesIn, 0);
  const [before, outcome] = [received(), Promise.allSettled([commit('second')])];
  for (let ms = 0; ms < 100 && received() === before; ms += 1) await cluster.run(1);
  memory.setHeapShort(true);
  clients.closeLargest(Infinity, 5);
  await cluster.run(2000);
  memory.setHeapShort(false);
  expect(await run(outcome)).toMatchObject([{ status: 'fulfilled' }]);
  const messages = await run(jobs.receive({ max: 10, wait: '1s' }));
  expect(messages.map(({ value }) => String(value))).toEqual(['first', 'second']);

  memory.setHeapShort(true);
  clients.closeLargest(Infinity, 5);
  await cluster.run(100);
  expect(await told(commit('third'))).toMatch(/no memory for more connections/);
});
