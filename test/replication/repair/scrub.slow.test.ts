/** The background scrub and `partition verify` find damage that nobody reads. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { FLOOR_LEVEL } from '../../../src/platform/feature-level/index.ts';
import { DiskStore } from '../../../storage/data/disk-store.ts';
import { clusterStatus, describePartition } from '../../../src/cli/commands/cluster.ts';
import { verifyPartitions } from '../../../src/cli/commands/partition-verify.ts';
import { readHistoryFile, writeHistoryFile } from '../../../storage/index.ts';
import { electUncleanly, SMALL } from '../../rigs/damage.ts';
import { commandLine, flip, isIntact, listAsWritten, logBytes, write } from './scrub-rig.ts';
import { tell } from '../../rigs/story.ts';
import { serveApi } from '../../rigs/http-api-rig.ts';

const DAY = 86_400_000;
const OFTEN = { settings: [...SMALL.settings, 'log.scrub.interval.ms=1000'] };
const ON_ALL = { assignments: [[1, 2, 3]] };

const scrub = ({ cluster }, node = 1) => cluster.node(node).node.scrub.status();
const pathOf = ({ cluster }, pattern, node = 1) =>
  cluster
    .machine(node)
    .disk.paths()
    .findLast((path) => pattern.test(path));

/** Restarts a single node, with `changes` in its scrub file. */
async function restart(stage, changes = {}) {
  const { cluster } = stage;
  const { scrub: scrubber, options } = cluster.node(1).node;
  await cluster.wait(scrubber.stop());
  const path = pathOf(stage, /@scrub$/);
  const [json] = await cluster.wait(readHistoryFile(options.ports.disk, path));
  await cluster.wait(
    writeHistoryFile(options.ports.disk, path, [Buffer.from(JSON.stringify({ ...JSON.parse(json), ...changes }))]),
  );
  await cluster.wait(cluster.stop(1));
  await cluster.startAll();
}

function alone(settings, records, plot) {
  return tell({ nodes: 1, settings }, async (stage) => {
    await stage.topic('t', { replicationFactor: 1 });
    await write(stage, records);
    await plot(stage);
  });
}

describe('the scrub', () => {
  it('repairs the segments of format 5, and then lists them', () => {
    const { setFeatureLevel } = DiskStore.prototype;
    const oldFormat = vi.spyOn(DiskStore.prototype, 'setFeatureLevel').mockImplementation(function () {
      return setFeatureLevel.call(this, 5);
    });
    onTestFinished(() => oldFormat.mockRestore());
    return tell(OFTEN, async (stage) => {
      const { cluster } = stage;
      const nodesWith = (pattern) => [1, 2, 3].filter((node) => pathOf(stage, pattern, node) !== undefined);
      await stage.topic('t', ON_ALL);
      await write(stage, 6);
      await cluster.run(3000);
      expect([nodesWith(/t-0.*checksums$/), nodesWith(/batches$/)]).toEqual([[1, 2, 3], []]);
      flip(stage, 2, 2);
      oldFormat.mockRestore();
      for (const { store } of cluster.nodes()) await cluster.wait(store.setFeatureLevel(FLOOR_LEVEL));
      await cluster.until(() => nodesWith(/checksums$/).length === 0, 20_000, 'the lists');
      expect([nodesWith(/t-0.*batches$/), isIntact(stage, 2, 2)]).toEqual([[1, 2, 3], true]);
      cluster.machine(3).disk.flipBit(pathOf(stage, /t-0.*batches$/, 3), 0);
      const { damaged } = await commandLine(stage).run(verifyPartitions, 't', 0, {});
      expect(damaged).toMatchObject([{ node: 3, repaired: true }]);
    });
  });

  it.each(['isr', 'quorum'])('repairs a different batch on each %s replica', (replication) =>
    tell(OFTEN, async (stage) => {
      await stage.topic('t', { ...ON_ALL, configs: { replication } });
      await write(stage, 6);
      for (const node of [1, 2, 3]) flip(stage, node, node);
      await stage.cluster.until(() => [1, 2, 3].every((node) => isIntact(stage, node, node)), 5000, 'the repairs');
    }),
  );

  it('keeps its rate, and completes a pass that is longer than the time between restarts', () =>
    alone(['log.scrub.bytes.per.second=65536'], 50, async (stage) => {
      const weekAgo = stage.cluster.node(1).node.options.ports.clock.wallNow() - 7 * DAY;
      const read = [];
      do {
        await restart(stage, read.length === 0 ? { startedAt: weekAgo, scrubbedAt: weekAgo } : {});
        await stage.cluster.run(7000);
        read.push(scrub(stage).checkedBytes);
      } while (scrub(stage).ageMs > DAY && read.length < 10);
      expect(Math.max(...read)).toBeLessThan(3 * 65_536);
      expect(read.reduce((sum, bytes) => sum + bytes) / logBytes(stage, 1).length).toBeCloseTo(1, 1);
      expect(scrub(stage).isRunning).toBe(false);
    }));

  it.each([
    ['a recent pass', {}, false],
    ['a time in the future', { startedAt: 1e14, scrubbedAt: 1e14 }, true],
    ['an unknown version', { version: 2 }, true],
    ['invalid fields', { holes: [null] }, true],
  ])('starts with a file that has %s', (_, changes, isDue) =>
    alone([], 2, async (stage) => {
      await restart(stage, changes);
      await stage.cluster.run(6000);
      expect(scrub(stage).checkedBytes > 0).toBe(isDue);
      expect(scrub(stage).ageMs).toBeGreaterThan(0);
    }),
  );

  it('knows a hole again right after a crash, even if it is off', () =>
    alone([...SMALL.settings, 'log.scrub.interval.ms=0'], 20, async (stage) => {
      flip(stage, 1, 5);
      await commandLine(stage).run(verifyPartitions, 't', 0, {});
      await stage.cluster.run(100);
      stage.cluster.kill(1);
      await stage.cluster.startAll();
      await stage.cluster.run(200);
      expect(scrub(stage)).toMatchObject({ ageMs: null, damage: [{ base: 5, end: 6 }] });
      expect(scrub(stage).checkedBytes).toBeLessThan(30_000);
    }));

  it('repairs a batch with a valid CRC that its own replica did not write', () =>
    tell(OFTEN, async (stage) => {
      await stage.topic('t', ON_ALL);
      await write(stage, 4);
      flip(stage, 2, 1, true);
      await stage.cluster.run(2000);
      expect([1, 2, 3].map((node) => isIntact(stage, node, 1))).toEqual([true, true, true]);
      expect(await commandLine(stage).run(clusterStatus, {})).toMatchObject({ code: 0 });
    }));

  it('reports valid copies that differ, overwrites neither, and notices when they agree', () =>
    tell(OFTEN, async (stage) => {
      const { run, text } = commandLine(stage);
      await stage.topic('t', ON_ALL);
      await write(stage, 4);
      flip(stage, 2, 1, true);
      listAsWritten(stage, 2);
      await stage.cluster.run(2000);
      expect(await text(clusterStatus, {})).toMatch(/copies differ +nodes 1 and 2: t-0, offsets 0 to 3[^]*degraded/);
      expect(await run(verifyPartitions, 't', 0, { repair: true })).toMatchObject({
        code: 10,
        damaged: [],
        mismatches: [{ nodes: [1, 2] }, { nodes: [2, 3] }],
      });
      expect([1, 2, 3].map((node) => isIntact(stage, node, 1))).toEqual([true, false, true]);
      flip(stage, 2, 1, true);
      await stage.cluster.run(61_000);
      expect(await run(clusterStatus, {})).toMatchObject({ code: 0 });
    }));

  it.each([
    ['compaction', { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0' }],
    ['retention', { 'retention.bytes': '100000' }],
  ])('raises no alarm during %s and an unclean election', (_, configs) =>
    tell({ nodes: 5, voters: 3, segmentBytes: 30_000, settings: ['log.scrub.interval.ms=100'] }, async (stage) => {
      const { cluster } = stage;
      await cluster.wait(
        stage.admin.alterConfigs({ kind: 'broker', node: 4 }, [{ key: 'log.cleaner.backoff.ms', value: '100' }]),
      );
      await stage.topic('t', { assignments: [[4, 5]], configs });
      const more = (key) => write(stage, 8, Buffer.from(key));
      await more('a');
      await cluster.run(500);
      cluster.kill(5);
      await more('b');
      cluster.kill(4);
      cluster.startDead([4]);
      await cluster.run(1000);
      await electUncleanly(stage, 't');
      await more('c');
      await cluster.startAll();
      await cluster.run(2000);
      for (const node of [4, 5]) expect(scrub(stage, node)).toMatchObject({ damage: [], mismatches: [] });
      expect(scrub(stage, 4).checkedBytes).toBeGreaterThan(0);
    }),
  );

  it.each([
    [1, 'log', 5],
    [1, 'log', 200],
    [1, 'snapshot', 20],
    [3, 'log', 200],
  ])('heals the metadata of %i nodes with a bad %s at byte %i', (nodes, kind, byte) =>
    tell({ nodes, ...OFTEN }, async (stage) => {
      const { cluster } = stage;
      await stage.topic('t', { replicationFactor: 1 });
      if (kind === 'snapshot') await cluster.wait(cluster.node(1).node.metadata.replaceFiles());
      await write(stage, 1);
      cluster.machine(1).disk.flipBit(pathOf(stage, new RegExp(`@metadata/.*\\.${kind}$`)), 8 * byte);
      await cluster.run(2000);
      await stage.topic('later', { replicationFactor: 1 });
      expect(scrub(stage).damage).toEqual([]);
      await cluster.wait(cluster.stop(1));
      await cluster.startAll();
      expect([...cluster.node(1).node.image().topicsByName.keys()].sort()).toEqual(['later', 't']);
      expect(await commandLine(stage).run(verifyPartitions, undefined, undefined, {})).toMatchObject({
        code: 0,
        damaged: [],
      });
    }),
  );

  it.each([
    ['a short file', (disk, path) => disk.truncateAtRest(path, 100)],
    ['a bad last batch', (disk, path) => disk.flipBit(path, 8 * disk.cachedBytes(path).length - 20)],
    ['a bad first header', (disk, path) => disk.flipBit(path, 8 * 9)],
    [
      'bad headers throughout',
      (disk, path) => {
        const bytes = Buffer.from(disk.cachedBytes(path));
        for (let at = 0; at + 12 + bytes.readInt32BE(at + 8) < bytes.length; at += 12 + bytes.readInt32BE(at + 8))
          disk.flipBit(path, 8 * (at + 16));
      },
    ],
  ])('lets a single node crash and start after %s in a trimmed metadata log', (_, damage) =>
    alone([...OFTEN.settings, 'metadata.snapshot.bytes=4096'], 1, async (stage) => {
      const { cluster } = stage;
      const { store } = cluster.node(1);
      let value = 1e9;
      const change = () =>
        cluster.wait(
          stage.admin.alterConfigs({ kind: 'topic', name: 't' }, [{ key: 'retention.ms', value: `${(value += 1)}` }]),
        );
      while (store.metadataSnapshots.newest() === null) await change().then(() => cluster.run(50));
      await change();
      await cluster.wait(store.checkpoint());
      damage(cluster.machine(1).disk, pathOf(stage, /@metadata\/.*\.log$/));
      await cluster.run(2000);
      cluster.kill(1);
      await cluster.startAll();
      expect(cluster.image().topicsByName.get('t').configs.get('retention.ms')).toBe(`${value}`);
    }),
  );
});

describe('partition verify', () => {
  it.each([true, false])('lists repaired damage, and outlasts the request timeout (repair: %s)', (repair) =>
    tell({}, async (stage) => {
      const { run, text, bars } = commandLine(stage, 1000);
      await stage.topic('t', ON_ALL);
      await write(stage, 6);
      const range = flip(stage, 2, 3);
      const { disk } = stage.cluster.machine(3);
      disk.stall('read');
      stage.cluster.clientPorts('timer').clock.setTimer(3000, () => disk.unstall());
      const { code, damaged } = await run(verifyPartitions, 't', undefined, { repair });
      expect([code, damaged]).toEqual([0, [{ topic: 't', partition: 0, node: 2, ...range, repaired: true }]]);
      expect(bars).toContainEqual(expect.stringMatching(/^\[#+-+\] \d+%/));
      expect(await run(verifyPartitions, 't', 0, {})).toMatchObject({
        damaged: [],
        checkedBytes: 3 * logBytes(stage, 1).length,
      });
      expect(await text(clusterStatus, {})).toMatch(/oldest scrub +0.0 days ago\nrepaired +node 2: 1 range/);
    }),
  );

  it('exits with 10 for damage without a good copy, which then shows everywhere', () =>
    tell(SMALL, async (stage) => {
      const { run, text, request } = commandLine(stage);
      await stage.topic('t', ON_ALL);
      await write(stage, 4);
      const damaged = [1, 2, 3].map((node) => ({ node, ...flip(stage, node, 2) }));
      expect(await run(verifyPartitions, undefined, undefined, { repair: true })).toMatchObject({
        code: 10,
        checkedReplicas: 6,
        damaged,
      });
      expect(await run(describePartition, 't', 0)).toMatchObject({ damaged });
      expect(await text(describePartition, 't', 0)).toMatch(/damaged +node 3: t-0, offsets 2 to 2/);
      expect((await run(clusterStatus, {})).reasons.toSorted()).toEqual(
        [1, 2, 3].map((node) => `node ${node} has damaged records in t-0`),
      );
      expect((await request(2, '/metrics')).body).toContain('\nflotilla_damaged_ranges 1\n');
      expect((await request(2, '/metrics')).body).toContain('\nflotilla_health{state="degraded"} 1\n');
      const { ok } = serveApi(stage.cluster);
      expect((await ok('GET /topics/t')).health.reasons).toEqual(['1 partition with damaged records']);
      expect((await ok('GET /topics/t/partitions?problems')).partitions).toMatchObject([
        { partition: 0, health: { state: 'degraded', reasons: ['damaged records on nodes 1, 2 and 3'] } },
      ]);
      expect((await request(2, '/v1/doctor')).body).toContain('"check":"damage","node":2,"severity":"error"');
      await stage.cluster.wait(stage.admin.deleteTopic('t'));
      await stage.cluster.run(300);
      expect(await run(clusterStatus, {})).toMatchObject({ code: 0 });
    }));

  it('names the replicas that it could not check', () =>
    tell({ voters: 1 }, async (stage) => {
      await stage.topic('t', ON_ALL);
      stage.cluster.kill(3);
      await stage.cluster.run(500);
      expect(await commandLine(stage).run(verifyPartitions, 't', 0, {})).toMatchObject({
        code: 10,
        unchecked: [{ reason: 'node 3 is not connected' }],
      });
    }));

  it('refuses bad input, limits its jobs, and cancels them', () =>
    alone([], 1, async (stage) => {
      const { request } = commandLine(stage);
      const post = (rest) => request(1, `/v1/verifications${rest}`, { method: 'POST', confirm: 'verify' });
      const refused = {
        'topic=x': 404,
        'topic=t&partition=1': 404,
        'topic=t&partition=': 404,
        'partition=0': 400,
        'repair=1': 400,
      };
      for (const [query, status] of Object.entries(refused)) expect(await post(`?${query}`)).toMatchObject({ status });
      stage.cluster.machine(1).disk.stall('read');
      const { id } = JSON.parse((await post('')).body);
      for (const status of [200, 200, 200, 429]) expect(await post('')).toMatchObject({ status });
      await post(`/${id}/cancel`);
      expect(await request(1, `/v1/verifications/${id}`)).toMatchObject({ status: 410 });
      expect(await post('')).toMatchObject({ status: 200 });
    }));
});
