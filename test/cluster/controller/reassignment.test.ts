/** When the controller accepts and completes a reassignment. */
import { expect, it } from 'vitest';
import { decide } from '../../../src/cluster/controller/index.ts';
import { decodeImage, decodeRecord, encodeImage, encodeRecord } from '../../../src/cluster/metadata/index.ts';
import { newTopic, Scene } from './scene.ts';

const request = (replicas, allowReplicationFactorChange = true) => ({
  kind: 'reassign-partitions',
  partitions: [{ topic: 't', partition: 0, replicas }],
  allowReplicationFactorChange,
});

function sceneWith(configs = {}, options = {}) {
  const scene = new Scene(options).start(1, 2, 3, 4);
  scene.topic('t', [1, 2, 3], configs);
  return scene;
}

function setIsr(scene, nodes) {
  const { topicId, leader, leaderTerm, version } = scene.partition('t');
  const member = (node) => ({ node, incarnation: scene.lifeOf(node) });
  scene.run({
    kind: 'alter-partition',
    ...member(leader),
    proposals: [{ topicId, partition: 0, leaderTerm, version, isr: nodes.map(member), expelled: [] }],
  });
  scene.run({ kind: 'advance-reassignments' });
}

it.each([
  [[], [], {}, 'empty'],
  [[1, 1], [], {}, 'twice'],
  [[1, -1], [], {}, 'node -1 is not registered'],
  [[1, 2, 4], [4], {}, 'node 4 is not serving'],
  [[3], [3], {}, 'last in-sync replica'],
  [[2, 3, 4], [2, 3], {}, 'below min.insync.replicas'],
  [[1], [], { 'min.insync.replicas': '2' }, 'below min.insync.replicas=2'],
  [[4], [1, 2, 3], {}, 'no leader'],
  [null, [], {}, 'no reassignment'],
])('refuses target %j with nodes %j down', (target, down, configs, reason) => {
  const scene = sceneWith(configs);
  scene.fence(...down);
  const { image } = scene;
  expect(scene.run(request(target))[0].refusal.message).toContain(reason);
  expect(scene.image).toBe(image);
});

it('refuses a forbidden change of the replication factor', () => {
  expect(sceneWith().run(request([4], false))[0].refusal.reason).toBe('invalid-replication-factor');
});

it('removes old replicas only when enough of the target is in sync', () => {
  const scene = sceneWith();
  scene.run(request([4, 2, 3]));
  for (const isr of [
    [1, 2, 3],
    [1, 4],
  ]) {
    setIsr(scene, isr);
    expect(scene.partition('t').replicas).toEqual([4, 2, 3, 1]);
  }
  setIsr(scene, [1, 2, 4]);
  expect(scene.partition('t')).toMatchObject({ replicas: [4, 2, 3], isr: [4, 2], leader: 4 });
});

it('delays a cancellation while the new replica is needed', () => {
  const scene = sceneWith();
  scene.run(request([4, 2, 3]));
  setIsr(scene, [1, 4]);
  scene.run(request(null));
  expect(scene.partition('t').replicas).toEqual([1, 2, 3, 4]);
  setIsr(scene, [1, 2, 4]);
  expect(scene.partition('t')).toMatchObject({ replicas: [1, 2, 3], leader: 1, leaderTerm: 2 });
});

it('adds a node again only after it has applied its removal', () => {
  const scene = sceneWith();
  scene.run(request([1, 2]));
  const replicasAt = (applied) =>
    decide(scene.image, request([1, 2, 3]), { ...scene.context(), appliedEnd: () => applied }).records[0].replicas;
  const { removedAt } = scene.partition('t');
  expect([removedAt, removedAt + 1].map(replicasAt)).toEqual([
    [1, 2],
    [1, 2, 3],
  ]);
});

it('keeps new replicas off a drained node', () => {
  const scene = sceneWith();
  const changes = [{ key: 'cordoned.log.dirs', operation: 'set', value: '*' }];
  scene.run({ kind: 'alter-configs', resources: [{ resource: { kind: 'broker', node: 4 }, changes }] });
  scene.run({ kind: 'create-topics', topics: [newTopic('u', { partitions: 4 })] });
  expect(scene.find('u').partitions.flatMap(({ replicas }) => replicas)).not.toContain(4);
  expect(scene.run(request([4]))[0].refusal.message).toContain('drained');
});

it('stores reassignments in records and snapshots', () => {
  const scene = sceneWith();
  for (const target of [
    [1, 2],
    [3, 4],
  ])
    scene.run(request(target));
  for (const record of scene.records.slice(-2)) expect(decodeRecord(encodeRecord(record)).record).toEqual(record);
  expect(decodeImage(encodeImage(scene.image)).image).toEqual(scene.image);
});

it("refuses a node's request that an operator's or a new topic has overtaken", () => {
  const scene = sceneWith();
  const { topicId, version } = scene.partition('t');
  const reorder = (expected) =>
    scene.run({ ...request(null), partitions: [{ topic: 't', partition: 0, replicas: [2, 1, 3], expected }] })[0];
  expect(reorder({ topicId: 'deleted', version }).refusal.reason).toBe('stale-version');
  scene.run(request([4, 2, 3]));
  expect(reorder({ topicId, version }).refusal.reason).toBe('stale-version');
  expect(scene.partition('t').replicas).toEqual([4, 2, 3, 1]);
  reorder({ topicId, version: scene.partition('t').version });
  expect(scene.partition('t').replicas).toEqual([2, 1, 3]);
});
