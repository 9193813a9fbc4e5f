/** The default retention keeps unfinished messages within a tenth of the free disk space, and one that was set is obeyed. */
import { expect, it } from 'vitest';
import { AdminClient } from '../../../src/client/index.ts';
import { serveApi } from '../../rigs/http-api-rig.ts';
import { stuckMessages } from '../../../src/protocols/http/inspection/queue-checks.ts';
import { withClient } from '../../rigs/job-rig.ts';

const WEEK_MS = 7 * 86_400_000;
const HOLDING = 'keeping unfinished messages beyond the default retention';
const DISCARDED = 'retention discarded unfinished messages';

function withWeeks(options, plot) {
  return withClient(options, (rig) => {
    const { cluster, client, run } = rig;
    const log = [];
    cluster.machine(1).log.listener = (message, fields) => log.push({ message, ...fields });
    return plot({
      ...rig,
      logged: (message) => log.filter((each) => each.message === message),
      findings: () => stuckMessages(cluster.node(1).node.queueEngine).map(({ message }) => message),
      async abandoned(name, values, config = {}) {
        const topic = await run(client.fanout(name, { config }));
        const subscription = await run(topic.subscribe('billing'));
        for (const value of values) await run(topic.send(value));
        return subscription;
      },
      async passWeek() {
        for (const { clock } of [cluster.machine(1), cluster.world.machine('app')]) clock.advance(WEEK_MS + 60_000);
        await cluster.run(6000);
      },
    });
  });
}

it('keeps unfinished messages, says so, and frees the log once they are finished', () =>
  withWeeks({}, async ({ cluster, abandoned, passWeek, drain, logged, findings }) => {
    const billing = await abandoned('orders', ['a', 'b']);
    await passWeek();
    expect(logged(HOLDING)).toMatchObject([{ topic: 'orders', groups: 'billing' }]);
    const doctor = await serveApi(cluster).ok('GET /cluster/doctor');
    expect(doctor.findings.find(({ check }) => check === 'queues').message).toMatch(/orders-0: .* kept .* billing/);
    expect(await drain(billing)).toEqual(['a', 'b']);
    expect(findings()).toEqual([]);
    await passWeek();
    expect(cluster.replica(1, 'orders', 0).firstOffset).toBeGreaterThan(2);
    expect(logged(DISCARDED)).toEqual([]);
  }));

it.each([
  ['the topic', {}, { kind: 'topic', name: 'orders' }, 'retention.ms'],
  ['the cluster', {}, { kind: 'broker', node: null }, 'log.retention.ms'],
  ['a node', { settings: [`log.retention.ms=${WEEK_MS}`] }, null, null],
])('obeys the same retention if %s sets it', (_who, options, resource, key) =>
  withWeeks(options, async ({ cluster, run, abandoned, passWeek, drain, logged, findings }) => {
    const billing = await abandoned('orders', ['a', 'b']);
    const admin = new AdminClient(cluster.client('operator'));
    if (resource !== null) await run(admin.alterConfigs(resource, [{ key, value: String(WEEK_MS) }]));
    await passWeek();
    expect(await drain(billing)).toEqual([]);
    expect(logged(DISCARDED)).toMatchObject([
      { group: 'billing', messages: 2, reason: expect.stringContaining('was set') },
    ]);
    expect(findings()).toEqual([expect.stringContaining('discarded 2 unfinished messages')]);
  }),
);

it('discards the oldest segments of the largest hold when all of them take a tenth of the free space', () =>
  withWeeks({ segmentBytes: 1 << 20 }, async ({ cluster, run, abandoned, passWeek, logged }) => {
    const value = 'x'.repeat(900_000);
    const small = await abandoned('small', Array(4).fill(value));
    const large = await abandoned('large', Array(9).fill(value));
    const { disk } = cluster.machine(1);
    disk.capacityBytes = disk.usedBytes() + 95_000_000;
    await cluster.run(15_000);
    await passWeek();
    expect((await run(small.counts())).ready).toBe(4);
    expect((await run(large.counts())).ready).toBe(6);
    expect(logged(DISCARDED)).toMatchObject([{ topic: 'large', reason: expect.stringContaining('a tenth') }]);
  }));
