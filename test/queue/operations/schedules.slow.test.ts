/** Schedules in the virtual cluster: exactly once across faults, missed runs, bad input, permissions, the CLI and the HTTP API. */
import { expect, it, vi } from 'vitest';
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { TestCluster } from '../../../chaos/testing.ts';
import { exportDefinitions } from '../../../src/cli/commands/definitions.ts';
import { deleteSchedule, listSchedules, setSchedule } from '../../../src/cli/commands/schedule.ts';
import { partitionOfKey } from '../../../src/kafka-wire/index.ts';
import { textHeader } from '../../../src/message/index.ts';
import { scheduleMetrics } from '../../../src/protocols/http/node-metrics.ts';
import { nextRun, intervalTimetable } from '../../../src/queue/operations/schedule/next-run.ts';
import { SCHEDULE_NOTE } from '../../../src/queue/engine/index.ts';
import { encodeSchedule } from '../../../src/queue/operations/schedule/stored-schedule.ts';
import { acl, passwordOf, SaslCluster } from '../../security/sasl-cluster.ts';
import { serveApi } from '../../rigs/http-api-rig.ts';

const SECOND = { every: '1s' };
const HOUR = 3_600_000;
const steps = (first, count, step = 1000) => Array.from({ length: count }, (_, index) => first + index * step);

async function start({ nodes = 1, settings = [], segmentBytes = null, ...options } = {}) {
  const simulation = new SimCluster({ nodes, seed: 1, settings, segmentBytes });
  await simulation.startAll();
  const cluster = new TestCluster(simulation);
  const run = (promise) => cluster.until(promise);
  const client = cluster.connect();
  const queue = await run(client.queue('q', options));
  /** The due times that a worker gets, by schedule. A redelivery counts once. */
  const watch = (receiver = queue) => {
    const seen = new Map();
    receiver.work(({ id, schedule }) => void seen.set(id, schedule));
    return (name) => [...seen.values()].filter((each) => each?.name === name).map(({ time }) => time);
  };
  return { cluster, simulation, client, queue, run, watch };
}

it('enqueues each run once across leader kills, a pause, reclaim and the loss of every index', async () => {
  const { cluster, simulation, queue, run, watch } = await start({ nodes: 3, segmentBytes: 4096 });
  const value = 'x'.repeat(300);
  const schedules = [
    await run(queue.schedule('a', SECOND, value)),
    await run(queue.schedule('b', '* * * * * *', value)),
  ];
  await run(queue.schedule('yearly', '@yearly', value));
  const timesOf = watch();
  for (const delayMs of [0, 1, 2]) {
    const leader = cluster.leader('q', 0);
    const partition = simulation.replica(leader, 'q', 0);
    await cluster.pass(1100);
    const end = partition.logEnd;
    await cluster.until(() => partition.logEnd > end);
    await cluster.pass(delayMs / 2);
    cluster.kill(leader);
    await cluster.pass(1500);
    await cluster.start(leader);
  }
  const paused = cluster.leader('q', 0);
  cluster.pause(paused);
  await cluster.until(() => ![paused, null].includes(cluster.leader('q', 0)));
  await cluster.pass(1500);
  cluster.resume(paused);
  await cluster.until(() => [1, 2, 3].every((node) => simulation.replica(node, 'q', 0).firstOffset > 20));
  for (const node of [1, 2, 3]) {
    cluster.kill(node);
    simulation.machine(node).damageStore('/data/queue-index');
  }
  await simulation.startAll();
  await cluster.pass(6000);
  const listed = await run(queue.schedules());
  expect(listed.map(({ name }) => name)).toEqual(['a', 'b', 'yearly']);
  await cluster.pass(500);
  for (const [index, { name, nextRunAt }] of schedules.entries()) {
    const times = timesOf(name).sort((left, right) => left - right);
    expect(times).toEqual(steps(nextRunAt, times.length));
    expect(times).toContain(listed[index].lastRunAt);
    expect(listed[index].nextRunAt).toBeGreaterThan(simulation.machine(1).clock.wallNow() - 1000);
  }
});

it('keeps the place of an unchanged timing, restarts a changed one, and stops a deleted one', async () => {
  const { cluster, client, queue, run } = await start({ partitions: 3 });
  const first = await run(queue.schedule('s', { every: '10s' }, { v: 1 }));
  await cluster.pass(5000);
  const again = await run(queue.schedule('s', { every: '10s' }, { v: 2 }, { priority: 7, headers: { a: 'b' } }));
  expect(again).toMatchObject({ name: 's', every: 10_000, cron: null, missed: 'latest', nextRunAt: first.nextRunAt });
  expect(again.message.json()).toEqual({ v: 2 });
  const [job] = await run(queue.receive({ wait: '10s' }));
  expect([job.json(), job.priority, job.headers.a, job.schedule]).toEqual([
    { v: 2 },
    7,
    'b',
    { name: 's', time: first.nextRunAt },
  ]);
  await run(job.ack());
  const changed = await run(queue.schedule('s', '0 8 * * 1-5', 3, { timeZone: 'Europe/Paris' }));
  expect(changed).toMatchObject({ lastRunAt: first.nextRunAt, nextRunAt: 1_750_053_600_000 });
  expect([await run(queue.unschedule('s')), await run(queue.unschedule('s'))]).toEqual([true, false]);
  await cluster.advanceTime('3d');
  expect([await run(queue.schedules()), (await run(queue.counts())).ready]).toEqual([[], 0]);
  await run(queue.schedule('s', SECOND, 4));
  await run(cluster.admin.deleteTopic('q'));
  await cluster.pass(100);
  expect(await run((await run(client.queue('q'))).schedules())).toEqual([]);
});

it('applies the policy for missed runs, and repeats none when the clock goes back', async () => {
  const { cluster, simulation, queue, run, watch } = await start();
  const first = {};
  for (const missed of ['latest', 'skip', 'all'])
    first[missed] = (await run(queue.schedule(missed, { every: '1h' }, 0, { missed }))).nextRunAt;
  const timesOf = watch();
  const hoursOf = (name) => timesOf(name).map((time) => 1 + (time - first[name]) / HOUR);
  await cluster.advanceTime(3.5 * HOUR);
  await cluster.pass(1000);
  expect(['latest', 'skip', 'all'].map(hoursOf)).toEqual([[3], [], [1, 2, 3]]);
  simulation.machine(1).clock.setWallSkew(HOUR);
  await cluster.pass(2000);
  await cluster.advanceTime(3 * HOUR);
  await cluster.pass(1000);
  expect(['latest', 'skip', 'all'].map(hoursOf)).toEqual([[3, 4], [4], [1, 2, 3, 4]]);
});

it('catches up seven days at most, and always on the latest run', () => {
  const next = (everyMs, now) => nextRun(intervalTimetable(0, everyMs), 'all', 0, now);
  expect(next(HOUR, 1000.5 * HOUR)).toEqual({ time: 833 * HOUR, droppedFrom: HOUR });
  expect(next(400 * HOUR, 1000.5 * HOUR)).toEqual({ time: 800 * HOUR, droppedFrom: 400 * HOUR });
});

it('waits for room in a full queue and for free space, and says why', async () => {
  const { cluster, simulation, queue, run, watch } = await start({ maxLength: 2 });
  const { nextRunAt } = await run(queue.schedule('s', SECOND, 0));
  await cluster.pass(5500);
  expect(await run(queue.schedules())).toMatchObject([
    { nextRunAt: nextRunAt + 2000, problem: expect.stringContaining('full') },
  ]);
  const metrics = () => scheduleMetrics(simulation.node(1).node).map(({ value }) => value);
  expect(metrics()).toEqual([1, 1, 2]);
  const timesOf = watch();
  await cluster.pass(2000);
  expect([timesOf('s'), metrics()]).toEqual([steps(nextRunAt, 7), [1, 0, 7]]);
  cluster.fillDisk(1);
  await cluster.pass(5000);
  cluster.freeDisk(1);
  await cluster.until(() => timesOf('s').length >= 20);
  expect(timesOf('s').sort((left, right) => left - right)).toEqual(steps(nextRunAt, timesOf('s').length));
});

it('retries less often when many schedules are refused', async () => {
  const { cluster, simulation, queue, run, watch } = await start({ maxLength: 1 });
  await run(queue.send('full'));
  await run(Promise.all(steps(0, 50, 1).map((n) => queue.schedule(`s${n}`, { every: '1h' }, 0))));
  await cluster.advanceTime('1h');
  await cluster.pass(2000);
  const produce = vi.spyOn(simulation.replica(1, 'q', 0), 'produce');
  await cluster.pass(2000);
  expect(produce.mock.calls.length).toBeGreaterThan(0);
  expect(produce.mock.calls.length).toBeLessThanOrEqual(110);
  const timesOf = watch();
  await cluster.until(() => steps(0, 50, 1).every((n) => timesOf(`s${n}`).length === 1));
});

it('is not moved by a republished, dead-lettered or redriven run', async () => {
  const { cluster, client, queue, run } = await start();
  const { nextRunAt } = await run(queue.schedule('s', { every: '1h' }, 'run'));
  await cluster.advanceTime('2h');
  const [job] = await run(queue.receive({ wait: '2s' }));
  const deadLetters = await run(client.queue('q.dlq'));
  await run(deadLetters.schedule('s', { every: '1d' }, 'own'));
  await run(job.reject());
  await run(queue.send('copy', { headers: job.headers }));
  const headers = [textHeader('flotilla-schedule', 's'), textHeader('flotilla-scheduled-at', nextRunAt + 100 * HOUR)];
  await run(
    cluster.producer({ idempotent: false }).send({ topic: 'q', key: null, value: Buffer.from('forged'), headers }),
  );
  await cluster.pass(500);
  await run(queue.redrive());
  await cluster.pass(500);
  const received = await run(queue.receive({ max: 10 }));
  expect(received.map((each) => [each.text(), each.schedule])).toEqual([
    ['copy', null],
    ['forged', null],
    ['run', job.schedule],
  ]);
  cluster.kill(1);
  await cluster.start(1);
  expect(await run(queue.schedules())).toMatchObject([{ lastRunAt: nextRunAt + HOUR }]);
  expect(await run(deadLetters.schedules())).toMatchObject([{ lastRunAt: null }]);
});

it('goes on when a run is finished as a duplicate, purged or replayed', async () => {
  const { cluster, queue, run } = await start({ history: '1d' });
  const { nextRunAt } = await run(queue.schedule('s', SECOND, 0, { dedupeId: 'one', dedupeWindow: '1h' }));
  await cluster.pass(3500);
  expect(await run(queue.purge())).toBe(1);
  await run(queue.replay({ from: '-1h', cause: 'purged' }));
  expect((await run(queue.peek())).map(({ schedule }) => schedule.time)).toEqual([nextRunAt]);
  expect(await run(queue.schedules())).toMatchObject([{ lastRunAt: nextRunAt + 2000, problem: null }]);
});

it('outlasts retention and a rebuild on a topic without subscriptions, and reaches each later one', async () => {
  const { cluster, simulation, client, run, watch } = await start({ segmentBytes: 4096 });
  const topic = await run(client.fanout('t', { config: { 'retention.ms': 2000 } }));
  await run(topic.schedule('s', SECOND, 'x'.repeat(1500)));
  await cluster.until(() => simulation.replica(1, 't', 0).firstOffset > 5);
  cluster.kill(1);
  simulation.machine(1).damageStore('/data/queue-index');
  await cluster.start(1);
  const groups = [];
  for (const group of ['a', 'b']) groups.push(watch(await run(topic.subscribe(group, { from: 'latest' }))));
  await cluster.pass(2500);
  const [{ lastRunAt }] = await run(topic.schedules());
  for (const timesOf of groups) expect(timesOf('s')).toContain(lastRunAt - 1000);
});

it('refuses bad input by name, and more than a reclaim can repeat', async () => {
  const { cluster, simulation, queue, run } = await start({
    config: { 'max.message.bytes': 60_000, 'segment.bytes': 1 << 20 },
  });
  const refusals = [
    [['a b', SECOND, 0], 'name: invalid value "a b"; expected 1 to 128 letters'],
    [['s', '61 * * * *', 0], 'cron: invalid value "61 * * * *"; Invalid value for minute: 61'],
    [['s', 'daily', 0], 'expected 5 fields'],
    [['s', '0 0 30 2 *', 0], 'never matches'],
    [['s', '@daily', 0, { timeZone: 'Paris' }], 'timeZone: invalid value "Paris"'],
    [['s', SECOND, 0, { timeZone: 'UTC' }], 'timeZone: applies to a cron expression'],
    [['s', { every: 999 }, 0], 'every: invalid value 999 ms'],
    [['s', 1000, 0], 'when must be a cron expression or { every }'],
    [['s', SECOND, 0, { missed: 'some' }], 'missed must be one of latest, skip, all'],
    [['s', SECOND, 0, { key: 'k' }], 'schedule has no option "key"'],
    [
      ['s', SECOND, 0, { headers: { 'flotilla-deliver-at': '2026-01-01T00:00:00Z' } }],
      'flotilla-deliver-at: one time cannot apply',
    ],
    [['s', SECOND, 'x'.repeat(70_000)], 'at most 65536 bytes'],
    [['s', SECOND, 'x'.repeat(59_930)], 'max.message.bytes (60000)'],
  ];
  for (const [args, message] of refusals) await expect(run(queue.schedule(...args))).rejects.toThrow(message);
  const large = (index) => run(queue.schedule(`s${index}`, { every: '1d' }, 'x'.repeat(55_000)));
  for (let index = 0; index < 4; index += 1) await large(index);
  await expect(large(4)).rejects.toThrow('q can have 1000 schedules of 262144 bytes in total');
  await large(0);
  // With the smallest segments, reclaim comes to rest.
  for (let index = 0; index < 20; index += 1) await large(0);
  await cluster.pass(3000);
  const { firstOffset, logEnd } = simulation.replica(1, 'q', 0);
  await cluster.pass(3000);
  expect([firstOffset > 0, simulation.replica(1, 'q', 0).logEnd]).toEqual([true, logEnd]);
});

it('needs write to change, and read to see the message', async () => {
  const { simulation, run } = await start({ settings: ['authorizer=true', 'super.users=User:ANONYMOUS'] });
  const { node } = simulation.node(1);
  const grant = (user, operation) => {
    const resource = { resourceType: 'topic', name: 'q', pattern: 'literal' };
    return { ...resource, principal: `User:${user}`, host: '*', operation, permission: 'allow' };
  };
  await run(node.commands().submit({ kind: 'create-acls', acls: [grant('w', 'write'), grant('r', 'read')] }, 5000));
  await simulation.run(100);
  const as = (user) => node.operations.as({ principal: `User:${user}`, host: '10.0.0.1' }, 'test');
  const schedule = {
    name: 's',
    cron: '@daily',
    timeZone: null,
    everyMs: null,
    missed: 'latest',
    value: Buffer.from('v'),
    headers: [],
  };
  expect(await run(as('w').run('setSchedule', { topic: 'q' }, schedule))).toMatchObject({ kind: 'ok' });
  for (const call of [
    as('r').run('setSchedule', { topic: 'q' }, schedule),
    as('r').run('deleteSchedule', { topic: 'q' }, { name: 's' }),
    as('x').run('listSchedules', { topic: 'q' }),
  ])
    expect(await run(call)).toMatchObject({ code: 'denied' });
  expect((await run(as('w').run('listSchedules', { topic: 'q' }))).value).toMatchObject([{ name: 's', message: null }]);
  expect(Buffer.from((await run(as('r').run('listSchedules', { topic: 'q' }))).value[0].message.value).toString()).toBe(
    'v',
  );
});

it('is managed through the HTTP API and the CLI', async () => {
  const { cluster, simulation, run } = await start();
  await cluster.createTopic('plain');
  const { ok, send } = serveApi(simulation);
  const body = {
    name: 'web',
    every: '1.5m',
    value: { base64: '/w==' },
    headers: [{ key: 'flotilla-tag', value: 't' }],
  };
  expect(await ok('POST /queues/q/schedules', body)).toMatchObject({ everyMs: 90_000, message: { value: body.value } });
  expect(await send('POST /queues/q/schedules', { ...body, cron: '@daily' })).toMatchObject({ status: 400 });
  expect(await send('POST /queues/plain/schedules', body)).toMatchObject({ status: 409 });
  const kafka = cluster.client();
  const cli = async (command, ...args) => {
    let output = '';
    const access = { kafka, topicNames: async () => ['q'] };
    await run(command({ access, format: 'table', write: (text) => (output += text), now: () => 0 }, 'q', ...args));
    return output;
  };
  expect(await cli(setSchedule, 'shell', 'hi', { cron: '0 8 * * *', timeZone: 'Asia/Tokyo' })).toBe(
    'schedule shell of q: 0 8 * * * (Asia/Tokyo), next run at 2025-06-15T23:00:00.000Z\n',
  );
  expect(await cli(listSchedules)).toMatch(/shell +0 8 .* hi .*\nweb +every 1m30s/);
  await expect(cli(setSchedule, 's', 'hi', {})).rejects.toThrow('give either --cron or --every');
  await expect(cli(deleteSchedule, 'shel')).rejects.toThrow('shel');
  await cli(deleteSchedule, 'shell');
  await ok('DELETE /queues/q/schedules?name=web');
  expect(await send('DELETE /queues/q/schedules?name=web')).toMatchObject({ status: 404 });
  expect(await ok('GET /queues/q/schedules')).toEqual({ schedules: [] });
});

it('is part of the exported definitions, and an import sets only what differs', async () => {
  const { queue, run, simulation } = await start();
  const { ok } = serveApi(simulation);
  await run(queue.schedule('cron', '0 8 * * *', Buffer.of(255), { timeZone: 'Asia/Tokyo', priority: 3 }));
  await run(queue.schedule('every', { every: '90s' }, 'v', { missed: 'skip' }));
  expect(await ok('GET /definitions?schedules=false')).not.toHaveProperty('schedules');
  const { topics, schedules } = await ok('GET /definitions');
  const toCopy = {
    topics: [{ ...topics[0], name: 'copy' }],
    schedules: schedules?.map((each) => ({ ...each, topic: 'copy' })),
  };
  const outcomes = async (body) =>
    (await ok('POST /definitions', { version: 1, ...body })).results.map(({ action, changes }) => [action, ...changes]);
  expect(await outcomes(toCopy)).toEqual(Array(3).fill(['create']));
  expect((await ok('GET /definitions')).schedules).toEqual([...toCopy.schedules, ...schedules]);
  expect(await outcomes({ schedules: [schedules[0], { ...schedules[1], every: '1m', value: 'w' }] })).toEqual([
    ['unchanged'],
    ['update', 'everyMs: 90000 -> 60000', 'message'],
  ]);
});

it('is exported only with read on its queue, and imported only with write', async () => {
  const as = (user) => ({ headers: { authorization: `Basic ${btoa(`${user}:${passwordOf(user)}`)}` } });
  const { ok, send } = serveApi(await SaslCluster.start([], 1), as('admin'));
  const allow = (...rule) => ok('POST /acls', acl(...rule, { principal: 'User:ops' }));
  const statusOf = async (line, body?) => (await send(line, body, as('ops'))).status;
  await ok('POST /users', { name: 'ops', password: passwordOf('ops') });
  await ok('POST /queues', { name: 'q' });
  for (const operation of ['describe', 'describe-configs']) await allow(operation, 'cluster', 'kafka-cluster');
  await allow('describe-configs', 'topic', '*');
  expect(await statusOf('GET /definitions')).toBe(200);
  const body = { version: 1, schedules: [{ topic: 'q', name: 's', every: '1h', value: 'secret' }] };
  await ok('POST /definitions', body);
  const partial = await ok('GET /definitions', undefined, as('ops'));
  expect(partial.omittedSchedules).toEqual([{ topic: 'q', reason: 'User:ops needs read on the topic' }]);
  expect(partial).not.toHaveProperty('schedules');
  await allow('read', 'topic', 'q');
  expect(await ok('GET /definitions', undefined, as('ops'))).not.toHaveProperty('omittedSchedules');
  expect(await statusOf('POST /definitions?dryRun', body)).toBe(403);
});

it('is left out of an export while its queue is offline, which the file, the CLI and an import say', async () => {
  const { cluster, simulation, queue, run } = await start({ nodes: 3 });
  const { ok } = serveApi(simulation);
  await run(queue.schedule('s', '@yearly', 'v'));
  await ok('POST /queues', { name: 'lone', replicationFactor: 1 });
  const down = cluster.leader('lone', 0);
  const node = (down % 3) + 1;
  await cluster.until(() => simulation.node(node).node.image().topicsByName.has('lone'));
  cluster.kill(down);
  // First the metadata still names the dead leader, then none.
  for (const waitMs of [0, 20_000]) {
    await cluster.pass(waitMs);
    const before = cluster.now();
    const file = await ok('GET /definitions', undefined, { node });
    expect(cluster.now() - before).toBeLessThan(3000);
    expect(file.omittedSchedules).toContainEqual({ topic: 'lone', reason: expect.any(String) });
  }
  const file = await ok('GET /definitions', undefined, { node });
  expect(file).toMatchObject({ schedules: [{ topic: 'q' }], omittedSchedules: [{ topic: 'lone' }] });
  const { results } = await ok('POST /definitions', file, { node });
  expect(results.filter(({ action }) => action !== 'unchanged')).toMatchObject([
    { kind: 'schedule', name: 'all of lone', action: 'skip', error: null },
  ]);
  const note = vi.fn();
  await exportDefinitions({ access: { api: async () => file }, format: 'json', write: vi.fn(), note });
  expect(note.mock.calls).toEqual([[expect.stringMatching(/warning: .* schedules of lone: .*no leader/)]]);
});

it('refuses a misleading zone abbreviation, but runs, renews and reports a stored one', async () => {
  const { cluster, simulation, queue, run } = await start();
  const set = (name, timeZone) => run(queue.schedule(name, '0 9 * * *', 1, { timeZone }));
  await expect(set('new', 'bst')).rejects.toThrow('would mean Asia/Dhaka; use an IANA name such as Europe/London');
  await set('india', 'IST');
  const stored = { cron: '0 9 * * *', timeZone: 'BST', everyMs: null, missed: 'latest', value: null, headers: [] };
  const leader = simulation.node(1).node.queueEngine.leader(simulation.replica(1, 'q', 0));
  leader.putNote(
    `${SCHEDULE_NOTE}old`,
    encodeSchedule({ ...stored, author: null, since: simulation.machine(1).clock.wallNow() }),
  );
  await run(leader.commit());
  cluster.kill(1);
  await cluster.start(1);
  expect(((await set('old', 'BST')).nextRunAt / HOUR) % 24).toBe(3);
  const { findings } = await serveApi(simulation).ok('GET /cluster/doctor');
  expect(findings.find(({ check }) => check === 'schedules').message).toMatch(/india.*Kolkata.*old of q: BST.*Dhaka/);
});

const keyOf = (partition, count) =>
  steps(0, 99, 1)
    .map(String)
    .find((key) => partitionOfKey(Buffer.from(key), count) === partition);

it('sends a run to the partition of its order key, also after the key or the partition count changes', async () => {
  const { cluster, simulation, queue, run } = await start({ partitions: 3 });
  const expectTogether = async (orderKey) => {
    const [job] = await run(queue.receive({ wait: '11s' }));
    await run(queue.send('sent', { orderKey }));
    const [sent] = await run(queue.receive({ wait: '1s' }));
    expect([job.text(), sent.text(), job.partition]).toEqual(['run', 'sent', sent.partition]);
    await run(Promise.all([job.ack(), sent.ack()]));
  };
  for (const orderKey of [1, 0, 2].map((partition) => keyOf(partition, 3))) {
    await run(queue.schedule('s', { every: '10s' }, 'run', { orderKey }));
    await expectTogether(orderKey);
  }
  await run(queue.schedule('s', { every: '10s' }, 'run', { orderKey: keyOf(3, 4) }));
  const { node } = simulation.node(1);
  const topics = [{ name: 'q', count: 4, assignments: null }];
  await run(node.commands().submit({ kind: 'create-partitions', topics, validateOnly: false }, 5000));
  await cluster.pass(11_000);
  const counts = await run(node.operations.internal.run('counts', { topic: 'q' }));
  expect(counts.value.map((each) => each.counts.ready)).toEqual([0, 0, 0, 1]);
  expect(scheduleMetrics(node).map(({ value }) => value)).toEqual([1, 0, 4]);
});

it('enqueues a run with an order key once when either leader dies at any step', async () => {
  const { cluster, simulation, queue, run, watch } = await start({
    nodes: 3,
    partitions: 2,
    segmentBytes: 4096,
    lock: '2s',
  });
  const set = (name) => run(queue.schedule(name, '* * * * * *', 'x'.repeat(300), { orderKey: keyOf(1, 2) }));
  const schedules = [await set('a'), await set('b')];
  const timesOf = watch();
  for (const victim of [0, 1])
    for (const records of [1, 2, 4]) {
      await cluster.pass(2500 - (simulation.machine(1).clock.wallNow() % 1000));
      const [leader, target] = [cluster.leader('q', victim), simulation.replica(cluster.leader('q', 1), 'q', 1)];
      const end = target.logEnd + records;
      await cluster.until(() => target.highWatermark >= end);
      cluster.kill(leader);
      await cluster.pass(1500);
      await cluster.start(leader);
    }
  const end = simulation.machine(1).clock.wallNow();
  await cluster.pass(6000);
  for (const { name, nextRunAt } of schedules) {
    const times = timesOf(name).sort((left, right) => left - right);
    expect(times).toEqual(steps(nextRunAt, times.length));
    expect(times.at(-1)).toBeGreaterThan(end);
  }
});

it('holds back only the runs of an order key whose partition is down or full, and says why', async () => {
  const { cluster, queue, run, watch } = await start({ nodes: 3, partitions: 2, replicationFactor: 1, maxLength: 20 });
  const { nextRunAt } = await run(queue.schedule('keyed', SECOND, 0, { orderKey: keyOf(1, 2) }));
  await run(queue.schedule('plain', { every: '5s' }, 0));
  const leader = cluster.leader('q', 1);
  cluster.kill(leader);
  await cluster.pass(12_000);
  expect(await run(queue.schedules())).toMatchObject([
    { lastRunAt: null, problem: expect.stringContaining('no leader') },
    { lastRunAt: expect.any(Number), problem: null },
  ]);
  await cluster.start(leader);
  await cluster.pass(12_000);
  expect((await run(queue.schedules()))[0].problem).toContain('full');
  const timesOf = watch();
  await cluster.until(() => timesOf('keyed').length >= 26);
  expect(timesOf('keyed')).toEqual(steps(nextRunAt, timesOf('keyed').length));
});

it('commits concurrent changes together, in their order and within the limits', async () => {
  const { cluster, simulation, queue, run } = await start({ nodes: 3 });
  await run(queue.schedules());
  const partition = simulation.replica(cluster.leader('q', 0), 'q', 0);
  const names = steps(0, 100, 1).map((at) => `s${at}`);
  const before = partition.logEnd;
  await run(Promise.all(names.map((name) => queue.schedule(name, '@yearly', name))));
  expect(await run(queue.schedules())).toHaveLength(100);
  const existed = await run(Promise.all([...names, 's0'].map((name) => queue.unschedule(name))));
  expect(existed).toEqual([...names.map(() => true), false]);
  expect(partition.logEnd - before).toBeLessThan(40);
  const large = (at) => String(at).padEnd(60_000);
  await run(Promise.all(steps(0, 40, 1).map((at) => queue.schedule('same', '@yearly', large(at)))));
  const others = await run(
    Promise.allSettled(names.slice(0, 6).map((name) => queue.schedule(name, '@yearly', large(0)))),
  );
  expect(others.map(({ status }) => status === 'fulfilled')).toEqual([true, true, true, false, false, false]);
  cluster.kill(cluster.leader('q', 0));
  const listed = await run(queue.schedules());
  expect(listed.map(({ name }) => name)).toEqual(['s0', 's1', 's2', 'same']);
  expect(listed.at(-1).message.text()).toBe(large(39));
});
