/** A refusal is the same whether or not a name exists that the caller may not describe. */
import { beforeAll, expect, it } from 'vitest';
import { OPERATIONS } from '../../src/queue/operations/index.ts';
import { startQueueRig } from './queue-rig.ts';
import type { QueueRig } from './queue-rig.ts';
import { acl } from './sasl-cluster.ts';

const ID = { partition: 0, offset: 0 };
const EVENTS = { prefetch: 1, onDeliveries: () => undefined, onEnd: () => undefined };
const link = (source: string, destination: string) => ({
  source,
  destination,
  destinationType: 'exchange',
  routingKey: '',
});

let rig: QueueRig;
let alice: ReturnType<QueueRig['connect']>;

beforeAll(async () => {
  rig = await startQueueRig();
  const { session } = rig.admin;
  await rig.ok(
    session.declareQueue({ name: 'there', arguments: { 'x-max-length': 0, 'x-overflow': 'reject-publish' } }),
  );
  await rig.ok(
    session.declareQueue({
      name: 'locked',
      exclusive: true,
      arguments: { 'x-max-length': 0, 'x-overflow': 'reject-publish' },
    }),
  );
  await rig.ok(session.declareExchange({ name: 'there', type: 'fanout' }));
  await rig.ok(session.declareExchange({ name: 'locked', type: 'fanout', internal: true }));
  await rig.cluster.setAcls(['own', 'exchange:own'].map((name) => acl('all', 'topic', name, { pattern: 'prefixed' })));
  alice = rig.connect('alice');
  await rig.ok(alice.session.declareExchange({ name: 'own', type: 'fanout' }));
  await rig.ok(alice.session.declareQueue({ name: 'own' }));
});

const named = (object: string, methods: string, ...rest: unknown[]) =>
  methods.split(' ').map((method) => [`${object}.${method}`, (name) => alice[object][method](name, ...rest)]);
const sourced = (methods: string, ...rest: unknown[]) =>
  methods.split(' ').map((method) => [`queues.${method}`, (topic) => alice.queues[method]({ topic }, ...rest)]);
const deadLettering = (given) => alice.session.declareQueue({ name: 'own2', arguments: given });

it.each([
  ...named('session', 'checkQueue deleteQueue purge get checkExchange deleteExchange'),
  ...named('session', 'consume', EVENTS),
  ...named('session', 'checkPublish', 'key'),
  ...named('queues', 'declare describe'),
  ...named('queues', 'publish', { value: null }),
  ...named('queues', 'read', 0, { from: 0, max: 1 }),
  ...sourced('receive', { max: 1, waitMs: 0 }),
  ...sourced('settle', { ...ID, token: 1 }, { kind: 'ack' }),
  ...Object.keys(OPERATIONS).flatMap((name) =>
    ['', 'g'].map((group) => [
      `${name} ${group}`,
      (topic) => alice.operations.run(name, { topic, group }, { ...ID, max: 1 }),
    ]),
  ),
  ['dry run of a replay', (topic) => alice.operations.run('replay', { topic }, { max: 1, dryRun: true })],
  ['prepare', (topic) => alice.messages.prepare('g', topic, { value: null })],
  ['counts', (name) => alice.routing.counts('/', name)],
  ['declare a queue', (name) => alice.session.declareQueue({ name })],
  ['declare an exclusive queue', (name) => alice.session.declareQueue({ name, exclusive: true })],
  ['declare an exchange', (name) => alice.session.declareExchange({ name, type: 'direct' })],
  ['publish to an exchange', (name) => alice.publish(name, '')],
  ['publish to a queue', (name) => alice.publish('', name)],
  ['bind from', (name) => alice.bind(name, 'own')],
  ['bind to', (name) => alice.bind('own', name)],
  ['link', (name) => alice.session.bind(link('own', name))],
  ['unlink', (name) => alice.session.unbind(link(name, 'own'))],
  ['dead-letter exchange', (name) => deadLettering({ 'x-dead-letter-exchange': name })],
  ['dead-letter key', (name) => deadLettering({ 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': name })],
])('%s', async (_name, call) => {
  const refusals = new Set<string>();
  for (const name of ['there', 'locked', 'absent']) {
    const { code, message } = await rig.result(call(name));
    refusals.add(`${code}: ${message.replaceAll(name, 'NAME')}`);
  }
  expect([...refusals]).toEqual([expect.stringMatching(/^denied: /)]);
});

it('a queue does not name the target that it would forward a message to', async () => {
  await rig.ok(rig.admin.queues.declare('own-timer', { configs: { 'queue.forward.topic': 'secret' } }));
  const { message } = await rig.result(alice.queues.publish('own-timer', { value: null }));
  expect(message).toBe('queue.forward.topic: a forwarding target does not exist; create it first');
});

it.each(['there', 'locked'])(
  'a queue behind an exchange refuses a message without giving its name (%s)',
  async (queue) => {
    const exchange = `own-${queue.length}`;
    await rig.ok(alice.session.declareExchange({ name: exchange, type: 'fanout' }));
    await rig.ok(rig.admin.bind(exchange, queue));
    expect(await rig.result(alice.publish(exchange, ''))).toMatchObject({
      code: 'full',
      message: expect.not.stringContaining(queue),
    });
    expect((await rig.result(rig.admin.publish(exchange, ''))).message).toMatch(/limit|queue\.max/);
  },
);

it('each history call needs its own permissions', async () => {
  const outcomes = {};
  for (const operations of ['read', 'write', 'read write', 'delete']) {
    const topic = `kept-${operations.replace(' ', '-')}`;
    await rig.ok(rig.admin.queues.declare(topic, { configs: { 'queue.history': '1h' } }));
    await rig.cluster.setAcls(operations.split(' ').map((operation) => acl(operation, 'topic', topic)));
    const calls = {
      history: () => alice.operations.run('history', { topic }, { max: 1 }),
      dryRun: () => alice.operations.run('replay', { topic }, { max: 1, dryRun: true }),
      replay: () => alice.operations.run('replay', { topic }, { max: 1, cursor: '0:0:9:9' }),
      erase: () => alice.operations.run('eraseHistory', { topic }, {}),
    };
    outcomes[operations] = [];
    for (const [name, call] of Object.entries(calls))
      if ((await rig.result(call())).code !== 'denied') outcomes[operations].push(name);
  }
  expect(outcomes).toEqual({
    read: ['history', 'dryRun'],
    write: [],
    'read write': ['history', 'dryRun', 'replay'],
    delete: ['erase'],
  });
});
