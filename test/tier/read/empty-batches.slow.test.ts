/** kafkajs does not advance over a response without records, so a chunk of empty batches comes with the records after it. */
import { expect, it } from 'vitest';
import { ImportAdmin } from '../../../src/client/index.ts';
import { buildBatch } from '../../../storage/batch/index.ts';
import { clientOf } from '../../rigs/restore-rig.ts';
import { TRIMMED, valueAt, withTier } from '../../rigs/tier-rig.ts';
import { Reader } from './read-rig.ts';

it('reads past chunks that have only empty batches', () =>
  withTier({ nodes: 1, sizes: { tierChunk: 1 } }, async (rig) => {
    const { stage } = rig;
    const admin = new ImportAdmin(clientOf(stage), 'r');
    const place = { topic: 't', topicId: 'AQIDBAUGBwgJCgsMDQ4PEA', partition: 0 };
    const configs = { 'remote.storage.enable': 'true', 'retention.ms': '-1', ...TRIMMED };
    await stage.wait(admin.create([{ name: 't', partitions: 1, topicId: place.topicId, termAbove: 1, configs }]));
    for (let from = 0; from < 100; from += 10) {
      const records = buildBatch({
        baseOffset: from + 3,
        records: [{ key: null, value: Buffer.from(valueAt(from)), timestamp: 1 }],
      });
      await stage.wait(admin.append({ ...place, from, records, end: from + 10 }));
    }
    await stage.wait(admin.endPartition({ ...place, commit: [], logStart: 0 }));
    await stage.wait(admin.finish([place.topicId]));
    await rig.untilTrimmed(50);
    const reader = new Reader(rig);
    for (let from = 4; from < 90; from += 10) {
      const [{ bases }] = await reader.fetch([['t', from, { partitionMaxBytes: 1 }]]);
      expect(bases).toEqual(expect.arrayContaining([from, from + 9]));
    }
  }));
