/** The permissions that `migration.ts` imports, and the AMQP operations that each user then tries on both servers. */
import { connect } from 'amqplib';
import type { ChannelModel, ConfirmChannel } from 'amqplib';

/** By user: configure, write and read. */
export const PERMISSIONS: Readonly<Record<string, readonly [string, string, string]>> = {
  all: ['.*', '.*', '.*'],
  none: ['', '^$', ''],
  prefix: ['^app\\..*', '^app\\.', '^app\\..*$'],
  sender: ['', '^(amq\\.default|events)$', ''],
  worker: ['^app\\.[ab]$', '^app\\.a$', '^(app\\.a|events)$'],
  listener: ['^amq\\.gen-', '^amq\\.gen-', '^(amq\\.gen-.*|events)$'],
  reader: ['', '', '.+'],
  owner: ['^(?:app|prüfung)(/eu)?$|^ev-*', '', ''],
};

/** Each is a queue and an exchange. */
export const NAMES = ['app.a', 'app.b', 'appxa', 'my.app.a', 'events', 'prüfung/eu'];
/** One name does not exist beforehand. */
const fresh = (name: string): string => name.replace('app.b', 'app.c');

const BODY = Buffer.from('probe');
const confirmed = (channel: ConfirmChannel, exchange: string, key: string): Promise<unknown> =>
  new Promise((resolve, reject) => {
    channel.publish(exchange, key, BODY, {}, (error: Error | null) => (error ? reject(error) : resolve(null)));
  });

/** In this order, each name is deleted before it is declared, and exists again afterwards. */
const OPERATIONS: Readonly<Record<string, (channel: ConfirmChannel, name: string) => Promise<unknown>>> = {
  'check queue': (channel, name) => channel.checkQueue(name),
  'check exchange': (channel, name) => channel.checkExchange(name),
  send: (channel, name) => confirmed(channel, '', name),
  publish: (channel, name) => confirmed(channel, name, 'key'),
  get: (channel, name) => channel.get(name, { noAck: true }),
  purge: (channel, name) => channel.purgeQueue(name),
  'bind queue': (channel, name) => channel.bindQueue(name, 'events', 'other'),
  'bind to source': (channel, name) => channel.bindQueue('app.a', name, 'other'),
  tap: async (channel, name) =>
    channel.bindQueue((await channel.assertQueue('', { exclusive: true })).queue, name, 'tap'),
  'bind exchange': (channel, name) => channel.bindExchange(name, 'app.a', 'other'),
  'delete queue': (channel, name) => channel.deleteQueue(fresh(name)),
  'declare queue': (channel, name) => channel.assertQueue(fresh(name)),
  'delete exchange': (channel, name) => channel.deleteExchange(fresh(name)),
  'declare exchange': (channel, name) => channel.assertExchange(fresh(name), 'direct'),
};

/** Resolves to `ok`, or to the code that closed the channel. */
async function attempt(connection: ChannelModel, work: (channel: ConfirmChannel) => Promise<unknown>): Promise<string> {
  const channel = await connection.createConfirmChannel();
  const closed = new Promise<string>((resolve) =>
    channel.on('error', ({ code }: { code: number }) => resolve(String(code))),
  );
  return work(channel).then(
    () => channel.close().then(() => 'ok'),
    () => closed,
  );
}

/** The outcome of every operation on every name. */
export async function tryOperations(url: string): Promise<ReadonlyMap<string, string>> {
  const connection = await connect(url, { noDelay: true });
  const outcomes = new Map<string, string>();
  for (const name of NAMES)
    for (const [operation, work] of Object.entries(OPERATIONS))
      outcomes.set(`${operation} ${name}`, await attempt(connection, (channel) => work(channel, name)));
  await connection.close();
  return outcomes;
}
