/** Clusters whose machines have several workers. Of N machines, machine m has the nodes m, m + N, … */
import { expect, it } from 'vitest';
import { ReassignmentAdmin } from '../../src/client/index.ts';
import { API_TABLE } from '../../src/kafka-wire/index.ts';
import { tell } from '../rigs/story.ts';

it('names the machines in DescribeCluster only to a client that asks for them', async () => {
  await tell({ nodes: 2, workers: 2 }, async ({ cluster }) => {
    const client = cluster.client('asker');
    const machines = async (request) => {
      const { brokers } = await cluster.wait(client.any(API_TABLE.describeCluster.schema, request));
      return brokers.map(({ machineId }) => machineId);
    };
    const stock = { includeClusterAuthorizedOperations: false };
    expect([await machines(stock), await machines({ ...stock, includeMachines: true })]).toEqual([
      [-1, -1],
      [-1, 1],
    ]);
  });
});

it.each(['isr', 'quorum'])(
  'moves one and two %s replicas between the workers of their machines',
  async (replication) => {
    await tell({ nodes: 4, workers: 2 }, async (stage) => {
      const { cluster } = stage;
      await stage.topic('t', { assignments: [[1]], configs: { replication } });
      const writer = stage.writer({ topic: 't', idempotent: true, everyMs: 100 }).start();
      const moves = new ReassignmentAdmin(cluster.client('mover'));
      for (const target of [[3], [1, 2], [3, 4], [1]]) {
        expect(await cluster.wait(moves.alter([{ topic: 't', partition: 0, target }]))).toEqual([]);
        await cluster.until(
          () => !cluster.record('t', 0).reassignment && `${cluster.record('t', 0).replicas}` === `${target}`,
          30_000,
          `t-0 on ${target}`,
        );
      }
      await stage.end();
      expect(writer.acked).toBeGreaterThan(5);
    });
  },
);

it.each([
  ['the leader', true],
  ['the follower', false],
])('never commits on one machine while %s of two voters moves to another worker', async (_, movesLeader) => {
  await tell({ nodes: 4, workers: 2 }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[1, 2]], configs: { replication: 'quorum' } });
    await cluster.until(() => cluster.record('t', 0).leader !== null, 10_000, 'a leader');
    const target = [1, 2].map((node) => ((node === cluster.leader('t', 0)) === movesLeader ? node + 2 : node));
    await cluster.wait(new ReassignmentAdmin(cluster.client('mover')).alter([{ topic: 't', partition: 0, target }]));
    await cluster.until(() => `${cluster.record('t', 0).replicas}` === `${target}`, 10_000, 'the move');
    const entries = cluster.replica(Math.min(...target), 't', 0).replica.core.log.voters;
    expect(entries.map(({ voters }) => new Set(voters.map(({ node }) => cluster.firstWorker(node))).size)).toEqual([
      2, 2,
    ]);
  });
});

it('hands all leaderships of a stopping machine to other machines', async () => {
  await tell({ nodes: 6, workers: 2 }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { partitions: 6, replicationFactor: 3 });
    const own = cluster
      .image()
      .topicsByName.get('t')
      .partitions.filter(({ leader }) => [1, 4].includes(leader));
    expect(own.map(({ leader }) => leader).toSorted((a, b) => a - b)).toEqual([1, 4]);
    await cluster.wait(Promise.all([cluster.stop(1), cluster.stop(4)]));
    for (const { index, leaderTerm } of own) {
      expect([2, 3, 5, 6]).toContain(cluster.leader('t', index));
      expect(cluster.record('t', index).leaderTerm).toBe(leaderTerm + 1);
    }
  });
});
