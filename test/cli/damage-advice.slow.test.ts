/** What other commands say about a partition whose batch is damaged on every replica. */
import { expect, it } from 'vitest';
import { beginBackup } from '../../src/client/index.ts';
import { SMALL } from '../rigs/damage.ts';
import { commandLine, flip, write } from '../replication/repair/scrub-rig.ts';
import { tell } from '../rigs/story.ts';

async function damageEveryCopy(stage): Promise<void> {
  await stage.topic('t', { assignments: [[1, 2, 3]] });
  await write(stage, 10);
  for (const node of [1, 2, 3]) flip(stage, node, 2);
}

it('a backup names the damage and the recovery, also if it last asked a node without a replica', () =>
  tell({ ...SMALL, nodes: 5 }, async (stage) => {
    const { cluster } = stage;
    await damageEveryCopy(stage);
    for (const callTimeoutMs of [1000, 1500, 2000, 2500, 3000, 4000]) {
      const session = await cluster.wait(beginBackup(cluster.client(`backup${callTimeoutMs}`, { callTimeoutMs })));
      const partition = session.cut.partitions.find(({ topic }) => topic === 't');
      const failure = await cluster.wait(session.read(partition, 2, 1 << 20).catch((error) => error));
      expect(failure.message).toMatch(/offsets 2 to 2 are damaged.*flotilla partition recover t 0/);
      await cluster.wait(session.end('failed'));
    }
  }));

it('the history of the partition names an accepted gap', () =>
  tell(SMALL, async (stage) => {
    const { cluster } = stage;
    await damageEveryCopy(stage);
    const leader = cluster.leader('t', 0);
    expect(await cluster.wait(cluster.node(leader).node.losses.accept('t', 0))).toMatchObject({ kind: 'accepted' });
    const { body } = await commandLine(stage).request(leader, '/v1/history/partitions/t/0');
    expect(body).toContain('gaps-changed');
    expect(body).not.toContain('unknown');
  }));
