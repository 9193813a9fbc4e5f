/** A replica that may not use its files steps aside, loses nothing and returns by itself. */
import { describe, expect, it } from 'vitest';
import { finish } from '../../../storage/index.ts';
import type { Stage } from '../../../chaos/workload/index.ts';
import { Producer } from '../../../src/client/index.ts';
import { NodeView } from '../../../src/protocols/http/node-view.ts';
import { counting, errors, fill, segments, SMALL, stages, untilActive } from '../../rigs/damage.ts';
import { tell } from '../../rigs/story.ts';

const ALL = [1, 2, 3];
const READ_ONLY = ['open', 'write', 'truncate', 'rename', 'removeFile'];

function deny({ cluster }: Stage, nodes: readonly number[], operations = READ_ONLY): () => void {
  const fault = { path: '/logs/t-0.', error: 'denied', times: Infinity };
  const mends = nodes.flatMap((node) =>
    operations.map((operation) => cluster.machine(node).disk.inject({ ...fault, operation })),
  );
  return () => mends.forEach((mend) => mend());
}

async function expectNoLoss(stage: Stage): Promise<void> {
  await untilActive(stage);
  expect(stage.cluster.image().uncleanElections).toBe(0);
  await stage.end();
}

describe.each([{ flush: 'always' }, { flush: 'os' }, { replication: 'quorum' }])('with %j', (configs) => {
  it('a leader that may not read hands over, names the file and keeps its segments', () =>
    tell(SMALL, async (stage) => {
      const { cluster } = stage;
      await stage.topic('t', { configs });
      await fill(stage);
      const leader = cluster.leader('t', 0);
      const files = segments(stage, leader, 't');
      const mend = deny(stage, [leader], ['read']);
      const reader = stage.reader({ topic: 't' }).start();
      await cluster.until(() => reader.count >= 40, 10_000, 'all is read');
      await cluster.run(2000);
      expect(counting(stage)).not.toContain(leader);
      expect(finish(new NodeView(cluster.node(leader).node, () => true).hosted('t'))).toMatchObject([
        { stage: 'blocked' },
      ]);
      expect(errors(stage, leader, 'replica is offline')[0]).toContain(files[0].replace(/log$/, ''));
      expect([segments(stage, leader, 't'), cluster.node(leader).node.failed.total]).toEqual([files, 1]);
      mend();
      await expectNoLoss(stage);
    }));

  it.each(['running', 'killed', 'killed before'])('all replicas return from read-only directories (%s)', (fate) =>
    tell({}, async (stage) => {
      const { cluster } = stage;
      await stage.topic('t', { configs });
      await stage.topic('other');
      const writer = stage.writer({ topic: 't', everyMs: 20 }).start();
      await cluster.until(() => writer.acked > 10, 5000, 'records are acknowledged');
      const mend = deny(stage, ALL);
      // Below the minimum ISR, only such a write makes the last replica meet the error.
      if (fate === 'running') stage.writer({ topic: 't', everyMs: 100, acks: 1 }).start();
      // Journaled batches reach their segment within two seconds.
      if (fate !== 'killed before') await cluster.run(3500);
      if (fate !== 'running') for (const node of ALL) cluster.kill(node);
      cluster.startDead();
      await cluster.untilReady();
      const other = stage.writer({ topic: 'other', everyMs: 20 }).start();
      await cluster.until(() => other.acked > 10, 5000, 'other topics work');
      expect(stages(stage)).toEqual(['blocked', 'blocked', 'blocked']);
      expect(await cluster.wait(cluster.node(1).node.losses.accept('t', 0))).toMatchObject({ status: 409 });
      mend();
      await expectNoLoss(stage);
    }),
  );

  it.each([1, 3])('a leader of %i replicas that steps aside returns', (replicationFactor) =>
    tell({}, async (stage) => {
      const { cluster } = stage;
      await stage.topic('t', { configs, replicationFactor });
      const writer = stage.writer({ topic: 't', everyMs: 100 }).start();
      await cluster.until(() => writer.acked > 2, 5000, 'records are acknowledged');
      const leader = cluster.leader('t', 0);
      cluster.node(leader).node.hosting.stepAside(cluster.replica(leader, 't', 0).replica.group, 'a test');
      await cluster.run(1000);
      expect(cluster.leader('t', 0)).not.toBe(leader);
      expect(stages(stage)).toEqual(replicationFactor === 1 ? ['blocked'] : ['active', 'active', 'active']);
      await expectNoLoss(stage);
    }),
  );
});

it('a replica that may not compact is blocked', () =>
  tell(SMALL, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { configs: { 'cleanup.policy': 'compact' } });
    const producer = new Producer(cluster.client('producer'), { acks: 'all', idempotent: false });
    const record = { topic: 't', partition: 0, key: Buffer.from('key'), value: Buffer.alloc(300_000) };
    for (let count = 0; count < 8; count += 1) await cluster.wait(producer.send(record));
    await cluster.wait(cluster.node(1).store.checkpoint());
    const mend = deny(stage, [1], ['rename']);
    void cluster.replica(1, 't', 0).compact().catch(String);
    await cluster.until(() => stages(stage).includes('blocked'), 5000, 'it is blocked');
    await cluster.run(2000);
    mend();
    await untilActive(stage);
    const { log } = cluster.replica(1, 't', 0).replica;
    await cluster.wait(log.integrity.verify({ base: 0, end: 8 }, 1 << 30));
    expect([log.logEnd, log.integrity.holes, cluster.node(1).node.repairs.totals.found]).toEqual([8, [], 0]);
  }));
