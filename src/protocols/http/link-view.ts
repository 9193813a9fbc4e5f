/** The round trip and use of this node's links to the other nodes, for the status, the console and the metrics. */
import { gauge } from '../../platform/metrics/index.ts';
import type { MetricSample } from '../../platform/metrics/index.ts';
import type { LinkView } from './admin-view.ts';
import type { ObservedNode } from './observed-node.ts';

const rounded = (value: number | null, digits = 0): number | null =>
  value === null ? null : Number(value.toFixed(digits));

export function linkViews({ transport }: Pick<ObservedNode, 'transport'>): readonly LinkView[] {
  return transport
    .links()
    .map((link) => ({
      peer: link.peer,
      roundTripMs: rounded(link.roundTripMs, 2),
      leastRoundTripMs: rounded(link.leastRoundTripMs, 2),
      sentBytesPerSecond: Math.round(link.sentBytesPerSecond),
      capacityBytesPerSecond: rounded(link.capacityBytesPerSecond),
      queuedBytes: link.queuedBytes,
      isFull: link.isFull,
    }))
    .sort((left, right) => left.peer - right.peer);
}

/** A value that has not been measured has no series. Each family's samples stay together. */
export function linkMetrics(node: ObservedNode): readonly MetricSample[] {
  return linkViews(node)
    .flatMap(samplesOf)
    .filter(({ value }) => !Number.isNaN(value))
    .sort((left, right) => Number(left.name > right.name) - Number(left.name < right.name));
}

function samplesOf(link: LinkView): readonly MetricSample[] {
  const labels = { peer: String(link.peer) };
  const seconds = (ms: number | null): number => (ms ?? Number.NaN) / 1000;
  const capacity = link.capacityBytesPerSecond ?? Number.NaN;
  return [
    gauge(
      'link_round_trip_seconds',
      'Round trip to a peer, with queues in the network.',
      seconds(link.roundTripMs),
      labels,
    ),
    gauge(
      'link_least_round_trip_seconds',
      'Least recent round trip to a peer.',
      seconds(link.leastRoundTripMs),
      labels,
    ),
    gauge('link_sent_bytes_per_second', 'Data sent to a peer in the last second.', link.sentBytesPerSecond, labels),
    gauge('link_capacity_bytes_per_second', 'Capacity of the link to a peer, once it has been full.', capacity, labels),
    gauge('link_queued_bytes', 'Data that waits for the link to a peer.', link.queuedBytes, labels),
    gauge('link_full', '1 if the link to a peer was full in the last second.', Number(link.isFull), labels),
  ];
}
