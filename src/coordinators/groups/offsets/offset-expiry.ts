/**
 * Which offsets and groups have outlived their retention.
 *
 *   classic group with members: in topics that it does not read any more, while it is Stable and says what it reads: retention
 *                               after the commit; else never, not even while it rebalances
 *   empty classic group:        retention after it became empty, or after the commit if that was later
 *   group of offsets only (no protocol type): retention after each commit
 *   consumer group:             with members: in topics that it does not read: retention after each commit; empty: as a classic one.
 *                               Kafka counts from the commit then, too: who had nothing to commit for long loses its place by a restart
 *   expiry chosen by the client (OffsetCommit v2 to v4): then, under the same conditions
 *   offsets of RocketMQ consumers: never, as on RocketMQ
 */
import { queueMode } from '../../../cluster/metadata/index.ts';
import type { MetadataImage } from '../../../cluster/metadata/index.ts';
import type { WireCodec } from '../../../kafka-wire/index.ts';
import type { ConsumerGroup } from '../consumer/consumer-group-state.ts';
import type { CoordinatorImage, NamedOffset, RecordName } from '../coordinator-image.ts';
import type { Group } from '../classic/group-state.ts';
import { consumerSubscription, groupSubscription } from '../classic/subscription.ts';

/** The metadata of an offset that a RocketMQ consumer has committed. */
export const ROCKETMQ_MARK = 'rocketmq';
/** The metadata of an offset that was reset, until a RocketMQ consumer has followed. */
export const RESET_MARK = 'rocketmq-reset';

export function isRocketMqOffset(stored: { readonly metadata: string } | null): boolean {
  return stored?.metadata === ROCKETMQ_MARK || stored?.metadata === RESET_MARK;
}

/** A coordinator learns of an upgrade later than the controller, and its clock may be ahead. */
const UPGRADE_MARGIN_MS = 3_600_000;

/** It may have been committed before offsets were marked. */
export function predatesMark(image: MetadataImage, { committedAt }: NamedOffset): boolean {
  return committedAt < image.upgradedAt + UPGRADE_MARGIN_MS;
}

/** It has nothing that only a Kafka client sends. */
export function isBareOffset({ metadata, leaderTerm, expiresAt }: NamedOffset): boolean {
  return metadata === '' && leaderTerm === null && expiresAt === null;
}

/**
 * Offsets that predate the mark have none, nor have those that a Kafka tool sets for a new group. So the group and the topic
 * count too: RocketMQ's clients create their topics with subscriptions.
 */
export function suggestsRocketMq(
  image: MetadataImage,
  servesRocketMq: boolean,
  group: string,
  stored: NamedOffset,
): boolean {
  if (servesRocketMq && predatesMark(image, stored)) return true;
  if (image.groupConfigs.get(group)?.get('rocketmq.group') === 'true') return true;
  const found = image.topicsByName.get(stored.topic);
  return found !== undefined && queueMode(found) === 'subscriptions';
}

export interface ExpiryContext {
  readonly mayBeRocketMq?: ((group: string, stored: NamedOffset) => boolean) | undefined;
  readonly image: CoordinatorImage;
  /** Milliseconds since 1970. */
  readonly wallNow: number;
  readonly retentionMs: number;
}

export interface Expired {
  /** Records to delete, those of one group together and its own record last. */
  readonly names: readonly RecordName[];
  /** Groups of which nothing is left then; a consumer group's own records are deleted apart. */
  readonly groups: readonly string[];
}

/** What holds for one group: topics whose offsets stay, and since when the others are counted. */
interface Rule {
  readonly id: string;
  readonly reads: ReadonlySet<string>;
  readonly since: (stored: NamedOffset) => number;
  /** Nobody is in it, or about to be. */
  readonly idle: boolean;
  /** No Kafka consumer has ever joined it. */
  readonly hasOnlyOffsets?: boolean;
}

/** Null: nothing of the group expires. */
function classicRule(group: Group, codec: WireCodec): Rule | null {
  const { id } = group;
  if (group.state.kind === 'empty') {
    const since = ({ committedAt }: NamedOffset): number =>
      group.protocolType === null ? committedAt : Math.max(group.stateSince, committedAt);
    return { id, reads: new Set(), since, idle: group.pendingIds.size === 0, hasOnlyOffsets: !group.protocolType };
  }
  if (group.state.kind !== 'stable') return null;
  const subscription = groupSubscription(group, codec);
  if (subscription.kind === 'opaque') return null;
  return { id, reads: subscription.topics, since: ({ committedAt }) => committedAt, idle: false };
}

function consumerRule(group: ConsumerGroup): Rule {
  const subscription = consumerSubscription(group);
  const reads = subscription.kind === 'topics' ? subscription.topics : new Set<string>();
  const since = ({ committedAt }: NamedOffset): number => Math.max(group.emptySince ?? 0, committedAt);
  return { id: group.id, reads, since, idle: group.members.size === 0 };
}

function isExpired(rule: Rule, stored: NamedOffset, context: ExpiryContext): boolean {
  const { image, wallNow, retentionMs, mayBeRocketMq } = context;
  // A transaction that is open may renew it.
  if (image.pending.has(rule.id, stored.topic, stored.partition)) return false;
  if (rule.reads.has(stored.topic)) return false;
  if (isRocketMqOffset(stored)) return false;
  if (isBareOffset(stored) && rule.hasOnlyOffsets === true && mayBeRocketMq?.(rule.id, stored) === true) return false;
  return stored.expiresAt === null ? wallNow - rule.since(stored) >= retentionMs : wallNow >= stored.expiresAt;
}

export function findExpired(
  classic: Iterable<Group>,
  consumers: Iterable<ConsumerGroup>,
  codec: WireCodec,
  context: ExpiryContext,
): Expired {
  const { image } = context;
  const names: RecordName[] = [];
  const gone: string[] = [];
  const rules = [
    ...[...classic].map((group) => classicRule(group, codec)),
    ...[...consumers].map((group) => consumerRule(group)),
  ];
  for (const rule of rules) {
    if (rule === null) continue;
    let kept = 0;
    for (const stored of image.offsets(rule.id)) {
      if (isExpired(rule, stored, context)) {
        names.push({ kind: 'offset', group: rule.id, topic: stored.topic, partition: stored.partition });
      } else kept += 1;
    }
    if (kept > 0 || !rule.idle || image.pending.hasGroup(rule.id)) continue;
    if (image.hasGroup(rule.id)) names.push({ kind: 'group', group: rule.id });
    gone.push(rule.id);
  }
  return { names, groups: gone };
}
