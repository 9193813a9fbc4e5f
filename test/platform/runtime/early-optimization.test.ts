/** A node sets only flags that its V8 has, and only while it handles small messages. */
import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { followTraffic, optimizationFlags } from '../../../src/platform/runtime/early-optimization.ts';
import { TestClock } from '../../coordinators/groups/test-clock.ts';

const nameOf = (flag: string): string | undefined => flag.replace('--no-', '--').split('=')[0];

it('sets only flags that the running V8 lists, and restores its defaults', () => {
  const listed = execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' }).match(/(?<=default: )--\S+/g);
  const { eager, defaults } = optimizationFlags(process.versions.node);
  expect(listed).toEqual(expect.arrayContaining(['--no-max-lazy', ...defaults]));
  expect(eager.map(nameOf)).toEqual(defaults.map(nameOf));
});

it.each([
  ['26.10.0', 2],
  ['99.0.0', 0],
])('has for Node %s so many flags: %i', (version, count) => {
  expect(optimizationFlags(version).eager).toHaveLength(count);
});

it('is eager under small messages, and not while idle or under a stream', async () => {
  const clock = new TestClock();
  const changes: boolean[] = [];
  let expected = { bytes: 0, arrived: (): void => undefined };
  followTraffic({ afterReceiving: (bytes, arrived) => (expected = { bytes, arrived }) }, clock, (isEager) =>
    changes.push(isEager),
  );
  const changesAt = async (bytesPerSecond: number): Promise<boolean[]> => {
    for (let round = 0; round < 3; round += 1) {
      await clock.advance((1000 * expected.bytes) / bytesPerSecond);
      expected.arrived();
    }
    return changes.splice(0);
  };
  expect(await changesAt(1000)).toEqual([]);
  expect(await changesAt(2e6)).toEqual([true]);
  expect(await changesAt(1e8)).toEqual([false]);
  expect(await changesAt(2e6)).toEqual([true]);
});
