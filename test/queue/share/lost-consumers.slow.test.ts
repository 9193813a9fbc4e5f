/** What happens to the messages of a worker that dies, and to the neighbours of a record that a share group cannot process. */
import { expect, it, vi } from 'vitest';
import { startCluster } from '../../../chaos/testing.ts';
import { Pacer } from '../../../src/client/api/pacer.ts';
import { QueueWorker } from '../../../src/client/api/jobs/worker.ts';
import { receiveMessages } from '../../../src/client/index.ts';
import { SessionMemory } from '../../../src/server/session-memory.ts';
import { ACCEPT, RELEASE, ShareMember } from '../../rigs/share-member.ts';

const upTo = (count) => Array.from({ length: count }, (_, index) => index);

async function start(options, nodes: 1 | 3 = 1) {
  const cluster = await startCluster({ nodes, clock: 'virtual', seed: 1 });
  const client = cluster.connect({ onError: () => undefined });
  const queue = await cluster.until(client.queue('q', options));
  /** `kill` closes its connections without a word. */
  const work = (handler) => {
    const kafka = cluster.client();
    const plan = { source: { topic: 'q' }, handler, concurrency: 1, configs: {}, onError: () => undefined };
    const worker = new QueueWorker({ kafka, pacer: new Pacer(kafka.ports) }, { ...plan, findTracer: () => null });
    return { worker, kill: () => kafka.close() };
  };
  const counts = () => cluster.until(queue.counts());
  return { cluster, client, queue, work, counts };
}

const never = () => new Promise(() => undefined);

it('dead-letters the job that crashes its worker, and none of the prefetched ones', async () => {
  const { cluster, client, queue, work } = await start({ maxAttempts: 1 });
  await cluster.until(Promise.all(upTo(200).map((number) => queue.send(number))));
  const done = new Set();
  // The job ends a worker among all others, one in a widened delivery, and one alone.
  for (let restarts = 0; restarts < 4; restarts += 1) {
    const { kill } = work((message) => (message.json() === 150 ? (kill(), never()) : done.add(message.json())));
    await cluster.pass(5000);
  }
  const letters = await cluster.until((await cluster.until(client.queue('q.dlq'))).receive({ max: 100 }));
  expect([done.size, letters.map((letter) => letter.json())]).toEqual([199, [150]]);
});

it('releases the job of a worker that dies while it is stopping', async () => {
  const { cluster, queue, work, counts } = await start({ lock: '30m' });
  await cluster.until(queue.send(0));
  const { worker, kill } = work(never);
  await cluster.pass(1000);
  void worker.stop();
  await cluster.pass(20_000);
  expect(await counts()).toMatchObject({ acquired: 1 });
  kill();
  await cluster.pass(4000);
  expect(await counts()).toMatchObject({ ready: 1 });
});

it('releases the job of a worker that dies after it has moved to another node', async () => {
  const { cluster, queue, work, counts } = await start({ lock: '30m' }, 3);
  await cluster.until(queue.send(0));
  let started = 0;
  const { kill } = work(() => ((started += 1), never()));
  await cluster.pass(1000);
  cluster.kill(cluster.leader('q', 0));
  await cluster.pass(15_000);
  expect([started, await counts()]).toMatchObject([1, { acquired: 1 }]);
  kill();
  await cluster.pass(4000);
  expect(await counts()).toMatchObject({ ready: 1 });
});

it('releases the job of a worker that dies while it is stopping, during its first poll at another node', async () => {
  const { cluster, queue, work, counts } = await start({ lock: '30m' }, 3);
  await cluster.until(queue.send(0));
  const { worker, kill } = work(never);
  await cluster.pass(1000);
  cluster.kill(cluster.leader('q', 0));
  await cluster.pass(1000);
  void worker.stop();
  await cluster.pass(15_000);
  expect(await counts()).toMatchObject({ acquired: 1 });
  kill();
  await cluster.pass(4000);
  expect(await counts()).toMatchObject({ ready: 1 });
});

it('resumes a consumer that has not polled for long, and releases its messages when it disconnects', async () => {
  const { cluster, queue, counts } = await start({ lock: '30m' });
  const kafka = cluster.client();
  await cluster.until(kafka.topic('q'));
  const poll = () => cluster.until(receiveMessages(kafka, 1, { topic: 'q' }, { consumerId: 'c', max: 9, waitMs: 500 }));
  for (const number of upTo(2)) {
    await cluster.until(queue.send(number));
    expect(await counts()).toMatchObject({ ready: 1 });
    expect(await poll()).toHaveLength(1);
    await cluster.pass(11_000);
  }
  kafka.close();
  await cluster.pass(4000);
  expect(await counts()).toMatchObject({ ready: 2 });
});

async function startShared(configs) {
  const cluster = await startCluster({ nodes: 1, clock: 'virtual', settings: { 'offsets.topic.num.partitions': 1 } });
  await cluster.createTopic('t', 1, configs);
  const changes = [{ key: 'share.auto.offset.reset', value: 'earliest' }];
  await cluster.until(cluster.admin.alterConfigs({ kind: 'group', name: 'g' }, changes));
  const producer = cluster.producer({ acks: 'all' });
  const send = (value) => producer.send({ topic: 't', partition: 0, key: null, value: Buffer.from(`${value}`) });
  return { cluster, send, member: await new ShareMember(cluster, 'm').join() };
}

it.each([{}, { 'queue.mode': 'queue', 'queue.delivery.limit': '5', 'queue.retry.schedule': '' }])(
  'gives a share group member each record alone for its last attempt (%o)',
  async (configs) => {
    const { cluster, send, member } = await startShared(configs);
    await cluster.until(Promise.all(upTo(4).map(send)));
    const polls = [];
    for (let taken = await member.take(4); taken.length > 0; taken = await member.fetch()) {
      polls.push(taken.map(({ value }) => value).join(''));
      if (taken.length === 1) expect(await member.fetch()).toEqual([]);
      await member.acknowledge(taken, taken.some(({ value }) => value === '1') ? RELEASE : ACCEPT);
    }
    expect(polls).toEqual(['0123', '0123', '0123', '0123', '0', '1', '2', '3']);
  },
);

it('gives a waiting share group member a message with a TTL of 0', async () => {
  const { cluster, send, member } = await startShared({ 'queue.mode': 'queue', 'queue.ttl.ms': '0' });
  await member.fetch();
  void cluster
    .client()
    .sleep(1000)
    .then(() => send('live'));
  expect(await member.fetch({ maxWaitMs: 2000 })).toMatchObject([{ value: 'live' }]);
});

it('serves a share group member from a queue whose lock is longer than the protocol can state', async () => {
  const { cluster, send, member } = await startShared({ 'queue.mode': 'queue', 'queue.lock.ms': `${2 ** 35}` });
  await cluster.until(send('long'));
  const taken = await member.take(1);
  await member.acknowledge(taken, ACCEPT);
  expect(taken).toMatchObject([{ value: 'long' }]);
});

it('prefetches only what fits into the session memory, and still delivers everything', async () => {
  const cluster = await startCluster({ nodes: 1, clock: 'virtual', settings: { 'memory.budget.bytes': 256 << 20 } });
  const queue = await cluster.until(cluster.connect().queue('q', { lock: '30m' }));
  const [clients, offsets] = [upTo(6).map(() => cluster.client()), []];
  const poll = async (index) => {
    const options = { consumerId: `c${index}`, max: 5, waitMs: 100 };
    for (const { offset } of await cluster.until(receiveMessages(clients[index], 1, { topic: 'q' }, options)))
      offsets.push(offset);
  };
  for (const index of upTo(6)) await cluster.until(clients[index].topic('q')).then(() => poll(index));
  for (const _ of upTo(24)) await cluster.until(queue.send(Buffer.alloc(1_000_000)));
  await cluster.pass(100);
  // One user gets three quarters of half of 32 MiB.
  expect((await cluster.until(queue.counts())).ready).toBeGreaterThanOrEqual(12);
  for (const round of upTo(18)) await poll(round % 6);
  expect([offsets.length, new Set(offsets).size]).toEqual([24, 24]);
});

it.each([1, 3])('keeps the order of a group when node %i returns what it has prefetched', async (node) => {
  const cluster = await startCluster({ nodes: 3, seed: 1, clock: 'virtual' });
  const client = cluster.connect();
  await cluster.until(client.createTopic('q', { config: { 'queue.mode': 'queue', 'queue.order': 'group' } }));
  const queue = await cluster.until(client.queue('q'));
  const resize = vi.spyOn(SessionMemory.prototype, 'resize').mockImplementation((_user, _before, after) => after < 500);
  const [kafka, offsets] = [cluster.client(), []];
  await cluster.until(kafka.topic('q'));
  const send = async () => {
    for (const index of upTo(60)) {
      void queue.send(Buffer.alloc(index % 3 === 0 ? 1000 : 10), { key: 'k' });
      await kafka.sleep(1);
    }
  };
  void send();
  for (let polls = 0; offsets.length < 60 && polls < 100; polls += 1) {
    const options = { consumerId: 'c', max: 100, waitMs: 100 };
    for (const { offset } of await cluster.until(receiveMessages(kafka, node, { topic: 'q' }, options)))
      offsets.push(offset);
    await cluster.pass(polls % 7);
  }
  resize.mockRestore();
  expect([offsets.length, offsets]).toEqual([60, offsets.toSorted((left, right) => left - right)]);
});
