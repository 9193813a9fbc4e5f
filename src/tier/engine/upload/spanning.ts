/** Finds the outcomes of the transactions that span the end of an upload. Uploads stop at the last stable offset, so all are decided. */
import type { Clock } from '../../../../storage/index.ts';
import { producerEntryOf } from '../../../partition/index.ts';
import { chunkBatches } from '../../format/index.ts';
import type { Leadership } from '../leadership.ts';
import { readLocal } from '../local-log.ts';
import { markerOf } from './range-draft.ts';
import type { Marker, OpenTransaction, RangeDraft } from './range-draft.ts';

const SCAN_BYTES = 256 << 10;

export type DecidedTransaction = OpenTransaction & Marker;

const isSame = (a: OpenTransaction, b: OpenTransaction): boolean =>
  a.producerId === b.producerId && a.firstOffset === b.firstOffset;

/** `known` were found in this leadership. Under an earlier leader, a marker may have had another offset. */
export async function findSpanning(
  led: Leadership,
  clock: Clock,
  { open, end }: RangeDraft,
  known: readonly DecidedTransaction[],
): Promise<readonly DecidedTransaction[]> {
  const markers = new Map<number, Marker>();
  for (const each of known) {
    const current = open.get(each.producerId);
    if (current !== undefined && isSame(each, current) && each.markerOffset >= end) markers.set(each.producerId, each);
  }
  const { logEnd } = led.partition;
  for (let from = end; markers.size < open.size && from < logEnd;) {
    const run = await readLocal(led.partition, clock, { from, end: logEnd, bytes: SCAN_BYTES });
    led.requireCurrent();
    for (const { header, at } of chunkBatches(run.contents)) {
      if (!header.control || !open.has(header.producerId) || markers.has(header.producerId)) continue;
      const marker = markerOf(producerEntryOf(run.contents.subarray(at, at + header.size), header));
      if (marker !== null) markers.set(marker.producerId, marker);
    }
    from = run.end > from ? run.end : logEnd;
  }
  return [...open.values()].map((each) => {
    const { markerOffset, committed } = markers.get(each.producerId) ?? withoutMarker(led, each, end);
    const { producerId, producerEpoch, firstOffset } = each;
    return { producerId, producerEpoch, firstOffset, markerOffset, committed };
  });
}

/** An accepted gap has taken the marker of a transaction that has no records on disk. It keeps the outcome that it had. */
function withoutMarker({ tier, partition }: Leadership, open: OpenTransaction, end: number): Marker {
  const recorded = tier.spanning.find((each) => isSame(each, open));
  const committed =
    recorded?.committed ?? partition.producers.outcomeAt(open.producerId, open.firstOffset) !== 'aborted';
  return { markerOffset: end, committed };
}
