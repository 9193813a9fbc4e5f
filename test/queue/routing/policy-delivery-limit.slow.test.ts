/** A policy's delivery limit on classic queues, which have none in RabbitMQ. */
import { expect, it } from 'vitest';
import { routingStory } from '../../rigs/routing-rig.ts';

it('drops no message of a classic queue, unless the policy names classic queues', () =>
  routingStory({ nodes: 1 }, async ({ cluster, connect, ok, rig, routing }) => {
    const client = connect(1);
    const definition = { 'delivery-limit': 0 };
    await ok(routing().setPolicy('/', { name: 'all', pattern: '^all', applyTo: 'queues', priority: 0, definition }));
    await ok(
      routing().setPolicy('/', { name: 'c', pattern: '^named', applyTo: 'classic_queues', priority: 0, definition }),
    );
    const queues = {
      'all-classic': {},
      'all-quorum': { 'x-queue-type': 'quorum' },
      'all-routed': { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' },
      named: {},
      dead: {},
    };
    for (const [name, given] of Object.entries(queues)) await client.queue(name, given);
    await client.queue('all-exclusive', {}, { exclusive: true });
    const names = ['all-classic', 'all-exclusive', 'all-quorum', 'all-routed', 'named'];
    for (const name of names) {
      await ok(client.publish('', name));
      const fetched = await ok(client.session.get(name));
      await ok(fetched.settle(fetched.delivery, { kind: 'release', delayMs: 0 }));
    }
    await cluster.run(500);
    const counts = [];
    for (const name of [...names, 'dead']) counts.push(await client.count(name));
    expect(counts).toEqual([1, 1, 0, 0, 0, 1]);
    expect(rig.node().ignoredOptions.list()).toMatchObject([{ option: 'delivery-limit' }]);
  }));
