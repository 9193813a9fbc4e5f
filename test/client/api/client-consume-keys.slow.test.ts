/** `consume` with `concurrency`: parallel, and in order for each key. */
import { expect, it, vi } from 'vitest';
import { KeyedRunner } from '../../../src/client/api/topics/keyed-runner.ts';
import { byText, startConsumerRig, upTo } from './consumer-rig.ts';

/** A handler that waits, and notes the order of each key and the most calls at once. */
function watching(sleep, waitOf) {
  const [byKey, running] = [new Map(), new Set()];
  const watched = { byKey, most: 0, finished: 0, overlaps: 0 };
  const handler = async (given) => {
    const [message] = [given].flat();
    if ([...running].some(({ key }) => key !== null && key === message.key)) watched.overlaps += 1;
    watched.most = Math.max(watched.most, running.add(message).size);
    await sleep(waitOf(message));
    running.delete(message);
    byKey.set(message.key, [...(byKey.get(message.key) ?? []), message.json()]);
    watched.finished += [given].flat().length;
  };
  return { watched, handler };
}

it('runs one partition 50 at a time, and each key in order', async () => {
  const { cluster, client, run, create, send, sleep, committed } = await startConsumerRig();
  await create('t');
  const keyOf = (value) => `k${(value * value) % 97}${value % 3}`;
  await send('t', upTo(1000), (value) => ({ key: keyOf(value) }));
  const { watched, handler } = watching(sleep, ({ offset }) => 10 + ((offset * 7) % 21));
  await run(client.consume('t', handler, { group: 'g', concurrency: 50 }));
  await cluster.until(() => watched.most > 0);
  await cluster.until(() => watched.finished === 1000, (1000 * 20) / 30);
  expect(watched).toMatchObject({ most: 50, overlaps: 0 });
  for (const [key, values] of watched.byKey) expect(values).toEqual(upTo(1000).filter((value) => keyOf(value) === key));
  expect(await committed()).toEqual({ 't-0': 1000 });
});

it.each([
  [{ concurrency: 1 }, 1],
  [{ concurrency: 3 }, 3],
  [{ concurrency: 2, batch: 2 }, 2],
  [{}, 6],
])('limits the handlers of six partitions with %j', async (options, most) => {
  const { cluster, client, run, create, send, sleep } = await startConsumerRig();
  await create('t', 6);
  await send('t', upTo(24), (value) => ({ partition: value % 6 }));
  const { watched, handler } = watching(sleep, () => 100);
  await run(client.consume('t', handler, { from: 'earliest', ...options }));
  await cluster.until(() => watched.finished === 24);
  expect(watched.most).toBe(most);
});

it('commits only the finished prefix, and repeats nothing behind it after a pause or a rebalance', async () => {
  const { cluster, client, connect, run, create, send, committed } = await startConsumerRig();
  await create('t');
  await send('t', upTo(8), (value) => ({ key: value % 4 === 2 ? 'bad' : `k${value}` }));
  const seen = [];
  let isBroken = true;
  const handler = ({ key, offset }) => {
    if (key === 'bad' && isBroken) throw new Error('not yet');
    seen.push(offset);
  };
  const consumer = await run(client.consume('t', handler, { group: 'g', concurrency: 2 }));
  expect([await committed(), seen]).toEqual([{ 't-0': 2 }, [0, 1, 3, 4, 5, 7]]);
  consumer.pause();
  await cluster.pass(7000);
  consumer.resume();
  await create('other');
  await run(connect().consume('other', () => 0, { group: 'g' }));
  await cluster.pass(5000);
  isBroken = false;
  await cluster.pass(6000);
  expect([await committed(), seen.splice(0)]).toEqual([{ 't-0': 8, 'other-0': 0 }, [0, 1, 3, 4, 5, 7, 2, 6]]);
  await run(consumer.seek(6, { partition: 0 }));
  await cluster.pass(1000);
  expect(seen).toEqual([6, 7]);
});

it('stops fetching behind a slow key, and reads the other partitions meanwhile', async () => {
  const { cluster, client, run, create, send } = await startConsumerRig();
  await create('t', 2);
  const value = Buffer.alloc(500_000);
  for (const number of upTo(48)) await send('t', [value], () => ({ partition: 0, key: `k${number}` }));
  const push = vi.spyOn(KeyedRunner.prototype, 'push');
  const fetched = () => push.mock.calls.flatMap(([records]) => records).length;
  let [finish, count] = [null, 0];
  const handler = ({ key }) => (key === 'k0' ? new Promise((resolve) => (finish = resolve)) : (count += 1));
  await run(client.consume('t', handler, { from: 'earliest', concurrency: 8 }));
  await cluster.pass(10_000);
  expect(fetched() * value.length).toBeLessThan(18 << 20);
  expect(count).toBe(fetched() - 1);
  const before = count;
  await send('t', ['x'], () => ({ partition: 1 }));
  await cluster.until(() => count === before + 1, 1000);
  finish();
  await cluster.until(() => count === 48);
  push.mockRestore();
});

it('skips nothing when its topic is created again behind a running handler', async () => {
  const { cluster, client, run, create, send, sleep, committed } = await startConsumerRig();
  await create('t');
  await send('t', ['slow', 'old', 'old']);
  const seen = [];
  const handler = async (message) => (await sleep(message.text() === 'slow' ? 8000 : 0), seen.push(message.text()));
  await run(client.consume('t', handler, { group: 'g', concurrency: 4 }));
  await cluster.until(() => seen.length === 2);
  await run(client.deleteTopic('t'));
  await create('t');
  await send('t', ['a', 'b', 'c', 'd']);
  await cluster.pass(15_000);
  expect([seen.slice(2).sort(byText), await committed()]).toEqual([['a', 'b', 'c', 'd', 'slow'], { 't-0': 4 }]);
});

it("repeats a key's later messages once another member has repeated an earlier one", async () => {
  const { cluster, client, connect, run, create, send } = await startConsumerRig();
  await create('t', 2);
  for (const partition of [0, 1])
    await send('t', ['bad', 'old', 'new'], (value) => ({ partition, key: value === 'bad' ? 'b' : 'k' }));
  const stored = [];
  const handlerFailingAt = (failing) => (message) => {
    if (failing.includes(message.text())) throw new Error('not yet');
    stored[message.partition] = message.text();
  };
  const options = { group: 'g', concurrency: 4 };
  await run(client.consume('t', handlerFailingAt(['bad']), options));
  await cluster.until(() => stored.join() === 'new,new');
  const other = await run(connect().consume('t', handlerFailingAt(['bad', 'new']), options));
  await cluster.until(() => stored.includes('old'));
  await run(other.stop());
  await cluster.pass(10_000);
  expect(stored).toEqual(['new', 'new']);
});

it('keeps its position when a fetch arrives after a pause has dropped the window', async () => {
  const { cluster, client, run, create, send, committed } = await startConsumerRig();
  await create('t');
  await send('t', ['bad', 'good', 'good']);
  const push = vi.spyOn(KeyedRunner.prototype, 'push');
  const handler = (message) => (message.text() === 'bad' ? Promise.reject(new Error('not yet')) : null);
  const consumer = await run(client.consume('t', handler, { group: 'g', concurrency: 4 }));
  await cluster.pass(2000);
  consumer.pause();
  await cluster.pass(7000);
  const [[runner], [[records]]] = [push.mock.contexts, push.mock.calls];
  push.mockRestore();
  runner.push(records.slice(1));
  expect(await committed()).toEqual({ 't-0': 0 });
});

it('opens a bounded part of a fetch that is highly compressed', async () => {
  const { cluster, client, run, create, send } = await startConsumerRig();
  await create('t');
  const value = Buffer.alloc(500_000);
  await send('t', upTo(100).fill(value), () => ({ key: 'k', compression: 'gzip' }));
  const push = vi.spyOn(KeyedRunner.prototype, 'push');
  const seen = [];
  let finish = null;
  const handler = ({ offset }) => seen.push(offset) > 1 || new Promise((resolve) => (finish = resolve));
  await run(client.consume('t', handler, { from: 'earliest', concurrency: 8 }));
  await cluster.pass(3000);
  const fetched = push.mock.calls.flatMap(([records]) => records).length;
  push.mockRestore();
  expect(fetched * value.length).toBeLessThan(26 << 20);
  finish();
  await cluster.until(() => seen.length >= 100);
  expect(seen).toEqual(upTo(100));
});
