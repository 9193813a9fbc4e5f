/**
 * The last commit of each client session, as records of `__transaction_state` (docs/internals/queue-transactions.md).
 * It reflects what is appended, which may not be committed yet.
 */
import {
  COMMIT_FENCE_PREFIX,
  COMMIT_SESSION_KEY_TYPE,
  commitSessionKey,
  commitSessionValue,
  WireError,
} from '../../kafka-wire/index.ts';
import type { Decoded, WireCodec } from '../../kafka-wire/index.ts';
import type { CommitIdentity } from '../../queue/service/index.ts';
import { encode, int16, recordBytes } from '../log/index.ts';
import type { KeyValueRecord } from '../log/index.ts';

const KEPT_MS = 24 * 3_600_000;
/** Twice the time for which a client repeats a commit. */
const RECENT_MS = 10 * 60_000;
/** Of one partition. Beyond it, the session that has been idle longest is forgotten. */
export const SESSIONS_MAX = 10_000;

type LastCommit = Decoded<typeof commitSessionValue.fields>;

interface Entry extends LastCommit {
  readonly bytes: number;
  /** Written by this coordinator since its last expiry scan. */
  isFresh: boolean;
}

export const isSessionRecord = ({ key }: KeyValueRecord): boolean =>
  key.length >= 2 && int16(key) === COMMIT_SESSION_KEY_TYPE;

const fenceOf = (identity: CommitIdentity): CommitIdentity => ({
  ...identity,
  session: COMMIT_FENCE_PREFIX + identity.session,
});

export class CommitSessions {
  readonly #codec: WireCodec;
  readonly #entries = new Map<string, Entry>();
  /** Each session's last repeat. They have their own limit, so that ordinary commits evict nothing that fences a stalled attempt. */
  readonly #fences = new Map<string, Entry>();
  #liveBytes = 0;

  constructor(codec: WireCodec) {
    this.#codec = codec;
  }

  get size(): number {
    return this.#entries.size + this.#fences.size;
  }

  get liveBytes(): number {
    return this.#liveBytes;
  }

  clear(): void {
    this.#entries.clear();
    this.#fences.clear();
    this.#liveBytes = 0;
  }

  names(): string[] {
    return [...this.#entries.keys(), ...this.#fences.keys()];
  }

  /** Returns why the record cannot be read, or null. */
  apply(record: KeyValueRecord): string | null {
    const { key, value } = record;
    if (value !== null && value.length < 2) return 'a value without a version';
    try {
      const { session } = this.#codec.decodeData(commitSessionKey, 0, key, 2);
      const last = value && this.#codec.decodeData(commitSessionValue, int16(value), value, 2);
      const bytes = last === null ? 0 : recordBytes(record);
      const table = this.#tableOf(session);
      this.#liveBytes += bytes - (table.get(session)?.bytes ?? 0);
      table.delete(session);
      if (last !== null) table.set(session, { ...last, bytes, isFresh: true });
      return null;
    } catch (error) {
      if (error instanceof WireError) return error.message;
      throw error;
    }
  }

  record(session: string): KeyValueRecord | null {
    const last = this.#tableOf(session).get(session);
    return last === undefined ? null : this.#encode(session, last);
  }

  committedBy({ session, sequence }: CommitIdentity): string | null {
    const last = this.#entries.get(session);
    return last?.sequence === sequence ? last.committedBy : null;
  }

  /** False if the commit has happened, or its client has gone on to a later attempt or commit. */
  mayCommit(identity: CommitIdentity): boolean {
    return this.#isCurrent(identity) && this.#isCurrent(fenceOf(identity));
  }

  /** The records that refuse all attempts before this repeat, even once its session is evicted. */
  fence(identity: CommitIdentity, wallNow: number): KeyValueRecord[] {
    const fence = fenceOf(identity);
    return this.#isCurrent(fence) ? this.update(fence, null, wallNow) : [];
  }

  #tableOf(session: string): Map<string, Entry> {
    return session.startsWith(COMMIT_FENCE_PREFIX) ? this.#fences : this.#entries;
  }

  #isCurrent({ session, sequence, attempt }: CommitIdentity): boolean {
    const last = this.#tableOf(session).get(session);
    if (last === undefined || sequence > last.sequence) return true;
    return sequence === last.sequence && last.committedBy === null && attempt >= last.attempt;
  }

  /** Whether the session may have been evicted so recently that its client still repeats a commit. */
  mayHaveForgotten({ session }: CommitIdentity, wallNow: number): boolean {
    const table = this.#entries;
    return table.size >= SESSIONS_MAX && !table.has(session) && this.#oldest(table).updatedAt + RECENT_MS > wallNow;
  }

  /** The records that make this attempt the session's last. */
  update(identity: CommitIdentity, committedBy: string | null, wallNow: number): KeyValueRecord[] {
    return this.updateAll([identity], committedBy, wallNow);
  }

  /** As {@link update}, for different sessions whose records are written together. Each new one evicts another old one. */
  updateAll(identities: readonly CommitIdentity[], committedBy: string | null, wallNow: number): KeyValueRecord[] {
    const records: KeyValueRecord[] = [];
    const written = new Set(identities.map(({ session }) => session));
    let added = 0;
    for (const { session, sequence, attempt } of identities) {
      const table = this.#tableOf(session);
      if (!table.has(session) && table.size + (added += 1) > SESSIONS_MAX) {
        const evicted = this.#oldest(table, written).session;
        written.add(evicted);
        records.push(this.#encode(evicted, null));
      }
      records.push(this.#encode(session, { sequence, attempt, committedBy, updatedAt: Math.floor(wallNow) }));
    }
    return records;
  }

  onLoaded(): void {
    for (const entry of [...this.#entries.values(), ...this.#fences.values()]) entry.isFresh = false;
  }

  /** The tombstones of one expiry scan. A fresh session survives it, in case the clock has just jumped. */
  scan(wallNow: number): KeyValueRecord[] {
    const tombstones: KeyValueRecord[] = [];
    for (const [session, entry] of [...this.#entries, ...this.#fences]) {
      if (!entry.isFresh && entry.updatedAt + KEPT_MS <= wallNow) tombstones.push(this.#encode(session, null));
      entry.isFresh = false;
    }
    return tombstones;
  }

  /** By time, because a rewrite of the log puts old sessions behind new ones. */
  #oldest(
    table: ReadonlyMap<string, Entry>,
    except?: ReadonlySet<string>,
  ): { readonly session: string; readonly updatedAt: number } {
    let oldest = { session: '', updatedAt: Infinity };
    for (const [session, { updatedAt }] of table)
      if (updatedAt < oldest.updatedAt && except?.has(session) !== true) oldest = { session, updatedAt };
    return oldest;
  }

  #encode(session: string, last: LastCommit | null): KeyValueRecord {
    const codec = this.#codec;
    return {
      key: encode(codec, COMMIT_SESSION_KEY_TYPE, commitSessionKey, 0, { session }),
      value: last && encode(codec, 0, commitSessionValue, 0, last),
    };
  }
}
