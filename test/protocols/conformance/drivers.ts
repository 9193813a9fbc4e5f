/** One driver for each protocol and transport, on the clients of `chaos/wire`. */
import { createHmac } from 'node:crypto';
import { AmqpClient } from '../../../chaos/wire/amqp-client.ts';
import {
  BeanstalkClient,
  GrpcClient,
  HttpClient,
  OpenWireClient,
  putCommand,
  RemotingClient,
  StompClient,
} from '../../../chaos/wire/index.ts';
import { tableOf, textField } from '../../../src/protocols/amqp/codec/field-table.ts';
import { encodeProperties, property } from '../../../src/protocols/openwire/codec/index.ts';
import { timeOf } from '../../../src/protocols/rocketmq/grpc/api.ts';
import { RESPONSE } from '../../../src/protocols/rocketmq/remoting/codes.ts';
import type { Client, Driver } from './driver.ts';
import { kafkaClient } from './kafka-client.ts';
import { WebSocketStompClient } from './websocket-client.ts';

const POLL_MS = 2000;
let openWireClients = 0;

function amqpClient(clock): Client {
  const wire = new AmqpClient(clock);
  const waiting = [];
  let onDelivery = null;
  const reply = () => new Promise((resolve) => (wire.closed ? resolve(null) : waiting.push(resolve)));
  const failAll = () => waiting.splice(0).forEach((resolve) => resolve(null));
  let confirmed = 0;
  wire.onClose = failAll;
  wire.listeners.set(1, (method, content) => {
    if (method.name === 'basic.deliver') return onDelivery(content.body.toString());
    if (method.name === 'channel.close') return failAll();
    const count =
      method.name === 'basic.ack' || method.name === 'basic.nack'
        ? method.multiple
          ? Number(method.deliveryTag) - confirmed
          : 1
        : 0;
    confirmed += count;
    for (const resolve of waiting.splice(0, count || 1)) resolve(method.name);
  });
  return {
    wire,
    async logIn(user, secret) {
      await wire.login(user, secret);
      wire.send(1, 'channel.open');
      wire.send(1, 'confirm.select');
      return (await Promise.all([reply(), reply()]))[1] === 'confirm.select-ok';
    },
    async publish(routingKey, body, headers = {}) {
      const fields = Object.entries(headers).map(([name, value]) => [name, textField(value)]);
      const properties = { headers: tableOf(Object.fromEntries(fields)) };
      wire.send(1, 'basic.publish', { routingKey }, { properties, body: Buffer.from(body) });
      return (await reply()) === 'basic.ack';
    },
    consume(queue, onMessage) {
      onDelivery = onMessage;
      wire.send(1, 'basic.consume', { queue });
      return reply();
    },
  };
}

function stompClient(wire: StompClient): Client {
  return {
    wire,
    logIn: async (login, passcode) =>
      (await wire.logIn({ login, passcode, 'heart-beat': '60000,0' })).command === 'CONNECTED',
    publish: async (queue, body, headers) =>
      (await wire.request('SEND', { ...headers, destination: `/queue/${queue}` }, body)).command === 'RECEIPT',
    consume(queue, onMessage) {
      wire.onFrame = ({ command, body }) => command === 'MESSAGE' && onMessage(body);
      return wire.request('SUBSCRIBE', { id: 1, destination: `/queue/${queue}`, ack: 'client-individual' });
    },
  };
}

function openWireClient(): Client {
  const wire = new OpenWireClient('conformance');
  return {
    wire,
    logIn: async (user, password) =>
      (await wire.logIn(
        { user, password, clientId: `ID:test-1-1700000000000-0:${(openWireClients += 1)}` },
        60_000,
      )) === null,
    async publish(queue, body, headers = {}) {
      const properties = encodeProperties(
        Object.entries(headers).map(([name, value]) => property(name, 'string', value)),
      );
      return (await wire.request(wire.message(queue, body, { properties }))) === null;
    },
    consume(queue, onMessage) {
      wire.onDispatch = ({ body }) => onMessage(body);
      return wire.request(wire.consumer(queue));
    },
  };
}

function beanstalkClient(): Client {
  const wire = new BeanstalkClient();
  return {
    wire,
    logIn: async () => (await wire.request('list-tube-used')).status === 'USING',
    publish: async (queue, body) =>
      (await Promise.all([wire.request(`use ${queue}`), wire.request(putCommand(body))]))[1].status === 'INSERTED',
    async consume(queue, onMessage) {
      await Promise.all([wire.request(`watch ${queue}`), wire.request('ignore default')]);
      for (let job = await wire.request('reserve'); job.body !== null; job = await wire.request('reserve'))
        onMessage(job.body);
    },
  };
}

function remotingClient(): Client {
  const wire = new RemotingClient();
  return {
    wire,
    async logIn(user, secret) {
      wire.credentials = [user, secret];
      return (await wire.heartbeat('client')).code === RESPONSE.success;
    },
    publish: async (queue, body, headers) => (await wire.send(queue, body, headers)).code === RESPONSE.success,
    async consume(queue, onMessage) {
      for (let offset = 0; !Number.isNaN(offset);) {
        const { next, bodies } = await wire.pull(queue, offset, { waitMs: POLL_MS, maxMsgNums: 1 });
        bodies.forEach(onMessage);
        offset = next;
      }
    },
  };
}

function grpcClient(): Client {
  const wire = new GrpcClient();
  return {
    wire,
    async logIn(user, secret) {
      const signature = createHmac('sha1', secret).update('now').digest('hex');
      const authorization = `MQv2-HMAC-SHA1 Credential=${user}, SignedHeaders=x-mq-date-time, Signature=${signature}`;
      wire.headers = { 'x-mq-date-time': 'now', authorization };
      return (await wire.call('Heartbeat', {})).code === 'OK';
    },
    async publish(name, body, userProperties) {
      const message = {
        topic: { name },
        body: Buffer.from(body),
        userProperties,
        systemProperties: { messageId: 'id' },
      };
      return (await wire.call('SendMessage', { messages: [message] })).code === 'OK';
    },
    async consume(name, onMessage) {
      const times = { invisibleDuration: timeOf(600_000), longPollingTimeout: timeOf(POLL_MS) };
      const request = { group: { name: 'g' }, messageQueue: { topic: { name } }, batchSize: 1, ...times };
      for (let code = 'OK'; code === 'OK' || code === 'MESSAGE_NOT_FOUND';) {
        const result = await wire.call('ReceiveMessage', request);
        for (const { body } of result.messages) onMessage(Buffer.from(body).toString());
        ({ code } = result);
      }
    },
  };
}

function httpClient(): Client {
  const wire = new HttpClient();
  return {
    wire,
    async logIn(user, secret) {
      wire.headers = { authorization: `Basic ${btoa(`${user}:${secret}`)}` };
      return (await wire.request('GET', '/cluster/changes')).status === 200;
    },
    async publish(queue, value, given = {}) {
      const headers = Object.entries(given).map(([key, text]) => ({ key, value: text }));
      return (
        (await wire.request('POST', `/queues/${queue}/messages`, { records: [{ value, headers }] })).status === 200
      );
    },
    async consume(queue, onMessage) {
      for (let status = 200; status === 200;) {
        const response = await wire.request('POST', `/queues/${queue}/receive?wait=${POLL_MS}ms&lock=10m`);
        for (const { value } of response.body.messages ?? []) onMessage(value);
        ({ status } = response);
      }
    },
  };
}

export const DRIVERS: readonly Driver[] = [
  {
    protocol: 'kafka',
    create: kafkaClient,
    lacks: {
      consumers: 'a fetch reads a log, and holds no messages',
      'deliveries of a connection': 'it has none',
      'read-ahead': 'its requests wait in the socket; see node-network.test.ts',
    },
  },
  { protocol: 'amqp', create: amqpClient },
  { protocol: 'openwire', create: openWireClient },
  { protocol: 'stomp', create: () => stompClient(new StompClient()) },
  { protocol: 'stomp', transport: 'WebSocket', create: () => stompClient(new WebSocketStompClient()) },
  {
    protocol: 'beanstalk',
    create: beanstalkClient,
    lacks: { headers: 'a job is only a body', 'idle deadline': 'there are no heartbeats, and workers wait for days' },
  },
  {
    protocol: 'rocketmq',
    create: remotingClient,
    lacks: {
      'deliveries of a connection': 'a pull reads a log',
      'idle deadline': 'only members of a group have one; see rocketmq-isolation.slow.test.ts',
    },
  },
  {
    protocol: 'rocketmq.grpc',
    create: grpcClient,
    lacks: { 'deliveries of a connection': 'a simple consumer has leases' },
  },
  {
    protocol: 'http',
    create: httpClient,
    lacks: {
      'connection limits': 'the port has its own',
      'read-ahead': 'closing cancels a request',
      'deliveries of a connection': 'locks outlast it',
      sessions: 'each request has its own credentials',
      'simulated deadlines': 'node:http keeps them; see test/platform/runtime/node-http.test.ts',
    },
  },
];
