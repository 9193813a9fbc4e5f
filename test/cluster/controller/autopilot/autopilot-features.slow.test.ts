/** Autopilot beside other features: exclusive queues, mirrors, damaged replicas, wrong clocks, restarts and overload. */
import { expect, it } from 'vitest';
import { MirrorRig } from '../../../mirror/mirror-rig.ts';
import { describe, goalOf, heldBy, layoutOf, leaveOut, on, partitionsOf, settle, votersOf } from './autopilot-rig.ts';
import { SMALL } from '../../../rigs/damage.ts';
import { ACK, bodies, routingStory } from '../../../rigs/routing-rig.ts';
import { flip, isIntact, write } from '../../../replication/repair/scrub-rig.ts';
import { tell } from '../../../rigs/story.ts';

const HOUR = 3_600_000;
const movesOf = (cluster) =>
  cluster.image().events.filter(({ kind }) => kind === 'replicas-moving' || kind === 'vote-assigned');

it('keeps the consumers and messages of exclusive and auto-delete queues while nodes join and die', () =>
  routingStory(on('balance', { nodes: 4, voters: 1 }), async ({ cluster, rig, connect, ok, table }) => {
    await leaveOut(cluster, rig.stage.admin, [2, 3, 4]);
    const client = connect(1);
    const names = [
      await client.queue('', {}, { exclusive: true }),
      await client.queue('mine', {}, { exclusive: true, durable: true }),
      await client.queue('brief', {}, { autoDelete: true, durable: true }),
    ];
    const consumers = [];
    for (const name of names) consumers.push(await client.consume(name));
    const send = async (from, body) => {
      for (const name of names) expect(await ok(from.publish('', name, body))).toBe('routed');
      await cluster.run(500);
      for (const { got, consumer } of consumers) void consumer.settle(got.at(-1), ACK);
      await cluster.run(200);
    };
    await send(client, 'one');
    for (const node of [2, 3, 4]) cluster.launch(node);
    await settle(cluster, 'the growth', () => partitionsOf(cluster).every(({ replicas }) => replicas.length === 3));
    await cluster.run(3000);
    await send(connect(4), 'four');
    const lost = cluster.record('brief', 0).replicas.find((node) => node !== 1);
    await connect(lost).queue('theirs', {}, { exclusive: true, durable: true });
    cluster.kill(lost);
    await settle(cluster, 'the repair', () => heldBy(cluster, lost) === 0 && !votersOf(cluster).includes(lost));
    await send(client, 'three');
    for (const { got, ended } of consumers) expect([bodies(got), ended]).toEqual([['one', 'four', 'three'], []]);
    expect(await goalOf(cluster, 'copies')).toMatchObject({ state: 'met' });
    await cluster.wait(client.owner.close());
    await cluster.until(() => table(1).queues.size === 0, 60_000, 'the end of the queues');
  }));

it('grows and repairs a mirrored topic, which can then be promoted', async () => {
  const rig = await MirrorRig.start({}, on('balance', { nodes: 4, voters: 1 }));
  const { source, target } = rig;
  const { cluster } = target;
  await leaveOut(cluster, target.admin, [2, 3, 4]);
  await source.topic('t');
  await source.topic('q', { configs: { replication: 'quorum' } });
  const send = async (value) => {
    for (const topic of ['t', 'q']) await source.write(topic, [value]);
  };
  await send('a');
  await rig.create();
  await rig.caughtUp();
  for (const node of [2, 3, 4]) cluster.launch(node);
  await send('b');
  await settle(cluster, 'the growth', () => partitionsOf(cluster).every(({ replicas }) => replicas.length === 3));
  await cluster.run(2000);
  const lost = cluster.leader('t', 0);
  cluster.kill(lost);
  await send('c');
  await settle(cluster, 'the repair', () => heldBy(cluster, lost) === 0);
  await rig.caughtUp();
  await rig.promote();
  for (const topic of ['t', 'q']) {
    await target.write(topic, ['d']);
    expect((await target.read(topic)).map((line) => line.at(-1)).join('')).toBe('abcd');
  }
});

it.each(['isr', 'quorum'])('copies an intact record although the %s leader is damaged', (replication) =>
  tell(on('repair', { nodes: 4, voters: 3, ...SMALL }), async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[1, 2, 3]], configs: { replication } });
    await write(stage, 6);
    const leader = cluster.leader('t', 0);
    const lost = leader === 3 ? 2 : 3;
    flip(stage, leader, 2);
    cluster.kill(lost);
    await settle(cluster, 'the repair', () => heldBy(cluster, lost) === 0);
    expect(cluster.record('t', 0).replicas.map((node) => isIntact(stage, node, 2))).toEqual([true, true, true]);
  }),
);

it('grows a single node whose only copy is damaged', () =>
  tell(on('repair', { voters: 1, ...SMALL }), async (stage) => {
    const { cluster, admin } = stage;
    await leaveOut(cluster, admin, [2, 3]);
    await stage.topic('t', { partitions: 1, replicationFactor: null });
    await write(stage, 6);
    flip(stage, 1, 2);
    for (const node of [2, 3]) cluster.launch(node);
    await settle(cluster, 'the growth', () => cluster.record('t', 0).isr.length === 3);
    for (const node of [2, 3]) expect([1, 3, 5].map((at) => isIntact(stage, node, at))).toEqual([true, true, true]);
  }));

it('moves nothing when clocks step while a node is absent, and still repairs in time', () =>
  tell(on('balance', { nodes: 4, voters: 3 }), async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { partitions: 4, replicationFactor: 3 });
    await cluster.run(2000);
    const lost = (cluster.controller() % 3) + 1;
    cluster.kill(lost);
    for (const skew of [48 * HOUR, -48 * HOUR]) {
      cluster.machine(cluster.controller()).clock.setWallSkew(skew);
      await cluster.run(3000);
    }
    expect(movesOf(cluster)).toEqual([]);
    await cluster.until(() => heldBy(cluster, lost) === 0, 10_000, 'the repair');
  }));

it('moves nothing for rolling restarts without a pause, or for recurring overload', () =>
  tell(on('balance', { nodes: 4, voters: 3 }), async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { partitions: 4, replicationFactor: 3 });
    await cluster.run(2000);
    const before = layoutOf(cluster);
    for (const node of [...cluster.numbers(), ...cluster.numbers()]) {
      await cluster.wait(cluster.stop(node));
      await cluster.run(1000);
      cluster.launch(node);
      await cluster.until(() => cluster.isWhole(), 20_000, 'the restart');
    }
    for (const nodes of [[4], [2, 4], [1, 2, 3, 4], [4]]) {
      await cluster.run(2000);
      for (const node of nodes) cluster.machine(node).pause();
      await cluster.run(4000);
      for (const node of nodes) cluster.machine(node).resume();
      await cluster.until(() => cluster.isWhole(), 60_000, 'the recovery');
    }
    await cluster.run(2000);
    expect([layoutOf(cluster), movesOf(cluster)]).toEqual([before, []]);
    expect((await describe(cluster)).nodes.map(({ state }) => state)).toEqual(Array(4).fill('stable'));
  }));
