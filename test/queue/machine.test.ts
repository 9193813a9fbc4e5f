/** Push delivery, filters and length limits of the queue state machine, and the pages under it. */
import { expect, it } from 'vitest';
import { emptyImage } from '../../src/cluster/metadata/index.ts';
import { IndexDamaged, Pager, Table } from '../../src/queue/engine/index-store/index.ts';
import { SubscriptionMachine, SubscriptionState, subscriptionPolicy } from '../../src/queue/engine/index.ts';

function machineWith(messages, configs = {}, filter = null) {
  const policy = subscriptionPolicy(emptyImage(), { name: 'q', configs: new Map(Object.entries(configs)) }, '');
  const environment = { now: () => 0, wallNow: () => 0, term: 1, headers: (_location, offset) => [offset] };
  const machine = new SubscriptionMachine(SubscriptionState.inMemory(), policy, environment);
  machine.configure(policy, filter);
  machine.state.append(0, messages - 1, 100);
  return machine;
}

const pushed = (machine, bytesMax) =>
  machine
    .dispatch(bytesMax)
    .flatMap(([{ options }, grants]) => grants.map(({ first, last }) => `${options.holder} ${first}-${last}`));

it('shares messages evenly, within credit and prefetch', () => {
  const machine = machineWith(12);
  machine.attach({ holder: 'credit', credit: 1 });
  machine.attach({ holder: 'prefetch', credit: Infinity, prefetch: 2 });
  machine.attach({ holder: 'free', credit: Infinity });
  expect(pushed(machine)).toEqual(['credit 0-0', 'prefetch 1-2', 'free 3-6', 'free 7-11']);
});

it('stops pushing at the byte limit', () => {
  const machine = machineWith(12);
  machine.attach({ holder: 'a', credit: Infinity });
  expect(pushed(machine, 300)).toEqual(['a 0-2']);
});

it('gives the next single active consumer nothing until its predecessor holds nothing', () => {
  const machine = machineWith(4, { 'queue.single.active.consumer': 'true' });
  const first = machine.attach({ holder: 'first', credit: 2 });
  machine.attach({ holder: 'second', credit: 9 });
  expect(pushed(machine)).toEqual(['first 0-1']);
  const held = machine.held(first);
  machine.detach(first, 'grace');
  expect(pushed(machine)).toEqual([]);
  machine.settle(held, { kind: 'release' });
  expect(pushed(machine)).toEqual(['second 0-1', 'second 2-3']);
});

it('finishes and counts filtered messages, in bounded steps', () => {
  const machine = machineWith(5000, {}, ([offset]) => offset === 4999);
  machine.attach({ holder: 'a', credit: 1 });
  const turns = [1, 2, 3].map(() => (machine.tick(), pushed(machine)));
  expect(turns).toEqual([[], [], ['a 4999-4999']]);
  expect(machine.stats().finished.filtered).toBe(4999);
});

it.each([{ 'queue.max.length': '3' }, { 'queue.max.bytes': '350' }])('drops the head beyond %o', (limit) => {
  const machine = machineWith(10, { ...limit, 'queue.overflow': 'drop-head', 'queue.dead.letter': 'drop' });
  machine.dispatch();
  expect(machine.stats()).toMatchObject({ counts: { ready: 3 }, finished: { overflow: 7 }, oldest: { offset: 7 } });
});

it('hands each due message of a forwarding queue to the forwarder once', () => {
  const machine = machineWith(3, { 'queue.forward.topic': 'target' });
  machine.tick();
  expect([2, 2, 2].map((count) => machine.takeForwarding(count))).toEqual([[0, 1], [2], []]);
});

function storedTable() {
  const disk = new Map();
  const pager = new Pager((id) => disk.get(id) ?? null, undefined, 16);
  const table = new Table(pager, 2);
  const checkpoint = () => {
    const { position, writes } = pager.checkpoint();
    for (const [id, bytes] of writes) {
      if (bytes === null) disk.delete(id);
      else disk.set(id, bytes);
    }
    pager.written(position);
  };
  pager.limitCache(0);
  for (let key = 0; key < 500; key += 1) table.put([(key * 37) % 500, key]);
  checkpoint();
  return { disk, pager, table, checkpoint };
}

it('keeps no written page beyond the cache limit, and stores nothing for an emptied table', () => {
  const { disk, pager, table, checkpoint } = storedTable();
  expect(pager.cachedPages).toBe(0);
  for (let key = 0; key < 500; key += 1) {
    const row = table.seek();
    expect(row[0]).toBe(key);
    table.delete(...row);
  }
  checkpoint();
  expect([table.seek(), disk.size]).toEqual([null, 0]);
});

it.each([
  ['missing', (disk, id) => disk.delete(id)],
  [
    'corrupt',
    (disk, id) =>
      disk.set(
        id,
        disk.get(id).map((byte, at) => (at === 12 ? byte ^ 1 : byte)),
      ),
  ],
  ['outdated', (disk, id, old) => disk.set(id, old)],
])('detects a page that is %s', (_name, damage) => {
  const { disk, table, checkpoint } = storedTable();
  const old = disk.get(1);
  table.delete(0, 0);
  checkpoint();
  damage(disk, 1, old);
  expect(() => table.seek()).toThrow(IndexDamaged);
});

it('sorts by a third key column across pages', () => {
  const table = new Table(new Pager(() => null, undefined, 16), 3, undefined, 3);
  const rowAt = (at) => [Math.floor(at / 100), Math.floor(at / 50) % 2, at % 50];
  for (let step = 0; step < 200; step += 1) table.put(rowAt((step * 37) % 200));
  for (let at = 0; at < 200; at += 2) table.delete(...rowAt(at));
  for (let at = 0; at < 200; at += 1) expect(table.seek(...rowAt(at))).toEqual(rowAt(at | 1));
});
