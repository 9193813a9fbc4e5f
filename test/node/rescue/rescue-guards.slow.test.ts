/** What a rescue must not delete, and the states from which it must still lead out. */
import { expect, it } from 'vitest';
import { removeAtRest, removeTreeAtRest } from '../../../chaos/sim/index.ts';
import { rescueCluster } from '../../../src/node/index.ts';
import { Disaster, MODES } from './rescue-rig.ts';

async function stopped(options = {}) {
  const disaster = await Disaster.ofThree(options);
  await disaster.stop();
  return disaster;
}

it.each(['starts', 'is damaged'])("keeps the operator's own rescue folder in a directory that %s", async (state) => {
  const disaster = await stopped();
  if (state === 'is damaged') disaster.damage(1);
  await disaster.offline([1], async ([{ ports }]) => {
    await ports.disk.makeDirectory('/data/rescue');
    await (await ports.disk.open('/data/rescue/copy.tar', 'exclusive')).close();
  });
  const before = disaster.files(1);
  expect((await disaster.rescue([1])).message).toContain('/data/rescue holds "copy.tar"');
  expect(disaster.files(1)).toEqual(before);
});

it('refuses to salvage a directory whose journal is on another volume', async () => {
  const disaster = await stopped();
  disaster.damage(1);
  const before = disaster.files(1);
  const refusal = await disaster.offline([1], (sources) => {
    sources[0].ports.disk.deviceOf = (path) => Promise.resolve(Number(path === '/data/journal'));
    return rescueCluster(sources, { apply: true });
  });
  expect(refusal.message).toContain('/data/journal is on another volume');
  expect(disaster.files(1)).toEqual(before);
});

it('leaves the work of a rescue that is still running', async () => {
  const disaster = await stopped();
  disaster.damage(1);
  const refusal = await disaster.offline([1], async (sources) => {
    const { disk, keyValues } = sources[0].ports;
    await disk.makeDirectory('/data/rescue/building');
    await keyValues.openKeyValue('/data/rescue/building/meta');
    return rescueCluster(sources, { apply: true });
  });
  expect(refusal.message).toBe('another rescue of /data is running');
});

it('salvages a directory that was damaged after its rescue', async () => {
  const disaster = await stopped();
  disaster.lose(3);
  disaster.damage(2);
  expect((await disaster.rescue([1, 2])).survivors[0].damage).toBeNull();
  disaster.flip(1, '@metadata', 'ledger');
  expect((await disaster.rescue([1, 2])).survivors[0].damage).not.toBeNull();
  await disaster.start(1, 2, 3);
  await disaster.expectHealthy();
  for (const topic of Object.keys(MODES)) expect(await disaster.values(topic)).toEqual(['early']);
});

it('finds the metadata of a salvaged directory that was moved', async () => {
  const disaster = await stopped();
  disaster.damage(1, 2);
  const { metadata } = await disaster.rescue([1, 2]);
  const { plan } = await disaster.offline([3 - metadata.node], async ([source]) => {
    await source.ports.disk.rename('/data', '/moved');
    return rescueCluster([{ ...source, directory: '/moved' }], { apply: false });
  });
  expect(plan.metadata.end).toBe(metadata.end);
});

it('finds the metadata of a directory that was salvaged twice', async () => {
  const disaster = await stopped();
  disaster.damage(1, 2, 3);
  const { metadata } = await disaster.rescue([1, 2, 3]);
  await disaster.rescue([2, 3]);
  expect((await disaster.rescue([3])).metadata).toMatchObject({ end: metadata.end, term: metadata.term });
});

it('refuses a plan for a machine that has since lost the directory of a worker', async () => {
  const disaster = await stopped();
  const plan = await disaster.rescue([1], { apply: false });
  const worker = { ...plan.survivors[0], node: 1001, directory: '/data/workers/1' };
  const refusal = await disaster.rescue([1], { plan: { ...plan, survivors: [...plan.survivors, worker] } });
  expect(refusal.message).toBe('/data/workers/1 has no data, but the plan counts node 1001 as a survivor');
});

it('a lost node that returns after it was replaced quarantines the records that only it has', async () => {
  const disaster = await Disaster.ofThree({ nodes: 5 });
  const { cluster } = disaster;
  await disaster.create('single', [3]);
  await disaster.send('single', 'only');
  await disaster.stop();
  await disaster.rescue([1]);
  await disaster.start(1, 4, 5);
  await disaster.expectHealthy();
  await disaster.start(3);
  await cluster.run(2000);
  expect(disaster.quarantined(3)).toContain('<only>');
});

it('a lost node that returns after its partition has started empty quarantines its records', async () => {
  const disaster = await Disaster.ofThree({ nodes: 4 });
  const { cluster } = disaster;
  await disaster.create('single', [3]);
  await disaster.send('single', 'only');
  await disaster.stop();
  expect((await disaster.rescue([1, 2])).metadata.isForced).toBe(false);
  await disaster.start(1, 2, 4);
  await disaster.expectHealthy();
  await disaster.start(3);
  await cluster.run(2000);
  expect(disaster.quarantined(3)).toContain('<only>');
});

it.each([
  ['intact', [1, 2, 3]],
  ['intact', [1, 2]],
  ['damaged', [1, 2, 3]],
])('a rescue of a stale, %s node alone is overruled by one of %j', async (state, survivors) => {
  const disaster = await Disaster.ofThree();
  const { cluster } = disaster;
  // With another controller, the others go on in the same term.
  while (cluster.controller() === 1) {
    cluster.kill(1);
    await cluster.run(3000);
    await disaster.start(1);
  }
  cluster.kill(1);
  await disaster.sendToBoth('late');
  await disaster.create('invoices', [2, 3]);
  await disaster.stop();
  if (!survivors.includes(3)) disaster.lose(3);
  if (state === 'damaged') disaster.damage(1);
  await disaster.rescue([1]);
  await disaster.rescue(survivors);
  await cluster.wait(cluster.start(1));
  await cluster.run(3000);
  await disaster.start(2, 3);
  await disaster.expectHealthy();
  expect(cluster.image().topicsByName.has('invoices')).toBe(true);
  for (const topic of Object.keys(MODES)) expect(await disaster.values(topic)).toEqual(['early', 'late']);
});

it('replicates again what a salvaged copy lacks across a change of term', async () => {
  const disaster = await Disaster.ofThree();
  const { cluster } = disaster;
  await disaster.stop();
  await disaster.start(1, 2, 3);
  await disaster.sendToBoth('late');
  cluster.stopClients();
  await cluster.run(500);
  for (const node of [1, 2, 3]) await cluster.wait(cluster.stop(node));
  disaster.damage(3);
  const { disk } = cluster.machine(3);
  removeTreeAtRest(disk, '/data/journal');
  for (const path of disk.paths().filter((each) => /\/(orders|ledger)-.*\.batches$/.test(each)))
    removeTreeAtRest(disk, path);
  for (const topic of Object.keys(MODES)) disaster.flip(3, topic, '<early>');
  const { partitions } = await disaster.rescue([1, 2, 3]);
  await disaster.start(1, 2, 3);
  await disaster.expectHealthy();
  for (const topic of Object.keys(MODES)) expect(await disaster.values(topic)).toEqual(['early', 'late']);
  expect(partitions.flatMap(({ truncated }) => truncated)).toContainEqual({ node: 3, logEnd: 0 });
});

it('replicates again a salvaged copy that has lost its oldest segment, which as the leader would delete those records', async () => {
  const disaster = await Disaster.ofThree({ segmentBytes: 200 });
  const { cluster } = disaster;
  const late = ['late1', 'late2', 'late3', 'late4'];
  await disaster.sendToBoth(...late);
  cluster.stopClients();
  for (const node of [1, 2, 3]) await cluster.wait(cluster.stop(node));
  disaster.damage(3);
  const { disk } = cluster.machine(3);
  removeTreeAtRest(disk, '/data/journal');
  for (const path of disk.paths().filter((each) => /\/(orders|ledger)-.*\/0+\.\w+$/.test(each)))
    removeAtRest(disk, path);
  await disaster.rescue([1, 2, 3]);
  await disaster.start(1, 2, 3);
  await disaster.expectHealthy();
  for (const topic of Object.keys(MODES)) expect(await disaster.values(topic)).toEqual(['early', ...late]);
});

it('empty nodes that were started before the rescue take the place of the lost ones', async () => {
  const disaster = await Disaster.ofThree({ nodes: 5 });
  const { cluster } = disaster;
  await disaster.stop();
  disaster.lose(2, 3);
  for (const node of [4, 5]) cluster.configure(node, [`join=${cluster.host(1)}:9192`]);
  await cluster.wait(Promise.all([1, 4, 5].map((node) => cluster.start(node))));
  await disaster.stop();
  expect((await disaster.rescue([1, 4, 5])).lostNodes).toEqual([2, 3]);
  await disaster.start(1, 4, 5);
  await disaster.expectHealthy();
  expect(new Set(cluster.image().voters.map(({ node }) => node))).toEqual(new Set([1, 4, 5]));
  for (const topic of Object.keys(MODES)) expect(await disaster.values(topic)).toEqual(['early']);
});

it('a node whose rescue was interrupted asks for it to be repeated', async () => {
  const disaster = await Disaster.ofThree();
  await disaster.stop();
  await disaster.offline([1], ([{ ports }]) => ports.disk.makeDirectory('/data/rescue/building'));
  expect(await disaster.cluster.wait(disaster.cluster.tryStart(1))).toMatchObject({
    message: 'a rescue of /data was interrupted',
    next: expect.stringContaining('repeat the `flotilla cluster rescue` command'),
  });
});
