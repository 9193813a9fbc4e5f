/** The shortfalls in redundancy that this node sees, and the metrics of Autopilot. */
import { AUTOPILOT_GOALS, shortfalls } from '../../cluster/controller/index.ts';
import type { Shortfall } from '../../cluster/controller/index.ts';
import { AUTOPILOT_MODES, autopilotMode, brokerConfig, growingFactor } from '../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../cluster/metadata/index.ts';
import { gauge } from '../../platform/metrics/index.ts';
import type { MetricSample } from '../../platform/metrics/index.ts';
import type { ObservedNode } from './observed-node.ts';

const DEFAULT_FACTOR = 'default.replication.factor';

export function shortfallsOf(node: ObservedNode, image: MetadataImage = node.image()): readonly Shortfall[] {
  return shortfalls(image, defaultFactors(node, image));
}

/** The replication factors that new topics will ask for, by the name of their setting. */
export function defaultFactors(node: ObservedNode, image: MetadataImage): Readonly<Record<string, number | null>> {
  const { replicationFactor, offsets, transactions } = node.options.config.topics;
  const set = brokerConfig(image, null, DEFAULT_FACTOR);
  const ownFactor = growingFactor(image) === null ? replicationFactor : null;
  const unlessCreated = (topic: string, factor: number | null): number | null =>
    image.topicsByName.has(topic) ? null : factor;
  return {
    [DEFAULT_FACTOR]: set === null ? ownFactor : Number(set),
    'offsets.topic.replication.factor': unlessCreated('__consumer_offsets', offsets.replicationFactor),
    'transaction.state.log.replication.factor': unlessCreated('__transaction_state', transactions.replicationFactor),
  };
}

/** Only a controller with Autopilot on has a report. Other nodes show zeros, so take the maximum. */
export function autopilotMetrics(node: ObservedNode): readonly MetricSample[] {
  const report = node.controller.autopilot?.report;
  const current = autopilotMode(node.image());
  const dead = report?.nodes.filter(({ state }) => state === 'dead').length ?? 0;
  const goals = AUTOPILOT_GOALS.map((goal) => ({ goal, found: report?.goals.find((each) => each.goal === goal) }));
  return [
    ...AUTOPILOT_MODES.map((mode) =>
      gauge('autopilot_mode', '1 for the mode of Autopilot.', Number(mode === current), { mode }),
    ),
    gauge(
      'autopilot_paused',
      '1 while too many machines are absent for Autopilot to act.',
      Number(report?.paused != null),
    ),
    gauge('autopilot_dead_nodes', 'Registered nodes that Autopilot counts as dead.', dead),
    ...goals.map(({ goal, found }) =>
      gauge('autopilot_moves', 'Steps of Autopilot in progress.', found?.running ?? 0, { goal }),
    ),
    ...goals.map(({ goal, found }) =>
      gauge('autopilot_blocked', '1 while a goal of Autopilot needs an operator.', Number(found?.state === 'blocked'), {
        goal,
      }),
    ),
    gauge(
      'redundancy_shortfalls',
      'Kinds of shortfall in voters, copies, racks and defaults that degrade the cluster.',
      shortfallsOf(node).filter(({ degrades }) => degrades).length,
    ),
  ];
}
