/** The routing table's stored formats: records and snapshots round-trip, and the bytes of feature level 2 stay readable. */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import {
  applyRecords,
  decodeImage,
  decodeRecord,
  emptyImage,
  encodeImage,
  encodeRecord,
} from '../../../src/cluster/metadata/index.ts';
import { Scene } from '../controller/scene.ts';

/** `UPDATE=1` writes it again, which is allowed only until level 2 is released. */
const FIXTURE = new URL('../../fixtures/routing-metadata.json', import.meta.url);

const exchange = {
  vhost: 'v',
  name: 'x',
  type: 'headers',
  durable: true,
  autoDelete: false,
  internal: true,
  arguments: { 'alternate-exchange': 'é' },
};
const queue = {
  vhost: 'v',
  name: 'q',
  topic: 'q--v--q',
  durable: false,
  autoDelete: true,
  arguments: { 'x-max-length': 2 ** 40 },
  configs: { 'queue.order': 'key' },
  home: null,
};
const binding = {
  vhost: 'v',
  source: 'x',
  destination: 'q',
  topic: 'q--v--q',
  routingKey: 'k',
  arguments: { a: [1.5, null, { b: true }] },
};
const policy = { name: 'p', pattern: '^q', applyTo: 'queues', priority: -3, definition: { 'message-ttl': 5 } };

function sample() {
  const scene = new Scene({ voters: 1 });
  scene.register(1, 'life');
  scene.heartbeat(1);
  const temporary = (name, id) => ({
    ...queue,
    name,
    topic: `q--v--${name}`,
    home: { node: 1, incarnation: 'life', id },
  });
  const changes = [
    ...['v', 'gone'].map((vhost) => ({ kind: 'create-vhost', vhost })),
    ...['x', 'gone'].map((name) => ({ kind: 'declare-exchange', exchange: { ...exchange, name } })),
    ...[queue, temporary('t', 1), temporary('gone', 2)].map((each) => ({ kind: 'declare-queue', queue: each })),
    ...['p', 'gone'].map((name) => ({ kind: 'set-policy', vhost: 'v', policy: { ...policy, name } })),
    ...['k', 'gone'].map((routingKey) => ({ kind: 'bind', binding: { ...binding, routingKey } })),
    ...['amq.topic', 'gone'].map((destination) => ({
      kind: 'bind',
      binding: { ...binding, destination, topic: null },
    })),
    { kind: 'unbind', binding: { ...binding, routingKey: 'gone' } },
    { kind: 'delete-queue', topic: 'q--v--gone' },
    ...['delete-policy', 'delete-exchange'].map((kind) => ({ kind, vhost: 'v', name: 'gone' })),
    { kind: 'delete-vhost', vhost: 'gone' },
  ];
  for (const change of changes)
    expect(scene.run({ kind: 'change-routing', change, instance: '1/life/2' })).toEqual({
      kind: 'done',
      changed: true,
      version: scene.image.routing.version,
    });
  return scene;
}

it('records and snapshots come back from their bytes', () => {
  const { records, image } = sample();
  for (const record of records) expect(decodeRecord(encodeRecord(record))).toEqual({ kind: 'record', record });
  expect(decodeImage(encodeImage(image))).toEqual({ kind: 'image', image });
  expect(image.routing).toMatchObject({ exchanges: { size: 1 }, queues: { size: 2 }, bindings: { size: 2 } });
});

it('stored records and a stored snapshot give the same table', () => {
  const { records, image } = sample();
  const hex = (bytes) => Buffer.from(bytes).toString('hex');
  if (process.env['UPDATE'] === '1')
    writeFileSync(
      FIXTURE,
      `${JSON.stringify({ records: records.map(encodeRecord).map(hex), snapshot: hex(encodeImage(image)) }, null, 2)}\n`,
    );
  const stored = JSON.parse(readFileSync(FIXTURE, 'utf8'));
  const read = stored.records.map((each) => decodeRecord(Buffer.from(each, 'hex')).record);
  expect(applyRecords(emptyImage(), read, 0, 1).routing).toEqual(image.routing);
  expect(decodeImage(Buffer.from(stored.snapshot, 'hex')).image.routing).toEqual(image.routing);
});

it('a queue is led by the node that asks for it, and its name collides with no other', () => {
  const scene = new Scene().start(1, 2, 3, 4, 5);
  scene.topic('a.b.c', [1]);
  for (const name of ['a_b.c', 'a.b_c', 'a_b_c']) {
    scene.run({
      kind: 'change-routing',
      change: { kind: 'declare-queue', queue: { ...queue, vhost: '/', name, topic: name } },
      leader: 4,
    });
    const [{ leader, replicas }] = scene.image.topicsByName.get(name).partitions;
    expect([leader, new Set(replicas).size]).toEqual([4, 3]);
  }
});

it('nothing is written beyond the limit of the table', () => {
  const declare = {
    kind: 'change-routing',
    change: { kind: 'declare-exchange', exchange: { ...exchange, vhost: '/' } },
  };
  const scene = new Scene();
  scene.image = { ...scene.image, routing: { ...scene.image.routing, bytes: 16 << 20 } };
  expect(scene.run(declare)).toMatchObject({ code: 'full' });
});
