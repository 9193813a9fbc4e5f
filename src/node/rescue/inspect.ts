/**
 * Reports what the directory of a stopped node holds, and changes nothing in it. One that starts is opened in memory, so only what was
 * written since its last checkpoint is read. A damaged one is read as `cluster salvage` would copy it.
 */
import { METADATA_GROUP } from '../../../raft/index.ts';
import { isHoleMark } from '../../../storage/batch/index.ts';
import { DamagedDirectory, describeFailure, lastingFailure, logsPath, PLAIN_LOG } from '../../../storage/index.ts';
import type { ReplicaLog, Store } from '../../../storage/index.ts';
import { replayMetadata } from '../../cluster/metadata-log/index.ts';
import type { MetadataImage, OffsetSpan } from '../../cluster/metadata/index.ts';
import { partitionGroup } from '../../partition/index.ts';
import { THIS_SOFTWARE } from '../../platform/feature-level/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import { METADATA_LOG } from '../node-groups.ts';
import { logDirectoryOf, logNames, parseLogName } from '../salvage/copy-logs.ts';
import type { LogName } from '../salvage/copy-logs.ts';
import { SalvagedMetadata } from '../salvage/salvaged-metadata.ts';
import { previewDataDirectory, refusalOf } from '../start-node.ts';
import type { SurvivorDirectory } from './directories.ts';
import { forcedQuorumIn, historyOf, termStartOf } from './history.ts';
import type { TermStarts } from './history.ts';
import { rescueNote } from './note.ts';
import type { RescueNote } from './note.ts';
import { digestOf } from './plan.ts';
import { readTerms } from './read-terms.ts';
import { Refusal } from './refusal.ts';
import { summarize } from './report.ts';
import type { DirectoryReport, LogCopy, MetadataReport } from './report.ts';

export interface Inspection {
  readonly report: DirectoryReport;
  readonly note: RescueNote | null;
  /** The data directory that has its metadata. */
  readonly metadataDirectory: string;
}

type Contents = Pick<DirectoryReport, 'damage' | 'directoryId' | 'incarnations' | 'metadata' | 'logs'>;

/** The node would not start, or would have a replica that it cannot open. */
class Damage extends Error {
  override readonly name = 'Damage';
}

const NOT_DAMAGE = /EACCES|EPERM|EMFILE|ENFILE/;

/** Rejects with `Refusal`, or the disk's error. */
export async function inspect(survivor: SurvivorDirectory): Promise<Inspection> {
  const { ports, config } = survivor;
  const directory = config.dataDirectory;
  const store = await openPreview(survivor);
  const note = typeof store === 'string' ? null : rescueNote(store.identity);
  const isUnjoined = typeof store !== 'string' && store.standing.registered === null;
  const original = isUnjoined ? note?.original?.replace(/^\.(?=\/)/, () => directory) : undefined;
  const hasOriginal = original !== undefined && (await ports.disk.exists(logsPath(original)));
  const metadataDirectory = hasOriginal ? original : directory;
  const started = typeof store === 'string' ? store : await readStore(store);
  const found = hasOriginal ? `it was salvaged, and its metadata is still in ${original}` : started;
  const contents = typeof found === 'string' ? await readDamaged(survivor, metadataDirectory, found) : found;
  const { directoryId, incarnations, metadata, logs } = contents;
  if (metadata.featureLevel > THIS_SOFTWARE.maxLevel)
    throw new Refusal(`${directory} is at feature level ${metadata.featureLevel}`, 'use the version that wrote it');
  const digest = digestOf(ports, { directoryId, incarnations, metadata, logs });
  const freeBytes = Math.min(await ports.disk.freeBytes(directory), Number.MAX_SAFE_INTEGER);
  const report = { node: config.node, directory, digest, freeBytes, ...contents };
  // A plan that was applied before the damage does not cover it.
  return { report, note: typeof started === 'string' ? null : note, metadataDirectory };
}

/** The store, or why it is damaged. */
async function openPreview({ ports, config, preview }: SurvivorDirectory): Promise<Store | string> {
  if (typeof preview === 'string') return preview;
  // Its warnings would be about changes that are not made.
  const log: LogSink = { threshold: ports.log.threshold, log: () => undefined, child: () => log };
  const opened = await previewDataDirectory(config, { ...ports, ...preview, log });
  if (!('kind' in opened)) return opened;
  const { message, next, exitCode } = refusalOf(opened);
  const isDamage =
    ['damaged', 'foreign'].includes(opened.kind) || (opened.kind === 'disk' && !NOT_DAMAGE.test(message));
  if (isDamage) return message;
  throw new Refusal(message, opened.kind === 'not-a-data-directory' ? 'move it out of the directory' : next, exitCode);
}

/** The contents, or why they are damaged. Closes the store. */
async function readStore(store: Store): Promise<Contents | string> {
  const fail = (reason: string): never => {
    throw new Damage(reason);
  };
  try {
    const snapshot = store.metadataSnapshots.damaged;
    if (snapshot !== undefined) fail(describeFailure(snapshot.failure));
    const { log, image } = await replayMetadata(store, METADATA_LOG, fail);
    // A snapshot may have replaced the log that was recovered.
    const terms = log.recovered.logEnd === image.end ? await readTerms(log) : [{ term: image.term, start: 0 }];
    const logs: LogCopy[] = [];
    for (const { group, directory, flush } of store.groups) {
      const name = group === METADATA_GROUP ? null : parseLogName(directory);
      if (name !== null) logs.push(await copyOf(name, await store.openLog(group, directory, { ...PLAIN_LOG, flush })));
    }
    const { registered, attempted } = store.standing;
    return {
      damage: null,
      directoryId: store.identity.directory,
      incarnations: registered === null ? attempted : [registered, ...attempted],
      metadata: metadataOf(image, terms, log.recovered.hardState.term),
      logs,
    };
  } catch (error) {
    if (!(error instanceof Damage)) throw error;
    return error.message;
  } finally {
    await store.close();
  }
}

async function copyOf(name: LogName, log: ReplicaLog): Promise<LogCopy> {
  const failure = lastingFailure(log);
  if (failure?.transient !== undefined)
    throw new Refusal(describeFailure(failure), 'make it readable for this user, and repeat the command', 78);
  if (failure !== null) throw new Damage(describeFailure(failure));
  const { recovered, logStart, logEnd } = log;
  const { matched, term } = recovered.hardState;
  const lastTerm = recovered.terms.at(-1)?.term ?? recovered.logStartTerm;
  return {
    ...name,
    ...{ logStart, logEnd, term: Math.max(term, lastTerm) },
    history: historyOf(await readTerms(log), logEnd),
    matchedTerm: matched != null && logEnd >= matched.end ? matched.term : 0,
    voters: recovered.voters.at(-1)?.voters ?? null,
    holes: log.integrity.holes.map(({ base, end }) => ({ firstOffset: base, endOffset: end })),
    isComplete: !log.lossy && log.rebuildTo === undefined,
    bytes: log.sizeBytes,
  };
}

function metadataOf(image: MetadataImage, terms: TermStarts, term: number): MetadataReport {
  const history = historyOf(terms, image.end);
  const recorded = (image.forcedQuorum?.newTerm ?? Infinity) <= history.term ? image.forcedQuorum : undefined;
  return {
    history,
    term: Math.max(term, image.term),
    forcedQuorum: forcedQuorumIn(history.terms) ?? recorded ?? null,
    ...{ missing: [], mergedWith: [], removedTopicIds: [] },
    ...summarize(image),
  };
}

export function salvagedMetadataOf({ image, terms, missing, removedTopicIds }: SalvagedMetadata): MetadataReport {
  return { ...metadataOf(image, terms, image.term), missing, removedTopicIds: [...removedTopicIds] };
}

async function readDamaged(
  { ports: { disk }, config: { dataDirectory } }: SurvivorDirectory,
  metadataDirectory: string,
  damage: string,
): Promise<Contents> {
  const source = await DamagedDirectory.open(disk, dataDirectory);
  const holder = metadataDirectory === dataDirectory ? source : await DamagedDirectory.open(disk, metadataDirectory);
  const metadata = salvagedMetadataOf(await SalvagedMetadata.read([holder]));
  const logs: LogCopy[] = [];
  for (const name of await logNames(source)) logs.push(await scanLog(source, name));
  return { damage, directoryId: null, incarnations: [], metadata, logs };
}

async function scanLog(source: DamagedDirectory, name: LogName): Promise<LogCopy> {
  const group = partitionGroup(name.topicId, name.partition);
  const [terms, holes]: [TermStarts[number][], OffsetSpan[]] = [[], []];
  let [logEnd, bytes] = [0, 0];
  for await (const batch of source.batches(group, logDirectoryOf(name), () => undefined)) {
    const { base, end, term } = batch.position;
    if (terms.at(-1)?.term !== term) terms.push(termStartOf(batch));
    if (isHoleMark(batch.bytes)) {
      const joined = holes.at(-1)?.endOffset === base ? holes.pop() : undefined;
      holes.push({ firstOffset: joined?.firstOffset ?? base, endOffset: end });
    }
    logEnd = end;
    bytes += batch.bytes.length;
  }
  return {
    ...name,
    ...{ logEnd, holes, bytes, matchedTerm: 0, voters: null, isComplete: false },
    logStart: Math.min(source.journaledStart(group), logEnd),
    term: terms.at(-1)?.term ?? 0,
    history: historyOf(terms, logEnd),
  };
}
