/** Queues by their own names, their dead letters wherever they are, and the input of `queue send`, in the CLI and the HTTP API. */
import { Command } from 'commander';
import { beforeAll, describe, expect, it } from 'vitest';
import { SimCluster } from '../../chaos/cluster/index.ts';
import * as dlq from '../../src/cli/commands/dlq.ts';
import { traceMessage } from '../../src/cli/commands/message.ts';
import { peekQueue, sendToQueue } from '../../src/cli/commands/queue-messages.ts';
import * as queues from '../../src/cli/commands/queue.ts';
import { addQueueCommands } from '../../src/cli/program-queues.ts';
import { withQueueNames } from '../../src/cli/program-shared.ts';
import { storedMessageId, storedQueue, storedTopic } from '../../src/cli/stored-names.ts';
import { acl, passwordOf, SaslCluster } from '../security/sasl-cluster.ts';
import { serveApi } from '../rigs/http-api-rig.ts';
import { cannedContext } from './canned-context.ts';

const LONG = '郵'.repeat(40);
const dlx = (exchange, key?) => ({
  'x-dead-letter-exchange': exchange,
  ...(key && { 'x-dead-letter-routing-key': key }),
});
const bind = (source, destination, type = 'queue', args = {}) => ({
  source,
  destination,
  destination_type: type,
  routing_key: '',
  arguments: args,
});

let cluster;
let api;
let commands = 0;

async function inContext(format, work) {
  const ports = cluster.clientPorts(`cli${(commands += 1)}`);
  const { context, output, notes } = cannedContext({
    format,
    views: {},
    ports,
    bootstrap: cluster.bootstrap(),
    timeoutMs: 10_000,
  });
  const result = await cluster.wait(work(context).finally(() => context.access.close()));
  return { result, text: output(), notes: notes.join('\n') };
}

/** The program would import each command when it runs, which the simulator does not allow. */
const COMMANDS = {
  list: (context, _name, options) => queues.listQueues(context, options),
  create: queues.createQueue,
  describe: queues.describeQueue,
  subscribe: queues.subscribeGroup,
  purge: queues.purgeQueue,
  delete: queues.deleteQueue,
  send: (context, name, options, message) => sendToQueue(context, name, message, options),
  peek: peekQueue,
  'dlq list': dlq.listDeadLetterQueues,
  'dlq show': dlq.showDeadLetters,
  'dlq redrive': dlq.redriveDeadLetters,
  'message trace': traceMessage,
};
const STORED = { queue: storedQueue, 'message-id': storedMessageId };

function parse(words, run) {
  const program = new Command().exitOverride();
  let result;
  addQueueCommands(program, (command) => {
    const work = withQueueNames(command, async (_context, args) => args);
    command.action(() => void (result = run(command, work)));
  });
  program.parse(words, { from: 'user' });
  return result;
}

function cli(line, format = 'table') {
  return parse(Array.isArray(line) ? line : line.split(' '), (command) =>
    inContext(format, async (context) => {
      const [[given, message], options] = [command.args, command.opts()];
      const name = (await STORED[command.registeredArguments[0]?.name()]?.(context, given, options.vhost)) ?? given;
      return (COMMANDS[`${command.parent.name()} ${command.name()}`] ?? COMMANDS[command.name()])(
        context,
        name,
        options,
        message,
      );
    }),
  );
}

const json = async (line) => JSON.parse((await cli(line, 'json')).text);
const values = (messages) => messages.map(({ value }) => value);
const publish = (topic, all, more = {}) =>
  api.ok(`POST /queues/${topic}/messages`, { records: all.map((value) => ({ value, ...more })) });

async function fail(topic, all, query = '') {
  if (all.length > 0) await publish(topic, all);
  const { messages } = await api.ok(`POST /queues/${topic}/receive?max=1000&wait=5s${query}`);
  await api.ok(`POST /queues/${topic}/settle?${query}`, {
    receipts: messages.map(({ receipt }) => receipt),
    action: 'reject',
  });
  await cluster.run(1500);
}

beforeAll(async () => {
  cluster = new SimCluster({ seed: 1, nodes: 2 });
  await cluster.startAll();
  api = serveApi(cluster);
  await api.ok('POST /definitions', {
    vhosts: [{ name: 'shop' }],
    exchanges: [
      { name: 'outer', type: 'fanout' },
      { name: 'inner', type: 'headers' },
    ],
    queues: [
      ...['mail:failed', LONG, '__private', 'graves'].map((name) => ({ name })),
      ...['mail:failed', 'orders'].map((name) => ({ name, vhost: 'shop' })),
      { name: 'a:1', arguments: dlx('outer') },
      { name: 'b', arguments: dlx('outer', 'key') },
      { name: 'tasks', arguments: dlx('', 'retry') },
      { name: 'retry', arguments: dlx('', 'tasks') },
    ],
    bindings: [bind('outer', 'inner', 'exchange'), bind('inner', 'graves', 'queue', { 'x-match': 'all' })],
  });
});

describe('names', () => {
  it('are listed and searched', async () => {
    expect((await cli('queue list --search MAIL:')).text).toMatch(
      /^QUEUE +VHOST .*\nmail:failed +\/ .*\nmail:failed +shop .*\n$/,
    );
    expect(await json('queue list --vhost shop --search ord')).toMatchObject([
      { name: 'q--shop--orders', displayName: 'orders', vhost: 'shop' },
    ]);
    expect((await cli('queue list --search nothing')).text).toMatch(/^no match among \d+ queues/);
    expect((await api.ok('GET /queues?search=mail%3Af')).total).toBe(2);
    expect((await api.ok('GET /queues?name=mail%3Afailed&vhost=shop')).queues).toMatchObject([
      { topic: 'q--shop--mail-3afailed' },
    ]);
    expect((await api.ok(`GET /topics?search=${encodeURIComponent(LONG)}`)).topics).toMatchObject([
      { displayName: LONG, vhost: '/' },
    ]);
    expect((await api.ok('GET /queues?limit=3')).queues.map(({ displayName }) => displayName)).toEqual([
      '__private',
      'a:1',
      'b',
    ]);
    expect((await api.send('GET /queues?vhost=shpo')).status).toBe(404);
    expect((await api.ok('GET /vhosts?search=sh')).total).toBe(1);
  });

  it('select one queue in one virtual host', async () => {
    await cli('queue send mail:failed root');
    await cli('queue send mail:failed shop --vhost shop');
    expect(values(await json('queue peek mail:failed'))).toEqual(['root']);
    expect(values(await json('queue peek q--shop--mail-3afailed --vhost shop'))).toEqual(['shop']);
    expect((await cli('queue describe mail:failed --vhost shop')).text).toMatch(
      /^queue +mail:failed\nvhost +shop\nstored as +q--shop--mail-3afailed\n/,
    );
    expect((await cli('queue purge mail:failed --vhost shop')).text).toBe(
      'purged 1 message from mail:failed (vhost shop)\n',
    );
    expect(await json('queue purge __private')).toMatchObject({ name: 'q--__private', displayName: '__private' });
    expect(await json(`queue purge ${LONG}`)).toMatchObject({
      name: expect.stringMatching(/-x[\da-f]{32}$/),
      displayName: LONG,
    });
    expect(await json('queue list --search 郵')).toMatchObject([{ displayName: LONG }]);
    await api.ok('PATCH /topics/q--mail-3afailed/configs', { 'queue.trace': 'true' });
    const { id } = await json('queue send mail:failed traced');
    expect((await cli(`message trace ${id.replace('q--mail-3a', 'mail:')}`)).text).toContain('published');
    expect((await inContext('json', (context) => storedTopic(context, 'mail:failed'))).result).toBe('q--mail-3afailed');
  });

  it.each([
    ['queue send a:b x:y', ['q--a-3ab', 'x:y']],
    ['dlq show a:b --vhost v', ['q--v--a-3ab']],
    ['message trace a:b:0:17', ['q--a-3ab:0:17']],
    ['queue subscribe a:b', ['q--a-3ab']],
    ['queue create a:b', ['a:b']],
  ])('reach the command as stored names: %s', async (line, expected) => {
    const context = { access: { topicNames: async () => ['q--a-3ab', 'q--v--a-3ab'] } };
    expect(await parse(line.split(' '), (command, work) => work(context, command.args, command.opts()))).toEqual(
      expected,
    );
  });

  it('are sorted by own name in the table, which marks what is paused', async () => {
    expect((await cli('queue list --search _')).text).not.toContain('PAUSED');
    await api.ok('POST /queues/q--a-3a1/pause');
    const rows = (await cli('queue list --vhost /')).text.split('\n').slice(0, 4);
    await api.ok('POST /queues/q--a-3a1/resume');
    expect(rows.map((row) => row.replace(/ .* /, ' '))).toEqual(['QUEUE PAUSED', '__private no', 'a:1 yes', 'b no']);
    expect((await json('queue list'))[0].name).toBe('b');
  });

  it('are in the responses about groups and the cluster', async () => {
    const names = { topic: 'q--shop--orders', displayName: 'orders', vhost: 'shop' };
    const sought = await api.ok('POST /groups/reader/offsets', { topic: names.topic, to: 'end' });
    expect(sought.offsets).toMatchObject([names]);
    expect((await api.ok('GET /groups')).groups).toMatchObject([{ topics: [names.topic], topicNames: [names] }]);
    expect((await api.ok('GET /groups/reader')).partitions).toMatchObject([names]);
    expect((await api.ok(`GET /cluster/events?topic=${names.topic}`)).events[0].topics).toMatchObject([names]);
  });

  it('do not make a missing topic stand for another one', async () => {
    const context = { access: { topicNames: async () => ['q--q-2d-2da-2d3ab', 'q--__consumer_offsets'] } };
    for (const name of ['q--a-3ab', '__consumer_offsets']) expect(await storedTopic(context, name)).toBe(name);
    expect(await storedQueue(context, 'q--a-3ab', undefined)).toBe('q--a-3ab');
    expect(await storedQueue(context, 'q--a-3ab', '/')).toBe('q--q-2d-2da-2d3ab');
  });

  it('are never guessed', async () => {
    await expect(cli('queue delete orders')).rejects.toMatchObject({
      exitCode: 65,
      next: expect.stringContaining('--vhost shop'),
    });
    await expect(cli('queue delete graves --vhost shop')).rejects.toThrow('unknown queue "graves" in vhost shop');
    await expect(cli('queue peek mail:faled')).rejects.toMatchObject({ next: 'did you mean mail:failed?' });
    await expect(cli('queue create a:b')).rejects.toThrow('only letters, digits');
  });
});

describe('dead letters', () => {
  it('are shown and redriven through their origin', async () => {
    await cli('queue create jobs');
    await fail('jobs', ['one', 'two']);
    expect(await json('dlq show jobs')).toMatchObject([{ id: 'jobs.dlq:0:0', value: 'one' }, { value: 'two' }]);
    for (const queue of ['jobs', 'jobs.dlq'])
      expect(values((await api.ok(`GET /queues/${queue}/dead-letters`)).messages)).toEqual(['one', 'two']);
    expect(await api.ok('GET /queues/jobs')).toMatchObject({
      isDeadLetterQueue: false,
      subscriptions: [{ deadLetters: 2, events: { delivered: 2 } }],
    });
    expect((await api.ok('POST /queues/jobs/redrive', {})).note).toContain('jobs.dlq');
    expect(await json('dlq redrive jobs --id jobs.dlq:0:1')).toMatchObject({ name: 'jobs', redriven: 1 });
    expect((await cli('dlq redrive jobs')).text).toBe('redrove 1 message from jobs.dlq\n');
  });

  it('are found behind exchanges, apart from those of other queues', async () => {
    await fail(
      'b',
      Array.from({ length: 12 }, (_, at) => `b${at}`),
    );
    await fail('q--a-3a1', ['a']);
    expect((await cli('dlq show a:1')).text).toMatch(/LAST ERROR\ngraves:0:\d+ +a:1:0:0 .* a +\S.*\n$/);
    expect(await api.ok('GET /queues/q--a-3a1/dead-letters')).toMatchObject({
      messages: [{ topic: 'graves', value: 'a', deadLetter: { origin: { displayName: 'a:1' } } }],
      queues: [{ topic: 'graves', own: false }],
      next: null,
    });
    expect(await api.ok('GET /queues/graves')).toMatchObject({
      isDeadLetterQueue: true,
      deadLetterSources: [{ topic: 'b' }, { displayName: 'a:1' }],
    });
    await expect(cli(['dlq', 'redrive', 'a:1', '--where', '1 = 1) OR (1 = 1'])).rejects.toThrow('filter');
    expect(await json('dlq redrive a:1')).toMatchObject({ redriven: 1, skipped: 0 });
    expect(await api.ok('POST /queues/graves/redrive', { origin: 'jobs' })).toMatchObject({ redriven: 0 });
    expect(await api.ok('POST /queues/graves/redrive', { origin: 'b' })).toMatchObject({ redriven: 12 });
  });

  it('from another virtual host have an origin that does not name a queue of /', async () => {
    await cli('queue create orders.failed');
    await api.ok('PATCH /topics/q--shop--orders/configs', {
      'queue.dead.letter': 'topic',
      'queue.dead.letter.topic': 'orders.failed',
    });
    await fail('q--shop--orders', ['x']);
    expect((await cli('dlq show orders --vhost shop')).text).toContain(' q--shop--orders:0:0 ');
  });

  it('of a retry loop stay where they are when its other queue is redriven', async () => {
    await fail('tasks', ['looping']);
    const { text, notes } = await cli('dlq redrive tasks');
    expect([text, notes]).toEqual([
      'redrove 0 messages from tasks\n',
      'flotilla: what fails in tasks goes to retry, which holds 1 message',
    ]);
    await publish('tasks', ['healthy']);
    expect(values((await api.ok('GET /queues/tasks/dead-letters')).messages)).toEqual(['looping']);
  });

  it('of a topic with subscriptions belong to their groups', async () => {
    await cli('queue create news --subscriptions');
    for (const group of ['x', 'y']) await cli(`queue subscribe news -g ${group}`);
    await fail('news', ['goal'], '&group=x');
    await fail('news', [], '&group=y');
    expect((await json('dlq show news')).map(({ topic }) => topic)).toEqual(['news.x.dlq', 'news.y.dlq']);
    const first = await api.ok('GET /queues/news/dead-letters');
    expect(first.messages).toMatchObject([{ topic: 'news.x.dlq' }]);
    expect(await api.ok(`GET /queues/news/dead-letters?cursor=${first.next}`)).toMatchObject({
      messages: [{ topic: 'news.y.dlq' }],
      next: null,
    });
    expect(await json('dlq redrive news -g y')).toMatchObject({ redriven: 1, deadLetterQueues: ['news.y.dlq'] });
    await expect(cli('dlq show news -g z')).rejects.toThrow('no subscription');
    expect((await api.send('GET /queues/news/dead-letters?group=z')).status).toBe(404);
  });

  it('that are in no queue are reported', async () => {
    await api.ok('POST /queues', { name: 'q---25DLQ-25g', configs: { 'queue.mode': 'subscriptions' } });
    await cli('queue create to-topic -c queue.dead.letter.topic=q---25DLQ-25g');
    await cli('queue create dropping -c queue.dead.letter=drop');
    for (const queue of ['to-topic', 'dropping']) await fail(queue, ['x']);
    expect((await cli('dlq list')).text).toContain('%DLQ%g');
    for (const name of ['to-topic', '%DLQ%g'])
      await expect(cli(`dlq show ${name}`)).rejects.toThrow('flotilla consume q---25DLQ-25g');
    expect((await api.ok('GET /queues/to-topic/dead-letters')).notes).toEqual([
      expect.stringContaining('%DLQ%g is a topic'),
    ]);
    expect((await cli('dlq show dropping')).notes).toContain('1 message discarded');
    expect((await api.ok('GET /queues/dropping/dead-letters')).notes).toEqual([
      expect.stringContaining('1 message discarded'),
    ]);
  });

  it('need read on their queue, and hide what may not be described', async () => {
    const secured = await SaslCluster.start();
    const as = (user) =>
      serveApi(secured, { headers: { authorization: `Basic ${btoa(`${user}:${passwordOf(user)}`)}` } });
    const [admin, alice] = [as('admin'), as('alice')];
    await admin.ok('POST /queues', { name: 'graves' });
    await admin.ok('POST /queues', {
      name: 'jobs',
      configs: { 'queue.dead.letter.topic': 'graves', 'queue.ttl.ms': '1' },
    });
    await admin.ok('POST /queues/jobs/messages', { records: [{ value: 'secret' }] });
    await secured.run(3000);
    const seen = async (path, ...acls) => {
      await secured.setAcls(acls.map(([operation, topic]) => acl(operation, 'topic', topic)));
      await secured.run(200);
      return alice.ok(`GET /queues/${path}`);
    };
    expect(await seen('jobs/dead-letters', ['read', 'jobs'])).toEqual({
      messages: [],
      next: null,
      queues: [],
      notes: [expect.stringContaining('hidden by ACLs')],
    });
    expect(await seen('jobs/failures', ['read', 'jobs'])).toMatchObject({ groups: [], complete: false });
    expect(await seen('jobs/dead-letters', ['read', 'jobs'], ['describe', 'graves'])).toMatchObject({
      messages: [],
      notes: [expect.stringContaining('needs read')],
    });
    expect(values((await seen('jobs/dead-letters', ['describe', 'jobs'], ['read', 'graves'])).messages)).toEqual([
      'secret',
    ]);
    expect(await seen('graves', ['read', 'graves'])).toMatchObject({ isDeadLetterQueue: true, deadLetterSources: [] });
  });
});

it('pages through and searches every partition, on any node', async () => {
  await cli('queue create deep -p 2');
  const all = Array.from({ length: 1300 }, (_, at) => `m${at};`);
  await publish('deep', all.slice(0, 1200), { partition: 0 });
  await publish('deep', all.slice(1200), { partition: 1 });
  await publish('deep', ['later'], { partition: 0, headers: [{ key: 'flotilla-delay', value: '3600000.5' }] });
  const pages = async (query, node) => {
    const found = [];
    for (let cursor = ''; cursor !== null;) {
      const page = await api.ok(`GET /queues/deep/browse?${query}${cursor && `&cursor=${cursor}`}`, undefined, {
        node,
      });
      found.push(...values(page.messages));
      cursor = page.next;
    }
    return found;
  };
  expect(await pages('state=ready&limit=700', 1)).toEqual(all);
  expect(await pages('state=delayed', 2)).toEqual(['later']);
  expect(await pages('contains=99;&limit=5', 2)).toEqual(all.filter((value) => value.includes('99;')));
  expect((await api.send('GET /queues/deep/browse?cursor=jobs:0:0')).status).toBe(400);
  expect((await api.send('GET /queues/deep/browse?group=g')).status).toBe(409);
});

it('takes fractions of durations', async () => {
  await cli('queue create slow --lock 1500.5 -c queue.retry.schedule=10s,1.5s,1h30m -c queue.ttl.ms=99999.1');
  expect((await json('queue describe slow')).configs).toEqual({
    'queue.lock.ms': '1501',
    'queue.retry.schedule': '10s,1500,5400000',
    'queue.ttl.ms': '100000',
  });
  await api.ok('POST /queues/slow/messages?delay=0.5', { records: [{ value: 'x' }] });
  const { messages } = await api.ok('POST /queues/slow/receive?wait=1000.5&lock=1.5s');
  await api.ok('POST /queues/slow/settle', { receipts: [messages[0].receipt], action: 'retry', duration: 1234.5 });
});

async function* chunks(text) {
  yield text;
}

it('queue send warns about a blank line, and reads records', async () => {
  const send = (text, options) => inContext('table', (context) => sendToQueue(context, 'input', chunks(text), options));
  await cli('queue create input');
  expect((await send('a\n\n\n', { key: 'k', header: ['h=1'] })).notes).toBe(
    'flotilla: line 2 is blank; each blank line becomes an empty message',
  );
  const saved = (await cli('queue peek input -n 1', 'jsonl')).text;
  await cli('queue purge input');
  expect((await send(`${saved}\n{"value":"b"}\n`, { input: 'jsonl' })).notes).toBe('');
  const late = '{"value":"c"}\n{"value":"d","headers":[{"key":"flotilla-delay","value":"soon"}]}\n';
  await expect(send(late, { input: 'jsonl' })).rejects.toThrow('stopped at line 2: flotilla-delay');
  await expect(send('{"to":"x"}', { input: 'jsonl' })).rejects.toThrow('unknown field "to"');
  expect(await json('queue peek input')).toMatchObject([
    { key: 'k', value: 'a', headers: [{ key: 'h', value: '1' }] },
    { value: 'b' },
    { value: 'c' },
  ]);
});
