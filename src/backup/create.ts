/**
 * Makes one backup: lock, cut, copy each partition, write the manifest.
 *
 * It builds on the newest manifest. An unfinished run leaves one in `partial/`, so resuming is an incremental backup of a new cut.
 */
import { Buffer } from 'node:buffer';
import { isTopicDeleted } from '../client/index.ts';
import type { BackupSession, CutBatches, CutPartition } from '../client/index.ts';
import { sleep } from '../platform/ports/index.ts';
import { BackupError } from './backup-error.ts';
import { NO_REUSE, reusableChunks } from './chunk-reuse.ts';
import type { Reuse } from './chunk-reuse.ts';
import { markedDigests, markKey } from './damage-marks.ts';
import { mayBuildOn } from './lineage.ts';
import { backupId, backupTime, blobsOf, MANIFEST_VERSION, totalBytes } from './manifest.ts';
import type { Blob, Chunk, Manifest, PartitionBackup } from './manifest.ts';
import { copyPartition, rereadChunk } from './partition-copy.ts';
import { manifestIds, Repository } from './repository.ts';
import type { RepositoryOptions } from './repository.ts';
import { RepositoryLock, warnOnFailure } from './repository-lock.ts';
import type { LockOptions } from './repository-lock.ts';
import { forEachLimited } from './workers.ts';

export interface CreateOptions extends RepositoryOptions, LockOptions {
  /** `isAlive` turns false when the store has hung or failed for so long that the run cannot finish. */
  begin(isAlive: () => boolean): Promise<BackupSession>;
  /** Uploads everything again, which also replaces damaged chunks. */
  readonly full?: boolean;
  /** Limits what is read from the cluster. Absent or 0: no limit. */
  readonly bytesPerSecond?: number;
  /** How often it begins again, with what it has uploaded, after the store was down for longer than its lock lasts. Default: 0. */
  readonly restarts?: number;
  readonly chunkBytes?: number;
  readonly checkpointMs?: number;
  readonly onProgress?: (progress: CreateProgress) => void;
}

export interface CreateProgress {
  readonly readBytes: number;
  /** What the whole run is expected to read. */
  readonly estimatedBytes: number;
  readonly copiedPartitions: number;
  readonly partitions: number;
}

export interface CreatedBackup {
  readonly manifest: Manifest;
  readonly readBytes: number;
  /** Chunks and manifests. */
  readonly uploadedBytes: number;
  /** An earlier backup with a much later time, so a clock was wrong. Restore and prune take it for the newest. */
  readonly futureId: string | null;
}

const CHUNK_BYTES = 8 * 1024 * 1024;
/** Small reads keep the leader's event loop responsive. */
const READ_BYTES = 1024 * 1024;
const PARALLEL_PARTITIONS = 4;
const CHECKPOINT_MS = 10_000;
/** A large manifest is saved less often: this many times as long as it took to write. */
const CHECKPOINT_SPACING = 20;
const CLOCK_SKEW_MS_MAX = 600_000;
/** A throttled run notices an interrupt within this time. */
const PAUSE_MS_MAX = 250;

const partitionKey = ({ topicId, index }: Pick<CutPartition, 'topicId' | 'index'>): string => `${topicId}/${index}`;

export async function createBackup(options: CreateOptions): Promise<CreatedBackup> {
  for (let left = options.restarts ?? 0; ; left -= 1) {
    const created = await RepositoryLock.hold('create', options, async (lock) => {
      const [result] = await Promise.allSettled([createUnder(lock, options)]);
      if (result.status === 'fulfilled') return result.value;
      if (left === 0 || lock.isValid() || options.isInterrupted?.() === true) throw result.reason as Error;
      return null;
    });
    if (created !== null) return created;
    options.notice?.(`the lock in ${options.store.location} could not be renewed in time; continuing with a new cut`);
  }
}

async function createUnder(lock: RepositoryLock, options: CreateOptions): Promise<CreatedBackup> {
  const earlierIds = await manifestIds(options.store, 'backups');
  const session = await options.begin(() => lock.isValid());
  let outcome: 'completed' | 'failed' = 'failed';
  try {
    const repository = await Repository.openFor(session.cut.clusterId, options);
    const created = await new BackupRun(options, lock, session, repository).run(earlierIds);
    outcome = 'completed';
    return created;
  } finally {
    await warnOnFailure(options, `cannot tell the cluster that the backup ${outcome}`, session.end(outcome));
  }
}

/** The newest manifest that can be read, finished or not. */
async function newestManifest(
  repository: Repository,
  ids: readonly string[],
  partialIds: readonly string[],
  { notice }: LockOptions,
): Promise<Manifest | null> {
  const finished = new Set(ids);
  for (const id of [...new Set([...finished, ...partialIds])].sort().reverse()) {
    try {
      return await repository.manifest(id, finished.has(id) ? 'backups' : 'partial');
    } catch (error) {
      if (!(error instanceof BackupError && (error.kind === 'damaged' || error.kind === 'missing'))) throw error;
      if (error.kind === 'damaged') notice?.(`${error.message}; this backup does not build on it`);
    }
  }
  return null;
}

class BackupRun {
  readonly #options: CreateOptions;
  readonly #lock: RepositoryLock;
  readonly #session: BackupSession;
  readonly #repository: Repository;
  readonly #chunkBytes: number;
  /** The earlier copy of each partition, until this run replaces it. */
  readonly #copies = new Map<string, PartitionBackup>();
  readonly #deletedTopics = new Set<string>();
  readonly #progress = { readBytes: 0, estimatedBytes: 0, copiedPartitions: 0, partitions: 0 };
  #stored = new Map<string, number>();
  #marked = new Set<string>();
  #uploadedBytes = 0;
  /** The throttle allows the next read at this time. */
  #readAt = 0;
  #checkpointAt = 0;

  constructor(options: CreateOptions, lock: RepositoryLock, session: BackupSession, repository: Repository) {
    this.#options = options;
    this.#lock = lock;
    this.#session = session;
    this.#repository = repository;
    this.#chunkBytes = options.chunkBytes ?? CHUNK_BYTES;
  }

  /** @param ids the backups that were complete before the cut */
  async run(ids: readonly string[]): Promise<CreatedBackup> {
    const [options, repository, { cut }] = [this.#options, this.#repository, this.#session];
    const partialIds = await repository.ids('partial');
    const earlier = await newestManifest(repository, ids, partialIds, options);
    const isContinued = earlier !== null && (await mayBuildOn(repository, earlier, cut.metadata));
    this.#marked = await markedDigests(options);
    if (options.full !== true) {
      this.#stored = await repository.inventory();
      for (const digest of this.#marked) this.#stored.delete(digest);
      for (const copy of isContinued ? earlier.partitions : []) this.#copies.set(partitionKey(copy), copy);
      await this.#repair();
    }
    const isFuture = (each: string): boolean => backupTime(each) > cut.time + CLOCK_SKEW_MS_MAX;
    // Any node may date a cut. One with a slower clock must not make this backup look older than the previous one.
    const timeMs = Math.max(Math.floor(cut.time), backupTime(ids.findLast((each) => !isFuture(each)) ?? '') + 1);
    const id = backupId(timeMs, options.crypto.randomBytes(4).toString('hex'));
    const { clusterId, excludedTopics = [], omitted = [], settings = {} } = cut;
    const metadata = Buffer.from(cut.metadata);
    const head = {
      version: MANIFEST_VERSION,
      id,
      clusterId,
      timeMs,
      metadata: await this.#upload(metadata),
      excludedTopics,
      omitted,
      settings,
    };
    const snapshot = (): Manifest => ({
      ...head,
      partitions: cut.partitions.flatMap((each) =>
        this.#deletedTopics.has(each.topic) ? [] : (this.#copies.get(partitionKey(each)) ?? []),
      ),
      deletedTopics: [...this.#deletedTopics].sort(),
    });
    const save = async (): Promise<void> => {
      const bytes = await repository.writeManifest(snapshot(), 'partial');
      this.#uploadedBytes += bytes;
    };
    try {
      await this.#copyAll(save);
      await repository.requireStored(blobsOf(snapshot()));
      this.#lock.check();
      this.#uploadedBytes += await repository.commit({ manifest: snapshot(), metadata });
      // A prune may have run while that write was retried.
      if (!this.#lock.isValid()) this.#lock.check();
    } catch (error) {
      await warnOnFailure(options, 'cannot save the progress', save());
      throw error;
    }
    for (const each of [...partialIds, id])
      await warnOnFailure(options, 'cannot clean up', options.store.delete(`partial/${each}`));
    const futureId = ids.findLast(isFuture) ?? null;
    return { manifest: snapshot(), readBytes: this.#progress.readBytes, uploadedBytes: this.#uploadedBytes, futureId };
  }

  /** Writes marked chunks again under their names, which also heals the older backups that share them. */
  async #repair(): Promise<void> {
    for (const partition of this.#session.cut.partitions) {
      const read = (from: number): Promise<CutBatches> => this.#read(partition, from, () => this.#lock.check());
      for (const chunk of this.#copies.get(partitionKey(partition))?.chunks ?? []) {
        if (!this.#marked.has(chunk.digest)) continue;
        const [result] = await Promise.allSettled([rereadChunk(partition, chunk, { read })]);
        if (result.status === 'rejected' && !isTopicDeleted(result.reason)) throw result.reason as Error;
        const contents = result.status === 'fulfilled' ? result.value : null;
        if (contents !== null && this.#repository.envelope.digest(contents) === chunk.digest)
          await this.#upload(contents);
      }
    }
  }

  async #copyAll(checkpoint: () => Promise<void>): Promise<void> {
    const { clock, checkpointMs } = this.#options;
    const isStored = ({ digest, bytes }: Chunk): boolean => this.#stored.get(digest) === bytes;
    const plans = this.#session.cut.partitions.map((partition) => ({
      partition,
      reuse: reusableChunks(this.#copies.get(partitionKey(partition)), partition, isStored, this.#chunkBytes),
    }));
    this.#progress.partitions = plans.length;
    for (const { partition, reuse } of plans) this.#progress.estimatedBytes += estimate(partition, reuse);
    // The hold on a partition ends with its copy, so the short copies go first.
    plans.sort((left, right) => estimate(left.partition, left.reuse) - estimate(right.partition, right.reuse));
    this.#checkpointAt = clock.now() + (checkpointMs ?? CHECKPOINT_MS);
    await forEachLimited(plans, PARALLEL_PARTITIONS, async ({ partition, reuse }, hasFailed) => {
      const check = (): void => {
        this.#lock.check();
        if (hasFailed()) throw new BackupError('interrupted', 'the copy of another partition failed');
      };
      await this.#copy(partition, reuse, async (from) => {
        if (clock.now() >= this.#checkpointAt) {
          this.#checkpointAt = Infinity;
          const began = clock.now();
          await checkpoint();
          this.#checkpointAt =
            clock.now() + (checkpointMs ?? Math.max(CHECKPOINT_MS, CHECKPOINT_SPACING * (clock.now() - began)));
        }
        return this.#read(partition, from, check);
      });
      this.#session.release(partition);
      this.#progress.copiedPartitions += 1;
    });
  }

  async #copy(partition: CutPartition, reuse: Reuse, read: (from: number) => Promise<CutBatches>): Promise<void> {
    const { topicId, topic, index, term, logStart: start, end } = partition;
    const chunks = [...reuse.chunks];
    this.#copies.set(partitionKey(partition), { topicId, topic, index, term, start, end, chunks });
    if (reuse.isUnchanged || this.#deletedTopics.has(topic)) return;
    const ports = { chunkBytes: this.#chunkBytes, read, upload: (contents: Buffer) => this.#upload(contents) };
    try {
      if (await copyPartition(partition, chunks, ports)) return;
    } catch (error) {
      if (!isTopicDeleted(error)) throw error;
      this.#deletedTopics.add(topic);
      return;
    }
    this.#progress.estimatedBytes += partition.sizeBytes - estimate(partition, reuse);
    await this.#copy(partition, NO_REUSE, read);
  }

  /** Reserves a full read with the throttle, and settles the difference when its size is known. */
  async #read(partition: CutPartition, from: number, check: () => void): Promise<CutBatches> {
    const { clock, bytesPerSecond = 0, onProgress } = this.#options;
    const msPerByte = bytesPerSecond === 0 ? 0 : 1000 / bytesPerSecond;
    const bytesMax = Math.ceil(Math.min(READ_BYTES, this.#chunkBytes, bytesPerSecond / 16 || Infinity));
    for (check(); clock.now() < this.#readAt; check())
      await sleep(clock, Math.min(PAUSE_MS_MAX, Math.ceil(this.#readAt - clock.now())));
    // Credit for a short idle time makes up for timers that fire late.
    this.#readAt = Math.max(this.#readAt, clock.now() - PAUSE_MS_MAX) + bytesMax * msPerByte;
    const batches = await this.#session.read(partition, from, bytesMax);
    this.#readAt += (batches.records.length - bytesMax) * msPerByte;
    this.#progress.readBytes += batches.records.length;
    onProgress?.({
      ...this.#progress,
      estimatedBytes: Math.max(this.#progress.estimatedBytes, this.#progress.readBytes),
    });
    return batches;
  }

  async #upload(contents: Buffer): Promise<Blob> {
    const blob = { digest: this.#repository.envelope.digest(contents), bytes: contents.length };
    if (this.#stored.get(blob.digest) === blob.bytes) return blob;
    await this.#repository.write(blob.digest, contents);
    this.#stored.set(blob.digest, blob.bytes);
    if (this.#marked.delete(blob.digest)) {
      this.#options.notice?.(`replaced the damaged chunk ${blob.digest}`);
      await warnOnFailure(this.#options, 'cannot clean up', this.#options.store.delete(markKey(blob.digest)));
    }
    this.#uploadedBytes += blob.bytes + this.#repository.envelope.overhead;
    return blob;
  }
}

function estimate({ sizeBytes, logStart, end, compacted }: CutPartition, { chunks, isUnchanged }: Reuse): number {
  if (isUnchanged) return 0;
  const missingShare = (end - (chunks.at(-1)?.end ?? logStart)) / (end - logStart);
  return Math.max(compacted ? 0 : Math.round(sizeBytes * missingShare), sizeBytes - totalBytes(chunks));
}
