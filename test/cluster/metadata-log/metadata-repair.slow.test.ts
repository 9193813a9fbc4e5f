/** Nodes that find their metadata log or snapshot damaged when they start. */
import { describe, expect, it, vi } from 'vitest';
import { overwriteAtRest, removeAtRest, removeTreeAtRest, spoilSectors } from '../../../chaos/sim/index.ts';
import { METADATA_GROUP } from '../../../raft/index.ts';
import { MetadataGroup } from '../../../src/cluster/metadata-log/index.ts';
import { scanSegmentBytes } from '../../../storage/segment/batch-scan.ts';
import { errors } from '../../rigs/damage.ts';
import { tell } from '../../rigs/story.ts';

const DIRECTORY = '/data/logs/@metadata';
const REBUILD = ['data.rebuild.on.damage=true'];
const sizeOf = (disk, path) => disk.cachedBytes(path).length;
const DAMAGE = {
  flipped: (disk, path) => disk.flipBit(path, 2 * sizeOf(disk, path)),
  zeroed: (disk, path) => overwriteAtRest(disk, path, 0, new Uint8Array(sizeOf(disk, path))),
  unreadable: (disk, path) => spoilSectors(disk, path, 0, 4096),
  truncated: (disk, path) => disk.truncateAtRest(path, sizeOf(disk, path) >> 2),
  missing: removeAtRest,
  'removed with its directory': (disk) => removeTreeAtRest(disk, DIRECTORY),
};

function harm({ cluster }, node, kind, damage) {
  const { disk } = cluster.machine(node);
  damage(
    disk,
    disk.paths().find((path) => path.startsWith(DIRECTORY) && path.endsWith(`.${kind}`)),
  );
}

function flipBatch(stage, node, index) {
  harm(stage, node, 'log', (disk, path) => {
    const { position, header } = scanSegmentBytes(Buffer.from(disk.cachedBytes(path))).batches.at(index);
    disk.flipBit(path, 8 * (position + header.bytes - 2));
  });
}

/** Creates a topic before the snapshots, one before the checkpoint and one after it, and stops all nodes. */
async function prepare(stage, { snapshots = [], end = 'stop', last = null } = {}) {
  const { cluster } = stage;
  const topic = (name) =>
    stage.topic(name, { replicationFactor: Math.min(3, cluster.numbers().length) }).then(() => cluster.run(300));
  await topic('a');
  const writer = stage.writer({ topic: 'a' }).start();
  await cluster.until(() => writer.acked >= 5, 10_000, 'records are acknowledged');
  writer.stop();
  for (const node of snapshots) await cluster.wait(cluster.node(node).node.metadata.replaceFiles());
  await topic('b');
  for (const { store } of cluster.nodes()) await cluster.wait(store.checkpoint());
  await topic('c');
  const first = cluster.numbers().filter((node) => node !== last);
  await cluster.wait(Promise.all(first.map((node) => cluster[end](node))));
  if (last !== null) await cluster.wait(Promise.resolve(cluster[end](last)));
}

/** Also shows that the repair is durable. */
async function expectHealed(stage) {
  const { cluster } = stage;
  await cluster.startAll();
  for (const node of cluster.numbers()) {
    expect(errors(stage, node, 'the log is closed')).toEqual([]);
    cluster.powerLoss(node, 'lose-all');
  }
  await cluster.startAll();
  expect(cluster.ends).toEqual([]);
  for (const { node, store } of cluster.nodes()) {
    expect(node.repairing).toBeNull();
    expect(new Set(node.image().topicsByName.keys())).toEqual(new Set(['a', 'b', 'c']));
    expect(store.status().quarantine.map(({ reason }) => reason)).not.toContain('damaged-directory');
  }
  await stage.end();
}

describe.each(['stop', 'kill'])('after a %s', (end) => {
  describe.each(Object.entries(DAMAGE))('a file that is %s', (_, damage) => {
    it.each([
      ['a segment, from batches', 'log', []],
      ['a segment that the intact node has trimmed', 'log', [3]],
      ['a snapshot, from batches', 'snapshot', [1, 2, 4]],
    ])('is repaired on two voters and an observer: %s', (_name, kind, snapshots) =>
      tell({ nodes: 4, voters: 3 }, async (stage) => {
        // The intact node must have the records of the others' shutdown, or those would have no copy.
        await prepare(stage, { snapshots, end, last: 3 });
        for (const node of [1, 2, 4]) harm(stage, node, kind, damage);
        await expectHealed(stage);
      }),
    );

    it.each(['log', 'snapshot'])('ends a single node promptly, at each start: a %s', (kind) =>
      tell({ nodes: 1 }, async (stage) => {
        const { cluster } = stage;
        await prepare(stage, { snapshots: [1], end });
        harm(stage, 1, kind, damage);
        for (const count of [1, 2]) {
          cluster.launch(1);
          await cluster.until(() => cluster.ends.length === count, 5000, 'it gives up');
          expect(cluster.ends.at(-1).reason).toMatch(/^damaged data: .*@metadata.*no other node has an intact copy$/);
        }
      }),
    );
  });

  it.each([[[]], [REBUILD]])('all nodes repair each other, with the settings %j', (settings) =>
    tell({ settings }, async (stage) => {
      await prepare(stage, { snapshots: [3], end });
      for (const node of [1, 2]) flipBatch(stage, node, node);
      harm(stage, 3, 'snapshot', DAMAGE.flipped);
      await expectHealed(stage);
    }),
  );
});

it('a damaged node keeps its term and vote while it waits for a late peer, and can be stopped', () =>
  tell({}, async (stage) => {
    const { cluster } = stage;
    await prepare(stage);
    for (const node of [1, 2]) flipBatch(stage, node, 1);
    cluster.startDead([3]);
    await cluster.run(500);
    const facts = () => cluster.nodes().map(({ store }) => store.logOf(METADATA_GROUP).facts);
    const before = facts();
    await cluster.run(60_000);
    expect(facts()).toEqual(before);
    expect(errors(stage, 1, 'cluster rescue').at(-1)).toContain('node 3 cannot be reached');
    await cluster.wait(cluster.stop(1), 1000);
    await expectHealed(stage);
  }));

it('a snapshot from a peer that is behind does not shorten the log', () =>
  tell({}, async (stage) => {
    const { cluster } = stage;
    await stage.topic('a');
    await stage.topic('b');
    await cluster.run(300);
    await cluster.wait(cluster.node(3).node.metadata.replaceFiles());
    await cluster.wait(cluster.stop(3));
    await stage.topic('c', { replicationFactor: 2 });
    await cluster.wait(cluster.node(1).store.checkpoint());
    for (const node of [1, 2]) cluster.kill(node);
    flipBatch(stage, 1, 1);
    cluster.startDead([2]);
    await cluster.untilReady();
    expect(cluster.image().topicsByName.has('c')).toBe(true);
    await expectHealed(stage);
  }));

it('a damaged batch that no peer received is dropped only after the others have elected a controller', () =>
  tell({}, async (stage) => {
    const { cluster } = stage;
    for (const name of ['a', 'b', 'c']) await stage.topic(name);
    const leader = cluster.controller();
    const others = cluster.numbers().filter((node) => node !== leader);
    const { node, store } = cluster.node(leader);
    for (const other of others) cluster.kill(other);
    const records = Array.from({ length: 50 }, () => ({ kind: 'broker-unregistered', node: 9 }));
    expect(node.metadata.append(node.metadata.replica.term, records)).not.toBeNull();
    await cluster.wait(store.checkpoint());
    cluster.kill(leader);
    flipBatch(stage, leader, -1);
    cluster.startDead([others[0]]);
    await cluster.run(20_000);
    expect(cluster.node(leader).node.metadata).toBeNull();
    await expectHealed(stage);
  }));

it('a node gets past damage that arose between reading and applying its log, although its peers have trimmed it', () =>
  tell({}, async (stage) => {
    const { cluster } = stage;
    for (const name of ['a', 'b', 'c']) await stage.topic(name);
    await cluster.run(300);
    for (const node of [2, 3]) await cluster.wait(cluster.node(node).node.metadata.replaceFiles());
    await cluster.run(300);
    for (const node of cluster.numbers()) cluster.kill(node);
    const { node } = await cluster.wait(cluster.start(1));
    await cluster.run(300);
    expect(node.image().topicsByName.has('c')).toBe(false);
    flipBatch(stage, 1, -1);
    await cluster.startAll();
    // A running node replaces the file in the background.
    const { disk } = cluster.machine(1);
    await cluster.until(() => disk.find(`${DIRECTORY}/${'0'.repeat(20)}.log`) === null, 5000, 'the segment is deleted');
    await expectHealed(stage);
  }));

it.each([
  [3, 3],
  [2, 1],
])('a node finds its donors if that damage is in the first batch (%i nodes, %i voters)', (nodes, voters) =>
  tell({ nodes, voters }, async (stage) => {
    await prepare(stage);
    const { start } = MetadataGroup.prototype;
    const spy = vi.spyOn(MetadataGroup.prototype, 'start').mockImplementationOnce(function () {
      flipBatch(stage, 1, 0);
      start.call(this);
    });
    await stage.cluster.wait(stage.cluster.start(1));
    expect(spy).toHaveBeenCalledOnce();
    spy.mockRestore();
    await expectHealed(stage);
  }),
);

it('a sole voter that has lost all addresses gets its copy from the observer that dials it', () =>
  tell({ nodes: 2, voters: 1 }, async (stage) => {
    await prepare(stage, { snapshots: [1, 2], end: 'kill' });
    removeTreeAtRest(stage.cluster.machine(1).disk, DIRECTORY);
    await expectHealed(stage);
  }));

it('a full disk delays the repair', () =>
  tell({}, async (stage) => {
    const { cluster } = stage;
    await prepare(stage, { snapshots: [1] });
    harm(stage, 1, 'snapshot', DAMAGE.flipped);
    cluster.machine(1).disk.inject({ operation: 'write', path: /@metadata\/.*\.tmp$/, error: 'full', times: 50 });
    await expectHealed(stage);
    expect(errors(stage, 1, 'waiting for an intact copy')[0]).toContain('full');
  }));

it.each([[[]], [REBUILD]])(
  'without any good copy, all nodes end and keep their data, with the settings %j',
  (settings) =>
    tell({ settings }, async (stage) => {
      const { cluster } = stage;
      await prepare(stage);
      for (const node of cluster.numbers()) flipBatch(stage, node, 1);
      cluster.startDead();
      await cluster.until(() => cluster.ends.length === 3, 15_000, 'all give up');
      for (const { node, reason } of cluster.ends) {
        expect(reason).toMatch(/@metadata\/\d+\.log at byte \d+: .*no other node has an intact copy$/);
        expect(cluster.machine(node).disk.paths().join()).not.toContain('damaged-directory');
      }
    }),
);

it('a donor with a shorter log rebuilds the lost snapshots beyond its own high watermark', () =>
  tell({}, async (stage) => {
    const { cluster } = stage;
    const checkpoint = () => cluster.wait(Promise.all(cluster.nodes().map(({ store }) => store.checkpoint())));
    await stage.topic('a');
    await checkpoint();
    await stage.topic('b');
    await cluster.run(300);
    for (const node of [1, 2]) await cluster.wait(cluster.node(node).node.metadata.replaceFiles());
    cluster.kill(3);
    await cluster.run(6000);
    await stage.topic('c', { replicationFactor: 2 });
    await cluster.run(300);
    await checkpoint();
    for (const node of [1, 2]) {
      cluster.kill(node);
      harm(stage, node, 'snapshot', DAMAGE.flipped);
    }
    await expectHealed(stage);
  }));

it('a controller resigns if its only copy of an uncommitted batch is damaged', () =>
  tell({ settings: ['tail.max.bytes=0'] }, async (stage) => {
    const { cluster } = stage;
    const replicaOf = (node) => cluster.node(node).node.metadata.replica;
    const first = cluster.numbers().find((node) => replicaOf(node).leads);
    const others = cluster.numbers().filter((node) => node !== first);
    await cluster.run(1000);
    for (const replica of others.map(replicaOf)) {
      const receive = replica.receive.bind(replica);
      replica.receive = (from, message, bytes) => message.batches?.length > 0 || receive(from, message, bytes);
    }
    cluster.kill(first);
    await cluster.until(() => others.some((node) => replicaOf(node).leads), 10_000, 'another controller');
    await cluster.run(30);
    const second = others.find((node) => replicaOf(node).leads);
    const { log } = replicaOf(second);
    await cluster.wait(cluster.node(second).store.checkpoint());
    flipBatch(stage, second, -1);
    await cluster.wait(log.integrity.verify({ base: log.logStart, end: log.logEnd }, Infinity));
    expect(log.integrity.holes).toMatchObject([{ base: replicaOf(second).highWatermark }]);
    for (const node of others) delete replicaOf(node).receive;
    cluster.startDead();
    await cluster.until(() => log.integrity.holes.length === 0, 30_000, 'the batch is truncated');
    await stage.topic('later', { replicationFactor: 2 });
  }));
