/** The clients of the `lasting` profile. Each starts on a given node, and `flotilla/client` has its shipped timeouts. */
import { ClientError, KafkaClient, openClient, parseAddress, TransactionalProducer } from '../../src/client/index.ts';
import type { Client } from '../../src/client/index.ts';
import { orClientError, untilClosed } from '../adapters/index.ts';
import type { User } from '../adapters/index.ts';
import type { WireClient } from '../wire/index.ts';
import type { Flow } from './flow.ts';
import { amqp, beanstalk, grpc, http, openwire, remoting, stomp } from './wire-drivers.ts';
import type { Send, WireDriver } from './wire-drivers.ts';

/** @param nodes in the order in which the client tries them */
type Program = (user: User, nodes: readonly number[], flow: Flow) => Promise<void>;

export interface ClientKind {
  readonly configs: Readonly<Record<string, string>>;
  readonly producer: Program;
  readonly consumer: Program;
}

const SEND_EVERY_MS = 1000;
const RECONNECT_MS = 200;
const QUEUE = { 'queue.mode': 'queue', 'queue.delivery.limit': '-1', 'queue.retry.schedule': '20ms' };

async function keepSending(user: User, flow: Flow, send: Send): Promise<void> {
  for (;;) {
    if (flow.isSending) await flow.send(send);
    await user.sleep(SEND_EVERY_MS);
  }
}

function overWire<Wire extends WireClient>(driver: WireDriver<Wire>, configs: ClientKind['configs']): ClientKind {
  const reconnecting =
    (work: WireDriver<Wire>['consume']): Program =>
    async (user, nodes, flow) => {
      for (let attempt = 0; ; attempt += 1) {
        const client = await user.connectOnce(() => driver.make(user), driver.protocol, nodes[attempt % nodes.length]);
        await untilClosed(work(client, flow, user));
        await user.sleep(RECONNECT_MS);
      }
    };
  return {
    configs,
    producer: reconnecting(async (client, flow, user) =>
      keepSending(user, flow, await driver.sender(client, flow.topic)),
    ),
    consumer: reconnecting((client, flow, user) => driver.consume(client, flow, user)),
  };
}

export function kafkaClient({ ports, name }: User, nodes: readonly number[], checksFirstNode = false): KafkaClient {
  const bootstrap = nodes.flatMap((node) => parseAddress(`node${node}:9092`) ?? []);
  return new KafkaClient(ports, { bootstrap, clientId: name, checksFirstNode });
}

function connect(user: User, nodes: readonly number[]): Client {
  // The listener gets errors that the client retries.
  return openClient(kafkaClient(user, nodes), () => undefined);
}

const succeeds = async (call: Promise<unknown>): Promise<boolean> =>
  !((await orClientError(call)) instanceof ClientError);

function overKafka(configs: ClientKind['configs'], inGroup: boolean): ClientKind {
  return {
    configs,
    producer(user, nodes, flow) {
      const client = connect(user, nodes);
      return keepSending(user, flow, (body) => succeeds(client.produce(flow.topic, body)));
    },
    async consumer(user, nodes, { topic, receive }) {
      const options = { from: 'earliest', ...(inGroup && { group: topic }) } as const;
      const runner = await connect(user, nodes).consume(topic, (message) => receive(message.text()), options);
      await runner.done;
    },
  };
}

const worker: ClientKind = {
  configs: QUEUE,
  async producer(user, nodes, flow) {
    const queue = await connect(user, nodes).queue(flow.topic);
    await keepSending(user, flow, (body) => succeeds(queue.send(body)));
  },
  async consumer(user, nodes, { topic, receive }) {
    const queue = await connect(user, nodes).queue(topic);
    await queue.work((job) => receive(job.text())).done;
  },
};

const transactions: ClientKind = {
  ...overKafka({}, false),
  producer(user, nodes, flow) {
    const client = kafkaClient(user, nodes);
    let idle: TransactionalProducer | null = null;
    const commit = async (body: string): Promise<void> => {
      // After a failure, a new producer aborts the open transaction.
      const producer = idle ?? new TransactionalProducer(client, { transactionalId: flow.topic });
      idle = null;
      if (producer.identity === null) await producer.init();
      producer.begin();
      await producer.send({ topic: flow.topic, partition: 0, key: null, value: Buffer.from(body) });
      await producer.commit();
      idle = producer;
    };
    return keepSending(user, flow, (body) => succeeds(commit(body)));
  },
};

export const CLIENTS = {
  kafka: overKafka({}, false),
  group: overKafka({}, true),
  quorum: overKafka({ replication: 'quorum' }, false),
  transactions,
  worker,
  amqp: overWire(amqp, QUEUE),
  stomp: overWire(stomp, QUEUE),
  openwire: overWire(openwire, QUEUE),
  beanstalk: overWire(beanstalk, QUEUE),
  remoting: overWire(remoting, {}),
  grpc: overWire(grpc, QUEUE),
  http: overWire(http, QUEUE),
};

export type ClientName = keyof typeof CLIENTS;
export const CLIENT_NAMES = Object.keys(CLIENTS) as readonly ClientName[];
