/** Everything that asks whether a replica has caught up, with a distant node and writes that never pause. */
import { describe, expect, it } from 'vitest';
import { ReassignmentAdmin } from '../../src/client/index.ts';
import { hasVote } from '../../src/cluster/metadata/index.ts';
import { NodeView } from '../../src/protocols/http/index.ts';
import { bytes, SimNodes } from '../log/harness.ts';
import { tell } from '../rigs/story.ts';

function separate(world, far, near, roundTrip) {
  const latency = { least: roundTrip / 2, tail: roundTrip / 20 };
  for (const other of near) {
    world.network.setLatency(far, other, latency);
    world.network.setLatency(other, far, latency);
  }
}

async function distantNode(stage, node, roundTrip, topic) {
  const { cluster } = stage;
  await stage.topic('t', topic);
  const near = cluster.numbers().filter((other) => other !== node);
  const machines = near.map((other) => cluster.machine(other));
  separate(cluster.world, cluster.machine(node), machines, roundTrip);
  stage.writer({ topic: 't', idempotent: true, everyMs: roundTrip / 8 }).start();
  await cluster.run(10 * roundTrip);
}

describe.each(['isr', 'quorum'])('with %s replication, a distant node', (replication) => {
  const on = (...assignments) => ({ assignments, configs: { replication } });

  it.each([20, 400])('%i ms away is in sync and ready after a restart, and leads again', (roundTrip) =>
    tell({}, async (stage) => {
      const { cluster } = stage;
      await distantNode(stage, 3, roundTrip, on([3, 1, 2]));
      await cluster.wait(cluster.stop(3));
      await cluster.run(500);
      const view = new NodeView((await cluster.wait(cluster.start(3))).node, () => true);
      await cluster.until(() => view.ready() && view.catchingUp() === null, 10_000, 'caught up');
      expect(cluster.record('t', 0).isr).toContain(3);
      if (cluster.leader('t', 0) !== 3) await cluster.wait(stage.admin.electLeader('t', 0, 'preferred'));
      await cluster.until(() => cluster.leader('t', 0) === 3, 3000, 'it leads');
      await stage.end();
    }),
  );

  it('rejoins from behind a log start that moves within every round trip', () =>
    tell({}, async (stage) => {
      const { cluster } = stage;
      await distantNode(stage, 3, 150, on([1, 2, 3]));
      await cluster.wait(cluster.stop(3));
      const { replica } = cluster.replica(cluster.leader('t', 0), 't', 0);
      const committed = [];
      const trim = () => {
        if (committed.push(replica.core.highWatermark) > 10)
          replica.input({ kind: 'advance-log-start', to: committed.shift() });
        return cluster.run(100);
      };
      for (let round = 0; round < 20; round += 1) await trim();
      cluster.launch(3);
      for (let round = 0; round < 100 && !cluster.record('t', 0).isr.includes(3); round += 1) await trim();
      expect(cluster.record('t', 0).isr).toContain(3);
    }));

  it('receives a partition and a vote', () =>
    tell({ nodes: 4, voters: 3 }, async (stage) => {
      const { cluster } = stage;
      await distantNode(stage, 4, 300, on([1, 2, 3]));
      const moves = new ReassignmentAdmin(cluster.client('mover'));
      expect(await cluster.wait(moves.alter([{ topic: 't', partition: 0, target: [1, 2, 4] }]))).toEqual([]);
      await cluster.wait(stage.admin.addVoter(4));
      const hasArrived = ({ replicas, isr }) => replicas.join() === '1,2,4' && isr.includes(4);
      await cluster.until(() => hasArrived(cluster.record('t', 0)), 20_000, 'moved');
      await cluster.until(() => hasVote(cluster.image(), cluster.image().voters, 4), 5000, 'it votes');
      await stage.end();
    }));
});

it('a distant member of an embedded log gets its vote and the leadership', async () => {
  const nodes = new SimNodes('distant');
  const [first] = await nodes.openAll();
  const near = nodes.ids.map((id) => nodes.machine(id));
  separate(nodes.world, nodes.machine(4), near, 300);
  const appends: Promise<number>[] = [];
  let isWriting = true;
  const write = () => {
    appends.push(first.append(bytes('entry')));
    if (isWriting) nodes.world.after(20, write);
  };
  write();
  const far = await nodes.open(4, { voters: [1, 2, 3, 4].map((id) => `${id}@node${id}:7000`) });
  await nodes.run(first.addVoter('4@node4:7000'));
  expect(await nodes.run(first.transferLeadership(4))).toBe(4);
  isWriting = false;
  await nodes.run(Promise.all(appends));
  expect(far.status()).toMatchObject({ role: 'leader', problems: [] });
});
