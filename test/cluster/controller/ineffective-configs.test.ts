/** A config that can have no effect on its topic is refused when it is newly set. */
import { expect, it } from 'vitest';
import { fitConfigs } from '../../../src/backup/restore/plan.ts';
import { portableConfigs, portableOverridden } from '../../../src/cluster/metadata/index.ts';
import { applyRouting } from '../../../src/cluster/metadata/routing/index.ts';
import { exportedLayers } from '../../../src/protocols/http/api/endpoints/layer-definitions.ts';
import { CLUSTER, TierScene } from './tier-scene.ts';

const QUEUE = { 'queue.mode': 'queue' };
const RESTORED = { importing: { owner: { kind: 'restore', name: 'backup' } } };
const CASES = [
  [{}, 'queue.ttl.ms', 'queue.ttl.ms needs a topic that was created with queue.mode'],
  [QUEUE, 'retention.ms', 'retention.ms has no effect on a queue'],
  [QUEUE, 'retention.bytes', 'use queue.ttl.ms or queue.max.bytes'],
] as const;

it.each(CASES)('a topic with %j refuses %s', (mode, key, reason) => {
  const scene = new TierScene();
  expect(scene.create('t', { ...mode, [key]: '5' })).toContain(reason);
  expect(scene.create('t', mode)).toBe('done');
  for (const replaceAll of [false, true]) expect(scene.alter('t', { [key]: '5' }, replaceAll)).toContain(reason);
  expect(scene.create('fanout', { 'queue.mode': 'subscriptions', [key]: '5' })).toBe('done');
});

it.each(CASES)('a restored topic with %j keeps %s until it is removed, but a copy does not', (mode, key, reason) => {
  const scene = new TierScene();
  expect(scene.create('t', { ...mode, [key]: '5' }, RESTORED)).toBe('done');
  expect(scene.alter('t', { 'segment.ms': '7' })).toBe('done');
  expect(scene.alter('t', { ...mode, [key]: '5', 'segment.ms': '8' }, true)).toBe('done');
  expect(scene.find('t').configs.get(key)).toBe('5');
  expect(Object.fromEntries(portableConfigs(scene.find('t')))).toEqual({ ...mode, 'segment.ms': '8' });
  expect(scene.alter('t', { [key]: '6' })).toContain(reason);
  expect(scene.alter('t', { [key]: null })).toBe('done');
  expect(scene.alter('t', { [key]: '5' })).toContain(reason);
});

it('an export leaves out a stored config without effect that an override hides', () => {
  const scene = new TierScene();
  const configs = { ...QUEUE, 'retention.ms': '60000', 'queue.max.length': '5' };
  expect(scene.create('t', configs, RESTORED)).toBe('done');
  expect(scene.alter('t', { 'retention.ms': '-1', 'queue.max.length': '7' })).toBe('done');
  const topic = scene.find('t');
  const overridden = { 'retention.ms': null, 'queue.max.length': '5' };
  expect(topic.overridden.get('retention.ms')).toBe('60000');
  expect(portableOverridden(topic, topic.overridden)).toEqual(overridden);
  const declared = { vhost: '/', name: 't', topic: 't', arguments: {}, configs };
  expect(exportedLayers(scene.image, declared, topic).overridden).toEqual(overridden);
});

it.each([false, true])('an override that hides such a declared value can be removed (replaceAll: %s)', (replaceAll) => {
  const scene = new TierScene();
  const configs = { ...QUEUE, 'retention.ms': '60000' };
  const queue = { vhost: '/', name: 't', topic: 't', durable: true, autoDelete: false, home: null, arguments: {} };
  expect(scene.create('t', configs, RESTORED)).toBe('done');
  const routing = applyRouting(scene.image.routing, { kind: 'declare-queue', queue: { ...queue, configs } });
  scene.image = { ...scene.image, routing };
  expect(scene.alter('t', { 'retention.ms': '-1' })).toBe('done');
  expect(scene.alter('t', replaceAll ? {} : { 'retention.ms': null }, replaceAll)).toBe('done');
  expect(scene.find('t').configs.get('retention.ms')).toBe('60000');
});

it.each(CASES)('a restore of a topic with %j refuses to set %s, and keeps a stored one', (mode, key, reason) => {
  const restored = (stored, given) => {
    const source = { name: 't', internal: false, configs: new Map(Object.entries({ ...mode, ...stored })) };
    return fitConfigs(source, 't', 3, { configs: new Map(Object.entries(given)) });
  };
  expect(() => restored({}, { [key]: '5' })).toThrow(reason);
  expect(restored({ [key]: '5' }, {}).get(key)).toBe('5');
});

it('a mirror copies what its source has stored', () => {
  const scene = new TierScene();
  const settings = { bootstrap: ['h:9'], sourceClusterId: 'c', topicPattern: '.*', excludePattern: null };
  const more = { groupPattern: null, ignoreConfigs: [], replicationFactor: null, sasl: null, tls: null };
  const change = (each) => scene.run({ kind: 'change-mirror', name: 'm', change: each });
  change({ kind: 'create', settings: { ...settings, ...more } });
  for (const value of ['5', '6']) {
    const source = { id: 's', starts: [0], configs: [{ key: 'queue.ttl.ms', value }], seenAt: 5 };
    change({ kind: 'sync-topic', version: scene.image.mirrors.get('m').version, topic: 't', source });
    expect(scene.find('t').configs.get('queue.ttl.ms')).toBe(value);
  }
});

it('accepts the defaults that tools send or write back', () => {
  const scene = new TierScene();
  expect(scene.create('q', { ...QUEUE, 'retention.ms': '604800000', 'retention.bytes': '-1' })).toBe('done');
  expect(scene.alter(CLUSTER, { 'log.retention.ms': '5000' })).toBe('done');
  expect(scene.alter('q', { ...QUEUE, 'retention.ms': '5000' }, true)).toBe('done');
  expect(scene.create('t', { 'queue.lock.ms': '30000', 'queue.dead.letter.topic': '' })).toBe('done');
});

it('a stream is declared with the queue configs that an adapter adds', () => {
  const scene = new TierScene();
  const declared = { vhost: '/', name: 's', topic: 's', durable: true, autoDelete: false, home: null };
  const queue = { ...declared, arguments: { 'x-queue-type': 'stream' }, configs: { 'queue.order': 'group' } };
  scene.run({ kind: 'change-routing', change: { kind: 'declare-queue', queue } });
  expect(scene.image.topicsByName.has('s')).toBe(true);
});
