/** The table of links in `flotilla cluster status --wide`. */
import type { QuorumView } from '../../protocols/http/index.ts';
import { bytesText, table } from '../output.ts';

const HEADERS = ['from', 'to', 'round trip', 'least', 'sending', 'capacity', 'queued', 'full'];

const timeText = (ms: number | null): string | null => (ms === null ? null : `${ms.toFixed(ms < 10 ? 1 : 0)} ms`);
const rateText = (bytes: number | null): string | null => (bytes === null ? null : `${bytesText(bytes)}/s`);

/** Null if no node reports a link. */
export function linkTable(
  brokers: readonly { readonly node: number; readonly links?: QuorumView['links'] }[],
): string | null {
  const rows = brokers.flatMap(({ node, links = [] }) =>
    links.map((link) => [
      node,
      link.peer,
      timeText(link.roundTripMs),
      timeText(link.leastRoundTripMs),
      rateText(link.sentBytesPerSecond),
      rateText(link.capacityBytesPerSecond),
      bytesText(link.queuedBytes),
      link.isFull ? 'yes' : 'no',
    ]),
  );
  return rows.length === 0 ? null : table(HEADERS, rows);
}
