/** The calls of deduplication between the leaders of a topic's partitions, and a sender's question about its messages. */
import { integerOf, queueMode, topicConfig } from '../../cluster/metadata/index.ts';
import { DEFAULT_DEDUPE_WINDOW_MS } from '../../message/index.ts';
import type { Partition } from '../../partition/index.ts';
import { FeatureLevel } from '../../platform/feature-level/index.ts';
import type { RequestAccess } from '../../security/index.ts';
import { IDS_MAX } from '../dedupe/index.ts';
import type { Deduplicator, DedupeLink, Duplicates, IdRows, KnownDuplicates } from '../dedupe/index.ts';
import { LEADER_CHANGED, notWithin, permittedTopic } from '../forwarding/access.ts';
import type { ForwardingContext } from '../forwarding/index.ts';
import { ok, queueError } from '../service/index.ts';
import type { LeaderCall, Result } from '../service/index.ts';

/** Consecutive offsets of one partition. */
export interface SentRange {
  readonly partition: number;
  readonly offset: number;
  readonly count: number;
}

const RANGE_MAX = 10_000;
const VERDICT_WAIT_MS = 5000;
const WARN_EVERY_MS = 60_000;
const NEEDS_LEVEL_3 = queueError('unsupported', 'deduplication needs feature level 3: run `flotilla cluster upgrade`');

export class Deduplication {
  readonly #context: ForwardingContext;
  readonly #claim: LeaderCall<IdRows, Duplicates>;
  readonly #replace: LeaderCall<readonly number[], true>;
  readonly #duplicates: LeaderCall<SentRange, KnownDuplicates>;
  #warnAt = -Infinity;

  constructor(context: ForwardingContext) {
    this.#context = context;
    this.#claim = this.#define('dedupe-claim', (dedupe, rows) => dedupe.claim(rows));
    this.#replace = this.#define('dedupe-replace', (dedupe, offsets) => dedupe.replace(offsets));
    // A leader whose log is too short may have been deposed.
    this.#duplicates = this.#define('dedupe-duplicates', (dedupe, { offset, count }, { logEnd }) =>
      offset + count > logEnd ? Promise.resolve(null) : dedupe.duplicates(offset, offset + count),
    );
    context.engine.onLeader((leader) => leader.linkDedupe(this.#linkOf(leader.partition)));
  }

  async duplicates(access: RequestAccess, name: string, range: SentRange): Promise<Result<KnownDuplicates>> {
    const image = this.#context.image();
    const topic = permittedTopic(image, access, 'write', name);
    if (topic.kind === 'error') return topic;
    if (queueMode(topic.value) === null) return queueError('conflict', `topic ${name} is not a queue`);
    if (image.featureLevel < FeatureLevel.V3) return NEEDS_LEVEL_3;
    const { partition, offset, count } = range;
    if (partition >= topic.value.partitions.length)
      return queueError('unavailable', `this node knows no partition ${partition} of topic ${name}`);
    return (
      notWithin('offset', offset, 0, Number.MAX_SAFE_INTEGER - RANGE_MAX) ??
      notWithin('count', count, 1, RANGE_MAX) ??
      this.#duplicates({ topicId: topic.value.id, partition }, range, VERDICT_WAIT_MS)
    );
  }

  #define<Request, Response>(
    method: string,
    serve: (dedupe: Deduplicator, request: Request, partition: Partition) => Promise<Response | null>,
  ): LeaderCall<Request, Response> {
    const { engine, queues } = this.#context;
    return queues.leaders.define(method, async (partition, request: Request) => {
      const leader = await engine.whenLeader(partition);
      const response = leader === null || leader.closed ? null : await serve(leader.startDedupe(), request, partition);
      return response === null ? LEADER_CHANGED : ok(response);
    });
  }

  #linkOf({ id: { topicId, topic: name } }: Partition): DedupeLink {
    const { image, clock, log } = this.#context;
    return {
      windowMs: () => {
        const topic = image().topicsById.get(topicId);
        const configured = topic === undefined ? null : topicConfig(image(), topic, 'queue.dedupe.window.ms');
        return integerOf(configured ?? String(DEFAULT_DEDUPE_WINDOW_MS));
      },
      claim: async (rows) => {
        const result = await this.#claim({ topicId, partition: 0 }, rows);
        return result.kind === 'ok' ? result.value : null;
      },
      replace: async (partition, offsets) => (await this.#replace({ topicId, partition }, offsets)).kind === 'ok',
      onEvicted: () => {
        if (clock.now() < this.#warnAt) return;
        this.#warnAt = clock.now() + WARN_EVERY_MS;
        log.log('warn', 'too many deduplication ids; the oldest are forgotten early', { topic: name, limit: IDS_MAX });
      },
    };
  }
}
