/** Names that clients choose never become paths, object properties, log lines or terminal commands. */
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { table } from '../../src/cli/output.ts';
import { errorCode } from '../../src/kafka-wire/index.ts';
import { formatLogLine } from '../../src/platform/runtime/log-line.ts';
import { NodeView } from '../../src/protocols/http/index.ts';
import { prometheusText } from '../../src/platform/metrics/index.ts';
import { NodeDisk } from '../../storage/node-disk.ts';
import { batch, commitBody, startNode } from './raw-clients.ts';

const PATHS = [
  '.',
  '..',
  '../escape',
  '/escape',
  'a\\b',
  'a\0b',
  '%2e%2e',
  '\uFF0E\uFF0E',
  '\u0442opic',
  'a\n',
  '@quarantine',
  'x'.repeat(250),
];
const PROPERTIES = ['__proto__', 'constructor', 'toString', 'hasOwnProperty'];
const INJECTIONS = ['a"} 1\nforged 1', '\u001B[2J\r', '\u009B2J', '\u2028', '\u202Etxt', '\u2066'];
const UNSAFE = /[\p{Cc}\p{Zl}\p{Bidi_Control}]/u;

async function create(rig, name, configs = []) {
  const topics = [{ name, numPartitions: 1, replicationFactor: 1, assignments: [], configs }];
  return (await rig.call('createTopics', 5, { topics, timeoutMs: 5000 })).topics[0].errorCode;
}

it('creates no topic with an unsafe or colliding name, and protects internal topics', async () => {
  const rig = await startNode(['auto.create.topics.enable=true']);
  expect(await create(rig, 'a.b')).toBe(0);
  for (const name of [...PATHS, ...INJECTIONS, 'a_b']) {
    expect(await create(rig, name), name).toBe(errorCode('INVALID_TOPIC_EXCEPTION'));
    await rig.call('metadata', 4, { topics: [{ name }], allowAutoTopicCreation: true });
  }
  await rig.cluster.run(500);
  expect([...rig.node.image().topicsByName.keys()]).toEqual(['t', 'a.b']);
  await rig.startCoordinators();
  for (const name of ['__consumer_offsets', '__transaction_state'])
    expect((await rig.produce(batch(1), name)).errorCode).toBe(errorCode('INVALID_TOPIC_EXCEPTION'));
});

it('treats any group, transactional and client id, and any legal topic name, as data, also after a restart', async () => {
  const rig = await startNode();
  await rig.startCoordinators();
  const topics = [...PROPERTIES, '...', '-rf', 'x'.repeat(249)];
  const ids = [...PATHS, ...PROPERTIES, ...INJECTIONS];
  for (const name of topics) {
    expect(await create(rig, name), name).toBe(0);
    await rig.cluster.run(100);
    expect((await rig.produce(batch(1), name)).errorCode).toBe(0);
  }
  for (const id of ids) {
    await rig.setQuota({ 'client-id': id }, { request_rate: 100 });
    const link = await rig.connect(id);
    await rig.call('offsetCommit', 7, commitBody(id), link);
    await rig.call('initProducerId', 1, { transactionalId: id, transactionTimeoutMs: 1000 }, link);
  }
  rig.cluster.kill(1);
  await rig.cluster.startAll();
  await rig.cluster.run(2000);
  const link = await rig.connect();
  const { groups } = await rig.call('listGroups', 0, {}, link);
  const { transactionStates } = await rig.call(
    'listTransactions',
    0,
    { stateFilters: [], producerIdFilters: [] },
    link,
  );
  expect(new Set(groups.map(({ groupId }) => groupId))).toEqual(new Set(ids));
  expect(new Set(transactionStates.map(({ transactionalId }) => transactionalId))).toEqual(new Set(ids));
  expect((await rig.cluster.wait(rig.quotas.list())).map(({ entity }) => entity['client-id'])).toEqual(ids);
  for (const name of topics) expect(rig.cluster.replica(1, name, 0).highWatermark).toBe(1);
  const view = new NodeView(rig.cluster.node(1).node, () => true);
  await rig.cluster.wait(view.refreshMetrics());
  const metrics = prometheusText(view.metrics());
  expect(metrics).toContain('forged');
  for (const line of metrics.trimEnd().split('\n')) expect(line).toMatch(/^(# |flotilla_)/);
});

it('does not mistake object properties for config keys', async () => {
  const rig = await startNode();
  for (const name of PROPERTIES) {
    expect(await create(rig, 'new', [{ name, value: '1' }]), name).toBe(errorCode('INVALID_CONFIG'));
    for (const [resourceType, resourceName] of [
      [2, 't'],
      [4, ''],
      [4, '1'],
      [8, '1'],
      [32, 'g'],
    ]) {
      const resources = [{ resourceType, resourceName, configs: [{ name, configOperation: 0, value: '1' }] }];
      expect(
        (await rig.call('incrementalAlterConfigs', 1, { resources, validateOnly: false })).responses[0].errorCode,
      ).toBeGreaterThan(0);
    }
  }
  await rig.expectServing();
});

it.each(INJECTIONS.map((text, index) => [index, text]))('escapes injection %i in logs and tables', (_, text) => {
  const line = { time: 0, level: 'info', message: 'joined', fields: { clientId: text } };
  for (const format of ['human', 'json']) expect(formatLogLine(line, format, false)).not.toMatch(UNSAFE);
  expect(JSON.parse(formatLogLine(line, 'json', false)).clientId).toBe(text);
  expect(table(['ID'], [[text]]).replace('\n', '')).not.toMatch(UNSAFE);
});

it('creates files for their owner only, and does not delete through a symbolic link', async () => {
  const root = mkdtempSync(join(tmpdir(), 'flotilla-names-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const [disk, log, outside] = [new NodeDisk(), join(root, 'log'), join(root, 'outside')];
  await disk.makeDirectory(log);
  await (await disk.open(join(log, 'segment'), 'create')).close();
  expect([log, join(log, 'segment')].map((path) => statSync(path).mode & 0o777)).toEqual([0o700, 0o600]);
  mkdirSync(outside);
  writeFileSync(join(outside, 'kept'), '');
  symlinkSync(outside, join(log, 'link'));
  await disk.removeTree(log);
  expect(readdirSync(root, { recursive: true })).toEqual(['outside', join('outside', 'kept')]);
});
