/** Mirrors in the metadata: their settings, their state, and the source topic behind each copy. */
import { present } from '../../../raft/index.ts';
import type { flotilla } from '../../generated/metadata.js';
import { PersistentMap } from './persistent-map.ts';

export const MIRROR_LIMITS = {
  mirrors: 32,
  topics: 10_000,
  listItems: 100,
  textLength: 1024,
  pemLength: 65_536,
} as const;

/**
 * Positions are stored on disk. A promotion goes from `catching-up` (copying) to `confirming` (stopped, while the lag is measured
 * again) to `promoted`, or through `forcing` (stopped).
 */
export const MIRROR_PHASES = ['running', 'paused', 'catching-up', 'confirming', 'forcing', 'promoted'] as const;
export type MirrorPhase = (typeof MIRROR_PHASES)[number];

export interface MirrorSettings {
  readonly bootstrap: readonly string[];
  readonly sourceClusterId: string;
  readonly topicPattern: string;
  readonly excludePattern: string | null;
  readonly groupPattern: string;
  readonly ignoreConfigs: readonly string[];
  readonly replicationFactor: number | null;
  readonly sasl: { readonly mechanism: string; readonly user: string; readonly password: string } | null;
  /** PEM text; empty if not given. */
  readonly tls: { readonly ca: string; readonly cert: string; readonly privateKey: string } | null;
  /** The folder in each node's `mirror.secrets.dir` that holds the password and the client certificate. */
  readonly secret?: string;
  /** Further addresses that the source has advertised, the latest first. An update forgets them. */
  readonly knownBrokers?: readonly string[];
}

export interface MirrorHeader {
  /** Rises with every change of settings or phase, and is never reused for a name. Fences work that began before. */
  readonly version: number;
  readonly phase: MirrorPhase;
  readonly settings: MirrorSettings;
}

export interface MirroredTopic {
  /** Of the copy. Null if none could be created. */
  readonly topicId: string | null;
  readonly sourceTopicId: string;
  /** Each partition's log start at the source when it was found, or last skipped to. No record from there on may be missed. */
  readonly starts: readonly number[];
  /** Until this wall time, the source's compaction removes no tombstone or marker that the copy needs. It is renewed rarely. */
  readonly safeUntil: number;
  /** Found by discovery, which clears it when the cause has gone. */
  readonly problem: string | null;
  /** Found while copying. Only `resume` clears it. */
  readonly failure: string | null;
  /** Set until every partition has caught up once. Meanwhile, deleted offsets may be skipped. */
  readonly isFirstCopy?: boolean;
  /** How many offsets each partition has skipped. */
  readonly skipped?: readonly number[];
  /** Each partition's last stable offset and log end at the promotion; -1 if unknown. */
  readonly promotedAt?: { readonly stableEnds: readonly number[]; readonly ends: readonly number[] };
}

export interface Mirror extends MirrorHeader {
  readonly name: string;
  readonly topics: ReadonlyMap<string, MirroredTopic>;
}

export type Mirrors = ReadonlyMap<string, Mirror>;

/** Null removes the mirror or the entry. */
export type MirrorRecord =
  | { readonly kind: 'mirror-set'; readonly name: string; readonly header: MirrorHeader | null }
  | {
      readonly kind: 'mirror-topic-set';
      readonly name: string;
      readonly topic: string;
      readonly entry: MirroredTopic | null;
    };

export const mirrorErrorOf = ({ failure, problem }: MirroredTopic): string | null => failure ?? problem;

/** A value for `safeUntil`. Kafka allows a retention of up to 2^63 ms. */
export const retainedUntil = (wallTime: number, retentionMs: number): number =>
  Math.min(Math.floor(wallTime) + retentionMs, Number.MAX_SAFE_INTEGER);

/** These describe how one cluster stores a topic, or have no effect since Kafka 4. */
const LOCAL_CONFIGS: ReadonlySet<string> = new Set([
  'flush',
  'follower.replication.throttled.replicas',
  'internal.segment.bytes',
  'leader.preferred.racks',
  'leader.replication.throttled.replicas',
  'message.downconversion.enable',
  'message.format.version',
  'min.insync.replicas',
  'replication',
  'unclean.leader.election.enable',
]);
const TIERED_STORAGE = /^(remote|local)\./;

/** Whether a topic config follows the source. */
export function isMirroredConfig({ ignoreConfigs }: MirrorSettings, key: string): boolean {
  return !LOCAL_CONFIGS.has(key) && !TIERED_STORAGE.test(key) && !ignoreConfigs.includes(key);
}

export function applyMirrorRecord(mirrors: Mirrors, record: MirrorRecord): Mirrors {
  const { name } = record;
  const before = mirrors.get(name);
  const topics = PersistentMap.from(before?.topics);
  const after = new Map(mirrors);
  if (record.kind === 'mirror-topic-set') {
    const changed = record.entry === null ? topics.without(record.topic) : topics.with(record.topic, record.entry);
    after.set(name, { ...present(before, `mirror ${name}`), topics: changed });
  } else if (record.header === null) after.delete(name);
  else after.set(name, { ...record.header, name, topics });
  return after;
}

type HeaderMessage = flotilla.metadata.MirrorHeader.$Properties;
type EntryMessage = flotilla.metadata.MirroredTopic.$Properties;
type RecordMessage = flotilla.metadata.MirrorRecord.$Properties;

function writeHeader({ version, phase, settings }: MirrorHeader): HeaderMessage {
  const lists = {
    bootstrap: [...settings.bootstrap],
    ignoreConfigs: [...settings.ignoreConfigs],
    knownBrokers: [...(settings.knownBrokers ?? [])],
  };
  return { version, phase: MIRROR_PHASES.indexOf(phase), ...settings, ...lists };
}

function readHeader({ version, phase, sasl, tls, ...message }: HeaderMessage): MirrorHeader {
  return {
    version: version ?? 0,
    phase: present(MIRROR_PHASES[phase ?? 0], `mirror phase ${phase}`),
    settings: {
      bootstrap: message.bootstrap ?? [],
      sourceClusterId: message.sourceClusterId ?? '',
      topicPattern: message.topicPattern ?? '',
      excludePattern: message.excludePattern || null,
      groupPattern: message.groupPattern ?? '',
      ignoreConfigs: message.ignoreConfigs ?? [],
      replicationFactor: message.replicationFactor || null,
      sasl: sasl ? { mechanism: sasl.mechanism ?? '', user: sasl.user ?? '', password: sasl.password ?? '' } : null,
      tls: tls ? { ca: tls.ca ?? '', cert: tls.cert ?? '', privateKey: tls.privateKey ?? '' } : null,
      ...(message.secret ? { secret: message.secret } : {}),
      ...(message.knownBrokers?.length ? { knownBrokers: message.knownBrokers } : {}),
    },
  };
}

function writeEntry({ starts, skipped = [], promotedAt, ...entry }: MirroredTopic): EntryMessage {
  const { stableEnds = [], ends = [] } = promotedAt ?? {};
  return { ...entry, starts: [...starts], skipped: [...skipped], stableEnds: [...stableEnds], ends: [...ends] };
}

function readEntry(message: EntryMessage): MirroredTopic {
  const { topicId, sourceTopicId, starts, safeUntil, problem, failure, isFirstCopy, skipped, stableEnds, ends } =
    message;
  return {
    topicId: topicId || null,
    sourceTopicId: sourceTopicId ?? '',
    starts: starts ?? [],
    safeUntil: safeUntil ?? 0,
    problem: problem || null,
    failure: failure || null,
    ...(isFirstCopy === true && { isFirstCopy }),
    ...(skipped?.length ? { skipped } : {}),
    ...(ends?.length ? { promotedAt: { stableEnds: stableEnds ?? [], ends } } : {}),
  };
}

export function writeMirrorRecord(record: MirrorRecord): RecordMessage {
  if (record.kind === 'mirror-set') return { name: record.name, header: record.header && writeHeader(record.header) };
  const { name, topic, entry } = record;
  return { name, topic, entry: entry && writeEntry(entry) };
}

export function readMirrorRecord({ name, header, topic, entry }: RecordMessage): MirrorRecord {
  if (topic) return { kind: 'mirror-topic-set', name: name ?? '', topic, entry: entry ? readEntry(entry) : null };
  return { kind: 'mirror-set', name: name ?? '', header: header ? readHeader(header) : null };
}

/** A snapshot holds the records that rebuild the mirrors. */
export function writeMirrors(mirrors: Mirrors): RecordMessage[] {
  return [...mirrors].flatMap(([name, mirror]) => [
    writeMirrorRecord({ kind: 'mirror-set', name, header: mirror }),
    ...[...mirror.topics].map(([topic, entry]) => writeMirrorRecord({ kind: 'mirror-topic-set', name, topic, entry })),
  ]);
}

export function readMirrors(messages: readonly RecordMessage[] | null | undefined): Mirrors {
  return (messages ?? []).map(readMirrorRecord).reduce<Mirrors>(applyMirrorRecord, new Map());
}
