/** A mirror that the source's compaction may have overtaken stops, and one that it cannot have overtaken does not. */
import { expect, it } from 'vitest';
import { Producer } from '../../src/client/index.ts';
import { CompactionGuard } from '../../src/mirror/engine/compaction-guard.ts';
import { buildBatch } from '../../storage/batch/index.ts';
import { MirrorRig, Side } from './mirror-rig.ts';

const RETENTION_MS = 8000;

async function start(): Promise<MirrorRig> {
  const rig = await MirrorRig.start({ settings: ['tail.max.bytes=0'] });
  const often = [{ key: 'log.cleaner.backoff.ms', value: '200' }];
  await rig.wait(rig.source.admin.alterConfigs({ kind: 'broker', node: null }, often));
  const configs = {
    'cleanup.policy': 'compact',
    'delete.retention.ms': String(RETENTION_MS),
    'min.cleanable.dirty.ratio': '0',
    'segment.ms': '100',
  };
  await rig.source.topic('t', { configs });
  return rig;
}

async function retain(rig: MirrorRig, value: string): Promise<void> {
  await rig.wait(rig.source.admin.alterConfigs({ kind: 'topic', name: 't' }, [{ key: 'delete.retention.ms', value }]));
  await rig.run(3500);
}

/** Each record gets a segment of its own. */
async function put(rig: MirrorRig, ...records: readonly (readonly [string, string | null])[]): Promise<void> {
  const client = rig.source.client.fork();
  await rig.wait(client.refresh(['t']));
  const producer = new Producer(client, { acks: 'all' });
  for (const [key, text] of records) {
    const value = text === null ? null : Buffer.from(text);
    await rig.wait(producer.send({ topic: 't', partition: 0, key: Buffer.from(key), value }));
    await rig.run(500);
  }
  client.close();
}

it('stops when a tombstone may have been removed during a pause, also after a restart, until it is copied anew', async () => {
  const rig = await start();
  await put(rig, ['a', 'deleted']);
  await rig.create();
  await rig.caughtUp();
  await rig.wait(rig.mirrors.pause('m'));
  await put(rig, ['a', null], ['b', '1'], ['b', '2']);
  await rig.run(RETENTION_MS + 1000);
  await put(rig, ['b', '3'], ['c', '4'], ['d', '5']);
  expect(await rig.source.read('t')).toEqual(['4:3', '5:4', '6:5']);
  await rig.wait(rig.target.cluster.stop(1));
  await rig.target.cluster.startAll();
  await rig.wait(rig.target.client.retry(() => rig.mirrors.resume('m')));
  expect(await rig.failure('t')).toMatch(/compacted records from offset 1 on.*delete.retention.ms/);
  // A longer retention does not bring the tombstone back.
  await retain(rig, '9223372036854775807');
  await rig.wait(rig.mirrors.resume('m'));
  await rig.run(1000);
  expect(await rig.target.read('t')).toEqual(['0:deleted']);
  await rig.wait(rig.target.admin.deleteTopic('t'));
  await rig.caughtUp();
  expect(await rig.target.read('t')).toEqual(['4:3', '5:4', '6:5']);
});

it('continues after a long pause without compaction, and after a short one with it', async () => {
  const rig = await start();
  await put(rig, ['a', '1']);
  await rig.create();
  await rig.caughtUp();
  await rig.wait(rig.mirrors.pause('m'));
  await rig.run(RETENTION_MS + 1000);
  await put(rig, ['b', '2']);
  await rig.wait(rig.mirrors.resume('m'));
  await rig.caughtUp();
  await rig.run(2500);
  await rig.wait(rig.mirrors.pause('m'));
  await put(rig, ['c', '3'], ['c', '4'], ['d', '5'], ['e', '6']);
  expect(await rig.source.read('t')).not.toContain('2:3');
  await rig.wait(rig.mirrors.resume('m'));
  await rig.caughtUp();
  expect(await rig.target.read('t')).toEqual(await rig.source.read('t'));
});

it.each([
  ['9223372036854775807', 2 * RETENTION_MS, null],
  ['1000', 0, expect.stringContaining('the source compacted')],
])('follows a change of delete.retention.ms to %s before a pause', async (value, pauseMs, error) => {
  const rig = await start();
  await put(rig, ['a', '1']);
  await rig.create();
  await rig.caughtUp();
  await retain(rig, value);
  await rig.wait(rig.mirrors.pause('m'));
  await put(rig, ['c', '2'], ['c', '3'], ['d', '4'], ['e', '5']);
  await rig.run(pauseMs);
  await rig.wait(rig.mirrors.resume('m'));
  expect((await rig.until(({ lag }) => lag === 0)).topics).toMatchObject([{ error }]);
});

it('does not take the filler batches of a source that is itself a copy for compaction', async () => {
  const first = await MirrorRig.start();
  const third = first.target.cluster.neighbor('third', { nodes: 1 });
  await third.startAll();
  const second = new MirrorRig(first.target, new Side(third));
  await first.source.topic('t', { configs: { replication: 'quorum', 'delete.retention.ms': '500' } });
  await first.source.write('t', ['a']);
  for (const rig of [first, second]) await rig.create().then(() => rig.caughtUp());
  await second.wait(second.mirrors.pause('m'));
  // The election takes an offset, which the first copy fills.
  await first.wait(first.source.cluster.stop(1));
  await first.source.cluster.startAll();
  await first.source.write('t', ['b']);
  await first.run(1000);
  await first.caughtUp();
  await second.wait(second.mirrors.resume('m'));
  expect((await second.until(({ lag, failedTopics }) => lag === 0 || failedTopics.length > 0)).failedTopics).toEqual(
    [],
  );
  expect(await second.target.read('t')).toEqual(['2:a', '4:b']);
});

it.each([
  ['a timestamp', { maxTimestamp: 5 }],
  ['a delete horizon', { baseTimestamp: 5, hasDeleteHorizon: true }],
  ['a producer', { producer: { id: 1, epoch: 0, baseSequence: 0 } }],
])('takes an empty batch with %s for compaction', (_name, header) => {
  const emptied = Buffer.from(buildBatch({ records: [], lastOffsetDelta: 0, ...header }));
  expect(new CompactionGuard(0).refusal(emptied, 0, 1)).toContain('the source compacted');
});
