/** Clients that come once, under a name of their own, and never return. Their process is killed when they are done. */
import { present } from '../../raft/index.ts';
import { GroupAdmin, TransactionalProducer } from '../../src/client/index.ts';
import { API_TABLE } from '../../src/kafka-wire/index.ts';
import { tableOf } from '../../src/protocols/amqp/codec/field-table.ts';
import type { User } from '../adapters/index.ts';
import { kafkaClient } from '../lasting/clients.ts';
import { amqp, beanstalk, grpc, http, openwire, remoting, stomp } from '../lasting/wire-drivers.ts';
import type { WireDriver } from '../lasting/wire-drivers.ts';
import { putCommand } from '../wire/index.ts';
import type { WireClient } from '../wire/index.ts';
import { violated } from '../workload/index.ts';
import { LIFETIMES } from './expiries.ts';
import { DAY_MS } from './site.ts';
import type { Site } from './site.ts';

type Visitor = (site: Site, user: User, name: string) => Promise<void>;

const BURST = 5;
const BODY = 'x'.repeat(100);

/** The topics that visitors share. Nobody consumes the two queues. */
export const SHARED_TOPICS = {
  events: {},
  table: { 'cleanup.policy': 'compact' },
  inbox: { 'queue.mode': 'queue', 'queue.ttl.ms': String(2 * DAY_MS), 'queue.dead.letter': 'drop' },
  dead: { 'queue.mode': 'queue', 'queue.ttl.ms': String(2 * DAY_MS), 'queue.dead.letter': 'drop' },
};

function mustSucceed(what: string, succeeded: boolean): void {
  if (!succeeded) violated('L3', `${what} failed without a fault`);
}

/** Connects and sends a burst. */
async function burst<Client extends WireClient>(user: User, driver: WireDriver<Client>, name: string): Promise<Client> {
  const client = await user.connect(() => driver.make(user), driver.protocol);
  const send = await driver.sender(client, driver.protocol === 'rocketmq' ? 'events' : 'inbox');
  for (let count = 0; count < BURST; count += 1)
    mustSucceed(`a send of ${name}`, await send(`${name}-${count} ${BODY}`));
  return client;
}

const producer: Visitor = async (site, user, name) => {
  const client = site.connect(user);
  const { offset } = await client.produce('events', BODY);
  site.expiries.expect(`the record of ${name}`, LIFETIMES.record, () => site.hasOffset('events', offset));
  await client.produce('table', BODY, { key: name });
  await client.produce('table', null, { key: name });
  const last = present((await client.produce('table', BODY, { key: 'last' })).offset, 'the offset');
  const isDirty = (): boolean => site.replicas('table').some(({ replica }) => replica.log.compactedEnd < last);
  site.expiries.expect(`the deleted value of ${name}`, LIFETIMES.overwrittenValue, isDirty);
};

const transaction: Visitor = async (site, user, name) => {
  const sender = new TransactionalProducer(kafkaClient(user, site.cluster.numbers()), { transactionalId: name });
  await sender.init();
  for (const end of ['abort', 'commit'] as const) {
    sender.begin();
    for (const topic of ['events', 'table'])
      await sender.send({ topic, partition: 0, key: Buffer.from('last'), value: Buffer.from(BODY) });
    await sender[end]();
  }
  const { id: producerId } = present(sender.identity, 'the producer');
  const isKnown = (): boolean =>
    site
      .replicas('table')
      .some(({ producers }) => producers.state.describe().some((each) => each.producerId === producerId));
  for (const topic of ['events', 'table'])
    site.expiries.expect(`the aborted transaction of ${name} in ${topic}`, LIFETIMES.abortedTransaction, () =>
      site
        .replicas(topic)
        .some(({ producers }) => [...producers.state.aborted.entries].some((each) => each.producerId === producerId)),
    );
  site.expiries.expect(`the producer state of ${name}`, LIFETIMES.producer, isKnown);
  site.expiries.expect(`the transactional id ${name}`, LIFETIMES.transactionalId, () => site.hasTransactionalId(name));
};

const classicGroup: Visitor = async (site, user, group) => {
  const client = site.connect(user);
  await client.produce('events', BODY);
  await new Promise(
    (resolve, reject) => void client.consume('events', resolve, { group, from: 'earliest' }).catch(reject),
  );
  await client.close();
  site.expiries.expect(`the group ${group}`, LIFETIMES.group, () => site.hasOffsets(group));
};

/** KIP-848: it joins and leaves, and its offset is committed from outside. */
const consumerGroup: Visitor = async (site, user, groupId) => {
  const client = kafkaClient(user, site.cluster.numbers());
  const groups = new GroupAdmin(client);
  await groups.commit(groupId, [{ topic: 'events', partition: 0, offset: 0 }]);
  const member = {
    groupId,
    memberId: groupId,
    rebalanceTimeoutMs: 5000,
    subscribedTopicNames: ['events'],
    topicPartitions: [],
  };
  for (const memberEpoch of [0, -1]) {
    const { schema } = API_TABLE.consumerGroupHeartbeat;
    const { errorCode } = await client.on(await groups.coordinator(groupId), schema, { ...member, memberEpoch });
    mustSucceed(`a heartbeat of ${groupId}`, errorCode === 0);
  }
  site.expiries.expect(`the group ${groupId}`, LIFETIMES.group, () => site.hasOffsets(groupId));
};

/** It has a queue of its own, dead-letters into a shared one, and deletes its own with messages in it. */
const tenant: Visitor = async (site, user, name) => {
  const queue = await site.connect(user).queue(name, { deadLetterTopic: 'dead' });
  await queue.sendBulk(Array.from({ length: 50 }, (_, id) => ({ value: BODY, options: { dedupeId: `${id}` } })));
  for (const job of await queue.receive({ max: 1, wait: '10s' })) await job.reject();
  // Until the index has a checkpoint.
  await user.sleep(1100);
  await site.admin.deleteTopic(name);
};

const amqpQueues: Visitor = async (site, user, name) => {
  const client = await burst(user, amqp, name);
  const expires = tableOf({ 'x-expires': { type: 'I', value: BigInt(LIFETIMES.expiringQueue.kept * DAY_MS) } });
  const queues = {
    [name]: { durable: true, arguments: expires },
    [`${name}-own`]: { exclusive: true },
    [`${name}-auto`]: { durable: true, autoDelete: true },
  };
  client.send(1, 'exchange.declare', { exchange: name, type: 'fanout', autoDelete: true });
  for (const [queue, fields] of Object.entries(queues)) {
    client.send(1, 'queue.declare', { queue, ...fields });
    client.send(1, 'queue.bind', { queue, exchange: name });
  }
  client.send(1, 'basic.consume', { queue: `${name}-auto` });
  await new Promise((resolve) =>
    client.listeners.set(1, (method) => method.name === 'basic.consume-ok' && resolve(null)),
  );
  site.expiries.expect(`the queue ${name}`, LIFETIMES.expiringQueue, () => site.hasTopic(name));
  site.expiries.expect(`the queue ${name}-auto`, LIFETIMES.connectionState, () => site.hasTopic(`${name}-auto`));
};

const replyTube: Visitor = async (site, user, name) => {
  const client = await burst(user, beanstalk, name);
  for (const command of [`watch ${name}`, `use ${name}`, putCommand(BODY)]) await client.request(command);
  const { words } = await client.request('reserve');
  mustSucceed(`the delete of ${name}`, (await client.request(`delete ${words[0]}`)).status === 'DELETED');
  site.expiries.expect(`the tube ${name}`, LIFETIMES.replyTube, () => site.hasTopic(name));
};

export const VISITORS: Readonly<Record<string, Visitor>> = {
  producer,
  classic: classicGroup,
  amqp: amqpQueues,
  async stomp(_site, user, name) {
    const client = await burst(user, stomp, name);
    for (const destination of [`/topic/${name}`, `/temp-queue/${name}`]) {
      const { command } = await client.request('SUBSCRIBE', { id: destination, destination });
      mustSucceed(`the subscription to ${destination}`, command === 'RECEIPT');
    }
  },
  transaction,
  tenant,
  async openwire(_site, user, name) {
    const client = await burst(user, openwire, name);
    mustSucceed(`the subscription of ${name}`, (await client.request(client.consumer(`topic://${name}`))) === null);
  },
  async remoting(_site, user, name) {
    const client = await burst(user, remoting, name);
    mustSucceed(`the heartbeat of ${name}`, (await client.heartbeat(name)).code === 0);
  },
  consumer: consumerGroup,
  beanstalk: replyTube,
  grpc: async (_site, user, name) => void (await burst(user, grpc, name)),
  http: async (_site, user, name) => void (await burst(user, http, name)),
};

export const VISITOR_NAMES = Object.keys(VISITORS);
