/** Stories of a damaged log whose replica is the only one: it waits for its file, or for an operator's word. */
import { describe, expect, it } from 'vitest';
import type { Stage } from '../../../chaos/workload/index.ts';
import { present } from '../../../raft/index.ts';
import { partitionGroup } from '../../../src/partition/index.ts';
import {
  damage,
  damagedBit,
  electUncleanly,
  errors,
  failed,
  fill,
  isr,
  removeDirectory,
  SMALL,
} from '../../rigs/damage.ts';
import { tell } from '../../rigs/story.ts';

async function restartWithoutDirectory(stage: Stage, node: number): Promise<void> {
  const { cluster } = stage;
  await cluster.wait(cluster.stop(node));
  removeDirectory(stage, node);
  cluster.startDead();
  await cluster.untilReady();
}

describe('a replica that cannot be rebuilt', () => {
  it('because it is the only one stays offline, says which file and what next, and is never elected', async () => {
    await tell(SMALL, async (stage) => {
      const { cluster } = stage;
      await stage.topic('t', { replicationFactor: 1 });
      await stage.topic('sound');
      await fill(stage);
      const alone = cluster.leader('t', 0) ?? 0;
      const path = '/logs/t-0.';
      await restartWithoutDirectory(stage, alone);
      await cluster.until(
        () => errors(stage, alone, 'it is the only replica').length === 1,
        1000,
        'the operator is told',
      );
      const partition = cluster.replica(alone, 't', 0);
      expect(partition?.failed).toContain(path);
      expect(partition?.refuseRead(null)).toMatchObject({ kind: 'storage' });
      expect(await electUncleanly(stage, 't')).toMatchObject({
        kind: 'refused',
        refusal: { reason: 'eligible-leaders-not-available' },
      });
      // That it failed is being recorded; a node that dies before need not find it again until somebody reads.
      await cluster.wait(present(cluster.node(alone), 'node').store.checkpoint());
      cluster.kill(alone);
      cluster.startDead();
      await cluster.untilReady();
      expect(cluster.replica(alone, 't', 0)?.failed).toContain(path);
      expect(stage.writer({ topic: 'sound' }).start().pending).toBe(1);
      await cluster.run(1000);
      expect(isr(stage, 'sound')).toHaveLength(3);
      expect(cluster.leader('t', 0)).toBe(null);
      cluster.stopClients();
    });
  });

  it('because it is the only one comes back at the first start with its file as it was, and has lost nothing', async () => {
    await tell(SMALL, async (stage) => {
      const { cluster } = stage;
      await stage.topic('t', { replicationFactor: 1 });
      await fill(stage);
      const alone = cluster.leader('t', 0) ?? 0;
      const end = cluster.replica(alone, 't', 0)?.highWatermark;
      const path = damage(stage, alone, 't');
      const reader = stage.reader({ topic: 't' }).start();
      await cluster.until(
        () => cluster.replica(alone, 't', 0)?.replica.log.integrity.holes.length === 1,
        5000,
        'a hole',
      );
      await cluster.wait(present(cluster.node(alone), 'node').store.checkpoint());
      cluster.kill(alone);
      const { disk } = cluster.machine(alone);
      disk.flipBit(path, damagedBit(disk, path));
      cluster.startDead();
      await cluster.until(() => cluster.replica(alone, 't', 0)?.leading != null, 10_000, 'it leads again');
      expect(cluster.replica(alone, 't', 0)?.logEnd).toBe(end);
      await cluster.until(() => reader.count >= 40, 5000, 'all is read');
      const writer = stage.writer({ topic: 't' }).start();
      await cluster.until(() => writer.acked > 10, 5000, 'records are acknowledged');
      await stage.end();
    });
  });

  it('because nothing is wrong with it is left alone, though nobody leads while another one is away', async () => {
    await tell(SMALL, async (stage) => {
      const { cluster } = stage;
      await stage.topic('t', { partitions: null, replicationFactor: null, assignments: [[1, 2]] });
      await fill(stage);
      for (const number of cluster.numbers()) cluster.kill(number);
      cluster.startDead([2]);
      await cluster.until(() => cluster.record('t', 0)?.elr.join() === '2', 25_000, 'node 2 is waited for');
      await cluster.until(() => cluster.node(1)?.node.image().end === cluster.image()?.end, 1000, 'node 1 knows');
      expect(cluster.record('t', 0)?.lossy).toMatchObject([{ node: 1 }]);
      const answer = cluster.wait(present(cluster.node(1), 'node').node.losses.accept('t', 0));
      expect(await answer).toMatchObject({ status: 409, error: expect.stringContaining('has not failed') });
      await stage.end();
    });
  });

  it('because it is the only one goes on with what is left when an operator accepts the loss, which is counted', async () => {
    await tell(SMALL, async (stage) => {
      const { cluster } = stage;
      await stage.topic('t', { replicationFactor: 1 });
      await fill(stage);
      const alone = cluster.leader('t', 0) ?? 0;
      const end = cluster.replica(alone, 't', 0)?.highWatermark ?? 0;
      const accept = (number: number) => cluster.wait(present(cluster.node(number), 'node').node.losses.accept('t', 0));
      expect(await accept(alone)).toMatchObject({
        status: 409,
        error: `node ${alone} leads it: there is no loss to accept`,
        reason: 'no-loss',
      });
      const path = damage(stage, alone, 't');
      const [other = 0] = cluster.numbers().filter((number) => number !== alone);
      expect(await accept(other)).toMatchObject({ status: 409, error: `node ${other} has no replica of it` });
      const answer = await accept(alone);
      expect(answer).toMatchObject({
        kind: 'accepted',
        accepted: { topic: 't', partition: 0, node: alone, leader: alone, logEnd: end },
      });
      if (answer.kind !== 'accepted') return;
      const { logEnd, lost, damage: place, aside } = answer.accepted;
      expect([place?.startsWith(path), aside.length]).toEqual([true, 1]);
      expect(lost?.from).toBeGreaterThan(10);
      expect(lost?.to).toBeLessThan(20);
      expect(failed(stage, alone)).toEqual({ total: 0, offline: 0 });
      expect(cluster.node(alone)?.node.losses.salvaged).toBe(1);
      expect(errors(stage, alone, 'data loss accepted by an operator')).toHaveLength(1);
      expect(present(cluster.nodes()[0], 'a node').node.image().uncleanElections).toBe(0);
      cluster.kill(alone);
      cluster.startDead();
      const replica = () => cluster.replica(alone, 't', 0);
      await cluster.until(() => (replica()?.leading ?? null) !== null, 10_000, 'it leads after a restart');
      expect(replica()?.logEnd).toBe(logEnd);
      cluster.stopClients();
    });
  });

  it('because it is the only one and was salvaged before its node died waits for the operator to say so again', async () => {
    await tell(SMALL, async (stage) => {
      const { cluster } = stage;
      await stage.topic('t', { replicationFactor: 1 });
      await fill(stage);
      const alone = cluster.leader('t', 0) ?? 0;
      await restartWithoutDirectory(stage, alone);
      const { topicId } = present(cluster.record('t', 0), 'partition');
      const cut = present(cluster.node(alone), 'node').store.salvageLog(partitionGroup(topicId, 0));
      expect(await cluster.wait(cut)).not.toBe(null);
      cluster.kill(alone);
      cluster.startDead();
      await cluster.untilReady();
      await cluster.run(1000);
      expect(cluster.image()?.topicsByName.get('t')?.gaps).toBeUndefined();
      const again = cluster.wait(present(cluster.node(alone), 'node').node.losses.accept('t', 0));
      expect(await again).toMatchObject({ kind: 'accepted', accepted: { leader: alone, lost: { from: 0 } } });
      cluster.stopClients();
    });
  });

  it.each(['an operator recovers it', 'the node is started anew'])(
    'because it is the only one, and its disk has refused a write, has lost nothing when %s',
    async (how) => {
      await tell(SMALL, async (stage) => {
        const { cluster } = stage;
        await stage.topic('t', { replicationFactor: 1 });
        await stage.topic('other');
        const alone = cluster.leader('t', 0) ?? 0;
        const path = /\/logs\/t-0\..*\.log$/;
        const { disk } = cluster.machine(alone);
        await cluster.until(() => cluster.replica(alone, 't', 0) != null, 1000, 'the replica is open');
        const { log } = cluster.replica(alone, 't', 0).replica;
        const mend = disk.inject({ operation: 'write', path, times: Number.POSITIVE_INFINITY });
        const writer = stage.writer({ topic: 't' }).start();
        await cluster.until(() => cluster.leader('t', 0) === null, 5000, 'nobody leads');
        writer.stop();
        expect(writer.acked).toBeGreaterThan(0);
        const { logEnd } = log;
        mend();
        await cluster.wait(present(cluster.node(alone), 'node').store.checkpoint());
        if (how === 'an operator recovers it') {
          const answer = await cluster.wait(present(cluster.node(alone), 'node').node.losses.accept('t', 0));
          expect(answer).toMatchObject({ kind: 'accepted', accepted: { leader: alone, damage: null, aside: [] } });
          if (answer.kind !== 'accepted') return;
          // The writer's last retry may be appended before the response.
          expect(answer.accepted.lost).toEqual({ from: logEnd, to: logEnd });
        } else {
          cluster.kill(alone);
          cluster.startDead();
        }
        await cluster.until(() => cluster.leader('t', 0) === alone, 10_000, 'it leads again');
        const reader = stage.reader({ topic: 't' }).start();
        await cluster.until(() => reader.count >= writer.acked, 5000, 'all is read');
        await stage.end();
      });
    },
  );
});
