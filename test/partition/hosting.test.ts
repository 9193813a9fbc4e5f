/** Which partitions a node hosts: opened, configured and deleted as applied metadata says, one piece of work on a log at a time. */
import { describe, expect, it } from 'vitest';
import { groupId, millis, nodeId, offset, present, term } from '../../raft/index.ts';
import type { GroupId, RecoveredLog } from '../../raft/index.ts';
import { Scheduler } from '../../storage/index.ts';
import type { ReplicaLog, Store } from '../../storage/index.ts';
import { applyRecords, emptyImage } from '../../src/cluster/metadata/index.ts';
import type { MetadataImage, MetadataRecord } from '../../src/cluster/metadata/index.ts';
import { Hosting, logDirectory } from '../../src/partition/index.ts';
import { Replica, TurnQueue } from '../../src/replication/replica/index.ts';
import { TestClock } from '../coordinators/groups/test-clock.ts';
import { created, registered, topicIdOf } from '../protocols/kafka/handlers/handler-rig.ts';
import { FakeNetwork, identityOf, keepingSink } from '../replication/replica/fake-transport.ts';
import { MemoryReplicaLog } from '../replication/replica/memory-replica-log.ts';
import { groupConfigOf } from '../replication/replica/replica-rig.ts';
import { batchOf, SETTINGS } from './partition-rig.ts';

class HostingRig {
  readonly clock = new TestClock();
  readonly work: string[] = [];
  readonly recovered = new Map<GroupId, RecoveredLog>();
  /** Openings and deletions take this long. */
  slowness = 0;
  /** The turn's work budget is used up. */
  isBusy = false;
  readonly postponed: (() => void)[] = [];
  image: MetadataImage = applyRecords(
    emptyImage(),
    [1, 2, 3].flatMap((node) => registered(node)),
    offset(0),
    term(1),
  );
  readonly hosting: Hosting;

  constructor(found: readonly string[] = [], sliceReplicas?: number) {
    const { clock, work } = this;
    const { sink } = keepingSink();
    const network = new FakeNetwork(clock);
    const turns = new TurnQueue(clock);
    const silent = { onMessage: () => undefined, onConnected: () => undefined, onDisconnected: () => undefined };
    const transport = network.join(identityOf(1), silent);
    const groups = found.map((group) => ({
      group: groupId(group),
      directory: group,
      flush: 'always' as const,
      failed: false,
    }));
    const store: Partial<Store> = {
      groups,
      // None of these logs has failed.
      salvageLog: () => Promise.resolve(null),
      closeLog: () => Promise.resolve(),
      deleteLog: async (group) => {
        work.push(`delete ${group}`);
        await this.#pause();
        work.push(`deleted ${group}`);
      },
    };
    this.hosting = new Hosting({
      self: nodeId(1),
      incarnation: identityOf(1).incarnation,
      store: store as Store,
      budget: { exhausted: () => this.isBusy, later: (callback) => void this.postponed.push(callback) },
      deferral: { clock, sliceReplicas },
      sink,
      hooks: {
        wallNow: () => clock.wallNow(),
        now: () => clock.now(),
        sink,
        inSession: () => true,
        mayTakeMore: () => true,
        onLeadership: () => undefined,
        onProposeIsr: () => undefined,
        onViolation: () => undefined,
        onQuorumLeader: () => undefined,
      },
      settingsOf: (topic, _image, index) => ({
        ...SETTINGS,
        minInsyncReplicas: topic.partitions[index]?.replicas.length ?? null,
      }),
      forgetLog: () => undefined,
      openLog: async (group): Promise<ReplicaLog> => {
        work.push(`open ${group}`);
        await this.#pause();
        work.push(`opened ${group}`);
        return new MemoryReplicaLog(clock, group);
      },
      startReplica: ({ group, policy, log, recovered, notify }) => {
        this.recovered.set(group, recovered);
        const config = groupConfigOf(1, policy);
        const snapshots = null;
        return new Replica({
          config,
          group,
          log,
          recovered,
          clock,
          transport,
          turns,
          sink,
          snapshots,
          notify,
          onDue: () => undefined,
        });
      },
      stopReplica: () => undefined,
      onRecovering: () => undefined,
    });
  }

  apply(...records: readonly MetadataRecord[]): void {
    this.image = applyRecords(this.image, records, offset(this.image.end), term(1));
    this.hosting.apply(this.image);
  }

  #pause(): Promise<void> {
    if (this.slowness === 0) return Promise.resolve();
    return new Promise((resolve) => void this.clock.setTimer(millis(this.slowness), () => resolve()));
  }
}

const GROUP = `${topicIdOf(1)}:0`;
const replicas = (version: number, ...nodes: readonly number[]): MetadataRecord => ({
  kind: 'partition-changed',
  topicId: topicIdOf(1),
  partition: 0,
  version,
  replicas: nodes.map((node) => nodeId(node)),
  isr: nodes.map((node) => nodeId(node)),
  elr: null,
  lossy: null,
  leadership: null,
});

/** A topic of one partition whose replicas vote, and have done so up to `leaderTerm`. */
function quorum(leaderTerm: number): readonly MetadataRecord[] {
  return created(1, 'orders', [null]).map((record) =>
    record.kind === 'partition-created'
      ? { ...record, replication: 'quorum', leadership: { ...record.leadership, leaderTerm: term(leaderTerm) } }
      : record,
  );
}

const INDEXES = [0, 1, 2, 3, 4];

function elected(leader: number, leaderTerm: number, indexes: readonly number[] = INDEXES): readonly MetadataRecord[] {
  const leaderIncarnation = identityOf(leader).incarnation;
  const leadership = { leader: nodeId(leader), leaderIncarnation, leaderTerm: term(leaderTerm), unclean: false };
  const unchanged = { replicas: null, isr: null, elr: null, lossy: null };
  return indexes.map((partition) => ({
    kind: 'partition-changed',
    topicId: topicIdOf(1),
    partition,
    version: leaderTerm - 1,
    leadership,
    ...unchanged,
  }));
}

/** Five partitions of `leader`, in slices of two. */
async function slicedRig(leader: number, internal = false): Promise<HostingRig> {
  const rig = new HostingRig([], 2);
  rig.apply();
  rig.apply(
    ...created(
      1,
      'orders',
      INDEXES.map(() => leader),
      internal,
    ),
  );
  await rig.clock.advance(1000);
  return rig;
}

function termsOf({ hosting }: HostingRig): readonly number[] {
  return hosting.all().map(({ replica }) => replica.term);
}

describe('assignments of idle replicas', () => {
  it('go first to those that a client or a leader uses, and after the head start to the others in slices', async () => {
    const rig = await slicedRig(2);
    rig.apply(...registered(4), ...elected(1, 2));
    expect(rig.hosting.use(topicIdOf(1), 4)?.leading?.term).toBe(2);
    rig.hosting.beforeMessage(groupId(GROUP), 'append');
    rig.hosting.beforeMessage(groupId(`${topicIdOf(1)}:1`), 'append-reply');
    await rig.clock.advance(995);
    expect(termsOf(rig)).toEqual([2, 1, 1, 1, 2]);
    await rig.clock.advance(10);
    expect(termsOf(rig)).toEqual([2, 2, 2, 1, 2]);
    await rig.clock.advance(10);
    expect(termsOf(rig)).toEqual([2, 2, 2, 2, 2]);
  });

  it('are the newest ones, and status reports do not wait for them', async () => {
    const rig = await slicedRig(2);
    rig.apply(...elected(3, 2));
    expect(rig.hosting.all().some((each) => rig.hosting.willLead(each))).toBe(false);
    rig.apply(...elected(1, 3));
    expect(rig.hosting.all().filter((each) => rig.hosting.willLead(each))).toHaveLength(5);
    expect(rig.hosting.deferredRole(rig.hosting.all()[0])).toEqual({ role: 'leader', term: 3 });
    expect(rig.hosting.deferred).toBe(5);
    expect(rig.hosting.useAll().map(({ leading }) => leading?.term)).toEqual([3, 3, 3, 3, 3]);
  });

  it.each([
    { what: 'a small change', from: 2, internal: false, records: elected(1, 2, [0, 1]) },
    { what: 'deposed leaders', from: 1, internal: false, records: elected(2, 2) },
    { what: 'internal topics', from: 2, internal: true, records: elected(1, 2) },
    { what: 'leaders that wait for followers', from: 1, internal: false, records: registered(4) },
  ])('are not deferred for $what', async ({ from, internal, records }) => {
    const rig = await slicedRig(from, internal);
    rig.apply(...records);
    expect(rig.hosting.deferred).toBe(0);
    expect(termsOf(rig)).toEqual(rig.image.topicsByName.get('orders')?.partitions.map(({ leaderTerm }) => leaderTerm));
  });

  it('take turns with a busy client', async () => {
    const rig = await slicedRig(2);
    const scheduler = Object.assign(Scheduler.of(rig.clock), { checksPerSlice: 1 });
    rig.apply(...elected(1, 2));
    const client = scheduler.client();
    const seen = new Set();
    const work = () => {
      seen.add(rig.hosting.deferred);
      if (!client.exhausted() && !seen.has(3)) client.later(work);
    };
    rig.clock.setTimer(millis(10), () => client.later(work));
    await rig.clock.advance(50);
    expect([...seen]).toEqual(expect.arrayContaining([4, 3]));
    expect(termsOf(rig)).toEqual([2, 2, 2, 2, 2]);
  });

  it('wait at most three seconds, however often the brokers change', async () => {
    const rig = await slicedRig(2);
    rig.apply(...elected(1, 2));
    for (let node = 4; node < 14; node += 1) {
      rig.apply(...registered(node));
      await rig.clock.advance(305);
    }
    expect(termsOf(rig)).toEqual([2, 2, 2, 2, 2]);
  });

  it.each([
    { what: 'has restarted with the same log', isr: [1, 2], ends: [0], deferred: 5 },
    { what: 'has restarted with another log', isr: [1, 2], ends: [7], deferred: 0 },
    { what: 'has not reported its log', isr: [1, 2], ends: [], deferred: 0 },
    { what: 'is needed as a successor', isr: [1], ends: [0], deferred: 0 },
  ])('number $deferred if a replica outside the ISR $what', async ({ isr, ends, deferred }) => {
    const rig = await slicedRig(2);
    const lossy = [2, 3]
      .filter((node) => !isr.includes(node))
      .flatMap((node) =>
        ends.map((end) => ({ node: nodeId(node), lastTerm: term(0), end: offset(end), failed: false })),
      );
    rig.apply(...elected(1, 2).map((record) => ({ ...record, isr: isr.map(nodeId), lossy })));
    expect(rig.hosting.deferred).toBe(deferred);
  });

  it('are not deferred for followers that have to rejoin the ISR', async () => {
    const rig = await slicedRig(2);
    rig.apply(...elected(2, 2).map((record) => ({ ...record, isr: [2, 3].map(nodeId) })));
    expect(termsOf(rig)).toEqual([2, 2, 2, 2, 2]);
  });

  it('are not deferred for a log that ends above its high watermark', async () => {
    const rig = await slicedRig(1);
    rig.hosting.use(topicIdOf(1), 0).replica.propose([{ bytes: batchOf(1), offsets: 1 }]);
    rig.apply(...elected(2, 2));
    rig.apply(...elected(1, 3));
    expect(termsOf(rig)).toEqual([3, 2, 2, 2, 2]);
  });

  it('are not deferred after a restart where another node leads', async () => {
    const rig = new HostingRig([], 2);
    rig.apply(...created(1, 'orders', [2, 2, null]));
    await rig.clock.advance(10);
    expect([rig.hosting.deferred, termsOf(rig)]).toEqual([1, [1, 1, 0]]);
  });

  it('end with an outage, after which only the reopened partition serves', async () => {
    const rig = await slicedRig(2);
    const [{ hosting }, group] = [rig, groupId(GROUP)];
    const old = hosting.partition(topicIdOf(1), 0);
    const seen = () => [hosting.stageOf(group), hosting.deferred, old.failed, hosting.willLead(old)];
    rig.apply(...elected(3, 2));
    expect(seen()).toEqual(['dormant', 5, null, false]);
    hosting.takeOffline(group, 'a conflict');
    rig.apply(...elected(1, 3));
    expect(hosting.use(topicIdOf(1), 0).replica.term).toBe(1);
    expect(seen()).toEqual(['failed', 4, 'a conflict', false]);
    hosting.reopen(group);
    await rig.clock.advance(100);
    expect(seen()).toEqual(['active', 0, 'a conflict', false]);
    expect([hosting.use(topicIdOf(1), 0).failed, hosting.outages]).toEqual([null, 1]);
  });

  it('are dropped with their topic', async () => {
    const rig = await slicedRig(2);
    rig.apply(...elected(1, 2));
    rig.apply({ kind: 'topic-removed', topicId: topicIdOf(1) });
    expect(rig.hosting.deferred).toBe(0);
  });

  it('do not delay readiness after a restart, and read their logs without waiting for their assignments', async () => {
    const rig = new HostingRig([], 2);
    const loaded = (): readonly boolean[] => rig.hosting.all().map(({ producers }) => producers.covers);
    rig.apply(...created(1, 'orders', [1, 1, 1]));
    await rig.clock.advance(10);
    expect([rig.hosting.opening, rig.hosting.deferred, loaded()]).toEqual([0, 3, [true, true, true]]);
  });

  it('load their producer state ahead of the others when a request needs it', async () => {
    const rig = new HostingRig([], 2);
    rig.isBusy = true;
    rig.apply(...created(1, 'orders', Array(11).fill(1)));
    for (const open of rig.postponed.splice(0)) open();
    await rig.clock.advance(10);
    for (const start of rig.postponed) start();
    rig.hosting.use(topicIdOf(1), 9);
    const waiting = rig.hosting.all().slice(8);
    expect(waiting.map(({ producers }) => producers.covers)).toEqual([false, true, false]);
  });

  it.each([
    [1000, 0],
    [1001, 1001],
  ])('wait only on a node with many: of %i, %i', async (count, deferred) => {
    const rig = new HostingRig();
    rig.apply(...created(1, 'orders', Array(count).fill(1)));
    await rig.clock.advance(10);
    expect([rig.hosting.opening, rig.hosting.deferred]).toEqual([0, deferred]);
  });
});

describe('hosting', () => {
  it('starts replicas in a later turn when this one is long, by the metadata of then', async () => {
    const rig = new HostingRig();
    rig.isBusy = true;
    rig.apply(...created(1, 'orders', [2, 1]));
    expect(rig.work).toEqual([]);
    for (const open of rig.postponed.splice(0)) open();
    await rig.clock.advance(10);
    expect([rig.hosting.opening, rig.hosting.all().length]).toEqual([2, 0]);
    rig.apply(replicas(1, 2, 3));
    rig.isBusy = false;
    expect(rig.work).not.toContain(`delete ${GROUP}`);
    for (const start of rig.postponed) start();
    await rig.clock.advance(10);
    expect(rig.hosting.all().map(({ id, leading }) => [id.index, leading?.term])).toEqual([[1, 1]]);
    expect(rig.work).toContain(`deleted ${GROUP}`);
  });

  it('shares settings between the partitions of a topic, unless their replication factors differ', async () => {
    const rig = new HostingRig();
    rig.apply(...created(1, 'orders', [1, 1, 1]), replicas(1, 1, 2));
    await rig.clock.advance(10);
    const settings = rig.hosting.all().map((partition) => partition.settings);
    expect(settings.map(({ minInsyncReplicas }) => minInsyncReplicas)).toEqual([2, 3, 3]);
    expect(settings[1]).toBe(settings[2]);
  });

  it('opens what is assigned here, and leads what it is appointed to', async () => {
    const rig = new HostingRig();
    rig.hosting.apply(rig.image);
    rig.apply(...created(1, 'orders', [1, 2]));
    expect(rig.hosting.opening).toBe(2);
    await rig.clock.advance(10);
    expect(rig.hosting.opening).toBe(0);
    expect(rig.hosting.partition(topicIdOf(1), 0)?.leading).toMatchObject({ term: 1 });
    expect(rig.hosting.partition(topicIdOf(1), 1)?.leading).toBeNull();
  });

  it('a replica whose log has not failed goes on as it is when it is to be salvaged', async () => {
    const rig = new HostingRig();
    rig.hosting.apply(rig.image);
    rig.apply(...created(1, 'orders', [1]));
    await rig.clock.advance(10);
    const before = rig.hosting.partition(topicIdOf(1), 0);
    const salvaged = rig.hosting.salvage(groupId(GROUP));
    await rig.clock.advance(10);
    expect(await salvaged).toBeNull();
    expect(rig.hosting.partition(topicIdOf(1), 0)).toBe(before);
  });

  it('does nothing before its own registration is applied', () => {
    const rig = new HostingRig();
    const other = applyRecords(emptyImage(), [...registered(2), ...created(1, 'orders', [2])], offset(0), term(1));
    rig.hosting.apply(other);
    expect(rig.work).toEqual([]);
  });

  it('logs found on disk that the metadata does not assign here are deleted, others are not', async () => {
    const rig = new HostingRig([GROUP, `${topicIdOf(9)}:3`, 'metadata']);
    rig.image = applyRecords(rig.image, created(1, 'orders', [1]), offset(rig.image.end), term(1));
    rig.hosting.apply(rig.image);
    await rig.clock.advance(10);
    expect(rig.work.filter((line) => line.startsWith('delete '))).toEqual([`delete ${topicIdOf(9)}:3`]);
  });

  it('a partition that leaves and comes back while its log is being opened or deleted: one thing after the other', async () => {
    const rig = new HostingRig();
    rig.slowness = 100;
    rig.hosting.apply(rig.image);
    rig.apply(...created(1, 'orders', [1]));
    await rig.clock.advance(10);
    rig.apply(replicas(1, 2, 3));
    await rig.clock.advance(10);
    rig.apply(replicas(2, 1, 2, 3));
    await rig.clock.advance(1000);
    expect(rig.work).toEqual([
      `open ${GROUP}`,
      `opened ${GROUP}`,
      `delete ${GROUP}`,
      `deleted ${GROUP}`,
      `open ${GROUP}`,
      `opened ${GROUP}`,
    ]);
    expect(rig.hosting.partition(topicIdOf(1), 0)).not.toBeNull();
  });

  it('one that leaves before its opening began is never opened', async () => {
    const rig = new HostingRig();
    rig.slowness = 100;
    rig.hosting.apply(rig.image);
    rig.apply(...created(1, 'orders', [1]));
    rig.apply(replicas(1, 2, 3));
    rig.apply(replicas(2, 1, 2, 3));
    rig.apply(replicas(3, 2, 3));
    await rig.clock.advance(1000);
    expect(rig.work.filter((line) => line.startsWith('open '))).toHaveLength(1);
    expect(rig.work.at(-1)).toBe(`deleted ${GROUP}`);
    expect(rig.hosting.partition(topicIdOf(1), 0)).toBeNull();
  });

  it('hosts nothing any more once it is closed: metadata may still come while the node stops', async () => {
    const rig = new HostingRig();
    rig.hosting.apply(rig.image);
    rig.apply(...created(1, 'orders', [1]));
    await rig.clock.advance(10);
    rig.hosting.close();
    rig.apply(...registered(4));
    await rig.clock.advance(10);
    expect(rig.work).toEqual([`open ${GROUP}`, `opened ${GROUP}`]);
    expect(rig.hosting.all()).toEqual([]);
  });

  it('an empty log votes in a quorum partition only when nobody led it before, or it was created before our eyes (M25)', async () => {
    const votersOf = async (leaderTerm: number, watching: boolean): Promise<number | null> => {
      const rig = new HostingRig();
      if (watching) rig.hosting.apply(rig.image);
      rig.apply(...quorum(leaderTerm));
      await rig.clock.advance(10);
      return rig.recovered.get(groupId(GROUP))?.initialVoters?.length ?? null;
    };
    expect(await votersOf(0, false)).toBe(3);
    expect(await votersOf(4, true)).toBe(3);
    expect(await votersOf(4, false)).toBeNull();
  });

  it('an empty log that begins anew where its leader does knows the voters, though no record there names them', async () => {
    const rig = new HostingRig();
    rig.apply(...quorum(4));
    await rig.clock.advance(10);
    const replica = present(rig.hosting.partition(topicIdOf(1), 0), 'the partition').replica;
    expect(replica.status().voters).toBeNull();
    const start = { end: offset(50), term: term(4) };
    const reset = { kind: 'reset', term: term(5), progressId: 1, start, termStart: start.end } as const;
    replica.receive(nodeId(2), { ...reset, highWatermark: start.end }, Buffer.alloc(0));
    expect(replica.status()).toMatchObject({
      role: 'follower',
      leader: 2,
      voters: [{ node: 1 }, { node: 2 }, { node: 3 }],
    });
  });

  it('the directory of the longest topic name that Kafka allows is a file name', () => {
    const topic = { name: 'x'.repeat(249), id: 'i'.repeat(22) } as never;
    expect(logDirectory(topic, 2 ** 31 - 1).length).toBeLessThanOrEqual(255);
    expect(logDirectory(topic, 0)).toContain(`-0.${'i'.repeat(22)}`);
  });

  it('directories are told apart by topic id', () => {
    expect(logDirectory({ name: 'orders', id: 'abc' } as never, 2)).toBe('orders-2.abc');
  });
});

it('deletes the logs of a wide topic a few at a time', async () => {
  const rig = new HostingRig();
  rig.apply(...created(1, 'wide', Array(100).fill(1)));
  await rig.clock.advance(1);
  rig.slowness = 10;
  rig.apply({ kind: 'topic-removed', topicId: topicIdOf(1) });
  const count = (verb) => rig.work.filter((step) => step.startsWith(`${verb} `)).length;
  await rig.clock.advance(5);
  expect(count('delete')).toBe(16);
  await rig.clock.advance(100);
  expect(count('deleted')).toBe(100);
});
