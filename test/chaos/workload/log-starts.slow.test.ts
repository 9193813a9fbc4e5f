/** Records below the start of a log are owed by nobody: so it must be known why they went. */
import { describe, expect, test } from 'vitest';
import { LogStarts } from '../../../chaos/workload/log-starts.ts';

describe('where a log may begin', () => {
  test('at 0, or where somebody has asked it to, and no record later', () => {
    const starts = new LogStarts();
    starts.add('t', null);
    expect(starts.invalid('t', 0, 0, 0)).toBeNull();
    expect(starts.invalid('t', 0, 1, 0)).toMatch('deletion was requested only');
    starts.ask('t', 0, 17);
    starts.ask('t', 0, 5);
    expect(starts.invalid('t', 0, 17, 0)).toBeNull();
    expect(starts.invalid('t', 0, 18, null)).toMatch('t/0 starts at 18');
    expect(starts.invalid('t', 1, 1, null)).toMatch('below 0');
    expect([starts.highest('t', 0), starts.highest('t', 1)]).toEqual([17, 0]);
  });

  test('by retention, as long as enough is left', () => {
    const starts = new LogStarts();
    starts.add('r', 1000);
    expect(starts.invalid('r', 0, 40, 1000)).toBeNull();
    expect(starts.invalid('r', 0, 40, 999)).toMatch('999 bytes left');
    expect(starts.highest('r', 0)).toBe(Number.POSITIVE_INFINITY);
  });

  test('anywhere in topics of which nobody has said anything', () => {
    expect(new LogStarts().invalid('c1#id', 0, 40, 0)).toBeNull();
  });
});
