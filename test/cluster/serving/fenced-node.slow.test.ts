/** A node that cannot store metadata keeps its Kafka and HTTP ports open. Queue clients must not wait there for ever. */
import { expect, it } from 'vitest';
import { startCluster } from '../../../chaos/testing.ts';
import { openClient, parseAddress, receiveMessages } from '../../../src/client/index.ts';
import { API_TABLE } from '../../../src/kafka-wire/index.ts';
import { serveApi } from '../../rigs/http-api-rig.ts';

it('workers, transactional senders and HTTP consumers leave a fenced node', async () => {
  const cluster = await startCluster({ clock: 'virtual' });
  const { simulation } = cluster;
  await cluster.createTopic('jobs', 1, { 'queue.mode': 'queue' });
  const full = cluster.leader('jobs', 0);
  const bootstrap = [full, (full % 3) + 1].map((node) => parseAddress(`node${node}:9092`));
  const kafka = simulation.client('app', { bootstrap });
  const client = openClient(kafka, () => {});
  const handled = [];
  (await cluster.until(client.queue('jobs'))).work((message) => void handled.push(message.text()));
  const sender = client.transactions('shop', { check: () => 'commit', checkAfter: 100 });
  await cluster.until(sender.send('jobs', 'before', () => 'commit'));
  await cluster.until(() => handled.length === 1, 2000);

  simulation.machine(full).disk.inject({ operation: 'write', error: 'full', times: Infinity });
  const healthy = simulation.node((full % 3) + 1).node.queues.internal;
  void healthy.declare('metadata-change');
  await cluster.pass(10_000);
  await cluster.until(healthy.publish('jobs', { value: Buffer.from('direct') }));
  await cluster.until(sender.send('jobs', 'checked', () => 'unknown'));
  await cluster.until(() => handled.length === 3, 10_000);
  expect(handled).toEqual(['before', 'direct', 'checked']);

  const received = receiveMessages(kafka, full, { topic: 'jobs' }, { consumerId: 'old', max: 1, waitMs: 0 });
  await expect(cluster.until(received)).rejects.toMatchObject({
    retriable: true,
    message: expect.stringMatching(/fenced/),
  });
  const ask = (api, body) => cluster.until(kafka.on(full, API_TABLE[api].schema, body));
  const purged = await ask('queueControl', { topic: 'jobs', group: '', action: 'purge', configs: [] });
  expect(purged.errorMessage).toMatch(/fenced/);
  expect(JSON.stringify(await ask('queueDescribe', { topic: null, withCounts: true }))).not.toMatch(/fenced/);
  const { send } = serveApi(simulation, { node: full });
  expect(await send('POST /queues/jobs/receive')).toMatchObject({
    status: 503,
    error: expect.stringMatching(/fenced/),
  });
  const settled = await send('POST /queues/jobs/settle', { receipts: ['0-0-1'] });
  expect(settled).toMatchObject({ status: 503, error: expect.stringMatching(/fenced/) });
  simulation.machine(full).disk.faults.clear();
  await cluster.pass(5000);
  expect((await send('POST /queues/jobs/receive')).status).toBe(200);
});
