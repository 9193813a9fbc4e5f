/** For each protocol, a worker that takes some jobs. It then sends its results, acknowledges the jobs and closes without waiting. */
import { present } from '../../raft/index.ts';
import { API_TABLE, requestFrame, WireCodec } from '../../src/kafka-wire/index.ts';
import type { Ports } from '../../src/platform/ports/index.ts';
import { TRANSACTION } from '../../src/protocols/openwire/codec/index.ts';
import { timeOf } from '../../src/protocols/rocketmq/grpc/api.ts';
import { REQUEST } from '../../src/protocols/rocketmq/remoting/codes.ts';
import { buildBatch } from '../../storage/batch/index.ts';
import { AmqpClient } from '../wire/amqp-client.ts';
import { BEANSTALK_PORT, BeanstalkClient, putCommand } from '../wire/beanstalk-client.ts';
import { GRPC_PORT, GrpcClient } from '../wire/grpc-client.ts';
import { HTTP_PORT, HttpClient } from '../wire/http-client.ts';
import { OPENWIRE_PORT, OpenWireClient } from '../wire/openwire-client.ts';
import type { OpenWireDelivery } from '../wire/openwire-client.ts';
import { REMOTING_PORT, RemotingClient } from '../wire/remoting-client.ts';
import { STOMP_PORT, StompClient } from '../wire/stomp-client.ts';
import { ConnectionClosed, WireClient } from '../wire/wire-client.ts';
import { produceRequest } from '../workload/produce-request.ts';
import { KAFKA_PORT } from './pipelined-producer.ts';

export interface Worker {
  readonly name: string;
  readonly ports: Ports;
  readonly host: string;
  /** The queue from which it takes `jobs` messages. */
  readonly source: string;
  readonly jobs: number;
  readonly target: string;
  /** Its sends and acknowledgements form a transaction, if the protocol has them. */
  readonly commits: boolean;
}

export interface LeavingClient {
  readonly wire: WireClient;
  /** Writes the sends, the acknowledgements and the commit. */
  finish(results: readonly string[]): void;
}

interface Protocol {
  /** Resolves when the worker holds its jobs. */
  readonly open: (worker: Worker) => Promise<LeavingClient>;
  readonly takesJobs: boolean;
  /** False: each request is a call of its own. Calls have no order, and HTTP drops those that have not started. */
  readonly isStream: boolean;
}

export const LEAVING_SETTINGS = [
  'protocols=amqp,beanstalk,openwire,rocketmq,rocketmq.grpc,stomp',
  'amqp.guest.loopback.only=false',
];
export const LOCK_MS = 600_000;
const AMQP_PORT = 5672;
const POLL_MS = 5000;

function abandon(response: Promise<unknown>): void {
  response.catch((error: unknown) => {
    if (!(error instanceof ConnectionClosed)) throw error;
  });
}

async function amqp({ ports, host, source, jobs, target, commits }: Worker): Promise<LeavingClient> {
  const wire = await new AmqpClient(ports.clock).connect(ports.network, host, AMQP_PORT);
  await wire.login();
  wire.send(1, 'channel.open');
  if (commits) wire.send(1, 'tx.select');
  wire.send(1, 'basic.consume', { queue: source, consumerTag: 'c' });
  await new Promise<void>((resolve) => {
    let missing = jobs + 1;
    wire.listeners.set(1, ({ name }) => {
      if ((name === 'basic.consume-ok' || name === 'basic.deliver') && (missing -= 1) === 0) resolve();
    });
  });
  return {
    wire,
    finish(results) {
      for (const body of results)
        wire.send(1, 'basic.publish', { routingKey: target }, { properties: {}, body: Buffer.from(body) });
      for (let deliveryTag = 1; deliveryTag <= jobs; deliveryTag += 1) wire.send(1, 'basic.ack', { deliveryTag });
      if (commits) wire.send(1, 'tx.commit');
    },
  };
}

async function stomp({ ports, host, source, jobs, target, commits }: Worker): Promise<LeavingClient> {
  const wire = await new StompClient().connect(ports.network, host, STOMP_PORT);
  const ids: string[] = [];
  await wire.logIn();
  wire.onFrame = ({ headers }): void => void ids.push(present(headers['ack'], `a MESSAGE, not ${headers['message']}`));
  await wire.request('SUBSCRIBE', { id: 1, destination: `/queue/${source}`, ack: 'client-individual' });
  while (ids.length < jobs) await wire.nextFrame();
  const transaction = commits ? { transaction: 't' } : {};
  return {
    wire,
    finish(results) {
      if (commits) wire.send('BEGIN', transaction);
      for (const body of results) wire.send('SEND', { destination: `/queue/${target}`, ...transaction }, body);
      for (const id of ids) wire.send('ACK', { id, ...transaction });
      if (commits) wire.send('COMMIT', transaction);
    },
  };
}

async function openwire({ name, ports, host, source, jobs, target, commits }: Worker): Promise<LeavingClient> {
  const wire = await new OpenWireClient(name).connect(ports.network, host, OPENWIRE_PORT);
  const deliveries: OpenWireDelivery[] = [];
  await wire.logIn();
  wire.onDispatch = (delivery): void => void deliveries.push(delivery);
  await wire.request(wire.consumer(source));
  while (deliveries.length < jobs) await wire.nextFrame();
  return {
    wire,
    finish(results) {
      const transactionId = commits ? wire.begin() : null;
      for (const body of results) wire.send(wire.message(target, body, { transactionId }));
      for (const delivery of deliveries) wire.send(wire.ack(delivery, { transactionId }));
      if (transactionId !== null) wire.send({ kind: 'TransactionInfo', transactionId, operation: TRANSACTION.commit });
    },
  };
}

async function beanstalk({ ports, host, source, jobs, target }: Worker): Promise<LeavingClient> {
  const wire = await new BeanstalkClient().connect(ports.network, host, BEANSTALK_PORT);
  const ids: string[] = [];
  for (const command of [`use ${target}`, `watch ${source}`, 'ignore default']) await wire.request(command);
  while (ids.length < jobs) ids.push(present((await wire.request('reserve')).words[0], 'a reserved job'));
  return {
    wire,
    finish(results) {
      for (const body of results) abandon(wire.request(putCommand(body)));
      for (const id of ids) abandon(wire.request(`delete ${id}`));
    },
  };
}

async function remoting({ ports, host, target }: Worker): Promise<LeavingClient> {
  const wire = await RemotingClient.connect(ports.network, host, REMOTING_PORT);
  await wire.call(REQUEST.route, { topic: target });
  return { wire, finish: (results) => results.forEach((body) => abandon(wire.send(target, body))) };
}

async function grpc({ ports, host, source, jobs, target }: Worker): Promise<LeavingClient> {
  const wire = await new GrpcClient().connect(ports.network, host, GRPC_PORT);
  const [group, topic] = [{ name: source }, { name: source }];
  const times = { longPollingTimeout: timeOf(POLL_MS), invisibleDuration: timeOf(LOCK_MS) };
  const entries: object[] = [];
  while (entries.length < jobs) {
    const { messages } = await wire.call('ReceiveMessage', { group, messageQueue: { topic }, batchSize: 32, ...times });
    for (const { systemProperties } of messages) entries.push({ receiptHandle: systemProperties?.receiptHandle });
  }
  return {
    wire,
    finish(results) {
      for (const body of results) {
        const message = { topic: { name: target }, body: Buffer.from(body), systemProperties: { messageId: body } };
        abandon(wire.call('SendMessage', { messages: [message] }));
      }
      for (const entry of entries) abandon(wire.call('AckMessage', { group, topic, entries: [entry] }));
    },
  };
}

async function http({ ports, host, source, jobs, target }: Worker): Promise<LeavingClient> {
  const wire = await new HttpClient().connect(ports.network, host, HTTP_PORT);
  const receive = `/queues/${source}/receive?wait=${POLL_MS}&lock=${LOCK_MS}&max=${jobs}`;
  const receipts: string[] = [];
  while (receipts.length < jobs) {
    const { body } = await wire.request<{ messages: { receipt: string }[] }>('POST', receive);
    receipts.push(...present(body.messages, 'received messages').map(({ receipt }) => receipt));
  }
  return {
    wire,
    finish(results) {
      abandon(wire.request('POST', `/queues/${target}/messages`, { records: results.map((value) => ({ value })) }));
      if (jobs > 0) abandon(wire.request('POST', `/queues/${source}/settle`, { receipts, action: 'ack' }));
    },
  };
}

class SilentClient extends WireClient {
  protected override read(): void {}
}

/** With `acks=0`. Its host must lead the target. */
async function kafka({ name, ports, host, target }: Worker): Promise<LeavingClient> {
  const wire = await new SilentClient().connect(ports.network, host, KAFKA_PORT);
  const codec = new WireCodec();
  return {
    wire,
    finish(results) {
      for (const [correlationId, body] of results.entries()) {
        const records = [{ key: null, value: Buffer.from(body), timestamp: ports.clock.wallNow() }];
        const request = { ...produceRequest({ topic: target, partition: 0 }, buildBatch({ records }), 0), acks: 0 };
        wire.write(...requestFrame(codec, API_TABLE.produce.schema, 7, { correlationId, clientId: name }, request));
      }
    },
  };
}

export const LEAVING_CLIENTS = {
  amqp: { open: amqp, takesJobs: true, isStream: true },
  stomp: { open: stomp, takesJobs: true, isStream: true },
  openwire: { open: openwire, takesJobs: true, isStream: true },
  beanstalk: { open: beanstalk, takesJobs: true, isStream: true },
  remoting: { open: remoting, takesJobs: false, isStream: true },
  kafka: { open: kafka, takesJobs: false, isStream: true },
  grpc: { open: grpc, takesJobs: true, isStream: false },
  http: { open: http, takesJobs: true, isStream: false },
} as const satisfies Record<string, Protocol>;

export type LeavingProtocol = keyof typeof LEAVING_CLIENTS;
