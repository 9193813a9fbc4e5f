/** Whole clusters whose replicas are all damaged, or have a batch that no replica can provide. */
import { describe, expect, it } from 'vitest';
import { overwriteAtRest, removeAtRest } from '../../../chaos/sim/index.ts';
import { Producer, ReassignmentAdmin } from '../../../src/client/index.ts';
import { segments } from '../../rigs/damage.ts';
import { spoil, UNCACHED } from './gap-rig.ts';
import { tell } from '../../rigs/story.ts';

function hands({ cluster }) {
  const logOf = (node) => cluster.replica(node, 't', 0)?.replica.log;
  const find = (node, text) =>
    segments({ cluster }, node, 't')
      .map((path) => ({ path, at: Buffer.from(cluster.machine(node).disk.cachedBytes(path)).indexOf(text) }))
      .find(({ at }) => at >= 0);
  let producers = 0;
  return {
    logOf,
    has: (node, text) => find(node, text) !== undefined,
    holes: (node) => logOf(node)?.integrity.holes.length,
    flip: (node, text) => cluster.machine(node).disk.flipBit(find(node, text).path, find(node, text).at * 8),
    verify: (node) => cluster.wait(logOf(node).integrity.verify({ base: 0, end: logOf(node).logEnd }, Infinity)),
    write: async (texts, acks = 'all') => {
      const producer = new Producer(cluster.client(`writer${(producers += 1)}`), { acks, idempotent: false });
      for (const text of texts)
        await cluster.wait(producer.send({ topic: 't', partition: 0, key: null, value: Buffer.from(text) }));
      for (const { node } of cluster.nodes()) await cluster.wait(node.options.store.checkpoint());
    },
  };
}

const TEXTS = ['<first>', '<second>', '<third>', '<fourth>'];
/** Node 1 is the controller, and has no replica. */
const CLUSTER = { nodes: 4, voters: 1 };
const REPLICAS = [2, 3, 4];

describe.each(['isr', 'quorum'])('with %s replication', (replication) => {
  const topic = { assignments: [REPLICAS], configs: { replication } };

  it('replicas with one good copy of each batch repair each other after a restart', async () => {
    await tell(CLUSTER, async (stage) => {
      const { cluster } = stage;
      const { write, flip, has } = hands(stage);
      await stage.topic('t', topic);
      await write(TEXTS);
      for (const node of REPLICAS) await cluster.wait(cluster.stop(node));
      for (const [index, text] of TEXTS.entries())
        for (const node of REPLICAS) if (node !== REPLICAS[index % 3]) flip(node, text);
      cluster.startDead();
      await cluster.until(() => REPLICAS.every((node) => TEXTS.every((text) => has(node, text))), 20_000, 'repairs');
      await write(['<later>']);
      expect(cluster.image().uncleanElections).toBe(0);
    });
  });

  it.each([true, false])('a reopened replica still reports its damage (polled meanwhile: %s)', async (isPolled) => {
    await tell({ ...CLUSTER, settings: ['tail.max.bytes=0'] }, async (stage) => {
      const { cluster } = stage;
      const { write, flip, verify, logOf } = hands(stage);
      await stage.topic('t', topic);
      await write(TEXTS);
      const leader = cluster.leader('t', 0);
      const { hosting, scrub, repairs } = cluster.node(leader).node;
      repairs.stop();
      // A replay of the producers would find the damage again.
      const { state } = cluster.replica(leader, 't', 0).producers;
      logOf(leader).saveState('producers', logOf(leader).logEnd, state.encode());
      flip(leader, '<second>');
      await verify(leader);
      const [{ damage }, log] = [scrub.status(), logOf(leader)];
      hosting.stepAside(log.group, 'a test');
      if (isPolled) scrub.status();
      await cluster.run(15_000);
      expect(logOf(leader) === log).toBe(false);
      expect([scrub.status().damage, repairs.damaged()]).toEqual([damage, [log.group]]);
    });
  });

  it.each([1, 2])('a hole ends if %i followers have deleted its records', async (count) => {
    await tell({ ...CLUSTER, settings: ['tail.max.bytes=0'] }, async (stage) => {
      const { cluster } = stage;
      const { write, flip, holes, verify, logOf } = hands(stage);
      await stage.topic('t', topic);
      await write(TEXTS);
      await cluster.run(1000);
      const leader = cluster.leader('t', 0);
      const logStart = logOf(leader).logEnd - 1;
      // As if a former leader had told only them.
      const told = REPLICAS.filter((each) => each !== leader).slice(-count);
      for (const node of told) {
        const change = { hardState: null, truncateTo: null, reset: null, openTerms: [], append: [], logStart };
        logOf(node).persist(change, () => undefined);
        await cluster.wait(cluster.stop(node));
        await cluster.startAll();
        await cluster.run(3000);
      }
      const damaged = REPLICAS.filter((each) => !told.includes(each));
      for (const node of damaged) flip(node, '<second>');
      for (const node of damaged) await verify(node);
      expect([cluster.leader('t', 0), holes(leader)]).toEqual([leader, 1]);
      const { core } = cluster.replica(leader, 't', 0).replica;
      await cluster.until(() => cluster.leader('t', 0) !== leader, 20_000, 'it steps aside');
      expect(core.log.start, 'records of its own term stay').toBe(0);
      await cluster.until(() => logOf(leader)?.logStart === logStart && holes(leader) === 0, 20_000, 'the hole ends');
    });
  });

  it('a follower passes a hole that nobody can fill, and all fill it when the good copy returns', async () => {
    await tell(CLUSTER, async (stage) => {
      const { cluster } = stage;
      const { write, flip, has, holes, verify } = hands(stage);
      await stage.topic('t', topic);
      await write(['<early>']);
      const leader = cluster.leader('t', 0);
      const [behind, holder] = REPLICAS.filter((node) => node !== leader);
      await cluster.wait(cluster.stop(behind));
      await write(TEXTS);
      await cluster.wait(cluster.stop(holder));
      flip(leader, '<second>');
      await verify(leader);
      cluster.startDead([holder]);
      await cluster.until(() => has(behind, '<fourth>'), 30_000, 'the follower has caught up');
      expect([holes(leader), holes(behind)]).toEqual([1, 1]);
      cluster.startDead();
      await cluster.until(
        () => REPLICAS.every((node) => has(node, '<second>') && holes(node) === 0),
        20_000,
        'repairs',
      );
    });
  });

  it('a leader gives way if its damaged last batch never reached the others', async () => {
    await tell(CLUSTER, async (stage) => {
      const { cluster } = stage;
      const { write, flip, has, holes } = hands(stage);
      await stage.topic('t', topic);
      await write(TEXTS);
      const leader = cluster.leader('t', 0);
      const others = REPLICAS.filter((node) => node !== leader);
      for (const node of others) cluster.world.network.block(cluster.machine(leader), cluster.machine(node));
      await write(['<uncommitted>'], 1);
      for (const node of [...others, leader]) cluster.kill(node);
      flip(leader, '<uncommitted>');
      cluster.heal();
      cluster.startDead();
      await cluster.until(() => holes(leader) === 1, 10_000, 'the damage is found');
      await cluster.until(() => holes(leader) === 0, 40_000, 'the batch is truncated');
      await write(['<later>']);
      await cluster.until(() => REPLICAS.every((node) => has(node, '<later>')), 20_000, 'all follow');
      expect(REPLICAS.filter((node) => TEXTS.every((text) => has(node, text)))).toEqual(REPLICAS);
    });
  });

  it('an operator cannot give up a batch that the next leader will truncate', async () => {
    await tell({ ...CLUSTER, settings: ['tail.max.bytes=0'] }, async (stage) => {
      const { cluster } = stage;
      const { write, flip, verify } = hands(stage);
      await stage.topic('t', topic);
      await write(TEXTS);
      const leader = cluster.leader('t', 0);
      const others = REPLICAS.filter((node) => node !== leader);
      const { node } = cluster.node(leader);
      // The operator is quicker than the repair in the background.
      node.hosting.stepAside = () => undefined;
      for (const other of others) cluster.replica(other, 't', 0).replica.log.persist = () => undefined;
      await write(['<uncommitted>'], 1);
      flip(leader, '<uncommitted>');
      await verify(leader);
      expect((await cluster.wait(node.losses.accept('t', 0))).error).toContain('is uncommitted');
      for (const each of REPLICAS) cluster.kill(each);
      cluster.startDead();
    });
  });
});

it('moves a replica past a change of voters that nobody has', () =>
  tell({ ...UNCACHED, ...CLUSTER }, async (stage) => {
    const { cluster } = stage;
    const { write, has, holes } = hands(stage);
    const changesOn = (node) => cluster.replica(node, 't', 0)?.replica.core.log.voters;
    await stage.topic('t', { assignments: [REPLICAS], configs: { replication: 'quorum' } });
    await write(TEXTS);
    await spoil(stage, 't', [changesOn(2)[0].base]);
    await cluster.wait(
      new ReassignmentAdmin(cluster.client('mover')).alter([{ topic: 't', partition: 0, target: [1, 2, 3] }]),
    );
    await cluster.until(() => !cluster.record('t', 0).replicas.includes(4), 60_000, 'the move has ended');
    cluster.kill(1);
    cluster.startDead();
    await cluster.run(5000);
    expect([changesOn(1), holes(1), has(1, '<fourth>')]).toEqual([changesOn(2), 1, true]);
  }));

it('elects the shortest log if two voters have different tails that are damaged and uncommitted', () =>
  tell({ ...UNCACHED, ...CLUSTER }, async (stage) => {
    const { cluster } = stage;
    const { write, flip, has, logOf } = hands(stage);
    await stage.topic('t', { assignments: [REPLICAS], configs: { replication: 'quorum' } });
    await write(TEXTS);
    const first = cluster.leader('t', 0);
    const others = REPLICAS.filter((node) => node !== first);
    for (const { replica } of others.map((node) => cluster.replica(node, 't', 0))) {
      const receive = replica.receive.bind(replica);
      replica.receive = (from, message, bytes) => message.batches?.length > 0 || receive(from, message, bytes);
    }
    await write(['<first tail>'], 1);
    cluster.kill(first);
    await cluster.until(() => others.includes(cluster.leader('t', 0)), 10_000, 'another leader');
    const second = cluster.leader('t', 0);
    await cluster.wait(cluster.node(second).node.options.store.checkpoint());
    const { path, bytes } = logOf(second).set.segments.at(-1);
    for (const node of others) cluster.kill(node);
    flip(first, '<first tail>');
    cluster.machine(second).disk.flipBit(path, (bytes - 1) * 8);
    cluster.startDead();
    const isWhole = (node) =>
      logOf(node)?.integrity.holes.length === 0 && cluster.replica(node, 't', 0).highWatermark > 5;
    await cluster.until(() => REPLICAS.every(isWhole), 60_000, 'a leader commits');
    expect(REPLICAS.filter((node) => TEXTS.every((text) => has(node, text)))).toEqual(REPLICAS);
  }));

it('truncates the different tails of two eligible replicas that are damaged and uncommitted', () =>
  tell({ ...UNCACHED, ...CLUSTER }, async (stage) => {
    const { cluster } = stage;
    const { write, flip, has, holes } = hands(stage);
    await stage.topic('t', { assignments: [[2, 3]], configs: { 'min.insync.replicas': '2' } });
    await write(TEXTS);
    cluster.replica(3, 't', 0).replica.receive = () => undefined;
    for (const node of [2, 3]) {
      await cluster.until(() => cluster.leader('t', 0) === node, 10_000, 'it leads');
      await write([`<tail ${node}>`], 1);
      cluster.kill(node);
      flip(node, `<tail ${node}>`);
    }
    cluster.startDead();
    await cluster.until(() => holes(2) === 1 && holes(3) === 1, 10_000, 'the damage is found');
    const isWhole = () => holes(2) === 0 && holes(3) === 0 && cluster.record('t', 0).isr.length === 2;
    await cluster.until(isWhole, 60_000, 'both tails are truncated');
    await write(['<later>']);
    expect([2, 3].filter((node) => TEXTS.every((text) => has(node, text)))).toEqual([2, 3]);
    expect(cluster.image().uncleanElections).toBe(0);
  }));

it('an assessment says that intact batches without a list may be restored', () =>
  tell({ nodes: 1 }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { replicationFactor: 1 });
    await hands(stage).write(TEXTS);
    await cluster.wait(cluster.stop(1));
    const [{ disk }, [path]] = [cluster.machine(1), segments(stage, 1, 't')];
    removeAtRest(disk, path.replace(/log$/, 'batches'));
    overwriteAtRest(disk, path, 0, Buffer.alloc(40));
    await cluster.startAll();
    await cluster.run(3000);
    const recover = (options) => cluster.wait(cluster.node(1).node.losses.accept('t', 0, options));
    expect((await recover({ isDryRun: true })).accepted).toMatchObject({
      mayRestore: true,
      unproven: [{ node: 1, firstOffset: 1, endOffset: TEXTS.length }],
    });
    expect((await recover({})).accepted.lost).toEqual({ from: 0, to: 1 });
  }));

it('a move waits for the operator, who restores the batches that no list proves', () =>
  tell({ ...UNCACHED, ...CLUSTER }, async (stage) => {
    const { cluster } = stage;
    const { write, has } = hands(stage);
    await stage.topic('t', { assignments: [REPLICAS] });
    await write(TEXTS);
    for (const node of REPLICAS) {
      await cluster.wait(cluster.stop(node));
      const [{ disk }, [path]] = [cluster.machine(node), segments(stage, node, 't')];
      const [first, second] = TEXTS.map((text) => Buffer.from(disk.cachedBytes(path)).indexOf(text) + text.length + 1);
      const from = node === 3 ? first : 0;
      removeAtRest(disk, path.replace(/log$/, 'batches'));
      overwriteAtRest(disk, path, from, Buffer.alloc(second - from));
    }
    await cluster.startAll();
    await cluster.run(5000);
    await cluster.wait(
      new ReassignmentAdmin(cluster.client('mover')).alter([{ topic: 't', partition: 0, target: [3, 4] }]),
    );
    await cluster.run(10_000);
    expect([cluster.record('t', 0).replicas.length, has(4, '<first>')]).toEqual([3, false]);
    const { accepted } = await cluster.wait(cluster.node(3).node.losses.accept('t', 0));
    await cluster.until(() => cluster.record('t', 0).replicas.length === 2, 60_000, 'the move ends');
    await cluster.run(10_000);
    expect([accepted.lost, has(4, '<first>')]).toEqual([{ from: 1, to: 2 }, true]);
  }));
