/** The calls of deduplication between the leaders of a topic's partitions, and clients' questions about their messages. */
import { integerOf, queueMode, topicConfig } from '../../cluster/metadata/index.ts';
import { DEFAULT_DEDUPE_WINDOW_MS, HEADER_LIMITS } from '../../message/index.ts';
import type { Partition } from '../../partition/index.ts';
import { FeatureLevel } from '../../platform/feature-level/index.ts';
import type { RequestAccess } from '../../security/index.ts';
import { IDS_MAX } from '../engine/dedupe/index.ts';
import type {
  Deduplicator,
  DedupeLink,
  Duplicates,
  IdRows,
  JobPlace,
  JobStage,
  KnownDuplicates,
} from '../engine/dedupe/index.ts';
import { LEADER_CHANGED, notWithin, permittedTopic } from '../forwarding/access.ts';
import type { ForwardingContext } from '../forwarding/index.ts';
import { ok, queueError } from '../service/index.ts';
import type { LeaderCall, MessageId, Result } from '../service/index.ts';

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
const NEEDS_LEVEL_4 = queueError('unsupported', 'job ids need feature level 4: run `flotilla cluster upgrade`');

export class Deduplication {
  readonly #context: ForwardingContext;
  readonly #claim: LeaderCall<IdRows, Duplicates>;
  readonly #replace: LeaderCall<readonly number[], true>;
  readonly #duplicates: LeaderCall<SentRange, KnownDuplicates>;
  readonly #findJob: LeaderCall<string, { readonly job: JobPlace | null }>;
  readonly #probe: LeaderCall<readonly JobPlace[], readonly JobStage[]>;
  #warnAt = -Infinity;

  constructor(context: ForwardingContext) {
    this.#context = context;
    this.#claim = this.#define('dedupe-claim', (dedupe, rows) => dedupe.claim(rows));
    this.#replace = this.#define('dedupe-replace', (dedupe, offsets) => dedupe.replace(offsets));
    this.#findJob = this.#define('job-find', (dedupe, jobId) => dedupe.findJob(Buffer.from(jobId)));
    this.#probe = this.#define('job-probe', (dedupe, jobs) => dedupe.stages(jobs));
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

  async findJob(access: RequestAccess, name: string, jobId: string): Promise<Result<MessageId | null>> {
    const image = this.#context.image();
    const topic = permittedTopic(image, access, 'read', name);
    if (topic.kind === 'error') return topic;
    if (queueMode(topic.value) !== 'queue')
      return queueError('conflict', `topic ${name} is not a queue, so it has no job ids`);
    if (image.featureLevel < FeatureLevel.V4) return NEEDS_LEVEL_4;
    const topicId = topic.value.id;
    const found =
      notWithin('the byte length of a job id', Buffer.byteLength(jobId), 1, HEADER_LIMITS.keyBytes) ??
      (await this.#findJob({ topicId, partition: 0 }, jobId));
    if (found.kind === 'error') return found;
    return found.value.job === null ? ok(null) : this.#onceDecided(topicId, found.value.job);
  }

  /** A job cannot be cancelled before its verdict. */
  async #onceDecided(topicId: string, job: JobPlace): Promise<Result<MessageId | null>> {
    const { partition, offset } = job;
    if (partition >= (this.#context.image().topicsById.get(topicId)?.partitions.length ?? 0))
      return queueError('unavailable', `this node does not know partition ${partition} yet`);
    const stages = await this.#probe({ topicId, partition }, [job]);
    if (stages.kind === 'error') return stages;
    if (stages.value[0] === 'undecided') {
      const verdict = await this.#duplicates({ topicId, partition }, { partition, offset, count: 1 }, VERDICT_WAIT_MS);
      if (verdict.kind === 'error') return verdict;
    }
    return ok(stages.value[0] === 'lost' ? null : { partition, offset });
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
      probe: async (partition, jobs) => {
        const result = await this.#probe({ topicId, partition }, jobs);
        return result.kind === 'ok' ? result.value : null;
      },
      onEvicted: () => {
        if (clock.now() < this.#warnAt) return;
        this.#warnAt = clock.now() + WARN_EVERY_MS;
        log.log('warn', 'too many deduplication ids; the oldest are forgotten early', { topic: name, limit: IDS_MAX });
      },
    };
  }
}
