/**
 * Lists, describes and deletes consumer groups, for admin tools. The caller authorizes the calls.
 *
 * A group exists while it has members, committed offsets, a subscription or configs.
 */
import { subscriptionsOf } from '../../cluster/metadata/index.ts';
import type { Topic } from '../../cluster/metadata/index.ts';
import { ERROR_CODES } from '../../kafka-wire/index.ts';
import type { Partition } from '../../partition/index.ts';
import { OK, ok, queueError } from '../../queue/service/index.ts';
import type { LeaderCall, Result } from '../../queue/service/index.ts';
import { deleteGroups, offsetFetch, OFFSETS_TOPIC } from '../groups/index.ts';
import { defineCoordinatorCall } from './coordinator-call.ts';
import type { CoordinatorCall, GroupNode } from './coordinator-call.ts';
import type { GroupView } from './directory.ts';
import type { GroupMembers } from './members.ts';
import { CONTEXT, errorOf } from './offsets.ts';
import type { GroupOffset, GroupOffsets } from './offsets.ts';

/** A topic by its own name, and by the one in its consumers' filters. */
interface TopicNames {
  readonly topic: string;
  readonly alias: string;
}

export interface GroupDescription {
  readonly exists: boolean;
  readonly view: GroupView;
  readonly offsets: readonly GroupOffset[];
  /** The topics on which it leases messages. */
  readonly subscribed: readonly Topic[];
}

async function offsetsHere(node: GroupNode, group: string): Promise<Result<readonly GroupOffset[]>> {
  const request = { groupId: group, topics: null, groups: [], requireStable: false };
  const { errorCode = 0, topics = [] } = await offsetFetch(node.coordinators.groups, request, CONTEXT);
  if (errorCode !== 0) return errorOf(errorCode, group);
  return ok(
    topics.flatMap(({ name: topic, partitions }) =>
      partitions.map((each) => ({ group, topic, partition: each.partitionIndex, offset: each.committedOffset })),
    ),
  );
}

async function deleteHere(node: GroupNode, group: string): Promise<Result> {
  const { results } = await deleteGroups(node.coordinators.groups, { groupsNames: [group] });
  const code = results[0]?.errorCode ?? 0;
  return code === 0 || code === ERROR_CODES.GROUP_ID_NOT_FOUND.code ? OK : errorOf(code, group);
}

export class GroupAdmin {
  readonly #node: GroupNode;
  readonly #members: GroupMembers;
  readonly #offsets: GroupOffsets;
  readonly #list: LeaderCall<TopicNames | null, readonly string[]>;
  readonly #allOffsets: CoordinatorCall<string, readonly GroupOffset[]>;
  readonly #delete: CoordinatorCall<string, null>;

  constructor(node: GroupNode, members: GroupMembers, offsets: GroupOffsets) {
    this.#node = node;
    this.#members = members;
    this.#offsets = offsets;
    this.#list = node.queues.leaders.define('rocketmq-list-groups', (partition, names: TopicNames | null) =>
      Promise.resolve(this.#listHere(partition, names)),
    );
    this.#allOffsets = defineCoordinatorCall(node, 'all-offsets', (_partition, group) => offsetsHere(node, group));
    this.#delete = defineCoordinatorCall(node, 'delete-group', (_partition, group) => deleteHere(node, group));
  }

  /** All groups, or those that consume a topic, sorted. Groups that Kafka consumers have joined count only by their subscriptions. */
  async list(names: TopicNames | null, timeoutMs: number): Promise<Result<readonly string[]>> {
    const { topicsByName } = this.#node.image();
    const topics = names === null ? [...topicsByName.values()] : [topicsByName.get(names.topic)];
    const groups = new Set(topics.flatMap((topic) => [...subscriptionsOf(topic).byGroup.keys()]));
    const calls = (topicsByName.get(OFFSETS_TOPIC)?.partitions ?? []).map(({ topicId, index }) =>
      this.#list({ topicId, partition: index }, names, timeoutMs),
    );
    for (const listed of await Promise.all(calls)) {
      if (listed.kind === 'error') return listed;
      for (const group of listed.value) groups.add(group);
    }
    return ok([...groups].sort());
  }

  async describe(group: string, timeoutMs: number): Promise<Result<GroupDescription>> {
    await this.#offsets.flush(group);
    const [view, offsets] = await Promise.all([
      this.#members.inspect(group, timeoutMs),
      this.#allOffsets(group, group, timeoutMs),
    ]);
    if (view.kind === 'error') return view;
    if (offsets.kind === 'error') return offsets;
    const subscribed = this.#subscribed(group);
    const exists =
      view.value.members.length + offsets.value.length + subscribed.length > 0 ||
      this.#node.image().groupConfigs.has(group);
    return ok({ exists, view: view.value, offsets: offsets.value, subscribed });
  }

  /** Deletes the group's committed offsets and its subscriptions. Refused, with nothing deleted, while it has Kafka members. */
  async deletePositions(group: string): Promise<Result> {
    await this.#offsets.flush(group);
    let result = await this.#delete(group, group);
    for (const { name: topic } of this.#subscribed(group))
      if (result.kind === 'ok') result = await this.#node.operations.internal.run('unsubscribe', { topic, group });
    return result;
  }

  #subscribed(group: string): Topic[] {
    return [...this.#node.image().topicsByName.values()].filter((topic) => subscriptionsOf(topic).byGroup.has(group));
  }

  #listHere(partition: Partition, names: TopicNames | null): Result<readonly string[]> {
    const led = this.#node.coordinators.groups
      .partitions()
      .find(({ options }) => options.log.partition === partition.id.index);
    const online = this.#members.groupsAt(partition, names?.alias ?? null);
    if (led?.unavailable() !== 0 || online === null) return queueError('unavailable', 'a group coordinator is loading');
    const stored = [...led.groups()]
      .filter(({ id, protocolType }) => !protocolType && led.image.offsets(id, names?.topic).length > 0)
      .map(({ id }) => id);
    return ok([...stored, ...online]);
  }
}
