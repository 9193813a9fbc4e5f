/** Records the gaps that a partition's leader has planned, and forgets those that its log start has passed. */
import { CLUSTER_GAPS_MAX, GAP_OFFSETS_MAX, gapsOf, PARTITION_GAPS_MAX } from '../../metadata/index.ts';
import type { Gap, MetadataImage } from '../../metadata/index.ts';
import { reportedPartition } from '../commands/decide-reports.ts';
import type { Decision } from '../commands/decision.ts';
import type { BrokerEntry } from '../commands/entry.ts';
import { done, refusal } from '../commands/refusal.ts';
import type { ItemResult, Refusal } from '../commands/refusal.ts';
import * as is from '../commands/shapes.ts';

type GapsDecision = Decision<ItemResult>;

const refused = (why: Refusal): GapsDecision => ({ records: [], answer: { kind: 'refused', refusal: why } });

/** From the partition's leader. */
export interface ChangeGaps {
  readonly kind: 'change-gaps';
  readonly topicId: string;
  readonly partition: number;
  readonly leaderTerm: number;
  /** Gaps below it are forgotten. */
  readonly logStart: number;
  /** Ascending. */
  readonly added: readonly Gap[];
}

export const CHANGE_GAPS: BrokerEntry<ChangeGaps, ItemResult> = {
  sender: 'broker',
  fields() {
    const gapMarker = is.object({ producerId: is.natural, producerEpoch: is.whole, committed: is.flag });
    const gap = is.object({
      partition: is.natural,
      base: is.natural,
      end: is.natural,
      term: is.natural,
      marker: is.nullable(gapMarker),
      openProducers: is.optional(is.list(is.natural)),
      voters: is.optional(is.list(is.object({ node: is.natural, directory: is.name }))),
    });
    return {
      topicId: is.text,
      partition: is.natural,
      leaderTerm: is.natural,
      logStart: is.natural,
      added: is.list(gap),
    };
  },
  decide: decideGaps,
};

export function decideGaps(image: MetadataImage, command: ChangeGaps): GapsDecision {
  const { topicId, partition, leaderTerm, logStart, added } = command;
  const place = reportedPartition(image, command);
  if ('reason' in place) return refused(place);
  if (leaderTerm < place.partition.leaderTerm)
    return refused(refusal('stale-version', `the partition has had another leader since term ${leaderTerm}`));
  if (!added.every((gap, at) => gap.partition === partition && isValid(gap, added[at - 1]?.end ?? 0)))
    return refused(refusal('invalid-request', 'gaps must be ascending, and each must fit one batch'));
  const before = gapsOf(place.topic, partition);
  const kept = before.filter(({ end }) => end > logStart).flatMap((gap) => outside(gap, added));
  const gaps = [...kept, ...added].sort((a, b) => a.base - b.base);
  let total = gaps.length - before.length;
  for (const topic of image.topicsById.values()) total += topic.gaps?.length ?? 0;
  if (gaps.length > PARTITION_GAPS_MAX || total > CLUSTER_GAPS_MAX) {
    const limits = `${PARTITION_GAPS_MAX} per partition and ${CLUSTER_GAPS_MAX} per cluster`;
    return refused(refusal('invalid-request', `too many gaps (limits: ${limits}): trim or restore the topic`));
  }
  const isSame = added.length === 0 && gaps.length === before.length;
  return { records: isSame ? [] : [{ kind: 'gaps-set', topicId, partition, gaps }], answer: done(null) };
}

function isValid({ base, end, marker, voters }: Gap, previousEnd: number): boolean {
  return (
    previousEnd <= base && base < end && end - base <= (marker === null && voters === undefined ? GAP_OFFSETS_MAX : 1)
  );
}

/** The parts of `gap` that no newer one covers. */
function outside(gap: Gap, newer: readonly Gap[]): readonly Gap[] {
  const parts: Gap[] = [];
  let { base } = gap;
  for (const other of newer) {
    if (other.end <= base || other.base >= gap.end) continue;
    if (other.base > base) parts.push({ ...gap, base, end: other.base });
    base = other.end;
  }
  return base < gap.end ? [...parts, { ...gap, base }] : parts;
}
