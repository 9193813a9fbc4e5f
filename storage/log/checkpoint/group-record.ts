/**
 * What a checkpoint says of one group: the value of `group/<group id>` in the key-value store.
 *
 * JSON, because it is small, rare and worth reading with the eye. All records of a checkpoint are written in one synced
 * batch with the journal sequence that they cover; replay of later journal records wins over them.
 */
import { groupId, offset, term } from '../../../raft/index.ts';
import type { GroupId, HardState, LogPosition, Offset, TermStart, Voter } from '../../../raft/index.ts';
import type { ListSummary } from '../../batch-list/batch-list.ts';
import { AGES_FORMAT, LISTS_FORMAT, TOMBSTONES_FORMAT } from '../../formats.ts';
import { isJsonObject, isListOf, isName, isVoter, isVoters, isWhole, readJson } from '../../json.ts';
import type { FlushPolicy, LogFailure } from '../../replica-log.ts';
import { termBefore } from '../../segment/batch-place.ts';
import type { SegmentSummary } from '../../segment/segment.ts';
import type { Leftovers } from '../compaction/leftovers.ts';
import type { LogFacts } from '../log-state.ts';

export interface GroupRecord {
  readonly group: GroupId;
  /** Number of the log, never used twice: a group deleted and made anew has another. */
  readonly log: number;
  /** Name below `logs/`. */
  readonly directory: string;
  readonly flush: FlushPolicy;
  readonly facts: LogFacts;
  readonly highWatermark: Offset;
  readonly segments: readonly SegmentSummary[];
  /** Base offsets of segments whose cleaned file is to take their place; see `compaction.ts`. */
  readonly moving: readonly number[];
  /** Below it no key stands twice: the next compaction begins there. */
  readonly cleaned: Offset;
  /** How far passes had looked that replaced a segment, those that never ended included; see `ReplicaLog.compactedEnd`. */
  readonly compactedEnd: Offset;
  /** See `Removals.goneEnd`. Absent if it was stored in an earlier format; read it with {@link tombstonesGoneEnd}. */
  readonly tombstonesGoneEnd?: Offset | undefined;
  /** Of the last compaction. Absent if there was none, or it was stored in an earlier format. */
  readonly leftovers?: Leftovers | undefined;
  /** Saved states: name and ends, ascending. */
  readonly states: readonly (readonly [name: string, ends: readonly number[]])[];
  readonly lossy: boolean;
  /** It was compacted, or copied from a leader's that was: there may be nothing between two batches. */
  readonly gaps: boolean;
  /** The log had failed: what is on disk is not to be trusted. */
  readonly failure: LogFailure | null;
  /**
   * Of a log that had failed: this record, with what was rescued of the journal, names everything that it ever took on.
   * So it can be told from its files whether they are good again.
   */
  readonly whole: boolean;
  /**
   * Of a log that had failed, until a checkpoint has seen it well: what the journal still said of it is in a file of its own. Any other
   * such file is of the past.
   */
  readonly rescued: boolean;
  /** Of a log that failed after its checkpoint: how far it had got, in case the rescued records are lost. */
  readonly reached?: Reached | undefined;
  /** See `ReplicaLog.rebuildTo`. */
  readonly rebuildTo?: LogPosition | undefined;
}

export interface Reached {
  readonly position: LogPosition;
  readonly hardState: HardState;
  /** From format 6: the checkpoint's records from here on were truncated or deleted since. Its log end if none were. */
  readonly truncatedTo?: Offset;
}

export function reachedBy(facts: LogFacts): Reached {
  return { position: { end: facts.logEnd, term: termBefore(facts, facts.logEnd) }, hardState: facts.hardState };
}

/** Only an attempt to reopen the log can tell whether its failure is transient. */
export function storedFailure(failure: LogFailure | null): LogFailure | null {
  if (failure === null) return null;
  const { transient: _transient, ...stored } = failure;
  return stored;
}

export const GROUP_PREFIX = 'group/';
export const GROUP_PREFIX_END = 'group0';

/** Without a stored value, any tombstone that was compacted may be gone. */
export function tombstonesGoneEnd(record: GroupRecord): Offset {
  return record.tombstonesGoneEnd ?? record.cleaned;
}

/** The record of a log that is cut at `end`: no pass has seen what is written there from now on. */
export function compactedAtMost(record: GroupRecord, end: Offset): GroupRecord {
  const atMost = (seen: Offset): Offset => offset(Math.min(seen, end));
  return {
    ...record,
    cleaned: atMost(record.cleaned),
    compactedEnd: atMost(record.compactedEnd),
    tombstonesGoneEnd: atMost(tombstonesGoneEnd(record)),
  };
}

/** The record of a log whose records from `from` on were replaced: no pass has cleaned them, and no saved state has seen them. */
export function rewrittenFrom(record: GroupRecord, from: Offset): GroupRecord {
  const states = record.states.map(([name, ends]) => [name, ends.filter((end) => end <= from)] as const);
  return { ...record, states, cleaned: offset(Math.min(record.cleaned, from)) };
}

export function groupKey(group: GroupId): string {
  return `${GROUP_PREFIX}${group}`;
}

type SegmentTuple = readonly [
  base: number,
  end: number,
  bytes: number,
  lastBatch: number,
  timestamp: number | null,
  at: number,
  /** Absent: null. */
  lastCrc?: number | null,
];

interface GroupJson {
  readonly version: 1;
  readonly group: string;
  readonly log: number;
  readonly directory: string;
  readonly flush: FlushPolicy;
  readonly term: number;
  readonly votedFor: HardState['votedFor'];
  /** From format 7. */
  readonly matched?: LogPosition | undefined;
  readonly logStart: number;
  readonly logStartTerm: number;
  readonly logEnd: number;
  readonly terms: readonly (readonly [term: number, start: number])[];
  readonly voters: readonly (readonly [base: number, voters: readonly Voter[]])[];
  readonly highWatermark: number;
  readonly segments: readonly SegmentTuple[];
  /** One per segment. A separate key, because the first release ignores unknown keys but refuses longer tuples. */
  readonly writtenAt?: readonly (number | null)[];
  readonly firstTimestamps?: readonly (number | null)[];
  readonly lists?: readonly (ListSummary | null)[];
  readonly salts?: readonly (number | null)[];
  readonly leftovers?: Leftovers | undefined;
  readonly moving: readonly number[];
  /** Absent: 0. */
  readonly cleaned?: number;
  readonly compactedEnd?: number;
  readonly tombstonesGoneEnd?: Offset | undefined;
  readonly states: GroupRecord['states'];
  readonly lossy: boolean;
  readonly gaps: boolean;
  readonly failure: LogFailure | null;
  /** Absent: false. */
  readonly whole?: boolean;
  /** Absent: it may be. */
  readonly rescued?: boolean;
  readonly reached?: Reached | undefined;
  readonly rebuildTo?: LogPosition | undefined;
}

/** The value to store. */
export function encodeGroupRecord(record: GroupRecord, formatVersion: number): Buffer {
  const { facts } = record;
  const json: GroupJson = {
    version: 1,
    group: record.group,
    log: record.log,
    directory: record.directory,
    flush: record.flush,
    term: facts.hardState.term,
    votedFor: facts.hardState.votedFor,
    matched: facts.hardState.matched,
    logStart: facts.logStart,
    logStartTerm: facts.logStartTerm,
    logEnd: facts.logEnd,
    terms: facts.terms.map((entry) => [entry.term, entry.start] as const),
    voters: facts.voters.map((entry) => [entry.base, entry.voters] as const),
    highWatermark: record.highWatermark,
    segments: record.segments.map(({ base, end, bytes, lastBatch, lastCrc, largest }): SegmentTuple => [
      base,
      end,
      bytes,
      lastBatch,
      largest?.timestamp ?? null,
      largest?.offset ?? 0,
      lastCrc,
    ]),
    writtenAt: record.segments.map(({ writtenAt }) => writtenAt),
    ...(formatVersion >= AGES_FORMAT && {
      firstTimestamps: record.segments.map(({ firstTimestamp }) => firstTimestamp ?? null),
      salts: record.segments.map(({ salt }) => salt ?? null),
      leftovers: record.leftovers,
    }),
    ...(formatVersion >= LISTS_FORMAT && { lists: record.segments.map(({ list }) => list ?? null) }),
    moving: record.moving,
    cleaned: record.cleaned,
    compactedEnd: record.compactedEnd,
    ...(formatVersion >= TOMBSTONES_FORMAT && { tombstonesGoneEnd: record.tombstonesGoneEnd }),
    states: record.states,
    lossy: record.lossy,
    gaps: record.gaps,
    failure: storedFailure(record.failure),
    whole: record.whole,
    rescued: record.rescued,
    reached: record.reached,
    rebuildTo: record.rebuildTo,
  };
  return Buffer.from(JSON.stringify(json), 'utf8');
}

/** The record in `bytes`, or why there is none. */
export function decodeGroupRecord(bytes: Uint8Array): GroupRecord | string {
  const json = parse(bytes);
  if (typeof json === 'string') return json;
  const terms: TermStart[] = json.terms.map(([number, start]) => ({ term: term(number), start: offset(start) }));
  return {
    group: groupId(json.group),
    log: json.log,
    directory: json.directory,
    flush: json.flush,
    facts: {
      hardState: { term: term(json.term), votedFor: json.votedFor, ...(json.matched && { matched: json.matched }) },
      logStart: offset(json.logStart),
      logStartTerm: term(json.logStartTerm),
      logEnd: offset(json.logEnd),
      terms,
      voters: json.voters.map(([base, voters]) => ({ base: offset(base), voters })),
    },
    highWatermark: offset(json.highWatermark),
    segments: json.segments.map(([base, end, size, lastBatch, timestamp, at, lastCrc], index) => ({
      base: offset(base),
      end: offset(end),
      bytes: size,
      lastBatch,
      lastCrc: lastCrc ?? null,
      writtenAt: json.writtenAt?.[index] ?? null,
      firstTimestamp: json.firstTimestamps?.[index] ?? null,
      salt: json.salts?.[index] ?? undefined,
      list: json.lists?.[index] ?? undefined,
      largest: timestamp === null ? null : { timestamp, offset: offset(at) },
    })),
    leftovers: json.leftovers,
    moving: json.moving,
    cleaned: offset(json.cleaned ?? 0),
    compactedEnd: offset(json.compactedEnd ?? json.cleaned ?? 0),
    tombstonesGoneEnd: json.tombstonesGoneEnd,
    states: json.states,
    lossy: json.lossy,
    gaps: json.gaps,
    failure: json.failure,
    whole: json.whole ?? false,
    rescued: json.failure !== null && (json.rescued ?? true),
    reached: json.reached,
    rebuildTo: json.rebuildTo,
  };
}

/** The store under it sums its blocks: what is not of this form was never written by this version. */
function parse(bytes: Uint8Array): GroupJson | string {
  const value = readJson(bytes);
  if (value === undefined) return 'is not valid JSON';
  if (!isJsonObject(value) || !('version' in value)) return 'has no version';
  if (value['version'] !== 1) return `has version ${String(value['version'])}, not 1`;
  const wrong = Object.entries(FORM).find(([name, isRight]) => !isRight(value[name]));
  return wrong === undefined ? (value as unknown as GroupJson) : `has an invalid ${wrong[0]}`;
}

type Check = (value: unknown) => boolean;

/** A list of exactly these. */
function isTuple(...checks: readonly Check[]): (value: unknown) => value is readonly unknown[] {
  return (value): value is readonly unknown[] =>
    Array.isArray(value) && value.length === checks.length && checks.every((isRight, at) => isRight(value[at]));
}

function listOf(isItem: (value: unknown) => value is readonly unknown[]): Check {
  return (value) => isListOf(value, isItem);
}

const isFlag: Check = (value) => typeof value === 'boolean';
const isWholeList: Check = (value) => isListOf(value, isWhole);

const isNullOrNumber: Check = (value) => value === null || typeof value === 'number';
const isOptionalTimes: Check = (value) => value === undefined || (Array.isArray(value) && value.every(isNullOrNumber));
const SEGMENT: readonly Check[] = [isWhole, isWhole, isWhole, isWhole, isNullOrNumber, isWhole];
const isListSummary: Check = (value) =>
  value === null || isTuple(isWhole, isWhole)(value) || isTuple(isWhole, isWhole, Number.isInteger)(value);

const isVote: Check = (value) => value === null || isVoter(value);
const isPosition: Check = (value) => isJsonObject(value) && isWhole(value['end']) && isWhole(value['term']);
const isHardState: Check = (value) => isJsonObject(value) && isWhole(value['term']) && isVote(value['votedFor']);

const FORM: { readonly [Name in Exclude<keyof GroupJson, 'version'>]: Check } = {
  group: isName,
  log: isWhole,
  directory: isName,
  flush: (value) => value === 'always' || value === 'interval' || value === 'os',
  term: isWhole,
  votedFor: isVote,
  matched: (value) => value === undefined || isPosition(value),
  logStart: isWhole,
  logStartTerm: isWhole,
  logEnd: isWhole,
  terms: listOf(isTuple(isWhole, isWhole)),
  voters: listOf(isTuple(isWhole, isVoters)),
  highWatermark: isWhole,
  segments: listOf(
    (value): value is readonly unknown[] => isTuple(...SEGMENT)(value) || isTuple(...SEGMENT, isNullOrNumber)(value),
  ),
  writtenAt: isOptionalTimes,
  firstTimestamps: isOptionalTimes,
  salts: isOptionalTimes,
  lists: (value) => value === undefined || (Array.isArray(value) && value.every(isListSummary)),
  leftovers: (value) =>
    value === undefined || (isJsonObject(value) && [value['horizon'], value['producerEnd']].every(isNullOrNumber)),
  moving: isWholeList,
  cleaned: (value) => value === undefined || isWhole(value),
  compactedEnd: (value) => value === undefined || isWhole(value),
  tombstonesGoneEnd: (value) => value === undefined || isWhole(value),
  states: listOf(isTuple(isName, isWholeList)),
  lossy: isFlag,
  gaps: isFlag,
  failure: (value) => value === null || isJsonObject(value),
  whole: (value) => value === undefined || isFlag(value),
  rescued: (value) => value === undefined || isFlag(value),
  reached: (value) =>
    value === undefined ||
    (isJsonObject(value) &&
      isPosition(value['position']) &&
      isHardState(value['hardState']) &&
      isWhole(value['truncatedTo'] ?? 0)),
  rebuildTo: (value) => value === undefined || isPosition(value),
};
