/** Has the uploads of one leadership read back, in the order of the log, and raises its verified end. */
import type { NodeId } from '../../../../raft/index.ts';
import { rangeAt } from '../../../cluster/metadata/index.ts';
import type { PartitionTier, TierRange } from '../../../cluster/metadata/index.ts';
import { longNow } from '../../../platform/ports/index.ts';
import type { Lane } from '../../../platform/ports/index.ts';
import type { TierContext } from '../context.ts';
import { Attempts, Interrupted } from '../leadership.ts';
import type { Leadership } from '../leadership.ts';
import type { TierSizes } from '../sizes.ts';
import { indexNameOf } from '../upload/rewrite.ts';
import { CHECK } from './read-back.ts';
import type { CheckResult } from './read-back.ts';

export interface VerifierOptions {
  readonly context: TierContext;
  readonly sizes: TierSizes;
  /** Shared by the partitions of a node. */
  readonly turns: Lane;
  readonly onLost: (range: TierRange, reason: string) => void;
  readonly onIntact: (range: TierRange) => void;
  readonly onProgress: () => void;
}

interface Check {
  readonly range: TierRange;
  readonly from: number;
  readonly to: number;
}

export class Verifier {
  readonly #led: Leadership;
  readonly #options: VerifierOptions;
  readonly #attempts: Attempts;
  /** The digest of the last index that was found intact. */
  #checkedIndex: string | null = null;
  /** After a repair, checks go on from `end` to find all that is lost, but they count only from `until` on. */
  #repair: { readonly end: number; readonly until: number } | null = null;
  #pausedUntil = 0;
  /** The replica that disagreed with the store. No other is asked while it is in sync. */
  #dissenter: NodeId | null = null;
  #rotation: number;

  constructor(led: Leadership, options: VerifierOptions) {
    this.#led = led;
    this.#options = options;
    this.#attempts = new Attempts(options.context);
    this.#rotation = led.place.partition;
    // An earlier leader may just have put an object back.
    this.#repair = { end: Infinity, until: this.#now() + options.sizes.checkMs };
  }

  get #verifiedEnd(): number {
    const { starts, localStart } = this.#led.partition;
    return Math.max(starts.verifiedEnd, localStart);
  }

  /** Someone else puts back an object that is also on disk, so it must be read back again after the delay. */
  onRepair(): void {
    const { partition, place } = this.#led;
    partition.starts.setVerified(place.tierId, Math.min(partition.starts.verifiedEnd, partition.localStart));
    this.#postpone();
  }

  #postpone(): void {
    this.#repair = { end: this.#repair?.end ?? 0, until: this.#now() + this.#options.sizes.checkMs };
  }

  /** Starts a check if the disks are to be trimmed to `goal`, which is at most the end of `settled`. */
  advance(settled: PartitionTier, goal: number): void {
    if (!this.#attempts.mayStart || this.#now() < this.#pausedUntil) return;
    if (this.#repair !== null && this.#now() >= this.#repair.until) this.#repair = null;
    const check = this.#nextCheck(settled, goal);
    if (check === null && this.#repair === null) this.#led.clear('check');
    if (check !== null && this.#isStillRecorded(check)) void this.#run(check);
  }

  #nextCheck(settled: PartitionTier, goal: number): Check | null {
    const from = Math.max(this.#verifiedEnd, this.#repair?.end ?? 0);
    const next = from < goal ? rangeAt(settled, from) : null;
    if (next !== null) return { range: next, from, to: Math.min(goal, next.end) };
    // Readers of trimmed records depend on an index that has been extended since.
    const { localStart, firstOffset } = this.#led.partition;
    const range = this.#repair === null && firstOffset < localStart ? rangeAt(settled, localStart) : null;
    const isUnchecked = range !== null && range.base < localStart && range.indexDigest !== this.#checkedIndex;
    return isUnchecked ? { range, from: localStart, to: localStart } : null;
  }

  /** The recorded range has the checked chunks, unless it was written again. An extension keeps its `startedAt`. */
  #isStillRecorded({ range }: Check): boolean {
    return rangeAt(this.#led.tier, range.end - 1)?.startedAt === range.startedAt;
  }

  async #run(check: Check): Promise<void> {
    const reason = await this.#attempts.run(() => this.#inTurn(check));
    if (reason === null) return this.#options.onProgress();
    this.#postpone();
    const message = `cannot read back the upload from offset ${check.from}: ${reason}`;
    const next = 'the disks are not trimmed until that works; check that every node can read the store';
    if (this.#attempts.isFailing) this.#led.report('check', { kind: 'check-failed', message, next });
  }

  async #inTurn(check: Check): Promise<void> {
    const { turns } = this.#options;
    if (!(await turns.enter(this.#led.signal))) return;
    try {
      const [node, result] = await this.#askReplicas(check);
      this.#led.requireCurrent();
      if (this.#isStillRecorded(check)) this.#accept(check, node, result);
    } finally {
      turns.leave();
    }
  }

  /** The leader checks by itself only if no in-sync follower has the records. A follower that cannot reach the store is a failure. */
  async #askReplicas(check: Check): Promise<readonly [NodeId, CheckResult]> {
    const self = this.#options.context.host.options.config.node;
    let failure: string | null = null;
    for (const node of this.#followers(self)) {
      const result = await this.#ask(node, check, false);
      // It may have put back some objects before it gave up.
      if (result.kind !== 'checked' && result.kind !== 'unreadable') this.#postpone();
      if (result.kind === 'failed') this.#rotation += 1;
      if (result.kind === 'failed') failure ??= `node ${node}: ${result.reason}`;
      else if (result.kind !== 'unreadable' && result.kind !== 'chunk-lost') return [node, result];
    }
    if (failure !== null) throw new Interrupted(failure);
    return [self, await this.#ask(self, check, true)];
  }

  #followers(self: NodeId): readonly NodeId[] {
    const { topicId, partition } = this.#led.sender;
    const isr = this.#options.context.host.image().topicsById.get(topicId)?.partitions[partition]?.isr ?? [];
    const others = isr.filter((node) => node !== self);
    if (this.#dissenter !== null && isr.includes(this.#dissenter))
      return others.filter((node) => node === this.#dissenter);
    const first = this.#rotation % Math.max(1, others.length);
    return [...others.slice(first), ...others.slice(0, first)];
  }

  async #ask(node: NodeId, { range, from, to }: Check, acceptsHoles: boolean): Promise<CheckResult> {
    this.#led.requireCurrent();
    const request = { ...this.#led.sender, index: indexNameOf(range), from, to, acceptsHoles };
    const reply = await this.#options.context.host.rpc.call(node, CHECK, request);
    return reply.kind === 'ok' ? reply.value : { kind: 'failed', reason: reply.message };
  }

  #accept(check: Check, node: NodeId, result: CheckResult): void {
    if (result.kind === 'checked') return this.#onChecked(check, result.end, result.isRepaired);
    if (result.kind === 'failed' || result.kind === 'unreadable') throw new Interrupted(result.reason);
    this.#pausedUntil = this.#now() + this.#options.sizes.checkMs;
    if (result.kind !== 'differs') return this.#options.onLost(check.range, result.reason);
    this.#dissenter = node;
    this.#led.report('check', {
      kind: 'copies-differ',
      message: `the store and node ${node} hold different records: ${result.reason}`,
      next: 'the disks are not trimmed; run `flotilla partition verify` to compare the replicas, and keep both copies',
    });
  }

  #onChecked({ range, from }: Check, end: number, isRepaired: boolean): void {
    const led = this.#led;
    this.#dissenter = null;
    led.clear('check');
    if (isRepaired) this.#repair = { end, until: this.#now() + this.#options.sizes.checkMs };
    else if (this.#repair !== null) this.#repair = { ...this.#repair, end };
    if (this.#repair !== null) return;
    this.#checkedIndex = range.indexDigest;
    this.#options.onIntact(range);
    // A range that was written again meanwhile has lowered the verified end.
    if (from < end && from <= this.#verifiedEnd) led.partition.starts.setVerified(led.place.tierId, end);
  }

  #now(): number {
    return longNow(this.#options.context.host.options.ports.clock);
  }
}
