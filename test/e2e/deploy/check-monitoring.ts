/**
 * Runs the alert rules and the dashboard queries on a real Prometheus that scrapes three real nodes on loopback.
 *
 * Every dashboard query and rule selector must return data. A backlog, stuck queues and stopped nodes must raise their alerts.
 * The disk, latency, connection and unclean election rules are evaluated but not triggered. Needs `prometheus` on the PATH.
 */
import assert from 'node:assert/strict';
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse, stringify } from 'yaml';
import { connect } from '../../../src/client/connect.ts';
import { runCommand } from '../command.ts';
import '../kafkajs-timer.ts';
import {
  client,
  directory,
  eventually,
  ports,
  read,
  RECORDS,
  roundTrip,
  start,
  startFlotilla,
  untilReady,
} from './processes.ts';

const GROUP = 'bill"ing\\\nü';
const [web, sourceKafka, sourcePeer, sourceAdmin, ...free] = await ports(13);
const nodes = [1, 2, 3].map((id) => ({ id, kafka: free.pop(), peer: free.pop(), admin: free.pop() }));
const targets = nodes.map(({ admin }) => `127.0.0.1:${admin}`);
const alerts = parse(read('monitoring/alerts.yaml'));
const rules = alerts.groups.flatMap((group) => group.rules);
const panelQueries = JSON.parse(read('monitoring/dashboard.json'))
  .panels.flatMap((panel) => panel.targets)
  .map(({ expr }) => expr.replaceAll('$job', 'flotilla').replaceAll('$__rate_interval', '5m'));

function startPrometheus() {
  const config = parse(read('monitoring/prometheus.yaml'));
  config.global = { scrape_interval: '2s', evaluation_interval: '1s' };
  config.scrape_configs[0].static_configs = [{ targets }];
  writeFileSync(join(directory, 'prometheus.yaml'), stringify(config));
  writeFileSync(join(directory, 'alerts.yaml'), read('monitoring/alerts.yaml'));
  return start('prometheus', [
    `--config.file=${directory}/prometheus.yaml`,
    `--storage.tsdb.path=${directory}/tsdb`,
    `--web.listen-address=127.0.0.1:${web}`,
  ]);
}

const certificates = join(directory, 'certs');
async function issueCertificate(days: number): Promise<void> {
  assert.equal((await runCommand(['cert', 'node', 'localhost', '--dir', certificates, '--days', `${days}`])).code, 0);
}

const store = join(directory, 'store');
mkdirSync(store);

const startNode = ({ id, kafka, peer, admin }) =>
  startFlotilla(['node'], {
    FLOTILLA_NODE_ID: id,
    FLOTILLA_DATA_DIR: join(directory, `node-${id}`),
    FLOTILLA_KAFKA_PORT: kafka,
    FLOTILLA_PEER_PORT: peer,
    FLOTILLA_ADMIN_PORT: admin,
    FLOTILLA_VOTERS: nodes.map((node) => `${node.id}@127.0.0.1:${node.peer}`).join(','),
    FLOTILLA_ADMIN_TLS: 'allow',
    FLOTILLA_SSL_CERTIFICATE_LOCATION: join(certificates, 'nodes', 'localhost', 'node.pem'),
    FLOTILLA_OFFSETS_TOPIC_NUM_PARTITIONS: 3,
    FLOTILLA_REMOTE_STORAGE_LOCATION: store,
  });

async function api(path) {
  const { status, error, data } = await (await fetch(`http://127.0.0.1:${web}/api/v1/${path}`)).json();
  assert.equal(status, 'success', `${decodeURIComponent(path)}: ${error}`);
  return data;
}

const query = async (expr) =>
  (await api(`query?query=${encodeURIComponent(expr)}`)).result.map(({ value }) => Number(value[1]));
const expectValue = (expr, value) =>
  eventually(async () => assert.deepEqual({ expr, values: await query(expr) }, { expr, values: [value] }));
const expectData = (expr) =>
  eventually(async () => assert.ok((await query(expr)).some(Number.isFinite), `no data: ${expr}`));

/** These depend on the speed or the disk of the machine. */
const ignored = ['SlowFsync', 'SlowProduce', 'DiskFilling'];

/** Pending or firing. */
async function expectAlerts(...expected) {
  await eventually(async () => {
    for (const rule of (await api('rules')).groups.flatMap((group) => group.rules))
      assert.equal(rule.health, 'ok', rule.name);
    const active = (await api('alerts')).alerts;
    assert.doesNotMatch(JSON.stringify(active), /error expanding|no value/);
    const names = active.map(({ labels }) => labels.alertname.replace('Flotilla', ''));
    assert.deepEqual(new Set(names.filter((name) => !ignored.includes(name))), new Set(expected));
  });
  console.log(`ok: active alerts: ${expected.join(', ') || 'none'}`);
}

await issueCertificate(1);
const stopPrometheus = startPrometheus();
const stops = nodes.map(startNode);
for (const target of targets) await untilReady(target);
const kafka = client(`127.0.0.1:${nodes[0].kafka}`);
const [admin, producer] = [kafka.admin(), kafka.producer()];
for (const each of [admin, producer]) await each.connect();

// With one replica the coordinator has to ask other nodes for high watermarks.
for (const [topic, replicas] of [
  ['orders', 3],
  ['single', 1],
]) {
  await roundTrip(kafka, topic, replicas);
  const partitions = ['5', '10', '30'].map((offset, partition) => ({ partition, offset }));
  await admin.setOffsets({ groupId: GROUP, topic, partitions });
  const labels = `{group=${JSON.stringify(GROUP)}, topic="${topic}"}`;
  await expectValue(`flotilla_consumer_lag_records${labels}`, RECORDS - 45);
  await expectValue(`flotilla_consumer_lag_max_records${labels}`, RECORDS / 3 - 5);
  await expectValue(`sum(flotilla_produced_records_total{topic="${topic}"})`, RECORDS);
  await expectData(
    `sum(flotilla_fetched_bytes_total{topic="${topic}"}) >= sum(flotilla_produced_bytes_total{topic="${topic}"}) > 0`,
  );
}
console.log('ok: throughput and lag match the workload');

const queues = await connect(`127.0.0.1:${nodes[0].kafka}`);
const jobs = await queues.queue('jobs');
await queues.queue('jobs.dlq', { maxLength: 1 });
await (await queues.queue('reports')).schedule('yearly', '@yearly', 'report');

await expectData('ALERTS{alertname="FlotillaBackupMissing"}');
const backup = ['backup', 'create', '--to', join(directory, 'backups'), '--bootstrap', `127.0.0.1:${nodes[0].kafka}`];
assert.equal((await runCommand(backup)).code, 0);

const stopSource = startFlotilla(['node'], {
  FLOTILLA_NODE_ID: 1,
  FLOTILLA_DATA_DIR: join(directory, 'source'),
  FLOTILLA_KAFKA_PORT: sourceKafka,
  FLOTILLA_PEER_PORT: sourcePeer,
  FLOTILLA_ADMIN_PORT: sourceAdmin,
  FLOTILLA_VOTERS: `1@127.0.0.1:${sourcePeer}`,
});
await untilReady(`127.0.0.1:${sourceAdmin}`);
async function flotilla(port: number, line: string): Promise<void> {
  const result = await runCommand([...line.split(' '), '--bootstrap', `127.0.0.1:${port}`]);
  assert.equal(result.code, 0, JSON.stringify(result));
}
for (const topic of ['kept', 'deleted']) await flotilla(sourceKafka, `topic create ${topic}`);
await flotilla(nodes[0].kafka, `mirror create standby --from 127.0.0.1:${sourceKafka} --topics .*`);
await flotilla(nodes[0].kafka, 'topic create history --config remote.storage.enable=true');

for (const expr of panelQueries) await expectData(expr);
// A rule with a misspelled metric or label is valid, but never fires.
for (const { expr } of rules)
  for (const selector of expr.match(/\b(flotilla_\w+|up)(\{.*?\})?/g)) await expectData(selector);
console.log(`ok: ${panelQueries.length} dashboard queries and the selectors of ${rules.length} rules return data`);

await expectAlerts('CertificateExpiring');
await issueCertificate(365);
await expectAlerts();
renameSync(store, `${store}.unmounted`);
await flotilla(nodes[0].kafka, 'topic alter history --config local.retention.ms=1 --config segment.ms=1');
// Nodes notice at their next upload, which a closed segment makes due.
for (const value of ['a', 'b']) await producer.send({ topic: 'history', messages: [{ value }] });
await expectAlerts('TierFailed', 'TierProblem');
renameSync(`${store}.unmounted`, store);
await expectAlerts();
await flotilla(sourceKafka, 'topic delete deleted');
await expectAlerts('MirrorFailed');
await flotilla(nodes[0].kafka, 'mirror pause standby');
await expectAlerts('MirrorFailed', 'MirrorPaused');
await flotilla(nodes[0].kafka, 'mirror delete standby --delete-topics');
await stopSource();
await expectAlerts();
// The dead-letter queue is full, so nothing is forwarded to it.
await (await queues.queue('jobs.dlq')).send('fills it');
await Promise.all(Array.from({ length: 20 }, (_, index) => jobs.send(index)));
await expectAlerts('QueueNoConsumer');
for (const message of await jobs.receive({ max: 20 })) await message.reject();
await expectAlerts('DeadLettersGrowing', 'ForwardingBlocked');
await queues.close();
await admin.deleteTopics({ topics: ['jobs', 'jobs.dlq'] });
// It looks back for 15 minutes.
ignored.push('DeadLettersGrowing');
await expectAlerts();
await producer.send({ topic: 'orders', messages: Array.from({ length: 10_000 }, () => ({ value: 'x' })) });
await expectAlerts('ConsumerLag');
await admin.deleteGroups([GROUP]);
await admin.createTopics({
  waitForLeaders: false,
  topics: [
    {
      topic: 'strict',
      numPartitions: 1,
      replicationFactor: 3,
      configEntries: [{ name: 'min.insync.replicas', value: '3' }],
    },
  ],
});
for (const each of [admin, producer]) await each.disconnect();
const degraded = ['NodeDown', 'NodeFenced', 'UnderReplicated', 'UnderMinIsr', 'LeaderlessPartitions'];
await stops[2]();
await expectAlerts(...degraded);
await stops[1]();
await expectAlerts(...degraded, 'NoController');
await Promise.all([stops[0](), stopPrometheus()]);
