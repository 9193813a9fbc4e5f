/** The metrics of the scheduler, of the wait for a core and of the busiest clients. */
import { Scheduler } from '../../../storage/index.ts';
import { counter, gauge } from '../../platform/metrics/index.ts';
import type { MetricSample } from '../../platform/metrics/index.ts';
import type { ClientLoad } from '../../server/index.ts';
import { histogram } from './node-metrics.ts';
import type { ObservedNode } from './observed-node.ts';

function counterIfKnown(name: string, help: string, value: number | null | undefined): readonly MetricSample[] {
  return typeof value === 'number' ? [counter(name, help, value)] : [];
}

function clientMetrics({ protocol, user, clientName, loopPercent, waitPercent }: ClientLoad): readonly MetricSample[] {
  const labels = { protocol, user: user ?? '', client: clientName };
  const ratio = (percent: number): number => Math.round(10 * percent) / 1000;
  return [
    gauge('client_loop_ratio', "A busy client's share of the event loop in the last 5 s.", ratio(loopPercent), labels),
    gauge(
      'client_wait_ratio',
      "The share of the last 5 s in which a busy client's connections waited for the scheduler.",
      ratio(waitPercent),
      labels,
    ),
  ];
}

export function loadMetrics({ options, load }: ObservedNode): readonly MetricSample[] {
  const { clock, host } = options.ports;
  const { groups, turns, refused } = Scheduler.of(clock).stats;
  return [
    ...Object.entries(groups).flatMap(([group, { usedMs, waits }]) => [
      counter('scheduler_busy_seconds_total', 'Event-loop time of scheduled work, by group.', usedMs / 1000, { group }),
      ...histogram('scheduler_wait_seconds', 'Waits of work that the scheduler put off, by group.', waits, { group }),
    ]),
    ...histogram('turn_duration_seconds', 'Length of event-loop turns, from their first scheduled work.', turns),
    counter('overload_refusals_total', 'Sends refused because the node was overloaded.', refused),
    ...counterIfKnown(
      'core_wait_seconds_total',
      'Time that the event loop was ready to run but had no core.',
      host.coreWaitSeconds?.(),
    ),
    ...counterIfKnown(
      'cpu_throttled_seconds_total',
      "Time that a CPU quota stopped the node's cgroup, summed over the cores.",
      host.throttledSeconds?.(),
    ),
    ...(load.latest()?.clients ?? []).flatMap(clientMetrics),
  ];
}
