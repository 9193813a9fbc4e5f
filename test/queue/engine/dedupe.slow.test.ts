/** Deduplication and debounce in simulated clusters: through the client, with the other features, and over the other protocols. */
import { expect, it } from 'vitest';
import { AdminClient } from '../../../src/client/index.ts';
import { optionHeaders } from '../../../src/message/index.ts';
import { amqplibStory } from '../../protocols/amqp/amqplib-rig.ts';
import { serveApi } from '../../rigs/http-api-rig.ts';
import { withClient } from '../../rigs/job-rig.ts';
import { QueueRig, texts } from '../queue-rig.ts';
import * as rocketmq from '../../protocols/rocketmq/rocketmq-grpc-rig.ts';
import * as stomp from '../../protocols/stomp/stomp-rig.ts';
import { tell } from '../../rigs/story.ts';

const SMALL = { segmentBytes: 4096, sizes: { memoryBudget: 4 << 20 } };
const upTo = (count) => Array.from({ length: count }, (_, index) => index);

it('resolves a duplicate to the first job until the window ends, whatever became of that job', () =>
  withClient({}, async ({ cluster, client, run, drain, finished }) => {
    const queue = await run(client.queue('q', { dedupeWindow: '10s' }));
    const [first, plain, again, brief] = await run([
      queue.send('first', { dedupeId: 'a' }),
      queue.send('plain'),
      queue.send('again', { dedupeId: 'a', priority: 1 }),
      queue.send('brief', { dedupeId: 'b', dedupeWindow: '2s', delay: '1s' }),
    ]);
    expect([first.duplicate, 'duplicate' in plain, again]).toEqual([false, false, { ...first, duplicate: true }]);
    expect(await drain(queue)).toEqual(['first', 'plain']);
    expect(await run(queue.cancel(brief))).toBe(true);
    const both = () => run(['a', 'b'].map((dedupeId) => queue.send(dedupeId, { dedupeId })));
    expect((await both()).map(({ id }) => id)).toEqual([first.id, brief.id]);
    await cluster.run(3000);
    expect((await both()).map(({ duplicate }) => duplicate)).toEqual([true, false]);
    await cluster.run(7000);
    expect((await both()).map(({ duplicate }) => duplicate)).toEqual([false, true]);
    expect([await drain(queue), await finished('q', 'duplicate')]).toEqual([['a', 'b'], 5]);
    const last = queue.send('last', { dedupeId: 'c' });
    await run(client.close());
    expect((await last).duplicate).toBe(false);
  }));

it('refuses bad options by name', () =>
  withClient({}, async ({ client, run }) => {
    const queue = await run(client.queue('q'));
    for (const [options, text] of [
      [{ dedupeId: '' }, 'dedupeId must be a non-empty string'],
      [{ dedupeId: 'a\ud800' }, 'dedupeId must be well-formed text'],
      [{ dedupeId: '\udc00', debounce: '1s' }, 'dedupeId must be well-formed text'],
      [{ dedupeId: 'é'.repeat(129) }, 'flotilla-dedupe-id: invalid value'],
      [{ dedupeId: 'a', dedupeWindow: 0 }, 'flotilla-dedupe-window: invalid value'],
      [{ debounce: '1s' }, 'flotilla-debounce: set flotilla-dedupe-id too'],
      [{ dedupeId: 'a', debounce: '1s', delay: '1s' }, 'flotilla-delay and flotilla-debounce: set only one'],
      [{ dedupeId: 'a', debounce: '1s', dedupeWindow: '1s' }, 'set only one'],
    ])
      await expect(queue.send(1, options)).rejects.toThrow(text);
    const produced = client.produce('q', 1, { headers: { 'flotilla-dedupe-id': 'a'.repeat(257) } });
    await expect(run(produced)).rejects.toThrow('flotilla-dedupe-id: invalid value');
  }));

it('holds across partitions and the loss of the owner, for early and late subscriptions', () =>
  withClient({ nodes: 3 }, async ({ cluster, client, run, drain }) => {
    const topic = await run(client.fanout('t', { partitions: 3 }));
    const early = await run(topic.subscribe('early'));
    const sendAll = () => run(upTo(24).map((n) => topic.send(n % 4, { key: `k${n}`, dedupeId: `id-${n % 4}` })));
    const before = await sendAll();
    cluster.kill(cluster.leader('t', 0));
    const sent = [...before, ...(await sendAll())];
    expect([new Set(sent.map(({ id }) => id)).size, sent.filter(({ duplicate }) => !duplicate).length]).toEqual([4, 4]);
    const late = await run(topic.subscribe('late'));
    for (const subscription of [early, late]) expect(await drain(subscription)).toEqual(['0', '1', '2', '3']);
  }));

it('gives no id to a message that a failover loses', () =>
  withClient({ nodes: 3 }, async ({ cluster, client, run, drain }) => {
    const configs = { 'queue.mode': 'queue', 'min.insync.replicas': '1' };
    const assignments = [1, 2].map((leader) => [leader, 3]);
    await run(new AdminClient(cluster.client('creator')).createTopic({ name: 'q', assignments, configs }));
    await cluster.run(1000);
    const publish = (node, text) => {
      const message = { value: Buffer.from(text), partition: 1, headers: optionHeaders({ dedupeId: 'a' }) };
      return cluster.node(node).node.queues.internal.publish('q', message);
    };
    // Node 2 still reaches the owner on node 1, but cannot commit.
    cluster.world.network.partition([cluster.machine(2)], [cluster.machine(3)]);
    void publish(2, 'lost');
    await cluster.run(200);
    expect([2, 3].map((node) => cluster.replica(node, 'q', 1).logEnd > 0)).toEqual([true, false]);
    cluster.kill(2);
    await cluster.until(() => cluster.leader('q', 1) === 3, 30_000, 'the failover');
    // The retry gets another offset, so it cannot pass for the lost message.
    await run(cluster.node(3).node.queues.internal.publish('q', { value: Buffer.from('other'), partition: 1 }));
    await run(publish(3, 'retry'));
    await cluster.run(1000);
    expect(await drain(await run(client.queue('q')))).toEqual(['other', 'retry']);
  }));

it.each([1, 3])('delivers only the last debounced message, with %i partitions', (partitions) =>
  withClient({}, async ({ cluster, client, run, drain, finished }) => {
    const queue = await run(client.queue('q', { partitions }));
    for (const n of upTo(8)) {
      await run(queue.send(n, { key: `k${n}`, dedupeId: 'page', debounce: '1s' }));
      await cluster.run(500);
    }
    expect(await drain(queue)).toEqual([]);
    await cluster.run(500);
    await run(queue.send('next', { dedupeId: 'page', debounce: '1s' }));
    expect([await drain(queue), await finished('q', 'debounced')]).toEqual([['7'], 7]);
  }),
);

it.each(['the client', 'the service'])('delivers the last of a burst of debounced messages from %s', (sender) =>
  withClient({}, async ({ cluster, client, run, drain }) => {
    const queue = await run(client.queue('q', { partitions: 4 }));
    const { node } = cluster.node(1);
    const options = { dedupeId: 'page', debounce: '1s' };
    // The client leaves a partition after 64 KiB, and the service after one turn.
    const values = upTo(4).map((n) => Buffer.alloc(64 << 10, `${n}`));
    const publish = async (value) =>
      (await node.queues.internal.publish('q', { value, headers: optionHeaders(options) })).value;
    const burst = async () => {
      const sends: Promise<unknown>[] = [];
      for (const value of values) {
        sends.push(sender === 'the client' ? queue.send(value, options) : publish(value));
        if (sender === 'the service') await new Promise((done) => node.options.ports.clock.defer(done));
      }
      return Promise.all(sends);
    };
    for (const _round of upTo(3)) {
      const sent = await run(burst());
      await cluster.run(1000);
      expect((await drain(queue)).map(([first]) => first)).toEqual(['3']);
      expect(new Set(sent.map(({ partition }) => partition)).size).toBe(1);
    }
  }),
);

it('suppresses no retry, republished copy, dead letter or redrive', () =>
  withClient({}, async ({ client, run, drain }) => {
    const queue = await run(client.queue('q', { retry: [1, 1] }));
    const next = async () => (await run(queue.receive({ wait: '5s' })))[0];
    await run(queue.send('job', { dedupeId: 'a', dedupeWindow: '1h' }));
    await run((await next()).retry());
    const message = await next();
    expect(message.headers).toEqual({ 'original-dedupe-id': 'a' });
    await run([queue.send('copy', { headers: message.headers }), message.reject()]);
    await run((await next()).reject());
    const letters = await run(client.queue('q.dlq'));
    await run(queue.receive({ wait: '1s' }));
    expect((await run(letters.counts())).ready).toBe(2);
    await run(queue.redrive());
    await run(letters.receive({ wait: '1s' }));
    expect(await drain(queue)).toEqual(['copy', 'job']);
  }));

it('counts undecided messages against the length limit, and gives a refused message no id', () =>
  withClient({}, async ({ client, run, drain }) => {
    const queue = await run(client.queue('q', { maxLength: 2 }));
    const results = await run(Promise.allSettled(upTo(4).map((n) => queue.send(n, { dedupeId: `id-${n}` }))));
    expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'fulfilled', 'rejected', 'rejected']);
    expect(await drain(queue)).toEqual(['0', '1']);
    expect((await run(queue.send(3, { dedupeId: 'id-3' }))).duplicate).toBe(false);
  }));

it.each(['queue', 'fanout'])('keeps the ids of a %s through reclaim and the loss of every index', (kind) =>
  withClient({ nodes: 3, ...SMALL }, async ({ cluster, client, run, drain }) => {
    const config = kind === 'queue' ? {} : { 'retention.bytes': 8192 };
    const sender = await run(client[kind]('q', { config }));
    const sendIds = () => run(upTo(60).map((n) => sender.send(n, { dedupeId: `id-${n}` })));
    const first = await sendIds();
    for (let round = 0; round < 20; round += 1) {
      await run(sender.send(Buffer.alloc(3000)));
      if (kind === 'queue') await drain(sender);
    }
    const isReclaimed = () => cluster.numbers().every((node) => cluster.replica(node, 'q', 0).firstOffset > 70);
    await cluster.until(isReclaimed, 600_000, 'the log is reclaimed');
    for (const node of cluster.numbers()) {
      cluster.kill(node);
      cluster.machine(node).damageStore('/data/queue-index');
    }
    await cluster.startAll();
    expect(await sendIds()).toEqual(first.map((sent) => ({ ...sent, duplicate: true })));
  }),
);

it('decides a batch that is larger than one turn, and refuses ids in a Kafka transaction', () =>
  tell({ nodes: 1 }, async (stage) => {
    const rig = await QueueRig.create(stage);
    await rig.publish(
      upTo(5000).map((n) => ({ text: `${n}`, dedupeId: `id-${n % 4998}` })),
      { compression: 'gzip' },
    );
    await stage.cluster.run(10);
    expect(rig.queue.stats()).toMatchObject({ counts: { ready: 4998, uncommitted: 0 }, finished: { duplicate: 2 } });
    expect(texts(await rig.take(1))).toEqual(['0']);
    const transaction = { producer: { id: 7, epoch: 0, baseSequence: 0 }, transactional: true };
    const refusal = await rig.publish([{ text: 'x', dedupeId: 'x' }], transaction);
    expect(refusal.reason).toMatch(/flotilla-dedupe-id.*transaction/);
  }));

it('deduplicates AMQP messages in each queue, also behind a delayed exchange and in a temporary queue', () =>
  amqplibStory({}, async ({ cluster, connect, client }) => {
    const names = ['one', 'two', 'temporary'];
    let channel;
    await client(async () => {
      channel = await (await connect()).createConfirmChannel();
      await channel.assertExchange('now', 'fanout');
      await channel.assertExchange('later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'direct' } });
      for (const name of names) {
        await channel.assertQueue(name, { exclusive: name === 'temporary', durable: name !== 'temporary' });
        await channel.bindQueue(name, 'now', '');
        await channel.bindQueue(name, 'later', name);
      }
      const publish = (exchange, key, body, headers) => channel.publish(exchange, key, Buffer.from(body), { headers });
      for (const body of ['a1', 'a2']) publish('now', '', body, { 'flotilla-dedupe-id': 'a' });
      for (const body of ['d1', 'd2'])
        publish('now', '', body, { 'flotilla-dedupe-id': 'd', 'flotilla-debounce': 2000 });
      for (const name of names)
        for (const id of ['a', 'b', 'b']) publish('later', name, id, { 'flotilla-dedupe-id': id, 'x-delay': 100 });
      await channel.waitForConfirms();
    });
    await cluster.run(3000);
    await client(async () => {
      for (const name of names) {
        const got: string[] = [];
        for (let message; (message = await channel.get(name, { noAck: true }));)
          got.push(`${message.content} ${message.properties.headers['original-dedupe-id']}`);
        expect(got.sort(), name).toEqual(['a1 a', 'b b', 'd2 d']);
      }
    });
  }));

it('deduplicates HTTP publishes', () =>
  tell({ nodes: 1 }, async ({ cluster }) => {
    const { ok } = serveApi(cluster);
    await ok('POST /queues', { name: 'jobs' });
    for (const value of ['first', 'second'])
      await ok('POST /queues/jobs/messages?dedupeId=a&dedupeWindow=1m', { records: [{ value }] });
    const { messages } = await ok('POST /queues/jobs/receive?max=10');
    expect(messages.map(({ value }) => value)).toEqual(['first']);
  }));

it('deduplicates STOMP messages', async () => {
  const client = await (await stomp.start(1)).connect();
  const sends = ['first', 'second'].map((body) => stomp.send('/queue/q', body, { 'flotilla-dedupe-id': 'a' }));
  const frames = await client.send([stomp.subscribe('/queue/q'), ...sends], 2000);
  expect(frames.map((frame) => [frame.body, frame['flotilla-dedupe-id']])).toEqual([['first', undefined]]);
});

it('deduplicates RocketMQ messages, also delayed ones', () =>
  rocketmq.story({}, async ({ stage, cluster, connect }) => {
    await stage.topic('t', { configs: { 'queue.mode': 'subscriptions' } });
    const client = await connect();
    const send = (body, id, system) => client.send(body, system, { userProperties: { 'flotilla-dedupe-id': id } });
    const now = cluster.node(1).node.options.ports.clock.wallNow();
    const later = { deliveryTimestamp: { seconds: Math.ceil(now / 1000) + 2, nanos: 0 } };
    for (const [body, id, system] of [
      ['a1', 'a'],
      ['a2', 'a'],
      ['a3', 'a', later],
      ['b1', 'b', later],
    ])
      await send(body, id, system);
    await cluster.run(4000);
    expect(rocketmq.shown(await client.receive())).toEqual(['a1#1', 'b1#1']);
  }));
