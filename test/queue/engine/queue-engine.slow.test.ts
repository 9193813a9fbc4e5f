/** The queue engine in a simulated cluster: failover, power loss, index damage, transactions and disk reclaim. */
import { expect, it } from 'vitest';
import { seededRandom } from '../../../raft/index.ts';
import { readBatchHeader } from '../../../storage/batch/index.ts';
import { QueueRig, texts } from '../queue-rig.ts';
import { tell } from '../../rigs/story.ts';
import { seedRange } from '../../seed.ts';

const SMALL = { segmentBytes: 4096, sizes: { memoryBudget: 4 << 20 } };

const withQueue = (options, configs, plot) =>
  tell(options, async (stage) => plot(await QueueRig.create(stage, configs), stage.cluster, stage));

async function expectEqualReplicas(rig) {
  const [first, ...others] = await rig.replicaStates();
  for (const other of others) expect(other).toEqual(first);
}

it('keeps acknowledgements, attempts and locks across a leader kill', async () => {
  await withQueue({}, {}, async (rig, cluster) => {
    await rig.publish(['a', 'b', 'c', { text: 'later', delay: '6s' }, { text: 'urgent', priority: 1 }]);
    const [urgent, a, b] = await rig.take(3);
    expect(texts([urgent, a, b])).toEqual(['urgent', 'a', 'b']);
    expect(await rig.settle([urgent], 'ack')).toEqual(['ok']);

    cluster.kill(rig.leaderNode);
    await rig.untilLeader();
    const consumer = rig.queue.attach({ holder: 'other', reclaim: [a, urgent] });
    expect(consumer.lost).toEqual([urgent]);
    rig.queue.attach({ holder: 'taker', reclaim: [] });
    expect(rig.queue.info(b.offset)).toMatchObject({ state: 'ready', attempts: 1 });
    expect(texts(await rig.take(10))).toEqual(['b', 'c']);
    expect(await rig.settle([a, b], 'ack')).toEqual(['ok', 'stale']);
  });
});

it('keeps delayed messages in the memory of the leader, and lets them expire when none is left', async () => {
  await withQueue({ sizes: { tailRetained: 1024 } }, {}, async (rig, cluster) => {
    const tailStart = (node) => cluster.replica(node, 'q', 0).replica.log.tailStart;
    const keepers = () => cluster.numbers().filter((node) => tailStart(node) <= 1);
    await rig.publish([{ text: 'later'.padEnd(4000), delay: '10s' }]);
    await rig.publish(['now'.padEnd(4000)]);
    await rig.publish(['now'.padEnd(4000)]);
    await cluster.run(5000);
    expect(keepers()).toEqual([rig.leaderNode]);
    await cluster.run(10_000);
    expect(keepers()).toEqual([]);
  });
});

it('gives up an unclaimed lock after the grace period and delivers a delayed message when it is due', async () => {
  await withQueue({}, {}, async (rig, cluster) => {
    await rig.publish(['held', { text: 'later', delay: '6s' }]);
    const [held] = await rig.take(1);
    for (const node of cluster.numbers()) cluster.powerLoss(node);
    await cluster.startAll();
    await rig.untilLeader();
    const got = [];
    rig.queue.attach({ holder: 'next', credit: Infinity, onDeliveries: (each) => got.push(...each) });
    await cluster.run(4000);
    expect(got).toEqual([]);
    await cluster.until(() => got.length === 2, 20_000, 'both arrive');
    expect(got.map(({ attempts }) => attempts)).toEqual([2, 1]);
    const late = cluster.node(rig.leaderNode).node.options.ports.clock.wallNow() - got[1].record.timestamp - 6000;
    expect(late).toBeGreaterThanOrEqual(0);
    expect(await rig.settle([held], 'ack')).toEqual(['stale']);
  });
});

it('dates a change no earlier than its decision, although the clock steps back before it is written', async () => {
  await withQueue({ nodes: 1 }, {}, async (rig, cluster) => {
    // The second change lingers behind the first.
    await rig.publish([1000, 1002].map((ms) => ({ text: 'later', delay: `${ms}ms` })));
    await cluster.run(100);
    const { log } = cluster.replica(1, 'q', 0).replica;
    const second = [0, 1, 2, 3].findLast((offset) => rig.queue.info(offset)?.state === 'delayed');
    const { dueAt } = rig.queue.info(second);
    await cluster.until(() => rig.queue.info(second).state === 'ready', 2000, 'it is due');
    const end = log.logEnd;
    cluster.machine(1).clock.setWallSkew(-300);
    await cluster.run(100);
    const { buffers } = await log.read(end, { end: end + 1, bytesMax: 1, atLeastOne: true });
    expect(readBatchHeader(buffers[0]).maxTimestamp).toBeGreaterThanOrEqual(dueAt);
  });
});

it('refuses a malformed header and a publish beyond the length limit', async () => {
  await withQueue({ nodes: 1 }, { 'queue.max.length': '2' }, async (rig) => {
    const headers = [{ key: 'flotilla-delay', value: Buffer.from('soon') }];
    expect(await rig.publish(['ok', { text: 'x', headers }])).toMatchObject({ kind: 'invalid-record', records: [1] });
    const outcomes = await rig.cluster.wait(Promise.all(['a', 'b', 'c'].map((text) => rig.send([text]))));
    expect(outcomes.map(({ kind }) => kind)).toEqual(['acknowledged', 'acknowledged', 'queue-full']);
  });
});

it.each([
  [{ 'cleanup.policy': 'compact' }, /cleanup.policy=compact/],
  [{ 'queue.retry.schedule': '1s,soon' }, /queue.retry.schedule/],
  [{ 'queue.filter.sql': 'a = ' }, /queue.filter.sql/],
])('refuses to create a queue with %o', async (configs, reason) => {
  await expect(withQueue({ nodes: 1 }, configs, async () => undefined)).rejects.toThrow(reason);
});

it('delivers committed transactions only', async () => {
  await withQueue({}, {}, async (rig, cluster) => {
    const inTransaction = (id) => ({ transactional: true, producer: { id, epoch: 0, baseSequence: 0 } });
    await rig.publish(['aborted'], inTransaction(1));
    await rig.publish(['committed'], inTransaction(2));
    await rig.publish(['plain']);
    expect(texts(await rig.take(10))).toEqual(['plain']);
    for (const producerId of [1, 2]) {
      const marker = { producerId, producerEpoch: 0, coordinatorTerm: 0, committed: producerId === 2 };
      await cluster.wait(new Promise((resolve) => rig.leader.partition.writeMarker(marker, resolve)));
    }
    expect(texts(await rig.take(10))).toEqual(['committed']);
    expect(rig.queue.stats().finished.aborted).toBe(1);
    await expectEqualReplicas(rig);
  });
});

it('frees the disk behind a buried message, and a wiped replica gets the whole state', async () => {
  await withQueue(SMALL, {}, async (rig, cluster) => {
    await rig.publish(['before', 'buried', { text: 'delayed', delay: '1d' }]);
    const [before, buried] = await rig.take(2);
    await rig.settle([before], 'ack');
    await rig.settle([buried], 'bury');
    rig.queue.putNote('note', Uint8Array.of(7));
    for (let round = 0; round < 60; round += 1) {
      await rig.publish(['x'.repeat(2000)]);
      await rig.settle(await rig.take(1), 'ack');
    }
    const sizes = () => cluster.numbers().map((node) => cluster.replica(node, 'q', 0).replica.log.sizeBytes);
    await cluster.until(() => Math.max(...sizes()) < 6 * 4096, 30_000, 'the logs shrink');

    const follower = cluster.numbers().find((node) => node !== rig.leaderNode);
    cluster.kill(follower);
    cluster.machine(follower).disk.wipe();
    cluster.startDead();
    await expectEqualReplicas(rig);
    expect(cluster.replica(follower, 'q', 0).firstOffset).toBeGreaterThan(buried.offset);
    expect(rig.queue.stats()).toMatchObject({ counts: { buried: 1, delayed: 1, ready: 0 }, finished: { acked: 61 } });
    await cluster.wait(rig.bulk('buried', 1));
    expect(await rig.take(5)).toMatchObject([
      { offset: buried.offset, attempts: 2, record: { value: Buffer.from('buried') } },
    ]);
  });
});

it('keeps one state per group, and counts what retention removes', async () => {
  const configs = { 'queue.mode': 'subscriptions', 'retention.ms': '3000' };
  await withQueue(SMALL, configs, async (rig, cluster) => {
    await rig.publish(['old']);
    const early = await cluster.wait(rig.leader.subscribe('early', 0));
    const late = await cluster.wait(rig.leader.subscribe('late', Infinity));
    await rig.publish(['new']);
    expect(texts(await rig.take(5, early))).toEqual(['old', 'new']);
    const taken = await rig.take(5, late);
    expect(texts(taken)).toEqual(['new']);
    await rig.settle(taken, 'ack', late);
    await cluster.until(() => rig.leader.partition.firstOffset > 0, 10_000, 'retention removes the messages');
    expect([early, late].map((each) => each.stats().finished.retention)).toEqual([2, 0]);

    cluster.kill(rig.leaderNode);
    await rig.untilLeader();
    const { registry } = cluster.node(rig.leaderNode).node.queueEngine;
    expect(await cluster.wait(registry.unsubscribe(rig.leader, 'late'))).toBe(true);
    expect(rig.leader.groups()).toEqual(['early']);
    cluster.startDead();
    await expectEqualReplicas(rig);
  });
});

it('forgets the state of records that an unclean election removed', async () => {
  const configs = { 'unclean.leader.election.enable': 'true', 'min.insync.replicas': '1' };
  await withQueue({ nodes: 5, voters: 5 }, configs, async (rig, cluster) => {
    await rig.publish(['kept']);
    const leader = rig.leaderNode;
    const [stale, other] = cluster.record('q', 0).replicas.filter((node) => node !== leader);
    cluster.kill(stale);
    await rig.publish(['lost']);
    await rig.settle(await rig.take(1), 'ack');
    await cluster.run(1500);
    for (const node of [leader, other]) cluster.kill(node);
    cluster.launch(stale);
    await rig.untilLeader();
    await rig.publish(['new']);
    cluster.startDead();
    await cluster.until(() => cluster.record('q', 0).isr.length === 3, 60_000, 'all replicas are back');
    await cluster.wait(cluster.stop(stale));
    await rig.untilLeader();
    expect(texts(await rig.take(5))).toEqual(['kept', 'new']);
  });
});

const FAULTS = [
  (cluster, rig) => cluster.kill(rig.leaderNode),
  (cluster, rig) => cluster.powerLoss(rig.leaderNode),
  (cluster) => cluster.numbers().forEach((node) => cluster.powerLoss(node)),
  (cluster, rig, random) => {
    const node = rig.leaderNode;
    cluster.kill(node);
    rig.damaged.add(node);
    const kind = ['lose-tail', 'lose-batch', 'flip-value', 'lose-key', null][random.below(5)];
    cluster.machine(node).damageStore('/data/queue-index', kind ? { kind, at: random.below(100) / 100 } : undefined);
  },
];
const SEEDS = seedRange(Number(process.env.QUEUE_SEEDS ?? 1));

it.each(SEEDS)('loses and repeats nothing under kills, power loss and index damage (seed %i)', async (seed) => {
  const configs = {
    'queue.order': seed % 2 === 1 ? 'key' : 'none',
    'queue.delivery.limit': '-1',
    'queue.failover.grace.ms': '300',
    replication: seed % 3 === 0 ? 'quorum' : 'isr',
  };
  await withQueue({ ...SMALL, seed }, configs, async (rig, cluster) => {
    const random = seededRandom(String(seed));
    const [confirmed, processed, acked, repeated] = [new Set(), new Set(), new Set(), []];
    let next = 0;
    let attached = null;
    let draining = false;
    const work = (queue) => (deliveries) => {
      for (const delivery of deliveries) {
        const [text] = texts([delivery]);
        if (acked.has(text)) repeated.push(text);
        const kind = draining ? 'ack' : ['ack', 'ack', 'ack', 'ack', 'release', 'bury'][random.below(6)];
        if (kind === 'ack') processed.add(text);
        void queue.settle([delivery], { kind, delayMs: random.below(300) }).then((outcomes) => {
          if (kind === 'ack' && outcomes?.[0] === 'ok') acked.add(text);
        });
      }
    };
    const attach = () => {
      if (rig.queue === null || rig.queue === attached) return;
      attached = rig.queue;
      attached.attach({ holder: 'worker', credit: Infinity, prefetch: 8, reclaim: [], onDeliveries: work(attached) });
    };
    for (let step = 1; step <= 120; step += 1) {
      await rig.untilLeader();
      attach();
      const messages = Array.from({ length: 1 + random.below(4) }, () => ({
        text: `m${(next += 1)}`.padEnd(random.below(800)),
        ...[{}, {}, { delay: random.below(3000) }, { priority: random.below(4) }, { key: `k${random.below(30)}` }][
          random.below(5)
        ],
      }));
      void rig.send(messages).then(({ kind }) => {
        if (kind === 'acknowledged') for (const { text } of messages) confirmed.add(text.trim());
      });
      await cluster.run(random.below(2) * random.below(120));
      if (step % 30 !== 0 || rig.leaderNode === null) continue;
      FAULTS[random.below(FAULTS.length)](cluster, rig, random);
      await cluster.run(random.below(1500));
      cluster.startDead();
    }
    await expectEqualReplicas(rig);
    draining = true;
    for (let round = 0; round < 100 && rig.queue?.stats().oldest !== null; round += 1) {
      attach();
      void rig.bulk('buried');
      await cluster.run(300);
    }
    expect(repeated).toEqual([]);
    expect([...confirmed].filter((text) => !processed.has(text))).toEqual([]);
    expect(confirmed.size).toBeGreaterThan(150);
    expect(rig.leader.partition.firstOffset).toBeGreaterThan(0);
    await expectEqualReplicas(rig);
  });
});

it.each([
  ['restarted', (cluster) => cluster.numbers().forEach((node) => cluster.powerLoss(node))],
  ['copied anew', (cluster, rig) => cluster.kill(rig.leaderNode)],
])('recognizes the retry of a reclaimed batch on a replica that was %s', async (how, fault) => {
  await withQueue(SMALL, {}, async (rig, cluster) => {
    const absent = cluster.numbers().find((node) => node !== rig.leaderNode);
    if (how === 'copied anew') cluster.kill(absent);
    const send = (baseSequence) => rig.publish(['once'], { producer: { id: 7, epoch: 0, baseSequence } });
    const first = [await send(0), await send(1)];
    for (let round = 0; round < 8; round += 1) {
      await rig.publish(['filler'.padEnd(3000)]);
      await rig.settle(await rig.take(10), 'ack');
      await cluster.run(300);
    }
    await send(2);
    expect(rig.leader.partition.firstOffset).toBeGreaterThan(10);
    cluster.startDead();
    await rig.replicaStates();
    fault(cluster, rig);
    cluster.startDead();
    await rig.untilLeader();
    await rig.replicaStates();

    for (const node of cluster.numbers()) {
      const { producers } = cluster.replica(node, 'q', 0);
      await cluster.until(() => producers.covers, 5000, 'the producer state is replayed');
      expect(producers.state.get(7).batches.map(({ firstSequence }) => firstSequence)).toEqual([0, 1, 2]);
    }
    expect([await send(0), await send(1)]).toMatchObject(first.map(({ base }) => ({ kind: 'acknowledged', base })));
    expect(texts(await rig.take(10))).toEqual(['once']);
  });
});
