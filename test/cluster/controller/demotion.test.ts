/** Which node is demoted, and what it gives up. */
import { describe, expect, it } from 'vitest';
import { Impairments } from '../../../src/cluster/controller/membership/impairments.ts';
import { place } from '../../../src/cluster/controller/placement/topic-placement.ts';
import { decodeImage, encodeImage } from '../../../src/cluster/metadata/index.ts';
import { Scene } from './scene.ts';

/** A name stands for a machine of its own in that rack. */
function cluster(machines: readonly (number | string)[] = [1, 2, 3]): Scene {
  const scene = new Scene();
  for (const [index, machine] of machines.entries()) {
    const node = index + 1;
    scene.register(node, `life-${node}`, [], {
      ...(typeof machine === 'string' ? { rack: machine } : machine !== node && { machine }),
    });
    scene.heartbeat(node);
  }
  return scene;
}

function demote(scene: Scene, node: number, links: readonly number[][] = []): void {
  scene.run({ kind: 'demote-broker', node, demotion: { reason: 'link-broken', peers: [2] } });
  scene.run({ kind: 'relieve-broker', node, reason: 'link-broken', links });
}

describe('a demoted node', () => {
  it.each([
    ['hands over and leaves the ISR', [1, 2, 3], 2, [], '2/2 2,3||'],
    ['stays in an ISR that needs it', [1, 2, 3], 3, [], '2/2 1,2,3||'],
    ['keeps a partition that has no other replica', [1], 1, [], '1/1 1||'],
    ['hands over to a member of the ELR, not to a replica that left earlier', [1, 2, 3], 2, [[1, 3], [1]], '3/2 3|1|'],
    ['keeps a partition whose other replicas may lack records', [1, 2, 3], 1, [[1]], '1/1 1||'],
  ])('%s', (_name, replicas, min, proposals, expected) => {
    const scene = cluster();
    scene.topic('t', replicas, { 'min.insync.replicas': String(min) });
    for (const isr of proposals) scene.proposeIsr('t', isr);
    demote(scene, 1);
    expect(scene.show('t')).toBe(expected);
  });

  it('does not hand over to a replica that reaches no other', () => {
    const scene = cluster();
    scene.topic('t', [1, 2]);
    demote(scene, 1, [[2, 1]]);
    expect(scene.partition('t').leader).toBe(1);
  });

  it('leads a new partition only if it is the only replica', () => {
    const scene = cluster();
    demote(scene, 1);
    scene.topic('shared', [1, 2, 3]);
    scene.topic('sole', [1]);
    expect(['shared', 'sole'].map((name) => scene.partition(name).leader)).toEqual([2, 1]);
  });

  it('gets no new replica that another node can take', () => {
    const scene = cluster();
    demote(scene, 1);
    const placed = (factor: number) => place(scene.image, new Map(), [], 6, factor, scene.context());
    expect([placed(1), placed(2)].flat(2)).not.toContain(1);
    scene.fence(2);
    scene.fence(3);
    expect(placed(1).flat()).toEqual([1, 1, 1, 1, 1, 1]);
  });

  it.each([
    ['fails', (scene: Scene) => scene.fence(2)],
    ['fills its disk', (scene: Scene) => scene.run({ kind: 'leave-full-disks', nodes: [2] })],
  ])('is the last choice when the leader %s', (_name, harm) => {
    const scene = cluster();
    scene.topic('t', [2, 1, 3], { 'min.insync.replicas': '3' });
    demote(scene, 1);
    harm(scene);
    expect(scene.partition('t').leader).toBe(3);
  });

  it('stays fenced until a partition needs it', () => {
    const scene = cluster();
    scene.topic('t', [1, 2, 3], { 'min.insync.replicas': '2' });
    demote(scene, 1);
    scene.fence(1);
    expect(scene.heartbeat(1).value).toMatchObject({ fenced: true, demoted: true });
    scene.fence(3);
    expect(scene.heartbeat(1).value).toMatchObject({ fenced: false, demoted: true });
  });

  it('is still demoted in a snapshot', () => {
    const scene = cluster();
    demote(scene, 1);
    expect(decodeImage(encodeImage(scene.image)).image.brokers.get(1).demotion).toEqual({
      reason: 'link-broken',
      peers: [2],
    });
  });
});

describe('the odd one out', () => {
  /** Node 3 is the controller. Each round has the reports of its nodes: silent peers, or the state of the disk. */
  function demotedAfter(
    machines: readonly (number | string)[],
    ...rounds: readonly Record<number, number[] | string>[]
  ): number[] {
    const [scene, impairments] = [cluster(machines), new Impairments(3, 2000)];
    for (let now = 0; now < rounds.length * 8000; now += 1000) {
      for (const [node, what] of Object.entries(rounds[Math.floor(now / 8000)])) {
        const [silent, disk] = typeof what === 'string' ? [[], what] : [what, 'ok'];
        impairments.onReport(Number(node), { silent, broken: silent, disk }, now);
      }
      const change = impairments.nextChange(scene.image, now);
      if (change !== null) scene.run({ kind: 'demote-broker', ...change });
    }
    return [...scene.image.brokers.values()].flatMap(({ node, demotion }) => (demotion ? node : []));
  }

  it('is the end of a link that is not the controller, until the controller loses a second link', () => {
    expect(demotedAfter([1, 2, 3], { 3: [1] })).toEqual([1]);
    expect(demotedAfter([1, 2, 3], { 3: [1] }, { 3: [1, 2] })).toEqual([3]);
  });

  it('is one machine, with all its affected workers', () => {
    expect(demotedAfter([1, 2, 3, 1, 2, 3], { 1: [2, 5], 4: [2, 5] })).toEqual([2, 5]);
    expect(demotedAfter([1, 2, 3, 1], { 1: 'outlier', 2: 'outlier', 4: 'outlier' })).toEqual([1, 4]);
  });

  it('is one of three racks, with only its affected nodes', () => {
    const disks = { 1: 'outlier', 2: 'outlier', 4: 'outlier' };
    expect(demotedAfter([...'abcaa'], disks)).toEqual([1, 4]);
    expect(demotedAfter([...'abbaa'], disks)).toEqual([1]);
    expect(demotedAfter([...'abcaa'], { 2: [1, 4, 5], 3: [1, 4, 5] })).toEqual([1, 4, 5]);
    expect(demotedAfter([...'abcaa'], { 2: [1, 4, 5] })).toEqual([2]);
  });

  it('is followed by a node of its rack whose links to the same peers are silent', () => {
    const [scene, impairments] = [cluster([...'abcaa']), new Impairments(3, 2000)];
    demote(scene, 1);
    impairments.onReport(2, { silent: [1, 4], broken: [1], disk: 'ok' }, 0);
    expect([0, 600, 1000].map((now) => impairments.nextChange(scene.image, now)?.node)).toEqual([
      undefined,
      undefined,
      4,
    ]);
  });

  it('stays out twice as long after a relapse, unless another disk is slow', () => {
    const twice = [{ 1: 'outlier' }, { 1: 'ok' }, {}, { 1: 'outlier' }, { 1: 'ok' }];
    expect(demotedAfter([1, 2, 3], ...twice, {})).toEqual([1]);
    expect(demotedAfter([1, 2, 3], ...twice, {}, {})).toEqual([]);
    expect(demotedAfter([1, 2, 3], ...twice, { 2: 'outlier' })).toEqual([2]);
  });

  it('does not exist among two machines, or among disks that are all slow', () => {
    expect(demotedAfter([1, 2], { 1: [2] })).toEqual([]);
    expect(demotedAfter([1, 2, 3], { 1: 'slow', 2: 'slow', 3: 'slow' })).toEqual([]);
  });

  it('returns only after it has been healthy for a while', () => {
    expect(demotedAfter([1, 2, 3], { 1: 'outlier' }, { 1: 'slow' }, { 1: 'ok' })).toEqual([1]);
    expect(demotedAfter([1, 2, 3], { 1: 'outlier' }, { 1: 'ok' }, {})).toEqual([]);
  });
});
