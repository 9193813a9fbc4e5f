/** A partition recognizes retries after their records were deleted, and never guesses its producer state at a hole. */
import { describe, expect, it } from 'vitest';
import type { Stage } from '../../chaos/workload/index.ts';
import { ReassignmentAdmin } from '../../src/client/index.ts';
import type { Partition, ProduceOutcome } from '../../src/partition/index.ts';
import { batchOf } from '../partition/partition-rig.ts';
import { segments } from '../rigs/damage.ts';
import { tell } from '../rigs/story.ts';

const SETTINGS = ['log.retention.check.interval.ms=500'];

function replicas({ cluster }: Stage): readonly Partition[] {
  return cluster.numbers().flatMap((node) => cluster.replica(node, 't', 0) ?? []);
}

async function leader(stage: Stage): Promise<Partition> {
  const find = (): Partition | undefined => replicas(stage).find((each) => typeof each.latest() === 'number');
  await stage.cluster.until(() => find() !== undefined, 30_000, 'a leader');
  return find();
}

async function send(stage: Stage, sequence: number): Promise<ProduceOutcome> {
  const partition = await leader(stage);
  const batch = batchOf(
    1,
    { producerId: 7, sequence },
    Math.floor(stage.cluster.nodes()[0].node.options.ports.clock.wallNow()),
  );
  return stage.wait(new Promise((done) => partition.produce(batch, 'leader', { internal: false, version: 9 }, done)));
}

/** Returns the offset of the last batch. */
async function sendThree(stage: Stage): Promise<number> {
  for (const sequence of [0, 1, 2]) await send(stage, sequence);
  await stage.cluster.run(500);
  return (await leader(stage)).logEnd - 1;
}

async function trim(stage: Stage, to: number): Promise<void> {
  const partition = await leader(stage);
  stage.invariants.onLogStart = () => undefined;
  partition.advanceLogStart(to);
  await stage.cluster.until(() => partition.lowWatermark() >= to, 10_000, 'the trim');
}

async function restart(stage: Stage, how: 'stop' | 'kill' | 'powerLoss', meanwhile?: () => void): Promise<void> {
  const { cluster } = stage;
  for (const node of cluster.numbers()) await stage.wait(Promise.resolve(cluster[how](node)));
  meanwhile?.();
  cluster.startDead();
  await cluster.untilReady();
}

async function moveTo(stage: Stage, node: number): Promise<void> {
  await stage.wait(
    new ReassignmentAdmin(stage.cluster.client('mover')).alter([{ topic: 't', partition: 0, target: [node] }]),
  );
  await stage.cluster.until(() => stage.cluster.record('t', 0).replicas.join() === `${node}`, 60_000, 'the move');
  await stage.cluster.run(500);
}

describe('a retry of a deleted batch is recognized', () => {
  it.each([
    ['stop', 1, {}],
    ['kill', 1, { flush: 'os' }],
    ['powerLoss', 1, {}],
    ['powerLoss', 3, {}],
    ['powerLoss', 3, { replication: 'quorum' }],
  ] as const)('after a %s of %i nodes with %j', (how, nodes, configs) =>
    tell({ nodes }, async (stage) => {
      await stage.topic('t', { configs });
      const base = await sendThree(stage);
      await trim(stage, base + 1);
      await restart(stage, how);
      expect(await send(stage, 2)).toMatchObject({ kind: 'acknowledged', base });
      expect(await send(stage, 4)).toMatchObject({ kind: 'out-of-order-sequence' });
      expect(await send(stage, 3)).toMatchObject({ kind: 'acknowledged' });
    }),
  );

  it.each([0, 0.5, 1, 2, 4, 8])('after a power loss %d ms into the second trim', (delayMs) =>
    tell({ nodes: 1 }, async (stage) => {
      await stage.topic('t');
      await sendThree(stage);
      await trim(stage, 1);
      (await leader(stage)).advanceLogStart(2);
      await stage.cluster.run(delayMs);
      await restart(stage, 'powerLoss');
      for (const base of [0, 1, 2]) expect(await send(stage, base)).toMatchObject({ kind: 'acknowledged', base });
      expect((await leader(stage)).producers.state.get(7).batches).toHaveLength(3);
    }),
  );

  it('after retention', () =>
    tell({ nodes: 1, settings: SETTINGS }, async (stage) => {
      await stage.topic('t', { configs: { 'retention.ms': '1000' } });
      stage.invariants.onLogStart = () => undefined;
      await sendThree(stage);
      await stage.cluster.until(() => replicas(stage)[0].firstOffset === 3, 10_000, 'retention');
      await stage.cluster.run(100);
      await restart(stage, 'powerLoss');
      expect(await send(stage, 2)).toMatchObject({ base: 2 });
    }));

  it.each(['isr', 'quorum'])('by a reset %s replica that has become the only one', (replication) =>
    tell({}, async (stage) => {
      await stage.topic('t', { replicationFactor: 1, configs: { replication } });
      const base = await sendThree(stage);
      await trim(stage, base + 1);
      await moveTo(stage, (stage.cluster.leader('t', 0) % 3) + 1);
      await restart(stage, 'powerLoss');
      expect(await send(stage, 2)).toMatchObject({ base });
    }),
  );
});

it('a trim does not wait for space to store the producer state', () =>
  tell({ nodes: 1 }, async (stage) => {
    await stage.topic('t');
    await sendThree(stage);
    const { disk } = stage.cluster.machine(1);
    disk.capacityBytes = disk.usedBytes();
    await trim(stage, 2);
    expect(replicas(stage)[0].lowWatermark()).toBe(2);
  }));

describe('a hole', () => {
  function damageSecondBatch(stage: Stage, node: number): void {
    const { disk } = stage.cluster.machine(node);
    disk.flipBit(segments(stage, node, 't')[0], 8 * (2 * batchOf(1).length - 3));
  }

  it('that blocks the replay refuses writes, until it is deleted', () =>
    tell({ nodes: 1, settings: SETTINGS }, async (stage) => {
      await stage.topic('t');
      await sendThree(stage);
      await restart(stage, 'stop', () => damageSecondBatch(stage, 1));
      expect(await send(stage, 2)).toMatchObject({ kind: 'storage', reason: expect.stringContaining('damaged') });
      await trim(stage, 3);
      expect(await send(stage, 3)).toMatchObject({ kind: 'acknowledged', base: 3 });
    }));

  it('that is repaired lets the replay finish', () =>
    tell({ settings: SETTINGS }, async (stage) => {
      await stage.topic('t');
      await sendThree(stage);
      await restart(stage, 'stop', () => [1, 2].forEach((node) => damageSecondBatch(stage, node)));
      await stage.cluster.until(() => replicas(stage).every(({ producers }) => producers.covers), 10_000, 'the replay');
      expect(await send(stage, 1)).toMatchObject({ base: 1 });
    }));

  it("that moves to a new replica comes with the leader's state", () =>
    tell({ settings: [...SETTINGS, 'tail.max.bytes=0'] }, async (stage) => {
      await stage.topic('t', { replicationFactor: 1 });
      await sendThree(stage);
      const first = stage.cluster.leader('t', 0);
      await stage.wait(stage.cluster.node(first).node.options.store.checkpoint());
      damageSecondBatch(stage, first);
      await moveTo(stage, (first % 3) + 1);
      await restart(stage, 'powerLoss');
      expect(await send(stage, 1)).toMatchObject({ kind: 'acknowledged', base: 1 });
      const read = (await leader(stage)).read(1, 1000, true, { term: null, lastFetchedTerm: null });
      expect(await stage.wait(Promise.resolve(read))).toMatchObject({ kind: 'storage' });
    }));
});
