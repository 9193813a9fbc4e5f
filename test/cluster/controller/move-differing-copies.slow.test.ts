/** A move does not decide between valid copies that differ. */
import { describe, expect, it } from 'vitest';
import { overwriteAtRest } from '../../../chaos/sim/disk-damage.ts';
import { listMoves } from '../../../src/cli/commands/placement.ts';
import { verifyPartitions } from '../../../src/cli/commands/partition-verify.ts';
import { ReassignmentAdmin } from '../../../src/client/index.ts';
import { crc32c } from '../../../storage/index.ts';
import { scanSegmentBytes } from '../../../storage/segment/batch-scan.ts';
import { SMALL, untilActive } from '../../rigs/damage.ts';
import {
  commandLine,
  flip,
  listAsWritten,
  isIntact,
  refuseVerification,
  write,
} from '../../replication/repair/scrub-rig.ts';
import { tell } from '../../rigs/story.ts';

/** Node 1 is the controller and holds no replica. */
const OPTIONS = { nodes: 5, voters: 1, settings: [...SMALL.settings, 'log.scrub.interval.ms=0'] };

/** Changes record 1 and its entry in the batch list, and restarts the node. */
async function diverge(stage, node) {
  const { cluster } = stage;
  const { disk } = cluster.machine(node);
  flip(stage, node, 1, true);
  listAsWritten(stage, node);
  await cluster.wait(cluster.stop(node));
  disk.writeBack();
  await cluster.startAll();
  await untilActive(stage);
  await cluster.run(1000);
}

function operator(stage) {
  const { cluster } = stage;
  const moves = new ReassignmentAdmin(cluster.client('mover'));
  const { run } = commandLine(stage);
  const start = async (target) =>
    expect(await cluster.wait(moves.alter([{ topic: 't', partition: 0, target }]))).toEqual([]);
  const arrive = (target) =>
    cluster.until(
      () => cluster.record('t', 0).reassignment === undefined && cluster.record('t', 0).replicas.join() === `${target}`,
      90_000,
      `t-0 on ${target}`,
    );
  const expectWait = async (reason = /^an operator: .* differ .*docs\/operate\/scrub.md/) => {
    await cluster.run(4000);
    expect((await run(listMoves, {})).moves[0]?.waitingFor).toMatch(reason);
  };
  return { start, arrive, expectWait };
}

describe.each(['isr', 'quorum'])('a move of a partition with %s replication', (replication) => {
  const story = (replicas, odd, plot) =>
    tell(OPTIONS, async (stage) => {
      await stage.topic('t', { assignments: [replicas], configs: { replication } });
      await write(stage, 6);
      if (odd !== null) await diverge(stage, odd);
      await plot(stage, operator(stage));
    });

  it('does not keep only the odd one out, and can remove it', () =>
    story([2, 3, 4], 4, async (stage, { start, arrive, expectWait }) => {
      await start([4]);
      await expectWait();
      await start(null);
      await arrive([2, 3, 4]);
      expect([2, 3, 4].map((node) => isIntact(stage, node, 1))).toEqual([true, true, false]);
      await start([2, 3]);
      await arrive([2, 3]);
    }));

  it('does not drain a node of the majority, and can be cancelled', () =>
    story([2, 3, 4], 4, async (_, { start, arrive, expectWait }) => {
      await start([5, 3, 4]);
      await expectWait();
      await start(null);
      await arrive([2, 3, 4]);
    }));

  it('does not count a new replica as a second opinion, and removes one of two copies once its node is stopped', () =>
    story([2, 3], 3, async (stage, { start, arrive, expectWait }) => {
      await start([2, 4]);
      await expectWait();
      await start(null);
      await arrive([2, 3]);
      await start([2]);
      await expectWait();
      await stage.cluster.wait(stage.cluster.stop(3));
      await arrive([2]);
      expect(isIntact(stage, 2, 1)).toBe(true);
    }));

  it('keeps waiting when a differing copy cannot be read again, and ends when the copies agree', () =>
    story([2, 3], 3, async (stage, { start, arrive, expectWait }) => {
      await start([3]);
      await expectWait();
      const { rpc } = stage.cluster.node(2).node;
      const { onCall } = rpc;
      refuseVerification(stage, 2);
      await expectWait();
      rpc.onCall = onCall;
      flip(stage, 3, 1, true);
      await arrive([3]);
      expect(isIntact(stage, 3, 1)).toBe(true);
    }));

  it('compares the records beside damage that no replica can repair', () =>
    story([2, 3], 3, async (stage, { start, expectWait }) => {
      for (const node of [2, 3]) flip(stage, node, 3);
      await start([3]);
      await expectWait();
    }));

  it('compares after all replicas have restarted', () =>
    story([2, 3, 4], 4, async (stage, { start, expectWait }) => {
      for (const node of [2, 3, 4]) stage.cluster.kill(node);
      await stage.cluster.startAll();
      await untilActive(stage);
      await start([4]);
      await expectWait();
    }));

  it('keeps waiting through a rolling restart of the nodes that leave and of the controller', () =>
    story([2, 3, 4], 4, async (stage, { start, expectWait }) => {
      await start([4]);
      await expectWait();
      for (const node of [2, 3, 1]) {
        await stage.cluster.wait(stage.cluster.stop(node));
        await stage.cluster.run(1000);
        await stage.cluster.startAll();
        await stage.cluster.run(11_000);
        await expectWait();
      }
    }));

  it.each([
    ['dead', (stage) => stage.cluster.kill(4)],
    ['damaged', (stage) => flip(stage, 4, 2)],
    ['unable to read', (stage) => stage.cluster.machine(4).disk.stall('read')],
  ])('is not held up by a leaving replica that is %s', (_, impair) =>
    story([2, 3, 4], null, async (stage, { start, arrive }) => {
      impair(stage);
      await start([2, 3, 5]);
      await arrive([2, 3, 5]);
    }),
  );
});

it('doctor does not advise a repair for valid copies that differ', () =>
  tell(OPTIONS, async (stage) => {
    const { run, request } = commandLine(stage);
    await stage.topic('t', { assignments: [[2, 3]] });
    await write(stage, 3);
    await diverge(stage, 3);
    await run(verifyPartitions, 't', 0, {});
    const { body } = await request(3, '/v1/doctor');
    expect(body).toContain('When valid copies differ');
    expect(body).not.toContain('--repair');
  }));

it('one verification finds a difference beside damage', () =>
  tell(OPTIONS, async (stage) => {
    await stage.topic('t', { assignments: [[2, 3]] });
    await write(stage, 6);
    await diverge(stage, 3);
    flip(stage, 2, 3);
    const { code, mismatches } = await commandLine(stage).run(verifyPartitions, 't', 0, { repair: true });
    expect(mismatches).toMatchObject([{ firstOffset: 0, endOffset: 3 }]);
    expect(code).toBe(10);
  }));

it('a verification compares the uncompacted end of a compacted log', () =>
  tell({ ...OPTIONS, settings: [...OPTIONS.settings, 'log.retention.check.interval.ms=1000'] }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[2, 3]], configs: { 'cleanup.policy': 'compact' } });
    const logs = () => [2, 3].map((node) => cluster.replica(node, 't', 0).replica.log);
    await write(stage, 110, Buffer.from('key'));
    await cluster.until(() => logs().every(({ compactedEnd }) => compactedEnd > 0), 90_000, 'a compaction');
    const { set } = logs()[1];
    const { path, lastBatch } = set.segments.at(-1);
    expect(lastBatch).toBeGreaterThan(0);
    const { disk } = cluster.machine(3);
    const { header } = scanSegmentBytes(Buffer.from(disk.cachedBytes(path))).batches[0];
    const other = Buffer.from(disk.cachedBytes(path).subarray(0, header.bytes));
    other[other.length - 2] ^= 1;
    other.writeUInt32BE(crc32c(other.subarray(21)) >>> 0, 17);
    overwriteAtRest(disk, path, 0, other);
    listAsWritten(stage, 3, -1);
    const { mismatches } = await commandLine(stage).run(verifyPartitions, 't', 0, {});
    expect(mismatches).toMatchObject([{ firstOffset: header.base }]);
  }));
