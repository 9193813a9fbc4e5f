/** A replica never keeps a deleted key, whichever leaders it copies a compacted log from. */
import { expect, it, vi } from 'vitest';
import { readLoggedRecords } from '../../chaos/checkers/replica-log.ts';
import type { Stage } from '../../chaos/workload/index.ts';
import { Producer } from '../../src/client/index.ts';
import { tell } from '../rigs/story.ts';

const OPTIONS = { nodes: 4, segmentBytes: 2000, sizes: { append: 4096 } };
const CONFIGS = { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0.01', 'delete.retention.ms': '0' };

async function begin(stage: Stage, replication: string) {
  const { cluster, admin } = stage;
  await stage.wait(admin.createTopic({ name: 't', assignments: [[1, 2, 3]], configs: { ...CONFIGS, replication } }));
  await cluster.until(() => cluster.leader('t', 0) === 1, 20_000, 'node 1 leads');
  const producer = new Producer(cluster.client('writer'));
  const put = (key: string, value: Buffer | null) =>
    stage.wait(producer.send({ topic: 't', partition: 0, key: Buffer.from(key), value }));
  let written = 0;
  const fill = async (count: number) => {
    for (let at = 0; at < count; at += 1) await put(`key ${(written += 1)}`, Buffer.alloc(1000));
  };
  const replica = (node: number) => cluster.replica(node, 't', 0)?.replica;
  return {
    replica,
    put,
    fill,
    cleanEvery: (ms: number, node: number | null) =>
      stage.wait(admin.alterConfigs({ kind: 'broker', node }, [{ key: 'log.cleaner.backoff.ms', value: `${ms}` }])),
    keysOf: async (node: number) =>
      [...(await stage.wait(readLoggedRecords(replica(node)))).records.values()].map(
        ({ key }) => `${Buffer.from(key)}`,
      ),
  };
}

it.each([
  ['isr', 'is behind', 1],
  ['quorum', 'is behind', 1],
  ['isr', 'has compacted as far', 0],
])('a replaced disk of an %s topic whose first leader %s restarts its copy %i times', (mode, _cleaner, restarts) =>
  tell(OPTIONS, async (stage) => {
    const { cluster } = stage;
    const { replica, put, fill, cleanEvery, keysOf } = await begin(stage, mode);
    if (restarts > 0) await cleanEvery(3_600_000, 1);
    await cleanEvery(200, null);
    await put('deleted', Buffer.from('value'));
    await fill(20);
    await put('deleted', null);
    await fill(5);
    await cluster.until(() => replica(2).log.goneEnd > 20, 60_000, 'the tombstone is gone');
    await cluster.run(2000);
    cluster.kill(3);
    cluster.machine(3).wipe();
    cluster.launch(3);
    await cluster.until(() => replica(3) !== undefined, 20_000, 'a new replica');
    const copy = replica(3);
    const receive = copy.receive.bind(copy);
    vi.spyOn(copy, 'receive').mockImplementation((from, ...rest) => {
      if (from !== 1 || copy.log.logEnd === 0) receive(from, ...rest);
    });
    const persists = vi.spyOn(copy.log, 'persist');
    await cluster.until(() => copy.log.logEnd > 0, 20_000, 'the copy begins');
    await cluster.run(3000);
    await stage.wait(cluster.stop(1));
    if (mode === 'quorum') await stage.wait(cluster.start(1));
    await cluster.until(() => copy.highWatermark > 26, 60_000, 'the copy ends');
    expect(await keysOf(3)).toEqual(await keysOf(2));
    expect(persists.mock.calls.filter(([{ truncateTo }]) => truncateTo === 0).length).toBe(restarts);
    await cluster.run(1000);
    cluster.powerLoss(3, 'lose-all');
    await stage.wait(cluster.start(3));
    await cluster.until(() => replica(3) !== undefined, 20_000, 'the log opens');
    expect(replica(3).log.goneEnd).toBe(replica(2).log.goneEnd);
  }),
);

it('a follower keeps a tombstone for a voter that lags, and removes it afterwards', () =>
  tell(OPTIONS, async (stage) => {
    const { cluster } = stage;
    const { replica, put, fill, cleanEvery, keysOf } = await begin(stage, 'quorum');
    await cleanEvery(200, null);
    await put('deleted', Buffer.from('value'));
    await cluster.run(500);
    const lagging = replica(3);
    const receive = lagging.receive.bind(lagging);
    const spy = vi.spyOn(lagging, 'receive').mockImplementation((from, message, bytes) => {
      if (message.batches?.length > 0) receive(from, { ...message, batches: [], terms: [] }, new Uint8Array(0));
      else receive(from, message, bytes);
    });
    await put('deleted', null);
    await fill(5);
    await cluster.until(() => replica(2).log.cleanEnd > 2, 60_000, 'a compaction');
    await cluster.run(3000);
    expect(await keysOf(2)).toContain('deleted');
    const emptying = { hardState: null, truncateTo: 0, reset: null, openTerms: [], append: [], logStart: null };
    expect(() => lagging.log.persist(emptying, () => undefined)).toThrow(/^R8: .*truncated to 0/);
    spy.mockRestore();
    await cluster.until(() => [1, 2, 3].every((node) => replica(node).log.goneEnd > 0), 60_000, 'its removal');
    expect(await keysOf(3)).not.toContain('deleted');
  }));
