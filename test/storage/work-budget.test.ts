/** The work budget, and the storage jobs that run under it. */
import { expect, it } from 'vitest';
import { buildBatch, compressedBatch, readBatchHeader, readRecords } from '../../storage/batch/index.ts';
import { decompressStream } from '../../storage/compression/index.ts';
import { CleanedTransactions } from '../../storage/log/compaction/cleaned-transactions.ts';
import { cleanBatch, seeKeys } from '../../storage/log/compaction/cleaning.ts';
import { KeyOffsets } from '../../storage/log/compaction/key-offsets.ts';
import { firstRecordFrom } from '../../storage/segment/record-times.ts';
import { Scheduler } from '../../storage/scheduler.ts';
import { TestClock } from '../coordinators/groups/test-clock.ts';

it('runs long jobs one at a time, lets timers and short jobs in between, and survives a failing job', async () => {
  const clock = new TestClock();
  clock.creep = 1;
  const budget = Scheduler.of(clock).background;
  let trace = '';
  function* job(name, steps) {
    for (let step = 0; step < steps; step += 1) {
      yield;
      trace += name;
    }
    if (name === 'a') throw new Error('failed');
    trace += name;
  }
  const results = Promise.allSettled([budget.run(job('a', 100)), budget.run(job('b', 100))]);
  clock.setTimer(15, () => void budget.run(job('-', 0)));
  await clock.advance(10_000);
  expect(trace).toMatch(/^a+-a+b{101}$/);
  expect((await results).map(({ status }) => status)).toEqual(['rejected', 'fulfilled']);
});

function inSeveralSteps(steps) {
  for (let count = 0; ; count += 1) {
    const { done, value } = steps.next();
    if (!done) continue;
    expect(count).toBeGreaterThanOrEqual(3);
    return value;
  }
}

it.each(['none', 'gzip', 'snappy', 'lz4', 'zstd'])('compacts and searches a large %s batch in steps', (compression) => {
  const records = Array.from({ length: 300 }, (_, at) => ({
    key: Buffer.from(String(at % 200)),
    value: at === 299 ? null : Buffer.alloc(10_000, at),
    timestamp: 1000 + at,
  }));
  const plain = buildBatch({ records });
  const batch = compressedBatch({ ...readBatchHeader(plain), compression }, plain.subarray(61));
  const found = inSeveralSteps(firstRecordFrom(batch, 0, { base: 0, bytes: batch.length }, 1250, 0));
  expect(found).toEqual({ offset: 250, timestamp: 1250 });
  const keys = new KeyOffsets(1 << 20);
  inSeveralSteps(seeKeys(batch, readBatchHeader(batch), keys));
  const moment = { wallNow: 1e12, deleteRetentionMs: 1, keepsPlace: false };
  const cleaned = inSeveralSteps(cleanBatch(batch, keys, new CleanedTransactions([]), moment));
  const summary = ({ timestamp, value }) => [timestamp, value?.length, value?.at(-1)];
  expect(readRecords(cleaned, decompressStream, 1e7).records.map(summary)).toEqual(records.slice(100).map(summary));
});
