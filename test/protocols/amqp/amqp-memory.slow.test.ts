/** AMQP's reads and the node's response memory. */
import { expect, it, vi } from 'vitest';
import { amqplibStory } from './amqplib-rig.ts';

it('fetches for simultaneous basic.get calls only what the response memory holds', () =>
  amqplibStory({ settings: ['queued.responses.max.bytes=1048576'] }, async ({ cluster, connect, client }) => {
    const { responses } = cluster.node(1).node.clients;
    const note = responses.note.bind(responses);
    let peak = 0;
    vi.spyOn(responses, 'note').mockImplementation(
      (change) => (note(change), (peak = Math.max(peak, responses.queued))),
    );
    await client(async () => {
      const [connection, channels] = [await connect(), []];
      while (channels.length < 12) channels.push(await connection.createConfirmChannel());
      await channels[0].assertQueue('jobs');
      for (const channel of channels) channel.sendToQueue('jobs', Buffer.alloc(500_000));
      await Promise.all(channels.map((channel) => channel.waitForConfirms()));
      const messages = await Promise.all(channels.map((channel) => channel.get('jobs')));
      expect(messages.map(({ content }) => content.length)).toEqual(channels.map(() => 500_000));
    });
    expect(peak).toBeLessThan(2 << 20);
  }));
