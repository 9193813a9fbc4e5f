import { expect, it } from 'vitest';
import { removeTreeAtRest } from '../../../chaos/sim/index.ts';
import { planText } from '../../../src/cli/commands/rescue-text.ts';
import { mayLoseRecords } from '../../../src/cluster/metadata/index.ts';
import { reportDirectories, rescueCluster, salvageMachine } from '../../../src/node/index.ts';
import { Disaster, MODES } from './rescue-rig.ts';

/** Node 1 has missed a record, a new topic and a deletion. */
async function withStaleNode(options = {}) {
  const disaster = await Disaster.ofThree(options);
  await disaster.create('erased', [1, 2, 3]);
  await disaster.send('erased', 'erased');
  await disaster.cluster.run(300);
  disaster.cluster.kill(1);
  await disaster.sendToBoth('late');
  await disaster.create('invoices', [2, 3]);
  await disaster.send('invoices', 'invoice');
  await disaster.cluster.wait(disaster.admin().deleteTopic('erased'));
  await disaster.stop();
  return disaster;
}

async function expectNothingLost(disaster) {
  await disaster.expectHealthy();
  await disaster.sendToBoth('new');
  for (const topic of Object.keys(MODES)) expect(await disaster.values(topic)).toEqual(['early', 'late', 'new']);
  expect(await disaster.values('invoices')).toEqual(['invoice']);
  expect(disaster.cluster.image().topicsByName.has('erased')).toBe(false);
  expect(disaster.cluster.image().voters).toHaveLength(3);
}

const named = ({ partitions }) => partitions.filter(mayLoseRecords).map(({ topic }) => topic);

it('continues with the damaged nodes, which are newer than the one that starts', async () => {
  const disaster = await withStaleNode();
  disaster.damage(2, 3);
  const before = [1, 2, 3].map((node) => disaster.files(node));
  const plan = await disaster.rescue([1, 2, 3], { apply: false });
  expect([1, 2, 3].map((node) => disaster.files(node))).toEqual(before);
  expect(plan).toMatchObject({
    metadata: { node: 2, isForced: true },
    lostNodes: [],
    setAside: [{ node: 1, topic: 'erased' }],
    nodesNeededForWrites: 0,
  });
  const applied = await disaster.rescue([1, 2, 3]);
  expect(await disaster.rescue([1, 2, 3])).toEqual(applied);

  await disaster.cluster.wait(disaster.cluster.start(1));
  await disaster.cluster.run(3000);
  expect(disaster.reasons(1)).toContain(
    'the rescue waits for node 2, which has the newest metadata: start it, with the same plan applied',
  );
  await disaster.start(2);
  await disaster.cluster.run(40_000);
  expect(disaster.reasons(1).join()).toContain('the rescue waits for node 3 to start');
  expect(disaster.cluster.record('orders', 0).leader).toBeNull();
  await disaster.start(3);
  await expectNothingLost(disaster);
  expect(disaster.quarantined(1)).toContain('<erased>');
  expect(disaster.quarantined(2)).toContain('<invoice>');
  expect(disaster.cluster.node(1).store.identity.rescue).toBeUndefined();
  const events = disaster.cluster.image().events.filter(({ kind }) => kind.startsWith('rescue'));
  expect(events.map(({ kind }) => kind)).toEqual(['rescue-started', 'rescue-finished']);
});

it.each([
  ['the lost ids', [1, 3]],
  ['new ids', [4, 5]],
])('empty nodes with %s take the place of the lost ones', async (_ids, empty) => {
  const disaster = await Disaster.ofThree({ nodes: 5 });
  for (const [name, configs] of Object.entries(MODES)) await disaster.create(`gone-${name}`, [3], configs);
  await disaster.stop();
  disaster.lose(1, 3);
  const plan = await disaster.rescue([2]);
  expect(plan).toMatchObject({ lostNodes: [1, 3], nodesNeededForWrites: 1 });
  expect(plan.partitions.map(({ topic, best }) => [topic, best]).sort()).toEqual([
    ['gone-ledger', null],
    ['gone-orders', null],
    ['ledger', 2],
    ['orders', 2],
  ]);
  await disaster.start(2);
  await disaster.cluster.run(1000);
  expect(disaster.reasons()).toContain('the rescue waits for an empty node in place of each of nodes 1 and 3');
  await disaster.start(...empty);
  await disaster.expectHealthy();
  for (const topic of Object.keys(MODES)) {
    for (const name of [topic, `gone-${topic}`]) await disaster.send(name, 'new');
    expect(await disaster.values(topic)).toEqual(['early', 'new']);
    expect(await disaster.values(`gone-${topic}`)).toEqual(['new']);
  }
  const { brokers, voters } = disaster.cluster.image();
  expect(new Set(brokers.keys())).toEqual(new Set([2, ...empty]));
  expect(new Set(voters.map(({ node }) => node))).toEqual(new Set([2, ...empty]));
});

it('forces no quorum on an undamaged majority, and still brings back what only the damaged node has', async () => {
  const disaster = await Disaster.ofThree();
  for (const [name, configs] of Object.entries(MODES)) {
    await disaster.create(`only-${name}`, [3], configs);
    await disaster.send(`only-${name}`, 'only');
  }
  await disaster.stop();
  disaster.damage(3);
  const plan = await disaster.rescue([1, 2, 3]);
  expect(plan.metadata.isForced).toBe(false);
  expect(named(plan).sort()).toEqual(['only-ledger', 'only-orders']);
  await disaster.start(1, 2, 3);
  await disaster.expectHealthy();
  expect(disaster.cluster.image().term).toBeLessThan(1000);
  for (const topic of Object.keys(MODES)) expect(await disaster.values(`only-${topic}`)).toEqual(['only']);
});

it('fills holes from the other copies, and gives up only what none has', async () => {
  const disaster = await Disaster.ofThree();
  await disaster.sendToBoth('one1', 'one2', 'one3', 'all', 'last');
  await disaster.stop();
  for (const node of [1, 2, 3]) {
    removeTreeAtRest(disaster.cluster.machine(node).disk, '/data/journal');
    for (const topic of Object.keys(MODES))
      for (const text of [`<one${node}>`, '<all>']) disaster.flip(node, topic, text);
  }
  disaster.damage(1, 2, 3);
  const plan = await disaster.rescue([1, 2, 3]);
  expect(plan.partitions.map(({ damaged }) => damaged.length > 0)).toEqual([true, true]);
  await disaster.start(1, 2, 3);
  await disaster.expectHealthy();
  for (const topic of Object.keys(MODES))
    expect(await disaster.values(topic)).toEqual(['early', 'one1', 'one2', 'one3', 'last']);
  expect(disaster.cluster.image().rescue.partitions).toMatchObject(plan.partitions.map(({ damaged }) => ({ damaged })));
});

it('makes one plan from reports, and refuses it for a directory that has changed', async () => {
  const disaster = await withStaleNode();
  disaster.damage(2);
  const ports = disaster.cluster.clientPorts();
  const plan = async () => {
    const reports = [];
    for (const node of [1, 2]) reports.push(await disaster.offline([node], reportDirectories));
    expect(JSON.stringify(reports)).not.toMatch(/<early>|<late>/);
    return disaster.cluster.wait(
      rescueCluster([], { apply: false, reports: JSON.parse(JSON.stringify(reports)), ports }),
    );
  };
  await disaster.cluster.wait(disaster.cluster.start(3));
  expect((await plan()).message).toContain('node 3 accepts connections');
  disaster.cluster.kill(3);
  const outdated = (await plan()).plan;
  expect((await disaster.rescue([3], { plan: outdated })).message).toBe('node 3 is not a survivor of this plan');
  await disaster.start(1, 3);
  await disaster.stop();
  disaster.lose(3);
  expect((await disaster.rescue([1], { plan: outdated })).message).toBe(
    '/data has changed since its report was written',
  );
  const current = (await plan()).plan;
  for (const node of [1, 2]) expect(await disaster.rescue([node], { plan: current })).toEqual(current);
  await disaster.start(1, 2, 3);
  await expectNothingLost(disaster);
});

it('completes the newest metadata from an older copy, which must be on the same machine', async () => {
  const disaster = await withStaleNode();
  disaster.lose(3);
  removeTreeAtRest(disaster.cluster.machine(2).disk, '/data/journal');
  disaster.flip(2, '@metadata', 'ledger');
  const reports = [await disaster.offline([1], reportDirectories)];
  expect((await disaster.rescue([2], { apply: false, reports })).next).toContain('--metadata-from 1=COPY');
  expect(await disaster.rescue([1, 2])).toMatchObject({ metadata: { node: 2, missing: [] }, recreated: [] });
  await disaster.start(1, 2, 3);
  await expectNothingLost(disaster);
});

it.each(['one record', 'all'])('recreates a topic when %s of the metadata is lost', async (lost) => {
  const disaster = new Disaster({ nodes: 1 });
  await disaster.start(1);
  await disaster.create('orders', [1]);
  await disaster.send('orders', 'early');
  await disaster.stop();
  const { disk } = disaster.cluster.machine(1);
  removeTreeAtRest(disk, '/data/journal');
  if (lost === 'all') removeTreeAtRest(disk, '/data/logs/@metadata');
  else disaster.flip(1, '@metadata', 'orders');
  expect((await disaster.rescue([1])).recreated).toMatchObject([{ topic: 'orders', replicas: [1] }]);
  await disaster.start(1);
  await disaster.expectHealthy();
  expect(await disaster.values('orders')).toEqual(['early']);
});

async function salvage(disaster, node, request = {}) {
  const { cluster } = disaster;
  await disaster.offline([node], async ([{ ports }]) => {
    await ports.disk.rename('/data', '/old');
    const config = { ...cluster.config(node), dataDirectory: '/old' };
    await salvageMachine(config, ports, { to: '/data', newQuorum: false, metadataFrom: [], ...request });
  });
}

async function recoveredOnStaleNode() {
  const disaster = await withStaleNode();
  disaster.damage(2, 3);
  await disaster.rescue([1]);
  return disaster;
}

it('a salvaged node refuses a quorum that was forced behind its metadata, and the rescue that it names keeps all', async () => {
  const disaster = await recoveredOnStaleNode();
  const { cluster } = disaster;
  await disaster.start(1);
  await salvage(disaster, 2);
  const { ended } = await cluster.wait(cluster.start(2));
  expect((await cluster.wait(ended)).next).toContain('flotilla cluster rescue --metadata-of 2');
  await disaster.stop();
  expect((await disaster.rescue([1, 2, 3])).next).toContain('--metadata-of 2');
  expect((await disaster.rescue([1, 2, 3], { metadataOf: 2 })).metadata).toMatchObject({ node: 2, isForced: true });
  await disaster.start(1, 2, 3);
  await expectNothingLost(disaster);
});

it('a recovery that was never started does not make its node the newest', async () => {
  const disaster = await recoveredOnStaleNode();
  await disaster.rescue([1, 2, 3]);
  await disaster.start(1, 2, 3);
  await expectNothingLost(disaster);
});

it('a salvaged node that accepts the loss of its metadata quarantines the logs that are unknown', async () => {
  const disaster = await recoveredOnStaleNode();
  await salvage(disaster, 2, { acceptsLoss: true });
  await disaster.start(1, 2);
  await disaster.cluster.run(1000);
  expect(disaster.quarantined(2)).toContain('<invoice>');
});

it('records that were trimmed do not return with a salvaged segment', async () => {
  const disaster = await Disaster.ofThree();
  const { cluster } = disaster;
  await disaster.sendToBoth('kept');
  for (const topic of Object.keys(MODES)) {
    const partition = cluster.replica(cluster.record(topic, 0).leader, topic, 0);
    partition.advanceLogStart(partition.logEnd - 1);
  }
  await disaster.stop();
  disaster.damage(1, 2, 3);
  await disaster.rescue([1, 2, 3]);
  await disaster.start(1, 2, 3);
  await disaster.expectHealthy();
  for (const topic of Object.keys(MODES)) expect(await disaster.values(topic)).toEqual(['kept']);
});

it('a survivor that dies before it is back is given up only by another rescue', async () => {
  const disaster = await withStaleNode();
  disaster.damage(2, 3);
  await disaster.rescue([1, 2, 3]);
  await disaster.start(1, 2);
  await disaster.stop();
  disaster.lose(3);
  expect(await disaster.rescue([1, 2])).toMatchObject({ number: 2, lostNodes: [3] });
  await disaster.start(1, 2, 3);
  await expectNothingLost(disaster);
});

it('the metadata of a salvaged directory still counts when the new voter is lost before its start', async () => {
  const disaster = await withStaleNode();
  disaster.damage(2, 3);
  await disaster.rescue([1, 2, 3]);
  disaster.lose(2);
  expect((await disaster.rescue([1, 3])).metadata.node).toBe(3);
  await disaster.start(1, 2, 3);
  await expectNothingLost(disaster);
});

it.each([[[1, 3]], [[1, 2, 3]]])(
  'accepts a directory that an earlier rescue has replaced, among %j',
  async (survivors) => {
    const disaster = await Disaster.ofThree();
    await disaster.stop();
    const { disk } = disaster.cluster.machine(3);
    disk.writeBack();
    const replaced = disk.snapshot();
    disaster.lose(2, 3);
    await disaster.rescue([1]);
    await disaster.start(1, 2, 3);
    await disaster.sendToBoth('late');
    await disaster.stop();
    disk.restore(replaced);
    await disaster.start(1, 2);
    const { ended } = await disaster.cluster.wait(disaster.cluster.start(3));
    expect((await disaster.cluster.wait(ended)).message).toContain('has since replaced it');
    await disaster.stop();
    const isForced = !survivors.includes(2);
    if (isForced) disaster.lose(2);
    expect((await disaster.rescue(survivors)).metadata).toMatchObject({ isForced });
    await disaster.start(1, 2, 3);
    await disaster.expectHealthy();
    for (const topic of Object.keys(MODES)) expect(await disaster.values(topic)).toEqual(['early', 'late']);
  },
);

it('the voters entry of an unstarted recovery does not fill a hole in the newest metadata', async () => {
  const disaster = await recoveredOnStaleNode();
  disaster.lose(3);
  removeTreeAtRest(disaster.cluster.machine(2).disk, '/data/journal');
  disaster.flip(2, '@metadata', 'ledger');
  expect((await disaster.rescue([1, 2])).metadata).toMatchObject({ node: 2, missing: [] });
  await disaster.start(1, 2, 3);
  await expectNothingLost(disaster);
});

it('a copy that was moved away while its node was down is better than none', async () => {
  const disaster = await Disaster.ofThree();
  const { cluster } = disaster;
  await disaster.create('moved', [3, 2], { 'min.insync.replicas': '1' });
  await disaster.send('moved', 'early');
  await cluster.run(300);
  cluster.kill(2);
  const partitions = [{ topic: 'moved', partition: 0, replicas: [3] }];
  const command = { kind: 'reassign-partitions', partitions, allowReplicationFactorChange: true };
  await cluster.run(3000);
  await cluster.wait(cluster.node(1).node.commands().submit(command, 5000));
  await cluster.until(() => cluster.record('moved', 0).replicas.length === 1, 20_000, 'the move');
  await disaster.stop();
  disaster.lose(3);
  expect((await disaster.rescue([1, 2])).partitions).toMatchObject([{ topic: 'moved', best: 2, mayLoseTail: true }]);
  await disaster.start(1, 2, 3);
  await disaster.expectHealthy();
  expect(await disaster.values('moved')).toEqual(['early']);
});

it('refuses a volume without room for the salvage, and changes nothing', async () => {
  const disaster = await withStaleNode();
  disaster.damage(2, 3);
  const { disk } = disaster.cluster.machine(3);
  disk.capacityBytes = disk.usedBytes() + (1 << 20);
  const before = [1, 2, 3].map((node) => disaster.files(node));
  expect((await disaster.rescue([1, 2, 3])).message).toMatch(/^the rescue needs \d+ bytes on the volume of \/data/);
  expect([1, 2, 3].map((node) => disaster.files(node))).toEqual(before);
});

it('a plan does not read the checkpointed records of a directory that starts', async () => {
  const disaster = await Disaster.ofThree();
  const { cluster } = disaster;
  await disaster.send('orders', ...Array.from({ length: 10 }, () => 'x'.repeat(50_000)));
  await cluster.wait(cluster.node(1).store.checkpoint());
  await disaster.send('orders', 'late');
  await disaster.stop();
  let readBytes = 0;
  await disaster.offline([1], (sources) => {
    const { disk } = sources[0].ports;
    const open = disk.open.bind(disk);
    disk.open = async (path, mode) => {
      const file = await open(path, mode);
      const read = file.read.bind(file);
      if (/orders.*\.log$/.test(path)) file.read = (target, at) => ((readBytes += target.length), read(target, at));
      return file;
    };
    return reportDirectories(sources);
  });
  expect(readBytes).toBeGreaterThan(0);
  expect(readBytes).toBeLessThan(200_000);
});

it('a new machine takes over with all its workers, and the plan and the status count machines', async () => {
  // Machine N has the workers N and N + 4.
  const disaster = new Disaster({ nodes: 8, workers: 2, voters: 3 });
  const { cluster } = disaster;
  await disaster.start(1, 2, 3, 5, 6, 7);
  await disaster.create('first', [1, 2, 3]);
  await disaster.create('second', [5, 6, 7]);
  await disaster.stop();
  disaster.lose(1, 5, 3, 7);
  const plan = await disaster.rescue([2, 6]);
  const text = planText({ plan, applied: true }, { planFile: undefined, upCommand: null });
  expect(text).toContain('Start node 2 with');
  expect(text).toContain('in place of each of nodes 1 and 3, with as many workers');
  expect(text).toContain('Warning: this plan counts nodes 1 and 3 as lost');
  await disaster.start(2, 6);
  await cluster.run(2000);
  expect(disaster.reasons()).toContain('the rescue waits for an empty node in place of each of nodes 1 and 3');
  await disaster.start(4);
  await cluster.run(5000);
  await disaster.start(8);
  await cluster.run(2000);
  expect(['first', 'second'].map((topic) => cluster.record(topic, 0).replicas[0])).toEqual([4, 8]);
});

it('a new machine with fewer workers takes over after a wait', async () => {
  const disaster = new Disaster({ nodes: 6, workers: 2, voters: 2 });
  await disaster.start(1, 2, 4, 5);
  await disaster.create('orders', [4, 5]);
  await disaster.stop();
  disaster.lose(1, 4);
  await disaster.rescue([2, 5]);
  await disaster.start(2, 5, 3);
  await disaster.cluster.run(32_000);
  expect(disaster.cluster.record('orders', 0).replicas).toEqual([3, 5]);
});
