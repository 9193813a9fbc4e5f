/** A node keeps its compiled code through a pause, and shrinks its heap when it is idle for minutes or near its budget. */
import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { HeapShrinking, KEEP_CODE_FLAGS } from '../../../src/platform/runtime/heap-shrinking.ts';
import { TestClock } from '../../coordinators/groups/test-clock.ts';

interface Scene {
  readonly hasTraffic?: (second: number) => boolean;
  /** What the heap gains in a second. Shrinking takes it back to 20 MiB. */
  readonly growthMib?: number;
  readonly isCrowded?: boolean;
}

/** The seconds of the first ten minutes at which the heap is shrunk. */
async function shrunkAt({ hasTraffic = () => false, growthMib = 0, isCrowded = false }: Scene): Promise<number[]> {
  const clock = new TestClock();
  const waiting: (() => void)[] = [];
  const shrinking = new HeapShrinking({ afterReceiving: (_bytes, arrived) => waiting.push(arrived) }, clock);
  const seconds: number[] = [];
  for (let second = 1, heapMib = 20; second <= 600; second += 1, heapMib += growthMib) {
    await clock.advance(1000);
    if (hasTraffic(second)) for (let burst = 0; burst < 2; burst += 1) waiting.shift()?.();
    if (!shrinking.isDue(heapMib * 2 ** 20, isCrowded)) continue;
    seconds.push(second);
    heapMib = 20;
  }
  return seconds;
}

it('shrinks once after the start, and once three minutes after traffic', async () => {
  expect(await shrunkAt({})).toEqual([20]);
  expect(await shrunkAt({ hasTraffic: (second) => second > 40 && second <= 100 })).toEqual([20, 280]);
});

it('does not shrink between bursts', async () => {
  expect(await shrunkAt({ hasTraffic: (second) => second % 150 < 5, growthMib: 1 })).toEqual([]);
});

it('shrinks an idle heap again when it has grown', async () => {
  expect(await shrunkAt({ growthMib: 1 / 16 })).toEqual([20, 277, 534]);
});

it('shrinks a growing heap near the budget despite traffic, at most once a minute', async () => {
  const scene = { hasTraffic: () => true, isCrowded: true };
  expect((await shrunkAt({ ...scene, growthMib: 1 })).slice(0, 3)).toEqual([1, 61, 121]);
  expect(await shrunkAt(scene)).toEqual([1]);
});

it('sets only flags that the running V8 lists', () => {
  const listed = execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' }).match(/^ {2}--\S+/gm);
  expect(listed).toEqual(expect.arrayContaining(KEEP_CODE_FLAGS.map((flag) => `  ${flag.split('=')[0]}`)));
});

it('keeps compiled code through ordinary collections, until the heap is shrunk', () => {
  const script = `
    import { setFlagsFromString } from 'node:v8';
    import { KEEP_CODE_FLAGS, startShrinkingCollection } from './src/platform/runtime/heap-shrinking.ts';
    import { startCollection, watchHeap } from './src/platform/runtime/heap-watch.ts';
    for (const flag of KEEP_CODE_FLAGS) setFlagsFromString(flag);
    // V8 keeps a hidden class only if it finds the constructor before the collection's final pause.
    globalThis.Point = class { x = 1; y = 2; };
    const sum = (point) => point.x + point.y;
    %PrepareFunctionForOptimization(sum);
    (() => {
      for (let call = 0; call < 50; call += 1) sum(new Point());
      %OptimizeFunctionOnNextCall(sum);
      sum(new Point());
    })();
    let collected;
    const watch = watchHeap(() => setImmediate(collected));
    const alive = setInterval(() => {}, 1000);
    for (const start of [...Array(4).fill(startCollection), startShrinkingCollection]) {
      await new Promise((resolve) => { collected = resolve; start(); });
      console.log(%ActiveTierIsTurbofan(sum));
    }
    clearInterval(alive, watch.stop());`;
  const flags = ['--allow-natives-syntax', '--no-concurrent-array-buffer-sweeping', '--input-type=module'];
  const output = execFileSync(process.execPath, [...flags, '-e', script], { encoding: 'utf8', timeout: 20_000 });
  expect(output.match(/true|false/g)).toEqual(['true', 'true', 'true', 'true', 'false']);
});
