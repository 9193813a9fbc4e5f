/**
 * Where one connection is in the message queues that it pulls.
 *
 * It notices that a topic was deleted and created again under a consumer. Clients know a topic only by name, so they would go on at
 * their old offsets and skip the new topic's first messages.
 */
import { ResetCursor } from '../../../coordinators/pull-groups/index.ts';
import type { ClientConnection, ConsumerInfo } from '../../../server/index.ts';
import { nameOf } from '../names.ts';

const QUEUES_MAX = 16_384;
/** With the longest names. */
const POSITION_BYTES = 1024;

export interface PulledQueue {
  readonly group: string;
  readonly topic: { readonly id: string; readonly name: string };
  readonly partition: number;
}

interface Position {
  /** The topic that the client's offsets belong to. */
  readonly topicId: string;
  /** Null until it has pulled. */
  next: number | null;
  committed: number | null;
  readonly cursor: ResetCursor;
}

const keyOf = ({ group, topic, partition }: PulledQueue): string => `${group} ${topic.name} ${partition}`;

export class PullPositions {
  readonly #connection: ClientConnection;
  readonly #onReset: () => void;
  /** Least recently used first. */
  readonly #positions = new Map<string, Position>();

  constructor(connection: ClientConnection, onReset: () => void) {
    this.#onReset = onReset;
    this.#connection = connection;
  }

  /** Whether the client's offset belongs to an earlier topic of this name. */
  isStale(queue: PulledQueue): boolean {
    return (this.#positions.get(keyOf(queue))?.topicId ?? queue.topic.id) !== queue.topic.id;
  }

  /** The client has been given an offset of this topic. The caller updates the result. */
  update(queue: PulledQueue): Position {
    const key = keyOf(queue);
    const known = this.#positions.get(key);
    const position =
      known?.topicId === queue.topic.id
        ? known
        : { topicId: queue.topic.id, next: null, committed: null, cursor: new ResetCursor(this.#onReset) };
    this.#positions.delete(key);
    this.#positions.set(key, position);
    const fits = known !== undefined || (this.#positions.size <= QUEUES_MAX && this.#connection.retain(POSITION_BYTES));
    if (!fits) this.#positions.delete(this.#positions.keys().next().value ?? key);
    return position;
  }

  /** It no longer consumes as this group. */
  leave(group: string): void {
    for (const [key, position] of this.#positions) if (key.startsWith(`${group} `)) position.next = null;
  }

  /** The group's consumer has shut down, so its positions give their session memory back. */
  forget(group: string): void {
    for (const key of this.#positions.keys())
      if (key.startsWith(`${group} `) && this.#positions.delete(key)) this.#connection.unretain(POSITION_BYTES);
  }

  /** One for each group and topic. Unacknowledged are the offsets that were pulled beyond the committed ones. */
  consumers(): Iterable<ConsumerInfo> {
    const found = new Map<string, ConsumerInfo>();
    for (const [key, { next, committed }] of this.#positions) {
      if (next === null) continue;
      const [tag = '', topic = ''] = key.split(' ');
      const unacknowledged =
        (found.get(`${tag} ${topic}`)?.unacknowledged ?? 0) + Math.max(0, next - (committed ?? next));
      found.set(`${tag} ${topic}`, { queue: nameOf(topic) ?? topic, topic, tag, prefetch: null, unacknowledged });
    }
    return found.values();
  }
}
