/** Publishes to a leader whose queue index stays unavailable, as during a long rebuild. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { IndexStore } from '../../../src/queue/engine/index-store/index.ts';
import { encodeSeal } from '../../../src/queue/routing/lifecycle/deletion-check.ts';
import { bodies, routingStory } from '../../rigs/routing-rig.ts';

/** Restarts the only node. It loads no index until the returned function is called. */
async function restartWithoutIndex(cluster): Promise<() => void> {
  await cluster.wait(cluster.stop(1));
  let load = (): void => undefined;
  const promise = new Promise<void>((resolve) => (load = resolve));
  const spy = vi.spyOn(IndexStore.prototype, 'settled').mockReturnValue(promise);
  onTestFinished(() => spy.mockRestore());
  await cluster.wait(cluster.start(1));
  return load;
}

it('a queue takes publishes without its index, unless it refuses them at a length limit', () =>
  routingStory({ nodes: 1 }, async ({ cluster, connect, ok, refused }) => {
    await connect(1).queue('empty');
    await connect(1).queue('used', { 'x-max-length': 10 });
    await connect(1).queue('limited', { 'x-max-length': 1, 'x-overflow': 'reject-publish' });
    for (const name of ['used', 'limited']) await ok(connect(1).publish('', name, 'before'));
    const load = await restartWithoutIndex(cluster);
    const client = connect(1);
    for (const name of ['empty', 'used']) await ok(client.publish('', name, 'first'));
    let isConfirmed = false;
    void Promise.resolve(client.publish('', 'used', 'second')).then(({ kind }) => (isConfirmed = kind === 'ok'));
    await cluster.until(() => isConfirmed, 200, 'a confirm without another wait');
    await refused(client.publish('', 'limited'));
    load();
    expect(bodies(await client.take('empty'))).toEqual(['first']);
    expect(bodies(await client.take('used'))).toEqual(['before', 'first', 'second']);
    expect(bodies(await client.take('limited'))).toEqual(['before']);
  }));

it('a sealed queue takes no publish without its index, and an unsealed one does', () =>
  routingStory({ nodes: 1 }, async ({ cluster, connect, ok, refused, rig }) => {
    for (const name of ['sealed', 'unsealed']) {
      await ok(connect(1).publish('', await connect(1).queue(name)));
      const leader = await cluster.wait(rig.node().queueEngine.whenLeader(cluster.replica(1, name, 0)));
      leader.setSeal(encodeSeal({ attempt: 'a', messages: 1, partitions: 1 }));
      if (name === 'unsealed') leader.setSeal(null);
      await cluster.wait(leader.confirmLeadership());
    }
    const load = await restartWithoutIndex(cluster);
    await ok(connect(1).publish('', 'unsealed'));
    await refused(connect(1).publish('', 'sealed'));
    load();
  }));
