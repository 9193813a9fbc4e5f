/**
 * What is checked while a run with tiering goes on. `recorded-log.ts` has T2 for the store's side.
 *
 *   T1  a replica trims only what the log start has passed, or what is intact in the store and was read back
 *   T2  no leader writes below the tiered end, or continues a log that differs there
 *   T4  an object is deleted only when the metadata has released it, and a notice has said so for long enough
 *   T6  a node has a bounded number of calls waiting for the store
 */
import { isDeepStrictEqual } from 'node:util';
import { offset as toOffset, present, termBefore } from '../../raft/index.ts';
import { partitionTier, tierChanges, tierTermAt } from '../../src/cluster/metadata/index.ts';
import type { MetadataImage, PartitionTier } from '../../src/cluster/metadata/index.ts';
import type { Partition } from '../../src/partition/index.ts';
import { chunkKey, parseKey } from '../../src/tier/format/index.ts';
import type { TierKey } from '../../src/tier/format/index.ts';
import type { LogChange } from '../../storage/index.ts';
import { checked } from '../activity.ts';
import { isIntact, unsyncedMs } from '../checkers/index.ts';
import type { RecordLedger } from '../checkers/index.ts';
import { violated, Violation } from '../workload/index.ts';
import type { Stage } from '../workload/index.ts';
import { RecordedLog } from './recorded-log.ts';
import { StoreHistory } from './store-history.ts';

/** For each node. Each call holds at most one object. */
const PENDING_MAX = 100;

interface Trim {
  readonly node: number;
  readonly tier: PartitionTier;
  readonly from: number;
  readonly to: number;
  /** A leader that keeps its log decides the trim. */
  readonly decides: boolean;
}

const placeOf = ({ tierId, partition }: Pick<TierKey, 'tierId' | 'partition'>): string => `${tierId}/${partition}`;

export class TierChecks {
  readonly history: StoreHistory;
  readonly #stage: Stage;
  readonly #ledger: RecordLedger;
  readonly #noticeMs: number;
  /** Of the tiers in use. */
  readonly #logs = new Map<string, RecordedLog>();
  readonly #retired = new Set<string>();
  /** Keys that were in the store when the metadata released them. */
  readonly #released = new Set<string>();
  readonly #trims: Trim[] = [];
  #image: MetadataImage | null = null;

  /** Make it before the nodes start. `ledger` must be following the cluster. */
  constructor(stage: Stage, ledger: RecordLedger) {
    const { cluster, markers } = stage;
    const noticeMs = present(cluster.config(1).thresholds?.tierNoticeMs, 'the wait of a notice');
    [this.#stage, this.#ledger, this.#noticeMs] = [stage, ledger, noticeMs];
    this.history = new StoreHistory(cluster.store(), unsyncedMs(cluster));
    this.history.onDelete = (key, object, machine) => this.#inStep(() => this.#judgeDelete(key, object, machine));
    this.history.onRepair = () => markers.reach('tier-uploaded-again');
    ledger.onChange = (node, partition, change) => this.#inStep(() => this.#noteChange(node, partition, change));
    const before = cluster.world.afterEvent;
    cluster.world.afterEvent = (machine) => {
      before?.(machine);
      if (stage.invariants.isResting) return;
      if (ledger.image !== null && ledger.image !== this.#image) this.#noteImage(ledger.image);
      if (this.#trims.length > 0) for (const trim of this.#trims.splice(0)) this.#judgeTrim(trim);
      this.#judgePending(cluster.numberOn(machine));
    };
  }

  logs(): readonly RecordedLog[] {
    return [...this.#logs.values()];
  }

  /** Released objects that are still in the store. */
  garbage(): readonly string[] {
    return [...this.#released].filter((key) => this.history.store.objects.has(key));
  }

  /** A node or the store would catch what is thrown in the middle of its step. */
  #inStep(check: () => void): void {
    try {
      if (!this.#stage.invariants.isResting) check();
    } catch (error) {
      if (!(error instanceof Violation)) throw error;
      this.#stage.cluster.world.fail(error);
    }
  }

  #noteImage(image: MetadataImage): void {
    const changes = tierChanges(this.#image, image);
    this.#image = image;
    for (const { before, after } of changes) {
      if (before != null && before.tierId !== after?.tierId) this.#retire(before, image);
      // The images of two nodes share no objects.
      if (after != null && !isDeepStrictEqual(before, after)) this.#update(after);
    }
  }

  #retire(tier: PartitionTier, image: MetadataImage): void {
    this.#stage.markers.reach(image.topicsById.has(tier.topicId) ? 'tier-turned-off' : 'tiered-topic-deleted');
    this.#logs.delete(placeOf(tier));
    this.#retired.add(tier.tierId);
    this.#release(tier);
  }

  #update(tier: PartitionTier): void {
    const ledger = this.#ledger.partition(tier.topicId, tier.partition);
    if (ledger === null) return;
    const { markers, invariants } = this.#stage;
    const log = this.#logs.get(placeOf(tier)) ?? new RecordedLog(this.history, ledger, { ...tier, logStart: 0 });
    this.#logs.set(placeOf(tier), log);
    const hasRisen = tier.logStart > log.tier.logStart;
    log.update(tier);
    if (tier.ranges.length > 0) markers.reach(tier.ranges.length > 1 ? 'tier-second-range' : 'tier-uploaded');
    if (tier.spanning.length > 0) markers.reach('tier-spanning-transaction');
    if (!hasRisen) return;
    if (ledger.id.topic === 'r') markers.reach('tier-log-start-raised');
    invariants.onLogStart?.(ledger.id, tier.logStart, ledger.bytesFrom(tier.logStart));
    this.#release(tier);
  }

  #release(tier: PartitionTier): void {
    for (const key of this.history.store.keys(`${placeOf(tier)}/`)) {
      const object = parseKey(key);
      if (object !== null && this.#isReleased(object)) this.#released.add(key);
    }
  }

  #isReleased(object: TierKey): boolean {
    return this.#retired.has(object.tierId) || object.end <= (this.#logs.get(placeOf(object))?.tier.logStart ?? 0);
  }

  #noteChange(node: number, { id, replica }: Partition, change: LogChange): void {
    const image = this.#stage.cluster.node(node)?.node.image();
    const tier = image === undefined ? null : partitionTier(image, id.topicId, id.index);
    if (tier === null) return;
    const { log, leads, core, term } = replica;
    const to = change.reset?.end ?? change.logStart;
    if (to !== null && to > log.logStart)
      this.#trims.push({ node, tier, from: log.logStart, to, decides: leads && change.reset == null });
    if (leads && change.reset != null) this.#stage.markers.reach('tier-leader-restarted');
    const base = change.append[0]?.position.base;
    // A deposed leader may write on, and hear of its successor's uploads in the same step that deposes it.
    if (!leads || base === undefined || image?.topicsById.get(id.topicId)?.partitions[id.index]?.leaderTerm !== term)
      return;
    const [found, expected] = [termBefore(core, toOffset(tier.tieredEnd)), tierTermAt(tier, tier.tieredEnd - 1)];
    checked('T2');
    if (base < tier.tieredEnd || (found !== null && expected !== null && found !== expected))
      violated(
        'T2',
        `node ${node} writes ${id.topic}-${id.index}@${base} in term ${term}. The tier ends at ${tier.tieredEnd} in term ${expected}, where its log has term ${found}`,
      );
  }

  #judgeTrim({ node, tier, from, to, decides }: Trim): void {
    const log = this.#logs.get(placeOf(tier));
    if (log === undefined || to <= log.start) return;
    const { ledger, start } = log;
    const { store } = this.history;
    const trimmed = `node ${node} trimmed ${ledger.name} to ${to}`;
    checked('T1');
    this.#stage.markers.reach('tier-trimmed');
    if (to > log.tier.tieredEnd)
      violated('T1', `${trimmed}, although the log starts at ${start} and the tier ends at ${log.tier.tieredEnd}`);
    for (const chunk of log.chunks()) {
      if (Math.min(chunk.end, to) <= Math.max(chunk.start, from, start)) continue;
      const key = chunkKey(tier, chunk);
      const what = `${trimmed}, although the store's copy of [${chunk.start},${chunk.end})`;
      if (!isIntact(store, key)) violated('T1', `${what} is missing or damaged`);
      if (decides && !this.history.wasReadBack(key)) violated('T1', `${what} was not read back once it was synced`);
    }
  }

  #judgeDelete(key: string, object: TierKey, machine: string): void {
    const { store, notices } = this.history;
    checked('T4');
    if (!this.#isReleased(object)) violated('T4', `${machine} deleted ${key}, which the metadata has not released`);
    const waited = [...notices.values()].flatMap(({ tiers, writtenMs, removedMs }) => {
      const entry = tiers.find(({ id }) => id === object.tierId);
      const covers = entry !== undefined && (entry.retired || object.end <= (entry.logStarts[object.partition] ?? 0));
      return covers ? (removedMs ?? store.wallNow()) - writtenMs : [];
    });
    if (!waited.some((milliseconds) => milliseconds >= this.#noticeMs))
      violated('T4', `${machine} deleted ${key}, which no notice has announced for ${this.#noticeMs} ms`);
    this.#stage.markers.reach(this.#retired.has(object.tierId) ? 'tier-retired-deleted' : 'tier-expired-deleted');
  }

  #judgePending(node: number): void {
    const pending = node === 0 ? undefined : this.history.store.pending.get(this.#stage.cluster.host(node));
    if (pending === undefined || pending.calls === 0) return;
    checked('T6');
    if (pending.calls > PENDING_MAX) violated('T6', `node ${node} has ${pending.calls} calls waiting for the store`);
  }
}
