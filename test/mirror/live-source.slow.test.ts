/** A first copy passes over what the source deletes meanwhile, and takes configs as Kafka prints them. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { present } from '../../raft/index.ts';
import { deleteRecords, KafkaClient, TransactionalProducer } from '../../src/client/index.ts';
import { decodeImage, encodeImage } from '../../src/cluster/metadata/index.ts';
import { API_TABLE } from '../../src/kafka-wire/index.ts';
import { copyConfigs } from '../../src/mirror/engine/source-configs.ts';
import { MirrorRig } from './mirror-rig.ts';

/** The copy holds offsets 0 and 1, of two open transactions. Then the source ends the first and deletes up to `start`. */
async function overtaken(start: number): Promise<MirrorRig> {
  const rig = await MirrorRig.start({}, { nodes: 3 });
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

const [INT, LONG] = ['2147483647', '9223372036854775807'];
/** Each topic config of Kafka 4's LogConfig, with its choices or the ends of its range. The range check of a double lets NaN pass. */
const KAFKA_VALUES: readonly (readonly [string, readonly string[]])[] = [
  ['segment.bytes', ['1048576', INT]],
  ['segment.index.bytes', ['4', INT]],
  ['internal.segment.bytes', ['-2147483648', INT]],
  ['max.message.bytes index.interval.bytes', ['0', INT]],
  ['min.insync.replicas', ['1', INT]],
  ['segment.ms flush.messages max.compaction.lag.ms', ['1', LONG]],
  ['segment.jitter.ms flush.ms delete.retention.ms min.compaction.lag.ms file.delete.delay.ms', ['0', LONG]],
  ['message.timestamp.before.max.ms message.timestamp.after.max.ms', ['0', LONG]],
  ['retention.bytes', ['-9223372036854775808', LONG]],
  ['retention.ms remote.copy.lag.ms remote.copy.lag.bytes', ['-1', LONG]],
  ['local.retention.ms local.retention.bytes', ['-2', LONG]],
  ['min.cleanable.dirty.ratio', ['-0.0', '0.0', '4.9E-324', '1.0', 'NaN']],
  ['cleanup.policy', ['', 'compact', 'delete', 'compact,delete', 'delete,compact,delete']],
  ['compression.type', ['uncompressed', 'zstd', 'lz4', 'snappy', 'gzip', 'producer']],
  ['compression.gzip.level', ['-1', '1', '9']],
  ['compression.lz4.level', ['1', '17']],
  ['compression.zstd.level', ['-131072', '22']],
  ['message.timestamp.type', ['CreateTime', 'LogAppendTime']],
  ['leader.replication.throttled.replicas follower.replication.throttled.replicas', ['', '*', '0:1,1:2']],
  ['preallocate unclean.leader.election.enable', ['true', 'false']],
  ['remote.storage.enable remote.log.copy.disable remote.log.delete.on.disable', ['true', 'false']],
];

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
  for (const [keys, values] of KAFKA_VALUES)
    for (const key of keys.split(' '))
      for (const value of values) expect(copied({ [key]: value }), `${key}=${value}`).toBeTypeOf('object');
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
