/** Units, JSON records, escaping, and the checker behind `flotilla verify`. */
import { expect, it } from 'vitest';
import { parseRecordJson } from '../../src/cli/commands/record-json.ts';
import { VerifyLedger } from '../../src/cli/commands/verify-ledger.ts';
import { duration } from '../../src/cli/option-values.ts';
import { table } from '../../src/cli/output.ts';
import { configValues } from '../../src/cli/units.ts';
import { parseSetting } from '../../src/config/setting.ts';
import { queueNames } from '../../src/operations/index.ts';

it('converts units and rejects ambiguous ones', () => {
  const converted = configValues(
    ['a.ms=7d', 'b.ms=1h30m', 'c.ms=-1', 'a.bytes=1.5 GiB', 'b.bytes=2kb', 'name=7d'],
    '-c',
  );
  expect(Object.values(converted)).toEqual(['604800000', '5400000', '-1', '1610612736', '2000', '7d']);
  for (const text of ['a.ms=1M', 'a.ms=1GB', 'a.bytes=7d', 'a.bytes=1,5GB', 'a.bytes=99999TB'])
    expect(() => configValues([text], '-c'), text).toThrow('is not a valid');
});

it('reads durations with units and fractions, and a bare number in the unit of its option', () => {
  const [ms, seconds] = [duration('--timeout', 'ms', 1, 60_000), duration('--wait', 's', 0, 3600)];
  expect(['250', '1234.5', '5s', '0.30000000000000004s'].map(ms)).toEqual([250, 1235, 5000, 300]);
  expect(['2', '1.1', '500ms', '1.5m'].map(seconds)).toEqual([2, 1.1, 0.5, 90]);
  for (const text of ['', '0', '-1', '2m', '1e3', '1M', '1.', 'soon'])
    expect(() => ms(text), text).toThrow('--timeout');
  const setting = (text) => parseSetting({ kind: 'whole', least: -1, most: 5000, unit: 'ms' }, text).value;
  expect(['-1', '100', '1.5s', '6s', 'x'].map(setting)).toEqual([-1, 100, 1500, undefined, undefined]);
});

it.each([
  ['jobs--eu', 'jobs--eu', '/'],
  ['__delayed', '__delayed', '/'],
  ['q--mail-3afailed.dlq', 'mail:failed.dlq', '/'],
  ['q---2fa---25b', '%b', '/a'],
  ['q--jobs', 'q--jobs', '/'],
  ['q---2f--jobs', 'q---2f--jobs', '/'],
  ['q--a-ff', 'q--a-ff', '/'],
  ['q--', 'q--', '/'],
])('shows the topic %s as %s in %s', (topic, displayName, vhost) => {
  expect(queueNames(topic)).toEqual({ displayName, vhost });
});

it.each([
  '{',
  '[]',
  '{"key":"k"}',
  '{"value":1}',
  '{"value":{"a":1}}',
  '{"value":"v","kye":"k"}',
  '{"value":{"base64":"a*b="}}',
  '{"value":"\\ud800"}',
  '{"value":"v","partition":-1}',
  '{"value":"v","headers":{}}',
])('rejects the record %s', (line) => {
  expect(() => parseRecordJson(Buffer.from(line))).toThrow(expect.objectContaining({ exitCode: 65 }));
});

it('escapes control characters in tables', () => {
  expect(table(['name'], [['ä\u001B[31m\n\u009B\u202E']])).toBe('NAME\nä\\x1b[31m\\x0a\\x9b\\u202e');
});

it('finds missing, repeated, reordered and changed records', () => {
  const ledger = new VerifyLedger('run', 9, 10);
  for (let number = 0; number < 8; number += 1) ledger.onAcknowledged(number);
  for (const number of [0, 0, 4, 3, 5]) ledger.onRead(0, ledger.record(number));
  ledger.onRead(0, { ...ledger.record(6), value: Buffer.from('changed') });
  ledger.onRead(0, { key: Buffer.from('other:7'), value: null });
  expect(ledger.report()).toEqual({
    acknowledged: 8,
    read: 6,
    missing: 3,
    gaps: [
      [1, 2],
      [7, 7],
    ],
    duplicates: 1,
    reordered: 1,
    corrupt: 1,
  });
});
