/** Nodes that are 600 ms apart, with the timeouts raised to suit that. */
import { expect, it } from 'vitest';
import { Stage } from '../../chaos/workload/index.ts';
import { linkTable } from '../../src/cli/commands/link-table.ts';
import { openClient } from '../../src/client/index.ts';
import { NodeView } from '../../src/protocols/http/index.ts';
import { timeoutAdvice } from '../../src/protocols/http/inspection/link-checks.ts';
import { checkNode } from '../../src/protocols/http/inspection/node-checks.ts';
import { bytes, SimNodes } from '../log/harness.ts';
import { Backup } from '../rigs/restore-rig.ts';
import { tell } from '../rigs/story.ts';

const SETTINGS = [
  'peer.heartbeat.ms=800',
  'election.timeout.min.ms=2400',
  'election.timeout.max.ms=4800',
  'broker.session.timeout.ms=8000',
  'replica.lag.time.max.ms=12000',
];

function separate(world, machines, roundTripMs = 600) {
  for (const from of machines)
    for (const to of machines) if (from !== to) world.network.setLatency(from, to, { least: roundTripMs / 2, tail: 5 });
}

it('form a cluster, hand over a quorum partition, take a backup and serve a limited queue', async () => {
  const stage = new Stage({ seed: 1, nodes: 3, settings: SETTINGS });
  const { cluster, admin } = stage;
  separate(
    cluster.world,
    cluster.numbers().map((node) => cluster.machine(node)),
  );
  await stage.open();

  await stage.topic('t', { assignments: [[1, 2, 3]], configs: { replication: 'quorum' } });
  await stage.wait(cluster.stop(1));
  cluster.startDead();
  await cluster.until(() => cluster.isReady(1) && cluster.record('t', 0).isr.length === 3, 30_000, 'node 1 is back');
  if (cluster.leader('t', 0) !== 1) await stage.wait(admin.electLeader('t', 0, 'preferred'));

  expect((await Backup.of(stage)).manifest.partitions).toHaveLength(1);

  const client = openClient(cluster.client('app'), () => undefined);
  const queue = await stage.wait(client.queue('q', { partitions: 3, maxConcurrency: 2 }));
  await stage.wait(Promise.all([...'abcdef'].map((id) => queue.send(id, { key: id }))));
  const done: string[] = [];
  queue.work((job) => void done.push(job.text()));
  await cluster.until(() => done.length === 6, 60_000, 'all jobs are done');
  expect(done.toSorted().join('')).toBe('abcdef');
});

it('show their links, and name the timeouts that suit them', () =>
  tell({}, async ({ cluster }) => {
    cluster.world.network.shape([cluster.machine(1), cluster.machine(2)], [cluster.machine(3)], { roundTripMs: 280 });
    await cluster.run(25_000);
    const { node } = cluster.node(1);
    const view = new NodeView(node, () => true);
    const lines = linkTable([{ node: 1, links: view.quorum().links }, { node: 2 }]).split('\n');
    expect(lines.slice(1)).toEqual([
      expect.stringMatching(/1 +2 +0\.\d ms/),
      expect.stringMatching(/1 +3 +28\d ms +28\d ms .* no/),
    ]);
    expect(linkTable([{ node: 2 }])).toBeNull();
    expect(view.metrics()).toContainEqual(
      expect.objectContaining({
        name: 'flotilla_link_round_trip_seconds',
        labels: { peer: '3' },
        value: expect.closeTo(0.285, 2),
      }),
    );

    const measured = { disk: { failure: 'not measured' }, eventLoopLagMs: 0, descriptorLimit: 65_536 };
    const { severity, fix } = checkNode(node, measured).find(({ check }) => check === 'links');
    const advised = fix.match(/[a-z.]+=\d+/g);
    expect([severity, advised]).toEqual(['warning', expect.arrayContaining(['election.timeout.min.ms=1200'])]);
    expect(timeoutAdvice(cluster.config(1, advised).timing, 280)).toEqual([]);
    expect(timeoutAdvice(cluster.config(1).timing, 150)).toEqual([]);
  }));

it('form the group of an embedded log, even if a round trip exceeds the default handshake timeout', async () => {
  const nodes = new SimNodes('far');
  separate(
    nodes.world,
    nodes.ids.map((id) => nodes.machine(id)),
    2500,
  );
  const logs = await nodes.openAll({ heartbeatMs: 2500, electionTimeoutMs: 10_000 });
  const offsets = await nodes.run(Promise.all(logs.map((log) => log.append(bytes('entry')))));
  expect(new Set(offsets).size).toBe(3);
});
