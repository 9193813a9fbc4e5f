/** Finds messages by key and reports their traces, from the trace store of each partition's leader. */
import { isTraced, queueMode } from '../../../cluster/metadata/index.ts';
import type { Topic } from '../../../cluster/metadata/index.ts';
import type { RequestAccess } from '../../../security/index.ts';
import { notWithin, permittedTopic } from '../../forwarding/access.ts';
import type { ForwardingContext } from '../../forwarding/index.ts';
import { ok, queueError } from '../../service/index.ts';
import type { MessageId, PartitionRef, Result, StoredMessage } from '../../service/index.ts';
import { TraceRecorder } from './trace-recorder.ts';
import type { KeyMatch, TraceEvent } from './trace-recorder.ts';
import type { TraceStore } from './trace-store.ts';

export type { TraceEvent } from './trace-recorder.ts';
export { TraceStore } from './trace-store.ts';

export interface FoundMessage extends MessageId {
  readonly timestamp: number;
  /** Null once the record has been reclaimed, or if the response is full. */
  readonly message: StoredMessage | null;
}

const FOUND_MAX = 1000;
const RESPONSE_BYTES_MAX = 8 << 20;

interface FindRequest {
  readonly key: Uint8Array;
  readonly max: number;
}

function fromStore<Value>(value: Value | null): Result<Value> {
  return value === null ? queueError('unavailable', "the leader's trace store has failed; see its log") : ok(value);
}

export class Lookup {
  readonly #context: ForwardingContext;
  readonly #find: (target: PartitionRef, request: FindRequest) => Promise<Result<readonly KeyMatch[]>>;
  readonly #trace: (target: PartitionRef, offset: number) => Promise<Result<readonly TraceEvent[]>>;

  constructor(context: ForwardingContext, store: TraceStore) {
    this.#context = context;
    const { engine, image, queues } = context;
    const recorder = new TraceRecorder(store);
    engine.observe(({ id }) => isTraced(image().topicsById.get(id.topicId)), recorder);
    this.#find = queues.leaders.define('find', async (partition, { key, max }: FindRequest) =>
      fromStore(await recorder.find(partition, key, max)),
    );
    this.#trace = queues.leaders.define('trace', async (partition, offset: number) =>
      fromStore(await recorder.trace(partition, offset)),
    );
  }

  async find(
    access: RequestAccess,
    name: string,
    key: Uint8Array,
    max: number,
  ): Promise<Result<readonly FoundMessage[]>> {
    const topic = notWithin('max', max, 1, FOUND_MAX) ?? this.#traced(access, name);
    if (topic.kind === 'error') return topic;
    const results = await Promise.all(
      topic.value.partitions.map(({ topicId, index }) => this.#find({ topicId, partition: index }, { key, max })),
    );
    const failed = results.find((result) => result.kind === 'error');
    if (failed !== undefined) return failed;
    const matches = results.flatMap((result, partition) =>
      result.kind === 'ok' ? result.value.map((match) => ({ partition, ...match })) : [],
    );
    matches.sort((left, right) => right.timestamp - left.timestamp || right.offset - left.offset);
    const found: FoundMessage[] = [];
    let bytes = 0;
    for (const match of matches.slice(0, max)) {
      const message = bytes < RESPONSE_BYTES_MAX ? await this.#load(topic.value, match) : ok(null);
      if (message.kind === 'error') return message;
      bytes += message.value === null ? 0 : sizeOf(message.value);
      found.push({ ...match, message: message.value });
    }
    return ok(found);
  }

  async trace(
    access: RequestAccess,
    name: string,
    { partition, offset }: MessageId,
  ): Promise<Result<readonly TraceEvent[]>> {
    const topic = notWithin('offset', offset, 0, Number.MAX_SAFE_INTEGER) ?? this.#traced(access, name);
    const events = topic.kind === 'error' ? topic : await this.#trace({ topicId: topic.value.id, partition }, offset);
    if (events.kind === 'error') return events;
    return ok(events.value.filter(({ group }) => group === null || access.allows('describe', 'group', group)));
  }

  #traced(access: RequestAccess, name: string): Result<Topic> {
    const topic = permittedTopic(this.#context.image(), access, 'read', name);
    if (topic.kind === 'error' || isTraced(topic.value)) return topic;
    const fix =
      queueMode(topic.value) === null
        ? 'that needs a topic with queue.mode and queue.trace=true'
        : 'set queue.trace=true';
    return queueError('conflict', `topic ${name} records no keys or traces: ${fix}`);
  }

  /** From the log, or else from the queue, which keeps unfinished messages below the log start. */
  async #load(topic: Topic, { partition, offset }: MessageId): Promise<Result<StoredMessage | null>> {
    const { internal } = this.#context.queues;
    const read = await internal.read(topic.name, partition, { from: offset, max: 1 });
    if (read.kind === 'error') return read;
    const [record] = read.value.records;
    if (record?.offset === offset) return ok(record);
    const peeked =
      queueMode(topic) === 'queue' ? await internal.peek({ topic: topic.name }, { partition, offset }) : ok([]);
    return peeked.kind === 'error' ? peeked : ok(peeked.value[0] ?? null);
  }
}

function sizeOf({ key, value, headers }: StoredMessage): number {
  return headers.reduce(
    (sum, header) => sum + header.key.length + (header.value?.length ?? 0),
    (key?.length ?? 0) + (value?.length ?? 0),
  );
}
