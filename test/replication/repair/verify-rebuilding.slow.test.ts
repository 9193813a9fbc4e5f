/** A replica that has lost its records has no damaged batch, but is not whole. */
import { expect, it } from 'vitest';
import { allGroups } from '../../../src/partition/scrub/node-scrub.ts';
import { VerifyJob } from '../../../src/partition/scrub/verify-job.ts';
import { removeDirectory, stages } from '../../rigs/damage.ts';
import { write } from './scrub-rig.ts';
import { tell } from '../../rigs/story.ts';

it('lists replicas that are being rebuilt as unchecked', () =>
  tell({ nodes: 3 }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { configs: { replication: 'quorum' } });
    await write(stage, 3);
    for (const node of [1, 2, 3]) await cluster.wait(cluster.stop(node));
    for (const node of [1, 2]) removeDirectory(stage, node);
    cluster.startDead();
    await cluster.until(() => stages(stage).includes('rebuilding'), 60_000, 'a rebuild');
    const { node } = cluster.node(3);
    const ports = { rpc: node.rpc, clock: node.options.ports.clock, image: () => node.image() };
    const job = new VerifyJob(ports, allGroups(node.image()), true);
    await cluster.until(() => job.isDone, 10_000, 'the verification');
    expect(job.poll('').result.unchecked.map(({ reason }) => reason)).toContain('the replica is being rebuilt');
  }));
