/** The growing factor that gives a heap its room, for heaps of all sizes, during streams and after them. */
import { expect, it } from 'vitest';
import { heapGrowingPercent, keepHeapRoom } from '../../../src/platform/runtime/index.ts';
import { TestClock } from '../../coordinators/groups/test-clock.ts';

const MIB = 1 << 20;

it.each([
  { live: 10, room: 128 },
  { live: 60, room: 128 },
  { live: 127, room: 128 },
  { live: 200, room: 128 },
])('a live heap of $live MiB may grow by about $room MiB', ({ live, room }) => {
  const grown = (live * heapGrowingPercent(live * MIB)) / 100;
  expect(grown).toBeGreaterThan(room - 2);
  expect(grown).toBeLessThan(room + 2);
});

it('a heap that has just started does not get a factor without bound', () => {
  expect(heapGrowingPercent(0)).toBe(heapGrowingPercent(8 * MIB));
});

it('a heap much larger than the room may grow by half', () => {
  expect(heapGrowingPercent(1024 * MIB)).toBe(50);
});

/** What happens 20 s after the start to a node without traffic. */
const IDLE = ['shrink', 'release'];

/** What is done to a heap of `usedMib` while 4 MiB arrive after each of the pauses, and in the minute after. */
async function heapEvents(
  usedMib: number,
  pausesMs: readonly number[],
  roomMib = 128,
  residentMib = 100,
  utilizations: number[] = [],
): Promise<readonly (number | string)[]> {
  const clock = Object.assign(new TestClock(), { utilization: () => utilizations.shift() ?? 0 });
  const events: (number | string)[] = [];
  const waiting: (() => void)[] = [];
  keepHeapRoom(
    { heapRoom: roomMib * MIB, total: 8 * roomMib * MIB },
    { afterReceiving: (_bytes, arrived) => waiting.push(arrived) },
    clock,
    {
      usedBytes: () => usedMib * MIB,
      committedBytes: () => usedMib * MIB,
      residentBytes: () => residentMib * MIB,
      setGrowingPercent: (percent) => events.push(percent),
      limitYoung: (bytes) => events.push(`young ${bytes / MIB}`),
      release: () => events.push('release'),
      collect: () => events.push('collect'),
      shrink: () => events.push('shrink'),
    },
  );
  for (const pause of pausesMs) {
    await clock.advance(pause);
    for (const arrived of waiting.splice(0)) arrived();
  }
  await clock.advance(60_000);
  return events;
}

it('gives a stream its room, and takes it back once when the stream has ended', async () => {
  const stream = [30_000, ...Array.from({ length: 20 }, () => 500)];
  expect(await heapEvents(16, stream)).toEqual([300, ...IDLE, 800, 300, 'collect', 'release']);
});

it('returns free pages during a stream while the process is close to its budget', async () => {
  const stream = [30_000, ...Array.from({ length: 20 }, () => 500)];
  const releases = async (residentMib) =>
    (await heapEvents(16, stream, 128, residentMib)).filter((event) => event === 'release').length;
  expect([await releases(700), await releases(800)]).toEqual([2, 9]);
});

it('gives light traffic no more room', async () => {
  expect(await heapEvents(16, [3000, 3000, 3000])).toEqual([300, ...IDLE]);
});

it('gives a busy event loop the room of a stream, but not one that is busy for a moment', async () => {
  expect(await heapEvents(16, [], 128, 100, [0, 0.6, 0.6, 0.2, 0.6, 0.6])).toEqual([
    300,
    800,
    300,
    'collect',
    'release',
    ...IDLE,
  ]);
  expect(await heapEvents(16, [], 128, 100, [0, 1, 0.2, 1, 0.2])).toEqual([300, ...IDLE]);
});

it('starts no collection of a large heap after a stream', async () => {
  expect(await heapEvents(128, [10, 10])).toEqual([50, 100, 50, 'release']);
});

it('limits the young generation only when there is little room', async () => {
  expect(await heapEvents(16, [], 32)).toContain('young 8');
  expect(await heapEvents(16, [], 64)).toEqual([300, ...IDLE]);
});
