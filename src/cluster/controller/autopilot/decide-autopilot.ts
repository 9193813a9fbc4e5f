/** Decides maintenance and unpinning, and records what an operator's requests say about wanted replicas and pins. */
import type { NodeId } from '../../../../raft/index.ts';
import { autopilotSet, autopilotState, machineOf, placementOf } from '../../metadata/index.ts';
import type { MetadataImage, MetadataRecord, Topic, TopicPlacement } from '../../metadata/index.ts';
import type { Decision } from '../commands/decision.ts';
import type { AdminEntry } from '../commands/entry.ts';
import { refusal } from '../commands/refusal.ts';
import type { ItemResult, Refusal } from '../commands/refusal.ts';
import * as is from '../commands/shapes.ts';

export type AutopilotChange =
  /** `until` is cluster time, and 0 ends the maintenance. */
  | { readonly kind: 'maintenance'; readonly node: NodeId; readonly until: number }
  /** Null: all partitions. */
  | { readonly kind: 'unpin'; readonly topic: string; readonly partition: number | null };

export interface ChangeAutopilot {
  readonly kind: 'change-autopilot';
  readonly change: AutopilotChange;
}

export const CHANGE_AUTOPILOT: AdminEntry<ChangeAutopilot, ItemResult<number>> = {
  sender: 'admin',
  fields: () => ({
    change: is.union<AutopilotChange>({
      maintenance: is.object({ node: is.natural, until: is.natural }),
      unpin: is.object({ topic: is.text, partition: is.nullable(is.natural) }),
    }),
  }),
  decide: decideChangeAutopilot,
};

/** The answer is the number of machines or partitions that were changed. */
export function decideChangeAutopilot(image: MetadataImage, { change }: ChangeAutopilot): Decision<ItemResult<number>> {
  if (change.kind === 'maintenance') {
    const { node, until } = change;
    if (!image.brokers.has(node)) return refuse(refusal('unknown-broker', `node ${node} is not registered`));
    const machine = machineOf(image, node);
    const others = autopilotState(image).maintenance.filter((each) => each.machine !== machine);
    const maintenance = until === 0 ? others : [...others, { machine, until }];
    return { records: [autopilotSet(image, { maintenance })], answer: { kind: 'done', value: 1 } };
  }
  const topic = image.topicsByName.get(change.topic);
  if (topic === undefined) return refuse(refusal('unknown-topic', `topic ${change.topic} does not exist`));
  if (change.partition !== null && change.partition >= topic.partitions.length)
    return refuse(refusal('unknown-partition', `${topic.name} has no partition ${change.partition}`));
  const before = placementOf(topic).pinned;
  const pinned = before.filter((index) => index !== (change.partition ?? index));
  const value = before.length - pinned.length;
  return { records: placementRecords(topic, { pinned }), answer: { kind: 'done', value } };
}

function refuse(why: Refusal): Decision<ItemResult<number>> {
  return { records: [], answer: { kind: 'refused', refusal: why } };
}

/** None if nothing changes. A new number of replicas is not the default, unless `change` says so. */
export function placementRecords(
  topic: Pick<Topic, 'id' | 'placement'>,
  change: Partial<TopicPlacement>,
): readonly MetadataRecord[] {
  const before = placementOf(topic);
  const { wantedReplicas = before.wantedReplicas, pinned = before.pinned } = change;
  const { isDefault } = change.wantedReplicas === undefined ? before : change;
  const placement = { wantedReplicas, ...(isDefault && { isDefault }), pinned };
  const isSame =
    wantedReplicas === before.wantedReplicas &&
    isDefault === before.isDefault &&
    pinned.join() === before.pinned.join();
  return isSame ? [] : [{ kind: 'placement-set', topicId: topic.id, placement }];
}

export function withPins(topic: Pick<Topic, 'placement'>, indexes: readonly number[]): readonly number[] {
  return [...new Set([...placementOf(topic).pinned, ...indexes])].sort((a, b) => a - b);
}

/** A later node with this id must not inherit the maintenance. */
export function withoutMaintenance(image: MetadataImage, node: NodeId): readonly MetadataRecord[] {
  const before = autopilotState(image).maintenance;
  const maintenance = before.filter(({ machine }) => machine !== node);
  return maintenance.length === before.length ? [] : [autopilotSet(image, { maintenance })];
}
