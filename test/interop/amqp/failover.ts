/** `npm run task -- failover amqp`: the crash test of `../failover.ts` with amqplib. */
import { connect } from 'amqplib';
import { runFailover } from '../failover.ts';

await runFailover({
  protocol: 'amqp',
  connect: async (address, queue) => {
    const connection = await connect(`amqp://${address}`);
    const channel = await connection.createConfirmChannel();
    const closed = new Promise((resolve) => connection.once('close', resolve));
    let isOpen = true;
    const onEnd = (): void => {
      isOpen = false;
    };
    connection.on('error', onEnd).on('close', onEnd);
    channel.on('error', onEnd).on('close', onEnd);
    await channel.assertQueue(queue, { arguments: { 'x-queue-type': 'quorum' } });
    await channel.prefetch(100);
    return {
      publish: (body) =>
        new Promise<void>((resolve, reject) => {
          channel.sendToQueue(queue, Buffer.from(body), { persistent: true }, (error: Error | null) =>
            error ? reject(error) : resolve(),
          );
        }),
      consume: (onBody) =>
        channel.consume(queue, (message) => {
          if (message === null) return onEnd();
          onBody(message.content.toString());
          if (isOpen) channel.ack(message);
        }),
      isOpen: () => isOpen,
      // If the server dies first, amqplib never settles the close.
      close: () => {
        onEnd();
        return Promise.race([closed, Promise.allSettled([connection.close()])]);
      },
    };
  },
});
