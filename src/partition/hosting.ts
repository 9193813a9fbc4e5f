/**
 * Which topic partitions this node hosts, by the applied metadata: opens and closes their logs, makes their replicas,
 * and tells each replica what the metadata says about it.
 *
 * ```
 *  image (new) ─ diff with image (old) ─▶ open + assign | assign | configure | remove
 * ```
 *
 * Nothing is hosted before the node has applied its own registration (docs/internals/replication.md), and a log is deleted only because
 * applied metadata *removed* its topic or assignment: an image that includes the own registration is never so old
 * that it does not know a partition which this directory learned of earlier.
 */
import { assert, groupId, present, term } from '../../raft/index.ts';
import type { Assignment, GroupId, Incarnation, Message, NodeId, RecoveredLog, Term, Voter } from '../../raft/index.ts';
import { describeFailure, DiskError, lastingFailure, PLAIN_LOG } from '../../storage/index.ts';
import type { LogLife, LogSettings, ReplicaLog, Salvaged, Store, WorkBudget } from '../../storage/index.ts';
import { commitIsrSize, replicationFactorOf, topicChanges } from '../cluster/metadata/index.ts';
import type { MetadataImage, Partition as PartitionRecord, Topic, TopicChange } from '../cluster/metadata/index.ts';
import type { LogSink } from '../platform/ports/index.ts';
import type { Replica } from '../replication/replica/index.ts';
import { BackgroundLoads } from './background-loads.ts';
import { DeferredAssignments } from './deferred-assignments.ts';
import type { DeferralOptions } from './deferred-assignments.ts';
import { quarantineRecords } from './orphan-logs.ts';
import { Partition } from './partition.ts';
import type { PartitionHooks } from './partition.ts';
import type { PartitionSettings } from './partition-settings.ts';
import { Traffic } from './traffic.ts';
import { UncheckedLogs } from './unchecked-logs.ts';

export interface ReplicaSpec {
  readonly group: GroupId;
  readonly policy: 'isr' | 'quorum';
  readonly log: ReplicaLog;
  readonly recovered: RecoveredLog;
  readonly notify: (notice: Parameters<Partition['notice']>[0]) => void;
}

export interface HostingOptions {
  readonly self: NodeId;
  readonly incarnation: Incarnation;
  readonly store: Store;
  readonly budget: Pick<WorkBudget, 'exhausted' | 'later'>;
  readonly deferral: DeferralOptions;
  readonly sink: LogSink;
  readonly hooks: PartitionHooks;
  readonly settingsOf: (topic: Topic, image: MetadataImage, index: number) => PartitionSettings;
  /** Opens (or hands over, when it was opened before the registration) the group's log. */
  readonly openLog: (group: GroupId, directory: string, settings: LogSettings) => Promise<ReplicaLog>;
  /** The log is about to be deleted: `openLog` must not hand it over. */
  readonly forgetLog: (group: GroupId) => void;
  /** Makes the replica and connects it to messages and ticks. */
  readonly startReplica: (spec: ReplicaSpec) => Replica;
  /** Whether this node has truncated metadata records that may have been committed. */
  readonly metadataTruncated?: () => boolean;
  readonly stopReplica: (group: GroupId) => void;
  /** The log cannot be used, or not even be made: `partition` has failed, saying why. */
  readonly onUnusable: (partition: Partition) => void;
}

/** One partition on its way to being hosted, or hosted. */
interface Entry {
  readonly group: GroupId;
  /** As of the last change to this partition or to the topic's configs. */
  topic: Topic;
  record: PartitionRecord;
  /** Null while its log is being opened; one whose log cannot be used has failed. */
  partition: Partition | null;
  /** Set when it was removed while its log was being opened. */
  removed: boolean;
}

/** A partition's settings, and all that they depend on. */
interface DerivedSettings {
  readonly settings: PartitionSettings;
  readonly image: MetadataImage;
  readonly topic: Topic;
  readonly record: PartitionRecord;
}

export function partitionGroup(topicId: string, index: number): GroupId {
  return groupId(`${topicId}:${index}`);
}

/** Names of files end at 255 bytes; a topic's may have 249 of them, its id 22, the number of a partition 10. */
const TOPIC_CHARACTERS_MAX = 200;

/** Name of the log directory below `logs/`: readable first (a very long topic name only in part), unique by the topic's id. */
export function logDirectory(topic: Topic, index: number): string {
  return `${topic.name.slice(0, TOPIC_CHARACTERS_MAX)}-${index}.${topic.id}`;
}

const ALL_TERMS = term(2 ** 31 - 1);

export class Hosting {
  readonly traffic = new Traffic();
  readonly #options: HostingOptions;
  readonly #entries = new Map<GroupId, Entry>();
  /** The entries whose log has not been opened yet. */
  readonly #opening = new Set<Entry>();
  readonly #quorum = new Set<Entry>();
  /** Openings and deletions of each group's log under way: one after the other, since a partition may leave and come back. */
  readonly #work = new Map<GroupId, Promise<void>>();
  readonly #deferred: DeferredAssignments;
  readonly #loads = new BackgroundLoads();
  readonly #unchecked = new UncheckedLogs(this.#loads);
  #image: MetadataImage | null = null;
  /** What `all` answers; null: to be gathered anew. */
  #hosted: readonly Partition[] | null = null;
  #lastSettings: DerivedSettings | null = null;
  #closed = false;

  constructor(options: HostingOptions) {
    this.#options = options;
    this.#deferred = new DeferredAssignments(
      options.deferral,
      (group) =>
        this.#assign(present(this.#entries.get(group), 'a deferred replica'), present(this.#image, 'an image')),
      this.#unchecked,
    );
  }

  /** The hosted partition, or null when it is not hosted or its log is still being opened. Its role may be outdated: see `use`. */
  partition(topicId: string, index: number): Partition | null {
    return this.#entries.get(partitionGroup(topicId, index))?.partition ?? null;
  }

  /** Like `partition`, for serving a request: its role is that of the applied metadata, and its producer state is loaded or loading. */
  use(topicId: string, index: number): Partition | null {
    const group = partitionGroup(topicId, index);
    this.#deferred.run(group);
    const partition = this.#entries.get(group)?.partition ?? null;
    partition?.producers.load();
    return partition;
  }

  /** The hosted partitions, in the roles of the applied metadata. */
  useAll(): readonly Partition[] {
    for (const { replica } of this.all()) this.#deferred.run(replica.group);
    return this.all();
  }

  /** What its deferred assignment makes it; null if it has none. For reports, which must not end the deferral. */
  deferredRole({ replica: { group }, failed }: Partition): { role: 'leader' | 'follower' | 'idle'; term: Term } | null {
    if (failed !== null || !this.#deferred.has(group)) return null;
    const { leader, leaderTerm } = present(this.#entries.get(group), 'a deferred replica').record;
    return { role: leader === null ? 'idle' : leader === this.#options.self ? 'leader' : 'follower', term: leaderTerm };
  }

  willLead(partition: Partition): boolean {
    return this.deferredRole(partition)?.role === 'leader';
  }

  /** Call before the replica receives a message. Leaders set the pace: an idle follower's greetings would flood a saturated one. */
  beforeMessage(group: GroupId, kind: Message['kind']): void {
    if (kind !== 'append-reply') this.#deferred.run(group);
  }

  /** Hosted replicas whose log files have yet to be checked. */
  get unchecked(): number {
    return this.#unchecked.size;
  }

  /** Idle replicas that have yet to be given their newest assignment. */
  get deferred(): number {
    return this.#deferred.size;
  }

  all(): readonly Partition[] {
    this.#hosted ??= [...this.#entries.values()].flatMap(({ partition }) => (partition === null ? [] : [partition]));
    return this.#hosted;
  }

  /** The hosted partitions with `replication=quorum`. */
  quorumPartitions(): readonly Partition[] {
    return [...this.#quorum].flatMap(({ partition }) => partition ?? []);
  }

  /** What the group's log (null: any log) has accepted waits for space. */
  refuseWaiting(group: GroupId | null, reason: string): void {
    for (const entry of this.#entries.values())
      if (group === null || group === entry.group) entry.partition?.refuseWaiting(reason);
  }

  /** Partitions whose log is still being opened. */
  get opening(): number {
    return this.#opening.size;
  }

  /** Brings what is hosted in line with `image`. Ignored until the image holds this life's registration, and once closed. */
  apply(image: MetadataImage): void {
    if (this.#closed) return;
    const broker = image.brokers.get(this.#options.self);
    if (broker === undefined || broker.incarnation !== this.#options.incarnation) return;
    const previous = this.#image;
    this.#image = image;
    const changes = topicChanges(previous, image);
    for (const { before } of changes)
      if (before !== undefined && !image.topicsByName.has(before.name)) this.traffic.drop(before.name);
    const everything =
      previous === null ||
      previous.brokers !== image.brokers ||
      previous.clusterConfigs !== image.clusterConfigs ||
      previous.brokerConfigs !== image.brokerConfigs;
    const idle: Entry[] = [];
    for (const topic of everything ? image.topicsById.values() : changes.flatMap(({ after }) => after ?? [])) {
      const before = previous?.topicsById.get(topic.id);
      const known = previous === null ? Infinity : (before?.partitions.length ?? 0);
      const hasSameSettings = before?.configs === topic.configs && before.importing === topic.importing;
      const settled = !everything && hasSameSettings ? before.partitions : [];
      for (const record of topic.partitions)
        if (settled[record.index] !== record) this.#follow(topic, record, image, record.index >= known, idle);
    }
    if (previous?.brokers !== image.brokers) this.#deferred.giveHeadStart();
    if (idle.length > this.#deferred.atOnceMax) for (const { group } of idle) this.#deferred.add(group);
    else for (const entry of idle) this.#assign(entry, image);
    for (const change of changes) this.#removeUnassigned(change);
    if (previous === null) this.#deleteOrphans(image);
  }

  /**
   * Nothing is hosted from now on. Metadata that was committed before may still be read: a replica made of it would begin
   * with the term, the vote and the end that its log had when it was opened.
   */
  close(): void {
    this.#closed = true;
    this.#deferred.close();
    this.#unchecked.clear();
    for (const entry of this.#entries.values()) {
      entry.removed = true;
      entry.partition?.close();
    }
    this.#entries.clear();
    this.#opening.clear();
    this.#quorum.clear();
    this.#hosted = null;
  }

  /** `created`: it came into being while this life of the node watched. If its assignment can wait, it is added to `idle`. */
  #follow(topic: Topic, record: PartitionRecord, image: MetadataImage, created: boolean, idle: Entry[]): void {
    const group = partitionGroup(topic.id, record.index);
    const entry = this.#entries.get(group);
    const mine = record.replicas.includes(this.#options.self);
    if (!mine) return;
    if (entry === undefined) return this.#open(group, topic, record, image, created);
    entry.topic = topic;
    entry.record = record;
    const { partition } = entry;
    if (partition === null || partition.failed !== null) return;
    const { minInsyncReplicas } = partition.settings;
    this.#configure(entry, partition, image);
    if (partition.settings.minInsyncReplicas === minInsyncReplicas && this.#mayDefer(entry, partition, image))
      idle.push(entry);
    else this.#assign(entry, image);
  }

  #open(group: GroupId, topic: Topic, record: PartitionRecord, image: MetadataImage, created: boolean): void {
    const entry: Entry = { group, topic, record, partition: null, removed: false };
    this.#entries.set(group, entry);
    this.#opening.add(entry);
    if (record.replication === 'quorum') this.#quorum.add(entry);
    this.#openLog(entry, image, created);
  }

  #openLog(entry: Entry, image: MetadataImage, created: boolean): void {
    const { group, topic, record } = entry;
    const settings = this.#settingsOf(topic, record, image);
    this.#after(group, async () => {
      if (entry.removed) return;
      const log = await this.#options.openLog(group, logDirectory(topic, record.index), settings.log);
      const { budget, self } = this.#options;
      if (!log.isChecked && !mayStayUnchecked(entry, self, log, settings)) await log.check();
      if (!budget.exhausted()) return this.#opened(entry, log, settings, created);
      // Starting thousands of replicas in one turn would take longer than an election timeout.
      await new Promise<void>((resolve) => {
        budget.later(() => {
          this.#opened(entry, log, settings, created);
          resolve();
        });
      });
    });
  }

  /**
   * The replica serves nothing from now on, because of `reason`; its log stays as it is. Null when it is not hosted, or
   * offline already.
   */
  takeOffline(group: GroupId, reason: string): Partition | null {
    const partition = this.#entries.get(group)?.partition ?? null;
    if (partition === null || partition.failed !== null) return null;
    partition.fail(reason);
    this.#unchecked.delete(group);
    this.#options.stopReplica(group);
    return partition;
  }

  /** Deletes the log of a replica that is offline, and begins anew with an empty one: its leader sends everything again. */
  rebuild(group: GroupId): void {
    const entry = this.#entries.get(group);
    const image = this.#image;
    if (entry === undefined || entry.partition === null || image === null) return;
    assert(entry.partition.failed !== null, () => `${group} is to be rebuilt, but is well`);
    this.#drop(entry, entry.partition);
    this.#delete(group);
    this.#openLog(entry, image, false);
  }

  /**
   * Cuts the log of a replica that is offline before its damage, and begins again with what is left. Null: its log has not
   * failed. Rejects with `DiskError`: then it is as it was.
   */
  salvage(group: GroupId): Promise<Salvaged | null> {
    const again = (): void => {
      const entry = this.#entries.get(group);
      if (entry === undefined || entry.partition === null || this.#image === null) return;
      this.#drop(entry, entry.partition);
      this.#openLog(entry, this.#image, false);
    };
    return new Promise((resolve, reject) => {
      this.#after(group, () =>
        this.#options.store.salvageLog(group).then((salvaged) => {
          // Else the log is open as it was, and its replica goes on.
          if (salvaged !== null) again();
          resolve(salvaged);
        }, reject),
      );
    });
  }

  /** Another replica is to take the place of one that was offline. */
  #drop(entry: Entry, offline: Partition): void {
    offline.close();
    entry.partition = null;
    this.#hosted = null;
  }

  /** Resolves when all that is under way with the group's log is done. */
  async settled(group: GroupId): Promise<void> {
    await this.#work.get(group);
  }

  /** Does `work` on a group's log when all earlier work on it is done. */
  #after(group: GroupId, work: () => Promise<void>): void {
    const before = this.#work.get(group);
    const done = before === undefined ? work() : before.then(work);
    this.#work.set(group, done);
    void done.then(() => {
      if (this.#work.get(group) === done) this.#work.delete(group);
    });
  }

  #delete(group: GroupId): void {
    this.#options.forgetLog(group);
    const left = (error: unknown): void => {
      if (!(error instanceof DiskError)) throw error;
      this.#options.sink.log('error', 'cannot delete log files', { group, reason: error.message });
    };
    this.#after(group, () => this.#options.store.deleteLog(group).then(undefined, left));
  }

  #opened(entry: Entry, log: ReplicaLog, settings: PartitionSettings, created: boolean): void {
    // Removed, and its deletion waits for this opening; or the node closes.
    if (entry.removed) return;
    this.#opening.delete(entry);
    const { topic, record } = entry;
    const image = this.#image;
    assert(image !== null, 'a log was opened without an image');
    const id = { topicId: topic.id, topic: topic.name, index: record.index };
    const partition = new Partition(id, settings, this.#options.hooks, this.traffic.of(id.topic));
    const failure = lastingFailure(log);
    if (failure !== null) partition.fail(describeFailure(failure));
    const restarted = !created && (record.leaderTerm > 0 || log.recovered.hardState.term > 0);
    const replica = this.#options.startReplica({
      group: entry.group,
      policy: record.replication,
      log,
      recovered: { restarted, ...log.recovered, initialVoters: initialVoters(record, log, created) },
      notify: (notice) => {
        partition.notice(notice);
        // The record that names the voters may lie below where its leader's log begins, and never come.
        if (notice.kind === 'log-cut' && record.replication === 'quorum' && log.logStart > 0)
          partition.replica.input({ kind: 'bootstrap', voters: record.voters });
      },
    });
    partition.attach(replica);
    entry.partition = partition;
    this.#hosted = null;
    if (failure !== null) {
      this.#options.stopReplica(entry.group);
      return this.#options.onUnusable(partition);
    }
    this.#configure(entry, partition, image);
    if (!created && image.brokers.get(this.#options.self)?.fenced === true) this.#deferred.restartWait();
    const isOneOfMany = !created && this.#entries.size > this.#deferred.atOnceMax;
    const isDeferred = isOneOfMany && this.#mayDefer(entry, partition, image);
    if (!log.isChecked) this.#unchecked.add(partition);
    if (!isDeferred) partition.producers.load();
    else if (log.isChecked) this.#loads.add(partition.producers);
    // Where another node leads already, this one catches up while it is fenced, and rejoins as soon as it is ready.
    const { leader } = entry.record;
    if (!isDeferred || (log.isChecked && leader !== null && leader !== this.#options.self)) this.#assign(entry, image);
    else this.#deferred.add(entry.group);
  }

  #mayDefer(entry: Entry, partition: Partition, image: MetadataImage): boolean {
    const [{ record }, { self }] = [entry, this.#options];
    const needs = (node: NodeId): boolean =>
      image.brokers.get(node)?.fenced === false && needsRepair(record, node, partition);
    if (record.leader === self ? record.replicas.some(needs) : record.leader !== null && needs(self)) return false;
    return isIdle(entry, partition);
  }

  /** Neighbours in a topic share one object. Deriving it takes some twenty config lookups. */
  #settingsOf(topic: Topic, record: PartitionRecord, image: MetadataImage): PartitionSettings {
    const last = this.#lastSettings;
    if (last?.image === image && last.topic === topic && replicatesAlike(last.record, record)) return last.settings;
    const settings = this.#options.settingsOf(topic, image, record.index);
    this.#lastSettings = { settings, image, topic, record };
    return settings;
  }

  #configure({ topic, record }: Entry, partition: Partition, image: MetadataImage): void {
    const settings = this.#settingsOf(topic, record, image);
    partition.configure(settings);
    if (!sameSettings(partition.replica.log.settings, settings.log)) void partition.replica.log.configure(settings.log);
    // Whoever is in the ISR of metadata that knows this life of the node has caught up in this life, or was elected with loss.
    if (partition.replica.log.lossy && record.isr.includes(this.#options.self)) partition.replica.log.noteCaughtUp();
  }

  #assign({ group, partition, record }: Entry, image: MetadataImage): void {
    this.#deferred.delete(group);
    if (partition === null || partition.failed !== null) return;
    if (this.#unchecked.has(group)) void this.#unchecked.check(group);
    if (record.reportedVoters !== undefined)
      partition.replica.input({ kind: 'election-floor', position: record.reportedVoters.position });
    if (record.replication === 'isr') {
      const required = commitIsrSize(image, record, partition.settings.minInsyncReplicas ?? 1);
      const assignment = assignmentOf(record, image, required);
      partition.replica.input({
        kind: 'assign',
        // The controller may have compared the wrong replicas if it lacked metadata that this node had.
        assignment:
          this.#options.metadataTruncated?.() === true ? { ...assignment, uncomparedTerm: ALL_TERMS } : assignment,
      });
    }
  }

  #removeUnassigned({ before, after }: TopicChange): void {
    for (const old of before?.partitions ?? []) {
      const record = after?.partitions[old.index];
      if (record === old || record?.replicas.includes(this.#options.self) === true) continue;
      const entry = this.#entries.get(partitionGroup(old.topicId, old.index));
      if (entry === undefined) continue;
      this.#entries.delete(entry.group);
      this.#opening.delete(entry);
      this.#quorum.delete(entry);
      this.#deferred.delete(entry.group);
      this.#unchecked.delete(entry.group);
      this.#hosted = null;
      entry.removed = true;
      this.#options.sink.log('info', 'partition removed', { topic: entry.topic.name, partition: entry.record.index });
      entry.partition?.close();
      if (entry.partition !== null) this.#options.stopReplica(entry.group);
      this.#delete(entry.group);
    }
  }

  /** Logs on disk that the metadata no longer knows: their topics were removed while this node was away. */
  #deleteOrphans(image: MetadataImage): void {
    for (const { group, directory } of this.#options.store.groups) {
      const [topicId = '', index = ''] = group.split(':');
      if (index === '') continue;
      const record = image.topicsById.get(topicId)?.partitions[Number(index)];
      if (record?.replicas.includes(this.#options.self) === true) continue;
      if (this.#options.metadataTruncated?.() === true) {
        this.#after(group, async () => {
          const log = await this.#options.openLog(group, directory, PLAIN_LOG);
          if ((await quarantineRecords(log)) && !this.#entries.has(group)) this.#delete(group);
        });
        continue;
      }
      this.#options.sink.log('info', 'log of a removed partition deleted', { directory });
      this.#delete(group);
    }
  }
}

/**
 * Whether nobody waits for the replica's next assignment. Coordinators and imports act on leadership without a request. A leader with
 * a timer has unreplicated records or an open ISR proposal, and a deposed one must turn its clients away. A queue's clients keep their
 * streams to its leader, and do not look it up again.
 */
function isIdle({ topic, record }: Entry, { leading, replica, settings }: Partition): boolean {
  if (record.replication !== 'isr' || topic.internal || topic.importing !== undefined) return false;
  // Until its new term commits, readers would miss the records above the high watermark.
  if (replica.highWatermark < replica.log.logEnd) return false;
  if (leading === null) return true;
  return leading.term === record.leaderTerm && replica.nextDue() === null && settings.queue === undefined;
}

/**
 * A replica outside the ELR has to catch up, or votes. A queue reads its log as soon as it is hosted. The next leader's term must be
 * new to the log: a replica persists a term before it appends or acknowledges in it, and that write waits for the check.
 */
function mayStayUnchecked({ record }: Entry, self: NodeId, log: ReplicaLog, { queue }: PartitionSettings): boolean {
  const nextTerm = record.leaderTerm + (record.leader === null ? 1 : 0);
  return record.elr.includes(self) && queue === undefined && log.recovered.hardState.term < nextTerm;
}

/** Whether the node's replica is outside the ISR and may lack records, or would be the only one that can succeed the leader. */
function needsRepair({ isr, elr, lossy }: PartitionRecord, node: NodeId, { logEnd, leading }: Partition): boolean {
  if (isr.includes(node)) return false;
  // In a rolling restart, the next node is about to stop.
  if (leading !== null) return true;
  return isr.length + elr.length < 2 || !lossy.some((report) => report.node === node && report.end === logEnd);
}

/**
 * Fenced brokers count as not registered: they may follow, but not be in the ISR. So do leaving ones that are out of it: the
 * controller would refuse them, and while a proposal is open, nothing is committed without its members.
 */
function assignmentOf(record: PartitionRecord, image: MetadataImage, minInsyncReplicas: number): Assignment {
  const { leader, leaderIncarnation } = record;
  return {
    term: record.leaderTerm,
    version: record.version,
    leader: leader === null || leaderIncarnation === null ? null : { node: leader, incarnation: leaderIncarnation },
    replicas: record.replicas.map((node) => {
      const broker = image.brokers.get(node);
      const mayCount = broker !== undefined && !broker.fenced && (!broker.leaving || record.isr.includes(node));
      // A demoted one joins only an ISR that cannot commit without it.
      const isSpared =
        broker?.demotion !== undefined && !record.isr.includes(node) && record.isr.length >= minInsyncReplicas;
      return { node, incarnation: mayCount && !isSpared ? broker.incarnation : null };
    }),
    isr: record.isr,
    minInsyncReplicas,
    uncleanTerm: record.uncleanTerm,
    uncomparedTerm: record.uncomparedTerm,
  };
}

/**
 * The first voters of a quorum partition. They are the same for whoever asks and whenever: a replica whose disk was replaced before the
 * first election is another voter, and would else be counted by some and not by others. One that begins with nothing
 * although the partition has had a leader may have forgotten its vote: it waits until the log names voters, and votes for
 * nobody until then (docs/internals/replication.md, voters are directories). One that was `created` before our eyes has
 * never had anything to forget.
 */
function initialVoters(record: PartitionRecord, log: ReplicaLog, created: boolean): readonly Voter[] | null {
  if (record.replication !== 'quorum') return null;
  const empty = log.recovered.hardState.term === 0 && log.recovered.logEnd === 0;
  return empty && !created && record.leaderTerm > 0 ? null : record.voters;
}

function replicatesAlike(a: PartitionRecord, b: PartitionRecord): boolean {
  return a.replication === b.replication && replicationFactorOf(a) === replicationFactorOf(b);
}

function sameSettings(a: LogSettings, b: LogSettings): boolean {
  return (
    a.flush === b.flush &&
    a.segmentBytesMax === b.segmentBytesMax &&
    a.retentionMs === b.retentionMs &&
    a.retentionBytes === b.retentionBytes &&
    a.indexIntervalBytes === b.indexIntervalBytes &&
    a.compact === b.compact &&
    a.delete === b.delete &&
    a.deleteRetentionMs === b.deleteRetentionMs &&
    (Object.keys(a.life) as readonly (keyof LogLife)[]).every((key) => a.life[key] === b.life[key])
  );
}
