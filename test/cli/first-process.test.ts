/** How process 1 learns of a signal that came before its JavaScript. `deploy:check` runs real ones. */
import { expect, it } from 'vitest';
import { droppedSignal } from '../../src/cli/first-process.ts';

it.each([
  ['SigCgt:\t0000000100004602', null],
  ['SigCgt:\t0000000100000602', 'SIGTERM'],
  ['SigCgt:\t0000000100004600', 'SIGINT'],
  ['SigCgt:\t0000000000000000', null],
  ['', null],
])('reads %j as %s', (line, signal) => {
  expect(droppedSignal(`SigIgn:\t0000000001001000\n${line}\n`)).toBe(signal);
});
