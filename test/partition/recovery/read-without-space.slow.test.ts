/** ENOSPC from a read takes no replica offline, so whatever loads its state from the log must continue when there is space. */
import { expect, it } from 'vitest';
import { withClient } from '../../rigs/job-rig.ts';

const OPTIONS = { segmentBytes: 1024, settings: ['tail.max.bytes=0'] };
const VALUES = Array.from({ length: 12 }, (_, index) => `${index}`.padEnd(300, 'x'));

/** Restarts the node. From the end of its recovery, the files under `path` cannot be opened for three seconds. */
async function restartWithoutSpace(cluster, path: string): Promise<void> {
  await cluster.wait(cluster.stop(1));
  await cluster.wait(cluster.start(1));
  const mend = cluster.machine(1).disk.inject({ operation: 'open', path, error: 'full', times: Infinity });
  await cluster.untilReady();
  await cluster.run(3000);
  mend();
  await cluster.run(3000);
}

it('rebuilds the producer state, and refuses writes until then', () =>
  // With small segments, a saved state would cover the whole log.
  withClient({ settings: OPTIONS.settings }, async ({ cluster, client, run }) => {
    await run(client.createTopic('t', { partitions: 1 }));
    for (const value of VALUES) await run(client.produce('t', value));
    await run(cluster.stop(1));
    await cluster.wait(cluster.start(1));
    await cluster.untilReady();
    const mend = cluster.machine(1).disk.inject({ operation: 'open', path: '/t-0', error: 'full', times: Infinity });
    const { producers, replica } = cluster.replica(1, 't', 0);
    replica.log.set.ports.files.closeIdle();
    producers.rebuild();
    await cluster.run(3000);
    expect(producers.blockedBy).toMatch(/disk is full/);
    mend();
    await cluster.run(3000);
    expect([producers.ready, producers.blockedBy]).toEqual([true, null]);
    expect(await run(client.produce('t', 'later'))).toMatchObject({ offset: VALUES.length });
  }));

it('delivers the messages of a queue', () =>
  withClient(OPTIONS, async ({ cluster, client, run, drain }) => {
    const queue = await run(client.queue('q', { partitions: 1 }));
    for (const value of VALUES) await run(queue.send(value));
    await restartWithoutSpace(cluster, '/q-0');
    await run(queue.send('later'));
    expect(await drain(queue)).toEqual([...VALUES, 'later'].sort());
  }));

it('loads the committed offsets', () =>
  withClient(OPTIONS, async ({ cluster, client, run }) => {
    await run(client.createTopic('t', { partitions: 1 }));
    await run(client.produce('t', 'one'));
    let isHandled = false;
    const consumer = await run(client.consume('t', () => void (isHandled = true), { group: 'g', from: 'earliest' }));
    await cluster.until(() => isHandled, 30_000, 'the record');
    await run(consumer.stop());
    const before = await run(client.groupLag('g'));
    expect(before).not.toBeNull();
    await restartWithoutSpace(cluster, '/__consumer_offsets');
    expect(await run(client.groupLag('g'))).toEqual(before);
  }));
