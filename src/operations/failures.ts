/** Groups the retrying, buried and dead-lettered messages of a queue by their last error. The caller reads the messages. */
import { errorGroupKey, readDeadLetter } from '../message/index.ts';
import type { AttemptError } from '../message/index.ts';

/** Messages that callers read in each state and each dead-letter queue. */
export const FAILURE_SAMPLE = 1000;
/** In the order in which they are read. A ready or acquired message may have failed before. */
export const FAILURE_STATES = ['delayed', 'buried', 'ready', 'acquired'] as const;
const GROUPS_MAX = 100;

export interface SampledMessage {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  readonly state: string;
  readonly headers: Parameters<typeof readDeadLetter>[0];
  readonly errors?: readonly AttemptError[] | undefined;
}

export interface FailureGroup {
  /** Without an error, the reason for dead-lettering, or `buried`. */
  readonly name: string;
  /** Of the latest one. Messages that differ only in their numbers and ids share a group. */
  readonly message: string;
  readonly stack: string | null;
  readonly count: number;
  /** Still in the queue, where they will be tried again. */
  readonly retrying: number;
  readonly buried: number;
  readonly deadLettered: number;
  /** Those that hold its dead letters. */
  readonly deadLetterQueues: readonly string[];
  readonly firstTime: number;
  readonly lastTime: number;
  /** The latest message. A dead letter's is that in its dead-letter queue. */
  readonly example: { readonly topic: string; readonly partition: number; readonly offset: number };
}

type Failure = Pick<AttemptError, 'name' | 'message' | 'stack' | 'time'> & {
  readonly kind: 'retrying' | 'buried' | 'deadLettered';
};

/** Null if the message has not failed, or is a dead letter from elsewhere. */
function failureOf(
  source: { readonly topic: string; readonly group?: string | undefined },
  message: SampledMessage,
): Failure | null {
  const bare = (name: string): Omit<Failure, 'kind'> => ({ name, message: '', stack: null, time: message.timestamp });
  const isOwn = message.topic === source.topic;
  const error = isOwn ? (message.errors?.at(-1) ?? (message.state === 'buried' ? bare('buried') : null)) : null;
  if (error !== null) return { ...error, kind: message.state === 'buried' ? 'buried' : 'retrying' };
  const letter = readDeadLetter(message.headers);
  if (letter === null || !(isOwn || (letter.origin.topic === source.topic && letter.group === (source.group ?? null))))
    return null;
  return { ...(letter.error ?? bare(letter.reason)), kind: 'deadLettered' };
}

/** `messages` are from the source itself and from its dead-letter queues. The largest groups come first. */
export function groupFailures(
  source: Parameters<typeof failureOf>[0],
  messages: readonly SampledMessage[],
): readonly FailureGroup[] {
  const groups = new Map<string, FailureGroup>();
  for (const each of messages) {
    const failure = failureOf(source, each);
    if (failure === null) continue;
    const { name, message, stack, time, kind } = failure;
    const key = errorGroupKey(failure);
    const latest = {
      message,
      stack,
      lastTime: time,
      example: { topic: each.topic, partition: each.partition, offset: each.offset },
    };
    const group = groups.get(key) ?? {
      name,
      ...latest,
      count: 0,
      retrying: 0,
      buried: 0,
      deadLettered: 0,
      deadLetterQueues: [],
      firstTime: time,
    };
    const counts = { count: group.count + 1, [kind]: group[kind] + 1, firstTime: Math.min(group.firstTime, time) };
    const deadLetterQueues = [
      ...new Set([...group.deadLetterQueues, ...(kind === 'deadLettered' ? [each.topic] : [])]),
    ];
    groups.set(key, { ...group, ...(time > group.lastTime && latest), ...counts, deadLetterQueues });
  }
  return [...groups.values()].sort((left, right) => right.count - left.count).slice(0, GROUPS_MAX);
}
