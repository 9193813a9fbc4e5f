/** Delivery headers: what is accepted, what is refused and how, and the attributes that result. */
import { describe, expect, test } from 'vitest';
import {
  deadLetterHeaders,
  invalidHeaders,
  optionHeaders,
  readDeadLetter,
  textHeader,
} from '../../src/message/index.ts';
import { orderKeyOf, PLAIN_ATTRIBUTES, readAttributes } from '../../src/queue/engine/message/index.ts';

const NOW = 1_893_456_000_000; // 2030-01-01T00:00:00Z
const headers = (values: Record<string, string>) =>
  Object.entries(values).map(([key, text]) => textHeader(`flotilla-${key}`, text));

describe('attributes', () => {
  test.each([
    [{ delay: '1500' }, { dueAt: NOW + 1500 }],
    [{ delay: '1h30m' }, { dueAt: NOW + 5_400_000 }],
    [{ delay: '0' }, {}],
    [{ 'delay-level': '0' }, {}],
    [{ 'delay-level': '3' }, { dueAt: NOW + 10_000 }],
    [{ 'delay-level': '18' }, { dueAt: NOW + 7_200_000 }],
    [{ 'deliver-at': String(NOW + 7) }, { dueAt: NOW + 7 }],
    [{ 'deliver-at': '2030-01-01T02:00:00+01:00' }, { dueAt: NOW + 3_600_000 }],
    [{ 'deliver-at': '2020-01-01T00:00Z' }, {}],
    [{ 'deliver-at': '2032-02-29T23:59:59.25-00:30' }, { dueAt: 1_961_713_799_250 }],
    [{ priority: '4294967295' }, { priority: 2 ** 32 - 1 }],
    [
      { ttl: '1m', lock: '5s', tag: 'größe' },
      { expiresAt: NOW + 60_000, lockMs: 5000 },
    ],
    [{ 'only-group': 'billing' }, { onlyGroup: 'billing' }],
  ])('%j', (values, expected) => {
    expect(invalidHeaders(headers(values), NOW)).toBeNull();
    expect(readAttributes(headers(values), NOW)).toEqual({ ...PLAIN_ATTRIBUTES, ...expected });
  });

  test('a stored malformed header is ignored and the others count', () => {
    expect(readAttributes(headers({ delay: 'soon', priority: '1' }), NOW)).toEqual({
      ...PLAIN_ATTRIBUTES,
      priority: 1,
    });
  });

  test('options become headers', () => {
    const made = optionHeaders({
      deliverAt: { getTime: () => NOW + 5 },
      priority: 0,
      keys: ['a', 'b'],
      tag: undefined,
    });
    expect(made).toEqual(headers({ 'deliver-at': String(NOW + 5), priority: '0', keys: 'a b' }));
  });

  test('the ordering key is the header, else the record key, and is bounded', () => {
    const key = Buffer.from('k');
    expect(orderKeyOf({ key, headers: headers({ 'order-key': 'o' }) })).toBe('o');
    expect(orderKeyOf({ key, headers: [] })).toBe('k');
    expect(orderKeyOf({ key: null, headers: [] })).toBeNull();
    const [a, b] = ['a', 'b'].map((end) => orderKeyOf({ key: Buffer.from('x'.repeat(9999) + end), headers: [] }));
    expect(a).not.toBe(b);
    expect(a?.length).toBeLessThan(300);
  });

  test('dead-letter headers are read back', () => {
    const error = { attempt: 17, time: 5, name: 'Error', message: 'a\nb', stack: null, worker: 'w' };
    const letter = {
      origin: { topic: 't', partition: 2, offset: 9 },
      group: 'g',
      reason: 'attempts',
      attempts: 17,
      error,
      errors: [error],
    };
    expect(readDeadLetter(deadLetterHeaders(letter))).toEqual(letter);
    expect(readDeadLetter([])).toBeNull();
  });
});

test.each([
  { delay: '-1' },
  { delay: '' },
  { delay: '1M' },
  { delay: '3651d' },
  { 'delay-level': '19' },
  { 'deliver-at': String(NOW / 1000) },
  { 'deliver-at': '2030-02-30T00:00:00Z' },
  { 'deliver-at': '2030-01-01T00:00:00' },
  { 'deliver-at': '2050-01-01T00:00:00Z' },
  { delay: '1s', 'delay-level': '1' },
  { ttl: '1s', delay: '2s' },
  { ttl: '0' },
  { priority: '4294967296' },
  { priority: '1.5' },
  { tag: 'a||b' },
  { 'order-key': 'k'.repeat(257) },
  { keys: 'k '.repeat(17) },
  { dealy: '1s' },
])('refusal %# names the header', (values) => {
  expect(invalidHeaders(headers(values), NOW)).toContain(`flotilla-${Object.keys(values)[0]}`);
});
