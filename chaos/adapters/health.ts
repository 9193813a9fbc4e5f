/**
 * Tells when the cluster was free of faults, by watching the simulated machines and the fault schedule.
 * The strictest checks apply only to calm spans, and progress is required only while the cluster can serve.
 */
import type { MetadataImage } from '../../src/cluster/metadata/index.ts';
import type { SimCluster } from '../cluster/index.ts';
import { familyOf } from '../schedule/index.ts';
import type { Decision } from '../schedule/index.ts';
import type { FaultHistory } from './ledger/index.ts';

const LOOK_MS = 100;
/** After a fault, locks may be lost for this long: the grace period of a failover, and the sessions of nodes. */
const AFTERMATH_MS = 8000;

interface Span {
  readonly from: number;
  until: number;
}

const overlaps = (spans: readonly Span[], from: number, until: number): boolean =>
  spans.some((span) => span.from <= until && span.until >= from);

export class Health implements FaultHistory {
  clocksMoved = false;
  readonly #cluster: SimCluster;
  readonly #decisions: readonly Decision[];
  readonly #patience: number;
  readonly #disturbed: Span[] = [];
  readonly #unsynced: Span[] = [];
  #decisionsSeen = 0;
  #image: MetadataImage | null = null;
  #leaderTerms = new Map<string, number>();
  #servingSince = 0;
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

  mayBeUnsynced(from: number, until: number): boolean {
    return overlaps(this.#unsynced, from, until);
  }

  /** All nodes lose power now, and with it what they wrote since `syncedAt`. Null: they have synced all that they confirmed. */
  notePowerLoss(syncedAt: number | null): void {
    const now = this.#cluster.world.now();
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
    const canServe = this.#isFaultless() && full <= (this.#cluster.numbers().length >= 3 ? 1 : 0);
    this.#readDecisions();
    if (!canServe) this.#servingSince = world.now();
    if (this.#hasNewLeader() || !canServe || full > 0) this.#disturb(world.now() - LOOK_MS);
    this.#coverDemotion();
    world.after(LOOK_MS, () => this.#lookOften());
  }

  /** A demotion outlasts its fault, and the node sends clients away until it ends. One that begins in a calm span excuses nothing. */
  #coverDemotion(): void {
    const [last, now] = [this.#disturbed.at(-1), this.#cluster.world.now()];
    if (last !== undefined && last.until >= now && this.#cluster.nodes().some(({ node }) => node.health.isSidelined))
      last.until = Math.max(last.until, now + 2 * LOOK_MS);
  }

  #readDecisions(): void {
    for (const decision of this.#decisions.slice(this.#decisionsSeen)) {
      const { at, kind } = decision;
      this.clocksMoved ||= familyOf(kind) === 'clock';
      const restartsFullNode = decision.kind === 'start' && this.#isFull(decision.node);
      if (!restartsFullNode) this.#servingSince = Math.max(this.#servingSince, at);
      this.#disturb(at);
    }
    this.#decisionsSeen = this.#decisions.length;
  }

  #disturb(from: number): void {
    const until = this.#cluster.world.now() + this.#patience * AFTERMATH_MS;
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
    return [...this.#leaderTerms].some(([partition, term]) => (before.get(partition) ?? term) !== term);
  }

  #isFull(node: number): boolean {
    return this.#cluster.machine(node).disk.capacityBytes < Infinity;
  }

  #isFaultless(): boolean {
    const cluster = this.#cluster;
    return (
      cluster.world.network.isHealed &&
      cluster.numbers().every((number) => {
        const running = cluster.node(number);
        const { paused, outOfHandles, disk } = cluster.machine(number);
        const isUp = running !== null && cluster.isReady(number) && !cluster.stopping.has(running);
        return (isUp || this.#isFull(number)) && !paused && !outOfHandles && disk.isHealed;
      })
    );
  }
}
