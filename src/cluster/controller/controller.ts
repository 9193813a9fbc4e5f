/**
 * The controller's loop: while this node leads the metadata group, it decides for the cluster.
 *
 * ```
 *  passive ──onLeadership──▶ waiting ──no-op applied──▶ active ──onLeadershipLost──▶ passive
 *  active: command ─▶ decide(speculative image) ─▶ append ─▶ speculate ─▶ committed ─▶ answer
 * ```
 *
 * Invariants: a command is decided against everything proposed before it, or two decisions in flight would be made from
 * the same old facts; an answer waits for the commit of what it says and of what it was based on; the speculation is
 * thrown away with the leadership; nothing is decided before the leader's no-op is applied (thesis 6.4), because only
 * then is everything that earlier leaders committed known. Below the floor it stays waiting.
 */
import { assert, millis } from '../../../raft/index.ts';
import type { Incarnation, Millis, NodeId, Offset, Random, Term } from '../../../raft/index.ts';
import type { Clock, Timer } from '../../../storage/index.ts';
import { applyRecords, isAllowedAtLevel, isBelowFloor, countReassignments, runningRescue } from '../metadata/index.ts';
import type { MetadataImage, Rescue } from '../metadata/index.ts';
import { longNow } from '../../platform/ports/index.ts';
import { FLOOR_LEVEL } from '../../platform/feature-level/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import type { RpcClient } from '../../replication/rpc/index.ts';
import { Autopilot, presenceTimes } from './autopilot/autopilot.ts';
import type { AutopilotSettings } from './autopilot/autopilot.ts';
import { Presence } from './autopilot/presence.ts';
import type { Command, Outcome } from './commands/command.ts';
import { decide } from './commands/decide.ts';
import type { ControllerDefaults, DecisionContext, NodeVersions } from './commands/decision.ts';
import { demoteImpaired } from './membership/demotion-policy.ts';
import { fenceRestarted, fenceSilent, fenceSuspect } from './membership/fencing-policy.ts';
import { Impairments } from './membership/impairments.ts';
import type { HealthReport } from './membership/impairments.ts';
import { CatchUpHolds } from './elections/catch-up-holds.ts';
import { LeaderBalancing } from './elections/leader-balancing.ts';
import { LeaderTransfers } from './elections/leader-transfers.ts';
import type { PreparedElection } from './elections/leader-transfers.ts';
import { awaitsComparison, awaitsLossy, LossyWait } from './elections/lossy-wait.ts';
import type { MetadataLog } from './metadata-log.ts';
import { MoveVerifications } from './reassignment/move-verifications.ts';
import type { WaitingMove } from './reassignment/move-verifications.ts';
import { factsOf } from './elections/partition-change.ts';
import type { Facts } from './elections/partition-change.ts';
import type { PolicyContext } from './policy.ts';
import { Sessions } from './membership/sessions.ts';
import type { ContactOf } from './membership/sessions.ts';
import { withCauses } from './elections/change-cause.ts';
import { withEvents } from './event-records.ts';
import { RebalanceBackoff } from './elections/rebalance-backoff.ts';
import { TopicTotals } from './topics/topic-totals.ts';
import { WorkerWait } from './rescue/worker-wait.ts';

export interface ControllerSettings {
  /** A broker silent for this long is fenced; 2 s. */
  readonly sessionTimeout: Millis;
  /** A broker that applies no metadata for this long is fenced; at least two session timeouts apply. */
  readonly diskStallTimeout?: Millis;
  /** Between two passes that move leaderships to preferred replicas; 10 s. */
  readonly leaderBalanceInterval: Millis;
  /** How long a partition whose replicas are all lossy waits for the absent ones; 30 s. */
  readonly lossyWait: Millis;
  /** How long a restarted replica waits for a second log to compare with. */
  readonly compareWait: Millis;
  /** Commands that wait for the no-op, at most. */
  readonly waitingMax: number;
  readonly defaults: ControllerDefaults;
  readonly autopilot: AutopilotSettings;
}

export interface ControllerPorts {
  readonly self: NodeId;
  readonly log: MetadataLog;
  readonly clock: Clock;
  readonly random: Random;
  readonly sink: LogSink;
  readonly rpc: RpcClient;
  readonly contactOf: ContactOf;
  readonly versions: NodeVersions;
  /** The life of `node` that is probably dead by what this node's transport saw, whenever that was; null: none. */
  readonly suspectOf: (node: NodeId) => Incarnation | null;
  /** Leader of the metadata group as this node knows it, for refusals. */
  readonly knownController: () => NodeId | null;
  /** The rescue that was applied to this node's directory while it was stopped. */
  readonly plannedRescue?: () => Rescue | null;
}

export interface ControllerStatus {
  readonly state: 'passive' | 'waiting' | 'active';
  readonly term: Term | null;
  readonly inFlight: number;
  readonly decided: number;
}

interface Active {
  readonly term: Term;
  /** Committed and proposed. */
  image: MetadataImage;
  inFlight: number;
  /** The newest append's outcome; answers that need no records wait for it. */
  last: Promise<'committed' | 'lost'> | null;
  readonly sessions: Sessions;
  readonly policy: PolicyContext;
  readonly backoff: RebalanceBackoff;
  readonly balancing: LeaderBalancing;
  readonly autopilot: Autopilot;
  readonly lossyWait: LossyWait;
  readonly compareWait: LossyWait;
  readonly workerWait: WorkerWait;
  /** Where the records end that took leaderships away from a leaving broker; of a predecessor's, at the latest. */
  readonly leftAt: Map<NodeId, Offset>;
  lastTickAt: Millis;
  /** No session ends before: after a stall of this process, frames lie unread in the sockets. */
  graceUntil: Millis;
  timer: Timer | null;
}

/** Answers that need no round that confirms the leadership: that a majority was heard of late is enough. */
const BINDS_LITTLE: readonly Command['kind'][] = [
  'broker-heartbeat',
  'create-cluster',
  'record-election',
  'fence-broker',
  'balance-leaders',
  'leave-full-disks',
  'relieve-broker',
  'advance-reassignments',
  'elect-lossy',
  'advance-rescue',
];

export class Controller {
  readonly #ports: ControllerPorts;
  readonly #settings: ControllerSettings;
  readonly #totals = new TopicTotals();
  readonly #presence = new Presence();
  readonly #impairments: Impairments;
  readonly #moves: MoveVerifications;
  readonly #transfers: LeaderTransfers;
  #leadership: { readonly term: Term; readonly termStart: Offset; readonly cause: string } | null = null;
  #applied: MetadataImage;
  #active: Active | null = null;
  #waiting: (() => void)[] = [];
  #decided = 0;

  constructor(ports: ControllerPorts, settings: ControllerSettings, applied: MetadataImage) {
    this.#ports = ports;
    this.#settings = settings;
    this.#applied = applied;
    this.#impairments = new Impairments(ports.self, settings.sessionTimeout);
    this.#transfers = new LeaderTransfers(ports.rpc);
    this.#moves = new MoveVerifications(
      ports,
      3 * settings.sessionTimeout,
      () => this.#active?.autopilot.isRepairWaiting === true,
      ({ topicId, index, reassignment }) =>
        this.#applied.topicsById.get(topicId)?.partitions[index]?.reassignment?.target.join() ===
        reassignment?.target.join(),
    );
  }

  /** The moves that wait for a verification or a repair. Empty unless this node is the controller. */
  waitingMoves(): readonly WaitingMove[] {
    return this.#moves.waiting();
  }

  /** Null unless this node is the controller. */
  get autopilot(): Pick<Autopilot, 'describe' | 'report' | 'unrepairableLosses'> | null {
    return this.#active?.autopilot ?? null;
  }

  status(): ControllerStatus {
    const state = this.#active !== null ? 'active' : this.#leadership !== null ? 'waiting' : 'passive';
    const term = this.#leadership?.term ?? null;
    return { state, term, inFlight: this.#active?.inFlight ?? 0, decided: this.#decided };
  }

  /** This node's metadata replica became leader of `term`, whose first offset (the no-op) is `termStart`. */
  onLeadership(term: Term, termStart: Offset, cause: string): void {
    if (this.#leadership !== null) this.onLeadershipLost();
    this.#leadership = { term, termStart, cause };
    this.#impairments.onLeadership();
    this.#maybeActivate();
  }

  /** Also at shutdown. Nothing of the speculation survives. */
  onLeadershipLost(): void {
    this.#leadership = null;
    this.#moves.expire(Infinity);
    this.#active?.timer?.cancel();
    this.#active?.autopilot.stop();
    this.#active = null;
    this.#releaseWaiting();
  }

  /** The image after every batch that was applied; never skipped, in order. */
  onApplied(image: MetadataImage): void {
    assert(image.end >= this.#applied.end, () => `image goes back from ${this.#applied.end} to ${image.end}`);
    this.#applied = image;
    this.#presence.onImage(image, longNow(this.#ports.clock), presenceTimes(image, this.#settings.autopilot));
    const active = this.#active;
    if (active === null) this.#maybeActivate();
    else if (image.end >= active.image.end) active.image = image;
  }

  /** The transport's hint: that life of the node is probably dead. Fences it now instead of after the session timeout. */
  onSuspect(node: NodeId, incarnation: Incarnation): void {
    if (this.#active !== null) fenceSuspect(this.#active.policy, node, incarnation);
  }

  onHealthReport(node: NodeId, report: HealthReport): void {
    this.#impairments.onReport(node, report, this.#ports.clock.now());
  }

  /** Carries out a command, or says that this node cannot. Never rejects. */
  async submit<C extends Command>(command: C): Promise<Outcome<C>> {
    if (isBelowFloor(this.#applied)) return this.#notController();
    if (this.#active === null && this.#leadership !== null) await this.#untilActive();
    const transfers = this.#transfersFor(command);
    const prepared = transfers === null ? undefined : await transfers;
    const active = this.#active;
    if (active === null) return this.#notController();
    if (command.kind === 'broker-heartbeat') {
      const { node, incarnation, appliedEnd, lowOnSpace = false, diskFull = false, diskAtFloor = false } = command;
      active.sessions.heard(node, incarnation, appliedEnd, this.#applied.end, this.#ports.clock.now());
      active.sessions.noteSpace(node, incarnation, lowOnSpace, diskFull, diskAtFloor);
    }
    if (command.kind === 'alter-partition' && command.proposals.some(({ isr }) => isr.length === 1))
      this.#impairments.onLeaderAlone(command.node, this.#ports.clock.now());
    const { records: decided, answer } = decide(active.image, command, this.#context(active, prepared));
    let records = withCauses(active.image, command, decided, this.#ports.clock.wallNow());
    if (command.kind === 'report-quorum-leader') records = this.#transfers.withCauses(this.#facts(active), records);
    records = withEvents(active.image, command, records, this.#ports.clock.wallNow());
    active.backoff.observe(records, this.#ports.clock.now());
    this.#decided += 1;
    if (records.length === 0) return this.#answerUnchanged(active, command, answer);
    const raised = records.find((record) => record.kind === 'feature-level-set');
    const featureLevel = raised?.level ?? active.image.featureLevel;
    for (const record of records)
      assert(isAllowedAtLevel(record, featureLevel), () => `${record.kind} record at feature level ${featureLevel}`);
    const appended = this.#ports.log.append(active.term, records);
    if (appended === null) return this.#notController();
    active.image = applyRecords(active.image, records, appended.base, active.term);
    // With the leave itself, or later, when a replica got in sync.
    if ('node' in command && active.image.brokers.get(command.node)?.leaving === true)
      active.leftAt.set(command.node, active.image.end);
    active.last = appended.settled;
    active.inFlight += 1;
    const settled = await appended.settled;
    active.inFlight -= 1;
    if (settled === 'committed') return { kind: 'answer', answer };
    return { kind: 'unknown', reason: 'leadership was lost before the commit' };
  }

  #transfersFor(command: Command): Promise<PreparedElection> | null {
    if (command.kind !== 'elect-leaders' || this.#active === null) return null;
    return this.#transfers.elect(this.#facts(this.#active), command);
  }

  /** An answer without records still speaks of a state: it must be committed, and this node must still be who decides. */
  async #answerUnchanged<C extends Command>(
    active: Active,
    command: C,
    answer: Extract<Outcome<C>, { readonly kind: 'answer' }>['answer'],
  ): Promise<Outcome<C>> {
    if (active.last !== null && active.inFlight > 0 && (await active.last) === 'lost') return this.#notController();
    const { log } = this.#ports;
    const leads = BINDS_LITTLE.includes(command.kind)
      ? log.hearsMajority()
      : (await log.confirm(active.term)) === 'confirmed';
    return leads ? { kind: 'answer', answer } : this.#notController();
  }

  #notController(): { readonly kind: 'not-controller'; readonly controller: NodeId | null } {
    const controller = this.#ports.knownController();
    return { kind: 'not-controller', controller: controller === this.#ports.self ? null : controller };
  }

  async #untilActive(): Promise<void> {
    if (this.#waiting.length >= this.#settings.waitingMax) return;
    await new Promise<void>((resolve) => {
      this.#waiting.push(resolve);
    });
  }

  #releaseWaiting(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const release of waiting) release();
  }

  #maybeActivate(): void {
    const leadership = this.#leadership;
    if (leadership === null || this.#active !== null) return;
    const { term, termStart, cause } = leadership;
    if (this.#applied.end <= termStart || this.#applied.term !== term) return;
    const level = this.#applied.clusterId === null ? this.#ports.versions.foundingLevel() : this.#applied.featureLevel;
    if (level < FLOOR_LEVEL) return;
    const { clock, self, contactOf, sink } = this.#ports;
    const now = clock.now();
    this.#active = this.#newActive(term, now);
    sink.log('info', 'this node is the controller', { term });
    if (this.#applied.clusterId === null) void this.submit({ kind: 'create-cluster' });
    if (this.#applied.mustSkipIds === true) {
      sink.log('warn', 'controller elected without a full comparison; skipping ids that may have been used', { term });
      void this.submit({ kind: 'skip-ids' });
    }
    const rescue = this.#ports.plannedRescue?.() ?? null;
    if (rescue !== null) void this.submit({ kind: 'begin-rescue', controller: self, rescue });
    void this.submit({ kind: 'record-election', node: self, cause });
    fenceRestarted(this.#active.policy, contactOf, now);
    this.#releaseWaiting();
    // Brokers that died before this controller came to office, its predecessor above all: the hint came too early.
    for (const { node } of this.#applied.brokers.values()) {
      const suspect = this.#ports.suspectOf(node);
      if (suspect !== null) this.onSuspect(node, suspect);
    }
    this.#tick(this.#active);
  }

  #newActive(term: Term, now: Millis): Active {
    const { self, contactOf, sink, clock, rpc } = this.#ports;
    const { sessionTimeout, diskStallTimeout = 0, lossyWait, leaderBalanceInterval: interval } = this.#settings;
    const leaving = [...this.#applied.brokers.values()].filter((broker) => broker.leaving);
    const sessions = new Sessions(self, contactOf, sessionTimeout, now, diskStallTimeout);
    const submit = (command: Command): void => void this.submit(command);
    const policy: PolicyContext = { self, sink, sessions, image: () => active.image, submit };
    const backoff = new RebalanceBackoff(diskStallTimeout);
    const transfer = (excluded: readonly NodeId[]): void => this.#transfers.balance(this.#facts(active), excluded);
    const active: Active = {
      term,
      image: this.#applied,
      inFlight: 0,
      last: null,
      sessions,
      policy,
      backoff,
      balancing: new LeaderBalancing(
        policy,
        { interval, backoff, transfer, rpc, holds: new CatchUpHolds(rpc, clock) },
        now,
      ),
      autopilot: new Autopilot(
        policy,
        { clock, rpc, presence: this.#presence, impairments: this.#impairments },
        this.#settings.autopilot,
      ),
      lossyWait: new LossyWait(lossyWait, awaitsLossy),
      compareWait: new LossyWait(this.#settings.compareWait, awaitsComparison),
      workerWait: new WorkerWait(),
      leftAt: new Map(leaving.map(({ node }) => [node, this.#applied.end])),
      lastTickAt: now,
      graceUntil: now,
      timer: null,
    };
    return active;
  }

  #tickInterval(): Millis {
    return millis(this.#settings.sessionTimeout / 10);
  }

  #tick(active: Active): void {
    if (active !== this.#active) return;
    const now = this.#ports.clock.now();
    const interval = this.#tickInterval();
    // A late tick means that this process stood still: let it read its sockets before it calls others silent.
    if (now - active.lastTickAt > 3 * interval) active.graceUntil = millis(now + 2 * interval);
    active.lastTickAt = now;
    if (now >= active.graceUntil) {
      fenceSilent(active.policy, now);
      demoteImpaired(active.policy, this.#impairments, now);
    }
    const uncompared = active.compareWait.expired(active.image, now);
    if (uncompared.length > 0)
      this.#ports.sink.log('warn', 'election.compare.wait.ms expired: electing leaders without the absent replicas', {
        partitions: uncompared.length,
      });
    const partitions = [...uncompared, ...active.lossyWait.expired(active.image, now)];
    if (partitions.length > 0) void this.submit({ kind: 'elect-lossy', partitions });
    this.#moves.expire(now);
    if (countReassignments(active.image) > 0) void this.submit({ kind: 'advance-reassignments' });
    if (runningRescue(active.image) !== null)
      void this.submit({
        kind: 'advance-rescue',
        controller: this.#ports.self,
        settled: active.workerWait.settled(active.image, now),
      });
    active.balancing.tick(now);
    if (now >= active.graceUntil) active.autopilot.tick();
    if (active === this.#active)
      active.timer = this.#ports.clock.setTimer(interval, () => this.#tick(active), 'aligned');
  }

  #facts(active: Active): Facts {
    return factsOf(active.image, this.#context(active));
  }

  #context(active: Active, prepared?: PreparedElection): DecisionContext {
    const { clock, random } = this.#ports;
    return {
      random,
      transferred: prepared?.transferred,
      positions: prepared?.positions,
      totals: this.#totals,
      moves: this.#moves,
      versions: this.#ports.versions,
      defaults: this.#settings.defaults,
      sessionAlive: (node, incarnation) => active.sessions.isAlive(node, incarnation, clock.now()),
      othersCaughtUp: (node) => this.#othersCaughtUp(active, node),
      appliedEnd: (node) => {
        const broker = active.image.brokers.get(node);
        return broker === undefined ? 0 : (active.sessions.appliedEnd(broker) ?? 0);
      },
      lowOnSpace: (level) => active.sessions.lowOnSpace(level),
      awaitsDiagnosis: (node) => this.#impairments.awaitsDiagnosis(node, clock.now()),
      isStuck: (broker) => active.sessions.isStuck(broker, clock.now()),
    };
  }

  #othersCaughtUp(active: Active, node: NodeId): boolean {
    const leftAt = active.leftAt.get(node);
    if (leftAt === undefined) return true;
    for (const broker of active.image.brokers.values()) {
      if (broker.node === node || broker.fenced) continue;
      const applied = broker.node === this.#ports.self ? this.#applied.end : active.sessions.appliedEnd(broker);
      if (applied === null || applied < leftAt) return false;
    }
    return true;
  }
}
