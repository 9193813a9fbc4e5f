/**
 * A node's part in a consistent cut: it reports the partitions that it leads, and pauses their commits under a lease.
 * `take-cut.ts` is the caller.
 */
import { effectiveMinInsync, millis, termBefore, votersOf } from '../../../raft/index.ts';
import type { NodeId, Offset } from '../../../raft/index.ts';
import type { Clock, Timer } from '../../../storage/index.ts';
import { runningRescue } from '../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import type { Replicas } from '../../replication/replica/index.ts';
import { defineMethod, hasFields } from '../../replication/rpc/index.ts';
import type { Rpc } from '../../replication/rpc/index.ts';
import type { Hosting } from '../hosting/hosting.ts';
import type { Partition } from '../partition.ts';

/** No caller stops commits for longer, apart from `leaseAllowance`. */
export const LEASE_MS_MAX = 5000;
const APPLY_WAIT_MS = 1500;

/** A lease spans the pause, a confirmed read of the metadata, and the call that resumes. */
export const leaseAllowance = ({ allowanceMs }: Pick<Rpc, 'allowanceMs'>): number => 2 * allowanceMs;

/** A tuple, because a report can have many thousands. `voters` is empty unless the partition elects its own leader. */
export type LedPartition = readonly [
  topicId: string,
  index: number,
  term: number,
  logStart: number,
  end: number,
  lastTerm: number,
  compacted: boolean,
  sizeBytes: number,
  voters: readonly NodeId[],
];

export interface Report {
  readonly incarnation: string;
  /** Only those that have a `cutEnd`. */
  readonly led: readonly LedPartition[];
  /** The other replicas here that are open and have had no change since their creation. */
  readonly unready: readonly (readonly [topicId: string, index: number])[];
}

export interface Resumed {
  /** The lease had not run out. */
  readonly wasPaused: boolean;
  readonly quorumTerms: readonly (readonly [topicId: string, index: number, term: number])[];
}

const isText = (value: unknown): boolean => typeof value === 'string';

/** Waits for the hold, which is below `metadataEnd`, and pauses nothing. Null: this node's metadata is behind. */
export const PREPARE = defineMethod<{ readonly metadataEnd: number }, Report | null>('backup.prepare', {
  timeoutMs: 2 * APPLY_WAIT_MS,
  isRequest: hasFields({ metadataEnd: Number.isSafeInteger }),
});
export const PAUSE = defineMethod<{ readonly token: string; readonly leaseMs: number }, Report>('backup.pause', {
  timeoutMs: LEASE_MS_MAX,
  isRequest: hasFields({ token: isText, leaseMs: (value) => Number.isSafeInteger(value) && Number(value) > 0 }),
});
export const RESUME = defineMethod<{ readonly token: string }, Resumed>('backup.resume', {
  timeoutMs: LEASE_MS_MAX,
  isRequest: hasFields({ token: isText }),
});

export interface ParticipantOptions {
  readonly incarnation: string;
  readonly clock: Clock;
  readonly rpc: Pick<Rpc, 'serve' | 'allowanceMs'>;
  readonly hosting: Pick<Hosting, 'useAll' | 'quorumPartitions'>;
  readonly replicas: Pick<Replicas, 'pauseCommits'>;
  readonly image: () => MetadataImage;
  readonly untilApplied: (applied: (image: MetadataImage) => boolean, timeoutMs: number) => Promise<boolean>;
}

export class CutParticipant {
  readonly #options: ParticipantOptions;
  /** By token. Several cuts can overlap. */
  readonly #leases = new Map<string, Timer>();

  constructor(options: ParticipantOptions) {
    this.#options = options;
    const { rpc, untilApplied, hosting } = options;
    rpc.serve(PREPARE, async ({ metadataEnd }) =>
      (await untilApplied(({ end }) => end >= metadataEnd, APPLY_WAIT_MS + rpc.allowanceMs)) ? this.#report() : null,
    );
    rpc.serve(PAUSE, ({ token, leaseMs }) => {
      this.#pause(token, Math.min(leaseMs, LEASE_MS_MAX + leaseAllowance(rpc)));
      return this.#report();
    });
    rpc.serve(RESUME, ({ token }) => {
      const live = hosting.quorumPartitions().filter(({ failed }) => failed === null);
      const quorumTerms = live.map(({ id, replica }) => [id.topicId, id.index, replica.term] as const);
      return { wasPaused: this.#resume(token), quorumTerms };
    });
  }

  stop(): void {
    for (const lease of this.#leases.values()) lease.cancel();
  }

  #pause(token: string, leaseMs: number): void {
    const { clock, replicas } = this.#options;
    if (this.#leases.has(token)) return;
    if (this.#leases.size === 0) replicas.pauseCommits(true);
    const lease = clock.setTimer(millis(leaseMs), () => this.#resume(token));
    this.#leases.set(token, lease);
  }

  #resume(token: string): boolean {
    this.#leases.get(token)?.cancel();
    if (!this.#leases.delete(token)) return false;
    if (this.#leases.size === 0) this.#options.replicas.pauseCommits(false);
    return true;
  }

  #report(): Report {
    const { incarnation, hosting, image } = this.#options;
    const { topicsById } = image();
    const led: LedPartition[] = [];
    const unready: [string, number][] = [];
    for (const partition of hosting.useAll()) {
      const { topicId, index } = partition.id;
      const end = cutEnd(partition, image());
      if (end !== null) led.push(describe(partition, end));
      else if (topicsById.get(topicId)?.partitions[index]?.version === 0) unready.push([topicId, index]);
    }
    return { incarnation, led, unready };
  }
}

export function isCompacted({ settings, replica }: Partition): boolean {
  return settings.log.compact || replica.log.compactedEnd > 0;
}

/**
 * Null unless it leads. A new leader's high watermark can be below what an earlier leader committed, so the cut waits for it. After a
 * loss of replicas it does not move until new ones are in sync. The start of the term then stands in: all that is left lies below it.
 * Such a cut may include records that were never acknowledged.
 */
function cutEnd(partition: Partition, image: MetadataImage): Offset | null {
  const latest = partition.latest();
  if (typeof latest === 'number') return latest;
  const { assignment, config } = partition.replica.core;
  if (latest.kind !== 'offset-not-available' || config.policy !== 'isr' || assignment === null) return null;
  const { topicId, index } = partition.id;
  const isAfterLoss =
    image.topicsById.get(topicId)?.partitions[index]?.unclean === true || runningRescue(image) !== null;
  return isAfterLoss && assignment.isr.length < effectiveMinInsync(assignment)
    ? (partition.leading?.termStart ?? null)
    : null;
}

function describe(partition: Partition, end: Offset): LedPartition {
  const { id, replica, firstOffset } = partition;
  const { core, term } = replica;
  const voters = core.config.policy === 'quorum' ? (votersOf(core) ?? []).map(({ node }) => node) : [];
  const lastTerm = termBefore(core, end) ?? 0;
  return [id.topicId, id.index, term, firstOffset, end, lastTerm, isCompacted(partition), partition.totalBytes, voters];
}
