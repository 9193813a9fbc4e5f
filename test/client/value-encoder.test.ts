/** A value arrives whole, or its sender is told. */
/* oxlint-disable no-restricted-globals -- the dates are fixed values and read no clock */
import { expect, it } from 'vitest';
import { ValueEncoder } from '../../src/client/api/value-encoder.ts';
import { decodeReport } from '../../src/message/index.ts';

function encoder() {
  const [warnings, clock] = [[], { time: 0, now: () => clock.time }];
  return { warnings, clock, values: new ValueEncoder(clock, (text) => warnings.push(text)) };
}

it.each([
  ['.items[].tags (Set)', { items: [{ tags: new Set([1]) }] }],
  ['.user (Promise)', { user: Promise.resolve() }],
  ['.data (ArrayBuffer)', { data: new ArrayBuffer(1) }],
  ['.at (invalid Date)', { at: new Date('never') }],
  ['. [2J (NaN)', { '\u001b[2J': Number.NaN }],
  [' (Error)', Object.assign(new Error('lost'), { code: 1 })],
])('stores the rest and warns of value%s', (place, value) => {
  const { values, warnings } = encoder();
  expect(String(values.message('q', value))).toBe(JSON.stringify(value));
  expect(decodeReport(values.returned('q', value)).kind).toBe('json');
  expect(warnings).toEqual(['value', 'result'].map((field) => expect.stringContaining(field + place)));
});

it('is silent about values that keep their content', () => {
  const { values, warnings } = encoder();
  const parts = [{}, null, new Map(), new Date(0), Buffer.of(1), Uint8Array.of(1), new URL('a:b'), { a: undefined }];
  for (const value of [parts, 'gr\u00fc\u00df \u{1f600}', ...parts]) values.message('q', value);
  expect(warnings).toEqual([]);
  values.message('q', '\ud800');
  expect(warnings).toEqual([expect.stringContaining('lone surrogate')]);
});

it.each([new Map([[1, 2]]), 'x'.repeat(70_000), 1n])('drops a result, and warns once a minute (%#)', (value) => {
  const { values, warnings, clock } = encoder();
  for (clock.time of [0, 59_000, 60_000]) expect(decodeReport(values.returned('q', value)).kind).toBe('dropped');
  expect(warnings).toEqual(Array(2).fill(expect.stringContaining('q: the result of a job was dropped')));
});
