/** The calls of `flotilla/client`. */
import type { Client, Queue, QueueMessage, SendOptions } from '../../../src/client/connect.ts';
import { JobMaker, withJobId } from './jobs.ts';
import { BODY, forEach, times } from './operation.ts';
import type { Interface, Operation, Site } from './operation.ts';

type Operations = Interface['operations'];

const sending = (client: Client, options: (index: number) => SendOptions): Operation => ({
  async prepare(name) {
    const queue = await client.queue(name);
    return (at) => queue.send(BODY, options(at));
  },
});

function sends({ client, items }: Site): Operations {
  const onQueue = (call: (queue: Queue) => Promise<unknown>): Operation => ({
    prepare: (name) => client.queue(name).then((queue) => () => call(queue)),
  });
  const transactions = client.transactions('calls', { check: () => 'commit' });
  return {
    'send, delayed': sending(client, (at) => ({ delay: 3_600_000 + at })),
    'send with a priority and a key': sending(client, (at) => ({ priority: at % 9, key: `k${at}` })),
    'send with a jobId': sending(client, withJobId),
    'send with a dedupeId': sending(client, (at) => ({ dedupeId: `d${at}` })),
    'send, debounced': sending(client, (at) => ({ dedupeId: `d${at % 50}`, debounce: '1h' })),
    'send to filtered subscriptions': {
      async prepare(name) {
        const topic = await client.fanout(name);
        for (let at = 0; at < items / 3; at += 1) await topic.subscribe(`g${at}`, { where: `tenant = 't${at}'` });
        return (at) => topic.send(BODY, { headers: { tenant: `t${at % 10}` } });
      },
    },
    produce: { prepare: (name) => client.createTopic(name).then(() => () => client.produce(name, BODY)) },
    atomically: onQueue((queue) => client.atomically((tx) => tx.send(queue, BODY))),
    'transactional send': onQueue((queue) => transactions.send(queue.name, BODY, () => 'commit')),
  };
}

function settlements(jobs: JobMaker): Operations {
  const onHeld = (call: (job: QueueMessage) => Promise<unknown>): Operation => ({
    prepare: async (name, count) => forEach((await jobs.held(name, count)).held, call),
  });
  return {
    receive: {
      async prepare(name, count) {
        const { queue } = await jobs.ready(name, count);
        return () => queue.receive({ wait: '10s' });
      },
    },
    'job.ack with a result': onHeld((job) => job.ack({ result: 1 })),
    'job.retry': onHeld((job) => job.retry({ delay: '1h', error: new Error('refused') })),
    'job.postpone': onHeld((job) => job.postpone('1h')),
    'job.reject': onHeld((job) => job.reject()),
    'job.bury': onHeld((job) => job.bury()),
    'job.renew': onHeld((job) => job.renew()),
    'job.progress': onHeld((job) => job.progress(50)),
    'job.waitFor': onHeld((job) => job.waitFor('next', [{ queue: 'queue-0', value: BODY }])),
  };
}

function singleJobs(jobs: JobMaker): Operations {
  const on = (
    made: (name: string, count: number) => ReturnType<JobMaker['ready']>,
    call: 'get' | 'cancel' | 'promote' | 'retry' | 'result' | 'remove',
  ): Operation => ({
    async prepare(name, count) {
      const { queue, sent } = await made(name, count);
      return forEach(sent, (job) => queue[call](job));
    },
  });
  const byId = (call: 'get' | 'cancel' | 'retry' | 'remove', state: 'ready' | 'failed' = 'ready'): Operation => ({
    async prepare(name, count) {
      const { queue, sent } = await (state === 'ready' ? jobs.ready(name, count, withJobId) : jobs.failed(name, count));
      return forEach([...sent.keys()], (at) => queue[call]({ jobId: `j${at}` }));
    },
  });
  return {
    get: on((name, count) => jobs.ready(name, count), 'get'),
    'get, finished': on((name, count) => jobs.settled(name, count, 'ack'), 'get'),
    'get by jobId': byId('get'),
    result: on((name, count) => jobs.settled(name, count, 'ack'), 'result'),
    cancel: on((name, count) => jobs.ready(name, count), 'cancel'),
    'cancel by jobId': byId('cancel'),
    promote: on((name, count) => jobs.delayed(name, count), 'promote'),
    'retry, buried': on((name, count) => jobs.settled(name, count, 'bury'), 'retry'),
    remove: on((name, count) => jobs.settled(name, count, 'ack'), 'remove'),
    'get by jobId, failed': byId('get', 'failed'),
    'retry by jobId, failed': byId('retry', 'failed'),
    'remove by jobId, failed': byId('remove', 'failed'),
    kick: {
      prepare: (name, count) =>
        jobs.settled(name, count, 'bury').then(
          ({ queue }) =>
            () =>
              queue.kick({ max: 1 }),
        ),
    },
    replay: {
      async prepare(name, count) {
        const { queue, sent } = await jobs.settled(name, count, 'ack');
        return forEach(sent, (job) => queue.replay({ ids: [job] }));
      },
      atOnce: 100,
    },
    redrive: {
      prepare: (name, count) =>
        jobs.settled(name, count, 'reject').then(
          ({ queue }) =>
            () =>
              queue.redrive({ max: 1 }),
        ),
      atOnce: 100,
    },
  };
}

function wholeQueues({ client }: Site, jobs: JobMaker): Operations {
  const onBacklog = (call: (queue: Queue) => Promise<unknown>): Operation => ({
    prepare: () => client.queue('backlog').then((queue) => () => call(queue)),
  });
  return {
    counts: onBacklog((queue) => queue.counts({ finished: true })),
    peek: onBacklog((queue) => queue.peek({ max: 1 })),
    list: onBacklog((queue) => queue.list({ max: 1 })),
    history: {
      prepare: (name) =>
        jobs.settled(name, 100, 'ack').then(
          ({ queue }) =>
            () =>
              queue.history({ max: 1 }),
        ),
    },
    purge: {
      prepare: (name) =>
        jobs.ready(name, 100).then(
          ({ queue }) =>
            () =>
              queue.purge(),
        ),
      atOnce: 100,
    },
    'pause or resume': {
      prepare: (name) => client.queue(name).then((queue) => (at) => (at % 2 === 0 ? queue.pause() : queue.resume())),
      atOnce: 100,
    },
    schedule: {
      prepare: (name) => client.queue(name).then((queue) => (at) => queue.schedule(`s${at}`, '0 8 1 1 *', BODY)),
      atOnce: 100,
    },
    schedules: {
      prepare: (name) =>
        jobs.scheduled(name, 5).then(
          ({ queue }) =>
            () =>
              queue.schedules(),
        ),
    },
    unschedule: {
      async prepare(name, count) {
        const { queue, names } = await jobs.scheduled(name, count);
        return forEach(names, (each) => queue.unschedule(each));
      },
      atOnce: 100,
    },
  };
}

function administration({ client }: Site): Operations {
  const plain = (call: () => Promise<unknown>): Operation => ({ prepare: () => call });
  const made = (make: (name: string) => Promise<unknown>, remove: (name: string) => Promise<boolean>): Operation => ({
    prepare: async (name, count) =>
      forEach(await times(count, (at) => make(`${name}-${at}`).then(() => `${name}-${at}`)), remove),
    atOnce: 20,
  });
  return {
    'queue, existing': plain(() => client.queue('backlog')),
    listTopics: plain(() => client.listTopics()),
    listQueues: plain(() => client.listQueues()),
    describeTopic: plain(() => client.describeTopic('topic-0')),
    describeQueue: plain(() => client.describeQueue('backlog')),
    groupLag: plain(() => client.groupLag('group-0')),
    health: plain(() => client.health()),
    createTopic: { prepare: (name) => (at) => client.createTopic(`${name}-${at}`), atOnce: 20 },
    'queue, new': { prepare: (name) => (at) => client.queue(`${name}-${at}`), atOnce: 20 },
    deleteTopic: made(
      (name) => client.createTopic(name),
      (name) => client.deleteTopic(name),
    ),
    deleteQueue: made(
      (name) => client.queue(name),
      (name) => client.deleteQueue(name),
    ),
  };
}

export function clientCalls(site: Site): Interface {
  const jobs = new JobMaker(site.client);
  return {
    send: sending(site.client, () => ({})),
    operations: {
      ...sends(site),
      ...settlements(jobs),
      ...singleJobs(jobs),
      ...wholeQueues(site, jobs),
      ...administration(site),
    },
    close: () => undefined,
  };
}
