/** What reading and delivering a backlog costs a node, and that nobody who is slow holds up the others. */
import { expect, it } from 'vitest';
import { optionHeaders } from '../../../src/message/index.ts';
import { tableOf } from '../../../src/protocols/amqp/codec/field-table.ts';
import { BATCH_HEADER_SIZE, buildBatch, compressedBatch, readBatchHeader } from '../../../storage/batch/index.ts';
import { Scheduler } from '../../../storage/index.ts';
import { REMOTE_GUEST, story as amqpStory } from '../../protocols/amqp/amqp-rig.ts';
import { flip, startAgain } from '../../partition/recovery/gap-rig.ts';
import { QueueRig, texts } from '../queue-rig.ts';
import { tell } from '../../rigs/story.ts';

const MIB = 1 << 20;
const range = (length) => Array.from({ length }, (_, index) => index);
const SMALL = { nodes: 1, settings: ['tail.max.bytes=0'], sizes: { memoryBudget: 64 * MIB } };
const [BATCHES, EACH] = [8, 400];

/** The messages leave one from each batch in turn, and not in the order of their batch. */
async function scatter(rig, compression) {
  for (const batch of range(BATCHES)) {
    const records = range(EACH).map((index) => {
      const priority = ((index * 7 + 3) % EACH) * BATCHES + batch;
      const value = Buffer.from(`${priority}`.padEnd(800));
      return { key: null, value, timestamp: -1, headers: optionHeaders({ priority }) };
    });
    const plain = buildBatch({ records });
    const bytes = compressedBatch({ ...readBatchHeader(plain), compression }, plain.subarray(BATCH_HEADER_SIZE));
    const origin = { internal: false, version: 9 };
    await rig.cluster.wait(new Promise((resolve) => rig.leader.partition.produce(bytes, 'all', origin, resolve)));
  }
  await rig.cluster.run(2000);
}

it.each([
  ['none', false],
  ['none', true],
  ['gzip', false],
])('reads a batch at most once for its scattered messages (compression: %s, restart: %s)', (compression, restart) =>
  tell(SMALL, async (stage) => {
    const { cluster } = stage;
    const rig = await QueueRig.create(stage);
    await scatter(rig, compression);
    if (restart) {
      await cluster.wait(cluster.stop(1));
      await startAgain(stage, 'q');
      await rig.untilLeader();
    }
    const { log } = rig.leader.partition.replica;
    const [read, bases] = [log.read.bind(log), []];
    log.read = (from, limit) => (from < BATCHES * EACH && bases.push(from), read(from, limit));
    const first = rig.queue.next('ready', 100).map(({ offset }) => offset);
    const peeked = await cluster.wait(rig.queue.peek(first));
    const taken = await rig.take(400);
    expect([texts(peeked), texts(taken)]).toEqual([range(100).map(String), range(400).map(String)]);
    expect(bases.length).toBe(compression === 'none' && !restart ? 0 : BATCHES);
    const buffers = new Set(taken.flatMap(({ record, batch }) => [record.value.buffer, batch.buffer]));
    expect([...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0)).toBeLessThan(400 * 2000);

    const { queueEngine, clients } = cluster.node(1).node;
    expect(queueEngine.spillBytes > 0).toBe(compression !== 'none');
    expect(cluster.machine(1).disk.paths().join()).not.toContain('spill');
    await cluster.wait(
      cluster
        .node(1)
        .node.commands()
        .submit({ kind: 'delete-topics', topics: [{ kind: 'name', name: 'q' }] }, 5000),
    );
    await cluster.run(1000);
    expect([queueEngine.spillBytes, clients.responses.reserved]).toEqual([0, 0]);
  }),
);

it.each([
  [1, true],
  [5, false],
])('with large messages of %d alternating priorities, whole batches are read: %s', (priorities, readsBatches) =>
  tell({ ...SMALL, sizes: { memoryBudget: 256 * MIB } }, async (stage) => {
    const rig = await QueueRig.create(stage);
    const messages = range(20).map((index) => ({ text: ''.padEnd(10_000), priority: index % priorities }));
    for (let batch = 0; batch < BATCHES; batch += 1) await rig.publish(messages);
    await stage.cluster.run(2000);
    const { log } = rig.leader.partition.replica;
    const [read, bases, end] = [log.read.bind(log), [], log.logEnd];
    log.read = (from, limit) => (from < end && bases.push(from), read(from, limit));
    for (let count = 0; count < 30; count += 1) expect(await rig.take(1)).toHaveLength(1);
    expect(bases.length > 0).toBe(readsBatches);
  }),
);

it('delivers from the log if the spill file cannot be written', () =>
  tell(SMALL, async (stage) => {
    const rig = await QueueRig.create(stage);
    await scatter(rig, 'gzip');
    stage.cluster.machine(1).disk.inject({ operation: 'write', path: 'spill', error: 'full', times: Infinity });
    expect(texts(await rig.take(30))).toEqual(range(30).map(String));
    expect(stage.cluster.node(1).node.queueEngine.spillBytes).toBe(0);
  }));

it('serves no block that has rotted since it was mapped', () =>
  tell(SMALL, async (stage) => {
    const rig = await QueueRig.create(stage);
    await scatter(rig, 'none');
    flip(stage, 1, 'q', 0);
    expect(await stage.cluster.wait(rig.queue.peek([EACH - 1]))).toBeNull();
    expect(rig.leader.partition.replica.log.integrity.holes).toMatchObject([{ base: 0, end: EACH }]);
  }));

function story(options, plot) {
  return tell(options, ({ cluster }) => {
    const on = (node) => cluster.node(node).node.queues.internal;
    const fill = async (topic, count, bytes, configs = {}) => {
      await cluster.wait(on(1).declare(topic, { configs }));
      await cluster.run(100);
      const leader = cluster.leader(topic, 0);
      await cluster.wait(
        Promise.all(range(count).map(() => on(leader).publish(topic, { value: Buffer.alloc(bytes) }))),
      );
      return leader;
    };
    const consume = (node, topic, prefetch, onDeliveries = () => undefined) => {
      const got = [];
      const consumer = on(node).consume({
        sources: [{ topic }],
        prefetch,
        onDeliveries: (deliveries) => (got.push(...deliveries), onDeliveries(deliveries)),
        onEnd: () => undefined,
      }).value;
      return { consumer, got };
    };
    return plot({ cluster, fill, consume, responsesOf: (node) => cluster.node(node).node.clients.responses });
  });
}

it('relays many backlogs and oversized messages between all nodes within a small account', () =>
  story({ settings: [`queued.responses.max.bytes=${MIB}`] }, async ({ cluster, fill, consume, responsesOf }) => {
    const leaders = [];
    for (const index of range(18))
      leaders.push(await (index < 6 ? fill(`q${index}`, 2, 600_000) : fill(`q${index}`, 40, 10_000)));
    const consumers = leaders.map((leader, index) => consume((leader % 3) + 1, `q${index}`, 100));
    let peak = 0;
    const isDone = () => {
      peak = Math.max(peak, ...cluster.numbers().map((node) => responsesOf(node).reserved));
      return consumers.every(({ got }, index) => got.length === (index < 6 ? 2 : 40));
    };
    await cluster.until(isDone, 400, 'all is delivered, without waiting for a reservation to lapse');
    expect(peak).toBeGreaterThan(600_000);
    expect(peak).toBeLessThan(MIB);
    await cluster.run(10);
    expect(cluster.numbers().map((node) => responsesOf(node).reserved)).toEqual([0, 0, 0]);
  }));

it.each([
  [Infinity, 5],
  [0, 0],
])('after its credit is withdrawn, a consumer that allows %d on their way gets %d', (underWay, count) =>
  story({}, async ({ cluster, fill, consume }) => {
    const leader = await fill('q', 5, 10);
    const queue = cluster
      .node(leader)
      .node.queueEngine.leader(cluster.replica(leader, 'q', 0))
      .subscription('');
    const { consumer, got } = consume((leader % 3) + 1, 'q', 10);
    await cluster.until(() => queue.info(0).state === 'acquired', 1000, 'they are on their way');
    consumer.setCredit(underWay, 'own');
    await fill('q', 3, 10);
    await cluster.run(100);
    expect([got.length, queue.next('ready', 10).length]).toEqual([count, 8 - count]);
  }),
);

it.each([Infinity, 2000])('a consumer with a prefetch of %d can hold the whole in-flight limit', (prefetch) =>
  story({ nodes: 1 }, async ({ cluster, fill, consume }) => {
    await fill('q', 3000, 1, { 'queue.max.in.flight': '2000' });
    const one = consume(1, 'q', prefetch);
    await cluster.run(100);
    const other = consume(1, 'q', Infinity);
    await cluster.run(100);
    expect([one.got.length, other.got.length]).toEqual([2000, 0]);
  }),
);

it('serves a consumer beside slow ones whose queues are led by other nodes', () =>
  amqpStory(
    [REMOTE_GUEST, `queued.responses.max.bytes=${4 * MIB}`],
    async ({ cluster, node, open }) => {
      const queues = node.queues.internal;
      const fill = (queue, count, bytes) =>
        cluster.wait(Promise.all(range(count).map(() => queues.publish(queue, { value: Buffer.alloc(bytes) }))));
      const slow = [];
      for (let index = 0; slow.length < 14; index += 1) {
        const queue = `q${index}`;
        await cluster.wait(queues.declare(queue, {}));
        await cluster.run(100);
        if (cluster.leader(queue, 0) === 1) continue;
        await fill(queue, 50, 30_000);
        slow.push({ queue, ...(await open()) });
      }
      await cluster.wait(queues.declare('quiet', {}));
      const quiet = await open();
      await quiet.send([['basic.consume', { queue: 'quiet' }]]);
      for (const { queue, socket, send } of slow) {
        socket.pause();
        await send([['basic.consume', { queue }]], 50);
      }
      for (const { send } of slow) await send([['basic.ack', { deliveryTag: 1 }]], 1);
      await fill('quiet', 1, 10);
      expect(await quiet.send([], 100)).toEqual(['basic.deliver']);
      await cluster.run(3000);
      const { responses, stuckClosed } = node.clients;
      expect([responses.over, responses.full, stuckClosed]).toEqual([true, false, 0]);
    },
    3,
  ));

it('drains at its usual rate after a stall in which reservations have lapsed', () =>
  story(
    { nodes: 1, settings: [`queued.responses.max.bytes=${MIB}`, 'tail.max.bytes=0'] },
    async ({ cluster, fill, consume }) => {
      const topics = range(6).map((index) => `q${index}`);
      for (const topic of topics) await fill(topic, 300, 4000);
      await cluster.run(2000);
      const { disk } = cluster.machine(1);
      disk.stall('read');
      const consumers = topics.flatMap((topic) =>
        range(20).map(() => {
          const each = consume(1, topic, 2, (all) =>
            all.forEach((one) => void each.consumer.settle(one, { kind: 'ack' })),
          );
          return each;
        }),
      );
      await cluster.run(1500);
      disk.unstall();
      const isDone = () => consumers.reduce((sum, { got }) => sum + got.length, 0) === 6 * 300;
      await cluster.until(isDone, 400, 'all is delivered, without waiting for another reservation to lapse');
    },
  ));

it.each(['refuses it', 'loses its credit'])(
  'announces a message once a consumer of a higher priority, which had to wait, %s',
  (ending) =>
    tell({ nodes: 1 }, async (stage) => {
      const rig = await QueueRig.create(stage);
      let [mayPush, isAnnounced] = [false, false];
      const options = { priority: 1, credit: 1, selector: () => false, mayPush: () => mayPush };
      const high = rig.queue.attach({ holder: 'high', ...options });
      const low = rig.queue.attach({ holder: 'low' });
      low.watch(() => (isAnnounced = low.head() !== null));
      await rig.publish(['a']);
      await stage.cluster.run(100);
      expect(isAnnounced).toBe(false);
      mayPush = true;
      if (ending === 'refuses it') high.addCredit(0);
      else high.drainCredit();
      await stage.cluster.run(10);
      expect(isAnnounced).toBe(true);
    }),
);

it('lets a RocketMQ pull wait for its turn at the leader', () =>
  story({ nodes: 1, settings: ['protocols=rocketmq'] }, async ({ cluster, fill, responsesOf }) => {
    await fill('q', 1, 10);
    const { queueEngine, rpc } = cluster.node(1).node;
    const others = queueEngine.memory.reserve(0, responsesOf(1).max);
    const format = { expression: { type: 'TAG', text: '*' }, envelope: { topic: 'q', storeHost: Buffer.alloc(8) } };
    const request = { offset: 0, max: 1, bytesMax: 1000, waitMs: 0, ...format };
    const target = { topicId: cluster.replica(1, 'q', 0).id.topicId, partition: 0 };
    const ends = [];
    rpc.streams.open(1, { name: 'rocketmq-pull' }, request, { onEnd: (end) => ends.push(end) }, target);
    await cluster.run(100);
    expect(ends).toEqual([]);
    others.release();
    await cluster.run(10);
    expect([ends, responsesOf(1).reserved]).toMatchObject([[{ value: { status: 'found' } }], 0]);
  }));

it('keeps very many slow consumers below twice the response limit, where nobody is served', () =>
  amqpStory([REMOTE_GUEST, `queued.responses.max.bytes=${MIB}`], async ({ cluster, node, open }) => {
    const queues = node.queues.internal;
    await cluster.wait(queues.declare('q', {}));
    await cluster.wait(Promise.all(range(4000).map(() => queues.publish('q', { value: Buffer.alloc(4000) }))));
    const slow = [];
    while (slow.length < 50) slow.push(await open());
    for (const { socket, send } of slow) {
      socket.pause();
      await send([['basic.consume', { queue: 'q' }]], 30);
    }
    const { responses, stuckClosed } = node.clients;
    expect([responses.over, responses.full, stuckClosed]).toEqual([true, false, 0]);
  }));

/** `stall` adds a consumer that does not read its one message. `quiet` has 40 small ones. */
function besideLargeMessages(plot) {
  return amqpStory([REMOTE_GUEST, `queued.responses.max.bytes=${4 * MIB}`], async ({ cluster, node, open }) => {
    const queues = node.queues.internal;
    const publish = (queue: string, bytes: number) =>
      cluster.wait(queues.publish(queue, { value: Buffer.alloc(bytes) }));
    const configs = { 'max.message.bytes': `${8 * MIB}`, 'segment.bytes': `${16 * MIB}` };
    for (const queue of ['large', 'quiet']) await cluster.wait(queues.declare(queue, { configs }));
    for (let count = 0; count < 40; count += 1) await publish('quiet', 10_000);
    const stall = async (bytes: number, client?): Promise<void> => {
      const { socket, send } = client ?? (await open());
      await publish('large', bytes);
      socket.pause();
      await send([['basic.get', { queue: 'large' }]], 100);
    };
    await plot({ cluster, node, open, stall });
  });
}

it('keeps the batches of other queues large beside a consumer that stalls on one large message', () =>
  besideLargeMessages(async ({ cluster, node, stall }) => {
    await stall(3.95 * MIB);
    expect(node.clients.responses.queued).toBeGreaterThan(3.5 * MIB);
    expect(node.clients.responses.left).toBeGreaterThan(MIB / 4);
    const batches: number[] = [];
    const onDeliveries = ({ length }): void => void batches.push(length);
    node.queues.internal.consume({ sources: [{ topic: 'quiet' }], prefetch: 20, onDeliveries, onEnd: () => undefined });
    await cluster.run(100);
    expect(batches).toEqual([20]);
  }));

it('goes on serving consumers of small messages, within a limit, while large ones fill the response memory', () =>
  besideLargeMessages(async ({ node, open, stall }) => {
    const { responses } = node.clients;
    const get = ({ send }) => send([['basic.get', { queue: 'quiet', noAck: true }]], 50);
    const quiet = [await open(), await open(), await open()];
    for (const client of quiet) await get(client);
    for (let count = 0; count < 3; count += 1) await stall(5 * MIB);
    expect([responses.full, responses.queued < 11 * MIB]).toEqual([true, true]);
    expect(await get(quiet[0])).toEqual(['basic.get-ok']);
    for (const client of quiet) await stall(5 * MIB, client);
    expect(responses.queued).toBeLessThan(16 * MIB);
  }));

it('serves a new consumer at once beside one that stalls on more than the whole response memory', () =>
  amqpStory([REMOTE_GUEST, `queued.responses.max.bytes=${MIB}`], async ({ cluster, node, open }) => {
    const queues = node.queues.internal;
    const configs = { 'max.message.bytes': `${8 * MIB}`, 'segment.bytes': `${16 * MIB}` };
    for (const [queue, bytes] of Object.entries({ large: 5 * MIB, quiet: 10 })) {
      await cluster.wait(queues.declare(queue, { configs }));
      await cluster.wait(queues.publish(queue, { value: Buffer.alloc(bytes) }));
    }
    const [stalled, fresh] = [await open(), await open()];
    stalled.socket.pause();
    await stalled.send([['basic.get', { queue: 'large' }]], 100);
    expect(await fresh.send([['basic.get', { queue: 'quiet' }]], 50)).toEqual(['basic.get-ok']);
  }));

it('lets no message expire for a consumer that only waits for the response memory', () =>
  besideLargeMessages(async ({ cluster, node, open, stall }) => {
    const queues = node.queues.internal;
    await cluster.wait(queues.declare('live', { configs: { 'queue.ttl.ms': '100' } }));
    const viewer = await open();
    await viewer.send([['basic.consume', { queue: 'live' }]]);
    for (let count = 0; count < 2; count += 1) await stall(5 * MIB);
    expect(node.clients.responses.full).toBe(true);
    await cluster.wait(queues.publish('live', { value: Buffer.alloc(100_000) }));
    expect(await viewer.send([], 4000)).toEqual(['basic.deliver']);
  }));

it.each([
  ['replicated', 10, 3],
  ['temporary', 10, 3],
  ['replicated', 100_000, 0],
  ['temporary', 100_000, 0],
])(
  'beside several stalled clients, a new consumer of a %s queue with messages of %d bytes gets %d at once',
  (kind, bytes, count) =>
    besideLargeMessages(async ({ node, open, stall }) => {
      const fresh = await open();
      await fresh.send(
        [['queue.declare', { queue: 'q', durable: kind === 'replicated', exclusive: kind === 'temporary' }]],
        500,
      );
      await fresh.send(
        [bytes, 10, 10].map((size) => ['basic.publish', { routingKey: 'q' }, Buffer.alloc(size), {}]),
        200,
      );
      for (let stalled = 0; stalled < 2; stalled += 1) await stall(7 * MIB);
      expect(node.clients.responses.isOverrun).toBe(true);
      expect(await fresh.send([['basic.consume', { queue: 'q' }]], 100)).toHaveLength(1 + count);
      expect(await fresh.send([], 4000)).toHaveLength(3 - count);
    }),
);

it('lets messages expire for a consumer that fills the response memory itself', () =>
  besideLargeMessages(async ({ cluster, node, open, stall }) => {
    const queues = node.queues.internal;
    await cluster.wait(queues.declare('live', { configs: { 'queue.ttl.ms': '100' } }));
    const viewer = await open();
    await viewer.send([['basic.consume', { queue: 'live' }]]);
    await stall(5 * MIB);
    await stall(5 * MIB, viewer);
    await cluster.wait(queues.publish('live', { value: Buffer.alloc(1) }));
    await cluster.run(500);
    const live = node.queueEngine.leader(cluster.replica(1, 'live', 0)).subscription('');
    expect([node.clients.responses.full, live.stored.state.count('ready')]).toEqual([true, 0]);
  }));

it('lets a sender retry while expired messages that wait for their slice fill the queue', () =>
  story({ nodes: 1 }, async ({ cluster, fill }) => {
    await fill('q', 0, 0, { 'queue.max.length': '9000', 'queue.overflow': 'reject', 'queue.dead.letter': 'drop' });
    const { node } = cluster.node(1);
    const partition = cluster.replica(1, 'q', 0);
    const produce = (count, options) => {
      const record = (at) => ({ key: null, value: null, timestamp: -1, headers: optionHeaders(options(at)) });
      const bytes = buildBatch({ records: range(count).map(record) });
      return new Promise((resolve) => partition.produce(bytes, 'all', { internal: false, version: 9 }, resolve));
    };
    await cluster.wait(produce(9000, (at) => ({ priority: at % 2, ttl: 1000 })));
    const { state } = node.queueEngine.leader(partition).subscription('').stored;
    // Work takes no time here, so only a count ends a slice.
    Scheduler.of(node.options.ports.clock).checksPerSlice = 8;
    await cluster.until(() => state.count('ready') < 9000, 5000, 'the first slice has expired');
    expect(await cluster.wait(produce(9000, () => ({})))).toMatchObject({ kind: 'storage' });
    await cluster.run(100);
    await cluster.wait(produce(9000, () => ({})));
    expect(state.count('ready')).toBe(9000);
  }));

it('lets no message on its way overtake one that the consumer had no room for', () =>
  story({}, async ({ cluster, fill, consume }) => {
    const leader = await fill('q', 0, 0);
    const node = (leader % 3) + 1;
    const { consumer, got } = consume(node, 'q', 10, () => consumer.setCredit(Infinity));
    await cluster.run(100);
    cluster.world.network.setLatency(cluster.machine(node), cluster.machine(leader), { least: 30, tail: 0 });
    for (const pair of range(2)) {
      for (const at of range(2))
        void cluster.node(leader).node.queues.internal.publish('q', { value: Buffer.from([2 * pair + at]) });
      await cluster.run(15);
    }
    consumer.setCredit(1);
    await cluster.run(1000);
    expect(got.map(({ value }) => value[0])).toEqual(range(4));
  }));

it.each(
  [true, false].flatMap((durable) =>
    ['x-message-ttl', 'x-max-length'].flatMap((limit) => [10, 70_000].map((bytes) => [limit, durable, bytes])),
  ),
)('%s removes nothing while a consumer waits for memory (durable: %s, %d bytes)', (limit, durable, bytes) =>
  besideLargeMessages(async ({ open, stall }) => {
    const [viewer, sender] = [await open(), await open()];
    const declare = {
      queue: 'q',
      durable,
      exclusive: !durable,
      arguments: tableOf({ [limit]: { type: 'I', value: 1n } }),
    };
    await viewer.send(
      [
        ['queue.declare', declare],
        ['basic.qos', { prefetchCount: 10 }],
        ['basic.consume', { queue: 'q' }],
      ],
      500,
    );
    for (let stalled = 0; stalled < 2; stalled += 1) await stall(7 * MIB);
    const sends = [bytes, 10, 10].map((size) => ['basic.publish', { routingKey: 'q' }, Buffer.alloc(size), {}]);
    await sender.send(sends, 0);
    expect(await viewer.send([], 4000)).toHaveLength(3);
  }),
);
