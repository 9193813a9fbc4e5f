/** A first copy passes over what the source deletes meanwhile, and takes configs as Kafka prints them. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { present } from '../../raft/index.ts';
import { deleteRecords, KafkaClient, TransactionalProducer } from '../../src/client/index.ts';
import { decodeImage, encodeImage } from '../../src/cluster/metadata/index.ts';
import { API_TABLE } from '../../src/kafka-wire/index.ts';
import { copyConfigs } from '../../src/mirror/engine/source-configs.ts';
import { MirrorRig } from './mirror-rig.ts';

/** The copy holds offsets 0 and 1, of two open transactions. Then the source ends the first and deletes up to `start`. */
async function overtaken(start: number, settings: readonly string[] = []): Promise<MirrorRig> {
  const rig = await MirrorRig.start({}, { nodes: 3, settings });
  const { source, target } = rig;
  await source.topic('t');
  const [ended, lasting] = ['ended', 'lasting'].map(
    (transactionalId) => new TransactionalProducer(source.client, { transactionalId }),
  );
  const record = (value: string) => ({ topic: 't', partition: 0, key: null, value: Buffer.from(value) });
  for (const producer of [ended, lasting]) {
    await rig.wait(producer.init());
    producer.begin();
    await rig.wait(producer.send(record('early')));
  }
  await rig.create();
  await target.cluster.until(() => target.cluster.replica(1, 't', 0)?.logEnd === 2, 5000, 'the first records');
  await rig.wait(rig.mirrors.pause('m'));
  await rig.wait(ended.commit());
  await rig.run(100);
  await source.write('t', ['a']);
  await source.write('t', ['b', 'c']);
  await rig.wait(lasting.send(record('late')));
  await rig.wait(lasting.commit());
  await rig.run(100);
  await rig.wait(deleteRecords(source.client, [{ topic: 't', partition: 0, offset: start }]));
  await rig.wait(rig.mirrors.resume('m'));
  return rig;
}

it.each([4, 5, 8])(
  'counts the offsets below %i, and leaves no transaction open whose marker was among them',
  async (start) => {
    const rig = await overtaken(start);
    const { cluster } = rig.target;
    await rig.source.write('t', ['last']);
    await rig.until(({ topics, lag }) => lag === 0 && topics[0]?.isFirstCopy === false);
    cluster.kill(cluster.leader('t', 0) ?? 0);
    expect((await rig.caughtUp()).topics[0]?.partitions).toMatchObject([{ skipped: start - 2, end: 9 }]);
    expect(await rig.target.read('t')).toEqual(
      ['4:b', '5:c', '6:late', '8:last'].filter((line) => Number(line[0]) >= start),
    );
    await rig.promote();
    const image = present(cluster.image(), 'the image');
    const decoded = decodeImage(encodeImage(image));
    expect(decoded.kind === 'image' && decoded.image.mirrors.get('m')?.topics.get('t')).toEqual(
      image.mirrors.get('m')?.topics.get('t'),
    );
  },
);

it('stops where the gap has no room to end the open transactions', async () => {
  expect(await (await overtaken(3)).failure('t')).toMatch('while 2 transactions were open');
});

it('skips nothing below feature level 4, which cannot store the count', async () => {
  expect(await (await overtaken(4, ['feature.level.initial=3'])).failure('t')).toMatch('deleted offsets 2 to 3');
});

it('takes config values as Kafka prints them', async () => {
  const rig = await MirrorRig.start();
  await rig.create();
  const image = present(rig.target.cluster.image(), 'the image');
  const copied = (configs: Record<string, string>): unknown => {
    const described = Object.entries(configs).map(([name, value]) => ({ name, value, configSource: 1 }));
    const result = copyConfigs(
      present(image.mirrors.get('m'), 'the mirror').settings,
      image,
      described,
      () => undefined,
    );
    return typeof result === 'string' ? result : Object.fromEntries(result);
  };
  for (const [key = '', printed = '', stored = printed] of [
    ['min.cleanable.dirty.ratio', '1.0E-4'],
    ['min.cleanable.dirty.ratio', '0.0033333333333333335'],
    ['retention.ms', '9223372036854775807'],
    ['retention.bytes', '-2', '-1'],
    ['segment.bytes', '1024', '1048576'],
    ['index.interval.bytes', '0', '64'],
    ['max.message.bytes', '2147483647', '104857600'],
  ])
    expect(copied({ [key]: printed })).toEqual({ [key]: stored });
  expect(copied({ 'message.timestamp.difference.max.ms': '5', 'message.timestamp.after.max.ms': '7' })).toEqual({
    'message.timestamp.before.max.ms': '5',
    'message.timestamp.after.max.ms': '7',
  });
});

it("mirrors topics with a vendor's configs, and reports what it does not apply", async () => {
  const rig = await MirrorRig.start();
  const extra = { 'confluent.value.schema.validation': 'true', 'vendor.known': '1', 'segment.bytes': '1024' };
  const { any } = KafkaClient.prototype;
  const spy = vi.spyOn(KafkaClient.prototype, 'any').mockImplementation(async function (schema, ...rest) {
    const response = await any.call(this, schema, ...rest);
    for (const { configs } of schema === API_TABLE.describeConfigs.schema ? response.results : [])
      configs.push(...Object.entries(extra).map(([name, value]) => ({ name, value, configSource: 1 })));
    return response;
  });
  onTestFinished(() => spy.mockRestore());
  for (const topic of ['t', 'u']) await rig.source.topic(topic);
  await rig.source.write('t', ['a']);
  await rig.create({ ignoreConfigs: ['vendor.known'] });
  expect((await rig.status()).unappliedConfigs).toEqual([
    { config: 'confluent.value.schema.validation', reason: 'not supported', topicCount: 2, topics: ['t', 'u'] },
    { config: 'segment.bytes', reason: 'out of range; 1048576 is used', topicCount: 2, topics: ['t', 'u'] },
  ]);
  await rig.promote();
  expect(await rig.target.read('t')).toEqual(['0:a']);
});
