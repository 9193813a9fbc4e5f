/** One connection of an application to the queue, for each protocol. The wire clients are this tree's, whichever build they talk to. */
import { AmqpClient } from '../../../chaos/wire/amqp-client.ts';
import type { AmqpContent } from '../../../chaos/wire/amqp-client.ts';
import { BEANSTALK_PORT, BeanstalkClient, putCommand } from '../../../chaos/wire/beanstalk-client.ts';
import { GRPC_PORT, GrpcClient } from '../../../chaos/wire/grpc-client.ts';
import { HTTP_PORT, HttpClient } from '../../../chaos/wire/http-client.ts';
import type { HttpResponse } from '../../../chaos/wire/http-client.ts';
import { OPENWIRE_PORT, OpenWireClient } from '../../../chaos/wire/openwire-client.ts';
import { REMOTING_PORT, RemotingClient } from '../../../chaos/wire/remoting-client.ts';
import { STOMP_PORT, StompClient } from '../../../chaos/wire/stomp-client.ts';
import type { Queue } from '../../../src/client/api/jobs/queue-types.ts';
import type { Ports } from '../../../src/platform/ports/index.ts';
import { tableOf, textField } from '../../../src/protocols/amqp/codec/field-table.ts';
import type { Method } from '../../../src/protocols/amqp/codec/methods.ts';
import { ACK } from '../../../src/protocols/openwire/codec/index.ts';
import { timeOf } from '../../../src/protocols/rocketmq/grpc/api.ts';
import { REQUEST } from '../../../src/protocols/rocketmq/remoting/codes.ts';
import type { QueueProgram } from './queue-programs.ts';
import type { Job } from './tally.ts';

export const QUEUE = 'jobs';
const AMQP_PORT = 5672;
const POLL_MS = 5000;

export interface Delivery {
  readonly body: string;
  /** Tells the broker that the handler starts, where a client does that. */
  begin?(): void;
  /** Acknowledges it, or reports a failure. */
  settle(isDone: boolean): unknown;
}

export interface Link {
  /** Resolves to null, or to the reason of the refusal. */
  send(job: Job, body: string): Promise<string | null>;
  /** A link has either this or `take`. */
  subscribe?(prefetch: number | null, onDelivery: (delivery: Delivery) => void): Promise<unknown>;
  take?(max: number): Promise<readonly Delivery[]>;
  close?(): Promise<unknown>;
}

export interface LinkOptions {
  readonly program: QueueProgram;
  readonly ports: Ports;
  readonly host: string;
  /** Unique in the run. */
  readonly name: string;
  /** The broker has closed the connection or refused a call. */
  readonly onError: (error: unknown) => void;
}

/** The lock of a pushed message also runs while it waits in the prefetch, so it gets RabbitMQ's consumer timeout. */
export function lockMsOf({ protocol, jobMs }: QueueProgram): number {
  return ['amqp', 'stomp', 'openwire'].includes(protocol) ? 1_800_000 : Math.max(30_000, 2 * jobMs);
}

function amqpArguments({
  declaration,
  priorities,
  maxLength,
  overflow,
  maxAttempts,
}: QueueProgram): ReturnType<typeof tableOf> {
  const integer = (value: number) => ({ type: 'I', value: BigInt(value) }) as const;
  return tableOf({
    'x-queue-type': textField(declaration),
    ...(declaration === 'classic' && priorities !== null && { 'x-max-priority': integer(9) }),
    ...(declaration === 'quorum' && maxAttempts !== null && { 'x-delivery-limit': integer(maxAttempts) }),
    ...(maxLength !== null && {
      'x-max-length': integer(maxLength),
      'x-overflow': textField(overflow === 'reject' ? 'reject-publish' : overflow),
    }),
  });
}

async function amqp({ program, ports, host, onError }: LinkOptions): Promise<Link> {
  const wire = await new AmqpClient(ports.clock).connect(ports.network, host, AMQP_PORT);
  const replies: ((delivery: Delivery | null) => void)[] = [];
  const confirms = new Map<number, (refusal: string | null) => void>();
  let published = 0;
  let deliver = (_: Delivery): void => undefined;
  const call = (...[name, fields]: [Method['name'], object?]): Promise<Delivery | null> => {
    wire.send(1, name, fields);
    return new Promise((resolve) => replies.push(resolve));
  };
  const deliveryOf = (
    { deliveryTag }: Method & { name: 'basic.deliver' | 'basic.get-ok' },
    content: AmqpContent | null,
  ): Delivery => ({
    body: String(content?.body),
    settle: (isDone) => wire.send(1, isDone ? 'basic.ack' : 'basic.reject', { deliveryTag, requeue: true }),
  });
  wire.onClose = () =>
    wire.closeReason === 'local' && wire.error === null
      ? undefined
      : onError(wire.error?.replyText ?? wire.closeReason);
  wire.listeners.set(1, (method, content) => {
    if (method.name === 'basic.deliver') deliver(deliveryOf(method, content));
    else if (method.name === 'channel.close' || method.name === 'basic.cancel') onError(JSON.stringify(method));
    else if (method.name === 'basic.ack' || method.name === 'basic.nack') {
      const last = Number(method.deliveryTag);
      for (const tag of method.multiple ? [...confirms.keys()].filter((each) => each <= last) : [last]) {
        confirms.get(tag)?.(method.name === 'basic.ack' ? null : method.name);
        confirms.delete(tag);
      }
    } else replies.shift()?.(method.name === 'basic.get-ok' ? deliveryOf(method, content) : null);
  });
  await wire.login();
  await call('channel.open');
  await call('confirm.select');
  if (program.declaration !== 'native')
    await call('queue.declare', { queue: QUEUE, durable: true, arguments: amqpArguments(program) });
  const subscribe: Link['subscribe'] = async (prefetch, onDelivery) => {
    deliver = onDelivery;
    if (prefetch !== null) await call('basic.qos', { prefetchCount: prefetch });
    await call('basic.consume', { queue: QUEUE, consumerTag: 'c' });
  };
  const take: Link['take'] = async (max) => {
    const taken: Delivery[] = [];
    while (taken.length < max) {
      const delivery = await call('basic.get', { queue: QUEUE });
      if (delivery === null) break;
      taken.push(delivery);
    }
    return taken;
  };
  return {
    send({ priority }, body) {
      const properties = { deliveryMode: 2, ...(priority !== null && { priority }) };
      wire.send(1, 'basic.publish', { routingKey: QUEUE }, { properties, body: Buffer.from(body) });
      return new Promise((resolve) => confirms.set((published += 1), resolve));
    },
    ...(program.protocol === 'amqp' ? { subscribe } : { take }),
    async close() {
      if (program.unsubscribes && program.protocol === 'amqp') await call('basic.cancel', { consumerTag: 'c' });
      await call('channel.close', { replyCode: 200 });
    },
  };
}

async function stomp({ program, ports, host, onError }: LinkOptions): Promise<Link> {
  const wire = await new StompClient().connect(ports.network, host, STOMP_PORT);
  const destination = `/queue/${QUEUE}`;
  await wire.logIn();
  return {
    async send({ priority, key }, body) {
      const headers = {
        destination,
        ...(priority !== null && { priority }),
        ...(key !== null && { JMSXGroupID: key }),
      };
      const { command, headers: response } = await wire.request('SEND', headers, body);
      return command === 'RECEIPT' ? null : (response['message'] ?? command);
    },
    subscribe(prefetch, onDelivery) {
      wire.onFrame = ({ command, headers, body }) =>
        command === 'MESSAGE'
          ? onDelivery({ body, settle: (isDone) => wire.send(isDone ? 'ACK' : 'NACK', { id: headers['ack'] ?? '' }) })
          : onError(headers['message']);
      const limit = prefetch === null ? {} : { 'activemq.prefetchSize': prefetch };
      return wire.request('SUBSCRIBE', { id: 1, destination, ack: 'client-individual', ...limit });
    },
    async close() {
      if (program.unsubscribes) await wire.request('UNSUBSCRIBE', { id: 1 });
      await wire.request('DISCONNECT');
    },
  };
}

async function openwire({ program, ports, host, name, onError }: LinkOptions): Promise<Link> {
  const wire = await new OpenWireClient(name).connect(ports.network, host, OPENWIRE_PORT);
  const consumer = wire.consumer(QUEUE);
  let lastDelivered = -1;
  await wire.logIn();
  wire.onCommand = (command) => (command.kind === 'ConnectionError' ? onError(command.exception?.message) : undefined);
  return {
    send: ({ priority, key }, body) =>
      wire.request(wire.message(QUEUE, body, { priority: priority ?? 4, groupId: key })),
    subscribe(prefetch, onDelivery) {
      wire.onDispatch = (delivery) =>
        onDelivery({
          body: delivery.body,
          begin: () => void (lastDelivered = Math.max(lastDelivered, delivery.message.messageId.brokerSequence)),
          settle: (isDone) => wire.send(wire.ack(delivery, isDone ? {} : { ackType: ACK.poison })),
        });
      return wire.request({ ...consumer, ...(prefetch !== null && { prefetch }) });
    },
    async close() {
      const { consumerId } = consumer;
      if (program.unsubscribes) await wire.request({ kind: 'RemoveInfo', id: consumerId, lastDelivered });
      await wire.request({ kind: 'RemoveInfo', id: { ...consumerId, kind: 'ConnectionId' }, lastDelivered });
    },
  };
}

async function beanstalk({ program, ports, host }: LinkOptions): Promise<Link> {
  const wire = await new BeanstalkClient().connect(ports.network, host, BEANSTALK_PORT);
  for (const command of [`use ${QUEUE}`, `watch ${QUEUE}`, 'ignore default']) await wire.request(command);
  return {
    async send({ priority }, body) {
      const { status } = await wire.request(
        putCommand(body, { priority: 1024 - (priority ?? 0), ttr: lockMsOf(program) / 1000 }),
      );
      return status === 'INSERTED' ? null : status;
    },
    async take(max) {
      const taken: Delivery[] = [];
      while (taken.length < max) {
        const { words, body } = await wire.request(`reserve-with-timeout ${taken.length === 0 ? POLL_MS / 1000 : 0}`);
        if (body === null) break;
        taken.push({
          body,
          settle: (isDone) => wire.request(isDone ? `delete ${words[0]}` : `release ${words[0]} 1024 1`),
        });
      }
      return taken;
    },
  };
}

async function grpc({ program, ports, host, name, onError }: LinkOptions): Promise<Link> {
  const wire = await new GrpcClient().connect(ports.network, host, GRPC_PORT);
  const [group, topic] = [{ name: QUEUE }, { name: QUEUE }];
  const times = { longPollingTimeout: timeOf(POLL_MS), invisibleDuration: timeOf(lockMsOf(program)) };
  const settle = (receiptHandle: unknown, isDone: boolean): Promise<unknown> =>
    isDone
      ? wire.call('AckMessage', { group, topic, entries: [{ receiptHandle }] })
      : wire.call('ChangeInvisibleDuration', { group, topic, receiptHandle, invisibleDuration: timeOf(1000) });
  return {
    async send({ id, priority, key }, body) {
      const systemProperties = { messageId: `${name}-${id}`, ...(key === null ? { priority } : { messageGroup: key }) };
      const { code } = await wire.call('SendMessage', {
        messages: [{ topic, body: Buffer.from(body), systemProperties }],
      });
      return code === 'OK' ? null : code;
    },
    async take(max) {
      const request = { group, messageQueue: { topic }, batchSize: Math.min(max, 32), ...times };
      const { code, messages } = await wire.call('ReceiveMessage', request);
      if (code !== 'OK' && code !== 'MESSAGE_NOT_FOUND') onError(code);
      return messages.map(({ body, systemProperties }) => ({
        body: Buffer.from(body ?? []).toString(),
        settle: (isDone) => settle(systemProperties?.receiptHandle, isDone),
      }));
    },
  };
}

/** It commits the end of a batch when it has finished all of it. */
async function remoting({ ports, host, name }: LinkOptions): Promise<Link> {
  const wire = await RemotingClient.connect(ports.network, host, REMOTING_PORT);
  const position = { consumerGroup: 'g', topic: QUEUE, queueId: 0 };
  let offset: number | null = null;
  await wire.call(REQUEST.route, { topic: QUEUE });
  return {
    async send(_, body) {
      const { code, remark } = await wire.send(QUEUE, body);
      return code === 0 ? null : `${code} ${remark}`;
    },
    async take(maxMsgNums) {
      if (offset === null) await wire.heartbeat(name);
      offset ??= Number((await wire.call(REQUEST.queryOffset, position)).fields['offset'] ?? 0);
      const { bodies, next } = await wire.pull(QUEUE, offset, { waitMs: POLL_MS, maxMsgNums });
      if (!Number.isNaN(next)) offset = next;
      let unsettled = bodies.length;
      const settle = (): unknown =>
        (unsettled -= 1) === 0 && wire.call(REQUEST.updateOffset, { ...position, commitOffset: next });
      return bodies.map((body) => ({ body, settle }));
    },
  };
}

async function http({ program, ports, host, onError }: LinkOptions): Promise<Link> {
  const wire = await new HttpClient().connect(ports.network, host, HTTP_PORT);
  let previous: Promise<unknown> = Promise.resolve();
  // One request at a time, as on a connection of HTTP/1.1.
  const post = <Body>(path: string, json?: object): Promise<HttpResponse<Body>> =>
    (previous = previous.then(() => wire.request<Body>('POST', `/queues/${QUEUE}/${path}`, json)));
  return {
    async send({ priority, key }, value) {
      const headers = priority === null ? [] : [{ key: 'flotilla-priority', value: String(1024 - priority) }];
      const { status, body } = await post('messages', { records: [{ value, key, headers }] });
      return status === 200 ? null : JSON.stringify(body);
    },
    async take(max) {
      type Received = { messages: { value: string; receipt: string }[] };
      const { status, body } = await post<Received>(`receive?wait=${POLL_MS}&lock=${lockMsOf(program)}&max=${max}`);
      if (status !== 200) onError(JSON.stringify(body));
      return (body.messages ?? []).map(({ value, receipt }) => ({
        body: value,
        settle: (isDone) => post('settle', { receipts: [receipt], action: isDone ? 'ack' : 'retry' }),
      }));
    },
  };
}

/** `flotilla/client`, without workers. */
export function nativeLink(queue: Queue): Link {
  return {
    async send({ priority, key, delayMs }, body) {
      await queue.send(body, {
        ...(priority !== null && { priority: 1024 - priority }),
        ...(key !== null && { key }),
        ...(delayMs > 0 && { delay: delayMs }),
      });
      return null;
    },
    take: async (max) =>
      (await queue.receive({ max, wait: POLL_MS })).map((message) => ({
        body: message.text(),
        settle: (isDone) => (isDone ? message.ack() : message.retry()),
      })),
  };
}

const AMQP_SETTINGS = ['protocols=amqp', 'amqp.guest.loopback.only=false'];

export const WIRE_LINKS = {
  amqp: { open: amqp, settings: AMQP_SETTINGS },
  'amqp-get': { open: amqp, settings: AMQP_SETTINGS },
  stomp: { open: stomp, settings: ['protocols=stomp'] },
  openwire: { open: openwire, settings: ['protocols=openwire'] },
  beanstalk: { open: beanstalk, settings: ['protocols=beanstalk'] },
  grpc: { open: grpc, settings: ['protocols=rocketmq,rocketmq.grpc'] },
  remoting: { open: remoting, settings: ['protocols=rocketmq'] },
  http: { open: http, settings: [] },
};
