/** The everyday shapes through `flotilla/client`. Each sender and the workers have a client of their own. */
import { randomInt } from 'node:crypto';
import type { Client } from '../../../src/client/index.ts';
import { stampedBody, times } from './load.ts';
import type { Shape } from './load.ts';

export interface JobClients {
  connect(): Promise<Client>;
  /** New names. Their queues are deleted at the end. */
  queueNames(count: number): readonly string[];
}

export const CLIENT_SHAPES: Readonly<Record<string, Shape<JobClients>>> = {
  jobs: {
    about: '16 senders over 10 job queues',
    start: async (clients, load) => {
      const names = clients.queueNames(10);
      const workers = await clients.connect();
      for (const name of names) {
        const queue = await workers.queue(name);
        queue.work((job) => load.received(job.value), { concurrency: 10 });
      }
      await times(16, async () => {
        const client = await clients.connect();
        const queues = await Promise.all(names.map((name) => client.queue(name)));
        load.repeat(async () => queues[randomInt(queues.length)]?.send(stampedBody()));
      });
    },
  },
};
