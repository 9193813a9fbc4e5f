/** Broker configs that throttle replication, keep new replicas off a node, and steer Autopilot. */
import type { NodeId } from '../../../raft/index.ts';
import { AUTOPILOT_MODES } from './autopilot-types.ts';
import { LONG_MAX } from './config-definition.ts';
import type { ConfigDefinition } from './config-definition.ts';
import type { MetadataImage } from './image.ts';

export const REASSIGNMENT_RATE = 'reassignment.throttled.rate';
export const CORDONED = 'cordoned.log.dirs';
export const AUTOPILOT = 'autopilot';
export const AUTOPILOT_DEAD_MS = 'autopilot.dead.ms';
export const AUTOPILOT_RATE = 'autopilot.throttled.rate';
export const AUTOPILOT_FACTOR = 'autopilot.replication.factor';

function rate(key: string, doc: string): ConfigDefinition {
  return { key, type: { kind: 'integer', min: 1, max: LONG_MAX }, default: null, clusterKey: null, dynamic: true, doc };
}

export const PLACEMENT_CONFIGS: readonly ConfigDefinition[] = [
  rate(
    REASSIGNMENT_RATE,
    'Bytes per second that a node sends, and receives, for reassignments. Removed when the last reassignment ends.',
  ),
  rate(
    'leader.replication.throttled.rate',
    'Bytes per second that a node sends from the replicas in leader.replication.throttled.replicas.',
  ),
  rate(
    'follower.replication.throttled.rate',
    'Bytes per second that a node receives for the replicas in follower.replication.throttled.replicas.',
  ),
  rate('replica.alter.log.dirs.io.max.bytes.per.second', 'Ignored: a node has one data directory.'),
  {
    key: CORDONED,
    type: { kind: 'list', values: ['*'] },
    default: '',
    clusterKey: null,
    dynamic: true,
    doc: 'Set to * to keep new replicas off a node, and have Autopilot empty it. `flotilla node drain` sets it.',
  },
  {
    key: AUTOPILOT,
    type: { kind: 'choice', values: AUTOPILOT_MODES },
    default: null,
    clusterKey: null,
    dynamic: true,
    doc: 'What the controller restores by itself. If unset: autopilot.initial at creation, or off after an upgrade.',
  },
  {
    key: AUTOPILOT_DEAD_MS,
    type: { kind: 'integer', min: 1000, max: LONG_MAX },
    default: null,
    clusterKey: null,
    dynamic: true,
    doc: 'Time without service after which Autopilot replaces the replicas and the vote of a node. Overrides the node setting.',
  },
  {
    ...rate(
      AUTOPILOT_RATE,
      'Bytes per second that a node sends, and receives, for the moves of Autopilot, beyond new writes.',
    ),
    default: '67108864',
  },
  {
    key: AUTOPILOT_FACTOR,
    type: { kind: 'integer', min: 1, max: 32_767 },
    default: null,
    clusterKey: null,
    dynamic: true,
    doc:
      'Replication factor of new topics while default.replication.factor is no cluster config. ' +
      'With fewer machines they start smaller, and grow. A restore sets it.',
  },
];

/** The replicas that a new topic grows to if it names no factor. Null if a fixed factor or the built-in default applies. */
export function growingFactor({ clusterConfigs }: MetadataImage): number | null {
  const set = clusterConfigs.get(AUTOPILOT_FACTOR);
  return set === undefined || clusterConfigs.has('default.replication.factor') ? null : Number(set);
}

export function isCordoned(image: MetadataImage, node: NodeId): boolean {
  return (image.brokerConfigs.get(node)?.get(CORDONED) ?? image.clusterConfigs.get(CORDONED)) === '*';
}
