/** How the verifications of moves share the nodes. What they verify is tested on whole clusters. */
import { expect, it } from 'vitest';
import { MoveVerifications } from '../../../src/cluster/controller/reassignment/move-verifications.ts';
import { sleep } from '../../../src/platform/ports/index.ts';
import { ManualClock } from './manual-clock.ts';

const MIB = 2 ** 20;
const LOG_BYTES = 4 * MIB;
const STEP_MS = 10;

/** Each offset of a log is one byte. */
function scene({
  endAt = (_ms) => LOG_BYTES,
  stepMs = (_base) => STEP_MS,
  isRepairWaiting = () => false,
  isCommitted = () => true,
} = {}) {
  const clock = new ManualClock();
  const [start, steps] = [clock.now(), []];
  const found = { found: [], foundCount: 0, bytes: 0 };
  const respond = async (node, { name }, request) => {
    if (name === 'verify.finish') return { ...found, holes: [], unasked: [], error: null };
    const end = endAt(clock.now() - start);
    if (name === 'verify.extent')
      return { base: 0, end, highWatermark: end, compactedEnd: 0, holes: [], foundCount: 0 };
    const bytes = Math.min(request.bytesMax, request.end - request.base);
    steps.push({ node, group: request.group, at: clock.now() - start, bytes, end: request.base + bytes });
    await sleep(clock, stepMs(request.base));
    return { ...found, end: request.base + bytes, digest: null, bytes };
  };
  const rpc = { call: async (...call) => ({ kind: 'ok', value: await respond(...call) }) };
  const moves = new MoveVerifications(
    { rpc, clock, sink: { log: () => undefined } },
    600_000,
    isRepairWaiting,
    isCommitted,
  );
  const brokers = new Map([1, 2, 3, 4, 5, 6, 7, 8].map((node) => [node, { fenced: false, incarnation: 'a' }]));
  const image = { brokers, topicsById: new Map(), brokerConfigs: new Map(), clusterConfigs: new Map() };
  const isVerified = (index, goal, [from, to], isr = [from, to]) => {
    const partition = { topicId: 't', index, isr, reassignment: { original: [from], target: [to], goal } };
    return moves.isVerified(image, { partition, staying: [to], leaving: [from] });
  };
  return { steps, isVerified, run: (ms) => clock.advance(ms) };
}

it('reads for balance in small steps, a quarter of the time, and for one move on each node', async () => {
  const { steps, isVerified, run } = scene();
  const moves = [
    [1, 2],
    [2, 3],
    [4, 5],
  ];
  const verified = () => moves.map((nodes, index) => isVerified(index, 'balance', nodes));
  verified();
  await run(330);
  expect(verified()).toEqual([true, false, true]);
  await run(330);
  expect(verified()).toEqual([true, true, true]);
  const onShared = steps.filter(({ node }) => node === 2);
  expect(onShared.map(({ bytes }) => bytes)).toEqual(Array(16).fill(MIB / 2));
  expect(onShared.slice(1).every(({ at }, index) => at - onShared[index].at >= 4 * STEP_MS)).toBe(true);
});

it('reads nothing for a move until its target is committed', async () => {
  let hasQuorum = false;
  const { steps, isVerified, run } = scene({ isCommitted: () => hasQuorum });
  isVerified(0, 'copies', [1, 2]);
  await run(1000);
  expect([isVerified(0, 'copies', [1, 2]), steps]).toEqual([false, []]);
  hasQuorum = true;
  isVerified(0, 'copies', [1, 2]);
  await run(2 * STEP_MS);
  expect(isVerified(0, 'copies', [1, 2])).toBe(true);
});

it('verifies a repair at once beside moves for balance', async () => {
  const { isVerified, run } = scene();
  for (const from of [1, 3, 5, 7]) isVerified(from, 'balance', [from, from + 1]);
  isVerified(0, 'copies', [1, 2]);
  await run(2 * STEP_MS);
  expect(isVerified(0, 'copies', [1, 2])).toBe(true);
});

it('verifies four repairs at a time, and their queue holds up no move for balance on other nodes', async () => {
  const { steps, isVerified, run } = scene({ stepMs: () => 100 });
  const started = () => new Set(steps.map(({ group }) => group)).size;
  for (let index = 0; index < 100; index += 1) isVerified(index, 'copies', [1, 2]);
  await run(1);
  expect(started()).toBe(4);
  for (let index = 100; index < 200; index += 1) isVerified(index, 'copies', [1, 2]);
  for (const index of [200, 201]) isVerified(index, 'balance', [3, 4]);
  await run(3500);
  expect(steps.some(({ group }) => group === 't:201')).toBe(true);
  expect(started()).toBeLessThan(200);
});

it('starts a queued move for balance at once when it restores redundancy', async () => {
  const { isVerified, run } = scene();
  for (const index of [0, 1]) isVerified(index, 'balance', [1, 2]);
  isVerified(1, 'balance', [1, 2], [2]);
  await run(2 * STEP_MS);
  expect(isVerified(1, 'balance', [1, 2], [2])).toBe(true);
});

it('stops pacing a move for balance once it restores redundancy', async () => {
  const { isVerified, run } = scene();
  isVerified(0, 'balance', [1, 2]);
  await run(STEP_MS);
  isVerified(0, 'balance', [1, 2], [2]);
  await run(5 * STEP_MS);
  expect(isVerified(0, 'balance', [1, 2], [2])).toBe(true);
});

it('stops pacing while a repair waits for a move to complete', async () => {
  let isWaiting = false;
  const { isVerified, run } = scene({ isRepairWaiting: () => isWaiting });
  isVerified(0, 'balance', [1, 2]);
  await run(STEP_MS);
  isWaiting = true;
  isVerified(0, 'balance', [1, 2]);
  await run(5 * STEP_MS);
  expect(isVerified(0, 'balance', [1, 2])).toBe(true);
});

it('does not pause for minutes after a step that hung', async () => {
  const { isVerified, run } = scene({ stepMs: (base) => (base === 0 ? 50_000 : STEP_MS) });
  isVerified(0, 'balance', [1, 2]);
  await run(52_000);
  expect(isVerified(0, 'balance', [1, 2])).toBe(true);
});

it('reads what was appended during the pauses', async () => {
  const endAt = (ms) => LOG_BYTES + 1000 * ms;
  const { steps, isVerified, run } = scene({ endAt });
  isVerified(0, 'balance', [1, 2]);
  await run(1000);
  expect(isVerified(0, 'balance', [1, 2])).toBe(true);
  expect(steps.at(-1).end).toBe(endAt(steps.at(-1).at));
});
