/** When the log of a failed replica is reported, reopened or rebuilt, and when it is kept: gate by gate. */
import { describe, expect, it } from 'vitest';
import { groupId, incarnation, METADATA_GROUP, nodeId } from '../../../raft/index.ts';
import type { GroupId } from '../../../raft/index.ts';
import type { LogFailure } from '../../../storage/index.ts';
import type { ReportFailedReplicas } from '../../../src/cluster/controller/index.ts';
import type { MetadataImage, Partition as PartitionRecord } from '../../../src/cluster/metadata/index.ts';
import { emptyImage } from '../../../src/cluster/metadata/index.ts';
import { FailedReplicas } from '../../../src/partition/recovery/failed-replicas.ts';
import type { FailedReplicasPorts } from '../../../src/partition/recovery/failed-replicas.ts';
import { nextState, OPENING } from '../../../src/partition/hosting/replica-stage.ts';
import type { Outage, ReplicaEvent, ReplicaState } from '../../../src/partition/hosting/replica-stage.ts';
import { ManualClock } from '../../cluster/controller/manual-clock.ts';

const GROUP = groupId('id:0');
const DAMAGE: LogFailure = {
  kind: 'damaged',
  path: '/data/logs/t-0/0.log',
  position: 77,
  reason: 'the CRC does not match',
};

const MARKED = [{ node: 1, lastTerm: 0, end: 0, failed: true }];

/** Node 1 with a replica of t-0 whose leader is in term 5, as seen by its metadata. */
class Rig {
  readonly clock = new ManualClock();
  readonly reports: ReportFailedReplicas['replicas'][number][] = [];
  readonly rebuilt: GroupId[] = [];
  readonly rebuiltAt: number[] = [];
  readonly reopenedAt: number[] = [];
  readonly lines: string[] = [];
  readonly deaths: string[] = [];
  readonly failed: FailedReplicas;
  #image: MetadataImage = emptyImage();
  state: ReplicaState = { ...OPENING, stage: 'active' };

  constructor() {
    const replica = { group: GROUP, log: { logEnd: 7, lossy: false }, core: { log: { terms: [{ term: 4 }] } } };
    const partition = { id: { topicId: 'id', topic: 't', index: 0 }, replica };
    const ports = {
      self: { node: nodeId(1), incarnation: incarnation('life') },
      clock: this.clock,
      sink: {
        log: (_level: string, message: string, fields: object) =>
          this.lines.push(`${message} ${JSON.stringify(fields)}`),
      },
      image: () => this.#image,
      fatal: (reason: string) => this.deaths.push(reason),
      client: {
        ask: (command: ReportFailedReplicas) => {
          this.reports.push(...command.replicas);
          return Promise.resolve({ kind: 'unknown', reason: 'lost' });
        },
      },
      hosting: {
        recovering: () => [{ partition, state: this.state, record: this.#image.topicsById.get('id')?.partitions[0] }],
        withheld: { replicas: () => new Map() },
        takeOffline: () => this.state.outage === null && this.fail('log-failed'),
        reopen: () => {
          this.reopenedAt.push(this.clock.now());
          this.#advance({ kind: 'reopen', now: this.clock.now() });
        },
        rebuild: (group: GroupId) => {
          this.rebuilt.push(group);
          this.rebuiltAt.push(this.clock.now());
          this.#advance({ kind: 'rebuild', now: this.clock.now() });
          this.open(true);
        },
      },
    };
    this.failed = new FailedReplicas(ports as unknown as FailedReplicasPorts);
    this.apply({});
  }

  #advance(event: ReplicaEvent): void {
    this.state = nextState(this.state, event);
  }

  fail(cause: Outage['cause']): void {
    this.#advance({ kind: 'fault', outage: { cause, reason: cause, term: 5, since: this.clock.now() } });
    this.failed.onImage();
  }

  open(isIncomplete = false): void {
    this.#advance({ kind: 'opened', activity: { isChecked: true, hasHoles: false, isIncomplete } });
  }

  apply(change: Partial<PartitionRecord>): void {
    const nodes = [1, 2, 3].map((node) => nodeId(node));
    const record = {
      topicId: 'id',
      index: 0,
      replicas: nodes,
      isr: nodes,
      elr: [],
      lossy: [],
      leader: 2,
      leaderTerm: 5,
      version: 8,
      replication: 'isr',
      ...change,
    };
    this.#image = {
      ...emptyImage(),
      topicsById: new Map([['id', { partitions: [record] }]]),
    } as unknown as MetadataImage;
    this.failed.onImage();
  }

  /** Metadata as it is once the report is through. */
  applyTakenOut(change: Partial<PartitionRecord> = {}): void {
    this.apply({ isr: [nodeId(2), nodeId(3)], leaderTerm: 6 as never, version: 9, lossy: MARKED, ...change });
  }
}

describe('a log that failed', () => {
  it('is reported with the version that is applied, until metadata shows it, and then made anew', async () => {
    const rig = new Rig();
    rig.failed.onLogFailure(GROUP, DAMAGE);
    expect(rig.reports).toEqual([{ topicId: 'id', partition: 0, version: 8 }]);
    await rig.clock.advance(200);
    expect(rig.reports).toHaveLength(2);
    expect(rig.rebuilt).toEqual([]);
    rig.applyTakenOut();
    expect(rig.rebuilt).toEqual([GROUP]);
    expect([rig.state.stage, rig.failed.offline]).toEqual(['rebuilding', 0]);
  });

  it.each<readonly [string, Partial<PartitionRecord>]>([
    ['in the ISR', { isr: [nodeId(1), nodeId(2)] }],
    ['known by its log position', { lossy: [{ node: nodeId(1), lastTerm: 1, end: 5, failed: false }] }],
    ['in the ELR', { elr: [nodeId(1)] }],
    ['its leader', { leader: nodeId(1) }],
    ['led in the term in which its old log was counted', { leaderTerm: 5 as never }],
  ])('is not rebuilt while the replica is %s', (_, change) => {
    const rig = new Rig();
    rig.failed.onLogFailure(GROUP, DAMAGE);
    rig.applyTakenOut(change);
    expect(rig.rebuilt).toEqual([]);
    rig.applyTakenOut();
    expect(rig.rebuilt).toEqual([GROUP]);
  });

  it.each<readonly [string, Partial<PartitionRecord>, string]>([
    ['while nobody leads', { leader: null }, 'flotilla partition recover'],
    ['when it is the only one', { replicas: [nodeId(1)], isr: [], leader: null }, 'it is the only replica'],
  ])('is kept %s, and the operator is told once', (_, change, text) => {
    const rig = new Rig();
    rig.failed.onLogFailure(GROUP, DAMAGE);
    rig.applyTakenOut(change);
    rig.fail('log-failed');
    rig.applyTakenOut(change);
    expect(rig.rebuilt).toEqual([]);
    expect(rig.lines.filter((line) => line.includes(text))).toHaveLength(1);
  });

  it('because it contradicts its leader is reported and kept: it may be right', () => {
    const rig = new Rig();
    rig.fail('conflict');
    expect(rig.reports).toHaveLength(1);
    rig.applyTakenOut();
    expect(rig.rebuilt).toEqual([]);
    expect(rig.lines.at(-1)).toContain('conflicts with');
  });

  it('again and again is made anew less and less often', async () => {
    const rig = new Rig();
    const begin = rig.clock.now();
    for (let at = 0; at < 40_000; at += 100) {
      rig.failed.onLogFailure(GROUP, DAMAGE);
      rig.applyTakenOut();
      await rig.clock.advance(100);
    }
    expect(rig.rebuiltAt.map((at) => at - begin)).toEqual([0, 1000, 3000, 7000, 15_000, 31_000]);
  });

  it('of the metadata group ends the process; a full disk ends nothing and takes nothing offline', () => {
    const rig = new Rig();
    rig.failed.onLogFailure(METADATA_GROUP, { ...DAMAGE, kind: 'full' });
    rig.failed.onLogFailure(GROUP, { ...DAMAGE, kind: 'full' });
    expect([rig.deaths, rig.reports, rig.failed.offline]).toEqual([[], [], 0]);
    rig.failed.onLogFailure(METADATA_GROUP, DAMAGE);
    expect(rig.deaths[0]).toContain('/data/logs/t-0/0.log at byte 77');
  });
});

describe('a log that could not be made', () => {
  const unmade = (rig: Rig): void => rig.fail('unmade');
  const alone = { replicas: [nodeId(1)], isr: [nodeId(1)], leader: nodeId(1) };

  it('is tried again, later and later, where it is the only replica, and not reported', async () => {
    const rig = new Rig();
    rig.apply(alone);
    for (const pause of [500, 500, 2000]) {
      unmade(rig);
      await rig.clock.advance(pause);
    }
    expect(rig.reports).toEqual([]);
    expect(rig.reopenedAt).toEqual([1000, 2000, 4000]);
  });

  it('is reported like any other where others can take its place', () => {
    const rig = new Rig();
    unmade(rig);
    expect(rig.reports).toMatchObject([{ topicId: 'id', partition: 0, version: 8 }]);
    expect(rig.reopenedAt).toEqual([]);
  });

  it('is tried again where its replicas vote and another leads: it never has', () => {
    const rig = new Rig();
    rig.apply({ replication: 'quorum', leader: nodeId(2) });
    unmade(rig);
    expect([rig.reports, rig.reopenedAt]).toMatchObject([[{ log: { failed: true, lossy: false } }], [1000]]);
  });
});

describe('a blocked replica', () => {
  it('reports no loss, waits for a new term, and is never rebuilt', async () => {
    const rig = new Rig();
    rig.fail('environment');
    expect([rig.reports, rig.reopenedAt]).toMatchObject([[{ log: { failed: true, lossy: false } }], []]);
    rig.applyTakenOut({ elr: [nodeId(1)] });
    for (let second = 0; second < 25; second += 1) {
      rig.fail('environment');
      await rig.clock.advance(1000);
    }
    expect([rig.reports.length, rig.rebuilt]).toEqual([1, []]);
    expect(rig.reopenedAt).toEqual([1000, 2000, 4000, 8000, 16_000, 24_000]);
  });

  it.each([
    [{ leader: null }, false, 1],
    [{ leader: null }, true, 0],
    [{}, false, 0],
    [{ replication: 'quorum' }, false, 1],
    [{ replication: 'quorum' }, true, 0],
  ])('with %j and half rebuilt %s, reports its return %i times', (change, isIncomplete, count) => {
    const rig = new Rig();
    rig.open(isIncomplete);
    rig.applyTakenOut(change);
    expect(rig.reports).toMatchObject(Array(count).fill({ log: { failed: false, lastTerm: 4, end: 7 } }));
  });
});
