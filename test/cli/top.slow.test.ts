/** The arithmetic and the layout of `top`. */
import { expect, it } from 'vitest';
import { topReport } from '../../src/cli/commands/top-report.ts';
import { topText } from '../../src/cli/commands/top-text.ts';
import { cannedStatus } from '../protocols/http/canned-view.ts';

const traffic = (count) => ({ producedRecords: count, producedBytes: 100 * count, fetchedBytes: 0 });
const topic = (name, count, more = {}) => ({
  ...{ topic: name, topicId: name, displayName: name, vhost: '/', partitions: 1, leaders: { 1: 1 } },
  ...{ traffic: traffic(count), replicaLag: 0, consumerLag: null, ...more },
});

function report(before, after, selection = {}) {
  const view = {
    node: 1,
    incarnation: 'a',
    cpuSeconds: 0,
    followerLag: {},
    otherTraffic: traffic(0),
    topics: [],
    queues: [],
  };
  const sample = (sampledAt, more) => ({ status: cannedStatus, views: [{ ...view, sampledAt, ...more }] });
  return topReport(sample(0, before), sample(2000, after), { sort: 'rate', ...selection }, 0);
}

it.each([
  ['steady', { topics: [topic('t', 120)] }, 10],
  ['recreated', { topics: [topic('t', 20, { topicId: 'new' })] }, 10],
  ['on a restarted node', { topics: [topic('t', 120)], incarnation: 'b' }, null],
  ['with a silent leader', { topics: [topic('t', 120, { leaders: { 1: 1, 2: 1 } })] }, null],
  ['without its own counters', { topics: [topic('t', 0, { traffic: null })] }, null],
])('the rate of a topic: %s', (_case, after, recordsIn) => {
  expect(report({ topics: [topic('t', 100)] }, after).topics).toMatchObject([{ recordsIn }]);
});

it('totals that arrive with a queue partition are no traffic, and partial counts are not shown', () => {
  const topics = [topic('q', 0, { isQueue: true, partitions: 2 })];
  const led = (partitions, published) => ({
    topics,
    queues: [{ topicId: 'q', group: '', partitions, published, ready: 3 }],
  });
  expect(report(led([0], 5), led([0, 1], 9000)).queues).toMatchObject([{ messagesIn: null, ready: 3 }]);
  expect(report(led([0], 5), led([0], 5)).queues).toMatchObject([{ ready: null }]);
});

it('sorts before it limits', () => {
  const topics = [topic('a', 0), topic('b', 9), topic('c', 1, { consumerLag: 5 })];
  const first = (sort) => report({}, { topics }, { sort, limit: 1 }).topics.map((row) => row.topic);
  expect(['name', 'rate', 'lag'].flatMap(first)).toEqual(['a', 'b', 'c']);
});

it("shows the waits and the busiest clients, and none in a node's first seconds", () => {
  const client = (clientName, loopPercent, waitPercent) => ({
    ...{ protocol: 'kafka', user: 'eve\u001b', address: '10.0.0.1:5', connections: 2 },
    ...{ clientName, loopPercent, waitPercent },
  });
  const clients = [client('bulk', 60, 10), client('', 20, 70)];
  const view = { load: { schedulerWaitMs: 120, coreWaitPercent: null, clients } };
  expect(report({}, view).nodes[0]).toMatchObject({ schedulerWaitMs: 120, coreWaitPercent: null });
  expect(topText(report({}, view))).toMatch(/\nbulk +1 +60 +10 +2 +kafka +eve\S+\n10\.0\.0\.1:5 +1 +20 /);
  expect(topText(report({}, view))).not.toContain('\u001b');
  expect(report({}, view, { sort: 'lag', limit: 1 })).toMatchObject({ clients: [clients[1]], omitted: { clients: 1 } });
  expect(report({}, { load: null }).nodes[0]).toMatchObject({ schedulerWaitMs: null, coreWaitPercent: null });
  expect(report({}, { load: null }).clients).toEqual([]);
});

it('fits 10,000 hostile names on any screen', () => {
  const topics = Array.from({ length: 10_000 }, (_, at) =>
    topic(`\u001b[2J\n\u202e${'x'.repeat(200)}${at}`, at, { isQueue: at % 2 === 0 }),
  );
  const large = report({}, { topics });
  for (const screen of [
    { columns: 80, rows: 24 },
    { columns: 40, rows: 16 },
    { columns: 5, rows: 2 },
  ]) {
    const lines = topText(large, screen).split('\n');
    expect(lines.length).toBeLessThan(screen.rows);
    expect(lines.filter((line) => line.length > screen.columns || /[^ -~]/.test(line))).toEqual([]);
  }
  expect(topText(large, { columns: 80, rows: 24 })).toMatch(
    /x9999 [^]*and 499\d more\n\nQUEUE[^]*more\n\(--wide shows /,
  );
});
