/** The controller treats the workers of a machine as one failure domain. Worker k of machine m is node m + 10k. */
import { describe, expect, it } from 'vitest';
import {
  decodeImage,
  encodeImage,
  machineOf,
  whyIrreplaceable,
  withVoters,
} from '../../../src/cluster/metadata/index.ts';
import { newTopic, registration, Scene } from './scene.ts';

const onMachine = (node) => (node > 10 ? { machine: node % 10 } : {});

function cluster(nodes = [1, 2, 3, 11, 12, 13], options = {}) {
  const scene = new Scene(options);
  for (const node of nodes) {
    scene.register(node, `life-${node}`, [], onMachine(node));
    scene.heartbeat(node);
  }
  return scene;
}

const create = (scene, change) =>
  scene.run({ kind: 'create-topics', topics: [newTopic('t', change)], validateOnly: false })[0];
const move = (scene, replicas) =>
  scene.run({
    kind: 'reassign-partitions',
    partitions: [{ topic: 't', partition: 0, replicas }],
    allowReplicationFactorChange: true,
  })[0];
const voting = (scene, nodes) =>
  (scene.image = withVoters(
    scene.image,
    nodes.map((node) => ({ node, directory: `directory-${node}` })),
  ));

describe('registration', () => {
  it('keeps the machine in snapshots, also machine 0', () => {
    const scene = cluster([1, 11]);
    scene.register(1000, 'a', [], { machine: 0 });
    const { image } = decodeImage(encodeImage(scene.image));
    expect([1, 11, 1000].map((node) => machineOf(image, node))).toEqual([1, 1, 0]);
  });

  it('never gives the id of a dead node to another machine', () => {
    const scene = cluster();
    scene.fence(11, 2);
    expect(scene.run(registration(11, 'b')).refusal.message).toContain('belongs to machine 1');
    expect(scene.run(registration(2, 'b', { machine: 1 })).refusal.message).toContain('belongs to machine 2');
  });

  it('refuses a worker whose id already has a vote or a replica beside another of its machine', () => {
    const scene = cluster([1, 2, 3]);
    scene.topic('t', [1, 2, 3]);
    scene.fence(3);
    scene.run({ kind: 'unregister-broker', node: 3 });
    expect(scene.run(registration(3, 'b', { machine: 1 })).refusal.message).toContain('node 1 also hosts t-0');
    voting(scene, [1, 11]);
    expect(scene.run(registration(11, 'b', onMachine(11))).refusal.message).toContain('node 1 is a voter too');
  });
});

it('gives a machine one vote', () => {
  const scene = cluster();
  voting(scene, [1, 2]);
  const add = (node) => scene.run({ kind: 'change-voter', change: 'add', node, directory: null });
  expect(add(11).refusal.message).toContain('node 1 already votes for machine 1');
  expect(add(13).kind).toBe('done');
  expect(add(3).refusal.message).toContain('node 13 already votes');
});

describe('placement', () => {
  it('counts machines for the replication factor and its default', () => {
    const scene = cluster([1, 11, 21], { voters: 1 });
    expect(create(scene, { replicationFactor: 2 }).refusal.message).toContain('too few machines (1;');
    create(scene, { replicationFactor: null, partitions: 3, internal: true });
    expect(scene.find('t').partitions.map(({ replicas }) => replicas)).toEqual([[1], [11], [21]]);
  });

  it('refuses two workers of a machine in an assignment, added partitions and a move', () => {
    const scene = cluster();
    const assigned = create(scene, { partitions: null, replicationFactor: null, assignments: [[1, 11, 2]] });
    scene.topic('t', [1, 2, 3]);
    const topics = [{ name: 't', count: 2, assignments: [[1, 11, 2]] }];
    const [added] = scene.run({ kind: 'create-partitions', topics, validateOnly: false });
    for (const { refusal } of [assigned, added, move(scene, [1, 11, 2])])
      expect(refusal.message).toContain('nodes 1 and 11 are both workers of machine 1');
  });

  it('keeps the replicas of a queue apart when the declaring worker leads it', () => {
    const scene = cluster();
    for (const [at, leader] of [1, 2, 3, 11, 12, 13].entries()) {
      const name = `q${at}`;
      const queue = {
        vhost: '/',
        name,
        topic: name,
        durable: true,
        autoDelete: false,
        arguments: {},
        configs: {},
        home: null,
      };
      scene.run({ kind: 'change-routing', change: { kind: 'declare-queue', queue }, leader });
      const { replicas } = scene.partition(name);
      expect([replicas[0], replicas.map((node) => node % 10).toSorted((a, b) => a - b)]).toEqual([leader, [1, 2, 3]]);
    }
  });

  it('does not discard the directory of a machine that one of its workers needs', () => {
    const scene = cluster();
    scene.topic('t', [11]);
    expect([1, 11, 2].map((node) => whyIrreplaceable(scene.image, node) !== null)).toEqual([true, true, false]);
  });
});

describe('a move between two workers', () => {
  function moving(target) {
    const scene = cluster();
    scene.topic('t', [1, 2, 3]);
    move(scene, target);
    return scene;
  }

  it('exchanges them in one record, which a cancellation does not undo', () => {
    const scene = moving([11, 12, 3]);
    scene.proposeIsr('t', [11, 3, 1, 2]);
    expect(scene.show('t')).toBe('11/2 11,3,2||');
    expect(scene.partition('t').replicas).toEqual([11, 12, 3, 2]);
    move(scene, null);
    expect(scene.partition('t')).toMatchObject({ replicas: [11, 2, 3], isr: [11, 2, 3] });
  });

  it('does not reach min.insync.replicas with one machine', () => {
    const scene = moving([11, 2, 3]);
    scene.fence(2, 3);
    scene.proposeIsr('t', [11, 1]);
    expect(scene.show('t')).toBe('11/2 11|3|');
  });

  it('takes the old worker out of the ELR when the new one joins the ISR', () => {
    const scene = cluster();
    scene.topic('t', [2, 1, 3], { 'min.insync.replicas': '3' });
    move(scene, [2, 11, 3]);
    scene.fence(1, 3);
    scene.proposeIsr('t', [2, 11]);
    expect(scene.show('t')).toBe('2/1 2,11|3|');
  });

  it('drops a worker that catches up after the target has changed', () => {
    const scene = moving([11, 2, 3]);
    move(scene, [1, 12, 3]);
    scene.proposeIsr('t', [1, 2, 3, 11]);
    expect(scene.partition('t')).toMatchObject({ replicas: [1, 12, 3, 2], isr: [1, 2, 3] });
  });
});
