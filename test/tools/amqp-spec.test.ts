/** The AMQP codec's tables and licence text are generated from the specification. */
import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';

it('the tables are those of the specification', () => {
  expect(execFileSync(process.execPath, ['scripts/amqp-spec.mjs', '--check'], { encoding: 'utf8' })).toBe('');
});
