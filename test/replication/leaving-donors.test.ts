/** A move waits for a leaving replica that has any part of a hole. */
import { expect, it } from 'vitest';
import { hasPartOf } from '../../src/replication/repair/index.ts';

it.each([
  ['0-20', '0-7', true],
  ['0-20', '0-7 8-13', true],
  ['0-6', '0-1', true],
  ['0-20', '0-7 7-13', false],
  ['0-7', '4-7', false],
  ['13-20', '15-16', false],
])('a log of %s with the holes %s has a part of 5-13: %s', (log, holes, expected) => {
  const range = (text) => ({ base: Number(text.split('-')[0]), end: Number(text.split('-')[1]) });
  const replica = { extent: range(log), remaining: { holes: holes.split(' ').map(range) } };
  expect(hasPartOf(replica, range('5-13'))).toBe(expected);
});
