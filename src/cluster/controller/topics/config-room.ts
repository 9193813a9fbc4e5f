/** The memory limits of configs. A change that adds no group and no long value is never refused. */
import { addsGroupConfigs, clusterLimit, groupConfigBytes, noMemoryFor } from '../../memory/index.ts';
import type { ConfigScope, MetadataImage, MetadataRecord } from '../../metadata/index.ts';
import { memoryRefusal } from '../commands/refusal.ts';
import type { Refusal } from '../commands/refusal.ts';
import { additionBetween } from '../placement/replica-room.ts';
import type { ReplicaRoom } from '../placement/replica-room.ts';

type Configs = ReadonlyMap<string, string>;

/** For one command, which changes each resource once. */
export class ConfigRoom {
  readonly #image: MetadataImage;
  readonly #makeReplicaRoom: () => ReplicaRoom;
  #replicas: ReplicaRoom | null = null;
  #addedGroupBytes = 0;

  constructor(image: MetadataImage, makeReplicaRoom: () => ReplicaRoom) {
    this.#image = image;
    this.#makeReplicaRoom = makeReplicaRoom;
  }

  /** Takes room for the records that change one resource, or refuses them. */
  admit(scope: ConfigScope, before: Configs, records: readonly MetadataRecord[]): Refusal | null {
    const after = new Map(before);
    for (const record of records) {
      if (record.kind === 'config-set') after.set(record.key, record.value);
      if (record.kind === 'config-removed') after.delete(record.key);
    }
    if (scope.kind === 'group') return this.#admitGroup(scope.groupId, before, after);
    const topic = scope.kind === 'topic' ? this.#image.topicsById.get(scope.topicId) : undefined;
    if (topic === undefined) return null;
    const addition = additionBetween(topic, { ...topic, configs: after });
    this.#replicas ??= this.#makeReplicaRoom();
    const full = this.#replicas.refuse(addition, 'growth');
    if (full === null) this.#replicas.take(addition);
    return full;
  }

  #admitGroup(id: string, before: Configs, after: Configs): Refusal | null {
    const limit = clusterLimit(this.#image, 'configs');
    if (limit === Infinity || !addsGroupConfigs(before, after)) return null;
    const cost = (configs: Configs): number => (configs.size === 0 ? 0 : groupConfigBytes(new Map([[id, configs]])));
    const added = this.#addedGroupBytes + cost(after) - cost(before);
    if (groupConfigBytes(this.#image.groupConfigs) + added > limit)
      return memoryRefusal('invalid-config', noMemoryFor('configs', limit));
    this.#addedGroupBytes = added;
    return null;
  }
}
