/** An acquisition that has not left its leader is no attempt, however it ends. */
import { expect, it } from 'vitest';
import { ConsumerSession } from '../../../src/protocols/kafka/handlers/queues/consumer-session.ts';
import { SubscriptionConsumer } from '../../../src/queue/share/subscription-consumer.ts';
import { QueueRig } from '../queue-rig.ts';
import { tell } from '../../rigs/story.ts';

const ONE_ATTEMPT = { 'queue.lock.ms': '1000', 'queue.delivery.limit': '1', 'queue.dead.letter': 'drop' };

/** `outage` runs its action with one ready message, while both followers are down. */
const story = (plot) =>
  tell({}, async (stage) => {
    const { cluster } = stage;
    const rig = await QueueRig.create(stage, ONE_ATTEMPT);
    await rig.publish(['job']);
    const outage = async (action) => {
      const { queue, leaderNode } = rig;
      for (const node of cluster.numbers()) if (node !== leaderNode) cluster.kill(node);
      await action(queue);
      await cluster.run(4000);
      cluster.startDead();
      expect(await cluster.wait(queue.commit())).toBe(true);
    };
    await plot({ cluster, rig, outage });
  });

it('starts the lock when the delivery leaves', () =>
  story(async ({ cluster, rig, outage }) => {
    const got = [];
    await outage((queue) => queue.attach({ holder: 'w', credit: 8, onDeliveries: (each) => got.push(...each) }));
    await cluster.run(800);
    expect(got).toMatchObject([{ attempts: 1 }]);
    expect(rig.queue.info(got[0].offset).state).toBe('acquired');
    await cluster.run(400);
    expect(rig.queue.info(got[0].offset)).toBeNull();
  }));

it.each(['release', 'grace', 'keep', 'replaced'])('returns it when its consumer leaves: %s', (how) =>
  story(async ({ cluster, rig, outage }) => {
    await outage(async (queue) => {
      const consumer = queue.attach({ holder: 'w', credit: 1 });
      await cluster.run(100);
      if (how === 'replaced') queue.attach({ holder: 'w' });
      else consumer.detach(how);
    });
    expect(await rig.take(1)).toMatchObject([{ attempts: 1 }]);
  }),
);

it('returns what was prefetched for a worker that has stopped polling', () =>
  story(async ({ cluster, rig }) => {
    const broker = { clock: rig.leader.clock, image: () => cluster.image(), sessionMemory: { resize: () => true } };
    const session = new ConsumerSession(broker, 'User:worker', () => undefined);
    session.open(cluster.node(rig.leaderNode).node.queues.internal, { topic: 'q' }, 8, 0);
    await cluster.run(100);
    expect(await rig.take(1)).toEqual([]);
    await cluster.run(3000);
    expect(await rig.take(1)).toMatchObject([{ attempts: 1 }]);
  }));

it('returns a late acquisition that a share consumer does not fetch', () =>
  story(async ({ cluster, rig, outage }) => {
    const { clock } = rig.leader;
    const member = new SubscriptionConsumer(rig.queue, clock, 'member', undefined);
    await outage(() => cluster.wait(member.acquire({ recordsMax: 1, bytesMax: 1000, deadline: clock.now() + 100 })));
    await cluster.run(2000);
    expect(await rig.take(1)).toMatchObject([{ attempts: 1 }]);
  }));
