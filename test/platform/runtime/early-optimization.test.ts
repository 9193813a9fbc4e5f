/** A node sets only flags that its V8 has. */
import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { optimizationFlags } from '../../../src/platform/runtime/early-optimization.ts';

it('sets only flags that the running V8 lists', () => {
  const known = execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' }).match(/(?<=^ {2})--[\w-]+/gm);
  const names = Object.values(optimizationFlags(process.versions.node)).flatMap((flags) =>
    flags.map((flag) => flag.split('=')[0]),
  );
  expect(known).toEqual(expect.arrayContaining(['--max-lazy', ...names]));
});

it.each([
  ['20.19.0', 1],
  ['26.10.0', 3],
  ['99.0.0', 0],
])('has for Node %s so many flags: %i', (version, count) => {
  expect(optimizationFlags(version).fromTraffic).toHaveLength(count);
});
