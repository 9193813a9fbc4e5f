/**
 * What one partition of `__transaction_state` says: for each transactional id what is committed, and what was written last.
 *
 * Invariants: at most one transition of an id is written and not committed (the coordinator refuses a second), but that what
 * follows the end of a transaction may stand behind it; a rewrite of the log writes the newest value of an id again, and changes
 * nothing here.
 */
import { Buffer } from 'node:buffer';
import { assert } from '../../../raft/index.ts';
import type { Gap } from '../../cluster/metadata/index.ts';
import { recordBytes } from '../log/index.ts';
import type { KeyValueRecord, LogImage } from '../log/index.ts';
import type { WireCodec } from '../../kafka-wire/index.ts';
import { CommitSessions, isSessionRecord } from './commit-sessions.ts';
import type { Known } from './decision.ts';
import { verdictAfterGaps } from './outdated-ids.ts';
import { decodeTransactionRecord, transactionRecord } from './transaction-record.ts';
import { isEnded } from './transaction.ts';
import type { Transaction } from './transaction.ts';

interface Entry {
  committed: Transaction | null;
  /** As written last; null: a tombstone. */
  newest: Transaction | null;
  /** Of the newest record; 0 for a tombstone. */
  bytes: number;
  /** Offset of the batch with the newest transition. */
  base: number;
  /** Numbers of the newest transition, and of the newest that is known to be committed. */
  written: number;
  settled: number;
}

/** Names a live record. */
export type TransactionName =
  | { readonly kind: 'transaction'; readonly transactionalId: string }
  | { readonly kind: 'session'; readonly session: string }
  | { readonly kind: 'other'; readonly key: string };

function isPending({ written, settled }: Entry): boolean {
  return settled < written;
}

const UNKNOWN: Known = { transaction: null, pending: false };

export class TransactionImage implements LogImage<TransactionName> {
  readonly sessions: CommitSessions;
  readonly #codec: WireCodec;
  readonly #entries = new Map<string, Entry>();
  readonly #others = new Map<string, KeyValueRecord>();
  /** Ids that are deleted once their commit markers are written. */
  readonly #outdated = new Set<string>();
  #liveBytes = 0;
  /** Transitions of all ids so far: no number comes twice, also when an id is forgotten and comes back. */
  #transitions = 0;

  constructor(codec: WireCodec) {
    this.#codec = codec;
    this.sessions = new CommitSessions(codec);
  }

  get liveBytes(): number {
    return this.#liveBytes + this.sessions.liveBytes;
  }

  get size(): number {
    return this.#entries.size;
  }

  clear(): void {
    for (const each of [this.sessions, this.#entries, this.#others, this.#outdated]) each.clear();
    this.#liveBytes = 0;
  }

  ids(): Iterable<string> {
    return this.#entries.keys();
  }

  /** The id as decisions see it. */
  known(transactionalId: string): Known {
    const entry = this.#entries.get(transactionalId);
    return entry === undefined ? UNKNOWN : { transaction: entry.committed, pending: isPending(entry) };
  }

  /** The id as it will be once the end of its transaction, which has been written, is committed; null when that is not so. */
  ahead(transactionalId: string): Known | null {
    const entry = this.#entries.get(transactionalId);
    if (entry === undefined || !isPending(entry) || entry.newest === null || !isEnded(entry.newest)) return null;
    return { transaction: entry.newest, pending: false };
  }

  /** All ids with something committed, a fresh list. */
  transactions(): readonly (Known & { readonly transactionalId: string; readonly transaction: Transaction })[] {
    return [...this.#entries].flatMap(([transactionalId, entry]) =>
      entry.committed === null ? [] : [{ transactionalId, transaction: entry.committed, pending: isPending(entry) }],
    );
  }

  apply(record: KeyValueRecord, { base }: { readonly base: number }): string | null {
    if (isSessionRecord(record)) {
      const reason = this.sessions.apply(record);
      if (reason !== null || this.#others.size > 0)
        this.#applyOther(reason === null ? { key: record.key, value: null } : record);
      return reason;
    }
    const decoded = decodeTransactionRecord(this.#codec, record);
    if (decoded.kind === 'other') {
      this.#applyOther(record);
      return decoded.reason;
    }
    // One that was not readable: written again by a rewrite, it would pass for newer than this.
    if (this.#others.size > 0) this.#applyOther({ key: record.key, value: null });
    this.#set(decoded.transactionalId, decoded.value, decoded.value === null ? 0 : recordBytes(record), base);
    return null;
  }

  /**
   * The transition that was just appended; answers its number for {@link commit}. The record holds all of it but the last
   * epoch, which only the coordinator that decided knows.
   */
  decided(transactionalId: string, next: Transaction | null): number {
    const entry = this.#entries.get(transactionalId);
    assert(entry !== undefined, () => `nothing was appended for ${transactionalId}`);
    entry.newest = next;
    return entry.written;
  }

  /** The transition with this number is committed, and all before it. False: that was known. */
  commit(transactionalId: string, number: number, next: Transaction | null): boolean {
    const entry = this.#entries.get(transactionalId);
    if (entry === undefined || number <= entry.settled) return false;
    entry.settled = number;
    entry.committed = next;
    if (next === null && !isPending(entry)) this.#entries.delete(transactionalId);
    return true;
  }

  /** Everything that was read is committed. */
  commitAll(): void {
    this.sessions.onLoaded();
    for (const [transactionalId, { written, newest }] of [...this.#entries])
      this.commit(transactionalId, written, newest);
  }

  /** Call it after the log was read. Every coordinator comes to the same result, so nothing is written. Returns how many ids it affects. */
  forgetOutdated(gaps: readonly Gap[]): number {
    const before = this.size;
    for (const [transactionalId, { newest, base, bytes }] of this.#entries) {
      const verdict = newest === null ? 'keep' : verdictAfterGaps(newest, base, gaps);
      if (verdict === 'finish') this.#outdated.add(transactionalId);
      if (verdict !== 'forget') continue;
      this.#entries.delete(transactionalId);
      this.#liveBytes -= bytes;
    }
    return before - this.size + this.#outdated.size;
  }

  isOutdated(transactionalId: string): boolean {
    return this.#outdated.has(transactionalId);
  }

  #set(transactionalId: string, value: Transaction | null, bytes: number, base: number): void {
    this.#outdated.delete(transactionalId);
    const entry = this.#entries.get(transactionalId);
    this.#liveBytes += bytes - (entry?.bytes ?? 0);
    this.#transitions += 1;
    const written = this.#transitions;
    if (entry === undefined) {
      this.#entries.set(transactionalId, {
        committed: null,
        newest: value,
        bytes,
        base,
        written,
        settled: written - 1,
      });
      return;
    }
    entry.newest = value;
    entry.bytes = bytes;
    entry.base = base;
    entry.written = written;
  }

  #applyOther(record: KeyValueRecord): void {
    const name = Buffer.from(record.key).toString('hex');
    const former = this.#others.get(name);
    this.#liveBytes += record.value === null ? 0 : recordBytes(record);
    this.#liveBytes -= former === undefined ? 0 : recordBytes(former);
    if (record.value === null) this.#others.delete(name);
    else this.#others.set(name, { key: new Uint8Array(record.key), value: new Uint8Array(record.value) });
  }

  names(): readonly TransactionName[] {
    return [
      ...[...this.#entries.keys()].map((transactionalId) => ({ kind: 'transaction' as const, transactionalId })),
      ...this.sessions.names().map((session) => ({ kind: 'session' as const, session })),
      ...[...this.#others.keys()].map((key) => ({ kind: 'other' as const, key })),
    ];
  }

  record(name: TransactionName): KeyValueRecord | null {
    if (name.kind === 'session') return this.sessions.record(name.session);
    if (name.kind === 'other') return this.#others.get(name.key) ?? null;
    const newest = this.#entries.get(name.transactionalId)?.newest ?? null;
    return newest === null ? null : transactionRecord(this.#codec, name.transactionalId, newest);
  }

  /** A rewrite would move an outdated record behind its gap. */
  get undecided(): boolean {
    return this.#outdated.size > 0;
  }

  isUndecided(): boolean {
    return false;
  }
}
