/** The busiest clients and the waits for the scheduler and a core, in metrics, the HTTP API and `doctor`. */
import { expect, it } from 'vitest';
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { prometheusText } from '../../../src/platform/metrics/index.ts';
import { loadMetrics } from '../../../src/protocols/http/load-metrics.ts';
import { checkNode } from '../../../src/protocols/http/inspection/node-checks.ts';
import { AdminClient } from '../../../src/client/index.ts';
import { Scheduler } from '../../../storage/index.ts';
import { acl, passwordOf, SaslCluster } from '../../security/sasl-cluster.ts';
import { serveApi } from '../../rigs/http-api-rig.ts';

async function start(settings: string[] = []) {
  const cluster = new SimCluster({ seed: 1, nodes: 1, settings });
  await cluster.startAll();
  const { node } = cluster.node(1);
  const scheduler = Scheduler.of(node.options.ports.clock);
  // Each request then counts as several milliseconds.
  scheduler.checksPerSlice = 1;
  let machines = 0;
  const send = async (clientId: string, requests: number) => {
    const client = cluster.client(`client${machines++}`, { clientId });
    for (let sent = 0; sent < requests; sent++)
      await cluster.wait(new AdminClient(client).describeConfigs({ kind: 'broker', node: null }));
    return client;
  };
  const untilSample = () => {
    const before = JSON.stringify(node.load.lastMinute());
    return cluster.until(() => JSON.stringify(node.load.lastMinute()) !== before, 10_000, 'the next sample');
  };
  const measured = { disk: { failure: '' }, eventLoopLagMs: 0, descriptorLimit: 1e6 };
  const cpuCheck = () => checkNode(node, measured).find(({ check }) => check === 'cpu');
  return { cluster, node, scheduler, send, untilSample, cpuCheck, scrape: () => prometheusText(loadMetrics(node)) };
}

it("sums a client's connections, also closed ones, and forgets it when it is quiet", async () => {
  const { cluster, node, send, untilSample, scrape } = await start();
  (await send('bulk', 30)).close();
  await send('bulk', 30);
  await send('steady', 40);
  await untilSample();
  const [{ live }] = (await serveApi(cluster).ok('GET /cluster')).nodes;
  expect(live.load.clients).toMatchObject([{ protocol: 'kafka', clientName: 'bulk' }, { clientName: 'steady' }]);
  expect(live.load.coreWaitPercent).toBeNull();
  expect(scrape()).toMatch(/^flotilla_client_loop_ratio\{protocol="kafka",user="\w*",client="bulk"\} 0\.\d+$/m);
  expect(scrape()).toMatch(/^flotilla_turn_duration_seconds_count [1-9]/m);
  expect(scrape()).not.toContain('core_wait');
  await untilSample();
  expect(node.load.latest().clients).toEqual([]);
});

it('limits the number of series and the length of names, and keeps names as text', async () => {
  const { node, send, untilSample, scrape } = await start();
  for (let index = 0; index < 12; index++) await send(`client ${index}`, 10);
  for (const suffix of ['a', 'b']) await send(`"\\\n\u001b\u202e${'x'.repeat(100)}${suffix}`, 20);
  await untilSample();
  expect(node.load.latest().clients).toHaveLength(10);
  expect(scrape().match(/^flotilla_client_loop_ratio.*xx.*$/gm)).toEqual([
    expect.stringContaining(`client="\\"\\\\\ufffd\ufffd\ufffd${'x'.repeat(59)}"}`),
  ]);
});

it('names no client while the API, and so the list of connections, is off', async () => {
  const { node, send, untilSample, scrape } = await start(['admin.api=off']);
  await send('bulk', 30);
  await untilSample();
  expect(node.load.latest().clients).toEqual([]);
  expect(scrape()).not.toContain('bulk');
});

it('shows the load only to a user who may list connections', async () => {
  const cluster = await SaslCluster.start([], 1);
  const { send } = serveApi(cluster, { headers: { authorization: `Basic ${btoa(`alice:${passwordOf('alice')}`)}` } });
  for (const [acls, status] of [
    [[acl('describe', 'topic', 't')], 403],
    [[acl('describe', 'cluster')], 200],
  ]) {
    await cluster.setAcls(acls);
    for (const path of ['/connections', '/cluster']) expect((await send(`GET ${path}`)).status, path).toBe(status);
  }
});

it('tells in doctor whether clients are busy, cores are lacking, or a quota throttles the node', async () => {
  const { cluster, node, scheduler, send, untilSample, cpuCheck } = await start();
  await cluster.run(40_000);
  expect(cpuCheck()).toMatchObject({ severity: 'ok', message: expect.stringContaining('for a core unknown') });

  await send('bulk', 30);
  for (let waits = 0; waits < 1000; waits++) scheduler.stats.groups.clients.waits.record(200);
  await untilSample();
  expect(cpuCheck()).toMatchObject({
    severity: 'warning',
    message: expect.stringMatching(/ms on average for the scheduler .*busiest: kafka client "bulk"/),
  });

  const { host, clock } = node.options.ports;
  host.coreWaitSeconds = () => (0.4 * clock.now()) / 1000;
  await cluster.run(70_000);
  expect(cpuCheck()).toMatchObject({
    message: 'the node waited for a core for 40% of the last 60 s',
    fix: expect.stringContaining('add cores'),
  });
  host.throttledSeconds = host.coreWaitSeconds;
  await cluster.run(70_000);
  expect(cpuCheck().fix).toContain('CPU limit');
});
