/**
 * Tells when the cluster was free of faults, by watching the simulated machines and the fault schedule.
 * The strictest checks apply only to calm spans, and progress is required only while the cluster can serve.
 */
import type { MetadataImage } from '../../src/cluster/metadata/index.ts';
import { unlessDamaged } from '../../src/queue/engine/index-store/index.ts';
import { PartitionState } from '../../src/queue/engine/partition/partition-state.ts';
import { inSyncBound } from '../checkers/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { familyOf } from '../schedule/index.ts';
import type { Decision } from '../schedule/index.ts';
import type { FaultHistory } from './ledger/index.ts';

const LOOK_MS = 100;
/** After a fault, locks may be lost for this long: the grace period of a failover, and the sessions of nodes. */
const AFTERMATH_MS = 8000;
/** A link counts as broken after 7 s of silence. Keep-alives and reconnects can stretch a fault of half that length so far. */
const DEMOTING_FAULT_MS = 3500;
/** A demotion ends 10 s after its fault (docs/operate/operations.md), and the last report of the fault is valid for 4 s. */
const DEMOTION_AFTERMATH_MS = 14_000;
/** A recurring fault counts as present for up to 30 s after its last episode, and its last report for 4 s more. */
const RECURRENCE_MS = 34_000;
/** The healthy time that ends a demotion. It doubles with each relapse. */
const PROBATION_MS = 10_000;
const PROBATION_MAX_MS = 160_000;

interface Span {
  readonly from: number;
  until: number;
}

const overlaps = (spans: readonly Span[], from: number, until: number): boolean =>
  spans.some((span) => span.from <= until && span.until >= from);

/** Workers and receipts have negative owners. */
function hasMobileHolder({ subscriptions }: PartitionState): boolean {
  for (const { state } of subscriptions.values())
    for (let run = state.first('acquired'); run !== null; run = state.first('acquired', 0, run.last + 1))
      if (run.owner < 0) return true;
  return false;
}

export class Health implements FaultHistory {
  clocksMoved = false;
  /** When a leader last inherited a message whose holder outlives its connection. */
  longGraceAt = -Infinity;
  readonly #cluster: SimCluster;
  readonly #decisions: readonly Decision[];
  readonly #patience: number;
  readonly #disturbed: Span[] = [];
  readonly #unsynced: Span[] = [];
  readonly #full: Span[] = [];
  #decisionsSeen = 0;
  #image: MetadataImage | null = null;
  #leaderTerms = new Map<string, number>();
  #servingSince = 0;
  #faultAt = 0;
  #impairedMs = 0;
  /** Separate spans with a pause, or a link or disk fault. */
  #impairments = 0;
  #wasHealed = true;
  #demoted: readonly number[] = [];
  #demotions = 0;
  #isStopped = false;

  /** @param decisions grows during the run */
  constructor(cluster: SimCluster, decisions: readonly Decision[], patience: number) {
    this.#cluster = cluster;
    this.#decisions = decisions;
    this.#patience = patience;
    this.#lookOften();
  }

  /** For how long all nodes have been running without a fault. One full disk among three or more nodes is allowed. */
  get servingMs(): number {
    return this.#cluster.world.now() - this.#servingSince;
  }

  isCalm(from: number, until: number): boolean {
    this.#readDecisions();
    if (this.#hasNewLeader()) this.#disturb(this.#cluster.world.now() - LOOK_MS);
    return !overlaps(this.#disturbed, from, until);
  }

  mayLackSpace(from: number, until: number): boolean {
    return overlaps(this.#full, from, until);
  }

  mayBeUnsynced(from: number, until: number): boolean {
    return overlaps(this.#unsynced, from, until);
  }

  /** All nodes lose power now, and with it what they wrote since `syncedAt`. Null: they have synced all that they confirmed. */
  notePowerLoss(syncedAt: number | null): void {
    const now = this.#cluster.world.now();
    this.#faultAt = now;
    this.#disturb(syncedAt ?? now);
    if (syncedAt !== null) this.#unsynced.push({ from: syncedAt, until: now + LOOK_MS });
  }

  stop(): void {
    this.#isStopped = true;
  }

  #lookOften(): void {
    if (this.#isStopped) return;
    const { world } = this.#cluster;
    const full = this.#cluster.numbers().filter((node) => this.#isFull(node)).length;
    if (full > 0 || this.#cluster.nodes().some(({ node }) => node.options.store.status().isFull))
      this.#full.push({ from: world.now() - LOOK_MS, until: world.now() + AFTERMATH_MS });
    this.#countImpairment();
    const isFaultless = this.#isFaultless();
    if (!isFaultless) this.#faultAt = world.now();
    const canServe = isFaultless && !this.#isRecovering() && full <= (this.#cluster.numbers().length >= 3 ? 1 : 0);
    this.#readDecisions();
    if (!canServe) this.#servingSince = world.now();
    if (this.#hasNewLeader() || !canServe || full > 0) this.#disturb(world.now() - LOOK_MS);
    else if (this.#isOnProbation()) this.#disturb(world.now() - LOOK_MS);
    world.after(LOOK_MS, () => this.#lookOften());
  }

  /** Time under link and disk faults adds up until the next calm span. */
  #countImpairment(): void {
    const cluster = this.#cluster;
    if ((this.#disturbed.at(-1)?.until ?? 0) < cluster.world.now()) this.#impairedMs = 0;
    const isHealed =
      cluster.world.network.isHealed && cluster.numbers().every((node) => cluster.machine(node).disk.isHealed);
    if (!isHealed && cluster.numbers().length >= 3) this.#impairedMs += LOOK_MS;
    const isSound = isHealed && !cluster.numbers().some((node) => cluster.machine(node).paused);
    if (!isSound && this.#wasHealed) this.#impairments += 1;
    this.#wasHealed = isSound;
    const brokers = cluster.image()?.brokers;
    if (brokers === undefined) return;
    const demoted = [...brokers.values()].filter(({ demotion }) => demotion !== undefined).map(({ node }) => node);
    if (demoted.some((node) => !this.#demoted.includes(node))) this.#demotions += 1;
    this.#demoted = demoted;
  }

  /** After a fault that has recurred, a demotion outlasts the usual aftermath. Progress is required all the same. */
  #isOnProbation(): boolean {
    if (this.#impairments < 2 || (this.#disturbed.at(-1)?.until ?? 0) > this.#cluster.world.now() + LOOK_MS)
      return false;
    const limitMs = RECURRENCE_MS + Math.min(PROBATION_MS * 2 ** (this.#demotions - 1), PROBATION_MAX_MS);
    return this.#demoted.length > 0 && this.servingMs <= this.#patience * limitMs;
  }

  #readDecisions(): void {
    for (const decision of this.#decisions.slice(this.#decisionsSeen)) {
      const { at, kind } = decision;
      this.clocksMoved ||= familyOf(kind) === 'clock';
      const restartsFullNode = decision.kind === 'start' && this.#isFull(decision.node);
      if (!restartsFullNode) this.#servingSince = Math.max(this.#servingSince, at);
      this.#faultAt = Math.max(this.#faultAt, at);
      this.#disturb(at);
    }
    this.#decisionsSeen = this.#decisions.length;
  }

  #disturb(from: number): void {
    const mayBeDemoted = this.#impairedMs >= this.#patience * DEMOTING_FAULT_MS;
    const until = this.#cluster.world.now() + this.#patience * (mayBeDemoted ? DEMOTION_AFTERMATH_MS : AFTERMATH_MS);
    const last = this.#disturbed.at(-1);
    if (last !== undefined && last.from <= from && last.until >= from) last.until = until;
    else this.#disturbed.push({ from, until });
  }

  /** A reassignment or a rebalance moves leaders without any fault. */
  #hasNewLeader(): boolean {
    const image = this.#cluster.image();
    if (image === this.#image || this.#isStopped) return false;
    this.#image = image;
    const partitions = [...(image?.topicsById.values() ?? [])].flatMap((topic) => topic.partitions);
    const before = this.#leaderTerms;
    this.#leaderTerms = new Map(
      partitions.map(({ topicId, index, leaderTerm }) => [`${topicId}:${index}`, leaderTerm]),
    );
    const changed = partitions.filter(
      ({ topicId, index, leaderTerm }) => (before.get(`${topicId}:${index}`) ?? leaderTerm) !== leaderTerm,
    );
    if (changed.some(({ topicId, index }) => this.#hasMobileHolder(topicId, index)))
      this.longGraceAt = this.#cluster.world.now();
    return changed.length > 0;
  }

  #hasMobileHolder(topicId: string, index: number): boolean {
    return this.#cluster.nodes().some(({ node }) => {
      const partition = node.hosting.partition(topicId, index);
      const queue = partition?.settings.queue ? node.queueEngine.inspect(partition) : null;
      if (!(queue instanceof PartitionState)) return false;
      // The node must find a damaged page by itself.
      return unlessDamaged(
        () => queue.pager.withoutCaching(() => hasMobileHolder(queue)),
        () => false,
      );
    });
  }

  #isFull(node: number): boolean {
    return this.#cluster.machine(node).disk.capacityBytes < Infinity;
  }

  /** A node that is starting or stopping prolongs a fault, but not beyond the bound of L4. */
  #isRecovering(): boolean {
    const cluster = this.#cluster;
    if (cluster.world.now() - this.#faultAt > inSyncBound(this.#patience)) return false;
    return cluster.numbers().some((number) => {
      const running = cluster.node(number);
      return running !== null && !this.#isFull(number) && (!cluster.isReady(number) || cluster.stopping.has(running));
    });
  }

  #isFaultless(): boolean {
    const cluster = this.#cluster;
    return (
      cluster.world.network.isHealed &&
      cluster.numbers().every((number) => {
        const { paused, outOfHandles, disk } = cluster.machine(number);
        const isUp = cluster.node(number) !== null;
        return (isUp || this.#isFull(number)) && !paused && !outOfHandles && disk.isHealed;
      })
    );
  }
}
