/**
 * The invariants that are checked after every event, on the node that the event was for, by looking into it.
 *
 *   R1 P6  at most one leader per group and term, over all lives        P5  the high watermark of a life never falls
 *
 * ```
 *  event ─▶ what has changed?  image ─▶ `image-checks.ts`       log ─▶ `log-chains.ts`, `durable-copies.ts`, `metadata-log-checks.ts`
 *                              role, term, high watermark ─▶ `ballots.ts`, `copies.ts`, `committed-logs.ts`     life ─▶ `restarts.ts`
 * ```
 * It is called some hundred times a virtual second for each node: nothing is looked at that has not changed.
 */
import { groupId, includesVoter, isUpToDate, lastPosition, METADATA_GROUP, votersOf } from '../../raft/index.ts';
import type { TermStart } from '../../raft/index.ts';
import { partitionTier } from '../../src/cluster/metadata/index.ts';
import type { MetadataImage, Partition as PartitionRecord } from '../../src/cluster/metadata/index.ts';
import type { RunningNode } from '../../src/node/index.ts';
import type { Partition, PartitionId } from '../../src/partition/index.ts';
import { isHoleMark, readBatchHeader } from '../../storage/batch/index.ts';
import type { ReplicaLog } from '../../storage/index.ts';
import { DiskLog } from '../../storage/log/disk-log.ts';
import type { Replica } from '../../src/replication/replica/index.ts';
import { checked, countEvent } from '../activity.ts';
import type { SimCluster } from '../cluster/index.ts';
import { violated } from '../workload/history.ts';
import { Ballots } from './ballots.ts';
import { Bounds } from './bounds.ts';
import { ClusterTimes } from './cluster-times.ts';
import { CommittedLogs } from './committed-logs.ts';
import { watchCompaction } from './compaction-bound.ts';
import { judgeCommit, judgeEligible, judgeProposal } from './copies.ts';
import { CutRecords } from './cut-records.ts';
import { judgeNewestTerm } from './derived-state.ts';
import { DurableCopies } from './durable-copies.ts';
import type { FindReplica } from './find-replica.ts';
import { ImageChecks } from './image-checks.ts';
import { LogChains } from './log-chains.ts';
import { MetadataLogChecks } from './metadata-log-checks.ts';
import { OrderlyStops } from './orderly-stops.ts';
import { QueueLogs } from './queue-logs.ts';
import type { QueueStates } from './queue-states.ts';
import { watchResends } from './resent-batches.ts';
import { Restarts } from './restarts.ts';
import { StableOffsets } from './stable-offsets.ts';
import { judgeVoterDomains } from './failure-domains.ts';
import { VoterChanges } from './voter-changes.ts';
import { WholeDisks } from './whole-disks.ts';

/** What was last seen of one replica in one life. */
interface Seen {
  highWatermark: number;
  term: number;
  led: boolean;
  /** For messages. */
  readonly name: string;
  /** How many an open proposal of it names. */
  proposed: number;
  /** The newest term in which it leads and may send. */
  openedTerm: number;
  durableEnd: number;
  failed: boolean;
  end: number;
  newestTerm: TermStart | null;
  /** By the node's clock. */
  steppedAt: number;
  readonly isTwin: boolean;
  /** Before the step that is running, which may have cut the entry that names it. */
  votes: boolean;
}

/** A replica that was assigned again copies old entries that name it, but has no vote below its election floor. */
function votesInQuorum({ core }: Replica): boolean {
  const { config, electionFloor, log } = core;
  if (config.policy !== 'quorum' || !includesVoter(votersOf(core) ?? [], config.self)) return false;
  return electionFloor === null || isUpToDate(lastPosition(log), electionFloor);
}

function unseen(id: PartitionId | null, replica: Replica, isTwin: boolean): Seen {
  const { durableEnd } = replica;
  const name = id === null ? 'metadata' : `${id.topic}-${id.index}`;
  const known = { highWatermark: 0, term: 0, led: false, proposed: 0, openedTerm: 0, end: -1, newestTerm: null };
  return { ...known, steppedAt: -1, failed: false, durableEnd, name, isTwin, votes: votesInQuorum(replica) };
}

/** What the segments hold that end behind `start`, those included whose files compaction is just replacing. */
function bytesFrom(log: ReplicaLog, start: number): number {
  const segments = log instanceof DiskLog ? log.set.segments : [];
  return segments.reduce((sum, { end, bytes }) => (end <= start ? sum : sum + bytes), 0);
}

/** What was last seen of one life of a node: as long as identities are the same, nothing has to be looked up. */
interface Watched {
  readonly running: RunningNode;
  readonly clock: { now(): number; wallNow(): number };
  image: MetadataImage | null;
  hosted: readonly Partition[];
  replicas: readonly Replica[];
  seen: readonly Seen[];
}

export class Invariants {
  readonly #cluster: SimCluster;
  /** By group and term: who led. */
  readonly #leaders = new Map<string, string>();
  readonly #committed = new CommittedLogs();
  readonly #seen = new WeakMap<Replica, Seen>();
  /** By number of the node. */
  readonly #watched: (Watched | undefined)[] = [];
  readonly #twins = new WeakMap<RunningNode, Pick<Watched, 'image' | 'hosted'>>();
  readonly #restarts = new Restarts((node) => this.#cluster.machine(node).disk);
  readonly #cuts = new CutRecords((node) => this.#cluster.machine(node).disk);
  /** Group and incarnation of every replica that ever was. */
  readonly #lives = new Set<string>();
  readonly #ballots: Ballots;
  readonly #voterChanges = new VoterChanges();
  /** What the platters hold. */
  readonly durable: DurableCopies;
  /** What each batch is, wherever it lies. */
  readonly chains: LogChains;
  /** How far transactions are decided. */
  readonly stable = new StableOffsets();
  readonly queues = new QueueLogs();
  /** Set it before the first queue exists. */
  queueStates: QueueStates | null = null;
  /** What processes hold. */
  readonly bounds: Bounds;
  readonly #images: ImageChecks;
  readonly #metadataLogs: MetadataLogChecks;
  readonly #disks: WholeDisks;
  readonly #times: ClusterTimes;
  readonly #stops = new OrderlyStops();
  /** Called when a follower is not given all of these offsets: its leader has compacted away what it had there. */
  onHole: ((group: string) => void) | null = null;
  /** Called when a leader deletes the beginning of its log, up to `start`; the segments from there on have `bytesLeft`. */
  onLogStart: ((id: PartitionId, start: number, bytesLeft: number) => void) | null = null;
  /** Called when metadata says of an election that it may have lost something of that partition of the topic of that name. */
  onDeclaredLoss: ((name: string, record: PartitionRecord) => void) | null = null;
  /** Elections seen, of partitions and of the controller. */
  elections = 0;
  /** Nothing is checked: for runs in which not all of it need hold. */
  isResting = false;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    this.durable = new DurableCopies(cluster);
    this.bounds = new Bounds(cluster);
    this.#times = new ClusterTimes(cluster);
    this.#disks = new WholeDisks(cluster);
    const find = (group: string): FindReplica => this.#find(group);
    this.chains = new LogChains(find, () => cluster.numbers());
    this.#metadataLogs = new MetadataLogChecks((node) => this.durable.snapshotEnd(node));
    this.#images = new ImageChecks({
      cluster,
      committed: this.#committed,
      durable: this.durable,
      lossOf: (replica) => this.#restarts.lossOf(replica),
      onDeclaredLoss: (name, record) => {
        const group = `${record.topicId}:${record.index}`;
        this.queueStates?.forget(group);
        if (record.replication === 'quorum') {
          // It goes on with one voter.
          this.#ballots.forgetVoters(group);
          this.#voterChanges.forget(group);
          this.durable.noteLeast(groupId(group), 1);
        }
        this.onDeclaredLoss?.(name, record);
      },
    });
    this.#ballots = new Ballots(
      find,
      (node) => cluster.machine(node).disk.restores,
      (name, replica) => this.durable.judgeVote(replica.core.config.self.node, name, replica),
    );
  }

  /** Checks after every event from now on. */
  watch(): this {
    const { world } = this.#cluster;
    const before = world.afterEvent;
    world.afterEvent = (machine) => {
      before?.(machine);
      if (this.isResting) return;
      this.bounds.look(machine);
      const number = this.#cluster.numberOn(machine);
      const running = this.#cluster.node(number);
      if (running !== null) this.#check(number, running);
      else if (number > 0) this.#checkLast(number);
      else this.#checkTwin(this.#cluster.twinOn(machine));
      this.queues.afterEvent();
      this.#disks.judgeEnds();
      this.#stops.judge(this.#images.newest);
    };
    return this;
  }

  /** Offset below which everything was committed; 0 for unknown groups. */
  committedEnd(group: string): number {
    return this.#committed.of(group)?.end ?? 0;
  }

  /** A process has ended, maybe by itself in this event: what it committed in it has been told to others. */
  #checkLast(number: number): void {
    const watched = this.#watched[number];
    const metadata = watched?.running.node.metadata ?? null;
    if (watched === undefined) return;
    this.#watched[number] = undefined;
    const now = watched.clock.now();
    if (metadata !== null) this.#checkSteps(number, this.#seenOf(null, metadata.replica, false), metadata.replica, now);
    // It has acted upon the metadata that it applied last, which nobody else may have applied yet.
    const image = watched.running.node.image();
    if (watched.image !== image) this.#images.check(number, image);
    for (let index = 0; index < watched.hosted.length; index += 1) this.#checkPartition(number, watched, index, now);
  }

  /** A twin may take over its node's id, lead and commit. The checks of a node's disk and votes do not apply to it. */
  #checkTwin(twin: RunningNode | null): void {
    if (twin === null) return;
    const { node } = twin;
    const number = Number(node.options.config.node);
    let watched = this.#twins.get(twin);
    if (watched === undefined) {
      watched = { image: null, hosted: [] };
      this.#twins.set(twin, watched);
      this.queues.listen(node.queueEngine);
    }
    if (node.metadata !== null)
      this.#checkRole(number, this.#seenOfTwin(null, node.metadata.replica), node.metadata.replica);
    const image = node.image();
    if (watched.image !== image) this.#images.check(number, image);
    watched.image = image;
    const hosted = node.hosting.all();
    for (const partition of new Set([...watched.hosted, ...hosted])) {
      this.queueStates?.follow(partition, node, this.#committed);
      this.#checkRole(number, this.#seenOfTwin(partition.id, partition.replica), partition.replica);
      this.queues.check(partition, this.#committed);
    }
    watched.hosted = hosted;
  }

  #seenOfTwin(id: PartitionId | null, replica: Replica): Seen {
    let seen = this.#seen.get(replica);
    if (seen !== undefined) return seen;
    seen = unseen(id, replica, true);
    this.#seen.set(replica, seen);
    if (id !== null) this.#listenToLog(id, replica, seen);
    return seen;
  }

  #check(number: number, running: RunningNode): void {
    const { node } = running;
    let watched = this.#watched[number];
    if (watched?.running !== running) {
      const { clock } = this.#cluster.machine(number);
      watched = { running, clock, image: null, hosted: [], replicas: [], seen: [] };
      this.#watched[number] = watched;
      this.#disks.follow(number, node.hosting);
      this.#disks.followHoles(number, running.store);
      this.#stops.follow(node);
      this.queues.listen(node.queueEngine);
      this.#images.handovers.follow(node);
    }
    this.#times.check(number, running);
    const metadata = node.metadata;
    const now = watched.clock.now();
    // What is committed in this event may have been applied in it.
    if (metadata !== null) this.#checkSteps(number, this.#seenOf(null, metadata.replica, false), metadata.replica, now);
    const image = node.image();
    if (watched.image !== image) {
      watched.image = image;
      this.#images.check(number, image);
    }
    const hosted = node.hosting.all();
    const before = watched.hosted;
    if (before !== hosted) {
      // What they did in the event in which they were removed or their node stopped has been told to others.
      for (let index = 0; index < before.length; index += 1) {
        const partition = before[index];
        if (partition !== undefined && !hosted.includes(partition)) this.#checkPartition(number, watched, index, now);
      }
      watched.hosted = hosted;
      watched.replicas = hosted.map(({ replica }) => replica);
      watched.seen = hosted.map(({ id, replica, failed }) => this.#seenOf(id, replica, failed !== null));
      for (const partition of hosted) this.queueStates?.follow(partition, node, this.#committed);
    }
    for (let index = 0; index < hosted.length; index += 1) this.#checkPartition(number, watched, index, now);
    for (const partition of hosted) this.queueStates?.checkState(partition, node, watched.clock);
    // Removed with its topic, or to be made anew.
    if (before !== hosted)
      for (const partition of before) if (!hosted.includes(partition)) this.#restarts.forget(partition.replica);
  }

  #checkPartition(number: number, { hosted, replicas, seen }: Watched, index: number, now: number): void {
    const partition = hosted[index];
    const replica = replicas[index];
    const its = seen[index];
    if (partition === undefined || replica === undefined || its === undefined) return;
    if (partition.failed !== null && !its.failed) {
      its.failed = true;
      this.#restarts.forget(replica);
      this.#disks.judgeFailed(number, its.name, replica);
    }
    // As `checkSteps` would say, of all but one or two of them.
    const steppedAt = replica.core.now;
    if (steppedAt === its.steppedAt && steppedAt !== now) return;
    this.#checkSteps(number, its, replica, now);
    this.stable.check(number, its.name, partition);
    this.queues.check(partition, this.#committed);
    this.queueStates?.checkLog(partition, this.#committed);
  }

  #seenOf(id: PartitionId | null, replica: Replica, failed: boolean): Seen {
    return this.#seen.get(replica) ?? this.#begin(id, replica, failed);
  }

  #begin(id: PartitionId | null, replica: Replica, failed: boolean): Seen {
    const seen = unseen(id, replica, false);
    const { name } = seen;
    this.#seen.set(replica, seen);
    const life = `${replica.group} ${replica.core.config.incarnation}`;
    const { node } = replica.core.config.self;
    if (!failed) {
      this.#restarts.begin(name, replica, this.#lives.has(life));
      this.#cuts.begin(name, replica);
      watchResends(name, replica, (violation) => this.#cluster.world.fail(violation));
      watchCompaction(name, replica, (violation) => this.#cluster.world.fail(violation));
      if (id !== null) this.#listenToLog(id, replica, seen);
      this.durable.judgeEnd(node, name, replica);
      this.#disks.judgeBegin(node, name, replica);
    } else this.#disks.judgeFailed(node, name, replica);
    this.#lives.add(life);
    return seen;
  }

  /**
   * A follower may give up all of a compacted log while that lacks committed records, because it then counts for no election.
   * A voter of a quorum does count, however short its log is.
   */
  #restartsCopy({ log, group, leads }: Replica, { votes }: Seen, truncateTo: number | null): boolean {
    if (truncateTo !== log.logStart || leads || votes || !(log.settings.compact || log.goneEnd > 0)) return false;
    return log.logEnd < (this.#committed.of(group)?.end ?? 0);
  }

  #listenToLog(id: PartitionId, replica: Replica, seen: Seen): void {
    const { log, group } = replica;
    const persist = log.persist.bind(log);
    // A node that is killed in the middle of an event finishes it, but the cluster no longer knows that node.
    const node = this.#cluster.node(replica.core.config.self.node)?.node;
    // The metadata then has the log start, and T1 checks the trim.
    const isTiered = (): boolean => node !== undefined && partitionTier(node.image(), id.topicId, id.index) !== null;
    log.persist = (change, done) => {
      if (this.#restartsCopy(replica, seen, change.truncateTo)) seen.highWatermark = log.logStart;
      // The same step may write it again, so that nothing is seen of it afterwards; a crash in between would show it.
      if (change.truncateTo !== null && change.truncateTo < seen.highWatermark && !this.#committed.isUnclean(replica))
        violated(
          'R8',
          `a replica of ${seen.name} was truncated to ${change.truncateTo}, below the committed offset ${seen.highWatermark}`,
        );
      if (change.logStart !== null && replica.leads && !isTiered())
        this.onLogStart?.(id, change.logStart, bytesFrom(log, change.logStart));
      let end = change.reset?.end ?? Math.min(log.logEnd, change.truncateTo ?? log.logEnd);
      for (const { position, bytes } of change.append) {
        if (position.base > end) this.onHole?.(group);
        end = position.end;
        // A repair will bring its records.
        if (isHoleMark(bytes)) continue;
        if (log.settings.compact && readBatchHeader(bytes).recordCount < position.end - position.base)
          this.onHole?.(group);
        if (replica.leads) this.queues.onLeaderAppend(id.topic, id.index, position, log.integrity.holes);
        this.queues.onAppend(id.topic, id.index, position, bytes);
        this.queueStates?.onAppend(group, position, bytes);
      }
      persist(change, done);
    };
  }

  /** @param now of the node's clock */
  #checkSteps(number: number, seen: Seen, replica: Replica, now: number): void {
    const { core } = replica;
    // A core changes only in its steps, and each notes when it was.
    if (core.now === seen.steppedAt && core.now !== now) return;
    seen.steppedAt = core.now;
    seen.votes = votesInQuorum(replica);
    const { term, leads, durableEnd } = replica;
    const { name } = seen;
    if (seen.durableEnd !== durableEnd && !seen.failed) {
      seen.durableEnd = durableEnd;
      this.#restarts.note(replica);
      this.durable.judgeEnd(number, name, replica);
    }
    const end = core.log.end;
    const newestTerm = core.log.terms.at(-1) ?? null;
    if (seen.end !== end || seen.newestTerm !== newestTerm || seen.led !== leads || seen.term !== term) {
      seen.end = end;
      seen.newestTerm = newestTerm;
      if (!seen.failed) {
        this.chains.note(name, replica);
        judgeNewestTerm(`node ${number}, ${name}`, replica);
      }
    }
    if (core.config.policy !== 'quorum') {
      if (leads) this.#committed.noteStart(replica);
      this.#checkProposal(name, replica, seen);
      if (leads && seen.openedTerm !== term) this.#checkOpened(number, name, replica, seen);
    }
    // A replica whose log has failed votes for nobody.
    else if (!seen.failed) this.#ballots.note(name, replica);
    if (core.config.policy === 'quorum' && !seen.failed) {
      this.#voterChanges.note(name, replica);
      judgeVoterDomains(this.#cluster, name, replica);
    }
    if (replica.group === METADATA_GROUP) this.#metadataLogs.note(replica);
    this.#checkRole(number, seen, replica);
  }

  /** Elections and commits. */
  #checkRole(number: number, seen: Seen, replica: Replica): void {
    const { core, highWatermark, term, leads } = replica;
    const { name } = seen;
    if (seen.highWatermark === highWatermark && seen.term === term && seen.led === leads) return;
    if (leads && (!seen.led || seen.term !== term)) this.#checkLeader(number, seen, replica);
    checked('R8');
    if (term < seen.term) violated('R8', `term of ${name} on node ${number} fell from ${seen.term} to ${term}`);
    checked('P5');
    if (highWatermark < seen.highWatermark && !this.#committed.isUnclean(replica)) {
      violated('P5', `high watermark of ${name} on node ${number} fell from ${seen.highWatermark} to ${highWatermark}`);
    }
    if (highWatermark > replica.log.logEnd)
      violated(
        'P5',
        `high watermark of ${name} on node ${number} is ${highWatermark}, its log ends at ${replica.log.logEnd}`,
      );
    if (highWatermark !== seen.highWatermark) {
      // A removed leader steps down in the same event in which it commits its removal.
      if ((leads || core.config.policy === 'quorum') && seen.led && seen.term === term) {
        const find = this.#find(replica.group);
        judgeCommit(name, replica, find);
        if (core.config.policy === 'isr') this.#checkEligible(name, replica, find);
      }
      this.#committed.note(number, name, replica, leads ? term : seen.led ? seen.term : null);
    } else if (leads && !seen.led) {
      // An unclean leader begins with the high watermark that it had before its loss was declared.
      this.#committed.note(number, name, replica, term);
    }
    seen.highWatermark = highWatermark;
    seen.term = term;
    seen.led = leads;
  }

  /** The leader of an isr group sends nothing before its term is opened on its disk. */
  #checkOpened(number: number, name: string, replica: Replica, seen: Seen): void {
    const { role, term } = replica.core;
    if (role.kind !== 'leader' || role.openSequence !== null) return;
    seen.openedTerm = term;
    if (!seen.failed) this.durable.judgeTerm(number, name, replica);
  }

  /** A replica leads in a term for the first time. */
  #checkLeader(number: number, { name, isTwin }: Seen, replica: Replica): void {
    const key = `${replica.group}#${replica.term}`;
    const life = `node ${number} as ${replica.core.config.incarnation}`;
    checked(name === 'metadata' ? 'R1' : 'P6');
    const before = this.#leaders.get(key);
    if (before === undefined) {
      this.#leaders.set(key, life);
      countEvent(name === 'metadata' ? 'controllerElections' : 'leaderElections');
      this.elections += 1;
    } else if (before !== life)
      violated(name === 'metadata' ? 'R1' : 'P6', `${life} leads ${name} in term ${replica.term}, as ${before} did`);
    if (replica.core.config.policy === 'quorum' && !isTwin) this.#ballots.judge(name, replica);
    this.#committed.judgeLeader(number, name, replica);
  }

  #checkEligible(name: string, replica: Replica, find: FindReplica): void {
    const { newest } = this.#images;
    const { topicId, index } = this.#placeOf(replica.group);
    const record = newest?.topicsById.get(topicId)?.partitions[index];
    if (newest === null || record?.leaderTerm !== replica.term || this.#committed.isUnclean(replica)) return;
    const eligible = { isr: record.isr, elr: this.#images.accountableElr(record) };
    judgeEligible(name, replica, eligible, (node) => newest.brokers.get(node)?.incarnation ?? null, find);
  }

  /** Somebody is to join: he must hold what is committed, if the proposal is of the leader that metadata knows, and may pass. */
  #checkProposal(name: string, replica: Replica, seen: Seen): void {
    const { role, assignment, term } = replica.core;
    const proposal = role.kind === 'leader' ? role.proposal : null;
    const proposed = proposal?.members.size ?? 0;
    if (proposed === seen.proposed) return;
    seen.proposed = proposed;
    const { topicId, index } = this.#placeOf(replica.group);
    const record = this.#images.newest?.topicsById.get(topicId)?.partitions[index];
    if (proposal === null || record?.leaderTerm !== term || record.version !== proposal.version) return;
    if (assignment?.term !== term || this.#committed.isUnclean(replica)) return;
    const committed = this.#committed.of(replica.group) ?? { start: 0, end: 0 };
    judgeProposal(name, replica, committed, this.#find(replica.group));
  }

  #placeOf(group: string): { readonly topicId: string; readonly index: number } {
    const at = group.lastIndexOf(':');
    return { topicId: group.slice(0, at), index: Number(group.slice(at + 1)) };
  }

  #find(group: string): FindReplica {
    const { topicId, index } = this.#placeOf(group);
    return (number) => {
      const running = this.#cluster.node(number);
      if (running === null) return null;
      if (group === METADATA_GROUP) return running.node.metadata?.replica ?? null;
      const partition = running.node.hosting.partition(topicId, index);
      return partition === null || partition.failed !== null ? null : partition.replica;
    };
  }
}
