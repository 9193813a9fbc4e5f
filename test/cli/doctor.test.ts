/** `doctor` names the cause behind its findings. */
import { expect, it } from 'vitest';
import { diagnose, withoutMajority } from '../../src/cli/commands/doctor-causes.ts';
import { doctorText } from '../../src/cli/commands/doctor-text.ts';
import { checkHealth } from '../../src/operations/index.ts';
import { cannedStatus } from '../protocols/http/canned-view.ts';

const error = (check, node, message = 'failed') => ({
  check,
  node,
  message,
  severity: 'error',
  fix: 'set advertised.host',
});
const findings = [
  error('addresses', 2),
  { ...error('peers', 1, 'no connection to node 2 at b:1'), peer: 2 },
  error('fsync', 1),
];

function causeOf({ missing = [2], unreachable = [2], local = null }) {
  const brokers = cannedStatus.brokers.map((broker) => ({ ...broker, fenced: false }));
  const status = { node: 1, brokers, voterContact: { missing } };
  const { causes, consequences } = diagnose({ status, unreachable, local }, findings);
  return [causes.map(({ message, fix }) => `${message}; ${fix}`).join(), consequences.map(({ check }) => check)];
}

it.each([
  [{ local: new Map([[2, null]]) }, /^node 2 is not running; run `flotilla node start 2`$/, ['addresses', 'peers']],
  [{ local: new Map([[2, 77]]) }, /not responding \(pid 77\)/, ['addresses', 'peers']],
  [{}, /node 2 is down: no response at 127.0.0.1:9645/, ['addresses', 'peers']],
  [{ unreachable: [] }, /node 2 is running, but out of contact/, ['peers']],
  [{ missing: [] }, /^$/, []],
])('tells stopped, frozen, cut-off and misconfigured nodes apart (%#)', (seen, cause, consequences) => {
  expect(causeOf(seen)).toEqual([expect.stringMatching(cause), consequences]);
});

it("takes a finding's peer from its field, not from its text", () => {
  const status = { node: 1, brokers: cannedStatus.brokers, voterContact: { missing: [2] } };
  const reworded = { ...error('peers', 1, 'link down'), peer: 2 };
  const other = { ...error('peers', 1, 'no route to node 2 or beyond'), peer: 3 };
  const { consequences } = diagnose({ status, unreachable: [], local: null }, [reworded, other]);
  expect(consequences).toEqual([reworded]);
});

it('leads with the cause, and lists passed checks only where there is room', () => {
  const report = {
    causes: [{ ...error('nodes', 2, 'node 2 is not running'), fix: 'start it' }],
    consequences: findings.slice(0, 2),
    findings: [
      ...findings.slice(0, 2),
      { check: 'clock-skew', node: null, message: 'fine', severity: 'ok', fix: null },
    ],
  };
  for (const width of [80, Infinity]) {
    const text = doctorText(report, width);
    expect(text).toMatch(/^RESULT.*\n.*node 2 is not running\n +fix: start it\n/);
    expect(text).not.toContain('advertised.host');
    expect(text.includes('clock-skew')).toBe(width === Infinity);
    expect(text).toContain('2 errors');
  }
  expect(doctorText(report, null)).toMatch(/^RESULT.*\nerror +addresses.*\n +fix: set advertised.host\n[^]*2 errors/);
  expect(doctorText(report, null)).not.toContain('not running');
});

it.each([
  [null, 'flotilla cluster rescue'],
  [1, 'flotilla node decommission 2'],
])('names the way out for a node that is down, and not its address (controller %s)', (controller, wayOut) => {
  const status = { node: 1, controller, brokers: cannedStatus.brokers, voterContact: { missing: [2] } };
  const diagnosis = diagnose({ status, unreachable: [2], local: null }, findings);
  const fix = expect.stringContaining(wayOut);
  expect(diagnosis.findings.map((each) => each.fix)).toEqual([fix, findings[1].fix, findings[2].fix]);
  expect(checkHealth({ verdict: 'unavailable', reasons: [], controller, brokers: [{ fenced: true }] }).fix).toContain(
    wayOut.replace(' 2', ''),
  );
});

it('names a missing volume, and no missing node, while all nodes run', () => {
  const { fix } = checkHealth({ verdict: 'unavailable', reasons: [], controller: 1, brokers: [{ fenced: false }] });
  expect(fix).toContain('its volume');
  expect(fix).not.toMatch(/missing nodes|decommission/);
});

it('names the rescue for missing voters also when no status can be read', () => {
  const found = [error('addresses', 1), error('addresses', 2), error('health', null)];
  const rescue = expect.stringMatching(/^start or reconnect nodes 2 and 3; .*flotilla cluster rescue/);
  expect(withoutMajority([2, 3], found).map(({ fix }) => fix)).toEqual(['set advertised.host', rescue, rescue]);
  expect(withoutMajority([], found)).toEqual(found);
});
