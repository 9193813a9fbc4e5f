/** `npm run task -- backup-restore`: follows both backup procedures of docs/operate/backup.md on real processes. */
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { readAll, withAdmin, withProducer } from '../stock-client.ts';
import { withFleet } from './fleet.ts';

const IDS = [1, 2, 3];
const TOPICS = ['isr', 'quorum'];

function batch(label) {
  return Array.from({ length: 200 }, (_, index) => `${label}-${index}`);
}

function write(fleet, label) {
  return withProducer(fleet.nodes.bootstrap, true, async (producer) => {
    for (const topic of TOPICS) await producer.send({ topic, messages: batch(label).map((value) => ({ value })) });
  });
}

async function verify(fleet, labels) {
  assert.equal((await fleet.healthy()).membership.toleratedFailures, 1);
  for (const topic of TOPICS)
    assert.deepEqual(
      (await readAll(fleet.nodes.bootstrap, topic)).map(({ value }) => value),
      labels.flatMap(batch),
    );
  const [{ partitions }] = await withAdmin(fleet.nodes.bootstrap, (admin) =>
    admin.fetchOffsets({ groupId: 'billing', topics: ['isr'] }),
  );
  assert.equal(partitions[0].offset, '42');
}

function backUp(fleet, id, name) {
  cpSync(fleet.nodes.dataDirOf(id), fleet.nodes.dataDirOf(`${id}.${name}`), { recursive: true });
}

async function destroyAndRestore(fleet, ids, name) {
  await write(fleet, 'not in the backup');
  await fleet.nodes.stopNodes('SIGKILL');
  for (const id of IDS) fleet.wipe(id);
  for (const id of ids) cpSync(fleet.nodes.dataDirOf(`${id}.${name}`), fleet.nodes.dataDirOf(id), { recursive: true });
}

async function wholeCluster(fleet) {
  await fleet.nodes.stopNodes();
  for (const id of IDS) backUp(fleet, id, 'whole');
  await Promise.all(IDS.map((id) => fleet.start(id)));
  await fleet.healthy();
  await destroyAndRestore(fleet, IDS, 'whole');
  await Promise.all(IDS.map((id) => fleet.start(id)));
  await fleet.healthy();
  await write(fleet, 'second');
  await verify(fleet, ['first', 'second']);
  console.log('restored from a backup of the whole cluster');
}

async function oneNode(fleet) {
  const recover = (...more) =>
    fleet.cli('cluster recover --node 2 --survivors 2 --data-dir', fleet.nodes.dataDirOf(2), ...more);
  await assert.rejects(recover(), /exited with 78/);
  await fleet.nodes.node(2).stop();
  backUp(fleet, 2, 'single');
  await assert.rejects(recover('--accept-loss'), /accepts connections/);
  await fleet.start(2);
  await destroyAndRestore(fleet, [2], 'single');
  const { quorums } = await recover('--accept-loss');
  assert.deepEqual(
    quorums.map(({ log }) => log),
    ['metadata', 'quorum-0'],
  );
  for (const id of [2, 1, 3]) await fleet.start(id);
  await fleet.healthy();
  await write(fleet, 'third');
  await verify(fleet, ['first', 'second', 'third']);
  console.log('restored from a backup of one node');
}

await withFleet(async (fleet) => {
  for (const topic of TOPICS) await fleet.cli(`topic create ${topic} -p 1 -r 3 -c replication=${topic}`);
  await write(fleet, 'first');
  await withAdmin(fleet.nodes.bootstrap, (admin) =>
    admin.setOffsets({ groupId: 'billing', topic: 'isr', partitions: [{ partition: 0, offset: '42' }] }),
  );
  await wholeCluster(fleet);
  await oneNode(fleet);
});
