/** Stories about groups whose members speak both protocols, and of coordinators that begin with a compacted log. */
import { describe, expect, it } from 'vitest';
import { Rollout, startWorkload } from '../../../chaos/workload/index.ts';
import type { Stage, WorkloadShape } from '../../../chaos/workload/index.ts';
import { quietWorkload } from '../../chaos/workload/quiet-workload.ts';
import { tell } from '../../rigs/story.ts';

const MAIN = { partitions: 4, replicas: 3, minInsync: null, denseIndex: false } as const;

/** Every node dies once, and commits go on. */
async function killEach({ cluster }: Stage, commits: () => number): Promise<void> {
  for (const node of cluster.numbers()) {
    const before = commits();
    cluster.kill(node);
    await cluster.until(() => commits() > before + 20, 40_000, 'commits go on');
    await cluster.wait(cluster.start(node));
    await cluster.untilReady();
  }
}

async function play(stage: Stage, shape: Partial<WorkloadShape>, group: string): Promise<void> {
  await startWorkload(stage, { ...quietWorkload(3), main: MAIN, writers: 1, everyMs: 25, ...shape });
  const { cluster } = stage;
  const commits = (): number => stage.group(group).commits;
  await cluster.until(() => commits() > 20, 30_000, 'commits');
  await killEach(stage, commits);
}

describe('a group whose members change their protocol', () => {
  it('loses no commit, and agrees in the end', async () => {
    await tell({}, async (stage) => {
      await play(stage, { migrants: 3 }, 'm');
      const moves = (): number => stage.workers.reduce((sum, one) => sum + (one instanceof Rollout ? one.count : 0), 0);
      await stage.cluster.run(15_000);
      expect(moves()).toBeGreaterThan(0);
      await stage.end();
    });
  });
});

describe('a coordinator that begins with a compacted log', () => {
  it('knows all groups and what they have committed', async () => {
    await tell({}, async (stage) => {
      await play(stage, { heartbeaters: 2, coordinatorLogs: { segmentMs: 200, backoffMs: 200 } }, 'h');
      expect(stage.markers.has('compacted-groups-replayed')).toBe(true);
      await stage.end();
    });
  });
});
