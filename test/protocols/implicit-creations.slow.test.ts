/** Whatever a request creates on its way, it succeeds although the controller fails meanwhile, or a new cluster still lacks a node. */
import { describe, expect, it } from 'vitest';
import { SimCluster } from '../../chaos/cluster/index.ts';
import { TestCluster } from '../../chaos/testing.ts';
import { HTTP_PORT, serveHttp } from '../../chaos/wire/index.ts';
import { PROTOCOLS } from '../../src/config/index.ts';
import { preloadProtocols } from '../../src/node/protocol-servers.ts';
import { tableOf, textField } from '../../src/protocols/amqp/codec/field-table.ts';
import { timeOf } from '../../src/protocols/rocketmq/grpc/api.ts';
import { REQUEST } from '../../src/protocols/rocketmq/remoting/codes.ts';
import { DRIVERS } from './conformance/drivers.ts';

const SETTINGS = ['protocols=all,openwire', 'amqp.guest.loopback.only=false'];

function rigOf(cluster: TestCluster, node: number) {
  const { simulation } = cluster;
  let clients = 0;
  const open = async (protocol: string) => {
    const { network, clock } = simulation.clientPorts(`client-${(clients += 1)}`);
    const client = DRIVERS.find((driver) => driver.protocol === protocol).create(clock);
    await client.wire.connect(network, `node${node}`, PROTOCOLS[protocol]?.defaultPort ?? HTTP_PORT);
    expect(await client.logIn('guest', 'guest')).toBe(true);
    return client;
  };
  return { cluster, open, client: cluster.connect({ onError() {} }), node: simulation.node(node).node };
}

const publishing = (protocol: string) => async (rig) => {
  const client = await rig.open(protocol);
  return () => client.publish(`new-${protocol.replace('.', '-')}`, 'x');
};

const stomp = (command: string, headers: object) => async (rig) => {
  const { wire } = await rig.open('stomp');
  return async () => (await wire.request(command, headers)).command === 'RECEIPT';
};

const amqpCall = (wire, method: string, fields: object) =>
  new Promise((resolve) => {
    wire.listeners.set(1, ({ name }) => resolve(name === `${method}-ok`));
    wire.send(1, method, fields);
  });

/** `request` runs on a topic that has one message. */
const rocketMq = (topic: string, request) => async (rig) => {
  const { wire } = await rig.open('rocketmq');
  await wire.send(topic, 'first');
  const [message] = (await wire.pull(topic, 0)).messages;
  return async () => (await request(wire, topic, message)).code === 0;
};

/** Each prepares a request, which resolves to whether it has succeeded. These need nothing that was created before. */
const FIRST_USES = {
  tube: publishing('beanstalk'),
  'STOMP queue': publishing('stomp'),
  'STOMP topic subscription': stomp('SUBSCRIBE', { id: 1, destination: '/topic/news' }),
  'OpenWire queue': publishing('openwire'),
  async 'OpenWire durable subscription'({ open }) {
    const { wire } = await open('openwire');
    return async () => (await wire.request(wire.consumer('topic://news', { subscriptionName: 'kept' }))) === null;
  },
  async 'AMQP queue'({ open }) {
    const { wire } = await open('amqp');
    return () => amqpCall(wire, 'queue.declare', { queue: 'new-amqp', durable: true });
  },
  'RocketMQ topic': publishing('rocketmq'),
  async 'RocketMQ topic over gRPC'({ open }) {
    const { wire } = await open('rocketmq.grpc');
    const endpoints = { addresses: [{ host: 'node1', port: 8081 }] };
    return async () => (await wire.call('QueryRoute', { topic: { name: 'routed' }, endpoints })).code === 'OK';
  },
};

const LATER_USES = {
  'RocketMQ delay topic': rocketMq('delayed', (wire, topic) => wire.send(topic, 'x', { DELAY: 1 })),
  'RocketMQ half topic': rocketMq('halved', (wire, topic) =>
    wire.send(topic, 'x', { TRAN_MSG: 'true', PGROUP: 'producers', UNIQ_KEY: 'AB' }, { f: 4 }),
  ),
  'RocketMQ retry topic': rocketMq('retried', (wire, originTopic, { location }) =>
    wire.call(REQUEST.sendBack, { group: 'r', offset: location, originTopic, delayLevel: 1, maxReconsumeTimes: 5 }),
  ),
  'RocketMQ dead-letter topic': rocketMq('failed', (wire, originTopic, { location }) =>
    wire.call(REQUEST.sendBack, { group: 'd', offset: location, originTopic, delayLevel: -1, maxReconsumeTimes: 5 }),
  ),
  'RocketMQ group settings': rocketMq('grouped', (wire) =>
    wire.call(REQUEST.createGroup, {}, { groupName: 'configured', retryMaxTimes: 3 }),
  ),
  async 'RocketMQ subscription over gRPC'({ client, open }) {
    await client.fanout('consumed');
    const { wire } = await open('rocketmq.grpc');
    const times = { invisibleDuration: timeOf(30_000), longPollingTimeout: timeOf(1000) };
    const request = { group: { name: 'g' }, messageQueue: { topic: { name: 'consumed' } }, batchSize: 1, ...times };
    return async () => ['OK', 'MESSAGE_NOT_FOUND'].includes((await wire.call('ReceiveMessage', request)).code);
  },
  async 'subscription that a leader registers'({ client, node }) {
    await client.fanout('attached');
    const options = { max: 1, waitMs: 0, start: 'earliest' };
    return async () => (await node.queues.internal.receive({ topic: 'attached', group: 'g' }, options)).kind === 'ok';
  },
  async 'delayed exchange'({ open }) {
    const { wire } = await open('amqp');
    const declaration = { type: 'x-delayed-message', arguments: tableOf({ 'x-delayed-type': textField('direct') }) };
    return () => amqpCall(wire, 'exchange.declare', { exchange: 'later', ...declaration });
  },
  async 'subscription over HTTP'({ client, open }) {
    await client.fanout('received');
    const { wire } = await open('http');
    return async () => (await wire.request('POST', '/queues/received/subscriptions', { group: 'g' })).status < 300;
  },
  async 'dead-letter queue'({ client, node }) {
    const queue = await client.queue('rejecting');
    await queue.send('x');
    const [job] = await queue.receive({ wait: '5s' });
    return async () => {
      await job.reject();
      return node.untilApplied(({ topicsByName }) => topicsByName.has('rejecting.dlq'), 30_000);
    };
  },
  async 'transaction log'({ client }) {
    const queues = [await client.queue('left'), await client.queue('right')];
    return () => client.atomically((tx) => queues.map((queue) => tx.send(queue, 'x'))).then(() => true);
  },
  async 'queue() of the client'({ client }) {
    return () => client.queue('declared').then(() => true);
  },
  async 'subscribe() of the client'({ client }) {
    const fanout = await client.fanout('subscribed');
    return () => fanout.subscribe('g', { maxAttempts: 2 }).then(() => true);
  },
  async 'topic of a producer'({ client }) {
    return () => client.produce('produced', 'x').then(() => true);
  },
};

/** Resolves to the requests that failed. */
async function failuresOf(rig, uses: object, before: () => unknown, meanwhile: () => Promise<unknown>) {
  const requests = [];
  for (const [name, prepare] of Object.entries(uses)) requests.push([name, await rig.cluster.until(prepare(rig))]);
  await before();
  const results = requests.map(async ([name, request]) => [name, await request().catch(String)]);
  await meanwhile();
  return (await rig.cluster.until(Promise.all(results))).filter(([, result]) => result !== true);
}

describe('a controller that fails', () => {
  it.each([
    ['hangs and dies', (cluster, controller) => cluster.pause(controller), 500],
    ['dies after it has made the changes', (cluster, controller, node) => cluster.delay(controller, node, 400), 300],
  ])('%s', async (_title, impair, ms) => {
    const simulation = new SimCluster({ nodes: 3, seed: 1, settings: SETTINGS });
    await simulation.startAll();
    const cluster = new TestCluster(simulation);
    const controller = cluster.controller();
    const node = (controller % 3) + 1;
    const rig = rigOf(cluster, node);
    await cluster.until(serveHttp(rig.node));
    const kill = () => cluster.pass(ms).then(() => cluster.kill(controller));
    const uses = { ...FIRST_USES, ...LATER_USES };
    expect(await failuresOf(rig, uses, () => impair(cluster, controller, node), kill)).toEqual([]);
  });
});

it.each([
  ['before it has made the change', (cluster, controller) => cluster.pause(controller)],
  ['after it has made the change', (cluster, controller, node) => cluster.delay(controller, node, 400)],
])('one of two declarations has created the queue if the controller dies %s', async (_title, impair) => {
  const simulation = new SimCluster({ nodes: 3, seed: 1 });
  await simulation.startAll();
  const cluster = new TestCluster(simulation);
  const controller = cluster.controller();
  const others = [1, 2, 3].filter((node) => node !== controller);
  await impair(cluster, controller, others[0]);
  const declarations: Promise<{ value?: { created: boolean } }>[] = [];
  for (const node of others) {
    declarations.push(simulation.node(node).node.queues.internal.declare('contested'));
    await cluster.pass(100);
  }
  cluster.kill(controller);
  const results = await cluster.until(Promise.all(declarations));
  expect(results.filter(({ value }) => value.created)).toHaveLength(1);
});

async function withoutLastNode(settings: readonly string[]) {
  const simulation = new SimCluster({ nodes: 3, seed: 1, settings });
  await preloadProtocols(simulation.config(1).protocols);
  simulation.startDead();
  const founder = () => simulation.nodes().find(({ node }) => node.metadataLeader !== null)?.node;
  await simulation.until(() => founder() !== undefined, 30_000, 'a controller is elected');
  const node = founder().options.config.node;
  const late = simulation.machine((node % 3) + 1);
  late.pause();
  await simulation.until(() => simulation.isReady(node), 30_000, 'a node is ready');
  expect(founder().image().brokers.size).toBeLessThan(3);
  return { simulation, late, rig: rigOf(new TestCluster(simulation), node) };
}

it('a new cluster serves before its last node has registered', async () => {
  const { late, rig } = await withoutLastNode(SETTINGS);
  const resume = () => rig.cluster.pass(2000).then(() => late.resume());
  expect(await failuresOf(rig, FIRST_USES, () => undefined, resume)).toEqual([]);
});

it('a declaration does not wait for the last node if that cannot make it valid', async () => {
  const { simulation, rig } = await withoutLastNode([...SETTINGS, 'default.replication.factor=4']);
  const { wire } = await rig.cluster.until(rig.open('amqp'));
  for (const replicationFactor of [0, 4, undefined]) {
    const result = await simulation.wait(rig.node.queues.internal.declare('q', { replicationFactor }), 2000);
    expect(result).toMatchObject({ kind: 'error', code: 'invalid' });
  }
  expect(await simulation.wait(amqpCall(wire, 'queue.declare', { queue: 'q', durable: true }), 2000)).toBe(false);
});
