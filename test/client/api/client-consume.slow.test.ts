/** `consume` with several topics, patterns, batches, pauses and seeks. */
import { describe, expect, it } from 'vitest';
import { byText, startConsumerRig, upTo } from './consumer-rig.ts';

const MODES = [{ group: 'g' }, { from: 'earliest' }];
const alternately = (value) => ({ partition: value % 2 });

describe.each(MODES)('with %j', (options) => {
  it('reads the other topics while one is missing, deleted, created again or grown', async () => {
    const { cluster, client, errors, run, create, send } = await startConsumerRig();
    const seen = [];
    await create('a');
    await run(client.consume(['a', 'b', 'a'], (message) => seen.push(message.id), options));
    const expectNext = async (topic, partition, offset) => {
      await run(cluster.connect().produce(topic, 'x', { partition }));
      await cluster.until(() => seen.length > 0, 10_000);
      await cluster.pass(1000);
      expect(seen.splice(0)).toEqual([`${topic}:${partition}:${offset}`]);
    };
    await expectNext('a', 0, 0);
    expect(errors.map(({ message }) => message)).toEqual([expect.stringContaining('topic b does not exist')]);
    await create('b');
    await expectNext('b', 0, 0);
    await expectNext('b', 0, 1);
    await run(client.deleteTopic('b'));
    await expectNext('a', 0, 1);
    await create('b', 2);
    await expectNext('b', 0, 0);
    await run(cluster.admin.createPartitions('a', 2));
    await expectNext('a', 1, 0);
    await send('a', ['x'], () => ({ partition: 0 }));
    await cluster.pass(6000);
    expect(seen).toEqual(['a:0:2']);
  });

  it('follows a pattern, and reads later topics from their beginning', async () => {
    const { cluster, client, errors, run, send } = await startConsumerRig();
    const seen = [];
    const pattern = /^events\.|^__/g;
    await send('events.old', ['before']);
    await run(client.consume(pattern, (message) => seen.push(message.text()), { ...options, from: 'latest' }));
    for (const topic of ['events.old', 'events.new', 'other']) await send(topic, [topic]);
    await cluster.pass(10_000);
    expect([seen, errors]).toEqual([['events.old', 'events.new'], []]);
    await run(client.consume(/^nothing/, () => 0));
    await cluster.pass(3000);
    expect(errors).toMatchObject([
      { code: 'UNKNOWN_TOPIC_OR_PARTITION', message: expect.stringContaining('/^nothing/') },
    ]);
  });

  it('hands over batches of one partition, and repeats a failed one whole', async () => {
    const { cluster, client, run, create, send, errors } = await startConsumerRig();
    await create('t', 2);
    await send('t', upTo(10), alternately);
    const batches = [];
    const handler = (messages) => {
      const values = messages.splice(0).map((message) => message.json());
      if (values[0] % 2 === 0) batches.push(values);
      if (batches.length === 1 && values[0] === 0) throw new Error('once');
    };
    await run(client.consume('t', handler, { ...options, batch: 3 }));
    await cluster.pass(3000);
    expect(batches).toEqual([
      [0, 2, 4],
      [0, 2, 4],
      [6, 8],
    ]);
    expect(errors).toHaveLength(1);
  });

  it('pauses from a handler, by partition and as a whole, and resumes without a gap or a repeat', async () => {
    const { cluster, client, run, create, send } = await startConsumerRig();
    await create('t', 2);
    await send('t', upTo(8), alternately);
    const seen = [];
    const handler = (message) => {
      seen.push(message.json());
      if (message.json() === 2) consumer.pause({ topic: 't', partition: 0 });
    };
    const consumer = await run(client.consume('t', handler, options));
    const next = async () => (await cluster.pass(20_000), seen.splice(0).sort(byText));
    expect(await next()).toEqual([0, 1, 2, 3, 5, 7]);
    consumer.pause();
    await send('t', [8, 9], alternately);
    expect(await next()).toEqual([]);
    consumer.resume({ partition: 0 });
    expect(await next()).toEqual([4, 6, 8]);
    consumer.resume();
    expect(await next()).toEqual([9]);
    expect(() => consumer.pause({ topic: 'u' })).toThrow('a topic of this consumer');
  });

  it('seeks to an offset from a handler, and to a time or either end', async () => {
    const { cluster, client, run, create, send, failure } = await startConsumerRig();
    await create('t');
    const start = Math.floor(cluster.client().ports.clock.wallNow());
    await send('t', upTo(6), (value) => ({ timestamp: start + value }));
    const seen = [];
    const handler = async ({ offset }) => {
      if (seen.push(offset) === 2 && offset === 1 && !hasSought) hasSought = await consumer.seek(4, { partition: 0 });
    };
    let hasSought = null;
    const consumer = await run(client.consume('t', handler, options));
    const after = async (seek) => (await run(seek), await cluster.pass(2000), seen.splice(0));
    expect(await after(Promise.resolve())).toEqual([0, 1, 4, 5]);
    expect(hasSought).toEqual([{ topic: 't', partition: 0, offset: 4 }]);
    // oxlint-disable-next-line no-restricted-globals -- it reads no clock
    expect(await after(consumer.seek(new Date(start + 3)))).toEqual([3, 4, 5]);
    expect(await after(consumer.seek('earliest', { topic: 't' }))).toEqual(upTo(6));
    consumer.pause();
    await send('t', [6]);
    await run(consumer.seek('latest'));
    consumer.resume();
    expect(await after(client.produce('t', 7))).toEqual([7]);
    expect(await failure(consumer.seek(9, { partition: 0 }))).toMatchObject({ code: 'OFFSET_OUT_OF_RANGE' });
    expect(await failure(consumer.seek(0, { partition: 1 }))).toMatchObject({ code: 'INVALID_RECORD_STATE' });
    expect(await failure(consumer.seek(0))).toBeInstanceOf(TypeError);
    await run(consumer.stop());
    expect(await failure(consumer.seek('earliest'))).toMatchObject({ kind: 'closed' });
  });
});

it('keeps a pause through a rebalance, hands the partitions over, and closes while paused', async () => {
  const { cluster, client, connect, errors, run, create, send, committed } = await startConsumerRig();
  await create('t', 2);
  await send('t', upTo(4), alternately);
  const [first, second] = [[], []];
  const paused = await run(client.consume('t', ({ id }) => first.push(id), { group: 'g' }));
  await cluster.until(() => first.length === 4);
  paused.pause();
  await send('t', upTo(4, 4), alternately);
  await run(connect().consume('t', ({ id }) => second.push(id), { group: 'g' }));
  await cluster.pass(30_000);
  expect([first.length, second.length]).toEqual([4, 2]);
  await run(client.close(), 1000);
  await cluster.pass(3000);
  expect(second.sort(byText)).toEqual(['t:0:2', 't:0:3', 't:1:2', 't:1:3']);
  expect([await committed(), errors]).toEqual([{ 't-0': 4, 't-1': 4 }, []]);
});

it.each([0, 900, 1100, 3000])('commits a seek that comes %i ms into a rebalance', async (delayMs) => {
  const { cluster, client, connect, run, create, send, sleep, committed } = await startConsumerRig();
  await create('t', 2);
  await send('t', upTo(6), alternately);
  const consumer = await run(client.consume('t', () => 0, { group: 'g' }));
  // This member holds the rebalance up.
  await send('slow', ['x']);
  await run(connect().consume('slow', () => sleep(5000), { group: 'g' }));
  await cluster.pass(3000);
  expect(await committed()).toMatchObject({ 't-0': 3, 't-1': 3 });
  consumer.pause();
  (await run(connect().consume('t', () => 0, { group: 'g' }))).pause();
  await cluster.pass(delayMs);
  const moved = await run(consumer.seek('earliest'));
  expect(moved.length).toBeGreaterThan(0);
  await cluster.pass(10_000);
  const expected = { 't-0': 3, 't-1': 3, ...Object.fromEntries(moved.map(({ partition }) => [`t-${partition}`, 0])) };
  expect(await committed()).toMatchObject(expected);
});

it('refuses bad arguments', async () => {
  const { client } = await startConsumerRig();
  for (const [topics, options] of [
    [[]],
    [['a', /b/]],
    [7],
    ['t', { batch: 0 }],
    ['t', { batch: true }],
    ['t', { concurrency: 1.5 }],
  ])
    await expect(client.consume(topics, () => 0, options)).rejects.toThrow(TypeError);
});

it.each([{}, { concurrency: 2 }, { batch: 5 }])('retries with the same message objects, with %j', async (options) => {
  const { cluster, client, run, create, send } = await startConsumerRig();
  await create('t');
  await send('t', ['a']);
  const calls = [];
  const handler = (given) => {
    if (calls.push(Array.isArray(given) ? given.pop() : given) < 3) throw new Error('not yet');
  };
  await run(client.consume('t', handler, { group: 'g', ...options }));
  await cluster.until(() => calls.length === 3);
  expect(new Set(calls).size).toBe(1);
});

it.each([1, 2])('continues at once after a short pause, with %i partitions on one node', async (partitions) => {
  const { cluster, client, run, create, send } = await startConsumerRig();
  await create('t', partitions);
  await send('t', upTo(20), () => ({ partition: 0 }));
  const seen = [];
  let consumer = null;
  const handler = ({ offset }) => (seen.push(offset), consumer.pause({ partition: 0 }));
  consumer = await run(client.consume('t', handler, { group: 'g' }));
  await cluster.until(() => seen.length === 1);
  const startedAt = cluster.now();
  for (const count of upTo(19, 2)) {
    await cluster.pass(20);
    consumer.resume();
    await cluster.until(() => seen.length === count);
  }
  expect(seen).toEqual(upTo(20));
  expect((cluster.now() - startedAt) / 19).toBeLessThan(150);
});
