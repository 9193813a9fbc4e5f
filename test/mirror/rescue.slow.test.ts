/** After a forced promotion, a rescue finds exactly the committed records that only the source has. */
import { expect, it } from 'vitest';
import { deleteRecords, TransactionalProducer } from '../../src/client/index.ts';
import { missingRecords, rescueRanges } from '../../src/operations/index.ts';
import { callRegistry, importRegistry, overKafka, schemaLookup } from '../../src/schema/client/index.ts';
import type { RegistryTransport, VersionEntity } from '../../src/schema/client/index.ts';
import { record, referring } from '../schema/registry/rig.ts';
import { MirrorRig } from './mirror-rig.ts';

async function rescued(rig: MirrorRig): Promise<readonly string[]> {
  const [status, source] = [await rig.status(), rig.source.client];
  const read = async (): Promise<readonly string[]> => {
    const topics = [...(await source.refresh(null)).topics.values()].filter(({ internal }) => !internal);
    const values: string[] = [];
    for (const range of await rescueRanges(source, status, topics)) {
      if (range.expired > 0) values.push(`${range.expired} expired`);
      for await (const { value } of missingRecords(source, rig.target.client, range))
        values.push(Buffer.from(value ?? []).toString());
    }
    return values.sort();
  };
  return rig.wait(read());
}

it('finds cut-off transactions, the tail and what the mirror never saw', async () => {
  const rig = await MirrorRig.start();
  const { source, target } = rig;
  for (const topic of ['t', 'u']) {
    await source.topic(topic);
    await source.write(topic, ['copied']);
  }
  const open = async (transactionalId: string): Promise<TransactionalProducer> => {
    const producer = new TransactionalProducer(source.client, { transactionalId });
    await rig.wait(producer.init());
    producer.begin();
    await rig.wait(producer.send({ topic: 't', partition: 0, key: null, value: Buffer.from(transactionalId) }));
    return producer;
  };
  const [committed, aborted] = [await open('cut off'), await open('aborted')];
  await source.write('t', ['copied behind a transaction']);
  await rig.create();
  await rig.caughtUp();
  await rig.promote(true);
  expect((await rig.status()).topics[0]?.partitions).toMatchObject([{ divergesAt: 1 }]);

  await rig.wait(Promise.all([committed.commit(), aborted.abort()]));
  await rig.wait(source.admin.createPartitions('t', 2));
  await rig.wait(source.admin.deleteTopic('u'));
  for (const topic of ['u', 'v']) await source.topic(topic);
  await source.write('t', ['tail']);
  await source.write('t', ['new partition'], 1);
  await source.write('u', ['recreated']);
  await source.write('v', ['new topic']);
  await target.write('t', ['own', 'records']);
  expect(await rescued(rig)).toEqual(['cut off', 'new partition', 'new topic', 'recreated', 'tail']);
});

it('reports what the source has deleted since', async () => {
  const rig = await MirrorRig.start();
  await rig.source.topic('t');
  await rig.create();
  await rig.promote();
  await rig.source.write('t', ['a', 'b', 'c']);
  await rig.wait(deleteRecords(rig.source.client, [{ topic: 't', partition: 0, offset: 2 }]));
  expect(await rescued(rig)).toEqual(['2 expired', 'c']);
});

it.each([1, 100, 150])('finds %i records that the source wrote in place of a tail that it lost', async (count) => {
  const rig = await MirrorRig.start({ nodes: 3, voters: 1 });
  const { source } = rig;
  const values = (prefix: string, length: number): string[] => Array.from({ length }, (_, at) => `${prefix}${at}`);
  await source.topic('t', { assignments: [[2, 3]], configs: { 'unclean.leader.election.enable': 'true' } });
  await source.write('t', values('shared', 10));
  await rig.wait(source.cluster.stop(3));
  await source.write('t', values('lost', 100));
  await rig.create();
  await rig.caughtUp();
  await rig.wait(source.cluster.stop(2));
  await rig.promote(true);
  await rig.wait(deleteRecords(rig.target.client, [{ topic: 't', partition: 0, offset: 5 }]));
  source.cluster.launch(3);
  await source.cluster.until(() => source.cluster.leader('t', 0) === 3, 60_000, 'an unclean election');
  await source.write('t', values('new', count));
  expect(await rescued(rig)).toEqual(values('new', count).sort());
});

it('merges the schemas that both clusters registered around a failover, so that every id keeps its meaning', async () => {
  const rig = await MirrorRig.start();
  const [main, standby] = [overKafka(rig.source.client), overKafka(rig.target.client)];
  const register = async (to: RegistryTransport, subject: string, body: object): Promise<number> =>
    (await rig.wait(callRegistry<VersionEntity>(to, 'POST', `/subjects/${subject}/versions`, body))).id;
  const lookUp = (from: RegistryTransport, id: number) => rig.wait(schemaLookup(from)({ id }));
  await register(main, 'base', record('Base'));
  await rig.wait(importRegistry(main, standby, { config: true }));
  await rig.create();
  const late = [
    await register(main, 'base', record('Base', 'old?')),
    await register(main, 'top', referring('Top', 'Base', 'base', 2)),
  ];
  await rig.promote(true);
  const own = await register(standby, 'base', record('Base', 'new?'));
  expect(late).not.toContain(own);
  await rig.wait(callRegistry(standby, 'PUT', '/config', { compatibility: 'FULL' }));
  for (const [from, to] of [
    [main, standby],
    [standby, main],
    [main, standby],
  ])
    await rig.wait(importRegistry(from, to, { config: true, merge: true }));
  for (const id of [...late, own]) expect(await lookUp(standby, id)).toEqual({ ...(await lookUp(main, id)), ok: true });
  const get = (path: string) => rig.wait(callRegistry(standby, 'GET', path));
  expect(await get('/subjects/base/versions/latest')).toMatchObject({ id: own });
  expect(await get('/subjects/base/versions?deleted=true')).toEqual([1, 2, 3]);
  expect(await get('/config')).toEqual({ compatibilityLevel: 'FULL' });
});
