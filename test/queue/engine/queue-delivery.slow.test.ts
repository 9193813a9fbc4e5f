/** Receipts, attempts, priorities, message groups and expiry, for consumers on nodes that do not lead the partition. */
import { expect, it } from 'vitest';
import { optionHeaders } from '../../../src/message/index.ts';
import { BATCH_HEADER_SIZE, buildBatch, compressedBatch, readBatchHeader } from '../../../storage/batch/index.ts';
import { QueueRig } from '../queue-rig.ts';
import { tell } from '../../rigs/story.ts';
import { seedRange } from '../../seed.ts';

const ACK = { kind: 'ack' };
const NACK = { kind: 'release', delayMs: 0 };
const JOBS = { topic: 'jobs' };
/** More than a consumer's node grants at once. */
const BURST = 4200;
const YEAR_MS = 366 * 86_400_000;
const ONE_ATTEMPT = { 'queue.delivery.limit': '1', 'queue.dead.letter': 'bury', 'queue.lock.ms': '1800000' };
const upTo = (count, from = 0) => Array.from({ length: count }, (_, index) => from + index);
const numberOf = ({ value }) => Number(Buffer.from(value).toString());

function story(declaration, plot, options = {}) {
  return tell(options, async (stage) => {
    const { cluster } = stage;
    const on = (node) => cluster.node(node).node.queues.internal;
    const value = async (call) => {
      const result = await cluster.wait(Promise.resolve(call));
      expect(result).toMatchObject({ kind: 'ok' });
      return result.value;
    };
    await stage.topic('jobs', { ...declaration, configs: { 'queue.mode': 'queue', ...declaration.configs } });
    await cluster.run(200);
    const leader = cluster.leader('jobs', 0);
    const [edge, third] = cluster.numbers().filter((node) => node !== leader);
    const { partitions = 1 } = declaration;
    const publish = (number, more) =>
      on(third).publish('jobs', { value: Buffer.from(`${number}`), partition: number % partitions, ...more?.(number) });
    const send = (numbers, more) => cluster.wait(Promise.all(numbers.map((number) => publish(number, more))));
    const consume = (node, settings, onDelivery = () => undefined) => {
      const got = [];
      const { value: consumer } = on(node).consume({
        sources: [JOBS],
        prefetch: Infinity,
        ...settings,
        onDeliveries: (deliveries) => {
          got.push(...deliveries);
          for (const delivery of deliveries) onDelivery(delivery, consumer);
        },
        onEnd: () => undefined,
      });
      return { consumer, got };
    };
    const inState = async (state) =>
      (await value(cluster.node(third).node.operations.internal.run('peek', JOBS, { state, max: 100 }))).map(numberOf);
    return plot({ cluster, on, value, send, consume, inState, leader, edge, third });
  });
}

const acknowledge = (delivery, consumer) => void consumer.settle(delivery, ACK);

it('leaves nothing locked when a consumer closes while it requeues', () =>
  story(
    { configs: { 'queue.lock.ms': '1800000', 'queue.delivery.limit': '-1' } },
    async ({ cluster, send, consume, inState, edge }) => {
      await send(upTo(20));
      for (const delayMs of [0, 0.3, 0.6, 1, 1.5, 2, 3]) {
        const { consumer, got } = consume(edge, { prefetch: 50 });
        await cluster.until(() => got.length === 20, 1000, 'all are delivered');
        for (const delivery of got.slice(0, 10)) void consumer.settle(delivery, NACK);
        await cluster.run(delayMs);
        consumer.close();
        await cluster.run(100);
        expect(await inState('acquired')).toEqual([]);
      }
    },
  ));

it('takes a close to the next leader', () =>
  story({ configs: ONE_ATTEMPT }, async ({ cluster, send, consume, inState, leader, edge }) => {
    await send(upTo(2));
    const [keeper, releaser] = [consume(edge, { prefetch: 1 }), consume(edge, { prefetch: 1 })];
    await cluster.run(100);
    cluster.kill(leader);
    keeper.consumer.close('keep');
    releaser.consumer.close();
    await cluster.run(10_000);
    expect([await inState('acquired'), await inState('ready')]).toEqual([[0], [1]]);
  }));

it('releases a message whose settlement timed out', () =>
  story({ configs: ONE_ATTEMPT }, async ({ cluster, send, consume, edge }) => {
    await send([0]);
    const { consumer, got } = consume(edge, {});
    await cluster.run(100);
    const { streams } = cluster.node(edge).node.rpc;
    const open = streams.open.bind(streams);
    const unanswered = { send: () => undefined, abort: () => undefined };
    streams.open = (node, method, ...rest) => (method.name === 'settle' ? unanswered : open(node, method, ...rest));
    const settled = consumer.settle(got[0], ACK);
    await cluster.run(31_000);
    expect([(await settled).code, got.map(({ attempts }) => attempts)]).toEqual(['unavailable', [1, 2]]);
  }));

it('does not count a delivery that was lost with its leader', () =>
  story({ configs: ONE_ATTEMPT }, async ({ cluster, send, consume, leader, edge }) => {
    const { got } = consume(edge, {});
    await cluster.run(100);
    await send([0]);
    await cluster.run(100);
    cluster.world.network.block(cluster.machine(leader), cluster.machine(edge));
    await send([1]);
    await cluster.run(100);
    expect(got).toHaveLength(1);
    cluster.kill(leader);
    await cluster.until(() => got.length === 2, 20_000, 'the second message arrives');
    expect(got.map(({ attempts }) => attempts)).toEqual([1, 1]);
  }));

it.each([
  [
    'queue',
    JOBS,
    ({ operations }) => operations.internal.run('delete', { topic: 'jobs' }),
    ({ queues }) => queues.internal.declare('jobs'),
  ],
  [
    'subscriptions',
    { topic: 'jobs', group: 'g' },
    ({ operations }, source) => operations.internal.run('unsubscribe', source),
    ({ operations }, source) => operations.internal.run('subscribe', source, { start: 'earliest' }),
  ],
])('refuses a receipt of an earlier incarnation (%s)', (mode, source, remove, create) =>
  story({ configs: { 'queue.mode': mode } }, async ({ cluster, on, value, send, edge }) => {
    const receive = async () => {
      await value(create(cluster.node(edge).node, source));
      await cluster.run(200);
      await send([0]);
      return (await value(on(edge).receive(source, { max: 1, waitMs: 1000 })))[0];
    };
    const old = await receive();
    await value(remove(cluster.node(edge).node, source));
    const current = await receive();
    expect(current.offset).toBe(old.offset);
    expect(await cluster.wait(on(edge).settle(source, old, ACK))).toMatchObject({ code: 'stale' });
    await value(on(edge).settle(source, current, ACK));
  }),
);

it('keeps a lock of a year across a failover', () =>
  story({ configs: { 'queue.lock.ms': `${YEAR_MS}` } }, async ({ cluster, value, send, consume, leader, edge }) => {
    await send(upTo(2));
    consume(edge, { prefetch: 1 });
    consume(edge, { prefetch: 1, lockMs: 2 * YEAR_MS });
    await cluster.run(100);
    cluster.kill(leader);
    await cluster.run(10_000);
    const held = await value(
      cluster.node(edge).node.operations.internal.run('peek', JOBS, { state: 'acquired', max: 9 }),
    );
    expect(held.map(({ lockLeftMs }) => Math.round(lockLeftMs / YEAR_MS))).toEqual([1, 2]);
  }));

it.each([1, 3])('dead-letters only the messages that stop their consumers (%i partitions)', (partitions) =>
  story({ partitions, configs: ONE_ATTEMPT }, async ({ cluster, send, consume, inState, edge }) => {
    await send(upTo(30));
    const done = [];
    // After the first crash, each poison message ends one widened delivery, and then one alone.
    for (let restarts = 0; restarts < 6; restarts += 1) {
      const { consumer, got } = consume(edge, {});
      for (let round = 0; round < 40; round += 1) {
        await cluster.run(20);
        const taken = got.splice(0);
        if (taken.some((each) => [4, 20].includes(numberOf(each)))) break;
        for (const delivery of taken) acknowledge(delivery, consumer);
        done.push(...taken.map(numberOf));
      }
      consumer.close();
      await cluster.run(20);
    }
    expect([done.length, (await inState('buried')).toSorted((left, right) => left - right)]).toEqual([28, [4, 20]]);
  }),
);

it('goes on past the suspects while a consumer keeps one for long', () =>
  story({ configs: ONE_ATTEMPT }, async ({ cluster, send, consume, edge }) => {
    await send(upTo(2));
    const lost = consume(edge, {});
    await cluster.run(100);
    lost.consumer.close();
    await send([2]);
    const { consumer, got } = consume(edge, {});
    const after = async (ms) => (await cluster.run(ms), got.map(numberOf));
    expect([await after(9000), await after(2000)]).toEqual([[0], [0, 2]]);
    acknowledge(got[0], consumer);
    expect([await after(10_000), await after(2000)]).toEqual([
      [0, 2],
      [0, 2, 1],
    ]);
  }));

async function makeSuspects({ cluster, send, consume, edge }, count) {
  await send(upTo(count));
  const lost = consume(edge, {});
  await cluster.run(100);
  lost.consumer.close();
  await cluster.run(100);
}

it.each([1, 2])('runs long suspects side by side after twice their wait (%i partitions)', (partitions) =>
  story({ partitions, configs: ONE_ATTEMPT }, async (stage) => {
    const { cluster, consume, edge } = stage;
    await makeSuspects(stage, 8);
    const { got } = consume(edge, { prefetch: 10 });
    const after = async (ms) => (await cluster.run(ms), got.length);
    expect([await after(19_000), await after(2000)]).toEqual([1, 8]);
  }),
);

it('widens the delivery with each suspect that succeeds, and starts with one again after a minute', () =>
  story({ configs: ONE_ATTEMPT }, async (stage) => {
    const { cluster, consume, edge } = stage;
    await makeSuspects(stage, 7);
    const { consumer, got } = consume(edge, {});
    const finishRound = async () => {
      await cluster.run(200);
      return got.splice(0).map((delivery) => acknowledge(delivery, consumer)).length;
    };
    expect([await finishRound(), await finishRound(), await finishRound()]).toEqual([1, 2, 4]);
    consumer.setCredit(0);
    await cluster.run(61_000);
    await makeSuspects(stage, 7);
    consumer.setCredit(Infinity);
    expect(await finishRound()).toBe(1);
  }));

it.each([1, 2])('waits once for a long job, not before each suspect (%i partitions)', (partitions) =>
  story({ partitions, configs: ONE_ATTEMPT }, async (stage) => {
    const { cluster, send, consume, edge } = stage;
    await send([100]);
    const onDelivery = (delivery, consumer) => numberOf(delivery) === 100 || acknowledge(delivery, consumer);
    const { consumer, got } = consume(edge, { prefetch: 1 }, onDelivery);
    await cluster.run(100);
    await makeSuspects(stage, 30);
    consumer.setPrefetch(10);
    await cluster.run(11_000);
    expect(got).toHaveLength(31);
  }),
);

it.each([1, 2])('lets other messages past many slow suspects (%i partitions)', (partitions) =>
  story({ partitions, configs: ONE_ATTEMPT }, async (stage) => {
    const { cluster, send, consume, edge } = stage;
    await makeSuspects(stage, 30);
    await send(upTo(20, 100));
    const { consumer, got } = consume(edge, { prefetch: 10 });
    const finished = [];
    const acknowledgeBatches = async (count) => {
      for (let batch = 0; batch < count; batch += 1) {
        await cluster.run(4000);
        finished.push(...got.map(numberOf));
        for (const delivery of got.splice(0)) acknowledge(delivery, consumer);
      }
      return [finished.filter((number) => number < 100).length, finished.filter((number) => number >= 100).length];
    };
    expect(await acknowledgeBatches(5)).toEqual([1 + 2 + 4, 20]);
    expect(await acknowledgeBatches(5)).toEqual([7 + 8 + 10, 20]);
  }),
);

it('serves a lower consumer while a higher one waits for a partition that does not respond', () =>
  story({ partitions: 2 }, async ({ cluster, send, consume, edge, third }) => {
    const { streams } = cluster.node(edge).node.rpc;
    const open = streams.open.bind(streams);
    streams.open = (...given) => {
      const stream = open(...given);
      const send = stream.send.bind(stream);
      stream.send = (command) => (command.kind === 'take' && command.count > 0 ? undefined : send(command));
      return stream;
    };
    consume(edge, { priority: 1, prefetch: 1 });
    const low = consume(third, {});
    await cluster.run(100);
    await send([0, 1]);
    await cluster.run(6000);
    expect(low.got).toHaveLength(2);
  }));

it.each([
  [1, { 'queue.ttl.ms': '0' }, {}],
  [2, {}, { ttl: 1 }],
  [1, { 'queue.max.length': '1', 'queue.overflow': 'drop-head' }, {}],
])('gives a burst to a waiting consumer (%i partitions, %o, %o)', (partitions, configs, options) =>
  story(
    { partitions, configs: { 'queue.dead.letter': 'bury', ...configs } },
    async ({ cluster, send, consume, inState, edge }) => {
      const { consumer, got } = consume(edge, {}, acknowledge);
      const withOptions = () => ({ headers: optionHeaders(options) });
      await cluster.run(100);
      await send(upTo(BURST), withOptions);
      await cluster.run(500);
      expect(got).toHaveLength(BURST);
      consumer.setCredit(0);
      await cluster.run(100);
      await send([0, 2], withOptions);
      await cluster.run(100);
      expect(await inState('buried')).toContain(0);
    },
  ),
);

it.each([
  [3, 4, 1],
  [3, 10, 1],
  [2, 6, 3],
])('gives every idle consumer a turn (%i partitions, %i consumers on %i nodes)', (partitions, count, nodes) =>
  story({ partitions }, async ({ cluster, send, consume }) => {
    const consumers = upTo(count).map((at) => consume(1 + (at % nodes), { prefetch: 50 }, acknowledge));
    await cluster.run(100);
    for (const number of upTo(6 * count)) {
      await send([number]);
      await cluster.run(30);
    }
    expect(Math.min(...consumers.map(({ got }) => got.length))).toBeGreaterThanOrEqual(3);
  }),
);

it('expires nothing for a consumer that waits through a failover', () =>
  story({ configs: { 'queue.ttl.ms': '0' } }, async ({ cluster, send, consume, leader, edge }) => {
    const { got } = consume(edge, {}, acknowledge);
    await cluster.run(100);
    await send([0]);
    await cluster.run(100);
    cluster.kill(leader);
    await send(upTo(5, 1));
    await cluster.run(3000);
    expect(got.map(numberOf)).toEqual(upTo(6));
  }));

it.each([1, 2])('prefers the consumer with the higher priority on any node (%i partitions)', (partitions) =>
  story({ partitions }, async ({ cluster, send, consume, leader, edge }) => {
    const [low, high] = [consume(leader, {}), consume(edge, { priority: 1, prefetch: 6 })];
    await cluster.run(100);
    for (const number of upTo(10)) {
      await send([number]);
      await cluster.run(20);
    }
    expect([high.got.map(numberOf), low.got.map(numberOf)]).toEqual([upTo(6), upTo(4, 6)]);
  }),
);

it.each([
  ['eager', [2]],
  [undefined, []],
])('replaces a cancelled single active consumer that still holds a message (%s)', (singleActive, expected) =>
  story({ configs: { 'queue.single.active.consumer': 'true' } }, async ({ cluster, send, consume, edge }) => {
    await send(upTo(3));
    const first = consume(edge, { prefetch: 1 });
    const [next, exempt] = [consume(edge, { singleActive }), consume(edge, { prefetch: 1, singleActive: 'exempt' })];
    await cluster.run(100);
    first.consumer.setSources([]);
    await cluster.run(100);
    expect([first, exempt, next].map(({ got }) => got.map(numberOf))).toEqual([[0], [1], expected]);
  }),
);

it('takes the oldest message of all partitions if asked to, and finds those that a selector wants', () =>
  story({ partitions: 3 }, async ({ cluster, send, consume, edge }) => {
    const order = [2, 5, 1, 8, 0, 4];
    const headers = (number) => ({ headers: [{ key: 'n', value: Buffer.from(`${number}`) }] });
    const picky = consume(edge, { selector: "n = '8' OR n = '4'" });
    for (const number of order) {
      await send([number], headers);
      await cluster.run(20);
    }
    const { got } = consume(edge, { prefetch: 1, oldestFirst: true }, acknowledge);
    await cluster.run(200);
    expect([picky.got.map(numberOf), got.map(numberOf)]).toEqual([
      [8, 4],
      [2, 5, 1, 0],
    ]);
  }));

const SEEDS = Number(process.env['QUEUE_SERVICE_SEEDS'] ?? 1);

it.each(seedRange(SEEDS))('keeps groups in order through pauses, closes and failovers (seed %i)', (seed) =>
  story(
    { configs: { 'queue.order': 'group', 'queue.delivery.limit': '-1' } },
    async ({ cluster, send, consume, leader, edge, third }) => {
      const random = cluster.world.random.fork('groups');
      const finished = new Set();
      const disordered = [];
      const start = (node) => {
        const held = [];
        const onDelivery = (delivery) => {
          const number = numberOf(delivery);
          if (number >= 4 && !finished.has(number - 4) && !held.some((each) => numberOf(each) === number - 4))
            disordered.push(number);
          held.push(delivery);
        };
        return { node, held, ...consume(node, { prefetch: 8 }, onDelivery) };
      };
      const members = [start(edge), start(third)];
      const finish = ({ consumer, held }) => {
        for (const delivery of held.splice(0)) {
          finished.add(numberOf(delivery));
          acknowledge(delivery, consumer);
        }
      };
      await send(upTo(300), (number) => ({ key: Buffer.from(`${number % 4}`) }));
      for (let step = 0; finished.size < 300; step += 1) {
        const at = random.below(2);
        const member = members[at];
        const action = random.below(20);
        if (step === 150) cluster.kill(leader);
        else if (action < 6) finish(member);
        else if (action < 19) member.consumer.setCredit([0, 1, Infinity][random.below(3)]);
        else {
          member.consumer.close();
          members[at] = start(member.node);
        }
        await cluster.run(step > 150 ? random.below(10) : random.below(2));
        expect(step).toBeLessThan(5000);
      }
      expect(disordered).toEqual([]);
    },
    { seed },
  ),
);

it('sizes deliveries by their decompressed bytes, and keeps their order', () =>
  tell({ nodes: 1 }, async (stage) => {
    const rig = await QueueRig.create(stage);
    const plain = buildBatch({ records: [{ key: null, value: Buffer.alloc(7 << 20), timestamp: -1 }] });
    const batch = compressedBatch(
      { ...readBatchHeader(plain), compression: 'gzip' },
      plain.subarray(BATCH_HEADER_SIZE),
    );
    const origin = { internal: false, version: 9 };
    const produce = (done) => rig.leader.partition.produce(Buffer.from(batch), 'all', origin, done);
    for (let count = 0; count < 8; count += 1) await stage.cluster.wait(new Promise(produce));
    const pushes = [];
    const onDeliveries = (deliveries) => pushes.push(deliveries.map(({ offset, attempts }) => `${offset}#${attempts}`));
    rig.queue.attach({ holder: 'a', credit: 8, onDeliveries });
    await stage.cluster.run(200);
    expect([pushes[0].length, pushes.flat()]).toEqual([5, upTo(8).map((offset) => `${offset}#1`)]);
  }));
