/** Asks one node, on each of its ports, whether a name exists. The name is that of a queue and of an exchange. */
import { ClientError, KafkaClient } from '../../../src/client/index.ts';
import type { ProtocolName } from '../../../src/config/index.ts';
import { API_TABLE, errorName } from '../../../src/kafka-wire/index.ts';
import { REQUEST, RESPONSE } from '../../../src/protocols/rocketmq/remoting/codes.ts';
import { AmqpClient } from '../../wire/amqp-client.ts';
import { BeanstalkClient, GrpcClient, HttpClient, OpenWireClient, RemotingClient } from '../../wire/index.ts';
import type { WireClient } from '../../wire/index.ts';
import { orClientError } from '../native/clients.ts';
import { untilClosed } from '../user.ts';
import type { User } from '../user.ts';

export interface Question {
  readonly user: User;
  readonly node: number;
  readonly name: string;
  readonly timeoutMs: number;
}

/** Resolves to `ok`, `MISSING`, `closed`, `waits`, or the protocol's error. */
export type Lookup = (question: Question) => Promise<string>;

export const MISSING = 'MISSING';
const ENDPOINTS = { scheme: 3, addresses: [{ host: 'node', port: 8081 }] };

function inTime({ user, timeoutMs }: Question, response: Promise<string>): Promise<string> {
  return Promise.race([response, user.sleep(timeoutMs).then(() => 'waits')]);
}

export function overWire<Client extends WireClient>(
  protocol: ProtocolName | 'http',
  make: (user: User) => Client,
  ask: (client: Client, name: string) => Promise<string>,
): Lookup {
  return async (question) => {
    const { user, node, name } = question;
    const client = await user.connectOnce(() => make(user), protocol, node);
    const response = await untilClosed(inTime(question, ask(client, name)));
    client.destroy();
    return response ?? 'closed';
  };
}

/** @param ask resolves to an error code, or to whether a listing has the name */
function overKafka(ask: (client: KafkaClient, name: string) => Promise<number | boolean | undefined>): Lookup {
  return async (question) => {
    const { user, node, name } = question;
    const client = new KafkaClient(user.ports, {
      bootstrap: [{ host: `node${node}`, port: 9092 }],
      clientId: 'lookup',
    });
    const asked = orClientError(ask(client, name)).then((code) => {
      if (code instanceof ClientError) return 'closed';
      if (code === 0 || code === true) return 'ok';
      const error = code === false ? MISSING : String(errorName(code ?? -1));
      return /^UNKNOWN_TOPIC|_NOT_FOUND$/.test(error) ? MISSING : error;
    });
    return inTime(question, asked).finally(() => client.close());
  };
}

/** `NAME` in the path stands for the name. A path without it is a listing. */
export function overHttp(path: string, port: 'admin' | 'management' | 'schemaRegistry' = 'admin'): Lookup {
  return overWire(
    'http',
    () => Object.assign(new HttpClient(), { headers: { ':port': port } }),
    async (client, name) => {
      const { status, text } = await client.fetch('GET', path.replace('NAME', name));
      if (status !== 200) return status === 404 ? MISSING : String(status);
      return path.includes('NAME') || text.includes(`"${name}"`) ? 'ok' : MISSING;
    },
  );
}

function passiveDeclare(type: 'queue' | 'exchange'): Lookup {
  return overWire(
    'amqp',
    ({ ports }) => new AmqpClient(ports.clock),
    async (client, name) => {
      await client.login();
      client.send(1, 'channel.open');
      client.send(1, `${type}.declare`, { [type]: name, passive: true });
      return new Promise((resolve) => {
        client.onClose = () => resolve('closed');
        client.listeners.set(1, (method) => {
          if (method.name === 'channel.close') resolve(method.replyCode === 404 ? MISSING : String(method.replyCode));
          else if (method.name.endsWith('declare-ok')) resolve('ok');
        });
      });
    },
  );
}

function overRemoting(code: number): Lookup {
  return overWire(
    'rocketmq',
    () => new RemotingClient(),
    async (client, topic) => {
      const response = await client.call(code, { topic, queueId: 0 });
      return response.code === RESPONSE.topicNotExist ? MISSING : String(response.code || 'ok');
    },
  );
}

/** The queue must hold a message: beanstalkd and JMS do not tell an empty queue from a missing one. */
export const LOOKUPS: Readonly<Record<string, Lookup>> = {
  Metadata: overKafka(async (client, name) => {
    const request = { topics: [{ name }], allowAutoTopicCreation: false };
    return (await client.any(API_TABLE.metadata.schema, request)).topics[0]?.errorCode;
  }),
  DescribeTopicPartitions: overKafka(async (client, name) => {
    const request = { topics: [{ name }], responsePartitionLimit: 1, cursor: null };
    return (await client.any(API_TABLE.describeTopicPartitions.schema, request)).topics[0]?.errorCode;
  }),
  DescribeConfigs: overKafka(async (client, resourceName) => {
    const resources = [{ resourceType: 2, resourceName, configurationKeys: ['queue.mode'] }];
    return (await client.any(API_TABLE.describeConfigs.schema, { resources })).results[0]?.errorCode;
  }),
  ListOffsets: overKafka(async (client, name) => {
    const request = { replicaId: -1, topics: [{ name, partitions: [{ partitionIndex: 0, timestamp: -1 }] }] };
    return (await client.any(API_TABLE.listOffsets.schema, request)).topics[0]?.partitions[0]?.errorCode;
  }),
  QueueDescribe: overKafka(
    async (client, topic) => (await client.any(API_TABLE.queueDescribe.schema, { topic, withCounts: false })).errorCode,
  ),
  'HTTP queue': overHttp('/api/v1/queues/NAME'),
  'HTTP partition': overHttp('/v1/partitions/NAME/0'),
  'management exchange': overHttp('/api/exchanges/%2F/NAME', 'management'),
  'AMQP queue': passiveDeclare('queue'),
  'AMQP exchange': passiveDeclare('exchange'),
  'OpenWire browser': overWire(
    'openwire',
    ({ name, ports, random }) => new OpenWireClient(`${name}-${ports.clock.now()}-${random.below(1e9)}`),
    async (client, name) => {
      if ((await client.logIn()) !== null) return 'error';
      return new Promise((resolve) => {
        client.onClose = () => resolve('closed');
        client.onDispatch = () => resolve('ok');
        client.onCommand = ({ kind }) => kind === 'MessageDispatch' && resolve(MISSING);
        void untilClosed(client.request(client.consumer(name, { browser: true }))).then(
          (error) => error !== null && resolve(error.includes('InvalidDestination') ? MISSING : 'error'),
        );
      });
    },
  ),
  'RocketMQ route': overRemoting(REQUEST.route),
  'RocketMQ offset': overRemoting(REQUEST.maxOffset),
  'RocketMQ gRPC': overWire(
    'rocketmq.grpc',
    () => new GrpcClient(),
    async (client, name) => {
      const { code } = await client.call('QueryAssignment', {
        topic: { name },
        group: { name: 'g' },
        endpoints: ENDPOINTS,
      });
      return code === 'TOPIC_NOT_FOUND' ? MISSING : code.replace(/^OK$/, 'ok');
    },
  ),
  beanstalkd: overWire(
    'beanstalk',
    () => new BeanstalkClient(),
    async (client, name) => {
      const { status } = await client.request(`stats-tube ${name}`);
      return status === 'NOT_FOUND' ? MISSING : status.replace(/^OK$/, 'ok');
    },
  ),
};

/** A node that is cut off lists what it knew then. */
export const LISTINGS: Readonly<Record<string, Lookup>> = {
  'Metadata list': overKafka(async (client, name) =>
    (await client.any(API_TABLE.metadata.schema, { topics: null })).topics.some((topic) => topic.name === name),
  ),
  'QueueDescribe list': overKafka(async (client, name) => {
    const { errorCode, topics } = await client.any(API_TABLE.queueDescribe.schema, { topic: null, withCounts: false });
    return errorCode || topics.some(({ topic }) => topic === name);
  }),
  'HTTP queue list': overHttp('/api/v1/queues'),
  'HTTP topic list': overHttp('/v1/topics'),
  'management list': overHttp('/api/exchanges', 'management'),
};

export const LOOKUP_PROTOCOLS = ['amqp', 'openwire', 'rocketmq', 'beanstalk', 'rabbitmq-management'] as const;
