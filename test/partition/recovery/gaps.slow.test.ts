/** `partition recover` on topics: only what has no good copy is lost, and all replicas end with the same batches. */
import { describe, expect, it } from 'vitest';
import { overwriteAtRest } from '../../../chaos/sim/disk-damage.ts';
import type { Stage } from '../../../chaos/workload/index.ts';
import { GroupAdmin, Producer, TransactionalProducer } from '../../../src/client/index.ts';
import { decodeImage, encodeImage } from '../../../src/cluster/metadata/index.ts';
import { MirrorRig } from '../../mirror/mirror-rig.ts';
import { accept, flip, inRanges, leaderOf, ONE, spoil, startAgain, storedBatches, UNCACHED } from './gap-rig.ts';
import { clientOf, committedRecords, offsetsOf } from '../../rigs/restore-rig.ts';
import { ShareMember } from '../../rigs/share-member.ts';
import { tell } from '../../rigs/story.ts';

const record = (value: string) => ({ topic: 't', partition: 0, key: Buffer.from(value), value: Buffer.from(value) });
const values = async (stage: Stage) => (await committedRecords(stage, 't')).map((each) => each.split(':')[1]).join('');
const listed = ({ cluster }: Stage) => cluster.image().topicsByName.get('t').gaps;

/** One batch for each letter. Resolves to their offsets. */
async function write(stage: Stage, letters: string, producer = new Producer(clientOf(stage), { idempotent: true })) {
  const offsets: Record<string, number> = {};
  for (const letter of letters) offsets[letter] = (await stage.wait(producer.send(record(letter)))).offset;
  return offsets;
}

async function expectSameBatches(stage: Stage): Promise<void> {
  await stage.cluster.run(5000);
  const [first, ...others] = [1, 2, 3].map((node) =>
    storedBatches(stage, node, 't').map(({ baseOffset, crc }) => [baseOffset, crc]),
  );
  expect(others).toEqual([first, first]);
  expect(await stage.wait(leaderOf(stage, 't').losses.assess('t', 0))).toMatchObject({ status: 409 });
}

describe.each(['isr', 'quorum'])('with %s replication', (replication) => {
  const create = (stage: Stage) => stage.topic('t', { configs: { replication } });
  const follower = ({ cluster }: Stage) => (cluster.leader('t', 0) % 3) + 1;

  it('repairs what it can and gives up the rest', () =>
    tell(UNCACHED, async (stage) => {
      await create(stage);
      const producer = new Producer(clientOf(stage), { idempotent: true });
      const at = await write(stage, 'abcdef', producer);
      await spoil(stage, 't', [at.b, at.c, at.f]);
      flip(stage, follower(stage), 't', at.c);
      const gaps = [at.b, at.f].map((firstOffset) => ({ firstOffset, endOffset: firstOffset + 1 }));
      const assessed = await stage.wait(stage.cluster.node(follower(stage)).node.losses.assess('t', 0));
      expect([assessed.accepted?.gaps, listed(stage)]).toEqual([gaps, undefined]);
      expect(await accept(stage, 't')).toMatchObject({ gaps, unasked: [], logEnd: at.f + 1 });
      expect(await write(stage, 'g', producer)).toEqual({ g: at.f + 1 });
      const { producers } = stage.cluster.replica(follower(stage), 't', 0);
      expect(producers.state.describe()).toMatchObject([{ producerEpoch: 0, lastSequence: expect.any(Number) }]);
      expect(await values(stage)).toBe('acdeg');
      await expectSameBatches(stage);
    }));

  it.each([
    ['has the records', 'abcd', ''],
    ['ends inside the gap', 'ab', 'cd'],
    ['ends before it', 'a', 'bcd'],
  ])('names a replica that is away and %s, which gets the gap later', (_, before, after) =>
    tell(UNCACHED, async (stage) => {
      const { cluster } = stage;
      await create(stage);
      const { a } = await write(stage, before);
      const away = follower(stage);
      await cluster.run(500);
      await cluster.wait(cluster.stop(away));
      await write(stage, after);
      await spoil(stage, 't', [a + 1, a + 2]);
      const careful = await stage.wait(leaderOf(stage, 't').losses.accept('t', 0, { unasked: [] }));
      expect(careful).toMatchObject({ status: 503, error: expect.stringContaining(`nodes ${away}`) });
      expect(await accept(stage, 't')).toMatchObject({ unasked: [away], lost: { from: a + 1, to: a + 3 } });
      await startAgain(stage, 't');
      await expectSameBatches(stage);
      expect(await values(stage)).toBe('ad');
      cluster.replica(cluster.leader('t', 0), 't', 0).advanceLogStart(a + 3);
      await cluster.until(() => listed(stage) === undefined, 5000, 'the gap is forgotten');
    }),
  );

  it.each([0, 2, 5, 12])('finishes by itself after a power loss %i ms after the decision', (delay) =>
    tell({ ...UNCACHED, seed: delay }, async (stage) => {
      const { cluster } = stage;
      await create(stage);
      const at = await write(stage, 'abcde');
      await spoil(stage, 't', [at.b, at.d]);
      void leaderOf(stage, 't').losses.accept('t', 0);
      await cluster.until(() => listed(stage) !== undefined, 5000, 'the decision');
      await cluster.run(delay);
      for (const node of cluster.numbers()) cluster.powerLoss(node);
      await startAgain(stage, 't');
      await expectSameBatches(stage);
      expect(await values(stage)).toBe('ace');
    }),
  );
});

it('writes a lost change of voters again, and a gap that is damaged in turn', () =>
  tell(UNCACHED, async (stage) => {
    await stage.topic('t', { configs: { replication: 'quorum' } });
    const { a } = await write(stage, 'ab');
    const [{ base, voters }] = stage.cluster.replica(1, 't', 0).replica.core.log.voters;
    await spoil(stage, 't', [base, a]);
    await accept(stage, 't');
    await spoil(stage, 't', [a], true);
    await expectSameBatches(stage);
    expect(listed(stage)[0]).toMatchObject({ base, voters });
    expect(decodeImage(encodeImage(stage.cluster.image())).image.topicsByName.get('t').gaps).toEqual(listed(stage));
    expect(await values(stage)).toBe('b');
  }));

it('serves a gap together with the next record, however little is asked for', () =>
  tell(ONE, async (stage) => {
    await stage.topic('t');
    await write(stage, 'abc');
    await spoil(stage, 't', [1]);
    await accept(stage, 't');
    const read = stage.cluster.replica(1, 't', 0).read(1, 1, true, { term: null, lastFetchedTerm: null });
    expect((await stage.wait(read)).run.positions.map(({ base }) => base)).toEqual([1, 2]);
  }));

it('holds a share group at a hole until it is repaired or given up', () =>
  tell(ONE, async (stage) => {
    await stage.topic('t');
    await stage.wait(
      stage.admin.alterConfigs({ kind: 'group', name: 'g' }, [{ key: 'share.auto.offset.reset', value: 'earliest' }]),
    );
    await write(stage, 'abcd');
    await spoil(stage, 't', [1, 2]);
    const host = {
      client: () => clientOf(stage),
      until: (work) => stage.wait(work),
      pass: (ms) => stage.cluster.run(ms),
      leader: () => 1,
    };
    const member = await new ShareMember(host, 'one').join();
    const delivered = async () => [...(await member.take(1)), ...(await member.fetch())].map(({ value }) => value);
    expect(await delivered()).toEqual(['a']);
    flip(stage, 1, 't', 1);
    await stage.wait(leaderOf(stage, 't').losses.assess('t', 0));
    expect(await delivered()).toEqual(['b']);
    await accept(stage, 't');
    expect(await delivered()).toEqual(['d']);
  }));

it('holds a mirror at a hole of its source, and then copies the gap', async () => {
  const rig = await MirrorRig.start(ONE, ONE);
  const [source, target] = [rig.source, rig.target].map(({ cluster }) => ({
    cluster,
    wait: (work) => cluster.wait(work),
  }));
  await rig.source.topic('t');
  await write(source, 'abc');
  await spoil(source, 't', [1]);
  await rig.create();
  await rig.run(5000);
  expect(await values(target)).toBe('a');
  await accept(source, 't');
  await rig.until(({ lag }) => lag === 0);
  expect(await committedRecords(target, 't')).toEqual(['0:a', '2:c']);
});

it('compacts across a gap, and does not write it again after a restart', () =>
  tell(UNCACHED, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', {
      configs: { 'cleanup.policy': 'compact', 'segment.ms': '1000', 'min.cleanable.dirty.ratio': '0' },
    });
    const compact = async (letters: string): Promise<void> => {
      await write(stage, letters);
      for (let round = 0; round < 3; round += 1) {
        await cluster.run(1500);
        for (const { node } of cluster.nodes()) node.maintenance.checkNow();
      }
    };
    await compact('abbcd');
    await spoil(stage, 't', [2]);
    await accept(stage, 't');
    await compact('ae');
    await spoil(stage, 't', [], true);
    await expectSameBatches(stage);
    expect(await values(stage)).toBe('cdae');
    expect(cluster.nodes().map(({ store }) => store.status().quarantine.length)).toEqual([1, 1, 1]);
  }));

it.each(['present', 'away', 'away before the marker'])(
  'ends a transaction that only the leader has compacted away, on a replica that is %s',
  (absence) =>
    tell(UNCACHED, async (stage) => {
      const { cluster } = stage;
      await stage.topic('t', { configs: { 'cleanup.policy': 'compact', 'segment.ms': '1000' } });
      await cluster.run(500);
      const leader = cluster.replica(cluster.leader('t', 0), 't', 0);
      const replicas = cluster.numbers().map((node) => cluster.replica(node, 't', 0));
      const away = cluster.record('t', 0).replicas[1];
      for (const each of absence === 'present' ? replicas : [replicas[away - 1]])
        if (each !== leader) each.compact = () => Promise.resolve(0);
      const producer = new TransactionalProducer(clientOf(stage), { transactionalId: 'p' });
      await stage.wait(producer.init());
      for (const end of ['abort', 'commit']) {
        producer.begin();
        await stage.wait(producer.send(record(end)));
        if (end === 'abort') await write(stage, 'y');
        if (end === 'abort' && absence === 'away before the marker') await cluster.wait(cluster.stop(away));
        await stage.wait(producer[end]());
      }
      await cluster.run(1500);
      await write(stage, 'z');
      for (let round = 0; round < 3; round += 1) {
        await cluster.run(1500);
        for (const { node } of cluster.nodes()) node.maintenance.checkNow();
      }
      expect(storedBatches(stage, cluster.leader('t', 0), 't')[0]).toMatchObject({ baseOffset: 1 });
      if (absence === 'away') await cluster.wait(cluster.stop(away));
      await spoil(stage, 't', [2]);
      expect(await accept(stage, 't')).toMatchObject({ withheld: [] });
      cluster.startDead();
      await cluster.run(3000);
      await cluster.wait(cluster.stop(cluster.leader('t', 0)));
      await cluster.run(3000);
      expect([cluster.leader('t', 0), await values(stage)]).toEqual([away, 'ycommitz']);
    }),
);

it('keeps an abort that the leader has compacted away, when its own replay has waited at a hole', () =>
  tell(UNCACHED, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { configs: { 'cleanup.policy': 'compact', 'segment.ms': '1000' } });
    await cluster.run(500);
    const leader = cluster.replica(cluster.leader('t', 0), 't', 0);
    const followers = cluster.numbers().map((node) => cluster.replica(node, 't', 0));
    for (const each of followers) if (each !== leader) each.compact = () => Promise.resolve(0);
    const producer = new TransactionalProducer(clientOf(stage), { transactionalId: 'p' });
    await stage.wait(producer.init());
    producer.begin();
    await stage.wait(producer.send(record('aborted')));
    await stage.wait(producer.abort());
    producer.begin();
    await stage.wait(producer.send(record('committed')));
    await stage.wait(producer.commit());
    await cluster.run(1500);
    const { y } = await write(stage, 'yz');
    for (let round = 0; round < 3; round += 1) {
      await cluster.run(1500);
      for (const { node } of cluster.nodes()) node.maintenance.checkNow();
    }
    // As after a crash before the state was saved.
    for (const each of followers) each.replica.log.loadState = () => Promise.resolve(null);
    leader.producers.rebuild();
    await cluster.run(100);
    expect(leader.producers.state.aborted.entries).toEqual([]);
    await spoil(stage, 't', [y]);
    const { producers } = cluster.replica(cluster.record('t', 0).replicas[1], 't', 0);
    producers.rebuild();
    await cluster.run(1000);
    flip(stage, cluster.record('t', 0).replicas[1], 't', y);
    await cluster.until(() => producers.covers, 30_000, 'the replay');
    expect([...producers.state.aborted.entries]).toMatchObject([{ firstOffset: 0, markerOffset: 1 }]);
  }));

it.each(['stop', 'crash'])('knows the outcome of a lost marker after a %s', (ending) =>
  tell(ONE, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t');
    const producer = new TransactionalProducer(clientOf(stage), { transactionalId: 'p' });
    await stage.wait(producer.init());
    for (const [value, end] of [
      ['a', 'commit'],
      ['b', 'abort'],
      ['c', 'commit'],
    ]) {
      if (value === 'c') await cluster.run(20_000);
      producer.begin();
      await stage.wait(producer.send(record(value)));
      await stage.wait(producer[end]());
    }
    await cluster.run(500);
    await cluster.wait(cluster.node(1).store.checkpoint());
    if (ending === 'stop') await cluster.wait(cluster.stop(1));
    else cluster.kill(1);
    for (const marker of [1, 3, 5]) flip(stage, 1, 't', marker);
    await startAgain(stage, 't');
    // The crash came before the last outcome was saved.
    const withheld = ending === 'stop' ? [] : [{ firstOffset: 4, records: 1 }];
    expect(await stage.wait(leaderOf(stage, 't').losses.assess('t', 0))).toMatchObject({ accepted: { withheld } });
    await accept(stage, 't');
    expect(await values(stage)).toBe(ending === 'stop' ? 'ac' : 'a');
  }),
);

describe.each([
  ['before', false],
  ['after', true],
])('%s a restart', (_, restart) => {
  // Each step takes one offset: a record, a commit (+) or an abort (-).
  const STEPS = 'a a- a a+ b a b+ a b b- a+ b b+'.split(' ');

  it.each([...STEPS.keys()])('shows no aborted record and leaves no transaction open when offset %i is lost', (lost) =>
    tell(ONE, async (stage) => {
      await stage.topic('t');
      const [a, b] = [...'ab'].map(
        (transactionalId) => new TransactionalProducer(clientOf(stage), { transactionalId }),
      );
      await stage.wait(Promise.all([a.init(), b.init()]));
      const [open, committed] = [{ a: [], b: [] }, []];
      const play = async ([id, action]: string, offset: number): Promise<void> => {
        const producer = { a, b }[id];
        if (action === undefined && open[id].push(offset) === 1) producer.begin();
        await stage.wait(action === '+' ? producer.commit() : action ? producer.abort() : producer.send(record(id)));
        if (action !== undefined) committed.push(...open[id].splice(0).filter(() => action === '+'));
        await stage.cluster.run(100);
      };
      for (const [offset, step] of STEPS.entries()) await play(step, offset);
      // As after a crash right behind the last marker.
      stage.cluster.replica(1, 't', 0).producers.saveOutcomes = () => undefined;
      await spoil(stage, 't', [lost], restart);
      const { gaps, withheld } = await accept(stage, 't');
      if (!restart) expect([gaps, withheld]).toEqual([[{ firstOffset: lost, endOffset: lost + 1 }], []]);
      for (const [at, step] of ['a', 'a-', 'b', 'b+'].entries()) await play(step, STEPS.length + at);
      const found = (await committedRecords(stage, 't')).map((each) => Number.parseInt(each));
      expect(committed).toEqual(expect.arrayContaining(found));
      expect(found).toEqual(
        expect.arrayContaining(committed.filter((each) => !inRanges([...gaps, ...withheld], each))),
      );
    }),
  );

  it('loses a commit of offsets only if its coordinator has not read it', () =>
    tell(ONE, async (stage) => {
      const topic = '__consumer_offsets';
      await stage.topic('t');
      const admin = new GroupAdmin(clientOf(stage));
      for (const [offset, group] of [...'ggh'].entries())
        await stage.wait(admin.commit(group, [{ topic: 't', partition: 0, offset }]));
      await spoil(stage, topic, [1], restart);
      await accept(stage, topic);
      expect(await offsetsOf(stage, 'h')).toEqual(['t-0@2']);
      await spoil(stage, topic, [], true);
      expect(await offsetsOf(stage, 'g')).toEqual([restart ? 't-0@0' : 't-0@1']);
    }));

  it('ends a transaction whose record in the coordinator is lost', () =>
    tell(ONE, async (stage) => {
      const topic = '__transaction_state';
      await stage.topic('t');
      const [a, b] = [...'ab'].map(
        (transactionalId) => new TransactionalProducer(clientOf(stage), { transactionalId }),
      );
      for (const [producer, value] of new Map([
        [a, 'a'],
        [b, 'b'],
      ])) {
        await stage.wait(producer.init());
        producer.begin();
        await stage.wait(producer.send(record(value)));
      }
      await spoil(stage, topic, [1], restart);
      await accept(stage, topic);
      await stage.cluster.run(1000);
      for (const producer of restart ? [b] : [a, b]) await stage.wait(producer.commit());
      await stage.cluster.run(100);
      expect(await values(stage)).toBe(restart ? 'b' : 'ab');
    }));
});

// The coordinator's records: Empty, twice Ongoing, PrepareCommit and CompleteCommit, then Ongoing for the topic and for the group.
it.each([0, 1, 2, 3, 4, 5, 6, 7, 8])('blocks nothing if a transaction coordinator loses all from offset %i', (first) =>
  tell(ONE, async (stage) => {
    const topic = '__transaction_state';
    await stage.topic('t');
    await stage.wait(new GroupAdmin(clientOf(stage)).commit('g', [{ topic: 't', partition: 0, offset: 1 }]));
    const [old, next] = [0, 1].map(() => new TransactionalProducer(clientOf(stage), { transactionalId: 'id' }));
    await stage.wait(old.init());
    for (const value of 'abc') {
      old.begin();
      await stage.wait(old.send(record(value)));
      if (value !== 'c') await stage.wait(old.commit());
    }
    await stage.wait(old.sendOffsets({ group: 'g', offsets: [{ topic: 't', partition: 0, offset: 5 }] }));
    await spoil(stage, topic, [...Array(9).keys()].slice(first), true);
    await accept(stage, topic);
    await stage.cluster.run(6000);
    const partition = stage.cluster.replica(1, 't', 0);
    expect(partition.lastStableOffset()).toBe(partition.logEnd);
    expect(leaderOf(stage, topic).coordinators.groups.partitions()[0].image.undecided).toBe(false);
    await expect(stage.wait(old.commit())).rejects.toThrow();
    await stage.wait(next.init());
    next.begin();
    await stage.wait(next.send(record('d')));
    await stage.wait(next.commit());
    await spoil(stage, topic, [], true);
    expect([await values(stage), await offsetsOf(stage, 'g')]).toEqual(['abd', ['t-0@1']]);
  }),
);

it('keeps the batches buried between two destroyed ones in the only replica of a compacted topic', () =>
  tell(ONE, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { configs: { 'cleanup.policy': 'compact' } });
    const at = await write(stage, 'abcdefg');
    await cluster.wait(cluster.stop(1));
    for (const { baseOffset, path, position, size } of storedBatches(stage, 1, 't'))
      if ([at.b, at.e].includes(baseOffset))
        overwriteAtRest(cluster.machine(1).disk, path, position, Buffer.alloc(size, 7));
    await startAgain(stage, 't');
    await accept(stage, 't');
    expect(await values(stage)).toBe('acdfg');
  }));
