/** The worker port on real threads: order, and a new thread after a job that throws or never ends. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { NodeWorker } from '../../../src/platform/runtime/index.ts';

const directory = mkdtempSync(join(tmpdir(), 'flotilla-worker-'));
afterAll(() => rmSync(directory, { recursive: true }));

const bundle = join(directory, 'jobs.cjs');
writeFileSync(
  bundle,
  `exports.createJobs = (count = 0) => (job) => {
    if (job === 'throw') throw new Error('thrown');
    if (job === 'hang') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
    return (count += 1);
  };`,
);
const done = (value) => ({ kind: 'done', value });

it('runs jobs in order, and survives those that fail', async () => {
  const worker = new NodeWorker(bundle, 25_000);
  expect(await Promise.all(['a', 'b', 'throw', 'c'].map((job) => worker.run(job)))).toEqual([
    done(1),
    done(2),
    { kind: 'failed', reason: 'Error: thrown' },
    done(1),
  ]);
});

it('ends a job at its timeout, and reports a missing bundle', async () => {
  expect(await new NodeWorker(bundle, 50).run('hang')).toEqual({ kind: 'timeout' });
  expect(await new NodeWorker(`${bundle}.missing`, 25_000).run('a')).toMatchObject({
    kind: 'failed',
  });
});
