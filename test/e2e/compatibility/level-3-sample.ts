/**
 * What feature level 3 adds: registered subscriptions, uncounted deliveries, counted body bytes, message groups, parked messages,
 * an unverified batch, jobs, RabbitMQ's users, parameters, streams and hash exchanges, imports, mirrors, schemas, a backup,
 * a machine with workers, and a sealed queue.
 * Committed fixtures hold this sample, so its values must not change.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../deadline.ts';
import { WorkerMachine } from '../worker-machine.ts';
import { accounts } from './account-sample.ts';
import { imports } from './import-sample.ts';
import { verifyJobSample, writeJobSample } from './job-sample.ts';
import { mirrors } from './mirror-sample.ts';
import { NODES, TIMEOUT_MS } from './mixed-cluster.ts';
import { parameters } from './parameter-sample.ts';
import { lengthOf, nextIn, openChannel, withClient } from './queue-sample.ts';
import { RARE_STATE } from './rare-state-sample.ts';
import { schemas } from './schema-sample.ts';
import { stream } from './stream-sample.ts';

const QUORUM = { 'x-queue-type': 'quorum' };
const REJECTING = { 'x-overflow': 'reject-publish' };
const PARKED = 30;

const publish = (channel, queue, body) =>
  new Promise((resolve) => channel.sendToQueue(queue, Buffer.from(body), {}, (error) => resolve(!error)));

const subscriptions = {
  async write(cluster, cli) {
    await cli('queue create grown --subscriptions');
    await cli('queue subscribe grown -g tagged --tag a --order-by key');
    await cli('topic alter grown -p 2');
    for (const tag of ['a', 'b']) await cli(`produce grown --partition 1 -H flotilla-tag=${tag}`, `${tag}\n`);
  },
  verify: async (cluster, cli) => assert.equal(await cli('queue receive grown -g tagged --wait 30s'), 'a\n'),
};

/** The first message was requeued twice, and both were held by a channel that closed. Neither has used up its one attempt. */
const deliveries = {
  async write(cluster) {
    const { channel } = await openChannel(cluster);
    const timing = { 'x-consumer-timeout': 31_622_400_000, 'x-delayed-retry-type': 'failed', 'x-delayed-retry-min': 1 };
    await channel.assertQueue('counted', { arguments: { ...QUORUM, ...timing, 'x-delivery-limit': 0 } });
    for (const body of ['first', 'second']) assert.ok(await publish(channel, 'counted', body));
    for (let round = 0; round < 2; round += 1) channel.nack(await nextIn(channel, 'counted'));
    let held = 0;
    await channel.consume('counted', () => (held += 1));
    await until('both deliveries', TIMEOUT_MS, () => held === 2);
    await channel.close();
  },
  async verify(cluster) {
    const { connection, channel } = await openChannel(cluster);
    const { content, properties } = await nextIn(channel, 'counted');
    assert.deepEqual([String(content), properties.headers['x-acquired-count']], ['first', 3]);
    await connection.close();
  },
};

const bodyBytes = {
  async write(cluster) {
    const { channel } = await openChannel(cluster);
    await channel.assertQueue('ten-bytes', { arguments: { ...REJECTING, 'x-max-length-bytes': 10 } });
    assert.ok(await publish(channel, 'ten-bytes', '123456'));
  },
  async verify(cluster) {
    const { connection, channel } = await openChannel(cluster);
    assert.deepEqual(
      [await publish(channel, 'ten-bytes', '1234'), await publish(channel, 'ten-bytes', '1')],
      [true, false],
    );
    await connection.close();
  },
};

/** Dead letters that wait for a route, and others that wait for room. */
const parked = {
  async write(cluster) {
    const { channel } = await openChannel(cluster);
    await channel.assertQueue('narrow', { arguments: { ...REJECTING, 'x-max-length': 5 } });
    for (const exchange of ['unbound', 'to-narrow']) await channel.assertExchange(exchange, 'fanout');
    await channel.bindQueue('narrow', 'to-narrow', '');
    const keeping = { ...QUORUM, ...REJECTING, 'x-dead-letter-strategy': 'at-least-once', 'x-message-ttl': 1 };
    for (const exchange of ['unbound', 'to-narrow']) {
      await channel.assertQueue(`from-${exchange}`, { arguments: { ...keeping, 'x-dead-letter-exchange': exchange } });
      for (let n = 0; n < PARKED; n += 1) assert.ok(await publish(channel, `from-${exchange}`, `${exchange} ${n}`));
    }
    await until('the full target', TIMEOUT_MS, async () => (await lengthOf(channel, 'narrow')) === 5);
    // A lane parks its messages after it has stalled for a second.
    await sleep(3000);
  },
  async verify(cluster) {
    const { connection, channel } = await openChannel(cluster);
    const bodies = [];
    await channel.consume('narrow', ({ content }) => bodies.push(String(content)), { noAck: true });
    await channel.bindQueue('narrow', 'unbound', '');
    await until('the parked messages', TIMEOUT_MS, () => bodies.length >= 2 * PARKED);
    assert.deepEqual([bodies.length, new Set(bodies).size], [2 * PARKED, 2 * PARKED]);
    await connection.close();
  },
};

const groups = {
  write: (cluster) =>
    withClient(cluster, async (client) => {
      const queue = await client.queue('pinned', { config: { 'queue.order': 'group' } });
      for (const value of ['one', 'two']) await queue.send(value, { key: 'k' });
    }),
  verify: async (cluster, cli) => assert.equal(await cli('queue receive pinned -n 2 --wait 30s'), 'one\ntwo\n'),
};

/** A batch that is marked as unverified, because its producer wrote a header that only the broker may write. */
const unverified = {
  async write(cluster, cli) {
    await cli('queue create unverified');
    await cli('produce unverified -H amqp-user-id=admin -H own=kept', 'forged\n');
  },
  async verify(cluster, cli) {
    assert.match(await cli('consume unverified --from beginning --until end -o jsonl'), /amqp-user-id/);
    const { connection, channel } = await openChannel(cluster);
    const { properties } = await nextIn(channel, 'unverified');
    assert.deepEqual([properties.userId, properties.headers], [undefined, { own: 'kept' }]);
    await connection.close();
  },
};

/** Each key must reach the queue that holds its earlier message. The overflowing queue is full. */
const HASHED = ['x-consistent-hash', 'x-modulus-hash'];
const KEYS = [...'abcdefgh'];
const hashing = {
  async write(cluster) {
    const { channel } = await openChannel(cluster);
    for (const type of HASHED) {
      await channel.assertExchange(type, type);
      for (const weight of ['1', '2']) {
        await channel.assertQueue(`${type}-${weight}`);
        await channel.bindQueue(`${type}-${weight}`, type, weight);
      }
      for (const key of KEYS) channel.publish(type, key, Buffer.from(key));
    }
    await channel.waitForConfirms();
    await channel.assertQueue('overflowed');
    const toDead = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'overflowed' };
    const limit = { 'x-max-length': 1, 'x-overflow': 'reject-publish-dlx' };
    await channel.assertQueue('overflowing', { arguments: { ...toDead, ...limit } });
    assert.ok(await publish(channel, 'overflowing', 'kept'));
  },
  async verify(cluster) {
    const { connection, channel } = await openChannel(cluster);
    for (const type of HASHED) {
      for (const key of KEYS) channel.publish(type, key, Buffer.from(key));
      await channel.waitForConfirms();
      const halves = [];
      for (const queue of [`${type}-1`, `${type}-2`]) {
        let keys = '';
        for (let next; (next = await channel.get(queue, { noAck: true }));) keys += next.content;
        halves.push(keys.slice(0, keys.length / 2));
        assert.equal(keys, halves.at(-1).repeat(2));
      }
      assert.deepEqual([...halves.join('')].sort(), KEYS);
    }
    assert.equal(await publish(channel, 'overflowing', 'refused'), false);
    assert.equal(String((await nextIn(channel, 'overflowed')).content), 'refused');
    await connection.close();
  },
};

const rocketGroup = {
  write: (cluster, cli) => cli('config set group listed rocketmq.group=true'),
  verify: async (cluster, cli) => assert.match(await cli('config show group listed'), /rocketmq\.group +true/),
};

/** The metadata log has the hold of a backup, and the image the time of its cut. */
const backedUp = {
  async write(cluster, cli) {
    const directory = mkdtempSync(join(tmpdir(), 'flotilla-sample-'));
    await cli(`backup create --to ${directory}`);
    rmSync(directory, { recursive: true });
  },
  async verify(cluster) {
    const response = await fetch(`http://${cluster.address(1, 'admin')}/metrics`);
    assert.match(await response.text(), /^flotilla_backup_last_success_timestamp_seconds\S* 1\d{9}/m);
  },
};

const PARTS = [
  accounts,
  hashing,
  imports,
  subscriptions,
  deliveries,
  bodyBytes,
  parked,
  groups,
  unverified,
  rocketGroup,
  backedUp,
  stream,
  parameters,
  mirrors,
  schemas,
  { write: writeJobSample, verify: verifyJobSample },
  ...RARE_STATE,
];

export async function writeLevel3Sample(cluster, build) {
  for (const part of PARTS) await part.write(cluster, cluster.succeeding(build), build);
  await registerMachine(cluster);
}

/** Leaves the registrations of a stopped machine with two workers. Its own files are not archived. */
async function registerMachine(cluster) {
  const machine = await WorkerMachine.create();
  try {
    const secured = ['authorizer=true', 'super.users=User:ANONYMOUS'];
    await machine.start(2, ['node.id=4', `join=${cluster.address(1, 'peer')}`, ...secured]);
    assert.equal(await machine.stop('SIGTERM'), 0);
  } finally {
    await machine.remove();
  }
}

/** The cluster is healthy only once the stopped machine is unregistered, so this comes before the other checks. */
export async function verifyStoppedMachine(cluster, build) {
  for (const id of NODES)
    await until(
      `node ${id}`,
      TIMEOUT_MS,
      async () => (await fetch(`http://${cluster.address(id, 'admin')}/readyz`)).ok,
    );
  const stopped = (await cluster.status()).brokers.filter(({ node }) => !NODES.includes(node));
  assert.deepEqual(
    stopped.map(({ node, machine }) => `${node} on ${machine}`),
    ['4 on 4', '1004 on 4'],
  );
  await Promise.all([4, 1004].map((node) => cluster.succeeding(build)(`node unregister ${node}`)));
}

/** Leaves a queue whose deletion is decided but not in the metadata. The other nodes are paused, so all must be killed next. */
export async function sealQueue(cluster, build) {
  const cli = cluster.succeeding(build);
  await cli('queue create sealed -r 1');
  const { leader } = JSON.parse(await cli('topic describe sealed -o json')).partitions[0];
  const { channel } = await openChannel(cluster, leader);
  await channel.assertQueue('sealed');
  for (const id of NODES) if (id !== leader) cluster.nodes.node(id).signal('SIGSTOP');
  channel.deleteQueue('sealed', { ifEmpty: true }).then(
    () => assert.fail('the queue was deleted without a controller'),
    (error) => assert.match(error.message, /closed|ended/),
  );
  await sleep(1000);
}

/** Consumes the sample, so it can run only once on a cluster. */
export async function verifyLevel3Sample(cluster, build) {
  const cli = cluster.succeeding(build);
  await Promise.all(PARTS.map((part) => part.verify(cluster, cli)));
  await until('the sealed queue is deleted', TIMEOUT_MS, async () => !(await cli('queue list')).includes('sealed'));
}

/** A restore brings back neither mirrors nor the time of the last backup. It ends imports, and skips schema ids. */
export async function verifyRestoredLevel3Sample(cluster, build) {
  const cli = cluster.succeeding(build);
  const unchanged = PARTS.filter((part) => ![imports, mirrors, backedUp, schemas].includes(part));
  for (const part of unchanged) await part.verify(cluster, cli);
  await schemas.verify(cluster, cli, 10_006);
  const imported = {
    imported: 'first\nsecond\n',
    importing: 'first\nsecond\n',
    'mirror-paused': 'kept\n',
    'mirror-promoted': 'kept\n',
  };
  for (const [topic, records] of Object.entries(imported))
    assert.equal(await cli(`consume ${topic} --from beginning --until end --isolation committed`), records);
}
