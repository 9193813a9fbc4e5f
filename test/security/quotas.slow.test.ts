/** Quotas on simulated nodes. The raw clients ignore throttle_time_ms. */
import { expect, it } from 'vitest';
import { deleteQuota, listQuotas, setQuota } from '../../src/cli/commands/quota.ts';
import { quotaKey } from '../../src/cluster/metadata/index.ts';
import { API_TABLE } from '../../src/kafka-wire/index.ts';
import { QuotaAccount, Quotas } from '../../src/security/index.ts';
import { TestClock } from '../coordinators/groups/test-clock.ts';
import { batch, fetchBody, frame, produceBody, send, startNode, times } from './raw-clients.ts';

const APP = { 'client-id': 'app' };
const RECORDS = batch(9900);

function quotasOf(targets, name = 'producer_byte_rate') {
  const quotas = new Quotas(new TestClock());
  const entries = targets.map(([target, rate]) => ({
    entity: Object.entries(target).map(([type, value]) => ({ type, name: value })),
    values: { [name]: rate },
  }));
  quotas.update(new Map(entries.map((entry) => [quotaKey(entry.entity), entry])));
  return { quotas, bucket: (user, id) => quotas.bucketsOf([{ user, 'client-id': id }])[0][name] };
}

/** Ten per second for ten seconds, after a burst of ten. */
function expectTenPerSecond(count) {
  expect(count).toBeGreaterThanOrEqual(105);
  expect(count).toBeLessThanOrEqual(121);
}

it('applies the most specific of every combination of entries', () => {
  const order = [
    { user: 'u', 'client-id': 'c' },
    { user: 'u', 'client-id': null },
    { user: 'u' },
    { user: null, 'client-id': 'c' },
    { user: null, 'client-id': null },
    { user: null },
    { 'client-id': 'c' },
    { 'client-id': null },
  ].map((target, index) => [target, index + 1]);
  for (let mask = 1; mask < 256; mask += 1) {
    const set = order.filter((_, index) => (mask >> index) & 1);
    const { bucket } = quotasOf(set.toReversed());
    const [[winner, rate]] = set;
    expect(bucket('u', 'c').rate).toBe(rate);
    expect(bucket('u', 'other') === bucket('u', 'c')).toBe(!('client-id' in winner));
    expect(bucket('other', 'c') === bucket('u', 'c')).toBe(!('user' in winner));
  }
});

it('bounds the number of buckets and forgets only those without debt', async () => {
  const { quotas, bucket } = quotasOf([[{ 'client-id': null }, 1]]);
  bucket('u', 'debtor').charge(100);
  expect(new Set(times(20_100, (index) => bucket('u', `c${index}`))).size).toBe(20_000);
  await quotas.clock.advance(10_000);
  expect(bucket('u', 'a')).not.toBe(bucket('u', 'b'));
  expect(bucket('u', 'debtor').delayMs()).toBe(89_000);
});

it.each([
  [150, 500],
  [60_000, 1000],
])('charges %i ms of work at request_percentage=10 with a wait of %i ms', (workMs, delayMs) => {
  const { quotas } = quotasOf([[{ user: 'u' }, 10]], 'request_percentage');
  const account = new QuotaAccount(quotas, [{ user: 'u', 'client-id': '' }]);
  account.timed(() => (quotas.clock.now = () => workMs));
  expect(account.delayMs([['request_percentage', 0]])).toBe(delayMs);
});

it.each([
  ['pipelined acks=all', APP, -1, 1, false],
  ['acks=0', { user: 'ANONYMOUS' }, 0, 1, false],
  ['ten connections', { ip: '10.0.0.1' }, 1, 10, false],
  ['acks=0 that closes after each request', APP, 0, 200, true],
  ['acks=0 that closes after many requests', APP, 0, 20, true],
])('holds %s to its byte rate and loses nothing', async (_, entity, acks, connections, closes) => {
  const rig = await startNode(['queued.max.request.bytes=1048576']);
  await rig.setQuota(entity, { producer_byte_rate: 100_000 });
  await rig.setQuota({ user: 'ANONYMOUS', 'client-id': 'healthy' }, { producer_byte_rate: 1e9 });
  const request = frame(await rig.connect(), 'produce', 9, produceBody(RECORDS, acks));
  const flood = (connection) => {
    connection.write(times(200 / connections, () => Buffer.from(request)));
    if (closes) connection.end();
    return { onData() {}, onDrain() {}, onClose() {} };
  };
  times(connections, () => rig.portsOf('10.0.0.1').network.connect('node1', 9092, flood, expect.unreachable));
  await rig.cluster.run(10_000);
  expectTenPerSecond(rig.logEnd());
  expect(rig.node.clients.requests.bytes).toBeLessThan(50_000);
  await rig.expectServing();
  await rig.cluster.run(10_000);
  expect(rig.logEnd()).toBe(201);
  expect(rig.node.server.connections).toBeLessThan(15);
});

it.each([1, 5])('shares the fetch rate among %i consumers, with short waits', async (count) => {
  const rig = await startNode();
  for (let sent = 0; sent < 50; sent += 1) await rig.produce(RECORDS);
  await rig.setQuota(APP, { consumer_byte_rate: 100_000 });
  const responses = times(count, () => []);
  const consume = async (own) => {
    const link = await rig.open();
    while (link.open) own.push(await send(link, 'fetch', 11, fetchBody(0)));
  };
  for (const own of responses) void consume(own);
  await rig.cluster.run(10_000);
  for (const own of responses) own.length = 0;
  await rig.cluster.run(30_000);
  for (const own of responses) {
    const bytes = own.reduce((sum, response) => sum + response.responses[0].partitions[0].records.length, 0);
    expect(Math.abs((bytes * count) / 3e6 - 1)).toBeLessThan(0.1);
    expect(Math.max(...own.map(({ throttleTimeMs }) => throttleTimeMs))).toBeLessThan(3000);
  }
});

it.each([
  ['request_rate', APP, 1],
  ['connection_creation_rate', { ip: null }, 150],
  ['connection_creation_rate', APP, 150],
])('delays beyond %s of %o and answers everything', async (name, entity, connections) => {
  const rig = await startNode();
  await rig.setQuota(entity, { [name]: 10 });
  const answered = [];
  const links = await rig.cluster.wait(Promise.all(times(connections, () => rig.open())));
  times(150, async (index) => answered.push((await send(links[index % connections], 'apiVersions', 1, {})).errorCode));
  await rig.cluster.run(10_000);
  expectTenPerSecond(answered.length);
  await rig.expectServing();
  await rig.cluster.run(5000);
  expect(answered).toEqual(times(150, () => 0));
});

it('keeps a waiting connection open past its timeouts, and releases it when the quota is removed', async () => {
  const rig = await startNode(['connections.max.idle.ms=5000']);
  await rig.setQuota(APP, { producer_byte_rate: 1 });
  const link = await rig.connect();
  expect((await rig.call('produce', 9, produceBody(RECORDS), link)).throttleTimeMs).toBe(60_000);
  const second = send(link, 'produce', 9, produceBody(RECORDS));
  await rig.cluster.run(40_000);
  expect(rig.logEnd()).toBe(1);
  await rig.setQuota(APP, { producer_byte_rate: null });
  expect((await rig.cluster.wait(second, 100)).throttleTimeMs).toBe(0);
  expect(rig.node.security.quotas).toMatchObject({ enabled: false, throttled: { count: 1 } });
});

it('applies after failover, and does not time out our own client', async () => {
  const rig = await startNode([], 3);
  await rig.setQuota(APP, { producer_byte_rate: 2000 });
  rig.cluster.kill(rig.cluster.leader('t', 0));
  await rig.cluster.run(5000);
  const client = rig.cluster.client('app');
  const { id } = await rig.cluster.wait(client.topic('t'));
  const body = produceBody(RECORDS);
  body.topicData[0].topicId = id;
  const sent = times(3, () => client.on(rig.cluster.leader('t', 0), API_TABLE.produce.schema, body, 1000));
  for (const { throttleTimeMs } of await rig.cluster.wait(Promise.all(sent)))
    expect(throttleTimeMs).toBeGreaterThan(3000);
  expect(rig.logEnd()).toBe(3);
});

it('rejects invalid changes and filters, and stores nothing for them', async () => {
  const rig = await startNode();
  const invalid = [
    ...[{}, { group: 'g' }, { user: '' }, { ip: 'name' }, { ip: '1.2.3.256' }, { ip: '::1', user: 'u' }].map(
      (entity) => [entity, { request_rate: 1 }],
    ),
    ...[0, -1, 0.5, Number.NaN, Infinity, 1e300].map((value) => [APP, { producer_byte_rate: value }]),
    [APP, { constructor: 1 }],
  ];
  const refused = { code: 'INVALID_REQUEST' };
  for (const [entity, values] of invalid) await expect(rig.setQuota(entity, values)).rejects.toMatchObject(refused);
  await expect(rig.cluster.wait(rig.quotas.list({ ip: null, user: null }))).rejects.toMatchObject(refused);
  const entries = [
    { entity: [{ entityType: 'user', entityName: 'u' }], ops: [{ key: 'request_rate', value: 1, remove: false }] },
  ];
  expect((await rig.call('alterClientQuotas', 1, { entries, validateOnly: true })).entries[0].errorCode).toBe(0);
  expect(await rig.cluster.wait(rig.quotas.list())).toEqual([]);
});

it('sets, lists and deletes from the command line', async () => {
  const { cluster } = await startNode();
  const output = [];
  const context = {
    access: { kafka: cluster.client('cli') },
    format: 'json',
    write: (text) => output.push(JSON.parse(text)),
  };
  const run = (command, line) => cluster.wait(command(context, line.split(' '))).then(() => output.pop());
  await run(setQuota, 'user=CN=a client-id=* producer_byte_rate=1.5MB/s request_rate=5');
  await run(setQuota, 'user=CN=a consumer_byte_rate=1KiB');
  await run(setQuota, 'ip=0:0:0:0:0:0:0:1 request_rate=7');
  await run(deleteQuota, 'user=CN=a');
  await run(deleteQuota, 'user=CN=a client-id=* request_rate');
  expect(await run(listQuotas, 'user=CN=a')).toEqual([
    { entity: { user: 'CN=a', 'client-id': null }, values: { producer_byte_rate: 1.5e6 } },
  ]);
  expect(await run(listQuotas, 'ip=::1')).toHaveLength(1);
  await expect(run(deleteQuota, 'user=b')).rejects.toThrow('user=b has no quotas');
  await expect(run(setQuota, 'request_rate=1')).rejects.toThrow('no entity');
  await expect(run(setQuota, 'user=b request_rate=1MB')).rejects.toThrow('not a positive number');
});
