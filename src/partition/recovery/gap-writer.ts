/**
 * Writes the gaps that the metadata lists into this node's replicas, and has the controller forget those below the log start.
 * It stores nothing of its own: after a start it compares each gap with the log again.
 */
import { byteCount, millis, offset, present } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import { readBatchHeader } from '../../../storage/batch/index.ts';
import { batchesOf, failureOf, RangeDamaged } from '../../../storage/index.ts';
import type { Clock, ReplicaLog } from '../../../storage/index.ts';
import type { ControllerClient } from '../../cluster/controller/index.ts';
import { gapsOf } from '../../cluster/metadata/index.ts';
import type { Gap, MetadataImage, TopicChange } from '../../cluster/metadata/index.ts';
import { Periodic } from '../../platform/ports/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import { REQUEST_TIMEOUT } from '../hosting/controller-requests.ts';
import type { Hosting } from '../hosting/hosting.ts';
import type { Partition } from '../partition.ts';
import { gapBatch, gapRuns, isBatchOf } from './gap-batches.ts';
import { findOrphans } from './orphaned-batches.ts';

const CHECK_MS = millis(1000);
const READ_BYTES = byteCount(4096);

export interface GapWriterPorts {
  readonly self: { readonly node: NodeId };
  readonly client: Pick<ControllerClient, 'ask'>;
  readonly clock: Clock;
  readonly sink: LogSink;
  readonly hosting: Pick<Hosting, 'partition'>;
  readonly beforeWrite: (partition: Partition) => void;
}

interface Progress {
  /** The gaps that the log is known to have. */
  readonly written: WeakSet<Gap>;
  /** Resolves to the error of the last write, or null. */
  last: Promise<string | null>;
  isChecking: boolean;
}

export class GapWriter {
  readonly #ports: GapWriterPorts;
  /** By topic id and partition, for the replicas of this node. */
  readonly #listed = new Map<string, ReadonlyMap<number, readonly Gap[]>>();
  readonly #progress = new WeakMap<Partition, Progress>();
  readonly #checks: Periodic;

  constructor(ports: GapWriterPorts) {
    this.#ports = ports;
    this.#checks = new Periodic(ports.clock, CHECK_MS, () => this.#checkAll());
  }

  onImage(_image: MetadataImage, changes: readonly TopicChange[]): void {
    for (const { before, after } of changes) {
      if (before !== undefined) this.#listed.delete(before.id);
      if (after?.gaps === undefined) continue;
      const indexes = [...new Set(after.gaps.map(({ partition }) => partition))];
      const own = indexes.filter((index) => after.partitions[index]?.replicas.includes(this.#ports.self.node));
      if (own.length > 0) this.#listed.set(after.id, new Map(own.map((index) => [index, gapsOf(after, index)])));
    }
    if (changes.some(({ after }) => after?.gaps !== undefined)) this.#checkAll();
  }

  /** Resolves to why the log did not take them, or null. */
  write(partition: Partition, gaps: readonly Gap[]): Promise<string | null> {
    const progress = this.#progressOf(partition);
    progress.last = progress.last.then(async (previous) => {
      try {
        await this.#write(partition, gaps, progress.written);
        return null;
      } catch (error) {
        const reason = failureOf(error)?.reason;
        if (reason === undefined) throw error;
        const { topic, index } = partition.id;
        if (reason !== previous)
          this.#ports.sink.log('warn', 'cannot write a gap', { topic, partition: index, reason });
        return reason;
      }
    });
    return progress.last;
  }

  stop(): void {
    this.#checks.stop();
  }

  #progressOf(partition: Partition): Progress {
    const known = this.#progress.get(partition);
    const progress = known ?? { written: new WeakSet(), last: Promise.resolve(null), isChecking: false };
    this.#progress.set(partition, progress);
    return progress;
  }

  #checkAll(): void {
    if (this.#checks.isStopped || this.#listed.size === 0) return this.#checks.pause();
    this.#checks.start();
    for (const [topicId, partitions] of this.#listed)
      for (const [index, gaps] of partitions) {
        const partition = this.#ports.hosting.partition(topicId, index);
        if (partition?.failed === null) void this.#check(partition, gaps);
      }
  }

  async #check(partition: Partition, gaps: readonly Gap[]): Promise<void> {
    const progress = this.#progressOf(partition);
    if (progress.isChecking) return;
    progress.isChecking = true;
    await this.write(partition, gaps);
    const { leading, id } = partition;
    // Readers of the store need the gaps below the local start.
    const logStart = Math.min(partition.replica.lowWatermark ?? 0, partition.firstOffset);
    if (leading !== null && gaps.some(({ end }) => end <= logStart)) {
      const place = { topicId: id.topicId, partition: id.index, leaderTerm: leading.term };
      // If this fails, the next check repeats it.
      await this.#ports.client.ask(
        { kind: 'change-gaps', ...place, logStart, added: [] },
        REQUEST_TIMEOUT,
        'repeatable',
      );
    }
    progress.isChecking = false;
  }

  async #dropOrphans(partition: Partition, from: number, gap: Gap): Promise<void> {
    if (partInLog(partition, gap) === null) return;
    const { log } = partition.replica;
    for (const { base, end, gaps } of gapRuns(await findOrphans(log, from, gap)))
      if (partInLog(partition, gap) !== null)
        await log.integrity.replace({ base: offset(base), end: offset(end) }, gaps.map(gapBatch));
  }

  /** In ascending order, so that a replay that waits at a hole never passes a marker that is still to be written. */
  async #write(partition: Partition, gaps: readonly Gap[], written: WeakSet<Gap>): Promise<void> {
    const { log } = partition.replica;
    const runs = gapRuns(gaps);
    for (const [index, run] of runs.entries()) {
      const isDamaged = log.integrity.holes.some(({ base, end }) => base < run.end && run.base < end);
      if (!isDamaged && run.gaps.every((gap) => written.has(gap))) continue;
      await this.#dropOrphans(partition, runs[index - 1]?.end ?? 0, present(run.gaps[0], 'a gap'));
      for (const { base, end, gaps: parts } of gapRuns(run.gaps.flatMap((gap) => partInLog(partition, gap) ?? []))) {
        if (!(await areInPlace(log, parts))) {
          // The log may have been truncated during the read.
          if (parts.some((gap) => partInLog(partition, gap)?.end !== gap.end)) return;
          this.#ports.beforeWrite(partition);
          await log.integrity.replace({ base: offset(base), end: offset(end) }, parts.map(gapBatch));
        }
        for (const part of parts) if (part.voters === undefined) partition.queueHooks?.onGap(part);
        for (const gap of run.gaps) if (gap.end <= end) written.add(gap);
      }
    }
  }
}

/** A replica that was away may end inside the gap, or have records of another term there. */
function partInLog(partition: Partition, gap: Gap): Gap | null {
  const from = Math.max(gap.base, partition.localStart);
  const end = Math.min(gap.end, partition.logEnd, partition.endOfTerm(gap.term)?.end ?? 0);
  return from < end && partition.termAt(from) === gap.term ? { ...gap, end } : null;
}

/** The cleaner may have removed their batches since. */
async function areInPlace(log: ReplicaLog, gaps: readonly Gap[]): Promise<boolean> {
  try {
    for (const gap of gaps)
      for (let at = Math.max(gap.base, log.logStart); at < gap.end;) {
        const run = await log.read(offset(at), {
          end: log.logEnd,
          bytesMax: READ_BYTES,
          atLeastOne: true,
          failsAtHole: true,
        });
        const headers = batchesOf(run).map((batch) => readBatchHeader(batch));
        at = run.positions.at(-1)?.end ?? gap.end;
        run.release();
        if (headers.some((header) => header.baseOffset < gap.end && !isBatchOf(gap, header))) return false;
      }
    return true;
  } catch (error) {
    if (error instanceof RangeDamaged) return false;
    throw error;
  }
}
