/**
 * What feature level 4 adds: job ids, postponed jobs, run times, queue transactions, an erasure mark with repeated producers,
 * overrides, OpenWire's messages and durable subscriptions, and schema contexts and rule sets. At this level, the earlier samples
 * write the instances of virtual hosts and exchanges, the topic ids of half messages, and the ends of a promoted mirror.
 * Committed fixtures hold this sample, so its values must not change.
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { OpenWireClient } from '../../../chaos/wire/openwire-client.ts';
import { parseAddress } from '../../../src/client/address.ts';
import { NodeNetwork } from '../../../src/platform/runtime/index.ts';
import { until } from '../deadline.ts';
import { TIMEOUT_MS } from './mixed-cluster.ts';
import type { MixedCluster } from './mixed-cluster.ts';
import { withClient } from './queue-sample.ts';

type Step = (cluster: MixedCluster, cli: (line: string) => Promise<string>) => Promise<void>;
type Part = Readonly<Record<'write' | 'verify', Step>>;

const LONG = '3650d';
const WAIT = { wait: '30s' };

const jobs: Part = {
  write: (cluster) =>
    withClient(cluster, async (client) => {
      const queue = await client.queue('identified', { history: '365d' });
      await queue.send('postponed', { jobId: 'kept' });
      await (await queue.receive(WAIT))[0].postpone(LONG);
      await queue.send('timed', { jobId: 'freed' });
      const [timed] = await queue.receive(WAIT);
      await sleep(50);
      await timed.ack();
    }),
  verify: (cluster) =>
    withClient(cluster, async (client) => {
      const queue = await client.queue('identified');
      assert.equal((await queue.counts()).delayed, 1);
      assert.equal((await queue.send('again', { jobId: 'kept' })).duplicate, true);
      assert.notEqual((await queue.send('again', { jobId: 'freed' })).duplicate, true);
      // The history ends after a year.
      for (const { runMs } of await queue.history()) assert.ok(runMs >= 40);
    }),
};

/** One commit within a partition, and one across two. */
const transactions: Part = {
  write: (cluster) =>
    withClient(cluster, async (client) => {
      const [source, target] = [await client.queue('tx-source'), await client.queue('tx-target')];
      await source.send('job');
      for (const queue of [source, target]) {
        const [job] = await source.receive(WAIT);
        await client.atomically((tx) => {
          tx.send(queue, `${job.text()}+`);
          tx.ack(job);
        });
      }
    }),
  async verify(cluster, cli) {
    assert.equal(await cli('queue receive tx-target --wait 30s'), 'job++\n');
    await withClient(cluster, async (client) => {
      const { ready, acquired } = await (await client.queue('tx-source')).counts();
      assert.deepEqual([ready, acquired], [0, 0]);
    });
  },
};

const erasure: Part = {
  write: (cluster) =>
    withClient(cluster, async (client) => {
      const queue = await client.queue('erased');
      await queue.send('secret');
      await queue.purge({ eraseHistory: true });
      await queue.send('kept');
    }),
  verify: async (cluster, cli) => assert.equal(await cli('consume erased --from beginning --until end'), 'kept\n'),
};

const overrides: Part = {
  async write(cluster, cli) {
    await withClient(cluster, (client) => client.queue('layered', { maxLength: 5 }));
    await cli('config set topic layered queue.max.length=7');
  },
  async verify(cluster) {
    const { topics } = await (await fetch(`http://${cluster.address(1, 'admin')}/api/v1/definitions`)).json();
    const { configs, overridden } = topics.find(({ name }) => name === 'layered');
    assert.deepEqual([configs['queue.max.length'], overridden], ['7', { 'queue.max.length': '5' }]);
  },
};

async function durableSubscriber(cluster: MixedCluster, bodies: string[]): Promise<OpenWireClient> {
  const { host, port } = parseAddress(cluster.address(1, 'openwire'));
  const client = await new OpenWireClient(randomUUID()).connect(new NodeNetwork(() => undefined), host, port);
  client.onDispatch = ({ body, message }) => bodies.push(`${body} ${message.correlationId}`);
  assert.equal(await client.logIn({ clientId: 'app' }), null);
  assert.equal(await client.request(client.consumer('topic://jms.news', { subscriptionName: 'kept' })), null);
  return client;
}

const openWire: Part = {
  async write(cluster) {
    const client = await durableSubscriber(cluster, []);
    assert.equal(await client.request(client.message('topic://jms.news', 'unread', { correlationId: 'c-1' })), null);
    client.destroy();
  },
  async verify(cluster) {
    const bodies: string[] = [];
    const client = await durableSubscriber(cluster, bodies);
    await until('the JMS message', TIMEOUT_MS, () => bodies.length > 0);
    assert.deepEqual(bodies, ['unread c-1']);
    client.destroy();
  },
};

async function registry(cluster: MixedCluster, method: string, path: string, body?: object): Promise<string> {
  const request = { method, headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
  const response = await fetch(`http://${cluster.address(1, 'schema-registry')}${path}`, request);
  const text = await response.text();
  assert.ok(response.ok, text);
  return text;
}

const schemaContext: Part = {
  async write(cluster) {
    const ruleSet = { domainRules: [{ name: 'pii', kind: 'TRANSFORM', type: 'ENCRYPT', tags: ['PII'] }] };
    const config = { compatibilityGroup: 'major', defaultMetadata: { properties: { owner: 'sales' } } };
    // An import uses up no id, which the earlier sample counts.
    await registry(cluster, 'PUT', '/mode/:.eu:ruled', { mode: 'IMPORT' });
    await registry(cluster, 'POST', '/subjects/:.eu:ruled/versions', { id: 1, version: 1, schema: '"int"', ruleSet });
    await registry(cluster, 'PUT', '/config/:.eu:ruled', config);
    await registry(cluster, 'PUT', '/config/nickname', { alias: 'money' });
  },
  async verify(cluster) {
    assert.match(await registry(cluster, 'GET', '/subjects/:.eu:ruled/versions/1'), /ENCRYPT/);
    assert.match(await registry(cluster, 'GET', '/config/:.eu:ruled'), /^(?=.*major)(?=.*sales)/s);
    assert.match(await registry(cluster, 'GET', '/subjects/nickname/versions/1'), /Money/);
  },
};

const PARTS = [jobs, transactions, erasure, overrides, openWire, schemaContext];

export async function writeLevel4Sample(cluster: MixedCluster, build: string): Promise<void> {
  for (const part of PARTS) await part.write(cluster, cluster.succeeding(build));
}

/** Consumes the sample, so it can run only once on a cluster. */
export async function verifyLevel4Sample(cluster: MixedCluster, build: string): Promise<void> {
  await Promise.all(PARTS.map((part) => part.verify(cluster, cluster.succeeding(build))));
}
