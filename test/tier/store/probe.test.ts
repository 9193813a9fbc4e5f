/** Turning tiering on with a store that some node cannot use, and what a node reports later. */
import { expect, it } from 'vitest';
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { AdminClient } from '../../../src/client/index.ts';
import { serveApi } from '../../rigs/http-api-rig.ts';

const at = (location: string): string[] => [`remote.storage.location=${location}`];
const BUCKET = 's3://sim/tier';
const TIERED = { 'remote.storage.enable': 'true' };

async function started(cluster: SimCluster) {
  await cluster.startAll();
  // The timeout of the shipped client, within which the error must arrive.
  const admin = new AdminClient(cluster.client('admin', { requestTimeoutMs: 5000 }));
  return {
    cluster,
    create: (name: string, configs: Record<string, string> = TIERED) =>
      cluster.wait(admin.createTopic({ name, partitions: 1, replicationFactor: null, configs }), 4500),
    enable: (name: string) =>
      cluster.wait(
        admin.alterConfigs({ kind: 'topic', name }, [{ key: 'remote.storage.enable', value: 'true' }]),
        4500,
      ),
    problems: (node: number) =>
      (cluster.node(node)?.node.tier.status().problems ?? []).filter(({ kind }) => kind === 'store-unavailable'),
    restart: async (node: number, settings: readonly string[]) => {
      cluster.kill(node);
      cluster.configure(node, settings);
      cluster.startDead();
      await cluster.untilReady();
    },
  };
}

const clusterOf = (nodes: number, settings = at(BUCKET)) => started(new SimCluster({ seed: 'probe', nodes, settings }));

it('names the missing setting on every path', async () => {
  const { cluster, create, enable } = await clusterOf(1, []);
  const message = expect.stringContaining('node 1 has no store: set remote.storage.location');
  await create('plain', {});
  await expect(create('tiered')).rejects.toMatchObject({ message });
  await expect(enable('plain')).rejects.toMatchObject({ message });
  const { send } = serveApi(cluster);
  const refused = { status: 400, error: message };
  expect(await send('POST /topics', { name: 'tiered', configs: TIERED })).toMatchObject(refused);
  expect(await send('PATCH /topics/plain/configs', TIERED)).toMatchObject(refused);
});

it('refuses while any node cannot use the store, and says which and why', async () => {
  const { cluster, create, restart } = await clusterOf(2);
  const store = cluster.store();
  for (const [node, condition, cause] of [
    [1, 'absent', 'no such bucket'],
    [2, 'denied', 'access denied'],
    [1, 'read-only', 'cannot write .* access denied'],
    [2, 'down', 'connection failed'],
    [1, 'hung', 'no response'],
    [2, 'hung', 'no response'],
  ] as const) {
    store.conditions.set(cluster.host(node), condition);
    await expect(create('tiered')).rejects.toThrow(new RegExp(`node ${node} cannot use the store: .*${cause}`));
    store.heal();
  }
  await restart(2, at('s3://sim/other'));
  await expect(create('tiered')).rejects.toThrow("is not this cluster's store");
  expect(cluster.image()?.tiers.storeId).toBeNull();
  await restart(2, []);
  await create('tiered');
  expect(store.keys('markers/')).toContain(`markers/${cluster.image()?.tiers.storeId}`);
  expect(store.keys('tmp/')).toEqual([]);
});

it('refuses while another node has no store', async () => {
  const cluster = new SimCluster({ seed: 'probe', nodes: 2 });
  const { create, restart } = await started(cluster);
  await restart(1, at(BUCKET));
  await expect(create('tiered')).rejects.toThrow('node 2 has no store');
});

it('never adopts another location while a tier has objects, and reports it until it is corrected', async () => {
  const { cluster, create, enable, problems, restart } = await clusterOf(1);
  await create('tiered');
  await restart(1, at('s3://sim/other'));
  await expect(create('second')).rejects.toThrow("s3://sim/other is not this cluster's store");
  await enable('tiered');
  await cluster.run(11_000);
  expect(problems(1)).toMatchObject([{ next: expect.stringContaining('remote.storage.location') }]);
  expect(cluster.store().keys()).toEqual([]);
  await restart(1, []);
  await cluster.run(11_000);
  expect(problems(1)).toEqual([]);
});

it('puts back a new marker that the bucket has lost, but not an old one', async () => {
  const { cluster, create, problems } = await clusterOf(1);
  const store = cluster.store();
  await create('tiered');
  const markers = store.keys('markers/');
  store.forget(60_000);
  await cluster.run(6000);
  cluster.machine(1).clock.advance(300_000);
  await cluster.run(11_000);
  expect(store.keys('markers/')).toEqual(markers);
  store.objects.clear();
  cluster.machine(1).clock.advance(300_000);
  await cluster.run(11_000);
  expect(problems(1)).toHaveLength(1);
  expect(store.keys()).toEqual([]);
});

it('lets a second cluster use the same location', async () => {
  const first = await clusterOf(1);
  await first.create('tiered');
  const second = await started(first.cluster.neighbor('second', { nodes: 1, settings: at(BUCKET) }));
  await second.create('tiered');
  const ids = [first, second].map(({ cluster }) => `markers/${cluster.image()?.tiers.storeId}`);
  expect(first.cluster.store().keys('markers/')).toEqual(ids.sort());
});
