/** `job.waitFor` and `job.children` on one simulated node. The faults are in engine/child-jobs.slow.test.ts. */
import { expect, it } from 'vitest';
import { leftovers, outcomesOf, startWait } from '../rigs/children-rig.ts';
import { withClient } from '../rigs/job-rig.ts';

it('runs a tree in stages, with one worker slot and one attempt', () =>
  withClient({}, async ({ cluster, client, run }) => {
    const sums = await run(client.queue('sums', { maxAttempts: 1, keepResults: '1h' }));
    const squares = await run(client.queue('squares', { partitions: 3 }));
    squares.work((job) => job.json() ** 2, { concurrency: 4 });
    const seen = [];
    sums.work(async (job) => {
      const lists = job.json();
      seen.push([job.stage, job.attempts, Object.keys(job.headers)]);
      if (job.stage === null) return job.waitFor('checked', [], { state: Buffer.of(7) });
      if (job.stage === 'checked') {
        const children = lists.map((value, at) => ({
          queue: Array.isArray(value) ? sums : 'squares',
          value,
          options: { key: `k${at}` },
        }));
        return job.waitFor('added up', children, { state: { base: job.state[0] } });
      }
      return { base: job.state.base, results: (await outcomesOf(job)).map(({ result }) => result) };
    });
    const started = cluster.world.now();
    const result = await run(sums.result(await run(sums.send([1, 2, [3, 4], 5, 6]))));
    expect(result).toEqual({ base: 7, results: [1, 4, { base: 7, results: [9, 16] }, 25, 36] });
    expect(cluster.world.now() - started).toBeLessThan(5000);
    expect(seen).toHaveLength(6);
    for (const [, attempts, headers] of seen) expect([attempts, headers]).toEqual([1, []]);
    await cluster.run(500);
    expect([leftovers(cluster, 'sums'), leftovers(cluster, 'squares')]).toEqual([0, 0]);
  }));

it('dead-letters the parent at the first failure, and cancels the other children', () =>
  withClient({}, async ({ cluster, client, run, finished }) => {
    const [parents, work] = await run([client.queue('parents'), client.queue('work')]);
    await startWait(run, parents, work, ['bad', 'running', 'ready']);
    const [bad, running] = await run(work.receive({ max: 2 }));
    await run(bad.reject(new RangeError('no such size')));
    await cluster.run(2000);
    const [letter] = await run((await run(client.queue('parents.dlq'))).receive());
    expect([letter.stage, letter.deadLetter.error]).toMatchObject([
      null,
      {
        name: 'ChildFailed',
        message: 'child at index 0 (partition 0, offset 0) failed (rejected: RangeError: no such size)',
      },
    ]);
    expect([await run(running.renew()), await finished('work', 'deleted')]).toEqual([false, 2]);
    const [child] = await run((await run(client.queue('work.dlq'))).receive());
    expect([child.text(), child.isChild]).toEqual(['bad', false]);
    expect([leftovers(cluster, 'parents'), leftovers(cluster, 'work')]).toEqual([0, 0]);
  }));

it("gives every outcome with 'continue', also on a retry and after a purge of finished jobs", () =>
  withClient({}, async ({ cluster, client, run }) => {
    const [parents, work] = await run([client.queue('parents'), client.queue('work', { deadLetter: 'drop' })]);
    await startWait(run, parents, work, ['ok', 'huge', 'bad', 'cancelled', 'purged'], { onFailure: 'continue' });
    const [ok, huge, bad, cancelled] = await run(work.receive({ max: 4 }));
    await run([ok.ack({ result: Buffer.of(1) }), huge.ack({ result: new Map([[1, 2]]) }), bad.reject(new Error('no'))]);
    await run(work.cancel(cancelled.id, { running: true }));
    expect(await run(parents.receive({ wait: 300 }))).toEqual([]);
    await run(work.purge());
    for (const attempts of [1, 2]) {
      const [job] = await run(parents.receive({ wait: 1000 }));
      expect([job.stage, job.attempts]).toEqual(['next', attempts]);
      expect(await run(outcomesOf(job))).toMatchObject([
        { index: 0, id: ok.id, state: 'completed', cause: 'acked', attempts: 1, result: Buffer.of(1) },
        { index: 1, state: 'completed', result: undefined, resultDropped: expect.stringContaining('Map') },
        { index: 2, state: 'failed', cause: 'rejected', errors: [{ message: 'no' }] },
        { index: 3, state: 'failed', cause: 'deleted' },
        { index: 4, state: 'failed', cause: 'purged', attempts: 0 },
      ]);
      await run(job.retry({ delay: 0 }));
      await cluster.run(15_000);
    }
  }));

it('refuses bad arguments before anything is sent, and leaves the job locked after a refusal', () =>
  withClient({}, async ({ client, run }) => {
    const parents = await run(client.queue('parents', { orderBy: 'key' }));
    const [work, fanout] = await run([client.queue('work', { maxLength: 2 }), client.fanout('news')]);
    await run(parents.send('parent'));
    const [job] = await run(parents.receive());
    const child = { queue: work, value: 1 };
    for (const [given, message] of [
      [['', []], 'stage must be'],
      [['s'.repeat(257), []], 'at most 256 bytes'],
      [['s', child], 'children must be an array'],
      [['s', [null]], 'children[0] must be'],
      [['s', [{ queue: { name: 'work' }, value: 1 }]], 'children[0].queue must be'],
      [['s', [{ queue: work, data: 1 }]], 'children[0] has no option "data"'],
      [['s', [child, { ...child, options: { jobId: 'a' } }]], 'children[1] cannot have a jobId'],
      [['s', new Array(10_001).fill(child)], 'at most 10000 children'],
      [['s', [], { state: 'x'.repeat(70_000) }], 'state must have at most'],
      [['s', [], { state: new Set([1]) }], 'state is a Set'],
      [['s', [], { timeout: '366d' }], 'timeout'],
      [['s', [], { onFailure: 'ignore' }], 'onFailure must be'],
    ])
      expect(() => job.waitFor(...given)).toThrow(message);
    for (const [children, message] of [
      [[child, { queue: parents, value: 1 }], 'could wait behind its parent'],
      [[child, { queue: fanout, value: 1 }], 'a child needs a queue'],
      [[child, { queue: 'missing', value: 1 }], 'missing'],
      [[child, child, child], 'the queue is full'],
    ])
      await expect(run(job.waitFor('s', children))).rejects.toThrow(message);
    expect([await run(work.peek()), await run(job.ack())]).toEqual([[], true]);
  }));
