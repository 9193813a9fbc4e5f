/** `job.maxAttempts` and `job.isLastAttempt` in simulated clusters. */
import { expect, it } from 'vitest';
import { withClient } from '../../rigs/job-rig.ts';

it("marks only the run whose failure ends the job, by the job's limit or the queue's", () =>
  withClient({ nodes: 3 }, async ({ cluster, client, run }) => {
    const queue = await run(client.queue('q', { maxAttempts: 3, retry: [10] }));
    const endless = await run(client.queue('endless', { maxAttempts: Infinity }));
    const runs = { plain: [], own: [] };
    queue.work((job) => {
      runs[job.text()].push(`${job.maxAttempts} ${job.isLastAttempt}`);
      throw new Error('down');
    });
    await run([queue.send('plain'), queue.send('own', { attempts: 1 }), endless.send('job')]);
    await cluster.run(2000);
    expect(runs).toEqual({ plain: ['3 false', '3 false', '3 true'], own: ['1 true'] });
    const [job] = await run(endless.receive());
    expect([job.maxAttempts, job.isLastAttempt]).toEqual([Infinity, false]);
  }));

it('leaves out the deliveries that use no attempt', () =>
  withClient({}, async ({ cluster, client, run, finished }) => {
    const queue = await run(client.queue('q', { maxAttempts: 2, retry: [0], deadLetter: 'drop' }));
    await run([queue.send('a'), queue.send('b')]);
    expect(await run(queue.receive({ max: 2, lock: '1s' }))).toHaveLength(2);
    await cluster.run(3000);
    const runs = { a: [], b: [] };
    queue.work((job) => {
      runs[job.text()].push(`${job.attempts} ${job.isLastAttempt}`);
      throw new Error('down');
    });
    await cluster.run(30_000);
    expect(runs).toEqual({ a: ['2 false', '3 true'], b: ['2 false', '3 true'] });
    expect(await finished('q', 'attempts')).toBe(2);
  }));
