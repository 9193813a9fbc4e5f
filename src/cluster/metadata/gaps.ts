/** The offsets of a topic whose records an operator has given up. See docs/internals/gaps.md. */
import { directoryId, nodeId } from '../../../raft/index.ts';
import type { Voter } from '../../../raft/index.ts';
import type { flotilla } from '../../generated/metadata.js';

export const PARTITION_GAPS_MAX = 2000;
export const CLUSTER_GAPS_MAX = 50_000;
/** A batch's last offset delta is an int32. */
export const GAP_OFFSETS_MAX = 2 ** 31 - 1;

export interface GapMarker {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly committed: boolean;
}

/** One batch that replaces the offsets from `base` to below `end`, on each replica where they have `term`. */
export interface Gap {
  readonly partition: number;
  readonly base: number;
  readonly end: number;
  readonly term: number;
  /** Without a marker or voters, the batch is empty. */
  readonly marker: GapMarker | null;
  /** The lost batch changed a quorum's voters to these. */
  readonly voters?: readonly Voter[];
  /** All producers with a transaction open at `base`. Only in a compacted log, and if a replica could not be asked. */
  readonly openProducers?: readonly number[] | undefined;
}

/** Replaces all gaps of one partition. */
export interface GapsSet {
  readonly kind: 'gaps-set';
  readonly topicId: string;
  readonly partition: number;
  readonly gaps: readonly Gap[];
}

interface HasGaps {
  readonly gaps?: readonly Gap[];
}

/** Ascending. */
export function gapsOf(topic: HasGaps | undefined, partition: number): readonly Gap[] {
  return topic?.gaps?.filter((gap) => gap.partition === partition) ?? [];
}

/** Where the gaps begin that reach up to `end`. `end` itself if there is none. */
export function endBeforeGaps(topic: HasGaps, partition: number, end: number): number {
  return gapsOf(topic, partition).reduceRight((at, gap) => (gap.end === at ? gap.base : at), end);
}

export function withGaps<Topic extends HasGaps>(
  { gaps: before = [], ...topic }: Topic,
  record: GapsSet,
): Omit<Topic, 'gaps'> & HasGaps {
  const gaps = [...before.filter(({ partition }) => partition !== record.partition), ...record.gaps];
  return gaps.length === 0 ? topic : { ...topic, gaps };
}

export function writeGaps(gaps: readonly Gap[] = []): flotilla.metadata.Gap.$Properties[] {
  return gaps.map((gap) => ({
    ...gap,
    voters: [...(gap.voters ?? [])],
    listsOpenProducers: gap.openProducers !== undefined,
    openProducers: [...(gap.openProducers ?? [])],
  }));
}

export function readGaps(messages: readonly flotilla.metadata.Gap.$Properties[] | null | undefined): HasGaps {
  const gaps = (messages ?? []).map(({ partition, base, end, term, marker, voters, ...open }) => ({
    partition: partition ?? 0,
    base: base ?? 0,
    end: end ?? 0,
    term: term ?? 0,
    marker: marker
      ? {
          producerId: marker.producerId ?? 0,
          producerEpoch: marker.producerEpoch ?? 0,
          committed: marker.committed ?? false,
        }
      : null,
    ...(open.listsOpenProducers === true && { openProducers: open.openProducers ?? [] }),
    ...(voters != null &&
      voters.length > 0 && {
        voters: voters.map((each) => ({ node: nodeId(each.node ?? 0), directory: directoryId(each.directory ?? '') })),
      }),
  }));
  return gaps.length === 0 ? {} : { gaps };
}
