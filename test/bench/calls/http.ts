/** The routes of the HTTP API, over as many connections as a node serves at a time. */
import { Agent, request } from 'node:http';
import { json } from 'node:stream/consumers';
import { JobMaker } from './jobs.ts';
import type { Jobs } from './jobs.ts';
import { BODY, forEach } from './operation.ts';
import type { Interface, Operation, Site } from './operation.ts';

const CONNECTIONS = 32;

interface Held {
  readonly receipt: string;
  readonly waitId: string;
}

type Send = (method: string, path: string, body?: string) => Promise<unknown>;
type Post = (path: string, body?: object) => Promise<unknown>;

function workerCalls(jobs: JobMaker, call: Send, post: Post): Interface['operations'] {
  const receive = (name: string, max: number): Promise<unknown> => post(`/queues/${name}/receive?wait=10s&max=${max}`);
  const onHeld = (
    use: (name: string, job: Held) => Promise<unknown>,
    state: 'ready' | 'resumed' = 'ready',
  ): Operation => ({
    async prepare(name, count) {
      await jobs[state](name, count);
      const held: Held[] = [];
      while (held.length < count) held.push(...((await receive(name, 1000)) as { messages: Held[] }).messages);
      return forEach(held, (job) => use(name, job));
    },
  });
  return {
    'POST receive': { prepare: (name, count) => jobs.ready(name, count).then(() => () => receive(name, 1)) },
    'POST settle': onHeld((name, { receipt }) => post(`/queues/${name}/settle`, { receipts: [receipt] })),
    'POST settle, postpone': onHeld((name, { receipt }) =>
      post(`/queues/${name}/settle`, { receipts: [receipt], action: 'postpone', duration: '1h' }),
    ),
    'POST wait': onHeld((name, { receipt }) =>
      post(`/queues/${name}/wait`, { receipt, stage: 'next', children: [{ queue: 'queue-0', value: BODY }] }),
    ),
    'GET children': onHeld(
      (name, { waitId }) => call('GET', `/queues/${name}/children?waitId=${encodeURIComponent(waitId)}`),
      'resumed',
    ),
    'GET events': {
      async prepare(name) {
        const { held } = await jobs.held(name, 100);
        const { next } = (await call('GET', `/queues/${name}/events`)) as { readonly next: string };
        await Promise.all(held.map((job) => job.ack()));
        return () => call('GET', `/queues/${name}/events?limit=1&from=${encodeURIComponent(next)}`);
      },
    },
  };
}

function consoleCalls(jobs: JobMaker, call: Send, post: Post): Interface['operations'] {
  const onWaiting = (path: (name: string, offset: number | null) => string): Operation => ({
    prepare: async (name, count) =>
      forEach((await jobs.waiting(name, count)).sent, ({ offset }) => call('GET', path(name, offset))),
    atOnce: 100,
  });
  const preview = (path: string, body?: object): Operation => ({
    prepare: () => () => post(`/preview/${path}`, body),
    atOnce: 20,
  });
  return {
    'GET relatives': onWaiting((name, offset) => `/jobs/${name}/relatives?partition=0&offset=${offset}`),
    'GET tree': onWaiting((name, offset) => `/queues/${name}/tree?partition=0&offset=${offset}`),
    'GET parents': onWaiting((name, offset) => `/jobs/${name}/parents?ids=0:${offset}`),
    'preview a deletion': preview('topics/backlog/delete'),
    'preview configs': preview('topics/backlog/configs', { 'queue.ttl.ms': '1s' }),
    'preview cluster configs': preview('cluster/configs', { 'log.retention.ms': '1s' }),
    'preview a purge': preview('queues/backlog/purge'),
    'preview a cancellation': preview('queues/backlog/cancel', { partition: 0, offset: 50 }),
    'preview a policy': preview('policies', { name: 'short', pattern: '.*', definition: { 'max-length': 1 } }),
    'preview an exchange deletion': preview('exchanges/by-topic/delete'),
    'preview a group deletion': preview('groups/group-0/delete'),
  };
}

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
  const operations: Interface['operations'] = {
    'POST records': { prepare: () => () => call('POST', '/topics/topic-1/records', BODY) },
    'POST to an exchange': {
      prepare: () => () => call('POST', '/exchanges/by-topic/messages?routingKey=t1.new', BODY),
    },
    ...workerCalls(jobs, call, post),
    ...consoleCalls(jobs, call, post),
    'POST remove': onJobs('remove', (name, count) => jobs.settled(name, count, 'ack')),
    'GET a job of any queue': get('/jobs?id=j1', 20),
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
