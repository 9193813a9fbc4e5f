/** Nodes whose key-value store or journal was damaged while the whole cluster was down. */
import { expect, it } from 'vitest';
import { removeTreeAtRest } from '../../../chaos/sim/index.ts';
import { untilFull } from '../../rigs/damage.ts';
import { tell } from '../../rigs/story.ts';

const REBUILD = { settings: ['data.rebuild.on.damage=true'] };
const DAMAGE = {
  'key-value store': (machine) => machine.damageStore('/data/meta', { kind: 'lose-tail', at: 0.5 }),
  journal: ({ disk }) => removeTreeAtRest(disk, '/data/journal'),
};

async function writeAndKill(stage) {
  const { cluster } = stage;
  await stage.topic('t');
  const writer = stage.writer({ topic: 't' }).start();
  await cluster.until(() => writer.acked >= 5, 10_000, 'records are acknowledged');
  writer.stop();
  await cluster.until(() => writer.pending === 0, 10_000, 'all requests are answered');
  for (const node of cluster.numbers()) cluster.kill(node);
}

it.each(Object.entries(DAMAGE))('a node with a damaged %s is rebuilt from its peers', async (_name, damage) => {
  await tell(REBUILD, async (stage) => {
    const { cluster } = stage;
    await writeAndKill(stage);
    damage(cluster.machine(1));
    await cluster.startAll();
    await untilFull(stage);
    expect(cluster.node(1).store.status().quarantine).toMatchObject([{ reason: 'damaged-directory' }]);
    await stage.end();
  });
});

it.each([
  ['by default', {}],
  ['when it is the only voter', { ...REBUILD, nodes: 1 }],
])('a damaged node refuses to start %s', async (_name, options) => {
  await tell(options, async (stage) => {
    await writeAndKill(stage);
    DAMAGE.journal(stage.cluster.machine(1));
    expect(await stage.cluster.wait(stage.cluster.tryStart(1))).toMatchObject({ exitCode: 65 });
  });
});

it('rebuilt nodes do not bootstrap a new, empty cluster', async () => {
  await tell(REBUILD, async (stage) => {
    const { cluster } = stage;
    await writeAndKill(stage);
    for (const node of cluster.numbers()) DAMAGE.journal(cluster.machine(node));
    cluster.startDead();
    await cluster.run(5000);
    expect([cluster.nodes().length, cluster.controller()]).toEqual([3, null]);
  });
});
