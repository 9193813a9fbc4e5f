/**
 * `npm run task -- migrate:rabbitmq AMQP_URL MANAGEMENT_URL [--messages 2000]`: follows
 * docs/operate/rabbitmq-migration.md with a running RabbitMQ.
 *
 * It imports RabbitMQ's own export, compares what each user may do on both servers, and drains queues with RabbitMQ's shovel while a
 * publisher goes on and a node is killed. RabbitMQ must run on this machine with its management and shovel plugins. The URLs carry an
 * administrator's login. The run uses a virtual host and users of its own, and deletes them.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { connect } from 'amqplib';
import type { Channel, ConfirmChannel, ConsumeMessage } from 'amqplib';
import { startCluster } from '../../../chaos/testing.ts';
import { NAMES, PERMISSIONS, tryOperations } from './migration-permissions.ts';

const VHOST = `migration-${process.pid}`;
const PASSWORD = 'migration-secret';
const WAIT_MS = 120_000;
const QUEUES = { 'drain.classic': 'classic', 'drain.quorum': 'quorum' };
const PROPERTIES = {
  contentType: 'text/plain',
  correlationId: 'c',
  appId: 'shop',
  timestamp: 1,
  priority: 3,
  deliveryMode: 2,
};
const USERS = { ...PERMISSIONS, shovel: ['', '^amq\\.default$', '^drain\\.'] };

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { messages: { type: 'string', default: '2000' } },
});
const count = Number(values.messages);
if (
  positionals.length !== 2 ||
  !positionals.every((url) => URL.canParse(url)) ||
  !Number.isInteger(count) ||
  count < 100
) {
  console.error(
    'usage: npm run task -- migrate:rabbitmq amqp://USER:PASSWORD@HOST:PORT http://HOST:PORT [--messages N], N ≥ 100',
  );
  process.exit(64);
}
const [rabbit, management] = positionals.map((url) => new URL(url)) as [URL, URL];
const userOf = (name: string): string => `${VHOST}-${name}`;
const urlOf = (address: string, user: string): string =>
  `amqp://${userOf(user)}:${encodeURIComponent(PASSWORD)}@${address}/${VHOST}`;

async function api(method: string, path: string, body?: object): Promise<string> {
  const login = [rabbit.username, rabbit.password].map((part) => decodeURIComponent(part) || 'guest').join(':');
  const headers = {
    authorization: `Basic ${Buffer.from(login).toString('base64')}`,
    'content-type': 'application/json',
  };
  const response = await fetch(`${management.origin}/api${path}`, {
    method,
    headers,
    body: body ? JSON.stringify(body) : null,
  });
  const text = await response.text();
  assert.ok(
    response.ok || (method === 'DELETE' && response.status === 404),
    `${method} ${path}: ${response.status} ${text}`,
  );
  return text;
}

async function until(what: string, isDone: () => boolean | Promise<boolean>): Promise<void> {
  for (const deadline = Date.now() + WAIT_MS; !(await isDone()); await sleep(20))
    assert.ok(Date.now() < deadline, `waited for ${what}`);
}

async function withChannel(url: string, work: (channel: ConfirmChannel) => Promise<void>): Promise<void> {
  const connection = await connect(url, { noDelay: true });
  try {
    await work(await connection.createConfirmChannel());
  } finally {
    await connection.close();
  }
}

/** Returns RabbitMQ's export, without what belongs to others. */
async function prepareRabbit(): Promise<object> {
  await api('PUT', `/vhosts/${VHOST}`);
  for (const [name, [configure, write, read]] of Object.entries(USERS)) {
    await api('PUT', `/users/${userOf(name)}`, { password: PASSWORD, tags: '' });
    await api('PUT', `/permissions/${VHOST}/${userOf(name)}`, { configure, write, read });
  }
  await withChannel(urlOf(rabbit.host, 'all'), async (channel) => {
    for (const name of NAMES) await Promise.all([channel.assertQueue(name), channel.assertExchange(name, 'direct')]);
    await channel.assertExchange('orders', 'fanout');
    for (const [name, type] of Object.entries(QUEUES)) {
      await channel.assertQueue(name, { arguments: { 'x-queue-type': type } });
      await channel.bindQueue(name, 'orders', '');
    }
  });
  const sections = Object.entries(JSON.parse(await api('GET', '/definitions')) as Record<string, unknown>);
  const isOwn = (item: unknown): boolean => JSON.stringify(item).includes(`"${VHOST}`);
  return Object.fromEntries(
    sections.map(([name, items]) => [name, Array.isArray(items) ? items.filter(isOwn) : items]),
  );
}

async function comparePermissions(address: string): Promise<void> {
  const counts = { allowed: 0, refused: 0, different: 0 };
  for (const user of Object.keys(PERMISSIONS)) {
    const [expected, actual] = await Promise.all([
      tryOperations(urlOf(rabbit.host, user)),
      tryOperations(urlOf(address, user)),
    ]);
    for (const [step, outcome] of expected) {
      const isSame = actual.get(step) === outcome;
      counts[isSame ? (outcome === 'ok' ? 'allowed' : 'refused') : 'different'] += 1;
      if (!isSame) console.log(`  ${user}: ${step}: RabbitMQ ${outcome}, Flotilla ${actual.get(step)}`);
    }
  }
  console.log(
    `permissions: both allow ${counts.allowed}, both refuse ${counts.refused}, ${counts.different} different`,
  );
  if (counts.different > 0) process.exitCode = 1;
}

function startShovel(queue: string, address: string): Promise<string> {
  const value = {
    'src-uri': `amqp:///${VHOST}`,
    'src-queue': queue,
    'src-predeclared': true,
    'dest-uri': [urlOf(address, 'shovel')],
    'dest-queue': queue,
    'dest-predeclared': true,
    'ack-mode': 'on-confirm',
    'dest-publish-properties': { user_id: userOf('shovel') },
    'reconnect-delay': 1,
  };
  return api('PUT', `/parameters/shovel/${VHOST}/${queue}`, { value });
}

function checkDrained(queue: string, messages: readonly ConsumeMessage[]): void {
  const firsts = [...new Set(messages.map(({ content }) => Number(content.toString())))];
  assert.deepEqual(
    firsts.toSorted((left, right) => left - right),
    Array.from({ length: 2 * count }, (_, index) => index),
  );
  for (const { content, fields, properties } of messages) {
    assert.deepEqual([fields.exchange, fields.routingKey], ['', queue]);
    assert.deepEqual(
      { ...properties, ...PROPERTIES, userId: userOf('shovel'), messageId: content.toString() },
      { ...properties },
    );
    assert.deepEqual(properties.headers?.['nested'], { list: [1, 'two'] });
  }
  const late = firsts.filter((index, at) => index < (firsts[at - 1] ?? 0)).length;
  console.log(
    `${queue}: all ${firsts.length} arrived, ${messages.length - firsts.length} twice, order broken ${late} times`,
  );
}

const cluster = await startCluster({
  protocols: ['amqp'],
  settings: { authorizer: true, 'super.users': 'User:ANONYMOUS' },
});
const addresses = cluster.nodes.map(({ amqp = '' }) => amqp);

/** Half of the messages wait in RabbitMQ, and half are published while the shovels run. They use the node that is killed. */
async function drain(source: ConfirmChannel, target: Channel): Promise<void> {
  const publish = async (from: number, to: number): Promise<void> => {
    const options = { ...PROPERTIES, userId: userOf('all'), headers: { nested: { list: [1, 'two'] } } };
    for (let index = from; index < to; index += 1)
      source.publish('orders', 'key', Buffer.from(String(index)), { ...options, messageId: String(index) });
    await source.waitForConfirms();
  };
  const arrived = new Map(Object.keys(QUEUES).map((queue) => [queue, [] as ConsumeMessage[]]));
  await publish(0, count);
  for (const [queue, messages] of arrived) {
    await target.consume(queue, (message) => message && messages.push(message), { noAck: true });
    await startShovel(queue, addresses[0] ?? '');
  }
  await until('the first messages', () => [...arrived.values()].every((messages) => messages.length > 0));
  await Promise.all([publish(count, 2 * count), cluster.kill(1)]);
  await cluster.start(1);
  for (const [queue, messages] of arrived) {
    await until(
      `the messages of ${queue}`,
      () => new Set(messages.map(({ properties }) => properties.messageId)).size === 2 * count,
    );
    const held = async (): Promise<unknown> =>
      (JSON.parse(await api('GET', `/queues/${VHOST}/${queue}`)) as { messages?: number }).messages;
    await until(`${queue} to be empty in RabbitMQ`, async () => (await held()) === 0);
    checkDrained(queue, messages);
  }
}

try {
  const file = join(cluster.dataDir, 'definitions.json');
  writeFileSync(file, JSON.stringify(await prepareRabbit()));
  const command = [
    'dist/bin/flotilla.js',
    'definitions',
    'import',
    file,
    '--users',
    '--bootstrap',
    cluster.bootstrap.join(','),
  ];
  console.log(`import: ${execFileSync(process.execPath, command, { encoding: 'utf8' }).trim().split('\n').at(-1)}`);
  await comparePermissions(addresses[1] ?? '');
  await withChannel(urlOf(rabbit.host, 'all'), (source) =>
    withChannel(urlOf(addresses[2] ?? '', 'all'), (target) => drain(source, target)),
  );
} finally {
  await cluster.stop();
  await api('DELETE', `/vhosts/${VHOST}`);
  for (const name of Object.keys(USERS)) await api('DELETE', `/users/${userOf(name)}`);
}
