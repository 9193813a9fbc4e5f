/** Elections after an outage, where a leader has committed older records without writing in its own term. */
import { describe, expect, it } from 'vitest';
import { decodeImage, encodeImage } from '../../../src/cluster/metadata/index.ts';
import { Scene } from './scene.ts';

/** Node 1 led term 1, node 2 led term 2 for a moment, and node 3 leads term 3 with node 1 in its ISR. */
function history(configs = {}) {
  const scene = new Scene();
  let lives = 0;
  const restart = (node, log) => {
    const topicId = scene.image.topicsByName.get('t')?.id;
    const found = log === undefined ? [] : [{ topicId, partition: 0, lossy: false, failed: false, ...log }];
    lives += 1;
    scene.register(node, `life-${lives}`, found);
    scene.heartbeat(node);
  };
  for (const node of [1, 2, 3]) restart(node);
  scene.topic('t', [1, 2, 3], configs);
  scene.fence(1, 2);
  restart(1, { lastTerm: 1, end: 2 });
  const { topicId, leaderTerm, version } = scene.partition('t');
  const isr = [3, 1].map((node) => ({ node, incarnation: scene.image.brokers.get(node).incarnation }));
  const proposals = [{ topicId, partition: 0, leaderTerm, version, isr, expelled: [] }];
  scene.run({ kind: 'alter-partition', ...isr[0], proposals });
  expect(scene.partition('t')).toMatchObject({ leader: 3, leaderTerm: 3, isr: [3, 1] });
  const afterWait = () => {
    scene.run({ kind: 'elect-lossy', partitions: [{ topicId, partition: 0 }] });
    const { leader, leaderTerm: now, uncomparedTerm } = scene.partition('t');
    return { leader, isUncompared: uncomparedTerm === now };
  };
  return { scene, restart, afterWait };
}

const FOLLOWED = { lastTerm: 1, end: 2, matchedTerm: 3 };
const LED = { lastTerm: 3, end: 2, matchedTerm: 3 };
const ledBriefly = (end) => ({ lastTerm: 2, end, matchedTerm: 2 });
const ALONE = { 'min.insync.replicas': '1' };

describe('after a brief leadership', () => {
  it.each([1, 2, 9])('a brief leader with %i records does not beat an eligible replica', (end) => {
    const { scene, restart, afterWait } = history();
    scene.fence(1, 3);
    restart(1, FOLLOWED);
    restart(2, ledBriefly(end));
    expect(scene.partition('t').leader).toBe(null);
    expect(afterWait()).toEqual({ leader: 1, isUncompared: true });
  });

  it.each([1, 9])('nor, with %i records, one that has lost power under flush=os', (end) => {
    const { scene, restart, afterWait } = history({ flush: 'os' });
    scene.fence(1, 3);
    restart(2, { ...ledBriefly(end), lossy: true });
    restart(1, { ...FOLLOWED, lossy: true });
    restart(3, { lastTerm: 1, end: 1, matchedTerm: 3, isShortened: true, lossy: true });
    expect(afterWait().leader).toBe(1);
  });

  it.each([1, 2])('a whole log of term %i beats eligible ones that have lost power since', (lastTerm) => {
    const { scene, restart, afterWait } = history({ flush: 'os' });
    scene.fence(1, 3);
    restart(2, { lastTerm, end: 100, matchedTerm: lastTerm });
    for (const node of [1, 3]) restart(node, { lastTerm: 1, end: 3, matchedTerm: 3, isShortened: true, lossy: true });
    expect(afterWait().leader).toBe(2);
  });

  it('a longer log does not win by a report that later leaders may have truncated', () => {
    const { scene, restart, afterWait } = history();
    restart(2, { lastTerm: 1, end: 3, matchedTerm: 1 });
    scene.fence(1, 3);
    restart(1, FOLLOWED);
    expect(afterWait().leader).toBe(1);
  });

  it('confirms the eligible replica beside a brief leader', () => {
    const { scene, restart, afterWait } = history(ALONE);
    scene.fence(3, 1);
    restart(3, { lastTerm: 1, end: 2, matchedTerm: 3 });
    restart(2, ledBriefly(1));
    restart(1, FOLLOWED);
    expect(scene.partition('t').leader).toBe(1);
    expect(afterWait().isUncompared).toBe(false);
  });

  it('stores the matched term', () => {
    const { scene, restart } = history();
    restart(2, { ...ledBriefly(1), isShortened: true });
    const expected = { ...ledBriefly(1), isShortened: true };
    const { lossy } = decodeImage(encodeImage(scene.image)).image.topicsByName.get('t').partitions[0];
    expect(lossy).toEqual([{ node: 2, failed: false, ...expected }]);
  });
});

describe('a disk that was rolled back to its time as a brief leader', () => {
  it.each([1, 9])('loses with %i records to the other eligible replica', (end) => {
    const { scene, restart, afterWait } = history();
    scene.fence(1, 3);
    restart(3, ledBriefly(end));
    restart(1, FOLLOWED);
    expect(afterWait()).toEqual({ leader: 1, isUncompared: false });
  });

  it.each([1, 9])('loses with %i records to a replica that is not eligible', (end) => {
    const { scene, restart, afterWait } = history(ALONE);
    scene.fence(1, 3);
    restart(1, FOLLOWED);
    restart(2, { lastTerm: 1, end: 1, matchedTerm: 1 });
    restart(3, ledBriefly(end));
    expect(afterWait()).toEqual({ leader: 1, isUncompared: false });
  });
});

it('a brief leader does not win beside a ranked eligible log that has gone again', () => {
  const { scene, restart, afterWait } = history({ flush: 'os' });
  scene.fence(1, 3);
  restart(1, { ...FOLLOWED, end: 5, lossy: true });
  scene.fence(1);
  restart(3, { ...FOLLOWED, end: 4, isShortened: true, lossy: true });
  restart(2, ledBriefly(9));
  expect(afterWait().leader).toBe(3);
});

it('a log that has lost records does not win by its matched term', () => {
  const { scene, restart, afterWait } = history();
  scene.fence(1, 3);
  restart(3, LED);
  restart(2, { lastTerm: 1, end: 1, matchedTerm: 4, isShortened: true, lossy: true });
  expect(afterWait().leader).toBe(3);
});
