/** Once `consume` has resolved, its start is fixed and stored: no record that is sent later is skipped. */
import { describe, expect, it } from 'vitest';
import { GroupAdmin, GroupMembership, openClient } from '../../../src/client/index.ts';
import { byText, startConsumerRig, upTo } from './consumer-rig.ts';

const LATEST = { group: 'g', from: 'latest' };
const never = () => new Promise(() => undefined);
const ignore = () => undefined;

async function start(options = {}) {
  const rig = await startConsumerRig(options);
  const { cluster, run } = rig;
  const seen = [];
  const timestamp = Math.floor(cluster.client().ports.clock.wallNow()) - 3_600_000;
  const member = async (consumeOptions, limitMs?: number) => {
    const kafka = cluster.client({ strictTimeouts: true });
    const client = openClient(kafka, (error) => rig.errors.push(error));
    const consumer = await run(
      client.consume('t', (message) => seen.push(`${message.text()} ${message.partition}`), consumeOptions),
      limitMs,
    );
    return { stop: () => run(consumer.stop()), crash: () => kafka.close() };
  };
  return {
    ...rig,
    member,
    /** With an old timestamp. */
    sendAll: (text, count) =>
      run(Promise.all(upTo(count).map((partition) => rig.client.produce('t', text, { partition, timestamp })))),
    async expectSeen(text, count) {
      await cluster.pass(25_000);
      expect(seen.toSorted(byText)).toEqual(upTo(count).map((partition) => `${text} ${partition}`));
    },
  };
}

describe('with a partition that has no leader', () => {
  async function withoutLeader() {
    const rig = await start({ nodes: 3 });
    const { cluster, client, run } = rig;
    await run(client.createTopic('t', { partitions: 3, replicationFactor: 1 }));
    await rig.sendAll('old', 3);
    const node = cluster.leader('t', 1);
    cluster.kill(node);
    await cluster.pass(10_000);
    return { ...rig, revive: () => cluster.start(node) };
  }

  it.each(['stop', 'crash'])('a group keeps its start through a %s, and shows no offset for it', async (ending) => {
    const { cluster, run, member, revive, sendAll, expectSeen } = await withoutLeader();
    await (await member(LATEST, 5000))[ending]();
    const commits = await run(new GroupAdmin(cluster.client()).commits('g', false));
    expect(commits.map(({ offset }) => offset)).toEqual([1, -1, 1]);
    await revive();
    await sendAll('new', 3);
    await member(LATEST);
    await expectSeen('new', 3);
  });

  it('a group that starts at the beginning stores a reset to it, which no client takes for the end', async () => {
    const { cluster, run, member, revive, expectSeen, errors } = await withoutLeader();
    const paused = await run(openClient(cluster.client(), ignore).consume('t', never, { group: 'g' }));
    await run(paused.stop({ timeout: 0 }));
    const commits = await run(new GroupAdmin(cluster.client()).commits('g', false));
    expect(commits.map(({ offset }) => offset)).toEqual([0, -2, 0]);
    await revive();
    await cluster.pass(10_000);
    await member(LATEST);
    await expectSeen('old', 3);
    expect(errors).toEqual([]);
  });

  it('the lag of a stopped group includes that partition', async () => {
    const { client, run, member, revive, sendAll } = await withoutLeader();
    await (await member(LATEST)).stop();
    await revive();
    await sendAll('new', 3);
    const { partitions } = await run(client.groupLag('g'));
    expect(partitions.map(({ offset, lag }) => [offset, lag])).toEqual([
      [1, 1],
      [null, 2],
      [1, 1],
    ]);
  });

  it.each(['latest', 'a time'])('a consumer from %s gets later records with old timestamps', async (from) => {
    const { cluster, member, revive, sendAll, expectSeen } = await withoutLeader();
    await member({ from: from === 'latest' ? from : Math.floor(cluster.client().ports.clock.wallNow()) }, 3000);
    await revive();
    await sendAll('new', 3);
    await expectSeen('new', 3);
  });
});

it.each(['isr', 'quorum'])('waits for the failover from a leader that hangs, with replication %s', async (mode) => {
  const { cluster, client, run, member, sendAll, expectSeen } = await start({ nodes: 3 });
  await run(client.createTopic('t', { partitions: 3, config: { replication: mode } }));
  await sendAll('old', 3);
  cluster.pause(cluster.leader('t', 1));
  (await member(LATEST)).crash();
  await sendAll('new', 3);
  await member(LATEST);
  await expectSeen('new', 3);
});

it('stores the start of all partitions when members start together', async () => {
  const settings = { 'group.initial.rebalance.delay.ms': 3000 };
  const { cluster, run, create, member, sendAll, expectSeen } = await start({ settings });
  await create('t', 4);
  await sendAll('old', 4);
  const clients = upTo(3).map(() => cluster.client());
  const starting = clients.map((kafka) => openClient(kafka, ignore).consume('t', ignore, LATEST));
  await run(Promise.any(starting).then(() => clients.map((kafka) => kafka.close())));
  await sendAll('new', 4);
  await member(LATEST);
  await expectSeen('new', 4);
});

it.each([1, 2])('waits for an initial rebalance delay above its timeout, with %i members', async (count) => {
  const settings = { 'group.initial.rebalance.delay.ms': 40_000 };
  const { cluster, run, create, member, sendAll, expectSeen } = await start({ settings });
  await create('t', 2);
  await sendAll('old', 2);
  const clients = upTo(count).map(() => cluster.client({ strictTimeouts: true, callTimeoutMs: 30_000 }));
  const starting = clients.map((kafka) => openClient(kafka, ignore).consume('t', ignore, LATEST));
  await run(
    Promise.any(starting).then(() => clients.map((kafka) => kafka.close())),
    100_000,
  );
  await sendAll('new', 2);
  await member(LATEST);
  await cluster.pass(40_000);
  await expectSeen('new', 2);
});

it('resolves during a rolling start of members that store no start', async () => {
  const { cluster, run, create, sleep } = await start();
  await create('t', 8);
  const storeNothing = async (delayMs) => {
    const kafka = cluster.client();
    const member = new GroupMembership(kafka, 'g', 't');
    for (await sleep(delayMs); !kafka.closed; await sleep(100)) if (member.mustRejoin) await member.join();
  };
  void Promise.allSettled(upTo(5).map((index) => storeNothing(index * 8000)));
  await cluster.pass(1000);
  const client = openClient(cluster.client({ strictTimeouts: true, callTimeoutMs: 30_000 }), ignore);
  await expect(run(client.consume('t', ignore, LATEST))).resolves.toBeDefined();
});

it('resolves if its topic is deleted while it joins', async () => {
  const { cluster, client, run, create } = await start({ settings: { 'group.initial.rebalance.delay.ms': 3000 } });
  await create('t');
  const starting = client.consume('t', ignore, LATEST);
  await cluster.pass(1000);
  await run(cluster.admin.deleteTopic('t'));
  const consumer = await run(starting, 15_000);
  await run(consumer.stop());
  await expect(consumer.done).resolves.toBeUndefined();
});

describe('beside a member that reads another topic', () => {
  async function beside(handler) {
    const rig = await start();
    await rig.create('t', 4);
    await rig.create('other');
    await rig.sendAll('old', 4);
    await rig.send('other', ['x']);
    const kafka = rig.cluster.client();
    await rig.run(openClient(kafka, (error) => rig.errors.push(error)).consume('other', handler, { group: 'g' }));
    await rig.cluster.pass(1000);
    return { ...rig, crashOther: () => kafka.close() };
  }

  it('waits for the removal of that member if it has crashed', async () => {
    const { member, crashOther, sendAll, expectSeen } = await beside(ignore);
    crashOther();
    (await member(LATEST, 12_000)).crash();
    await sendAll('new', 4);
    await member(LATEST);
    await expectSeen('new', 4);
  });

  it('waits for the rebalance if that member is idle', async () => {
    const { member, sendAll, expectSeen } = await beside(ignore);
    (await member(LATEST, 2500)).crash();
    await sendAll('new', 4);
    await member(LATEST);
    await expectSeen('new', 4);
  });

  it('does not wait for its handler, and passes its start to a member that came later', async () => {
    let finish = ignore;
    const { member, sendAll, expectSeen, errors } = await beside(() => new Promise((resolve) => (finish = resolve)));
    await member(LATEST, 4000);
    await sendAll('new', 4);
    await member(LATEST, 4000);
    finish();
    await expectSeen('new', 4);
    expect(errors).toEqual([]);
  });

  it('reports a stop that could not store the start', async () => {
    const { member, errors } = await beside(never);
    await (await member(LATEST, 4000)).stop();
    expect(errors).toMatchObject([{ message: expect.stringContaining('join group g and store its start in t-0') }]);
  });
});

it('rejects while the group has no coordinator, and leaves no consumer behind', async () => {
  const { cluster, client, create, failure, member, sendAll } = await start({ nodes: 3 });
  await create('t');
  await sendAll('old', 1);
  await (await member({ ...LATEST, group: 'other' })).stop();
  for (const node of [2, 3]) cluster.kill(node);
  const seen = [];
  const error = await failure(client.consume('t', (message) => seen.push(message), { group: 'g' }));
  expect(error).toMatchObject({ kind: 'timeout', retriable: true });
  for (const node of [2, 3]) await cluster.start(node);
  await cluster.pass(20_000);
  expect(seen).toEqual([]);
});
