/** Wherever messages wait, in a node, the client or an embedded log, their bytes pin no slab of Node's buffer pool. */
import { expect, it } from 'vitest';
import { SimCluster } from '../../chaos/cluster/index.ts';
import { startCluster } from '../../chaos/testing.ts';
import { AmqpClient } from '../../chaos/wire/amqp-client.ts';
import { openBatches } from '../../src/client/open-batches.ts';
import { buildBatch } from '../../storage/batch/index.ts';
import { PROTOCOLS } from '../../src/config/index.ts';
import { connectLogOn } from '../../src/log/remote/index.ts';
import { sleep } from '../../src/platform/ports/index.ts';
import { tableOf, textField } from '../../src/protocols/amqp/codec/field-table.ts';
import { encodeProperties, property } from '../../src/protocols/openwire/codec/properties.ts';
import { SimMachines } from '../log/machine/sim-machines.ts';
import { DRIVERS } from '../protocols/conformance/drivers.ts';
import { watchPool } from './pool-watch.ts';

const COUNT = 60;
/** Small and large ones take different paths. */
const BODIES = Array.from({ length: COUNT }, (_, at) => `${at}`.padEnd(at % 2 === 0 ? 100 : 3000, '.'));

/** `keep` leaves one thing waiting for each body. */
async function expectNothingPinned(pass, keep, restMs = 200): Promise<void> {
  const watch = watchPool();
  for (const body of BODIES) {
    await keep(body);
    await pass(20);
  }
  await pass(restMs);
  expect(await watch.keepers(COUNT / 3)).toEqual({});
}

async function startNode() {
  const settings = ['protocols=all,openwire', 'amqp.guest.loopback.only=false', 'log.level=warn'];
  const cluster = new SimCluster({ nodes: 1, seed: 1, settings });
  await cluster.startAll();
  const { clock, network } = cluster.clientPorts();
  const queues = cluster.node(1).node.queues.as({ principal: 'User:ANONYMOUS', host: '127.0.0.1' }, 'test');
  await cluster.wait(queues.declare('q'));
  const logIn = async (protocol) => {
    const client = DRIVERS.find((driver) => driver.protocol === protocol).create(clock);
    await cluster.wait(client.wire.connect(network, 'node1', PROTOCOLS[protocol].defaultPort));
    await cluster.wait(client.logIn('guest', 'guest'));
    return client;
  };
  const amqp = async (...methods) => {
    const wire = await cluster.wait(new AmqpClient(clock).connect(network, 'node1', PROTOCOLS.amqp.defaultPort));
    await cluster.wait(wire.login());
    const replies = [];
    wire.listeners.set(1, ({ name }) => replies.push(name));
    for (const [name, fields] of [['channel.open'], ...methods]) wire.send(1, name, fields);
    await cluster.until(() => replies.length > methods.length, 10_000, 'the replies');
    expect(replies.filter((name) => !name.endsWith('-ok'))).toEqual([]);
    return (exchange, routingKey) => (body) => {
      const headers = tableOf({
        text: textField(body),
        number: { type: 'l', value: BigInt(Number.parseInt(body, 10)) },
      });
      const properties = { messageId: Buffer.from(body.slice(0, 80)), headers };
      wire.send(1, 'basic.publish', { exchange, routingKey }, { properties, body: Buffer.from(body) });
    };
  };
  return { cluster, logIn, amqp, pass: (ms) => cluster.run(ms) };
}

it('finds a place that keeps pooled bytes', async () => {
  const kept = [];
  const watch = watchPool();
  for (const body of BODIES) kept.push(textField(body));
  expect(Object.entries(await watch.keepers(COUNT))).toEqual([[expect.stringContaining('field-table'), kept.length]]);
});

it.each(['amqp', 'stomp', 'openwire', 'beanstalk', 'rocketmq', 'rocketmq.grpc'])(
  'messages that were sent and delivered over %s',
  async (protocol) => {
    const { cluster, logIn, pass } = await startNode();
    const [sender, consumer] = [await logIn(protocol), await logIn(protocol)];
    void consumer.consume('q', () => undefined);
    await expectNothingPinned(
      pass,
      async (body) => expect(await cluster.wait(sender.publish('q', body, { header: body.slice(0, 200) }))).toBe(true),
      // The simulator keeps the cancelled timeout of each pull, and so its response, until it is due.
      protocol === 'rocketmq' ? 45_000 : 200,
    );
  },
);

it.each([1, 2])('messages in %i temporary queues', async (count) => {
  const { amqp, pass } = await startNode();
  const methods = ['a', 'b'].slice(0, count).flatMap((queue) => [
    ['queue.declare', { queue, exclusive: true }],
    ['queue.bind', { queue, exchange: 'amq.fanout' }],
  ]);
  await expectNothingPinned(pass, (await amqp(...methods))('amq.fanout', ''));
});

it('an open AMQP transaction', async () => {
  const { amqp, pass } = await startNode();
  await expectNothingPinned(pass, (await amqp(['tx.select']))('', 'q'));
});

it('an open STOMP transaction', async () => {
  const { logIn, pass } = await startNode();
  const { wire } = await logIn('stomp');
  wire.send('BEGIN', { transaction: 't' });
  await expectNothingPinned(pass, (body) =>
    wire.send(
      'SEND',
      { destination: '/queue/q', transaction: 't', header: body.slice(0, 200), JMSXGroupID: 'g' },
      body,
    ),
  );
});

it('an open OpenWire transaction', async () => {
  const { logIn, pass } = await startNode();
  const { wire } = await logIn('openwire');
  const transactionId = wire.begin();
  await expectNothingPinned(pass, (body) => {
    const properties = encodeProperties([property('text', 'string', body), property('number', 'int', body.length)]);
    wire.send(wire.message('q', body, { transactionId, properties, correlationId: body.slice(0, 80) }));
  });
});

async function startClient() {
  const cluster = await startCluster({ nodes: 1, clock: 'virtual', seed: 1 });
  const client = cluster.connect({ onError: () => undefined });
  return { cluster, client, pass: (ms) => cluster.pass(ms), never: () => new Promise(() => undefined) };
}

it.each([
  ['delayed, with an id', (body) => ({ delay: '1h', dedupeId: body.slice(0, 100), key: body.slice(0, 100) })],
  ['held by a worker', () => ({})],
])('jobs that are %s', async (_, optionsOf) => {
  const { cluster, client, pass, never } = await startClient();
  const queue = await cluster.until(client.queue('q'));
  queue.work(never, { concurrency: COUNT / 2, prefetch: COUNT });
  await expectNothingPinned(pass, (body) => cluster.until(queue.send(body, optionsOf(body))));
});

it('sends that wait in the client for a node', async () => {
  const { cluster, client, pass } = await startClient();
  const queue = await cluster.until(client.queue('q'));
  await cluster.until(client.produce('t', 'first'));
  cluster.kill(1);
  const sends = [];
  await expectNothingPinned(pass, (body) => {
    const options = { key: body.slice(0, 100), headers: { header: body.slice(0, 200) } };
    sends.push(Promise.allSettled([queue.send(body, options), client.produce('t', body, options)]));
    sends.push(Promise.allSettled([queue.send(body, { dedupeId: body.slice(0, 20) })]));
  });
});

it('records that wait in a consumer', async () => {
  const { cluster, client, pass, never } = await startClient();
  await cluster.until(client.produce('t', 'first'));
  await cluster.until(client.consume('t', never, { group: 'g' }));
  await expectNothingPinned(pass, (body) => cluster.until(client.produce('t', body)));
});

it('records that a congested consumer keeps of a fetch', async () => {
  const kept = [];
  await expectNothingPinned(
    () => undefined,
    (body) => {
      const bytes = buildBatch({ records: [{ key: null, value: Buffer.from(body), timestamp: 0 }] });
      kept.push(
        openBatches(Buffer.from(bytes), { from: 0, aborted: [], batchBytesMax: Infinity, recordBytesMax: 1 }).records,
      );
    },
  );
  expect(kept).toHaveLength(COUNT);
});

it('results and errors that wait in a worker for a node', async () => {
  const { cluster, client, pass } = await startClient();
  const queue = await cluster.until(client.queue('q', { keepResults: '1h' }));
  const held = [];
  queue.work(() => new Promise((resolve, reject) => held.push({ resolve, reject })), { concurrency: 3 * COUNT });
  await cluster.until(Promise.all(Array.from({ length: 3 * COUNT }, () => queue.send('job'))));
  await cluster.until(() => held.length === 3 * COUNT);
  cluster.kill(1);
  await expectNothingPinned(pass, (body) => {
    held.pop().resolve(body);
    held.pop().resolve(Buffer.from(body));
    held.pop().reject(new Error(body));
  });
});

function simLogs() {
  const nodes = new SimMachines('kept', 1, {});
  return { nodes, pass: (ms) => nodes.run(sleep(nodes.ports(1).clock, ms)) };
}

it('entries of an embedded log that its user keeps', async () => {
  const { nodes, pass } = simLogs();
  const log = await nodes.open(1);
  const kept = [];
  await expectNothingPinned(pass, async (body) =>
    kept.push(await nodes.run(log.get(await nodes.run(log.append(Buffer.from(body)))))),
  );
  expect(kept.map(({ data }) => String(data))).toEqual(BODIES);
});

it("results in the sessions of an embedded log's clients", async () => {
  const { nodes, pass } = simLogs();
  await nodes.start(1, { initial: () => ({}), apply: (_state, body) => ({ body }) });
  await expectNothingPinned(pass, async (body) => {
    const client = await nodes.run(connectLogOn(nodes.ports(9), { servers: ['node1:7000'] }));
    expect(await nodes.run(client.submit(body))).toEqual({ body });
  });
});
