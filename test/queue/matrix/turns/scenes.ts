/** What a node holds at size N and at 10 N, and what operators and busy neighbours then do, in this order. */
import {
  BeanstalkClient,
  OpenWireClient,
  putCommand,
  RemotingClient,
  StompClient,
} from '../../../../chaos/wire/index.ts';
import { Producer } from '../../../../src/client/index.ts';
import { API_TABLE } from '../../../../src/kafka-wire/index.ts';
import { optionHeaders } from '../../../../src/message/index.ts';
import type { Site } from './site.ts';

type Operation = (site: Site, size: number) => Promise<unknown>;

export interface Scene {
  readonly n: number;
  readonly prepare?: Operation;
  readonly operations: Readonly<Record<string, Operation>>;
}

const QUEUE = { 'queue.mode': 'queue' };
const BODY = 'x'.repeat(100);
const CONTENT = { properties: {}, body: Buffer.from(BODY) };
/** What each busy producer sends without waiting. */
const BURST = 100;
const DELAY_MS = 60_000;
const TOPIC_RESOURCE = 2;

function times<Result>(count: number, run: (index: number) => Promise<Result>): Promise<Result[]> {
  return Promise.all(Array.from({ length: count }, (_, index) => run(index)));
}

function check(holds: boolean, response: unknown): void {
  if (!holds) throw new Error(`unexpected response ${JSON.stringify(response)}`);
}

const get =
  (path: string, port?: string): Operation =>
  (site) =>
    site.http(`GET ${path}`, undefined, port);

async function create(site: Site, name: string, configs = {}, partitions = 1): Promise<void> {
  await site.admin.createTopic({ name, partitions, replicationFactor: 1, configs });
  await site.until(() => site.node.image().topicsByName.has(name) && site.node.hosting.opening === 0);
}

async function produce(site: Site, topic: string, count: number, fieldsOf = (_index: number): object => ({})) {
  const producer = new Producer(site.kafka(), { batchBytesMax: 1 << 15, lingerMs: 1 });
  await times(count, (index) => producer.send({ topic, key: null, value: Buffer.alloc(10), ...fieldsOf(index) }));
}

const withPriority = (index: number): object => ({ headers: optionHeaders({ priority: index % 10 }) });

async function publish(site: Site, count: number, to: object, confirms = true): Promise<void> {
  const { client, call, expect } = await site.amqp();
  if (confirms) await call('confirm.select');
  for (let sent = 0; sent < count; sent += 1) client.send(1, 'basic.publish', to, CONTENT);
  await (confirms ? expect('basic.ack', ({ deliveryTag }) => deliveryTag === count) : call('channel.close'));
  client.end();
}

async function declare(site: Site, count: number, exchange?: string): Promise<void> {
  const { client, call } = await site.amqp();
  const queues = Array.from({ length: count }, (_, index) => `jobs-${index}`);
  const topics = queues.map((name) => {
    const configs = [{ name: 'queue.mode', value: 'queue' }];
    return { name, numPartitions: 1, replicationFactor: 1, assignments: [], configs };
  });
  await site.kafka().any(API_TABLE.createTopics.schema, { topics, timeoutMs: 30_000, validateOnly: false });
  await site.until(() => site.node.queueEngine.subscriptions().length > count);
  if (exchange !== undefined) for (const queue of queues) await call('queue.bind', { queue, exchange });
  client.end();
}

/** Each of `size` connections sends a burst. */
const busy =
  (send: (site: Site, index: number) => Promise<unknown>): Operation =>
  (site, size) =>
    times(size, (index) => send(site, index));

export const SCENES: Readonly<Record<string, Scene>> = {
  queues: {
    n: 100,
    prepare: (site, size) => declare(site, size),
    operations: {
      scrape: get('/metrics'),
      status: get('/v1/status'),
      topics: get('/v1/topics'),
      hosted: get('/v1/hosted'),
      'console-cluster': get('/api/v1/cluster'),
      'console-topics': get('/api/v1/topics?sort=bytes'),
      'console-queues': get('/api/v1/queues'),
      'console-sorted': get('/api/v1/queues?sort=ready'),
      'console-totals': get('/api/v1/queue-totals'),
      'console-replicas': get('/api/v1/cluster/replicas?node=1'),
      'console-events': get('/api/v1/cluster/events'),
      definitions: get('/api/v1/definitions'),
      'management-queues': get('/api/queues', 'management'),
      'management-sorted': get('/api/queues?page=1&sort=messages', 'management'),
      'management-overview': get('/api/overview', 'management'),
      'management-bindings': get('/api/bindings', 'management'),
      'kafka-metadata': (site) => site.kafka().refresh(null),
      'kafka-configs': (site, size) =>
        site.kafka().any(API_TABLE.describeConfigs.schema, {
          resources: Array.from({ length: size }, (_, index) => ({
            resourceType: TOPIC_RESOURCE,
            resourceName: `jobs-${index}`,
            configurationKeys: null,
          })),
        }),
      'kafka-log-dirs': (site) => site.kafka().any(API_TABLE.describeLogDirs.schema, { topics: null }),
      snapshot: (site) => site.node.metadata.replaceFiles(),
      idle: (site) => site.sleep(3000),
    },
  },
  partitions: {
    n: 100,
    operations: {
      create: (site, size) => create(site, 'wide', {}, size),
      configure: (site) =>
        site.admin.alterConfigs({ kind: 'topic', name: 'wide' }, [{ key: 'retention.ms', value: '3600000' }]),
      delete: (site) => site.admin.deleteTopic('wide'),
    },
  },
  messages: {
    n: 2000,
    async prepare(site, size) {
      await create(site, 'bulk', QUEUE);
      await create(site, 'limited', { ...QUEUE, 'queue.max.length': '1000000' });
      await create(site, 'keys', { 'cleanup.policy': 'compact', 'segment.ms': '1000' });
      await produce(site, 'keys', size, (index) => ({ key: Buffer.from(`key ${index % (size / 2)}`) }));
      await create(site, 'delayed', QUEUE);
      await produce(site, 'delayed', size, (index) => ({
        headers: optionHeaders({ priority: index % 10, delay: DELAY_MS }),
      }));
    },
    operations: {
      async compact(site) {
        const { log } = site.cluster.replica(1, 'keys', 0).replica;
        const { sizeBytes } = log;
        await produce(site, 'keys', 1, () => ({ key: Buffer.from('last') }));
        await site.until(() => log.sizeBytes < sizeBytes);
      },
      priorities: (site, size) => produce(site, 'bulk', size, withPriority),
      'length-limit': (site, size) => produce(site, 'limited', size, withPriority),
      purge: (site) => site.http('POST /api/v1/queues/bulk/purge'),
      async due(site) {
        const { state } = site.node.queueEngine.leader(site.cluster.replica(1, 'delayed', 0)).subscriptions()[0].stored;
        site.cluster.machine(1).clock.advance(DELAY_MS);
        await site.until(() => state.count('delayed') === 0);
      },
    },
  },
  producers: {
    n: 4,
    async prepare(site) {
      await create(site, 'busy', QUEUE);
      await create(site, 'plain');
    },
    operations: {
      // A batch is not divided, so Kafka and HTTP fill all their batches in flight already at size N.
      kafka: busy((site) => produce(site, 'busy', 30 * BURST)),
      amqp: busy((site) => publish(site, BURST, { routingKey: 'busy' })),
      'amqp-unconfirmed': busy((site) => publish(site, BURST, { routingKey: 'busy' }, false)),
      stomp: busy(async (site) => {
        const client = await site.connect(new StompClient(), 'stomp');
        await client.logIn();
        for (const each of await times(BURST, () => client.request('SEND', { destination: '/queue/busy' }, BODY)))
          check(each.command === 'RECEIPT', each);
        client.end();
      }),
      openwire: busy(async (site, index) => {
        const client = await site.connect(new OpenWireClient(`busy${index}`), 'openwire');
        await client.logIn();
        for (const each of await times(BURST, () => client.request(client.message('busy', BODY))))
          check(each === null, each);
        client.end();
      }),
      beanstalk: busy(async (site) => {
        const client = await site.connect(new BeanstalkClient(), 'beanstalk');
        await client.request('use busy');
        for (const each of await times(BURST, () => client.request(putCommand(BODY))))
          check(each.status === 'INSERTED', each);
        client.end();
      }),
      rocketmq: busy(async (site) => {
        const client = await site.connect(new RemotingClient(), 'rocketmq');
        for (const each of await times(BURST, () => client.send('plain', BODY))) check(each.code === 0, each);
        client.end();
      }),
      http: busy(async (site) => {
        const records = Array(5 * BURST).fill({ value: BODY.repeat(6) });
        for (let round = 0; round < 3; round += 1) await site.http('POST /api/v1/queues/busy/messages', { records });
      }),
    },
  },
  bindings: {
    n: 10,
    prepare: (site, size) => declare(site, size, 'amq.fanout'),
    operations: { 'fan-out': (site) => publish(site, 2 * BURST, { exchange: 'amq.fanout' }) },
  },
};
