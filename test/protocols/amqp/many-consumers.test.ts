/** The work of opening a consumer does not grow with the consumers that its channel has. */
import { expect, it, vi } from 'vitest';
import { NodeConsumer } from '../../../src/queue/service/node-consumer.ts';
import { amqplibStory } from './amqplib-rig.ts';

const CONSUMERS = 20;

it.each([0, 100])('sets the credit of each new consumer once, with a shared prefetch of %i', (shared) =>
  amqplibStory({}, ({ connect, client }) =>
    client(async () => {
      const channel = await (await connect()).createChannel();
      await channel.assertQueue('q');
      await channel.prefetch(1);
      await channel.prefetch(shared, true);
      const deliveries = Array.from({ length: CONSUMERS }, () => Promise.withResolvers());
      using setCredit = vi.spyOn(NodeConsumer.prototype, 'setCredit');
      for (const { resolve } of deliveries) await channel.consume('q', resolve);
      expect(setCredit).toHaveBeenCalledTimes(CONSUMERS);
      for (let sent = 0; sent < CONSUMERS; sent += 1) channel.sendToQueue('q', Buffer.from('x'));
      await Promise.all(deliveries.map(({ promise }) => promise));
    }),
  ),
);
