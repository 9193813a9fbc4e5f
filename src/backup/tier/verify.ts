/** Reads every chunk and index that a restore or the cluster needs, and checks them down to the CRC of each batch. */
import { describeUnlinked, indexKeys, noticedTier } from '../../tier/format/index.ts';
import type { NoticedTier, ObjectName, TierPlace } from '../../tier/format/index.ts';
import { BackupError } from '../backup-error.ts';
import { totalBytes } from '../manifest.ts';
import { forEachLimited } from '../workers.ts';
import { findTiers, READS_AT_ONCE, storeNotices, tierFolders } from './catalog.ts';
import type { NamedTier, TierChoice } from './catalog.ts';
import type { TierLog } from './chain.ts';
import { chosenSide, describeFork, keysOf, readHistories, refuseUnusedChoices } from './forks.ts';
import type { ForkSide } from './forks.ts';
import { isLinked, orDamage, readCheckedChunk, readIndex, readIndexCopy, storedChunks, UNREADABLE } from './objects.ts';
import type { StoredChunk, TierSource } from './objects.ts';
import { TierSurvey } from './survey.ts';

interface RecordedPartition {
  readonly logStart: number;
  readonly tieredEnd: number;
  readonly ranges: readonly { readonly end: number; readonly indexDigest: string }[];
}

/** What a cluster's metadata says of a tiered topic. */
export interface RecordedTier {
  readonly id: string;
  readonly topic: string;
  readonly partitions: readonly RecordedPartition[];
}

export interface TierVerifyOptions extends TierSource, TierChoice {
  /** All tiers of a cluster, read before this call. */
  readonly recorded?: readonly RecordedTier[] | undefined;
  /** Chooses a side of each fork: ids, or `latest`. */
  readonly histories?: readonly string[] | undefined;
  readonly onProgress?: ((doneBytes: number, totalBytes: number) => void) | undefined;
}

export interface VerifiedHistory {
  readonly partition: number;
  readonly id: string;
  readonly start: number;
  readonly end: number;
  readonly lastUploadMs: number;
  /** Null without the cluster's metadata. */
  readonly isClusters: boolean | null;
  /** The objects that neither another history nor the cluster needs. Empty while a lost or unreadable index leaves that open. */
  readonly keys: readonly string[];
}

export interface VerifiedTier extends NamedTier {
  /** A deleted tier is not read. An unreadable one has no other damage than objects that the store refuses. */
  readonly state: 'intact' | 'damaged' | 'unreadable' | 'forked' | 'deleted';
  readonly bytes: number;
  readonly problems: readonly string[];
  /** Findings that are no damage. */
  readonly warnings: readonly string[];
  /** Describes each fork of which no side was chosen. */
  readonly forks: readonly string[];
  /** The sides of all forks. */
  readonly histories: readonly VerifiedHistory[];
}

export interface TierVerification {
  readonly tiers: readonly VerifiedTier[];
  /** Damage that belongs to no tier. */
  readonly problems: readonly string[];
}

interface Check extends NamedTier {
  readonly isDeleted: boolean;
  /** By key. */
  readonly chunks: Map<string, { readonly chunk: StoredChunk; readonly where: string }>;
  readonly problems: Set<string>;
  readonly warnings: string[];
  readonly forks: string[];
  readonly histories: VerifiedHistory[];
  readonly sides: ForkSide[];
}

const CHUNKS_AT_ONCE = 4;

export async function verifyTiers(given: TierVerifyOptions): Promise<TierVerification> {
  const options = { ...given, skipsUnreadable: true };
  const tiers = await tiersToVerify(options);
  const { notices, damaged } = await storeNotices(options);
  const checks: Check[] = [];
  for (const tier of tiers) checks.push(await checkIndexes(options, tier, noticedTier(notices, tier.id)));
  refuseUnusedChoices(
    options.histories ?? [],
    checks.flatMap(({ sides }) => sides),
  );
  const reads = checks.flatMap(({ chunks, problems }) => [...chunks.values()].map((each) => ({ ...each, problems })));
  const total = totalBytes(reads.map(({ chunk }) => chunk));
  let done = 0;
  await forEachLimited(reads, CHUNKS_AT_ONCE, async ({ chunk, where, problems }) => {
    const read = await orDamage(readCheckedChunk(options, chunk));
    if (read instanceof BackupError)
      problems.add(`${where}, offsets ${chunk.start} to ${chunk.end - 1}: ${read.message}`);
    options.onProgress?.((done += chunk.bytes), total);
  });
  // This throws if the whole store has failed, and not just some objects.
  await tierFolders(options);
  return {
    tiers: checks.map(resultOf),
    problems: damaged.map((key) => `the deletion notice ${key} fails its checksum`),
  };
}

function resultOf({ id, topic, isDeleted, chunks, problems, warnings, forks, histories }: Check): VerifiedTier {
  const fault = [...problems].every((text) => text.includes(UNREADABLE)) ? 'unreadable' : 'damaged';
  const state = isDeleted ? 'deleted' : problems.size > 0 ? fault : forks.length > 0 ? 'forked' : 'intact';
  const bytes = totalBytes([...chunks.values()].map(({ chunk }) => chunk));
  return { id, topic, state, bytes, problems: [...problems].sort(), warnings, forks, histories };
}

/** A tier that the cluster records is checked even if the store has none of its objects. */
async function tiersToVerify(options: TierVerifyOptions): Promise<readonly NamedTier[]> {
  const { topic, tierId, recorded = [] } = options;
  const isChosen = (each: NamedTier): boolean =>
    (topic ?? each.topic) === each.topic && (tierId ?? each.id) === each.id;
  const known = recorded.filter(isChosen).map((each) => ({ id: each.id, topic: each.topic }));
  const stored = (await findTiers(options, known.length > 0 ? {} : options)).filter(isChosen);
  return [...new Map([...stored, ...known].map((each) => [each.id, each])).values()];
}

async function checkIndexes(options: TierVerifyOptions, tier: NamedTier, noticed: NoticedTier | null): Promise<Check> {
  const recorded = options.recorded?.find(({ id }) => id === tier.id);
  const isDeleted = noticed?.retired === true && recorded === undefined;
  const check: Check = {
    ...tier,
    isDeleted,
    chunks: new Map(),
    problems: new Set(),
    warnings: [],
    forks: [],
    histories: [],
    sides: [],
  };
  const name = tier.topic ?? tier.id;
  if (isDeleted) return check;
  if (options.recorded !== undefined && recorded === undefined)
    check.warnings.push(`${name}: the cluster has no topic with tier ${tier.id}`);
  if (noticed?.retired === true)
    check.problems.add(`${name}: a notice announces its deletion, but the cluster uses it`);
  const survey = await TierSurvey.of(options, tier.id);
  for (const partition of new Set([...survey.partitions, ...(recorded?.partitions.keys() ?? [])])) {
    const found = await readHistories(survey, partition, { noticedStart: noticed?.logStarts[partition] ?? 0 });
    const each = { source: options, check, place: { tierId: tier.id, partition }, where: `${name}-${partition}` };
    if (found.kind === 'one') await checkPartition(each, found.log, recorded?.partitions[partition]);
    else await checkFork(each, found.sides, options.histories ?? [], recorded?.partitions[partition]);
  }
  return check;
}

interface PartitionCheck {
  readonly source: TierSource;
  readonly check: Check;
  readonly place: TierPlace;
  readonly where: string;
}

/** Reads the chosen side and the cluster's. Without either, it reads all. */
async function checkFork(
  context: PartitionCheck,
  sides: readonly ForkSide[],
  choices: readonly string[],
  recorded?: RecordedPartition,
): Promise<void> {
  const { check, place, where } = context;
  const last = recorded?.ranges.at(-1)?.indexDigest;
  const own = sides.find(({ indexes }) => indexes.some(({ digest }) => digest === last));
  const chosen = chosenSide(sides, choices);
  const text = describeFork(where, sides) + (own === undefined ? '' : `; the cluster's is ${own.id}`);
  (chosen === undefined ? check.forks : check.warnings).push(text);
  check.sides.push(...sides);
  const needed = sides.every(({ log }) => log.chunks.every(isLinked)) ? await recordedKeys(context, recorded) : null;
  if (needed === null) check.warnings.push(`${where}: no keys are listed, because an index is lost or unreadable`);
  for (const side of sides) {
    const { id, log, newest } = side;
    const isClusters = own === undefined ? null : side === own;
    const keys = keysOf(side, sides, place).filter((key) => needed !== null && (side === own || !needed.has(key)));
    const bounds = { partition: place.partition, start: log.start, end: log.end };
    check.histories.push({ id, ...bounds, lastUploadMs: newest.uploadedMs, isClusters, keys });
    if (side === own || side === chosen || (own ?? chosen) === undefined)
      await checkPartition(context, log, (own ?? side) === side ? recorded : undefined);
  }
}

/** Null if one of the recorded indexes cannot be read. */
async function recordedKeys(
  { source, place }: PartitionCheck,
  recorded?: RecordedPartition,
): Promise<ReadonlySet<string> | null> {
  const keys = new Set<string>();
  for (const { end, indexDigest: digest } of recorded?.ranges ?? []) {
    const index = await orDamage(readIndex(source, place, { end, digest }));
    if (index instanceof BackupError) return null;
    for (const key of [...indexKeys(place, { end, digest }), ...storedChunks(index).map((chunk) => chunk.key)])
      keys.add(key);
  }
  return keys;
}

async function checkPartition(context: PartitionCheck, log: TierLog, recorded?: RecordedPartition): Promise<void> {
  const { check, where } = context;
  const ranges = (recorded?.ranges ?? []).map(({ end, indexDigest }) => ({ end, digest: indexDigest }));
  for (const text of log.warnings) check.warnings.push(`${where}: ${text}`);
  const unlinked = log.chunks.filter(({ isUnlinked }) => isUnlinked === true);
  if (unlinked.length > 0) check.problems.add(`${where}: ${describeUnlinked(unlinked)}`);
  for (const chunk of log.chunks) check.chunks.set(chunk.key || `${where} ${chunk.start}`, { chunk, where });
  const needed = log.indexes.filter(({ end }) => end > log.start);
  const indexes = new Map([...needed, ...ranges].map((each) => [each.digest, each]));
  await forEachLimited([...indexes.values()], READS_AT_ONCE, (name) => {
    const mayBeUnfinished = name.digest === log.newest?.digest && !ranges.includes(name);
    return checkCopies(context, name, mayBeUnfinished);
  });
  if (recorded !== undefined) await compare(context, log, recorded, ranges);
}

async function checkCopies(
  { source, check, place, where }: PartitionCheck,
  name: ObjectName,
  mayBeUnfinished: boolean,
): Promise<void> {
  for (const copy of [0, 1] as const) {
    const read = await orDamage(readIndexCopy(source, place, name, copy));
    if (!(read instanceof BackupError)) continue;
    if (mayBeUnfinished && read.kind === 'missing')
      check.warnings.push(`${where}: the newest index has one copy, as in an unfinished upload: ${read.message}`);
    else check.problems.add(`${where}, index: ${read.message}`);
  }
}

/** Adds the chunks that the cluster reads, and checks that a restore would get the same records. */
async function compare(
  { source, check, place, where }: PartitionCheck,
  log: TierLog,
  { logStart, tieredEnd }: RecordedPartition,
  ranges: readonly ObjectName[],
): Promise<void> {
  if (ranges.length === 0) return;
  if (log.end < tieredEnd)
    check.problems.add(
      `${where}: the cluster records uploads up to offset ${tieredEnd}, but a restore would end at ${log.end}`,
    );
  if (log.end > tieredEnd)
    check.warnings.push(
      `${where}: a restore would add offsets ${tieredEnd} to ${log.end - 1}, which the cluster had not recorded; ` +
        `\`flotilla doctor\` says if they are of another history`,
    );
  // The log start may have advanced since the metadata was read.
  if (log.start > logStart)
    check.warnings.push(`${where}: the cluster's log start was ${logStart}, but a restore would start at ${log.start}`);
  const restored = new Set(log.chunks.map(({ key }) => key));
  for (const name of ranges) {
    const index = await orDamage(readIndex(source, place, name));
    const chunks = index instanceof BackupError ? [] : storedChunks(index).filter(({ end }) => end > logStart);
    for (const chunk of chunks) check.chunks.set(chunk.key, { chunk, where });
    // Above `from`, another attempt at the same upload may have other chunks.
    const other = chunks.find(
      ({ key, end }) => end > log.start && end <= (log.newest?.from ?? 0) && !restored.has(key),
    );
    if (other !== undefined)
      check.problems.add(
        `${where}: a restore would not use the chunk that the cluster records at offset ${other.start}`,
      );
  }
}
