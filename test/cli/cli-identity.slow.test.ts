/** Commands that keep running while their addresses, topics and schema ids come to mean something else. */
import { expect, it } from 'vitest';
import { SimCluster } from '../../chaos/cluster/index.ts';
import { ClusterAccess } from '../../src/cli/cluster-access.ts';
import { consume } from '../../src/cli/commands/consume.ts';
import { produce } from '../../src/cli/commands/produce.ts';
import { CliError, EXIT } from '../../src/cli/exit-code.ts';
import { openClient } from '../../src/client/index.ts';
import { loadFormats } from '../../src/schema/records/index.ts';
import { cannedContext } from '../cli/canned-context.ts';
import { cannedStatus } from '../protocols/http/canned-view.ts';
import { record, startRegistry } from '../schema/registry/rig.ts';

// A simulated command cannot wait for an import.
await Promise.all([loadFormats(), import('../../src/cli/commands/record-schemas.ts')]);

let commands = 0;

function open(cluster: SimCluster) {
  const ports = cluster.clientPorts(`cli${(commands += 1)}`);
  return cannedContext({ format: 'table', views: {}, ports, bootstrap: cluster.bootstrap(), timeoutMs: 20_000 });
}

const admin = (cluster: SimCluster) => openClient(cluster.client(`admin${(commands += 1)}`), () => undefined);

async function* linesOf(lines: readonly string[]) {
  for (const line of lines) yield Buffer.from(line);
}

async function create(cluster: SimCluster, lines: readonly string[], options = {}) {
  await cluster.wait(admin(cluster).createTopic('t', { partitions: 1 }));
  await cluster.wait(produce(open(cluster).context, 't', options, linesOf(lines)));
}

async function replace(cluster: SimCluster) {
  cluster.kill(1);
  cluster.machine(1).wipe();
  await cluster.startAll();
}

it('consume --follow moves to a restored cluster and decodes with its schemas, and other commands stay', async () => {
  const { cluster, register } = await startRegistry();
  const [following, staying] = [open(cluster), open(cluster)];
  const fill = async (field: string) => {
    expect(await register('s', record('R', field))).toMatchObject({ id: 1 });
    await create(cluster, [`{"${field}":1}`], { valueSchema: 's' });
  };
  await fill('old');
  await cluster.wait(staying.context.access.topicNames());
  const done = consume(following.context, 't', { follow: true, from: 'beginning', decode: true, max: 2 });
  await cluster.until(() => following.output() !== '', 5000, 'the first record');
  const { clusterId } = cluster.image();
  await replace(cluster);
  await fill('new');
  const restored = [{ key: 'cluster.restored.from', value: clusterId }];
  await cluster.wait(open(cluster).context.access.admin.alterConfigs({ kind: 'broker', node: null }, restored));
  await cluster.wait(done);
  expect(following.output()).toBe('{"old":1}\n{"new":1}\n');
  expect(following.notes[0]).toContain(`continuing with cluster ${cluster.image().clusterId}`);
  await expect(cluster.wait(staying.context.access.topicNames())).rejects.toThrow('is now cluster');
});

it('consume --group reads a recreated topic from its start, also after a rebalance', async () => {
  const cluster = new SimCluster({ seed: 1, nodes: 1, settings: ['group.initial.rebalance.delay.ms=0'] });
  await cluster.startAll();
  await create(cluster, ['a', 'b']);
  const { context, output } = open(cluster);
  const done = consume(context, 't', { follow: true, group: 'g', max: 3 });
  await cluster.run(2000);
  cluster.clientMachine(`cli${commands}`).pause();
  const paused = cluster.clientMachine(`cli${commands}`);
  await cluster.wait(admin(cluster).deleteTopic('t'));
  await create(cluster, ['c', 'd', 'e']);
  // Its session expires.
  await cluster.run(15_000);
  paused.resume();
  await cluster.wait(done);
  expect(output()).toBe('c\nd\ne\n');
});

it('a status comes from the first cluster until that is replaced at its addresses on loopback', async () => {
  const cluster = new SimCluster({ seed: 1, nodes: 1 });
  const statusOf = (clusterId: string, addresses: readonly string[]) => ({
    ...cannedStatus,
    clusterId,
    node: 1,
    controller: 1,
    brokers: addresses.map((admin, at) => ({ ...cannedStatus.brokers[0], node: at + 1, admin, fenced: false })),
  });
  const own = ['localhost:1', 'localhost:2'];
  const served = { 'localhost:1': statusOf('own', own), 'localhost:2': statusOf('own', own) };
  const ask = async (address: string) => served[address] ?? Promise.reject(new CliError(EXIT.unreachable, 'refused'));
  const ports = cluster.clientPorts();
  const access = new ClusterAccess({ ports, bootstrap: [], adminAddresses: own, ask, timeoutMs: 1000 });
  const [notes, found] = [[], []];
  access.allowMoves((line) => notes.push(line));
  access.expectCluster('stopped', (id) => found.push(id));
  const shown = async () => (await cluster.wait(access.status())).clusterId;
  expect(await shown()).toBe('own');
  served['localhost:1'] = statusOf('other', ['x:1']);
  expect(await shown()).toBe('own');
  await cluster.run(2000);
  delete served['localhost:2'];
  await expect(shown()).rejects.toThrow();
  served['localhost:1'] = statusOf('restored', own);
  expect([await shown(), notes.length, found]).toEqual(['restored', 1, ['own']]);
});
