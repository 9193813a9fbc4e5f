/**
 * What one partition of `__consumer_offsets` says: the newest record of every key. Decide, log, apply: records that
 * were appended, and records that are read back by a later coordinator, go through the same `apply`.
 *
 * Invariants: replaying the log from any log start that a rewrite allowed gives an equal image; `liveBytes` is the sum
 * of the sizes of the records that {@link CoordinatorImage.record} gives for {@link CoordinatorImage.names}.
 */
import { Buffer } from 'node:buffer';
import { assert, offset as toOffset } from '../../../raft/index.ts';
import type { Offset } from '../../../raft/index.ts';
import { recordBytes } from '../log/index.ts';
import type { KeyValueRecord, LogImage, RecordPlace } from '../log/index.ts';
import type { GroupMetadataValue, WireCodec } from '../../kafka-wire/index.ts';
import { decodeRecord, groupRecord, offsetRecord } from './coordinator-record.ts';
import type { CommittedOffset } from './coordinator-record.ts';
import { offsetCost, recordCost, topicCost } from './group-costs.ts';
import { PendingOffsets } from './offsets/pending-offsets.ts';

interface Stored<Value> {
  readonly value: Value;
  readonly bytes: number;
}

/** `at`: where its batch begins in the log, as far as it matters which of two is newer. */
interface StoredOffset extends Stored<CommittedOffset> {
  readonly at: Offset;
}

const NOWHERE: RecordPlace = { base: toOffset(0), transaction: null };

/** Names a live record. */
export type RecordName =
  | { readonly kind: 'offset'; readonly group: string; readonly topic: string; readonly partition: number }
  | { readonly kind: 'group'; readonly group: string }
  | { readonly kind: 'other'; readonly key: string };

export interface NamedOffset extends CommittedOffset {
  readonly topic: string;
  readonly partition: number;
}

/** The record that deletes what stands under `name`. */
export function tombstoneOf(codec: WireCodec, name: RecordName): KeyValueRecord {
  assert(name.kind !== 'other', 'records of unknown type are nobody’s to delete');
  return name.kind === 'group'
    ? groupRecord(codec, name.group, null)
    : offsetRecord(codec, name.group, name.topic, name.partition, null);
}

function nameOf(key: Uint8Array): string {
  return Buffer.from(key).toString('hex');
}

export class CoordinatorImage implements LogImage<RecordName> {
  readonly #codec: WireCodec;
  readonly #offsets = new Map<string, Map<string, Map<number, StoredOffset>>>();
  readonly pending = new PendingOffsets();
  /** As written, byte for byte: the group in memory may have gone on since. */
  readonly #groups = new Map<string, Stored<Uint8Array>>();
  readonly #others = new Map<string, KeyValueRecord>();
  /** Those of them that are no readable offset or group, until one with their key is. */
  readonly #unreadable = new Set<string>();
  #liveBytes = 0;
  #chargedBytes = 0;

  constructor(codec: WireCodec) {
    this.#codec = codec;
  }

  get liveBytes(): number {
    return this.#liveBytes;
  }

  /** The estimated heap of the records and offsets. */
  get chargedBytes(): number {
    return this.#chargedBytes + this.pending.chargedBytes;
  }

  /** There are at least this many groups. */
  get groupsMin(): number {
    return Math.max(this.#offsets.size, this.#groups.size);
  }

  clear(): void {
    for (const each of [this.#offsets, this.pending, this.#groups, this.#others, this.#unreadable]) each.clear();
    this.#liveBytes = this.#chargedBytes = 0;
  }

  /** Takes in the next record of the log; keeps no view of its bytes. Returns why it was not understood, or null. */
  apply(record: KeyValueRecord, { base: at, transaction }: RecordPlace = NOWHERE): string | null {
    const decoded = decodeRecord(this.#codec, record);
    const bytes = recordBytes(record);
    if (transaction !== null) {
      if (decoded.kind !== 'offset' || decoded.value === null) return 'only offsets can be written in a transaction';
      this.pending.add(transaction.producerId, { ...decoded, value: decoded.value, bytes, at });
      return null;
    }
    if (decoded.kind !== 'other') this.#forgetUnreadable(record.key);
    switch (decoded.kind) {
      case 'offset':
        this.#applyOffset(
          decoded.group,
          decoded.topic,
          decoded.partition,
          decoded.value === null ? null : { value: decoded.value, bytes, at },
        );
        if (decoded.value === null) this.pending.drop(decoded.group, decoded.topic, decoded.partition);
        return null;
      case 'group':
        this.#applyGroup(decoded.group, record.value === null ? null : { value: new Uint8Array(record.value), bytes });
        return null;
      case 'other':
        this.#applyOther(record, bytes);
        if (decoded.reason !== null) this.#unreadable.add(nameOf(record.key));
        return decoded.reason;
    }
  }

  #applyOffset(group: string, topic: string, partition: number, stored: StoredOffset | null): void {
    const topics = this.#offsets.get(group) ?? new Map<string, Map<number, StoredOffset>>();
    const partitions = topics.get(topic) ?? new Map<number, StoredOffset>();
    const former = partitions.get(partition);
    this.#liveBytes += (stored?.bytes ?? 0) - (former?.bytes ?? 0);
    if (former !== undefined) this.#chargedBytes -= offsetCost(former.value.metadata);
    if (stored !== null) this.#chargedBytes += offsetCost(stored.value.metadata);
    const hadTopic = partitions.size > 0;
    if (stored === null) partitions.delete(partition);
    else partitions.set(partition, stored);
    if (hadTopic !== partitions.size > 0) this.#chargedBytes += (hadTopic ? -1 : 1) * topicCost(group, topic);
    if (partitions.size === 0) topics.delete(topic);
    else topics.set(topic, partitions);
    if (topics.size === 0) this.#offsets.delete(group);
    else this.#offsets.set(group, topics);
  }

  #applyGroup(group: string, stored: Stored<Uint8Array> | null): void {
    this.#countRecord(this.#groups.get(group)?.bytes ?? 0, stored?.bytes ?? 0);
    if (stored === null) this.#groups.delete(group);
    else this.#groups.set(group, stored);
  }

  #countRecord(formerBytes: number, bytes: number): void {
    this.#liveBytes += bytes - formerBytes;
    this.#chargedBytes += recordCost(bytes) - recordCost(formerBytes);
  }

  /** Written again by a rewrite, it would pass for newer than what has taken its place. */
  #forgetUnreadable(key: Uint8Array): void {
    if (this.#unreadable.size > 0 && this.#unreadable.delete(nameOf(key))) this.#applyOther({ key, value: null }, 0);
  }

  #applyOther(record: KeyValueRecord, bytes: number): void {
    const name = nameOf(record.key);
    const former = this.#others.get(name);
    this.#countRecord(former === undefined ? 0 : recordBytes(former), record.value === null ? 0 : bytes);
    if (record.value === null) this.#others.delete(name);
    else this.#others.set(name, { key: new Uint8Array(record.key), value: new Uint8Array(record.value) });
  }

  /** The transaction of the producer is over: its offsets count now, or never did. Returns the groups that they are of. */
  endTransaction(producerId: number, committed: boolean): ReadonlySet<string> {
    const over = this.pending.take(producerId);
    for (const { group, topic, partition, value, bytes, at } of committed ? over : []) {
      const stored = this.#offsets.get(group)?.get(topic)?.get(partition);
      if (stored === undefined || stored.at < at) this.#applyOffset(group, topic, partition, { value, bytes, at });
    }
    return new Set(over.map(({ group }) => group));
  }

  get undecided(): boolean {
    return this.pending.any;
  }

  isUndecided(name: RecordName): boolean {
    return name.kind === 'offset' && this.pending.has(name.group, name.topic, name.partition);
  }

  offset(group: string, topic: string, partition: number): CommittedOffset | null {
    return this.#offsets.get(group)?.get(topic)?.get(partition)?.value ?? null;
  }

  /** All offsets of `group`, a fresh list in the order of first commit. */
  offsets(group: string, onlyTopic?: string): readonly NamedOffset[] {
    const all: NamedOffset[] = [];
    for (const [topic, partitions] of this.#offsets.get(group) ?? []) {
      if (onlyTopic !== undefined && topic !== onlyTopic) continue;
      for (const [partition, { value }] of partitions) all.push({ ...value, topic, partition });
    }
    return all;
  }

  hasTopic(group: string, topic: string): boolean {
    return this.#offsets.get(group)?.has(topic) === true;
  }

  /** Offsets that count, or may one day. */
  hasOffsets(group: string): boolean {
    return this.#offsets.has(group) || this.pending.hasGroup(group);
  }

  /** The group's newest record as a value of the log; null when it has none. */
  group(group: string): GroupMetadataValue | null {
    const stored = this.#groups.get(group);
    if (stored === undefined) return null;
    const { key } = groupRecord(this.#codec, group, null);
    const decoded = decodeRecord(this.#codec, { key, value: stored.value });
    return decoded.kind === 'group' ? decoded.value : null;
  }

  hasGroup(group: string): boolean {
    return this.#groups.has(group);
  }

  /** Records of other types, consumer groups among them. */
  others(): Iterable<KeyValueRecord> {
    return this.#others.values();
  }

  /** Groups with a record or with offsets, pending ones among them; a fresh list. */
  groupIds(): readonly string[] {
    return [...new Set([...this.#groups.keys(), ...this.#offsets.keys(), ...this.pending.groups()])];
  }

  /** All live records by name, a fresh list. */
  names(): readonly RecordName[] {
    const names: RecordName[] = [];
    for (const group of this.#groups.keys()) names.push({ kind: 'group', group });
    for (const group of this.#offsets.keys()) {
      for (const { topic, partition } of this.offsets(group)) names.push({ kind: 'offset', group, topic, partition });
    }
    for (const key of this.#others.keys()) names.push({ kind: 'other', key });
    return names;
  }

  /** The record that says what the image says under `name` now; null when that is nothing any more. */
  record(name: RecordName): KeyValueRecord | null {
    switch (name.kind) {
      case 'offset': {
        const value = this.offset(name.group, name.topic, name.partition);
        return value === null ? null : offsetRecord(this.#codec, name.group, name.topic, name.partition, value);
      }
      case 'group': {
        const stored = this.#groups.get(name.group);
        return stored === undefined
          ? null
          : { key: groupRecord(this.#codec, name.group, null).key, value: stored.value };
      }
      case 'other':
        return this.#others.get(name.key) ?? null;
    }
  }
}
