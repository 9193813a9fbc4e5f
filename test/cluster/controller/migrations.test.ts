/** The records that migrate stored metadata when a cluster raises itself to the floor. */
import { expect, it } from 'vitest';
import { floorRecords } from '../../../src/cluster/controller/membership/migrations.ts';
import { applyRecords, emptyImage } from '../../../src/cluster/metadata/index.ts';
import { Scene } from './scene.ts';

it('gives a queue of level 2 the configs of a new one, and keeps what an operator has set', () => {
  const scene = new Scene({ voters: 1 });
  scene.register(1, 'a');
  scene.heartbeat(1);
  const policy = { name: 'p', pattern: '.*', applyTo: 'all', priority: 0, definition: { 'delivery-limit': 3 } };
  const queue = { vhost: '/', name: 'q', topic: 'q', durable: true, autoDelete: false, configs: {}, home: null };
  for (const change of [
    { kind: 'set-policy', vhost: '/', policy },
    { kind: 'declare-queue', queue: { ...queue, arguments: { 'x-max-length-bytes': 100 } } },
  ])
    expect(scene.run({ kind: 'change-routing', change }).kind).toBe('done');
  const { id: topicId, configs } = scene.find('q');
  const scope = { kind: 'topic', topicId };
  const apply = (image, records) => applyRecords(image, records, image.end, image.term);
  const stored = apply(scene.image, [
    { kind: 'config-removed', scope, key: 'queue.max.bytes.counted' },
    { kind: 'config-set', scope, key: 'queue.delivery.limit', value: '4' },
    { kind: 'config-set', scope, key: 'queue.ttl.ms', value: '5' },
  ]);
  const migrated = apply(stored, floorRecords({ ...stored, featureLevel: 2 }, 0));
  expect(migrated.topicsById.get(topicId).configs).toEqual(new Map([...configs, ['queue.ttl.ms', '5']]));
  expect(floorRecords({ ...stored, featureLevel: 3 }, 0)).toMatchObject([{ kind: 'feature-level-set' }]);
});

it('records the time only of a raise from below level 5', () => {
  const timeFrom = (featureLevel) => floorRecords({ ...emptyImage(), featureLevel }, 7)[0].upgradedAt;
  expect([4, 5].map(timeFrom)).toEqual([7, undefined]);
});
