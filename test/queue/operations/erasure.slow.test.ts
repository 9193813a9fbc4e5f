/** What is deleted or erased leaves every file of every node, and does not come back under a reused name. */
import { expect, it } from 'vitest';
import { decodeImage, encodeImage, encodeRecord } from '../../../src/cluster/metadata/index.ts';
import { Rig } from '../../rigs/forwarding-rig.ts';
import { QueueRig, texts } from '../queue-rig.ts';
import { bodies, routingStory } from '../../rigs/routing-rig.ts';
import { tell } from '../../rigs/story.ts';

const SECRET = 'a secret body';

const filesWith = (cluster, text) =>
  cluster.numbers().flatMap((node) => {
    const { disk } = cluster.machine(node);
    const has = (bytes) => bytes !== null && Buffer.from(bytes).includes(text);
    return disk.paths().filter((path) => has(disk.cachedBytes(path)) || has(disk.durableBytes(path)));
  });

it.each(['nothing', 'a follower', 'every node'])('erases finished messages while %s restarts', (who) =>
  tell({}, async (stage) => {
    const { cluster } = stage;
    const rig = await QueueRig.create(stage);
    await rig.publish([SECRET, 'kept']);
    await rig.settle(await rig.take(1), 'ack');
    expect(filesWith(cluster, SECRET).filter((path) => path.endsWith('.journal'))).toHaveLength(3);
    if (who === 'a follower') cluster.kill((rig.leaderNode % 3) + 1);
    expect(await cluster.wait(rig.leader.history.erase(''))).toBe('erased');
    if (who === 'every node') for (const node of cluster.numbers()) cluster.powerLoss(node);
    cluster.startDead();
    await cluster.run(40_000);
    expect(filesWith(cluster, SECRET)).toEqual([]);
    expect(texts(await rig.take(2))).toEqual(['kept']);
  }),
);

it.each(['virtual host', 'exchange'])('deletes the delayed messages of a deleted %s', (what) =>
  routingStory({ nodes: 1 }, async ({ cluster, connect, ok, routing }) => {
    const declare = async (vhost) => {
      await ok(routing().createVhost(vhost));
      const client = connect(1, { vhost });
      await client.exchange('later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'fanout' } });
      await client.bind('later', await client.queue('jobs'));
      return client;
    };
    const [first, other] = [await declare('tenant'), await declare('other')];
    for (const delayMs of [1000, 86_400_000]) await ok(first.publish('later', '', SECRET, { delayMs }));
    await ok(other.publish('later', '', 'other', { delayMs: 30_000 }));
    await ok(what === 'exchange' ? first.session.deleteExchange('later') : routing().deleteVhost('tenant'));
    const second = await declare('tenant');
    await ok(second.publish('later', '', 'second', { delayMs: 30_000 }));
    await cluster.run(70_000);
    expect([bodies(await second.take('jobs')), bodies(await other.take('jobs'))]).toEqual([['second'], ['other']]);
    expect(filesWith(cluster, SECRET)).toEqual([]);
    expect(JSON.stringify(routing().exchanges('tenant'))).not.toContain('instance');
  }),
);

it.each(['/', 'tenant'])('keeps the delayed messages of an auto-delete exchange as long as vhost %s', (vhost) =>
  routingStory({ nodes: 1 }, async (story) => {
    const { cluster, connect, ok, routing } = story;
    const declare = async () => {
      await ok(routing().createVhost(vhost));
      const client = connect(1, { vhost });
      const options = { autoDelete: true, arguments: { 'x-delayed-type': 'fanout' } };
      await client.exchange('later', 'x-delayed-message', options);
      await client.bind('later', await client.queue('jobs'));
      return client;
    };
    const first = await declare();
    await ok(first.publish('later', '', 'kept', { delayMs: 30_000 }));
    await ok(first.publish('later', '', SECRET, { delayMs: 86_400_000 }));
    await ok(first.session.deleteQueue('jobs', {}));
    await cluster.run(15_000);
    const second = await declare();
    await cluster.run(20_000);
    expect(bodies(await second.take('jobs'))).toEqual(['kept']);
    if (vhost === '/') return;

    await ok(second.session.deleteQueue('jobs', {}));
    await cluster.run(15_000);
    await ok(routing().deleteVhost(vhost));
    await declare();
    await cluster.run(80_000);
    expect(filesWith(cluster, SECRET)).toEqual([]);
  }),
);

it('restores instances', () =>
  routingStory({ nodes: 1 }, async ({ cluster, rig }) => {
    const restore = (change) => {
      const records = [Buffer.from(encodeRecord({ kind: 'routing-changed', change })).toString('base64')];
      const command = { kind: 'restore-metadata', records, nextProducerId: 0, validateOnly: false };
      return cluster.wait(rig.node().commands().submit(command, 5000));
    };
    const delayed = { type: 'x-delayed-message', arguments: { 'x-delayed-type': 'fanout' } };
    await restore({ kind: 'create-vhost', vhost: 'tenant', instance: 'v' });
    await restore({
      kind: 'declare-exchange',
      exchange: { vhost: 'tenant', name: 'later', instance: 'x', ...delayed },
    });
    const { vhosts, vhostInstances, exchanges } = decodeImage(encodeImage(rig.node().image())).image.routing;
    const instances = [...vhostInstances.values(), ...[...exchanges.values()].map(({ instance }) => instance)];
    expect([vhosts.has('tenant'), instances]).toEqual([true, ['v', 'x']]);
  }));

it('deletes the half messages of a deleted topic', () =>
  tell({ nodes: 1 }, async (stage) => {
    const [rig, { cluster }] = [new Rig(stage), stage];
    const prepare = (topic, value) =>
      rig.ok(rig.messages().prepare('shop', topic, { value: Buffer.from(value) }, { checkAfterMs: 0 }));
    const commit = (id) => rig.ok(rig.messages().decide('shop', id, 'commit'));
    for (const topic of ['orders', 'other']) await rig.queue(topic);
    const [early, late] = [await prepare('orders', SECRET), await prepare('orders', SECRET)];
    const other = await prepare('other', 'other');
    await rig.ok(rig.operations.run('delete', { topic: 'orders' }));
    await rig.queue('orders');
    const fresh = await prepare('orders', 'fresh');
    await commit(early);
    const checks = await rig.ok(rig.messages().checkBacks('shop', { max: 9, waitMs: 100 }));
    await cluster.run(70_000);
    for (const id of [late, other, fresh]) await commit(id);
    await rig.drained('__half.shop');
    expect([await rig.values('orders'), await rig.values('other')]).toEqual([['fresh'], ['other']]);
    expect(checks.map(({ id }) => id)).toEqual([other, fresh]);
    expect(filesWith(cluster, SECRET)).toEqual([]);
  }));
