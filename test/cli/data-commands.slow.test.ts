/** Record, group, transaction and config commands against a simulated node. */
import { beforeEach, expect, it, vi } from 'vitest';
import { startCluster } from '../../chaos/testing.ts';
import type { TestCluster } from '../../chaos/testing.ts';
import { changeConfig } from '../../src/cli/commands/config-change.ts';
import { showConfig } from '../../src/cli/commands/config.ts';
import { consume } from '../../src/cli/commands/consume.ts';
import { checkConsumers } from '../../src/operations/index.ts';
import { deleteGroupOffsets, seekGroup } from '../../src/cli/commands/group-offsets.ts';
import { describeGroup } from '../../src/cli/commands/group.ts';
import { produce } from '../../src/cli/commands/produce.ts';
import { copyTopic } from '../../src/cli/commands/topic-copy.ts';
import { trimTopic } from '../../src/cli/commands/topic-trim.ts';
import { abortTransaction, describeTransaction, listTransactions } from '../../src/cli/commands/txn.ts';
import { verify } from '../../src/cli/commands/verify.ts';
import type { CliContext } from '../../src/cli/context.ts';
import {
  formatAddress,
  GroupAdmin,
  groupLag,
  GroupMembership,
  Producer,
  TransactionalProducer,
} from '../../src/client/index.ts';
import type { KafkaClient } from '../../src/client/index.ts';
import { deadLetterHeaders, readDeadLetter } from '../../src/message/index.ts';
import { cannedContext } from './canned-context.ts';

let cluster: TestCluster;
let client: KafkaClient;
let epoch: number;

function open() {
  const bootstrap = [...client.metadata.brokers.values()].map(formatAddress);
  return cannedContext({ format: 'jsonl', views: {}, ports: client.ports, bootstrap, timeoutMs: 10_000 });
}

async function run<Args extends unknown[]>(
  command: (context: CliContext, ...args: Args) => Promise<unknown>,
  ...args: Args
) {
  const { context, output } = open();
  await cluster.until(command(context, ...args));
  return output()
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line));
}

async function* lines(records: readonly unknown[]) {
  yield* records.map((record) => Buffer.from(record === '' ? '' : JSON.stringify(record)));
}

const write = (topic: string, records: readonly unknown[]) => run(produce, topic, { input: 'jsonl' }, lines(records));
const values = async (options = {}, topic = 't') =>
  (await run(consume, topic, options))
    .map(({ value }): string => value)
    .sort()
    .join('');
const second = (count: number) => `@${epoch + count * 1000}`;

async function openTransaction(value: string) {
  const producer = new TransactionalProducer(client, { transactionalId: 'tx' });
  await cluster.until(producer.init());
  producer.begin();
  await cluster.until(producer.send({ topic: 't', partition: 0, key: null, value: Buffer.from(value) }));
  return producer;
}

// Topic t holds the digits, one second apart: even ones in partition 0, odd ones in partition 1.
beforeEach(async () => {
  cluster = await startCluster({ nodes: 1, clock: 'virtual', seed: 'data commands' });
  await cluster.createTopic('t', 2);
  client = cluster.client();
  await cluster.until(client.refresh([]));
  epoch = Math.floor(client.ports.clock.wallNow()) - 100_000;
  await write(
    't',
    Array.from({ length: 10 }, (_, n) => ({
      partition: n % 2,
      key: `k${n}`,
      value: `${n}`,
      timestamp: epoch + n * 1000,
    })),
  );
});

it('round-trips binary data, repeated headers, tombstones and timestamps', async () => {
  const headers = [
    { key: 'h', value: null },
    { key: 'h', value: { base64: 'gA==' } },
  ];
  const records = [
    { topic: 'u', partition: 1, offset: 0, timestamp: epoch, key: { base64: '/wAK' }, value: null, headers },
    { topic: 'u', partition: 1, offset: 1, timestamp: null, key: '', value: '\uFEFFa\r\n😀', headers: [] },
  ];
  await cluster.createTopic('u', 2);
  await write('u', records);
  expect(await run(consume, 'u', {})).toEqual(records);
  await expect(write('t', [{ value: 'a' }, '', { value: 'b', partition: 2 }, { value: 'c' }])).rejects.toThrow(
    'stopped at line 3: topic t has no partition 2',
  );
  expect(await values()).toBe('0123456789a');
});

it('reads and trims by time and offset', async () => {
  expect(await values({ from: second(3), until: second(7) })).toBe('3456');
  expect(await values({ last: 1, until: '2' })).toBe('23');
  await run(trimTopic, 't', { before: 'end', dryRun: true });
  await expect(run(trimTopic, 't', { before: '6' })).rejects.toThrow('beyond the end');
  await run(trimTopic, 't', { before: second(3) });
  expect(await values({ last: 100 })).toBe('3456789');
});

it('aborts a transaction, which committed reads then skip', async () => {
  const producer = await openTransaction('x');
  expect(await values({ isolation: 'committed' })).toBe('0123456789');
  expect(await run(listTransactions, { open: true })).toMatchObject([{ transactionalId: 'tx', state: 'Ongoing' }]);
  expect(await run(describeTransaction, 'tx')).toMatchObject([{ partitions: [{ topic: 't', partition: 0 }] }]);
  await run(abortTransaction, 'tx');
  await expect(cluster.until(producer.commit())).rejects.toMatchObject({ kind: 'refused' });
  await expect(run(abortTransaction, 'tx')).rejects.toThrow('no transaction to abort');
  expect(await values({ last: 2, isolation: 'committed' })).toBe('6789');
  expect(await values({ last: 2 })).toBe('789x');
  await run(seekGroup, 'g', { topic: ['t'], partition: ['0'], to: '6' });
  expect(await run(describeGroup, 'g')).toMatchObject([{ lag: 1, lagSeconds: 0 }]);
});

it('commits exactly what a group printed, and moves and deletes its offsets', async () => {
  const { context } = open();
  const broken = { ...context, flush: () => Promise.reject(new Error('disk full')) };
  await expect(cluster.until(consume(broken, 't', { group: 'g' }))).rejects.toThrow('disk full');
  expect(await values({ group: 'g', max: 3 })).toBe('024');
  expect(await values({ group: 'g' })).toBe('1356789');
  expect(await run(seekGroup, 'g', { shift: -99, dryRun: true })).toMatchObject([
    { offset: 0, clamped: true },
    { previous: 5 },
  ]);
  await run(seekGroup, 'g', { shift: -1 });
  expect(await values({ group: 'g' })).toBe('89');
  await run(seekGroup, 'g', { to: second(9) });
  expect(await values({ group: 'g' })).toBe('9');
  await run(deleteGroupOffsets, 'g', { topic: ['t'], partition: ['1'] });
  expect(await values({ group: 'g' })).toBe('13579');
});

it('deletes a stored start that has no offset', async () => {
  const groups = new GroupAdmin(client);
  const start = { topic: 't', partition: 0, offset: -1, metadata: 'flotilla.partitions=2 flotilla.start=term:2' };
  await cluster.until(groups.commit('g', [start]));
  await run(deleteGroupOffsets, 'g', { topic: ['t'] });
  expect(await cluster.until(groups.commits('g', false))).toEqual([]);
});

it('shares partitions with another member, and takes them back when it leaves', async () => {
  const { context, output } = open();
  const following = consume(context, 't', { group: 'g', follow: true, max: 2 });
  await cluster.until(client.sleep(8000));
  const other = new GroupMembership(client, 'g', 't');
  expect(await cluster.until(other.join())).toHaveLength(1);
  await expect(run(seekGroup, 'g', { to: 'start' })).rejects.toThrow('active members');
  await write(
    't',
    [0, 1].map((partition) => ({ partition, value: 'new' })),
  );
  await cluster.until(client.sleep(2000));
  expect(output().match(/new/g)).toHaveLength(1);
  await cluster.until(other.leave());
  await cluster.until(following);
  expect(
    output()
      .match(/"partition":\d/g)
      ?.sort(),
  ).toEqual(['"partition":0', '"partition":1']);
});

it('computes lag, also without a commit, in a fixed number of requests', async () => {
  await cluster.createTopic('u', 20);
  await write('u', [{ partition: 0, value: 'x'.repeat(10_000), timestamp: epoch }]);
  await cluster.until(new GroupAdmin(client).commit('g', [{ topic: 't', partition: 0, offset: 3 }]));
  const assignment = [{ topic: 'u', partitions: Array.from({ length: 20 }, (_, index) => index) }];
  const requests = vi.spyOn(client, 'on');
  const lags = await cluster.until(
    groupLag(client, { group: 'g', members: [{ member: 'm', instance: null, clientId: '', host: '', assignment }] }),
  );
  const age = (client.ports.clock.wallNow() - epoch) / 1000;
  expect(lags.slice(0, 3)).toMatchObject([
    { offset: 3, lag: 2, lagSeconds: expect.closeTo(age - 6, 0), member: null },
    { offset: null, lag: 1, lagSeconds: expect.closeTo(age, 0), member: 'm' },
    { offset: null, lag: 0, lagSeconds: 0 },
  ]);
  expect(requests.mock.calls.map(([, api]) => api.name)).toEqual([
    'OffsetFetch',
    'ListOffsets',
    'ListOffsets',
    'Fetch',
    'Fetch',
  ]);
});

it('resumes a copy that crashed before its commit, without gaps or duplicates', async () => {
  await cluster.until((await openTransaction('x')).abort());
  const options = { from: second(2), partitions: 4, spread: 'round-robin' as const };
  expect(await run(copyTopic, 't', 'u', { ...options, until: second(6) })).toMatchObject([
    { copied: 4, resumed: false },
  ]);
  const { commit } = TransactionalProducer.prototype;
  const crash = vi
    .spyOn(TransactionalProducer.prototype, 'commit')
    .mockImplementationOnce(commit)
    .mockRejectedValueOnce(new Error('crash'));
  await expect(run(copyTopic, 't', 'u', options)).rejects.toThrow('crash');
  crash.mockRestore();
  expect(await run(copyTopic, 't', 'u', options)).toMatchObject([{ copied: 4, resumed: true }]);
  expect(await run(copyTopic, 't', 'u', options)).toMatchObject([{ copied: 0 }]);
  expect(await values({ isolation: 'committed' }, 'u')).toBe('23456789');
  expect(await values({ isolation: 'committed', partition: ['3'] }, 'u')).toHaveLength(2);
});

it.each(['queue', 'none'])(
  'a copy into a queue keeps only the metadata that the broker wrote (source mode %s)',
  async (mode) => {
    const { queues } = cluster.simulation.node(1).node;
    const valueOf = async (call) => (await cluster.until(call)).value;
    const { admin } = open().context.access;
    await cluster.until(
      admin.createTopic({ name: 'dead', partitions: 1, replicationFactor: 1, configs: { 'queue.mode': mode } }),
    );
    await valueOf(
      queues.internal.declare('jobs', { configs: { 'queue.dead.letter.topic': 'dead', 'queue.ttl.ms': '1' } }),
    );
    await valueOf(queues.internal.declare('saved'));
    await valueOf(queues.internal.publish('jobs', { value: Buffer.from('real') }));
    await cluster.until(client.sleep(3000));
    const headers = deadLetterHeaders({
      origin: { topic: 't', partition: 0, offset: 0 },
      group: null,
      reason: 'rejected',
      attempts: 1,
    });
    await cluster.until(
      new Producer(client, {}).send({ topic: 'dead', partition: 0, key: null, value: Buffer.from('forged'), headers }),
    );
    await run(copyTopic, 'dead', 'saved', {});
    await cluster.until(client.sleep(1000));
    const copies = await valueOf(
      cluster.simulation.node(1).node.operations.internal.run('peek', { topic: 'saved' }, { state: 'ready', max: 5 }),
    );
    expect(copies.map((each) => readDeadLetter(each.headers)?.origin.topic)).toEqual(['jobs', undefined]);
  },
);

it('copies messages that have deduplication ids into a queue', async () => {
  const { internal } = cluster.simulation.node(1).node.queues;
  const valueOf = async (call) => (await cluster.until(call)).value;
  await valueOf(internal.declare('jobs'));
  const value = Buffer.from('a');
  await valueOf(internal.publish('jobs', { value, headers: [{ key: 'flotilla-dedupe-id', value }] }));
  await run(copyTopic, 'jobs', 'saved', {});
  await cluster.until(client.sleep(1000));
  const copies = await valueOf(
    cluster.simulation.node(1).node.operations.internal.run('peek', { topic: 'saved' }, { state: 'ready', max: 5 }),
  );
  expect(copies.map(({ headers }) => headers.map(({ key }) => key))).toEqual([['original-dedupe-id']]);
});

it('does not report the saved progress of a copy as a stuck consumer', async () => {
  await run(copyTopic, 't', 'u', { until: second(6) });
  const context = { ...open().context, attempt: (request) => request };
  expect(await cluster.until(checkConsumers(context, { stuckAfter: 1, observe: 0 }))).toMatchObject([
    { severity: 'ok' },
  ]);
});

it('verify passes on a healthy topic and fails when acknowledged records disappear', async () => {
  expect(await run(verify, { records: 50 })).toMatchObject([{ ok: true, acknowledged: 50, read: 50 }]);
  const { context, output } = open();
  const verifying = verify(context, { topic: 't', records: 5, rate: 1 });
  await cluster.until(client.sleep(2500));
  await run(trimTopic, 't', { before: 'end' });
  expect(await cluster.until(verifying)).toBe(65);
  expect(JSON.parse(output())).toMatchObject({ ok: false, missing: 3, gaps: [[0, 2]] });
});

it('sets and unsets configs with units', async () => {
  await run(changeConfig, 'set', 'topic', ['t', 'retention.ms=2d', 'retention.bytes=1GB']);
  await run(changeConfig, 'unset', 'topic', ['t', 'retention.ms']);
  expect((await run(showConfig, 'topic', 't')).filter(({ source }) => source === 'topic')).toMatchObject([
    { key: 'retention.bytes', value: '1000000000' },
  ]);
  await expect(run(changeConfig, 'unset', 'topic', ['t', 'retention.sm'])).rejects.toThrow('unknown topic config');
  await expect(run(changeConfig, 'set', 'cluster', ['data.dir=x'])).rejects.toThrow('cannot be changed at run time');
});
