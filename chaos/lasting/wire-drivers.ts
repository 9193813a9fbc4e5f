/** The simplest producer and consumer of each queue protocol. They have no timeouts, and leave a node only when it tells them to. */
import type { ProtocolName } from '../../src/config/index.ts';
import { timeOf } from '../../src/protocols/rocketmq/grpc/api.ts';
import { REQUEST } from '../../src/protocols/rocketmq/remoting/codes.ts';
import type { User } from '../adapters/index.ts';
import { AmqpClient } from '../wire/amqp-client.ts';
import {
  BeanstalkClient,
  ConnectionClosed,
  GrpcClient,
  HttpClient,
  OpenWireClient,
  putCommand,
  RemotingClient,
  StompClient,
} from '../wire/index.ts';
import type { WireClient } from '../wire/index.ts';
import type { Flow } from './flow.ts';

export type Send = (body: string) => Promise<boolean>;

export interface WireDriver<Client extends WireClient> {
  readonly protocol: ProtocolName | 'http';
  make(user: User): Client;
  sender(client: Client, topic: string): Promise<Send> | Send;
  /** Runs until the connection closes. */
  consume(client: Client, flow: Flow, user: User): Promise<void>;
}

const POLL_MS = 20_000;
const LOCK_MS = 5000;
const RETRY_MS = 200;

function closed(client: WireClient): Promise<never> {
  return new Promise((_, reject) => {
    client.onClose = () => reject(new ConnectionClosed('the connection is closed'));
    if (client.closed) client.onClose();
  });
}

export const amqp: WireDriver<AmqpClient> = {
  protocol: 'amqp',
  make: ({ ports }) => new AmqpClient(ports.clock),
  async sender(client, routingKey) {
    await client.login();
    client.send(1, 'channel.open');
    client.send(1, 'confirm.select');
    // A new exchange needs the controller, and every node that serves.
    client.send(1, 'exchange.declare', { exchange: routingKey, type: 'direct', durable: true });
    client.send(1, 'queue.bind', { queue: routingKey, exchange: routingKey, routingKey });
    return (body) => {
      const content = { properties: {}, body: Buffer.from(body) };
      client.send(1, 'basic.publish', { exchange: routingKey, routingKey }, content);
      const confirm = new Promise<boolean>((resolve) =>
        client.listeners.set(1, ({ name }) => {
          if (name === 'channel.close') client.destroy();
          else if (name === 'basic.ack' || name === 'basic.nack') resolve(name === 'basic.ack');
        }),
      );
      return Promise.race([confirm, closed(client)]);
    };
  },
  async consume(client, { topic, receive }) {
    await client.login();
    client.listeners.set(1, (method, content) => {
      if (method.name === 'channel.close' || method.name === 'basic.cancel') client.destroy();
      if (method.name !== 'basic.deliver') return;
      receive(String(content?.body));
      client.send(1, 'basic.ack', { deliveryTag: method.deliveryTag });
    });
    client.send(1, 'channel.open');
    client.send(1, 'basic.consume', { queue: topic });
    await closed(client);
  },
};

export const stomp: WireDriver<StompClient> = {
  protocol: 'stomp',
  make: () => new StompClient(),
  async sender(client, topic) {
    await client.logIn();
    return async (body) =>
      (await client.request('SEND', { destination: `/queue/${topic}` }, body)).command === 'RECEIPT';
  },
  async consume(client, { topic, receive }) {
    await client.logIn();
    client.onFrame = ({ command, headers, body }) => {
      if (command !== 'MESSAGE') return;
      receive(body);
      client.send('ACK', { id: headers['ack'] ?? '' });
    };
    client.send('SUBSCRIBE', { id: 1, destination: `/queue/${topic}`, ack: 'client-individual' });
    await closed(client);
  },
};

/** It logs in as the `failover:` transport does. */
export const openwire: WireDriver<OpenWireClient> = {
  protocol: 'openwire',
  make: ({ name, ports }) => new OpenWireClient(`${name}-${ports.clock.now()}`),
  async sender(client, topic) {
    await client.logIn({ faultTolerant: true });
    return async (body) => (await client.request(client.message(topic, body))) === null;
  },
  async consume(client, { topic, receive }) {
    await client.logIn({ faultTolerant: true });
    client.onDispatch = (delivery) => {
      receive(delivery.body);
      client.send(client.ack(delivery));
    };
    await client.request(client.consumer(topic));
    await closed(client);
  },
};

export const beanstalk: WireDriver<BeanstalkClient> = {
  protocol: 'beanstalk',
  make: () => new BeanstalkClient(),
  async sender(client, topic) {
    await client.request(`use ${topic}`);
    return async (body) => (await client.request(putCommand(body, { ttr: LOCK_MS / 1000 }))).status === 'INSERTED';
  },
  async consume(client, { topic, receive }, user) {
    await client.request(`watch ${topic}`);
    await client.request('ignore default');
    for (;;) {
      const { words, body } = await client.request('reserve');
      if (body !== null) receive(body);
      await (body === null ? user.sleep(RETRY_MS) : client.request(`delete ${words[0]}`));
    }
  },
};

export const remoting: WireDriver<RemotingClient> = {
  protocol: 'rocketmq',
  make: () => new RemotingClient(),
  sender: (client, topic) => async (body) => (await client.send(topic, body)).code === 0,
  async consume(client, { topic, receive }, user) {
    await client.call(REQUEST.route, { topic });
    for (let offset = 0; ;) {
      const { bodies, next } = await client.pull(topic, offset, { waitMs: POLL_MS });
      for (const body of bodies) receive(body);
      if (bodies.length > 0) offset = next;
      else await user.sleep(RETRY_MS);
    }
  },
};

export const grpc: WireDriver<GrpcClient> = {
  protocol: 'rocketmq.grpc',
  make: () => new GrpcClient(),
  sender: (client, name) => async (body) => {
    const message = { topic: { name }, body: Buffer.from(body), systemProperties: { messageId: body.split(' ')[0] } };
    return (await client.call('SendMessage', { messages: [message] })).code === 'OK';
  },
  async consume(client, { topic: name, receive }, user) {
    const [group, topic] = [{ name }, { name }];
    const times = { longPollingTimeout: timeOf(POLL_MS), invisibleDuration: timeOf(LOCK_MS) };
    for (;;) {
      const { messages } = await client.call('ReceiveMessage', {
        group,
        messageQueue: { topic },
        batchSize: 32,
        ...times,
      });
      for (const { body } of messages) receive(Buffer.from(body ?? []).toString());
      const entries = messages.map(({ systemProperties }) => ({ receiptHandle: systemProperties?.receiptHandle }));
      await (entries.length === 0 ? user.sleep(RETRY_MS) : client.call('AckMessage', { group, topic, entries }));
    }
  },
};

/** As a proxy does, it takes 503 for a reason to try the next node. */
async function post<Body>(client: HttpClient, path: string, json?: object): Promise<Partial<Body> | null> {
  const { status, body } = await client.request<Body>('POST', `/queues/${path}`, json);
  if (status === 503) client.destroy();
  return status === 200 ? body : null;
}

export const http: WireDriver<HttpClient> = {
  protocol: 'http',
  make: () => new HttpClient(),
  sender: (client, topic) => async (value) =>
    (await post(client, `${topic}/messages`, { records: [{ value }] })) !== null,
  async consume(client, { topic, receive }, user) {
    type Received = { messages: { value: string; receipt: string }[] };
    for (;;) {
      const path = `${topic}/receive?wait=${POLL_MS}&lock=${LOCK_MS}&max=32`;
      const messages = (await post<Received>(client, path))?.messages ?? [];
      for (const { value } of messages) receive(value);
      const receipts = messages.map(({ receipt }) => receipt);
      await (receipts.length === 0 ? user.sleep(RETRY_MS) : post(client, `${topic}/settle`, { receipts }));
    }
  },
};
