/** Damage that every replica of a tiered partition has. */
import { expect, it } from 'vitest';
import { segments } from '../../rigs/damage.ts';
import { valueAt, withTier } from '../../rigs/tier-rig.ts';
import type { TierRig } from '../../rigs/tier-rig.ts';
import { restart, transactor, valuesOf } from './leader-rig.ts';

const OPTIONS = { settings: ['transaction.state.log.num.partitions=1'] };

/** Damages the batches with these base offsets on every replica, and has the replicas find that. */
async function damageEverywhere(rig: TierRig, ...bases: number[]): Promise<void> {
  const { cluster, stage } = rig;
  for (const node of cluster.numbers()) {
    await cluster.wait(cluster.node(node).node.options.store.checkpoint());
    const { disk } = cluster.machine(node);
    for (const path of segments(stage, node, 't')) {
      const bytes = Buffer.from(disk.cachedBytes(path));
      for (let at = 0, end = 0; at < bytes.length; at = end) {
        end = at + 12 + bytes.readInt32BE(at + 8);
        if (bases.includes(Number(bytes.readBigInt64BE(at)))) disk.flipBit(path, 8 * (end - 3));
      }
    }
  }
  for (const node of cluster.numbers()) cluster.kill(node);
  await restart(cluster, ...cluster.numbers());
  await rig.until('a leader', () => cluster.record('t', 0)?.isr.length === 3);
}

const recover = ({ cluster }: TierRig) => cluster.wait(cluster.node(1).node.losses.accept('t', 0));
const gaps = ({ cluster }: TierRig) =>
  cluster
    .image()
    .topicsByName.get('t')
    .gaps?.map(({ base, end }) => [base, end]);

it('the leader trims past a hole that all replicas have, but only once the store has shown the records', () =>
  withTier(OPTIONS, async (rig) => {
    await rig.topic();
    await rig.produce(20);
    await rig.untilUploaded();
    rig.store.condition = 'down';
    await damageEverywhere(rig, 8);
    expect(await recover(rig)).toMatchObject({ status: 503, error: expect.stringContaining('are in the store') });
    await rig.cluster.run(4000);
    expect(rig.leader().localStart).toBe(0);
    rig.store.condition = 'up';
    await rig.untilTrimmed(9);
    expect(rig.replicas().flatMap(({ replica }) => replica.log.integrity.holes)).toEqual([]);
    expect([rig.tier().logStart, gaps(rig)]).toEqual([0, undefined]);
    expect(await rig.read()).toEqual(rig.expected(0, 20));
  }));

it('a hole across the tiered end stops uploads, and only its upper part becomes a gap', () =>
  withTier(OPTIONS, async (rig) => {
    await rig.topic({ 'local.retention.bytes': '1' });
    await rig.produce(3);
    await rig.untilUploaded();
    rig.store.condition = 'down';
    await rig.produce(17);
    await damageEverywhere(rig, 2, 3);
    rig.store.condition = 'up';
    expect(await recover(rig)).toMatchObject({ status: 503 });
    await rig.untilTrimmed(3);
    await rig.cluster.run(2000);
    expect(rig.tier().tieredEnd).toBe(3);
    expect(await recover(rig)).toMatchObject({ accepted: { gaps: [{ firstOffset: 3, endOffset: 4 }] } });
    await rig.untilUploaded(20);
    await rig.untilTrimmed(10);
    expect(await rig.read()).toEqual([...rig.expected(0, 3), ...rig.expected(4, 20)]);
  }));

it('a gap repeats the marker of a transaction that began in the store', () =>
  withTier(OPTIONS, async (rig) => {
    await rig.topic();
    const [first, other] = [await transactor(rig, 'first'), await transactor(rig, 'other')];
    await first.write('tiered');
    await other.write('other');
    await first.write('local');
    await first.end(true);
    await rig.untilUploaded(1);
    rig.store.condition = 'down';
    await other.end(true);
    await first.write('aborted');
    await first.end(false);
    await rig.produce(8);
    await damageEverywhere(rig, 0, 3);
    rig.store.condition = 'up';
    await recover(rig);
    await rig.untilTrimmed(1);
    expect(await recover(rig)).toMatchObject({ accepted: { withheld: [] } });
    expect((await valuesOf(rig)).slice(0, 4)).toEqual(['tiered', 'other', 'local', valueAt(0)]);
  }));
