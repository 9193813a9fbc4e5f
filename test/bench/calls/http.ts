/** The routes of the HTTP API, over as many connections as a node serves at a time. */
import { Agent, request } from 'node:http';
import { json } from 'node:stream/consumers';
import { JobMaker } from './jobs.ts';
import type { Jobs } from './jobs.ts';
import { BODY, forEach } from './operation.ts';
import type { Interface, Operation, Site } from './operation.ts';

const CONNECTIONS = 32;

export function httpCalls({ cluster, client }: Site): Interface {
  const agent = new Agent({ keepAlive: true, maxSockets: CONNECTIONS });
  const call = (method: string, path: string, body = ''): Promise<unknown> =>
    new Promise((resolve, reject) => {
      const sent = request(`${cluster.nodes[0]?.admin}/api/v1${path}`, { method, agent }, (response) => {
        const isOk = (response.statusCode ?? 500) < 300;
        json(response).then(
          (value) => (isOk ? resolve(value) : reject(new Error(`${path}: ${JSON.stringify(value)}`))),
          reject,
        );
      });
      sent.on('error', reject).end(body);
    });
  const post = (path: string, body?: object): Promise<unknown> => call('POST', path, body && JSON.stringify(body));
  const get = (path: string, atOnce?: number): Operation => ({
    prepare: () => () => call('GET', path),
    ...(atOnce && { atOnce }),
  });
  const jobs = new JobMaker(client);
  const onJobs = (route: string, made: (name: string, count: number) => Promise<Jobs>): Operation => ({
    prepare: async (name, count) =>
      forEach((await made(name, count)).sent, ({ partition, offset }) =>
        post(`/queues/${name}/${route}`, { partition, offset }),
      ),
  });
  const receive = (name: string, max: number): Promise<unknown> => post(`/queues/${name}/receive?wait=10s&max=${max}`);
  const operations: Interface['operations'] = {
    'POST records': { prepare: () => () => call('POST', '/topics/topic-1/records', BODY) },
    'POST to an exchange': {
      prepare: () => () => call('POST', '/exchanges/by-topic/messages?routingKey=t1.new', BODY),
    },
    'POST receive': { prepare: (name, count) => jobs.ready(name, count).then(() => () => receive(name, 1)) },
    'POST settle': {
      async prepare(name, count) {
        await jobs.ready(name, count);
        const held: { readonly receipt: string }[] = [];
        while (held.length < count) held.push(...((await receive(name, 1000)) as { messages: typeof held }).messages);
        return forEach(held, ({ receipt }) => post(`/queues/${name}/settle`, { receipts: [receipt] }));
      },
    },
    'POST cancel': onJobs('cancel', (name, count) => jobs.ready(name, count)),
    'POST promote': onJobs('promote', (name, count) => jobs.delayed(name, count)),
    'POST retry': onJobs('retry', (name, count) => jobs.settled(name, count, 'bury')),
    'POST topics': { prepare: (name) => (at) => post('/topics', { name: `${name}-${at}` }), atOnce: 20 },
    'POST queues': { prepare: (name) => (at) => post('/queues', { name: `${name}-${at}` }), atOnce: 20 },
    'GET job': get('/queues/backlog/job?partition=0&offset=50'),
    'GET jobs': get('/queues/backlog/jobs?limit=1'),
    'GET browse': get('/queues/backlog/browse?limit=1'),
    'GET history': get('/queues/backlog/history'),
    'GET schedules': get('/queues/backlog/schedules'),
    'GET queue': get('/queues/backlog'),
    'GET records': get('/topics/topic-0/records?limit=1'),
    'GET topic': get('/topics/topic-0'),
    'GET group': get('/groups/group-0'),
    ...Object.fromEntries(
      ['cluster', 'topics', 'queues', 'groups', 'bindings', 'connections', 'queue-totals', 'definitions'].map(
        (list) => [`GET ${list}`, get(`/${list}`, 20)],
      ),
    ),
  };
  return {
    send: { prepare: (name) => client.queue(name).then(() => () => call('POST', `/queues/${name}/messages`, BODY)) },
    operations,
    close: () => agent.destroy(),
  };
}
