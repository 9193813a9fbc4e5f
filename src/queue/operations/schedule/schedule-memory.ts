/** The memory limit of the schedules that one node runs. See docs/internals/state-memory.md. */
import { clusterLimit, describeNames, noMemoryFor, STATE_KINDS } from '../../../cluster/memory/index.ts';
import type { UsageSource } from '../../../cluster/memory/index.ts';
import type { MetadataImage } from '../../../cluster/metadata/index.ts';
import { queueError } from '../../service/index.ts';
import type { QueueError } from '../../service/index.ts';

const { costs } = STATE_KINDS.schedules;

export interface QueueSchedules {
  readonly topicId: string;
  readonly names: readonly string[];
  readonly storedBytes: number;
}

export class ScheduleMemory implements UsageSource {
  readonly #image: () => MetadataImage;
  readonly #queues: () => readonly QueueSchedules[];

  constructor(image: () => MetadataImage, queues: () => readonly QueueSchedules[]) {
    this.#image = image;
    this.#queues = queues;
  }

  bytes(): number {
    return bytesOf(this.#queues());
  }

  /** Leaves room for the schedules that the other replicas run. */
  limit(queues = this.#queues()): number {
    const image = this.#image();
    let replicas = 1;
    for (const { topicId } of queues)
      replicas = Math.max(replicas, image.topicsById.get(topicId)?.partitions[0]?.replicas.length ?? 1);
    return Math.floor(clusterLimit(image, 'schedules') / replicas);
  }

  describe(): string {
    const names = this.#queues().flatMap((queue) => queue.names);
    return describeNames(names.length, 'schedules', names);
  }

  refuseNew(storedBytes: number): QueueError | null {
    const queues = this.#queues();
    const limit = this.limit(queues);
    if (bytesOf(queues) + costOf(1, storedBytes) <= limit) return null;
    return queueError('full', noMemoryFor('schedules', limit));
  }
}

function bytesOf(queues: readonly QueueSchedules[]): number {
  return queues.reduce((sum, { names, storedBytes }) => sum + costOf(names.length, storedBytes), 0);
}

function costOf(schedules: number, storedBytes: number): number {
  return schedules * costs.schedule + storedBytes * costs.storedByte;
}
