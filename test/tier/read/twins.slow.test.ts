/** Every reader gets the same from a topic that is mostly in the store as from a plain topic with the same records. */
import { expect, it } from 'vitest';
import { RemotingClient } from '../../../chaos/wire/index.ts';
import { AdminClient, deleteRecords, GroupAdmin, groupLag } from '../../../src/client/index.ts';
import { createServer } from '../../../src/protocols/rocketmq/index.ts';
import { AbortedBatches } from '../../../src/client/aborted-batches.ts';
import { chunkBatches } from '../../../src/tier/format/index.ts';
import { MirrorRig, Side } from '../../mirror/mirror-rig.ts';
import { serveApi } from '../../rigs/http-api-rig.ts';
import { Backup, clientOf, committedRecords } from '../../rigs/restore-rig.ts';
import { routingStory } from '../../rigs/routing-rig.ts';
import { TierRig, tierOptions, TRIMMED } from '../../rigs/tier-rig.ts';
import { TransactionalClient } from '../../rigs/transactional-client.ts';
import { Reader, shareMember, SMALL_SEGMENTS } from './read-rig.ts';

const TWINS = ['plain', 'tiered'];
const LOG_START = 2;

/** Three terms, timestamps out of order, and transactions that span chunks and ranges. Resolves to times between the writes. */
async function write(rig) {
  const { cluster, stage } = rig;
  const { clock } = clientOf(stage).ports;
  const now = () => Math.floor(clock.wallNow());
  const times = [0];
  const produce = async (count, shiftMs = 0) => {
    await cluster.run(200);
    const time = now() + shiftMs;
    times.push(time - 1, time, time + 1);
    for (const topic of TWINS) await rig.produce(count, topic, 0, time);
    await cluster.run(200);
  };
  await produce(4);
  await produce(2, 600_000);
  for (let round = 0; round < 3; round += 1) {
    const [kept, lost] = ['kept', 'lost'].map((id) => new TransactionalClient(cluster, `${id}${round}`, id, 2));
    const send = async (producer, value) => {
      for (const topic of TWINS) expect(await stage.wait(producer.write(topic, 0, [`${value}a`, `${value}b`]))).toBe(0);
    };
    for (const producer of [kept, lost]) await stage.wait(producer.init());
    await send(lost, 'aborted');
    await produce(5, -50_000);
    await send(kept, 'committed');
    await send(lost, 'aborted');
    await produce(6);
    expect(await stage.wait(lost.end(false))).toBe(0);
    await produce(2);
    await send(lost, 'second');
    for (const producer of [kept, lost]) {
      expect(await stage.wait(producer.end(true))).toBe(0);
      await produce(1);
    }
    if (round === 2) break;
    await cluster.wait(cluster.stop(1));
    await cluster.startAll();
  }
  await produce(8);
  await stage.wait(
    deleteRecords(
      clientOf(stage),
      TWINS.map((topic) => ({ topic, partition: 0, offset: LOG_START })),
    ),
  );
  await rig.untilTrimmed(rig.leader('tiered').logEnd - 7, 'tiered');
  return [...times, now() + 3_600_000];
}

/** The batches that a consumer keeps, as `offset@term`. Each fetch names the term of the last. */
async function fetchAll(reader, topic, from, end, fields, partitionMaxBytes) {
  const kept = [];
  for (let [at, lastFetchedEpoch, epoch] = [from, -1, 0]; at < end; epoch += 1) {
    const session =
      fields.sessionEpoch === undefined ? {} : { sessionId: epoch === 0 ? 0 : reader.sessionId, sessionEpoch: epoch };
    const [read] = await reader.fetch([[topic, at, { lastFetchedEpoch, partitionMaxBytes }]], {
      ...fields,
      ...session,
    });
    expect(read).toMatchObject({ error: 'ok', logStartOffset: LOG_START, highWatermark: end, lastStableOffset: end });
    expect(read.bases).not.toEqual([]);
    const [records, aborted] = [Buffer.from(read.records), new AbortedBatches(read.abortedTransactions ?? [])];
    for (const batch of chunkBatches(records)) {
      const { baseOffset, term, size } = batch.header;
      if (!aborted.leavesOut(records.subarray(batch.at, batch.at + size))) kept.push(`${baseOffset}@${term}`);
      [at, lastFetchedEpoch] = [batch.end, term];
    }
  }
  return kept;
}

it('no reader can tell the tiers apart', () =>
  routingStory(tierOptions({ nodes: 1, sizes: { tierRange: 2500, tierCache: 16_384 } }), async (story) => {
    const { cluster } = story;
    const rig = new TierRig(story.rig.stage);
    const { stage } = rig;
    const tiering = { 'remote.storage.enable': 'true', ...TRIMMED };
    const admin = new AdminClient(clientOf(stage));
    const configure = (kind, name, configs) =>
      stage.wait(
        admin.alterConfigs(
          { kind, name },
          Object.entries(configs).map(([key, value]) => ({ key, value })),
        ),
      );
    for (const topic of TWINS) {
      await story.connect().queue(topic, { 'x-queue-type': 'stream' });
      await configure('topic', topic, {
        ...SMALL_SEGMENTS,
        'message.timestamp.type': 'CreateTime',
        ...(topic === 'tiered' && tiering),
      });
    }
    const times = await write(rig);
    const { logEnd: end, localStart } = rig.leader('tiered');
    expect([localStart > end - 8, rig.tier('tiered').ranges.length > 3, rig.leader('plain').localStart]).toEqual([
      true,
      true,
      LOG_START,
    ]);
    const same = async (what, read) => {
      const plain = await read('plain');
      expect(await read('tiered'), what).toEqual(plain);
      return plain;
    };
    const reader = new Reader(rig);

    const all = await same('fetch', (topic) => fetchAll(reader, topic, LOG_START, end, { sessionEpoch: 0 }, 1 << 20));
    for (const [from, bytes] of [
      [LOG_START, 1],
      [LOG_START, 1 << 20],
      [7, 400],
      [15, 400],
      [16, 1 << 20],
    ]) {
      const committed = await same('committed', (topic) =>
        fetchAll(reader, topic, from, end, { isolationLevel: 1 }, bytes),
      );
      expect(committed.length).toBeLessThanOrEqual(all.length - 4);
    }
    const terms = [...new Set(all.map((batch) => Number(batch.split('@')[1])))];
    expect(terms).toHaveLength(3);
    for (let leaderEpoch = 0; leaderEpoch <= terms[2] + 1; leaderEpoch += 1) {
      await same('end of a term', async (topic) => {
        const topics = [{ topic, partitions: [{ partition: 0, leaderEpoch }] }];
        return (await reader.ask('offsetForLeaderEpoch', { topics })).topics[0].partitions;
      });
      for (const from of [0, 10, 40, end + 1])
        await same('divergence', async (topic) => {
          const [read] = await reader.fetch([[topic, from, { lastFetchedEpoch: leaderEpoch }]]);
          return [read.error, read.divergingEpoch, read.bases[0]];
        });
    }

    for (const time of [...times, -1, -2, -3])
      await same(`offset at ${time}`, async (topic) => ({ ...(await reader.offset(topic, time)), timestamp: null }));
    expect(await same('largest time', (topic) => reader.offset(topic, -3))).toMatchObject({
      offset: 4,
      timestamp: times[5],
    });
    await rig.untilUploaded(end, 'tiered');
    const bounds = async (topic) => [
      await reader.offset(topic, -4),
      await reader.offset(topic, -5),
      await reader.offset(topic, -6),
    ];
    expect((await bounds('plain')).map(({ offset }) => offset)).toEqual([LOG_START, -1, -1]);
    expect(await bounds('tiered')).toMatchObject(
      [localStart, end - 1, end].map((offset) => ({ offset, leaderEpoch: terms[2] })),
    );

    const committed = await same('consumer', (topic) => committedRecords(stage, topic));
    await same('share group', async (topic) => {
      const configs = { 'share.auto.offset.reset': 'by_duration:PT1H', 'share.isolation.level': 'read_committed' };
      await configure('group', topic, configs);
      const first = await shareMember(rig, topic, topic);
      const taken = await first.take(10);
      expect(await first.acknowledge(taken)).toBe('ok');
      await first.leave();
      const second = await shareMember(rig, topic, topic);
      taken.push(...(await second.take(committed.length - 10)));
      expect(taken.map(({ offset, value }) => `${offset}:${value}`)).toEqual(committed);
      expect(await second.acknowledge(taken.slice(10))).toBe('ok');
      return second.positions();
    });

    for (const start of ['first', 'last', 0, 17, { time: times[8] }, { time: times[20] }])
      await same('stream', async (topic) => {
        const { got, consumer } = await story.connect().consume(topic, { stream: { start, filter: null } });
        await rig.until('the last record', () => got.at(-1)?.offset === end - 1);
        await consumer.cancel();
        return got.map(({ offset }) => offset);
      });

    const [config] = cluster.config(1, ['protocols=rocketmq']).protocols;
    await stage.wait(createServer(cluster.node(1).node, config).start());
    const rocket = await stage.wait(RemotingClient.connect(cluster.clientPorts().network, 'node1', 9876));
    await same('pull', async (topic) => {
      const bodies = [];
      for (let from = 0; from < end;) {
        const pulled = await stage.wait(rocket.pull(topic, from));
        bodies.push(...pulled.bodies);
        from = pulled.next;
      }
      expect(bodies).toEqual(committed.map((line) => line.split(':')[1]));
      const search = (timestamp) => stage.wait(rocket.call(29, { topic, queueId: 0, timestamp }));
      return [(await search(times[8])).fields, (await stage.wait(rocket.call(31, { topic, queueId: 0 }))).fields];
    });

    const http = serveApi(cluster);
    for (const query of ['order=oldest&limit=30', 'limit=30', 'contains=second', 'order=oldest&isolation=uncommitted'])
      await same(query, async (topic) => {
        const page = await http.ok(`GET /topics/${topic}/records?${query}`);
        expect(page.records).not.toEqual([]);
        return page.records.map(({ offset, value }) => [offset, value]);
      });

    const groups = new GroupAdmin(clientOf(stage));
    await stage.wait(
      groups.commit(
        'late',
        TWINS.map((topic) => ({ topic, partition: 0, offset: 9, metadata: '' })),
      ),
    );
    const lags = await stage.wait(groupLag(clientOf(stage), { group: 'late', members: [] }));
    expect(lags.map(({ lag, lagSeconds }) => [lag, lagSeconds > 50])).toEqual(TWINS.map(() => [end - 9, true]));

    const target = cluster.neighbor('mirror', { nodes: 1 });
    await target.startAll();
    const mirror = new MirrorRig(new Side(cluster, clientOf(stage)), new Side(target));
    await mirror.create();
    await rig.until('the copies', () => TWINS.every((topic) => target.replica(1, topic, 0)?.highWatermark === end));
    expect(await same('mirror', (topic) => mirror.target.read(topic))).toEqual(committed);

    const backup = await Backup.of(stage);
    const copies = TWINS.map((name) => backup.manifest.partitions.find(({ topic }) => topic === name));
    const layout = ({ start, end: copied, chunks }) => [
      start,
      copied,
      chunks.map((chunk) => [chunk.start, chunk.bytes]),
    ];
    expect(layout(copies[1])).toEqual(layout(copies[0]));
    for (const topic of TWINS) await rig.produce(20, topic);
    await rig.untilTrimmed(rig.leader('tiered').logEnd - 7, 'tiered');
    const next = await Backup.of(stage, clientOf(stage), {}, backup.store);
    const { chunks } = next.manifest.partitions.find(({ topic }) => topic === 'tiered');
    expect(chunks.slice(0, 5)).toEqual(copies[1].chunks.slice(0, 5));
    const final = await committedRecords(stage, 'plain');
    const restored = await next.replacement(tierOptions({ nodes: 1 }));
    await next.restore(restored);
    expect(await same('restore', (topic) => committedRecords(restored, topic))).toEqual(final);
  }));
