/** Elections of restarted voters while the replica on node 4 is offline. */
import { describe, expect, it } from 'vitest';
import { BOUNDS } from '../../../chaos/checkers/convergence.ts';
import type { Stage } from '../../../chaos/workload/index.ts';
import { removeDirectory, stages, untilActive } from '../../rigs/damage.ts';
import { tell } from '../../rigs/story.ts';

const PATH = /logs\/t-0\.[^/]*\/.*\.log$/;

async function write(stage: Stage): Promise<void> {
  const writer = stage.writer({ topic: 't' }).start();
  await stage.cluster.until(() => writer.acked >= 3, 10_000, 'acknowledgements');
  writer.stop();
  await stage.quiet();
}

const untilLed = ({ cluster }: Stage): Promise<number> =>
  cluster.until(() => cluster.leader('t', 0) !== null, BOUNDS.leaders, 'a leader');

describe('a quorum partition with an offline voter', () => {
  const settings = ['election.compare.wait.ms=30000'];
  const story = (plot: (stage: Stage) => Promise<void>) =>
    tell({ nodes: 4, voters: 1, settings }, async (stage) => {
      await stage.topic('t', { assignments: [[4, 2, 3]], configs: { replication: 'quorum' } });
      await write(stage);
      await plot(stage);
    });

  it.each(['io', 'denied'] as const)('a rolled-back voter waits for the only complete log (%s)', (error) =>
    story(async (stage) => {
      const { cluster } = stage;
      const snapshot = cluster.machine(2).disk.snapshot();
      cluster.kill(3);
      await write(stage);
      for (const node of [2, 4]) cluster.kill(node);
      cluster.machine(2).disk.restore(snapshot);
      const mend = cluster.machine(4).disk.inject({ operation: 'open', path: PATH, error, times: Infinity });
      cluster.startDead();
      await cluster.run(15_500);
      expect([stages(stage)[0], cluster.leader('t', 0)]).toEqual([error === 'io' ? 'failed' : 'blocked', null]);
      mend();
      await untilLed(stage);
      await untilActive(stage);
      await stage.end();
    }),
  );

  it('nobody waits for an unread log that has nothing more', () =>
    story(async (stage) => {
      const { cluster } = stage;
      for (const node of [4, 2, 3]) await cluster.wait(cluster.stop(node));
      cluster.machine(4).disk.inject({ operation: 'open', path: PATH, error: 'denied', times: Infinity });
      cluster.startDead();
      await cluster.untilReady();
      await untilLed(stage);
      expect(stages(stage)[0]).toBe('blocked');
    }));

  it('the election goes on if a longer log is gone', () =>
    story(async (stage) => {
      const { cluster } = stage;
      await cluster.run(100);
      const partition = cluster.replica(4, 't', 0);
      const writer = stage.writer({ topic: 't' }).start();
      for (const node of [2, 3]) cluster.kill(node);
      await cluster.until(() => partition.replica.durableEnd > partition.highWatermark, 1000, 'an uncommitted batch');
      writer.stop();
      cluster.kill(4);
      removeDirectory(stage, 4);
      cluster.startDead();
      await cluster.untilReady();
      await untilLed(stage);
    }));
});
