/** The queue service from nodes that do not lead the partition, through leader changes and broken links. */
import { expect, it } from 'vitest';
import { tell } from '../../rigs/story.ts';
import { seedRange } from '../../seed.ts';

const ACK = { kind: 'ack' };
const JOBS = { topic: 'jobs' };
const text = ({ value }) => Buffer.from(value).toString();
const numbers = (count, from = 0) => Array.from({ length: count }, (_, index) => String(from + index));

function story(options, plot) {
  return tell(options, ({ cluster }) => {
    const on = (node) => cluster.node(node).node.queues.internal;
    const value = async (call) => {
      const result = await cluster.wait(Promise.resolve(call));
      expect(result).toMatchObject({ kind: 'ok' });
      return result.value;
    };
    const send = (node, texts, more = {}) =>
      Promise.all(texts.map((each) => on(node).publish('jobs', { value: Buffer.from(each), ...more })));
    const consume = (node, prefetch, onDelivery = () => undefined) => {
      const got = [];
      const ended = [];
      const onDeliveries = (deliveries) => {
        got.push(...deliveries);
        for (const delivery of deliveries) onDelivery(delivery);
      };
      const consumer = on(node).consume({
        sources: [JOBS],
        prefetch,
        onDeliveries,
        onEnd: (error) => ended.push(error),
      });
      return { consumer: consumer.value, got, ended };
    };
    /** Resolves to the leader of partition 0, then the other nodes. */
    const declare = async (declaration) => {
      await value(on(1).declare('jobs', declaration));
      await cluster.run(200);
      const leader = cluster.leader('jobs', 0);
      return [leader, ...cluster.numbers().filter((node) => node !== leader)];
    };
    return plot({ cluster, on, value, send, consume, declare });
  });
}

const SEEDS = Number(process.env['QUEUE_SERVICE_SEEDS'] ?? 3);

it.each(seedRange(SEEDS).map(String))(
  'publishes once and in order, and delivers everything, through faults (seed %s)',
  (seed) =>
    story({ seed }, async ({ cluster, value, send, consume, declare }) => {
      const partitions = 1 + (Number(seed) % 2);
      const [, edge] = await declare({ partitions });
      const random = cluster.world.random.fork('faults');
      const acked = new Set();
      const doubled = [];
      const { consumer, got } = consume(edge, 5, (delivery) => {
        if (acked.has(text(delivery))) doubled.push(text(delivery));
        void consumer.settle(delivery, ACK).then(({ kind }) => kind === 'ok' && acked.add(text(delivery)));
      });
      const sent: Promise<unknown>[] = [];
      for (let round = 0; round < 4; round += 1) {
        for (let step = 0; step < 8; step += 1) {
          sent.push(send(edge, numbers(3, sent.length * 3), { partition: step % partitions }));
          await cluster.run(random.below(3));
        }
        const leader = cluster.leader('jobs', 0);
        const victim = leader === edge || leader === null ? (edge % 3) + 1 : leader;
        const [here, there] = [cluster.machine(edge), cluster.machine(victim)];
        const faults = [
          () => cluster.kill(victim),
          () => cluster.world.network.cut(there, here, 'reset', 0, null),
          () => cluster.world.network.cut(here, there, 'reset', 0, null),
          () => cluster.world.network.isolate(there),
        ];
        faults[(round + Number(seed)) % 4]();
        await cluster.run(random.below(3000));
        cluster.world.network.heal();
        cluster.startDead();
        await cluster.untilReady();
        await cluster.wait(sent.at(-1));
      }
      const ids = (await cluster.wait(Promise.all(sent))).flat().map((result) => result.value ?? result);
      expect(ids.filter(({ kind }) => kind === 'error')).toEqual([]);
      expect(ids.filter(({ partition }) => partition === 0)).toEqual(
        ids.filter(({ partition }) => partition === 0).toSorted((left, right) => left.offset - right.offset),
      );
      await cluster.until(() => acked.size === ids.length, 20_000, 'all acks');
      const counts = await value(cluster.node(edge).node.operations.internal.run('counts', JOBS));
      expect(counts.reduce((sum, { events }) => sum + events.published, 0)).toBe(ids.length);
      expect(doubled).toEqual([]);
      for (const delivery of got) expect(delivery).toMatchObject(ids[Number(text(delivery))]);
    }),
);

it('a consumer keeps its messages across a failover, and loses them with its node', () =>
  story({}, async ({ cluster, on, value, send, consume, declare }) => {
    const [leader] = await declare({ configs: { 'queue.lock.ms': '600000' } });
    const [, , follower] = cluster.record('jobs', 0).replicas;
    await cluster.wait(send(follower, numbers(3)));
    const first = consume(follower, 3);
    await cluster.until(() => first.got.length === 3, 1000, 'deliveries');
    cluster.kill(leader);
    await cluster.run(1000);
    cluster.launch(leader);
    await cluster.untilReady();
    const second = consume(leader, 10);
    await cluster.run(7000);
    expect([first.got.length, second.got.length]).toEqual([3, 0]);
    await value(first.consumer.settle(first.got[0], ACK));
    cluster.kill(follower);
    await cluster.until(() => second.got.length === 2, 10_000, 'the release');
    second.consumer.close();
    const received = await value(on(leader).receive(JOBS, { max: 5, waitMs: 1000 }));
    expect(received.map((each) => [text(each), each.attempts])).toEqual([
      ['1', 3],
      ['2', 3],
    ]);
    await cluster.run(7000);
    await value(on(leader).settle(JOBS, received[0], { kind: 'bury' }));
    expect(await cluster.wait(on(leader).settle(JOBS, second.got[1], ACK))).toMatchObject({ code: 'stale' });
  }));

it('partitions share the prefetch, and a deleted queue ends its consumers', () =>
  story({}, async ({ cluster, value, send, consume, declare }) => {
    await declare({ partitions: 4 });
    const { consumer, got, ended } = consume(1, 3);
    await cluster.run(100);
    await cluster.wait(send(2, numbers(10), { partition: 3 }));
    await cluster.run(100);
    expect(got.map(text)).toEqual(['0', '1', '2']);
    const headers = [{ key: 'flotilla-priority', value: Buffer.from('1') }];
    await cluster.wait(send(2, ['urgent'], { partition: 1, headers }));
    await cluster.run(100);
    await value(consumer.settle(got[0], ACK));
    await cluster.run(100);
    expect(got.slice(3).map(text)).toEqual(['urgent']);
    await value(cluster.node(3).node.operations.internal.run('delete', { topic: 'jobs' }));
    await cluster.run(100);
    expect(ended).toMatchObject([{ code: 'not-found' }]);
  }));

it('a refused message does not fail its batch, and every call is authorized', () =>
  story({ settings: ['authorizer=true'] }, async ({ cluster, on, value, declare }) => {
    const [, edge] = await declare({ configs: { 'max.message.bytes': '1000' } });
    const headers = [{ key: 'flotilla-delay', value: Buffer.from('soon') }];
    const messages = [{}, { headers }, { value: Buffer.alloc(1000) }, { partition: 1 }, {}];
    const results = messages.map((each, index) =>
      on(edge).publish('jobs', { value: Buffer.from(`${index}`), ...each }),
    );
    const codes = (await cluster.wait(Promise.all(results))).map(({ code }) => code);
    expect(codes).toEqual([undefined, 'invalid', 'too-large', 'not-found', undefined]);
    expect((await value(on(edge).read('jobs', 0, { from: 0, max: 10 }))).records.map(text)).toEqual(['0', '4']);

    const queues = cluster.node(edge).node.queues.as({ principal: 'User:nobody', host: '10.0.0.1' }, 'test');
    const id = { partition: 0, offset: 0, token: 1 };
    const calls = [
      ...['declare', 'describe'].map((method) => queues[method]('jobs')),
      queues.settle(JOBS, id, ACK),
      queues.declare('other'),
      queues.publish('jobs', { value: null }),
      queues.read('jobs', 0, { from: 0, max: 1 }),
      queues.receive(JOBS, { max: 1, waitMs: 0 }),
    ];
    expect(new Set((await cluster.wait(Promise.all(calls))).map(({ code }) => code))).toEqual(new Set(['denied']));
    expect(queues.list()).toEqual([]);
  }));

it('a waiting consumer gets a relayed message in the round that commits it', () =>
  story({}, async ({ cluster, send, consume, declare }) => {
    const [, edge] = await declare();
    await cluster.wait(send(edge, ['first']));
    const { got } = consume(edge, 10);
    await cluster.run(100);
    const { clock } = cluster.node(edge).node.options.ports;
    const confirmedAt = send(edge, ['second']).then(() => clock.now());
    await cluster.until(() => got.length === 2, 1000, 'the delivery');
    const deliveredAt = clock.now();
    expect(deliveredAt - (await cluster.wait(confirmedAt))).toBeLessThan(0.2);
  }));

it('a busy node gathers small publishes behind a batch in flight, for at most 5 ms', () =>
  story({ seed: '1' }, async ({ cluster, send, declare }) => {
    const [leader, follower] = await declare({});
    await cluster.wait(send(leader, ['first']));
    const { node } = cluster.node(leader);
    const { clock } = node.options.ports;
    const partition = node.hosting.partition(node.image().topicsByName.get('jobs').id, 0);
    /** How many of `texts` are in the log 1 ms and 7 ms after they were sent behind a batch that cannot commit. */
    const appended = async (utilization: number, texts: string[]) => {
      for (const wanted of [1 - utilization, utilization])
        while (clock.utilization() !== wanted) await cluster.run(100);
      cluster.machine(follower).pause();
      const sent = [send(leader, ['ahead'])];
      await cluster.run(1);
      const before = partition.logEnd;
      sent.push(send(leader, texts.slice(0, 1)));
      await cluster.run(0.5);
      sent.push(send(leader, texts.slice(1)));
      await cluster.run(0.5);
      const early = partition.logEnd - before;
      await cluster.run(6);
      const late = partition.logEnd - before;
      cluster.machine(follower).resume();
      const results = (await cluster.wait(Promise.all(sent))).flat();
      expect(results.map(({ value }) => value.offset)).toEqual(results.map((_, index) => before - 1 + index));
      return [early, late];
    };
    expect(await appended(0, numbers(2))).toEqual([2, 2]);
    expect(await appended(1, numbers(2))).toEqual([0, 2]);
    expect(await appended(1, numbers(32))).toEqual([32, 32]);
    expect(await appended(1, ['small', 'x'.repeat(64 << 10)])).toEqual([2, 2]);
  }));

it.each([
  { mayLinger: false, records: 10 },
  { mayLinger: true, records: 3 },
])('commits acks 1 ms apart in $records records if mayLinger is $mayLinger', ({ mayLinger, records }) =>
  story({ seed: '1' }, async ({ cluster, on, value, send, consume, declare }) => {
    const [leader] = await declare({});
    await cluster.wait(send(leader, numbers(10)));
    const { consumer, got } = consume(leader, 10);
    await cluster.run(1000);
    const logEnd = async () => (await value(on(leader).read('jobs', 0, { from: 0, max: 0 }))).highWatermark;
    const before = await logEnd();
    const acks: Promise<{ kind: string }>[] = [];
    for (const delivery of got) {
      acks.push(consumer.settle(delivery, { kind: 'ack', mayLinger }));
      await cluster.run(1);
    }
    expect((await cluster.wait(Promise.all(acks))).map(({ kind }) => kind)).toEqual(Array(10).fill('ok'));
    expect((await logEnd()) - before).toBe(records);
  }),
);

it('returns a message once if its lock expires while a receive waits for another partition', () =>
  story({ seed: '1' }, async ({ cluster, on, value, send, declare }) => {
    const [leader] = await declare({ partitions: 2, replicationFactor: 1 });
    const other = cluster.leader('jobs', 1);
    expect(other).not.toBe(leader);
    // The first publish needs the controller.
    await cluster.wait(send(leader, ['first'], { partition: 0 }));
    await value(cluster.node(leader).node.operations.internal.run('purge', JOBS));
    const receiving = on(leader).receive(JOBS, { max: 2, waitMs: 1000, lockMs: 100 });
    await cluster.run(100);
    cluster.machine(other).pause();
    cluster.world.after(450, () => cluster.machine(other).resume());
    void send(leader, ['a'], { partition: 0 });
    expect((await value(receiving)).map((each) => [text(each), each.attempts])).toEqual([['a', 2]]);
  }));

it('reports a failed disk read as an error instead of ending the node', () =>
  story({ seed: '1', settings: ['tail.max.bytes=0'] }, async ({ cluster, on, send, declare }) => {
    const [leader] = await declare({ replicationFactor: 1 });
    await cluster.wait(send(leader, ['a']));
    await cluster.run(2000);
    cluster.machine(leader).disk.inject({ operation: 'read', path: '/logs/jobs-0', times: Infinity });
    const { node } = cluster.node(leader);
    expect(await cluster.wait(on(leader).read('jobs', 0, { from: 0, max: 1 }))).toMatchObject({ kind: 'error' });
    expect(cluster.node(leader).node).toBe(node);
  }));
