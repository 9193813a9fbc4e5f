/** beanstalkd's protocol, with node-beanstalk. A client has one command in progress, so the calls share 16 connections. */
import { Client } from 'node-beanstalk';
import { present } from '../../../raft/index.ts';
import { BODY, forEach, times } from './operation.ts';
import type { Interface, Operation, Site } from './operation.ts';

const CONNECTIONS = 16;
const TTR_SECONDS = 3600;

interface Job {
  readonly client: Client;
  readonly id: number;
}

export async function beanstalkCalls({ cluster }: Site): Promise<Interface> {
  const { hostname: host, port } = new URL(`tcp://${cluster.nodes[0]?.beanstalk}`);
  const clients = Array.from({ length: CONNECTIONS }, () => new Client({ host, port: Number(port) }));
  await Promise.all(clients.map((client) => client.connect()));
  const on = (index: number): Client => present(clients[index % CONNECTIONS], 'a client');
  const use = (tube: string): Promise<unknown> => Promise.all(clients.map((client) => client.use(tube)));
  const put = async (at: number, delay = 0): Promise<Job> => ({
    client: on(at),
    id: (await on(at).put(BODY, TTR_SECONDS, 1024, delay)).id,
  });
  const onJobs = (
    state: 'ready' | 'delayed' | 'reserved',
    call: (job: Job, tube: string) => Promise<unknown>,
  ): Operation => ({
    async prepare(tube, count) {
      await use(tube);
      const jobs = await times(count, (at) => put(at, state === 'delayed' ? TTR_SECONDS : 0));
      if (state === 'reserved') await Promise.all(jobs.map(({ client, id }) => client.reserveJob(id)));
      return forEach(jobs, (job) => call(job, tube));
    },
  });
  const reserve = onJobs('ready', ({ client }) => client.reserveWithTimeout(10));
  return {
    send: { prepare: (tube) => use(tube).then(() => (at) => put(at)) },
    operations: {
      'reserve-job': onJobs('ready', ({ client, id }) => client.reserveJob(id)),
      delete: onJobs('reserved', ({ client, id }) => client.delete(id)),
      'delete, ready': onJobs('ready', ({ client, id }) => client.delete(id)),
      release: onJobs('reserved', ({ client, id }) => client.release(id)),
      bury: onJobs('reserved', ({ client, id }) => client.bury(id)),
      touch: onJobs('reserved', ({ client, id }) => client.touch(id)),
      'kick-job': onJobs('delayed', ({ client, id }) => client.kickJob(id)),
      peek: onJobs('ready', ({ client, id }) => client.peek(id)),
      'peek-ready': onJobs('ready', ({ client }) => client.peekReady()),
      'stats-job': onJobs('ready', ({ client, id }) => client.statsJob(id)),
      'stats-tube': onJobs('ready', ({ client }, tube) => client.statsTube(tube)),
      'list-tubes': { prepare: () => (at) => on(at).listTubes(), atOnce: CONNECTIONS },
      stats: { prepare: () => (at) => on(at).stats(), atOnce: CONNECTIONS },
      reserve: {
        prepare: (tube, count) =>
          Promise.all(clients.map((client) => client.watch(tube))).then(() => reserve.prepare(tube, count)),
      },
    },
    close: () => Promise.all(clients.map((client) => client.disconnect())),
  };
}
