/** What the console asks the HTTP API about jobs: run times, outcomes, a redrive by error and sorted queues. */
import { expect, it } from 'vitest';
import { serveApi } from '../../../rigs/http-api-rig.ts';
import { withClient } from '../../../rigs/job-rig.ts';

it('keeps run times and causes of forwarding in the log', () =>
  withClient({}, async ({ cluster, client, run }) => {
    const queue = await run(client.queue('q', { history: '1h' }));
    await run(['slow', 'quick', 'bad'].map((value) => queue.send(value)));
    const [slow] = await run(queue.receive());
    await cluster.run(2000);
    const [[quick, bad]] = await run([queue.receive({ max: 2 }), slow.renew()]);
    await cluster.run(1000);
    await run([slow.ack(), quick.ack(), bad.reject()]);
    await cluster.run(2000);
    const history = async () =>
      (await run(queue.history())).map(
        ({ cause, forwardCause, runMs }) => `${cause} ${forwardCause} ${runMs && Math.round(runMs / 1000)}`,
      );
    const expected = ['forwarded rejected null', 'acked null 1', 'acked null 3'];
    expect(await history()).toEqual(expected);
    cluster.kill(1);
    cluster.machine(1).damageStore('/data/queue-index');
    await cluster.startAll();
    expect(await history()).toEqual(expected);
  }));

it('redrives one group of errors from a shared dead-letter queue, and sorts queues across pages', () =>
  withClient({}, async ({ cluster, client, run }) => {
    const { ok } = serveApi(cluster);
    for (const name of ['a', 'z']) {
      const queue = await run(client.queue(name, { deadLetterTopic: 'dead' }));
      for (const error of [new Error('no user 1'), new Error('no user 22'), new Error('no user 404'), undefined]) {
        await run(queue.send(1));
        await run((await run(queue.receive()))[0].reject({ error }));
      }
    }
    await cluster.run(2000);
    const { groups } = await ok('GET /queues/z/failures');
    const redriven: number[] = [];
    for (const { name, message, deadLetterQueues } of groups)
      redriven.push(
        (await ok(`POST /queues/${deadLetterQueues[0]}/redrive`, { origin: 'z', error: { name, message } })).redriven,
      );
    expect(redriven).toEqual([2, 1, 1]);
    await cluster.run(2000);
    const names = async (query: string) => (await ok(`GET /queues?${query}`)).queues.map(({ topic }) => topic);
    expect(await names('sort=ready&limit=2')).toEqual(['dead', 'z']);
    expect(await names('sort=oldest&offset=1')).toEqual(['z', 'a']);
  }));
