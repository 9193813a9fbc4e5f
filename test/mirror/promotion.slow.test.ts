/** Commits follow the source, and a promotion leaves nothing behind unless it is forced. */
import { expect, it } from 'vitest';
import { GroupMembership, TransactionalProducer } from '../../src/client/index.ts';
import { decodeImage, encodeImage } from '../../src/cluster/metadata/index.ts';
import { MirrorRig, Side } from './mirror-rig.ts';

async function openTransaction({ source }: MirrorRig, value: string): Promise<TransactionalProducer> {
  const producer = new TransactionalProducer(source.client, { transactionalId: 'x' });
  await source.cluster.wait(producer.init());
  producer.begin();
  await source.cluster.wait(producer.send({ topic: 't', partition: 0, key: null, value: Buffer.from(value) }));
  return producer;
}

it('copies commits up to the mirrored end, and never rewinds a group that has run here', async () => {
  const rig = await MirrorRig.start({}, { settings: ['group.initial.rebalance.delay.ms=0'] });
  const { source, target } = rig;
  await source.topic('t');
  await source.write('t', ['a', 'b', 'c']);
  for (const [group, offset] of Object.entries({ reset: 2, beyond: 9, moved: 1, unwanted: 1 }))
    await source.commit(group, 't', offset);
  await rig.create({ groups: 'reset|beyond|moved' });
  await rig.until(({ commitsCopiedAt }) => commitsCopiedAt !== null);
  await rig.run(1500);
  const all = async (): Promise<readonly string[]> => {
    const commits: string[] = [];
    for (const group of ['reset', 'beyond', 'moved', 'unwanted']) commits.push(...(await target.committed(group)));
    return commits;
  };
  expect(await all()).toEqual(['t@2 note', 't@3 note', 't@1 note']);

  const member = new GroupMembership(target.cluster.client('member'), 'moved', 't');
  await rig.wait(member.join());
  await source.commit('reset', 't', 0);
  await source.commit('moved', 't', 2);
  const { skippedGroups } = await rig.until((status) => status.skippedGroups.length > 0);
  expect(skippedGroups).toEqual([{ group: 'moved', reason: 'it has members in this cluster' }]);
  await rig.wait(member.leave());
  await target.commit('moved', 't', 3);
  await rig.promote();
  expect(await all()).toEqual(['t@0 note', 't@3 note', 't@3 note']);
});

it('waits for open transactions, and completes a promotion under a new controller', async () => {
  const rig = await MirrorRig.start({}, { nodes: 3 });
  const { source, target } = rig;
  await source.topic('t');
  await rig.create();
  const producer = await openTransaction(rig, 'a');
  await rig.wait(rig.mirrors.promote('m'));
  await rig.until(({ waitingFor }) => waitingFor === 't-0: a transaction is open at the source, from offset 0');
  target.cluster.kill(target.cluster.controller() ?? 0);
  await source.topic('last');
  await source.write('last', ['z']);
  await source.commit('g', 'last', 1);
  await rig.wait(producer.commit());
  await rig.until(({ state }) => state === 'promoted');
  await target.write('t', ['b']);
  await source.write('t', ['too late']);
  await rig.run(1000);
  expect([await target.read('t'), await target.read('last'), await target.committed('g')]).toEqual([
    ['0:a', '2:b'],
    ['0:z'],
    ['last@1 note'],
  ]);
  await expect(rig.wait(rig.mirrors.resume('m'))).rejects.toThrow('has been promoted');
  await rig.wait(rig.mirrors.delete('m'));
  expect(await target.read('last')).toEqual(['0:z']);
});

it('promotes without the source only when forced, and then aborts what is open', async () => {
  const rig = await MirrorRig.start();
  const { source, target } = rig;
  await source.topic('t');
  await source.write('t', ['a']);
  await source.commit('g', 't', 1);
  await openTransaction(rig, 'undecided');
  await rig.create();
  await rig.caughtUp();
  await rig.run(2500);
  const image = target.cluster.image();
  const decoded = image && decodeImage(encodeImage(image));
  expect(decoded?.kind === 'image' && decoded.image.mirrors).toEqual(image?.mirrors);

  source.cluster.kill(1);
  await rig.run(3000);
  const metrics = target.cluster.node(1)?.node.mirrors.metrics() ?? [];
  expect(metrics.filter(({ value }) => value >= 3).map(({ name }) => name)).toEqual([
    'flotilla_mirror_lag_seconds',
    'flotilla_mirror_commits_age_seconds',
  ]);
  await rig.wait(rig.mirrors.promote('m'));
  await rig.run(1000);
  const refused = expect.stringContaining('connection refused');
  expect(await rig.status()).toMatchObject({ state: 'promoting', lag: null, error: refused, waitingFor: refused });
  await rig.promote(true);
  await target.write('t', ['b']);
  expect([await target.read('t'), await target.committed('g')]).toEqual([['0:a', '3:b'], ['t@1 note']]);
});

it('finds its source through another broker when the one that it was created with is gone, also after a restart', async () => {
  const rig = await MirrorRig.start({ nodes: 3 });
  const { source, target } = rig;
  await source.topic('t');
  await rig.create({ bootstrap: ['node1:9092'] });
  await rig.caughtUp();
  await rig.run(1500);
  await rig.wait(source.cluster.stop(1));
  await rig.wait(target.cluster.stop(1));
  await target.cluster.startAll();
  await source.write('t', ['a']);
  await rig.promote();
  expect(await target.read('t')).toEqual(['0:a']);
});

it('leaves an address that now belongs to another cluster, and goes on with the other brokers', async () => {
  const rig = await MirrorRig.start({ nodes: 3 });
  const { target } = rig;
  const { cluster } = rig.source;
  const source = new Side(cluster, cluster.client('writer', { bootstrap: [{ host: 'node2', port: 9092 }] }));
  await source.topic('t');
  await rig.create({ bootstrap: ['node1:9092'] });
  await rig.caughtUp();
  await rig.run(1500);
  await rig.wait(cluster.stop(1));
  await source.write('t', ['a']);
  await rig.wait(target.cluster.stop(1));
  cluster.machine(1).wipe();
  cluster.configure(1, ['peer.port=9193', 'voters=1@node1:9193']);
  cluster.launch(1);
  await cluster.until(() => cluster.isReady(1), 30_000, 'the other cluster');
  expect(cluster.node(1).node.image().clusterId).not.toBe(cluster.node(2).node.image().clusterId);
  await target.cluster.startAll();
  await rig.promote();
  expect(await target.read('t')).toEqual(['0:a']);
});
