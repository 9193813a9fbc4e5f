/** Elections among restarted replicas. Partitions are shown as `leader/term isr|elr|restarted`. */
import { describe, expect, it } from 'vitest';
import { offset, term } from '../../../raft/index.ts';
import { Scene } from './scene.ts';

/** All three are fenced. With the default minimum, 2 and 3 are eligible. */
function outage(configs = {}) {
  const scene = new Scene().start(1, 2, 3);
  scene.topic('t', [1, 2, 3], configs);
  scene.fence(1, 2, 3);
  const place = { topicId: scene.find('t').id, partition: 0 };
  const restart = (node: number, log: readonly [number, number] | null) => {
    const found =
      log === null ? [] : [{ ...place, lastTerm: term(log[0]), end: offset(log[1]), lossy: false, failed: false }];
    scene.register(node, `life-${node}b`, found);
    scene.heartbeat(node);
  };
  return { scene, restart, expire: () => scene.run({ kind: 'elect-lossy', partitions: [place] }) };
}

describe('restarted replicas', () => {
  it.each([
    ['a shorter log', [2, 50]],
    ['a longer log of an older term', [1, 200]],
    ['a missing log', null],
  ] as const)('do not elect %s that reports no loss', (_name, log) => {
    const { scene, restart } = outage();
    restart(2, log);
    restart(3, [2, 100]);
    expect(scene.show('t')).toBe('3/5 3|2|2');
    expect(scene.partition('t').uncomparedTerm).toBeUndefined();
  });

  it('yield at once to an eligible replica that kept running', () => {
    const { scene, restart } = outage();
    restart(2, [2, 100]);
    scene.heartbeat(3);
    expect(scene.show('t')).toBe('3/5 3|2|2');
  });

  it('compare the last ISR member with all others when it alone is eligible', () => {
    const { scene, restart } = outage({ 'min.insync.replicas': '1' });
    restart(3, [1, 50]);
    restart(1, [1, 70]);
    expect(scene.partition('t').leader).toBeNull();
    restart(2, [1, 100]);
    expect(scene.partition('t').leader).toBe(2);
  });

  it('elect a complete replica that is not eligible, if the complete eligible one has gone again', () => {
    const { scene, restart, expire } = outage();
    restart(3, [1, 100]);
    scene.fence(3);
    restart(2, [1, 50]);
    restart(1, [1, 100]);
    expire();
    expect(scene.partition('t').leader).toBe(1);
  });

  it('wait for the complete eligible replica, if another covers only the rolled-back one', () => {
    const { scene, restart } = outage();
    restart(3, [1, 100]);
    scene.fence(3);
    restart(2, null);
    restart(1, [2, 5]);
    expect(scene.partition('t').leader).toBeNull();
  });

  it('count an election that skips the wait as unclean', () => {
    const { scene, restart } = outage({ 'unclean.leader.election.enable': 'true' });
    restart(2, [1, 50]);
    expect(scene.partition('t')).toMatchObject({ leader: 2, unclean: true, elr: [] });
  });

  it('elect the most complete live log after the wait, and record that it is unconfirmed', () => {
    const { scene, restart, expire } = outage();
    restart(2, [1, 50]);
    restart(1, [1, 70]);
    expect(scene.partition('t').leader).toBeNull();
    expire();
    expect(scene.partition('t')).toMatchObject({ leader: 1, leaderTerm: 5, uncomparedTerm: 5, unclean: false });
    scene.fence(1);
    expect(scene.partition('t')).toMatchObject({ leaderTerm: 6, uncomparedTerm: 5 });
  });
});
