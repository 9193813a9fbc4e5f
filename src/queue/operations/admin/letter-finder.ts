/** Finds the dead letters of a queue's jobs by their message ids, in all of its dead-letter queues. */
import { millis } from '../../../../raft/index.ts';
import { haveSameOrigin } from '../../../cluster/metadata/index.ts';
import type { MetadataImage, Topic } from '../../../cluster/metadata/index.ts';
import { readDeadLetter } from '../../../message/index.ts';
import { FeatureLevel } from '../../../platform/feature-level/index.ts';
import { hasFields, isCount } from '../../../replication/rpc/index.ts';
import type { RequestCheck } from '../../../replication/rpc/index.ts';
import type { HashedId } from '../../engine/dedupe/index.ts';
import { QUEUE_GROUP } from '../../engine/index.ts';
import type { Subscription } from '../../engine/index.ts';
import { blameDamage, LEADERSHIP_LOST, ok } from '../../service/index.ts';
import type { LeaderCall, MessageId, PartitionRef, Result } from '../../service/index.ts';
import type { Call, OperationContext } from '../operation.ts';
import { hashedIdKey, keysOf, LetterIndex, originKey } from './letter-index.ts';
import type { EntryBudget } from './letter-index.ts';

/** 16 MiB. A letter takes two if it has a job id. */
const ENTRIES_MAX = 2 << 20;
/** A full queue can hold up a redrive for any time. */
const ARRIVAL_WAIT = millis(2000);

interface Match {
  readonly offset: number;
  readonly appendedAt: number;
  readonly origin: MessageId;
  /** It is being redriven. */
  readonly isLeaving: boolean;
}

export interface FoundLetter extends Match, PartitionRef {}

interface FindRequest {
  readonly keys: readonly string[];
  /** False: it reads no letters but those that are in the index already. */
  readonly mayIndex: boolean;
  /** Of the jobs' queue. */
  readonly topicId: string;
  /** True: a letter counts also if its batch does not tell where it came from. */
  readonly withUnproven: boolean;
}

type FindResponse =
  | { readonly kind: 'behind' }
  | { readonly kind: 'found'; readonly matches: readonly (Match | null)[]; readonly isPartial: boolean };

export interface FoundLetters {
  /** The newest for each job. */
  readonly letters: readonly (FoundLetter | null)[];
  /** Only a search could find the others. */
  readonly isPartial: boolean;
}

/** A queue that is created again reuses its message ids. The source is unknown in a batch that reclaim has split. */
function isOfPredecessor(image: MetadataImage, topicId: string, source: string | null): boolean {
  return source !== null && !haveSameOrigin(source, topicId) && !image.topicsById.has(source);
}

/** `missing` if no letter has the key. Null if the log cannot be read. */
async function matchOf(
  subscription: Subscription,
  index: LetterIndex,
  key: string,
  isMeant: (sourceTopicId: string | null) => boolean,
): Promise<Match | 'missing' | null> {
  for (const candidate of index.candidates(key)) {
    const read = await subscription.peek([candidate]);
    if (read === null) return null;
    const [message] = read;
    const letter = message && readDeadLetter(message.record.headers);
    if (message === undefined || letter === null || letter === undefined) continue;
    if (!(await keysOf(subscription, message)).includes(key)) continue;
    if (!isMeant(await subscription.forwardedFrom(candidate))) continue;
    const [{ offset, appendedAt, state }, { origin }] = [message, letter];
    const isLeaving = state === 'forwarding' && message.cause === 'redrive';
    return { offset, appendedAt, origin: { partition: origin.partition, offset: origin.offset }, isLeaving };
  }
  return 'missing';
}

const areKeys = (keys: unknown): boolean => Array.isArray(keys) && keys.every((key) => typeof key === 'string');

const partitionsOf = (queues: readonly Topic[]): readonly PartitionRef[] =>
  queues.flatMap(({ id, partitions }) => partitions.map(({ index }) => ({ topicId: id, partition: index })));

const finders = new WeakMap<OperationContext, LetterFinder>();

export class LetterFinder {
  /** Resolves once these letters are no longer being redriven, or after a short time. */
  readonly untilLeft: LeaderCall<readonly number[], true>;
  readonly #find: LeaderCall<FindRequest, FindResponse>;
  readonly #sourceOf: LeaderCall<number, { readonly topicId: string | null }>;
  readonly #mayHave: LeaderCall<readonly string[], readonly boolean[] | 'behind'>;
  readonly #context: OperationContext;
  readonly #indexes = new Map<Subscription, LetterIndex>();
  readonly #budget: EntryBudget = { left: ENTRIES_MAX };

  static of(context: OperationContext): LetterFinder {
    return finders.getOrInsertComputed(context, () => new LetterFinder(context));
  }

  private constructor(context: OperationContext) {
    this.#context = context;
    const isFind = hasFields({
      keys: areKeys,
      topicId: (id) => typeof id === 'string',
    });
    this.#find = this.#define('letters-find', isFind, (letters, request) => this.#serve(letters, request));
    this.#mayHave = this.#define('letters-may-have', areKeys, async (letters, keys: readonly string[]) => {
      const index = this.#indexOf(letters);
      const progress = await index.advance();
      if (progress !== 'current') return progress;
      const found = keys.map((key) => index.candidates(key).next().done !== true);
      return letters.closed ? null : found;
    });
    this.#sourceOf = this.#define('letters-source', isCount, async (letters, offset: number) => ({
      topicId: await letters.forwardedFrom(offset),
    }));
    this.untilLeft = this.#define(
      'letters-left',
      (offsets) => Array.isArray(offsets) && offsets.every(isCount),
      (letters, offsets) => this.#untilLeft(letters, offsets),
    );
  }

  /** A letter counts only if its batch proves that it came from this very topic, unless `withUnproven` is set. */
  async find(
    { topic, group }: Call,
    queues: readonly Topic[],
    jobs: readonly MessageId[],
    { mayIndex = true, withUnproven = false } = {},
  ): Promise<Result<FoundLetters>> {
    const letters = jobs.map((): FoundLetter | null => null);
    if (this.#context.image().featureLevel < FeatureLevel.V10) return ok({ letters, isPartial: true });
    const keys = jobs.map((job) => originKey(group, { ...job, topic: topic.name }));
    let isPartial = false;
    const ask = async (place: PartitionRef): Promise<Result<null>> => {
      const response = await this.#find(place, { keys, mayIndex, topicId: topic.id, withUnproven });
      if (response.kind === 'error') return response.code === 'not-found' ? ok(null) : response;
      if (response.value.kind === 'behind') return ask(place);
      isPartial ||= response.value.isPartial;
      for (const [at, match] of response.value.matches.entries())
        if (match !== null && match.appendedAt >= (letters[at]?.appendedAt ?? 0)) letters[at] = { ...place, ...match };
      return ok(null);
    };
    const results = await Promise.all(keys.length === 0 ? [] : partitionsOf(queues).map(ask));
    return results.find((result) => result.kind === 'error') ?? ok({ letters, isPartial });
  }

  /** Whether the queue that this letter came from has been deleted, even if another has its name. False if nothing proves that. */
  async isOrphan(place: PartitionRef, offset: number, origin: string): Promise<boolean> {
    const image = this.#context.image();
    const named = image.topicsByName.get(origin);
    if (named === undefined) return true;
    const source = image.featureLevel < FeatureLevel.V10 ? null : await this.#sourceOf(place, offset);
    return source?.kind === 'ok' && isOfPredecessor(image, named.id, source.value.topicId);
  }

  /** For each job id, whether a letter may have it. It asks only the indexes, so a yes can be wrong. */
  async mayHave(queues: readonly Topic[], ids: readonly HashedId[]): Promise<Result<readonly boolean[]>> {
    const keys = ids.map((id) => hashedIdKey(QUEUE_GROUP, id));
    const ask = async (place: PartitionRef): Promise<Result<readonly boolean[]>> => {
      const response = await this.#mayHave(place, keys);
      if (response.kind === 'error') return response.code === 'not-found' ? ok([]) : response;
      return response.value === 'behind' ? ask(place) : ok(response.value);
    };
    const isServed = this.#context.image().featureLevel >= FeatureLevel.V10;
    const results = await Promise.all(isServed ? partitionsOf(queues).map(ask) : []);
    return (
      results.find((result) => result.kind === 'error') ??
      ok(keys.map((_key, at) => results.some((result) => result.kind === 'ok' && result.value[at] === true)))
    );
  }

  async #serve(
    subscription: Subscription,
    { keys, mayIndex, topicId, withUnproven }: FindRequest,
  ): Promise<FindResponse | null> {
    const index = mayIndex ? this.#indexOf(subscription) : this.#indexes.get(subscription);
    if (index === undefined) return { kind: 'found', matches: [], isPartial: true };
    const progress = mayIndex ? await index.advance() : 'current';
    if (progress !== 'current') return progress && { kind: 'behind' };
    const matches: (Match | null)[] = [];
    const isMeant = (source: string | null): boolean =>
      withUnproven ? !isOfPredecessor(this.#context.image(), topicId, source) : source === topicId;
    for (const key of keys) {
      const match = await matchOf(subscription, index, key, isMeant);
      if (match === null) return null;
      matches.push(match === 'missing' ? null : match);
    }
    return subscription.closed ? null : { kind: 'found', matches, isPartial: index.isPartial };
  }

  #indexOf(subscription: Subscription): LetterIndex {
    return this.#indexes.getOrInsertComputed(subscription, () => {
      const index = new LetterIndex(subscription, this.#budget);
      subscription.watch(() => {
        if (subscription.closed && this.#indexes.delete(subscription)) index.clear();
      });
      return index;
    });
  }

  #untilLeft(subscription: Subscription, offsets: readonly number[]): Promise<true | null> {
    return new Promise((resolve) => {
      const end = (): void => {
        timer.cancel();
        unwatch();
        resolve(subscription.closed ? null : true);
      };
      const check = (): void =>
        offsets.some((offset) => subscription.info(offset)?.state === 'forwarding') ? undefined : end();
      const timer = this.#context.clock.setTimer(ARRIVAL_WAIT, end);
      const unwatch = subscription.watch(check);
      check();
    });
  }

  #define<Request, Response>(
    method: string,
    isRequest: RequestCheck,
    serve: (letters: Subscription, request: Request) => Promise<Response | null>,
  ): LeaderCall<Request, Response> {
    const { queues, engine } = this.#context;
    return queues.leaders.define<Request, Response>(
      method,
      async (partition, request) => {
        const letters = (await engine.whenLeader(partition))?.subscription(QUEUE_GROUP) ?? null;
        const response = letters && (await serve(letters, request));
        return response === null ? blameDamage(engine, partition, LEADERSHIP_LOST, 'unavailable') : ok(response);
      },
      isRequest,
    );
  }
}
