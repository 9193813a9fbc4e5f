/**
 * Checks, when a message is sent, that the topic it will be forwarded to takes it. Later the producer could not be told.
 * A target that forwards in turn is followed to the end.
 */
import { BATCH_HEADER_SIZE } from '../../../../storage/batch/index.ts';
import type { NewRecord } from '../../../../storage/batch/index.ts';
import { queueMode } from '../../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../../cluster/metadata/index.ts';
import { queueSettings } from '../../../cluster/metadata/routing/index.ts';
import { dueTime, HEADERS, isAsserted, readOptions, SPENT_JOB_ID } from '../../../message/index.ts';
import { partitionSettings } from '../../../partition/index.ts';
import type { NodeTopicDefaults, PartitionRefusal, PartitionSettings } from '../../../partition/index.ts';
import { MessageBatch } from './message-batch.ts';
import { delayBeyondRetention, unusableJobId } from './publish-check.ts';

export type Payload = Pick<NewRecord, 'key' | 'value' | 'headers'>;

export interface ForwardRefusal {
  readonly code: 'invalid' | 'too-large';
  readonly message: string;
}

/** Topics that a message may leave in a row without a consumer or an operator acting on it. */
export const PATH_MAX = 16;

const DELAY_HEADERS: readonly string[] = [HEADERS.deliverAt, HEADERS.delay, HEADERS.delayLevel];
const SMALLEST: Payload = { key: new Uint8Array(), value: null };

/** Forwarding changes these headers, besides the asserted ones. */
const CHANGED_HEADERS: ReadonlySet<string> = new Set([
  ...DELAY_HEADERS,
  HEADERS.ttl,
  HEADERS.priority,
  HEADERS.jobId,
  HEADERS.resumedJobId,
  SPENT_JOB_ID,
]);

/** What counts against the target's `max.message.bytes`. The broker's own headers do not, so it is the same at every hop. */
export function messageBytes({ key, value, headers = [] }: Payload): number {
  let bytes = BATCH_HEADER_SIZE + (key?.length ?? 0) + (value?.length ?? 0);
  for (const header of headers)
    if (!CHANGED_HEADERS.has(header.key) && !isAsserted(header))
      bytes += Buffer.byteLength(header.key) + (header.value?.length ?? 0);
  return bytes;
}

const invalid = (message: string): ForwardRefusal => ({ code: 'invalid', message });

export function bytesMaxOf({ admission }: PartitionSettings): number {
  return Math.min(admission.batchBytesMax, admission.segmentBytesMax);
}

type Test = (message: Payload) => ForwardRefusal | null;

export class ForwardCheck {
  readonly #image: () => MetadataImage;
  readonly #defaults: NodeTopicDefaults;
  readonly #hidesTargets: boolean;
  /** By topic name, for one image. */
  readonly #tests = new WeakMap<MetadataImage, Map<string, Test>>();

  /** `hidesTargets`: ACLs apply, so a producer may not be allowed to know where a queue forwards to. */
  constructor(image: () => MetadataImage, defaults: NodeTopicDefaults, hidesTargets: boolean) {
    this.#hidesTargets = hidesTargets;
    this.#image = image;
    this.#defaults = defaults;
  }

  /** Why topic `name` would refuse this message once it is forwarded there. */
  refuseMessage(name: string, message: Payload): ForwardRefusal | null {
    const refusal = this.#cachedTest(name)(message);
    return refusal && { ...refusal, message: this.#forProducer(refusal, name) };
  }

  /** For a message that keeps its delay and its job id when it is forwarded to `topic`. */
  refuseOptions(topic: Topic, { headers = [] }: Payload, wallNow: number): ForwardRefusal | null {
    const unusable = unusableJobId(headers, queueMode(topic));
    if (unusable !== null) return invalid(unusable);
    if (headers.length === 0 || queueMode(topic) === null) return null;
    const dueAt = dueTime(readOptions(headers).options, wallNow);
    const reason =
      dueAt === null
        ? null
        : delayBeyondRetention(partitionSettings(this.#image(), topic, this.#defaults), dueAt - wallNow);
    return reason === null ? null : invalid(reason);
  }

  /** For a batch that is published to a queue. Null unless `queue.forward.topic` would refuse one of its records. */
  refuseBatch(topicId: string, batch: Uint8Array): PartitionRefusal | null {
    const target = this.#targetOf(topicId);
    if (target === null) return null;
    const refusals = new MessageBatch(batch).records.map(this.#cachedTest(target));
    const first = refusals.find((refusal) => refusal !== null);
    if (first === undefined) return null;
    const records = refusals.flatMap((refusal, index) => (refusal === null ? [] : [index]));
    return { kind: 'invalid-record', reason: `queue.forward.topic: ${this.#forProducer(first, null)}`, records };
  }

  /** Why the `queue.forward.topic` of this queue would refuse any message that is due now. */
  refuseAll(topicId: string): ForwardRefusal | null {
    const target = this.#targetOf(topicId);
    return target === null ? null : this.#cachedTest(target)(SMALLEST);
  }

  /** Whether dead letters that have yet to leave this queue count against its length limit, as RabbitMQ's at-least-once ones do. */
  limitsDeadLetters(topic: string): boolean {
    const { routing } = this.#image();
    const queue = routing.queues.get(topic);
    return queue !== undefined && queueSettings(routing, queue).deadLetterAtLeastOnce;
  }

  #forProducer({ message }: ForwardRefusal, known: string | null): string {
    if (!this.#hidesTargets) return message;
    return message.replace(/topic (\S+)/, (text, name) => (name === known ? text : 'a forwarding target'));
  }

  #targetOf(topicId: string): string | null {
    const source = this.#image().topicsById.get(topicId);
    const target = source?.configs.get('queue.forward.topic') ?? '';
    // The queue of the delayed exchanges names itself, and is routed by their bindings.
    return source === undefined || target === '' || (source.internal && target === source.name) ? null : target;
  }

  #cachedTest(name: string): Test {
    const image = this.#image();
    const tests = this.#tests.get(image) ?? new Map<string, Test>();
    const test = tests.get(name) ?? this.#testFor(image, name, []);
    this.#tests.set(image, tests.set(name, test));
    return test;
  }

  #testFor(image: MetadataImage, name: string, path: readonly string[]): Test {
    const topic = image.topicsByName.get(name);
    // The topic may be created before a delayed message is due.
    if (topic === undefined)
      return ({ headers = [] }) =>
        headers.some(({ key }) => DELAY_HEADERS.includes(key))
          ? null
          : invalid(`topic ${name} does not exist; create it first`);
    if (topic.internal) return () => invalid(`topic ${name} is internal`);
    if (path.includes(name)) return () => invalid(`topic ${name} forwards its messages back to itself`);
    if (path.length >= PATH_MAX) return () => invalid(`topic ${name} is more than ${PATH_MAX} forwarding steps away`);
    const settings = partitionSettings(image, topic, this.#defaults);
    const bytesMax = bytesMaxOf(settings);
    const next = topic.configs.get('queue.forward.topic') ?? '';
    const testNext = next === '' ? null : this.#testFor(image, next, [...path, name]);
    return (message) => {
      if (settings.admission.keyRequired && message.key === null)
        return invalid(`topic ${name} is compacted, so its messages need a key`);
      const bytes = messageBytes(message);
      if (bytes <= bytesMax) return testNext?.(message) ?? null;
      const limit = bytesMax < settings.admission.batchBytesMax ? 'segment.bytes' : 'max.message.bytes';
      const text = `a message of ${bytes} bytes exceeds ${limit} (${bytesMax}) of topic ${name}`;
      return { code: 'too-large', message: text };
    };
  }
}
