/** Connections share the request memory and the work budget of their node. */
import { expect, it, vi } from 'vitest';
import { API_TABLE } from '../../../../src/kafka-wire/index.ts';
import { Scheduler } from '../../../../storage/index.ts';
import { TestClock } from '../../../coordinators/groups/test-clock.ts';
import { keepingSink } from '../../../replication/replica/fake-transport.ts';
import { testClients } from '../../../server/test-clients.ts';
import { fetchFrame, frameOf, gone, metadataFrame, PRODUCED, produceFrame, serverRig } from './fake-connection.ts';

const MIB = 1 << 20;
const CHUNK = 65_536;

/** A node with two pools of 2 MiB, whose clients send as fast as they are read. */
function node() {
  const clock = new TestClock();
  const { sink, lines } = keepingSink();
  const shared = testClients({ clock, log: sink }, { memory: { requests: 4 * MIB } });
  const { requests } = shared;
  const clients = [];
  const state = { clock, requests, lines, peak: 0, isDiskStalled: false, connect, run };
  function connect(unsent) {
    const rig = serverRig({ requestBytesMax: 100 * MIB, pendingBytesMax: 32 * MIB }, [], { clock, clients: shared });
    clients.push({ rig, unsent });
    return rig;
  }
  async function run(ms, tick = 5) {
    for (let time = 0; time < ms; time += tick) {
      for (const client of clients) {
        const { connection, server, produces } = client.rig;
        if (!state.isDiskStalled) produces.answer(0, PRODUCED);
        if (connection.paused || client.unsent.length === 0) continue;
        server.onData(client.unsent.subarray(0, CHUNK));
        client.unsent = client.unsent.subarray(CHUNK);
        state.peak = Math.max(state.peak, requests.bytes);
      }
      await clock.advance(tick);
    }
  }
  return state;
}

const large = produceFrame(1, -1, 5 * MIB);
const ordinary = produceFrame(1, -1, MIB);
const times = (count, make) => Array.from({ length: count }, make);

it('completes requests larger than the pool one after the other, and closes no healthy client', async () => {
  const server = node();
  const clients = times(6, () => server.connect(large));
  await server.run(12_000, 20);
  expect(clients.map((client) => client.answered())).toEqual(times(6, () => [1]));
  expect(server.peak).toBeLessThan(8 * MIB);
  expect(server.requests.bytes).toBe(0);
});

it('closes no client as stalled while its requests wait for the scheduler', async () => {
  const server = node();
  const scheduler = Scheduler.of(server.clock);
  const [enter, enqueue] = [vi.spyOn(scheduler, 'enter').mockReturnValue(false), scheduler.enqueue.bind(scheduler)];
  scheduler.enqueue = (budget) => server.clock.setTimer(8000, () => enqueue(budget));
  const clients = times(8, () => server.connect(ordinary));
  await server.run(7000, 20);
  enter.mockRestore();
  scheduler.enqueue = enqueue;
  await server.run(5000, 20);
  expect([clients.map((client) => client.answered()), server.lines]).toEqual([times(8, () => [1]), []]);
});

it('serves ordinary requests at once while unfinished large ones fill their pool', async () => {
  const server = node();
  times(10, () => server.connect(large.subarray(0, -1)));
  await server.run(500);
  const client = server.connect(ordinary);
  await server.run(100);
  expect(client.answered()).toEqual([1]);
  expect(server.peak).toBeLessThan(9 * MIB);
});

it.each([
  ['unfinished requests', ordinary.subarray(0, -1)],
  ['requests queued behind a parked fetch', Buffer.concat([fetchFrame(0), ordinary])],
])('closes idle clients whose %s keep others waiting', async (_, bytes) => {
  const server = node();
  const idle = times(40, () => server.connect(bytes));
  await server.run(500);
  const [small, producer] = [server.connect(metadataFrame(1)), server.connect(ordinary)];
  await server.run(5);
  expect(small.answered()).toEqual([1]);
  await server.run(10_000, 20);
  expect(producer.answered()).toEqual([1]);
  expect(server.lines.join()).toContain('queued.max.request.bytes');
  for (const client of idle) gone(client, 'local');
  expect(server.requests.bytes).toBe(0);
});

it('makes producers wait for a stalled disk without closing them', async () => {
  const server = node();
  server.isDiskStalled = true;
  const clients = times(10, () => server.connect(ordinary));
  await server.run(10_000, 50);
  expect(server.peak).toBeLessThan(4 * MIB);
  server.isDiskStalled = false;
  await server.run(1500);
  expect(clients.map((client) => client.answered())).toEqual(times(10, () => [1]));
});

it('spreads pipelined requests over turns, in order, and lets another client in between', async () => {
  const clock = new TestClock();
  clock.creep = 1;
  const [busy, other] = times(2, () => serverRig({}, [], { clock }));
  const ids = times(200, (_, id) => id);
  busy.send(...ids.map((id) => metadataFrame(id)));
  other.send(metadataFrame(7));
  while (other.answered().length === 0) await clock.advance(1);
  expect(busy.answered().length).toBeLessThan(30);
  await clock.advance(10_000);
  expect(busy.answered()).toEqual(ids);
});

it('appends produces that were still waiting when their client closed', async () => {
  const rig = serverRig();
  rig.clock.creep = 1;
  const ids = times(50, (_, id) => id);
  rig.send(...ids.map((id) => produceFrame(id, 0)));
  gone(rig, 'ended');
  await rig.clock.advance(10_000);
  expect(rig.produces.started).toEqual(ids);
});

it.each([
  [100_000, [1, 2], /^$/],
  [100_001, [], /topics has 100001 entries/],
])('handles a request for %i topics outside the turn in which it arrives', async (count, answered, logged) => {
  const { connect, requests, lines } = node();
  const rig = connect(Buffer.alloc(0));
  rig.clock.creep = 5;
  rig.send(frameOf(API_TABLE.metadata.schema, 1, 1, { topics: times(count, () => ({ name: 't' })) }), metadataFrame(2));
  expect(rig.answered()).toEqual([]);
  // The response is encoded in slices, and each look at the clock takes time.
  await rig.clock.advance(60_000);
  expect([rig.answered(), requests.bytes]).toEqual([answered, 0]);
  expect(lines.join()).toMatch(logged);
});
