/**
 * Deduplication at a partition's leader, for one term: claims the ids of its undecided messages and logs the verdicts.
 *
 * Partition 0 owns the ids, so its verdict commits with the id. Any other partition asks it once the message is committed: an id
 * must not suppress the retry of a message that was lost. Messages are changed only in `turn`, in the order of the log.
 */
import { millis, offset as toOffset } from '../../../../raft/index.ts';
import type { Clock, OffsetRange } from '../../../../storage/index.ts';
import type { Partition } from '../../../partition/index.ts';
import { DUPLICATE_WIDTH } from './dedupe-entry.ts';
import type { DedupeEvent, Duplicates } from './dedupe-entry.ts';
import type { DedupeState, KnownDuplicates } from './dedupe-state.ts';
import { IdHash } from './id-hash.ts';
import { IdOwner } from './id-owner.ts';
import { RowWriter } from './id-rows.ts';
import type { IdRows } from './id-rows.ts';
import { appendClaims } from './id-scanner.ts';
import type { ScannedBatch } from './id-scanner.ts';
import { JobCollector } from './job-collector.ts';
import type { CollectorLink } from './job-collector.ts';
import { resolveConflicts } from './job-probe.ts';
import type { JobPlace, JobStage, Resolutions } from './job-probe.ts';

/** Messages that one turn or one call decides. */
const CLAIMS_MAX = 4096;
const SWEEP_MS = 1000;
const RETRY_MS = millis(100);

/** What it needs from the node. The calls resolve to null or false if they failed, and may be repeated. */
export interface DedupeLink extends CollectorLink {
  windowMs(): number;
  claim(rows: IdRows): Promise<Duplicates | null>;
  replace(partition: number, offsets: readonly number[]): Promise<boolean>;
  /** How many ids the topic may remember. */
  idsMax(): number;
  onEvicted(): void;
}

/** What it needs from the partition's leader. */
export interface DedupeHost {
  readonly partition: Partition;
  readonly clock: Clock;
  readonly state: DedupeState;
  /** The offset up to which the state reflects the log. */
  applied(): number;
  /** Null if the log has failed. */
  read(base: number): ScannedBatch | Promise<ScannedBatch | null> | null;
  /** Applies the event, and appends it in this turn or the next. */
  write(event: DedupeEvent): void;
  commit(): Promise<boolean>;
  /** Like `commit`, but also proves that this node still leads. */
  confirmLeadership(): Promise<boolean>;
  /** Whether its settlement waits for the outcome of a transaction. */
  isPinned(job: JobPlace): boolean;
  /** Null while the state does not reflect these messages. */
  stages(jobs: readonly JobPlace[]): readonly JobStage[] | null;
  schedule(): void;
  /** Null if the index turned out to be damaged. */
  guard<T>(action: () => T): T | null;
}

interface Claims {
  readonly rows: IdRows;
  /** The parts of batches that the rows come from. */
  readonly parts: readonly { readonly base: number; readonly end: number }[];
}

/** Null: this node lost the partition first. */
type Reply<T> = (result: T | null | Promise<T | null>) => void;

interface ClaimCall {
  readonly rows: IdRows;
  readonly resolutions: Resolutions;
  readonly reply: Reply<Duplicates>;
}

export class Deduplicator {
  readonly #host: DedupeHost;
  readonly #link: DedupeLink;
  readonly #hash: IdHash;
  readonly #jobHash: IdHash;
  readonly #collector: JobCollector;
  #owner: IdOwner | null = null;
  /** Calls that wait for the next turn. */
  #claims: ClaimCall[] = [];
  #replacements: { readonly offsets: readonly number[]; readonly reply: Reply<true> }[] = [];
  /** At the owner: replaced messages whose partition has yet to confirm. */
  readonly #owed = new Map<number, number[]>();
  /** At the owner: its own replaced messages. They are finished in the same record as the replacing row. */
  readonly #replacedHere: number[] = [];
  #answered: { readonly claims: Claims; readonly duplicates: Duplicates } | null = null;
  /** Undecided jobs that the owner has probed since the current claim was sent. */
  readonly #probed = new Set<number>();
  /** For a read, a commit or the owner's answer. */
  #isWaiting = false;
  #loaded: { readonly base: number; readonly batch: ScannedBatch } | null = null;
  /** Every message below this offset has a committed verdict, or needs none. */
  #committedBelow = 0;
  /** What `#committedBelow` will be once the commits that are awaited have happened. */
  #confirming = 0;
  #questions: (() => void)[] = [];
  /** Probes of pinned jobs, which look again after each turn. */
  readonly #probes: (() => void)[] = [];
  /** An undecided batch that the next turn finishes without a verdict. */
  #lostBase: number | null = null;
  #sweepAt = 0;
  #closed = false;

  constructor(host: DedupeHost, link: DedupeLink) {
    this.#host = host;
    this.#link = link;
    this.#hash = new IdHash(host.partition.id.topicId);
    this.#jobHash = new IdHash(host.partition.id.topicId, 'job');
    this.#collector = new JobCollector(host, link);
  }

  /** Ids that this partition remembers for its topic. */
  get idCount(): number {
    return this.#owner?.count ?? 0;
  }

  /** At the owner. Resolves once the answer is committed. */
  claim(rows: IdRows, resolutions: Resolutions = new Map()): Promise<Duplicates | null> {
    if (this.#closed) return Promise.resolve(null);
    this.#host.schedule();
    return new Promise((reply) => this.#claims.push({ rows, resolutions, reply }));
  }

  /** At the owner: the last job that took this id. Null while the ids are being loaded. */
  async findJob(jobId: Uint8Array): Promise<{ readonly job: JobPlace | null } | null> {
    if (!(await this.#host.confirmLeadership()) || this.#closed) return null;
    const id = { hashA: 0, hashB: 0, hashC: 0 };
    this.#jobHash.fill(id, jobId, 0, jobId.length, false);
    return this.#host.guard(() => (this.#owner?.isLoaded === true ? { job: this.#owner.holder(id) } : null));
  }

  /** At the owner. Resolves once the row that it has read is committed. Null while the ids are being loaded. */
  async isUsed(dedupeId: Uint8Array): Promise<boolean | null> {
    const id = { hashA: 0, hashB: 0, hashC: 0 };
    this.#hash.fill(id, dedupeId, 0, dedupeId.length, false);
    const [host, owner] = [this.#host, this.#owner];
    const isUsed = host.guard(() => (owner?.isLoaded === true ? owner.isUsed(id, host.clock.wallNow()) : null));
    if (isUsed === null) host.schedule();
    return isUsed === true ? this.#onceCommitted(true) : isUsed;
  }

  /** A deposed leader would report a cancelled job as unfinished, and a new one as lost. */
  async stages(jobs: readonly JobPlace[]): Promise<readonly JobStage[] | null> {
    // The claimant may come from the transaction that acknowledges the job, and its marker may have arrived first.
    const isPinned = (job: JobPlace): boolean => this.#host.isPinned(job);
    for (let pinned = jobs.filter(isPinned); pinned.length > 0; pinned = pinned.filter(isPinned))
      await new Promise<void>((wake) => this.#probes.push(wake));
    if (this.#closed) return null;
    const stages = this.#host.guard(() => this.#host.stages(jobs));
    for (const [at, { offset }] of jobs.entries()) if (stages?.[at] === 'undecided') this.#probed.add(offset);
    return stages !== null && (await this.#host.confirmLeadership()) ? stages : null;
  }

  /** Finishes these debounced messages, unless they have been delivered. */
  replace(offsets: readonly number[]): Promise<true | null> {
    if (this.#closed) return Promise.resolve(null);
    this.#host.schedule();
    return new Promise((reply) => this.#replacements.push({ offsets, reply }));
  }

  /** Waits until the verdicts of these messages are committed. They must be in the log. */
  async duplicates(from: number, end: number): Promise<KnownDuplicates | null> {
    while (end > this.#committedBelow && !this.#closed) {
      const decided = this.#host.guard(() => this.#decidedBelow());
      if (decided === null) return null;
      if (end > decided || end <= this.#confirming) await new Promise<void>((wake) => this.#questions.push(wake));
      else if (!(await this.#confirm(decided))) return null;
    }
    return this.#closed ? null : this.#host.guard(() => this.#host.state.duplicates(from, end));
  }

  /** The lowest log offset of a message without a verdict. */
  undecidedFrom(): number {
    return this.#host.state.undecided()?.base ?? Infinity;
  }

  /** Drops the oldest undecided batch if it lies in one of these holes, below `end`. */
  dropLost(holes: readonly OffsetRange[], end: number): void {
    const from = this.#host.guard(() => this.undecidedFrom()) ?? end;
    if (from >= end || !holes.some((hole) => hole.base <= from && from < hole.end)) return;
    this.#lostBase = from;
    this.#host.schedule();
  }

  /** The lowest log offset at which ids are stored. */
  neededFrom(): number {
    return this.#host.state.ids.chunk()?.location ?? Infinity;
  }

  bytes(): number {
    return this.#owner?.bytes ?? 0;
  }

  /** Logs some of the ids that are stored below `end` again. Resolves to whether it did. */
  repeat(end: number): Promise<boolean> {
    const wallNow = this.#host.clock.wallNow();
    if (this.#owner?.isLoaded !== true || this.#owner.isAhead(wallNow)) return Promise.resolve(false);
    // A replaced row is not repeated, and the next leader needs it to pass the replacement on.
    if (this.#owed.size > 0 || this.neededFrom() >= end) return Promise.resolve(false);
    this.#owner.repeat(end, wallNow);
    return this.#host.commit();
  }

  /** Returns the milliseconds until the next turn is needed. */
  turn(): number {
    const { partition, clock } = this.#host;
    for (const wake of this.#probes.splice(0)) wake();
    if (this.#owner?.isAhead(clock.wallNow()) === true) this.#owner = null;
    const owner = partition.id.index === 0 ? (this.#owner ??= this.#newOwner()) : null;
    if (owner?.isLoaded === false) {
      owner.load(clock.wallNow());
      this.#replacedHere.length = 0;
    }
    if (owner?.isLoaded === false) return 0;
    const before = this.#decidedBelow();
    this.#applyAnswer();
    this.#finishLost();
    if (owner === null) this.#ask();
    else this.#collector.step(owner);
    const hasMore = owner !== null && this.#decide(owner);
    for (const { offsets, reply } of this.#replacements.splice(0)) {
      this.#host.write({ type: 'replaced', offsets });
      reply(this.#onceCommitted(true));
    }
    const decided = this.#decidedBelow();
    if (decided > before || (this.#questions.length > 0 && decided > this.#confirming)) void this.#confirm(decided);
    if (hasMore) return 0;
    return owner === null ? Infinity : this.#sweep(owner);
  }

  close(): void {
    this.#closed = true;
    for (const { reply } of [...this.#claims.splice(0), ...this.#replacements.splice(0)]) reply(null);
    for (const wake of [...this.#questions.splice(0), ...this.#probes.splice(0)]) wake();
  }

  #finishLost(): void {
    const batch = this.#lostBase === null ? null : this.#host.state.undecided();
    if (batch?.base === this.#lostBase) this.#host.write({ type: 'aborted', base: batch.base, end: batch.end });
    this.#lostBase = null;
  }

  #decidedBelow(): number {
    return this.#host.state.undecided()?.next ?? this.#host.applied();
  }

  async #confirm(decided: number): Promise<boolean> {
    this.#confirming = decided;
    if (!(await this.#host.commit())) return false;
    this.#committedBelow = Math.max(this.#committedBelow, decided);
    for (const wake of this.#questions.splice(0)) wake();
    return true;
  }

  async #onceCommitted<T>(result: T): Promise<T | null> {
    return (await this.#host.commit()) ? result : null;
  }

  /** On partition 0. Returns whether work is left. */
  #decide(owner: IdOwner): boolean {
    const claims = this.#gather(Infinity);
    if (claims !== null && owner.conflicts(claims.rows).length > 0)
      this.#waitFor(this.#untilAnswered(claims, this.claim(claims.rows)));
    else if (claims !== null) this.#writeVerdicts(claims, owner.claim(claims.rows));
    const [asked] = this.#claims;
    if (asked !== undefined) asked.reply(this.#answer(owner, asked));
    this.#claims.shift();
    if (this.#replacedHere.length > 0) this.#host.write({ type: 'replaced', offsets: this.#replacedHere.splice(0) });
    return this.#claims.length > 0 || (claims !== null && this.#host.state.undecided() !== null);
  }

  /** A call with conflicts goes to the back of the line once they are resolved, so it delays no other partition. */
  #answer(owner: IdOwner, { rows, resolutions }: ClaimCall): Promise<Duplicates | null> {
    const conflicts = owner.conflicts(rows, resolutions);
    if (conflicts.length === 0) return this.#onceCommitted(owner.claim(rows, resolutions));
    return resolveConflicts(this.#link.probe, conflicts, resolutions).then((isResolved) =>
      isResolved ? this.claim(rows, resolutions) : null,
    );
  }

  /** On the other partitions. */
  #ask(): void {
    const claims = this.#gather(this.#host.partition.highWatermark);
    if (claims !== null) this.#waitFor(this.#untilAnswered(claims, this.#link.claim(claims.rows)));
  }

  async #untilAnswered(claims: Claims, answer: Promise<Duplicates | null>): Promise<void> {
    this.#probed.clear();
    const duplicates = await answer;
    if (duplicates === null) await this.#pause();
    else this.#answered = { claims, duplicates };
  }

  /**
   * A late repeat of a claim can make a job the holder of its id while the answer "duplicate" is on its way. If the owner has probed
   * that job, it may have dropped others in its favour, so the claim is made again.
   */
  #applyAnswer(): void {
    if (this.#answered === null) return;
    const { claims, duplicates } = this.#answered;
    this.#answered = null;
    if (!duplicates.some((offset, at) => at % DUPLICATE_WIDTH === 0 && this.#probed.has(offset)))
      this.#writeVerdicts(claims, duplicates);
  }

  /** The next claims of messages below `limit`. If there are none yet, it asks for a turn when there are. */
  #gather(limit: number): Claims | null {
    const { state, partition } = this.#host;
    let batch = this.#isWaiting ? null : state.undecided();
    if (batch === null) return null;
    const source = {
      hash: this.#hash,
      jobHash: this.#jobHash,
      partition: partition.id.index,
      windowMs: this.#link.windowMs(),
    };
    const writer = new RowWriter(Math.min(batch.end - batch.next, CLAIMS_MAX));
    const parts: Claims['parts'][number][] = [];
    for (let room = CLAIMS_MAX; batch !== null && room > 0; batch = state.undecided(batch.end)) {
      const { base, next, end: batchEnd } = batch;
      const read = batchEnd > limit ? null : this.#loaded?.base === base ? this.#loaded.batch : this.#host.read(base);
      if (read === null || read instanceof Promise) {
        if (parts.length > 0) break;
        this.#waitFor(batchEnd > limit ? this.#untilCommitted(batchEnd) : this.#untilRead(base, read));
        return null;
      }
      if (read.header.transactional && !this.#isCommitted(read, batchEnd)) break;
      const end = Math.min(batchEnd, next + room);
      this.#loaded = end < batchEnd ? { base, batch: read } : null;
      appendClaims(read, next, end, source, writer);
      parts.push({ base, end });
      room -= end - next;
    }
    return parts.length === 0 ? null : { rows: writer.rows, parts };
  }

  /** Only a committed message may claim its id. An aborted batch is finished here, and the marker of an open one causes a turn. */
  #isCommitted(batch: ScannedBatch, end: number): boolean {
    const { producers } = this.#host.partition;
    const { producerId, baseOffset: base } = batch.header;
    const outcome = producers.covers ? producers.state.outcomeAt(producerId, base) : null;
    if (outcome === null) producers.whenReady(() => (producers.covers ? this.#host.schedule() : undefined));
    if (outcome === 'open') this.#loaded = { base, batch };
    if (outcome === 'aborted') this.#host.write({ type: 'aborted', base, end });
    return outcome === 'committed';
  }

  async #untilCommitted(end: number): Promise<void> {
    const result = await new Promise((done) => this.#host.partition.whenCommitted(toOffset(end), done));
    if (result !== 'reached') await this.#pause();
  }

  async #untilRead(base: number, read: Promise<ScannedBatch | null> | null): Promise<void> {
    const batch = await read;
    if (batch === null) await this.#pause();
    else this.#loaded = { base, batch };
  }

  #waitFor(work: Promise<void>): void {
    this.#isWaiting = true;
    void work.then(() => {
      this.#isWaiting = false;
      if (!this.#closed) this.#host.schedule();
    });
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => (this.#closed ? resolve() : void this.#host.clock.setTimer(RETRY_MS, resolve)));
  }

  #writeVerdicts({ parts }: Claims, all: Duplicates): void {
    const time = Math.floor(this.#host.clock.wallNow());
    let at = 0;
    for (const { base, end } of parts) {
      const from = at;
      while ((all[at] ?? Infinity) < end) at += DUPLICATE_WIDTH;
      this.#host.write({ type: 'verdict', base, end, time, duplicates: all.slice(from, at) });
    }
  }

  #sweep(owner: IdOwner): number {
    const { clock, state } = this.#host;
    // An undecided message may be old enough to need the rows that would be dropped.
    if (clock.now() >= this.#sweepAt && state.undecided() === null) {
      const result = owner.sweep(clock.wallNow(), this.#owed.size === 0, this.#link.idsMax());
      if (result === 'evicted') this.#link.onEvicted();
      if (result !== 'done') return 0;
      this.#sweepAt = clock.now() + SWEEP_MS;
    }
    return state.ids.chunk() === null ? Infinity : SWEEP_MS;
  }

  #newOwner(): IdOwner {
    return new IdOwner(this.#host.state.ids, {
      write: (event) => this.#host.write(event),
      onReplaced: (partition, offset) => {
        const owed = this.#owed.get(partition);
        if (partition === 0) this.#replacedHere.push(offset);
        else if (owed === undefined) void this.#passOn(partition, [offset]);
        else owed.push(offset);
      },
    });
  }

  /** Another partition hears of a replacement only once the replacing message and its row are committed. */
  async #passOn(partition: number, owed: number[]): Promise<void> {
    this.#owed.set(partition, owed);
    while (owed.length > 0 && !this.#closed) {
      const offsets = owed.slice(0, CLAIMS_MAX);
      if ((await this.#host.commit()) && (await this.#link.replace(partition, offsets))) owed.splice(0, offsets.length);
      else await this.#pause();
    }
    this.#owed.delete(partition);
  }
}
