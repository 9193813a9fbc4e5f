/** What `flotilla doctor` finds by comparing two readings of the queues. */
import { expect, it } from 'vitest';
import { startCluster } from '../../chaos/testing.ts';
import { checkQueues } from '../../src/operations/index.ts';

it('finds old messages without a consumer, growing dead letters and blocked forwarding', async () => {
  const cluster = await startCluster({ nodes: 1, clock: 'virtual' });
  const [client, kafka] = [cluster.connect(), cluster.client()];
  const run = (promise) => cluster.until(promise);
  const context = { access: { kafka }, attempt: (request) => request, note: () => undefined };
  const check = async (meanwhile = async () => undefined) => {
    const [findings] = await run(
      Promise.all([checkQueues(context, { stuckAfter: 5, observe: 2 }), kafka.sleep(500).then(meanwhile)]),
    );
    return findings.map(({ message }) => message.replace(/\d+ s old|last \d+ s/, 'AGE'));
  };
  expect(await check()).toEqual([]);
  const jobs = await run(client.queue('jobs'));
  await run(client.queue('jobs.dlq', { maxLength: 2 }));
  await run(Promise.all([...'abcde'].map((value) => jobs.send(value))));
  expect(await check()).toEqual(['2 queues, none stuck']);
  await cluster.pass(6000);
  expect(await check()).toEqual(['jobs: 5 ready messages and no consumer; the oldest message is AGE']);
  const reject = async () => (await jobs.receive())[0].reject();
  await run(reject());
  await cluster.pass(500);
  expect(await check(reject)).toEqual(['jobs.dlq: 2 dead letters, 1 more than 2 s ago']);
  await run(reject());
  jobs.work(() => undefined);
  await cluster.pass(500);
  expect(await check()).toEqual([
    'jobs.dlq: 2 dead letters arrived in the AGE',
    'jobs: forwarding is blocked: none of 1 message reached its target in 2 s',
  ]);
});

it("advises no redrive for the dead letters of a topic's consumer", async () => {
  const cluster = await startCluster({ nodes: 1, clock: 'virtual' });
  const [client, kafka] = [cluster.connect(), cluster.client()];
  const context = { access: { kafka }, attempt: (request) => request, note: () => undefined };
  await cluster.until(client.produce('orders', 'bad'));
  const fail = () => Promise.reject(new Error('bad'));
  await cluster.until(
    client.consume('orders', fail, { group: 'billing', from: 'earliest', maxAttempts: 1, onError: () => undefined }),
  );
  const jobs = await cluster.until(client.queue('jobs'));
  await cluster.until(jobs.send('bad'));
  await cluster.until((await cluster.until(jobs.receive()))[0].reject());
  await cluster.pass(5000);
  const findings = await cluster.until(checkQueues(context, { stuckAfter: 60, observe: 1 }));
  expect(findings.map(({ fix }) => String(fix)).sort()).toEqual([
    expect.stringContaining('dlq redrive jobs.dlq'),
    expect.stringMatching(/orders.billing.dlq.*with a worker on this queue$/),
  ]);
});
