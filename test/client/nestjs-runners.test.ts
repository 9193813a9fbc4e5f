/** The workers of a NestJS application, on the simulator's clock. */
import { expect, it } from 'vitest';
import { CLOCK, clockOf } from '../../src/client/api/clock-of.ts';
import { ManagedRunner, ManagedWorker } from '../../src/client/nestjs/managed-runners.ts';
import { withClient } from '../rigs/job-rig.ts';

it.each(['ends', 'is stopped'])('replaces a dead worker at once, within the concurrency, until its job %s', (ending) =>
  withClient({}, async ({ cluster, client, run }) => {
    const mail = await run(client.queue('mail'));
    const [errors, running] = [[], new Map()];
    const onError = (error) => void errors.push(error);
    const worker = new ManagedWorker({ onError, declare: () => client.queue('mail') }, true);
    const handle = (job) =>
      new Promise((resolve) => {
        running.set(job.text(), resolve);
        job.signal.addEventListener('abort', () => job.signal.reason.kind === 'shutdown' && resolve(null));
      });
    worker.prepare((handler) => mail.work(handler, { concurrency: 2, lock: '1h', onError }), handle);
    worker.release();
    await run(mail.send('old'));
    await cluster.run(1000);
    await run(client.deleteQueue('mail'));
    await cluster.run(60_000);
    expect(errors.filter(({ message }) => message.startsWith('the queue was deleted'))).toHaveLength(1);
    await run(['a', 'b'].map((value) => mail.send(value)));
    await cluster.run(3000);
    expect([...running.keys()]).toEqual(['old', 'a']);
    if (ending === 'ends') {
      running.get('old')(null);
      await cluster.run(5000);
      expect([...running.keys()]).toEqual(['old', 'a', 'b']);
    }
    const dying = Reflect.get(worker, 'runners').map(({ ended }) => ended);
    await run([worker.shutDown({ timeout: 100 }), worker.done, ...dying]);
  }),
);

it('pauses longer while its workers die early, and briefly again after one has lasted', () =>
  withClient({}, async ({ cluster, client }) => {
    const clock = clockOf(client);
    const [lifetimes, pauses] = [[0, 0, 0, 29_000, 31_000, 0], []];
    let diedAt = null;
    const start = () => {
      if (diedAt !== null) pauses.push(Math.round((clock.now() - diedAt) / 1000));
      const lifetime = lifetimes.shift();
      const done = new Promise((_resolve, reject) => {
        if (lifetime === undefined) return;
        clock.setTimer(lifetime, () => ((diedAt = clock.now()), reject(new Error('denied'))));
      });
      return { [CLOCK]: clock, done };
    };
    new ManagedRunner({ onError: () => undefined, declare: () => client.queue('mail') }).supervise(start(), start);
    await cluster.run(150_000);
    expect(pauses).toEqual([1, 2, 4, 8, 1, 2]);
  }));
