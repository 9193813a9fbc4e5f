/** The everyday shapes over AMQP. Their queues have the type `quorum`, so that RabbitMQ replicates them too. */
import type { Channel } from 'amqplib';
import { QUEUE_ARGUMENTS } from '../workloads/amqp.ts';
import { publishConfirmed } from './amqp-clients.ts';
import type { AmqpClients } from './amqp-clients.ts';
import { stampedBody, times } from './load.ts';
import type { Shape } from './load.ts';

const TX_CLASS = 90 << 16;
const TX_METHODS = { select: TX_CLASS + 10, commit: TX_CLASS + 20 };

/** amqplib encodes these methods, but has no calls for them. The id of a response follows that of its request. */
function tx(channel: Channel, method: keyof typeof TX_METHODS): Promise<unknown> {
  const raw = channel as Channel & { rpc(method: number, fields: object, response: number): Promise<unknown> };
  return raw.rpc(TX_METHODS[method], {}, TX_METHODS[method] + 1);
}

function spread(queueCount: number, senders: number, periodMs: number): Shape<AmqpClients>['start'] {
  return async (clients) => {
    const queues = await clients.declare(queueCount);
    await clients.consumeAll();
    await clients.senders(senders, queues, periodMs);
  };
}

export const AMQP_SHAPES: Readonly<Record<string, Shape<AmqpClients>>> = {
  'one-queue': {
    about: '16 senders and 16 consumers on one queue',
    start: async (clients) => {
      const [queue = ''] = await clients.declare(1);
      await times(16, () => clients.consume(queue, 10));
      await clients.senders(16, [queue]);
    },
  },
  'many-queues': { about: '16 senders over 100 queues', start: spread(100, 16, 0) },
  'many-senders': { about: '256 senders over 100 queues', start: spread(100, 256, 0) },
  light: { about: '20 queues that share 200 messages a second', start: spread(20, 10, 50) },
  'prefetch-1': {
    about: '8 consumers that hold one message each',
    hasBacklog: true,
    start: async (clients) => {
      const [queue = ''] = await clients.declare(1);
      await clients.fill(queue);
      await times(8, () => clients.consume(queue, 1));
    },
  },
  'fan-out': {
    about: '4 senders to an exchange with 10 queues',
    start: async (clients) => {
      const channel = await clients.channel();
      const { exchange } = await channel.assertExchange(clients.prefix, 'fanout', { autoDelete: true });
      for (const queue of await clients.declare(10)) await channel.bindQueue(queue, exchange, '');
      await clients.consumeAll();
      await clients.senders(4, [''], 0, exchange);
    },
  },
  'request-reply': {
    about: '8 callers with exclusive reply queues, and 4 servers',
    start: async (clients, load) => {
      const [requests = ''] = await clients.declare(1);
      await times(4, async () => {
        const server = await clients.channel();
        await clients.handle(server, requests, 10, (request) => {
          server.sendToQueue(String(request.properties.replyTo), request.content);
          server.ack(request);
        });
      });
      await times(8, async () => {
        const caller = await clients.channel();
        const { queue: replyTo } = await caller.assertQueue('', { exclusive: true, durable: false });
        await clients.handle(caller, replyTo, 10, (reply) => {
          load.received(reply.content);
          caller.ack(reply);
          caller.sendToQueue(requests, stampedBody(), { replyTo });
        });
        caller.sendToQueue(requests, stampedBody(), { replyTo });
      });
    },
  },
  'short-connections': {
    about: '8 senders that connect and declare for each message',
    start: async (clients, load) => {
      const [queue = ''] = await clients.declare(1);
      await clients.consumeAll();
      const sendOne = async (): Promise<void> => {
        const connection = await clients.dial();
        const channel = await connection.createConfirmChannel();
        await channel.assertQueue(queue, { arguments: QUEUE_ARGUMENTS });
        await publishConfirmed(channel, queue);
        await connection.close();
      };
      await times(8, () => load.repeat(sendOne));
    },
  },
  transactions: {
    about: '8 workers that commit an ack and a send to another queue',
    hasBacklog: true,
    start: async (clients) => {
      const [input = '', output = ''] = await clients.declare(2);
      await clients.fill(input);
      await clients.consume(output, 100);
      await times(8, async () => {
        const worker = await clients.channel();
        await tx(worker, 'select');
        await clients.handle(worker, input, 10, (message) => {
          worker.sendToQueue(output, stampedBody(), { persistent: true });
          worker.ack(message);
          return tx(worker, 'commit');
        });
      });
    },
  },
};
