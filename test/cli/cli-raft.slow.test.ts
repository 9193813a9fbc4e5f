/** What the CLI shows of Raft: replica states, the cluster's events, `top`, and a missing majority. */
import { describe, expect, it } from 'vitest';
import { adminAnswerer } from '../../chaos/wire/http-server.ts';
import { ClusterAccess } from '../../src/cli/cluster-access.ts';
import { clusterQuorum } from '../../src/cli/commands/cluster-quorum.ts';
import { clusterStatus, describePartition } from '../../src/cli/commands/cluster.ts';
import { explainCluster } from '../../src/cli/commands/explain.ts';
import { describeGroup, listGroups } from '../../src/cli/commands/group.ts';
import { sendToQueue } from '../../src/cli/commands/queue-messages.ts';
import { createQueue } from '../../src/cli/commands/queue.ts';
import { top } from '../../src/cli/commands/top.ts';
import { listTopics } from '../../src/cli/commands/topic.ts';
import { CliError, EXIT } from '../../src/cli/exit-code.ts';
import { GroupMembership } from '../../src/client/group-membership.ts';
import { Producer, TransactionalProducer } from '../../src/client/index.ts';
import { activityView } from '../../src/protocols/http/activity-view.ts';
import { tell } from '../rigs/story.ts';

const SMALL = ['offsets.topic.num.partitions=1', 'transaction.state.log.num.partitions=1'];
const TOP = { interval: 2, sort: 'rate' };
const RECORD = { topic: 't', partition: 0, key: null, value: Buffer.from('v') };

/** Each command has its own connections, as a process does. */
function operator(cluster, { name = 'operator', ...options } = {}) {
  const ports = cluster.clientPorts(name);
  const servers = new WeakMap();
  const ask = async (address, target) => {
    const node = cluster.node(Number(/\d+/.exec(address)[0]))?.node;
    if (node === undefined) throw new CliError(EXIT.unreachable, `cannot reach ${address}`);
    if (!servers.has(node)) servers.set(node, adminAnswerer(node));
    const remote = 'operator:1';
    const { status, body } = await servers.get(node)({ method: 'GET', target, headers: {}, remote });
    if (status !== 200) throw new CliError(EXIT.data, body);
    return JSON.parse(body);
  };
  const start = async (command, ...args) => {
    const [timeoutMs, bootstrap, notes, began] = [8000, cluster.bootstrap(), [], ports.clock.now()];
    const access = new ClusterAccess({ ports, bootstrap, adminAddresses: [], ask, timeoutMs, ...options });
    const note = (text) => notes.push({ text, afterMs: ports.clock.now() - began });
    let output = 'null';
    const context = { access, format: 'json', timeoutMs, note, now: () => 0, write: (text) => (output = text) };
    const [{ reason }] = await Promise.allSettled([access.majority.during(() => command(context, ...args), note)]);
    access.close();
    return { notes, error: reason, shown: JSON.parse(output) };
  };
  const run = async (...call) => {
    const { error, shown } = await cluster.wait(start(...call));
    expect(error).toBeUndefined();
    return shown;
  };
  return { start, run };
}

describe('replica states', () => {
  it.each(['isr', 'quorum'])('come from each replica, with the last stable offset (%s)', (replication) =>
    tell({ settings: SMALL }, async (stage) => {
      const { cluster } = stage;
      const { run } = operator(cluster);
      await stage.topic('t', { configs: { replication } });
      const producer = new TransactionalProducer(cluster.client('writer'), { transactionalId: 'open' });
      await cluster.wait(producer.init());
      producer.begin();
      const { offset } = await cluster.wait(producer.send(RECORD));
      const leader = cluster.leader('t', 0);
      const [dead, follower] = cluster.numbers().filter((node) => node !== leader);
      cluster.kill(dead);
      await cluster.run(3000);
      const { nodes, term, lastStableOffset } = await run(describePartition, 't', 0);
      const stateOf = (wanted) => nodes.find(({ node }) => node === wanted);
      const ends = { term, endOffset: offset + 1, highWatermark: offset + 1, lag: 0 };
      expect(lastStableOffset).toBe(offset);
      expect(stateOf(leader)).toMatchObject({
        ...ends,
        role: 'leader',
        votedFor: replication === 'isr' ? null : leader,
      });
      expect(stateOf(follower)).toMatchObject({ ...ends, role: 'follower', lastContactMs: expect.any(Number) });
      expect(stateOf(dead)).toMatchObject({ reachable: false, role: null, term: null });
      const quorum = await run(clusterQuorum);
      expect(quorum.nodes.find(({ role }) => role === 'leader').votedFor).toBe(cluster.controller());
    }),
  );
});

describe('explain cluster', () => {
  it('keeps elections and fencings through snapshots and a restart of all nodes', () =>
    tell({}, async ({ cluster }) => {
      const { run } = operator(cluster);
      const first = cluster.controller();
      const cause = cluster.image().term === 1 ? 'startup' : 'election-timeout';
      cluster.kill(first);
      await cluster.run(3000);
      const { term } = cluster.image();
      const { events } = await run(explainCluster, 100);
      expect(events[0]).toMatchObject({ kind: 'controller-elected', node: first, cause });
      expect(events.slice(-2)).toMatchObject([
        { kind: 'controller-elected', node: cluster.controller(), term, cause: 'node-down', peers: [first] },
        { kind: 'node-fenced', node: first, term, cause: 'node-down' },
      ]);
      for (const { node } of cluster.nodes()) await cluster.wait(node.metadata.replaceFiles());
      await cluster.run(500);
      for (const node of cluster.numbers()) if (node !== first) cluster.kill(node);
      await cluster.startAll();
      await cluster.untilReady();
      expect((await run(explainCluster, 100)).events.slice(0, events.length)).toEqual(events);
      expect(cluster.node(first).node.image().events.slice(0, events.length)).toEqual(events);
      const stopped = cluster.controller();
      await cluster.wait(cluster.stop(stopped));
      await cluster.run(2000);
      expect((await run(explainCluster, 2)).events).toMatchObject([
        { kind: 'node-fenced', node: stopped, cause: 'controlled-shutdown' },
        { kind: 'controller-elected', cause: 'leadership-transfer' },
      ]);
    }));
});

it('top shows rates and lag, and group describe the leader', () =>
  tell({ settings: SMALL }, async (stage) => {
    const { cluster } = stage;
    const { run, start } = operator(cluster);
    await stage.topic('t', { partitions: 3 });
    await run(createQueue, 'q', {});
    await run(sendToQueue, 'q', 'first', {});
    const member = new GroupMembership(cluster.client('member'), 'g', 't');
    await cluster.wait(member.join());
    await cluster.wait(member.commit([{ topic: 't', partition: 0, offset: 0 }]));
    const group = await run(describeGroup, 'g');
    expect(group.leader).toBe(group.members[0].member);
    const sampling = start(top, TOP);
    await cluster.run(300);
    const producer = new Producer(cluster.client('writer'));
    await cluster.wait(Promise.all(Array.from({ length: 20 }, () => producer.send(RECORD))));
    for (const value of 'abcd') await run(sendToQueue, 'q', value, {});
    const { shown, notes } = await cluster.wait(sampling);
    expect(notes).toEqual([]);
    expect(shown).toMatchObject({
      topics: [{ topic: 't', recordsIn: expect.closeTo(10, 0), consumerLag: 20, leaders: { 1: 1, 2: 1, 3: 1 } }],
      queues: [{ topic: 'q', messagesIn: expect.closeTo(2, 0), acks: 0, ready: 5 }],
      missingNodes: [],
    });
    for (const { node } of cluster.nodes()) {
      const view = await cluster.wait(activityView(node, { allows: (_operation, _type, name) => name === 't' }));
      expect(view).toMatchObject({ topics: [{ topic: 't', consumerLag: null }], queues: [] });
    }
  }));

describe('without a majority', () => {
  const NOTICE = /no majority.*nodes 2, 3 are missing[^]*out of date/;
  const expectNotice = ({ notes }) => {
    expect(notes[0]?.text).toMatch(NOTICE);
    expect(notes[0].afterMs).toBeLessThan(5000);
  };

  it('commands say so at once, through either port, and keep their exit codes', () =>
    tell({}, async (stage) => {
      const { cluster } = stage;
      await stage.topic('t');
      const { start } = operator(cluster);
      for (const node of [2, 3]) cluster.kill(node);
      await cluster.run(100);
      const calls = [[listTopics, {}], [describePartition, 't', 0], [clusterQuorum], [explainCluster, 1], [top, TOP]];
      for (const call of calls) {
        const result = await cluster.wait(start(...call));
        expectNotice(result);
        expect([result.error, result.notes.length]).toEqual([undefined, 1]);
      }
      const { error } = await cluster.wait(start(listGroups));
      expect(error).toMatchObject({
        exitCode: EXIT.unreachable,
        next: expect.stringContaining('missing nodes (2, 3)'),
      });
      cluster.kill(1);
      await cluster.wait(cluster.start(1));
      expectNotice(await cluster.wait(start(listTopics, {})));
      expectNotice(
        await cluster.wait(
          operator(cluster, { name: 'other', adminAddresses: ['node1:9644'] }).start(clusterStatus, {}),
        ),
      );
    }));

  it('the status of a node that has not joined says so', () =>
    tell({}, async ({ cluster }) => {
      for (const node of [1, 2, 3]) cluster.kill(node);
      cluster.machine(1).wipe();
      await cluster.wait(cluster.start(1));
      const { error } = await cluster.wait(operator(cluster).start(clusterStatus, {}));
      expect(error?.message).toContain('node 1 is running, but has not joined its cluster');
    }));

  it('a waiting command notices nodes that fall silent, and their return', () =>
    tell({}, async ({ cluster }) => {
      for (const node of [2, 3]) cluster.machine(node).pause();
      const creating = operator(cluster, { timeoutMs: 30_000 }).start(async (context) => {
        await listGroups(context);
        await context.access.kafka.sleep(3000);
      });
      await cluster.run(6000);
      for (const node of [2, 3]) cluster.machine(node).resume();
      const result = await cluster.wait(creating);
      expectNotice(result);
      expect(result.notes.at(-1).text).toContain('reachable again');
    }));

  it('one node that is cut off raises no notice', () =>
    tell({}, async ({ cluster }) => {
      for (const [from, to] of [
        [1, 2],
        [2, 1],
        [1, 3],
        [3, 1],
      ])
        cluster.world.network.block(cluster.machine(from), cluster.machine(to));
      await cluster.run(5000);
      const { start } = operator(cluster, { bootstrap: cluster.bootstrap().slice(0, 1) });
      expect(await cluster.wait(start(listTopics, {}))).toEqual({ notes: [], shown: [] });
    }));
});
