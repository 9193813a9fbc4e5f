/** The calls of deduplication between the leaders of a topic's partitions, and clients' questions about their messages. */
import { memoryRemedy, SharedLimit, STATE_KINDS } from '../../cluster/memory/index.ts';
import { integerOf, queueMode, topicConfig } from '../../cluster/metadata/index.ts';
import { DEFAULT_DEDUPE_WINDOW_MS, HEADER_LIMITS } from '../../message/index.ts';
import type { Partition } from '../../partition/index.ts';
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
import { QUEUE_GROUP } from '../engine/index.ts';
import { LEADERSHIP_LOST, mapResult, notWithin, ok, queueError } from '../service/index.ts';
import type { LeaderCall, MessageId, Result } from '../service/index.ts';
import { haveLetters, withReturning } from './admin/failed-jobs.ts';
import type { FoundJob } from './admin/failed-jobs.ts';
import type { Call, Operation, OperationContext } from './operation.ts';

/** Consecutive offsets of one partition. */
export interface SentRange {
  readonly partition: number;
  readonly offset: number;
  readonly count: number;
}

type Holder = (MessageId & { readonly hasEnded: boolean }) | null;

export interface WithFailed {
  /** Also tell whether a failed job is being retried. */
  readonly withFailed?: boolean | undefined;
}

export const WITH_FAILED = {
  withFailed: (value: unknown): boolean => value === undefined || typeof value === 'boolean',
};

const RANGE_MAX = 10_000;
const VERDICT_WAIT_MS = 5000;
const WARN_EVERY_MS = 60_000;
const HOLDS_ID: readonly string[] = ['delayed', 'ready', 'acquired', 'buried', 'waiting'];

function sharedMemory({ memory, clock, engine }: OperationContext): SharedLimit {
  const { label: noun, costs } = STATE_KINDS.deduplication;
  const holders = () =>
    engine.leaders().map(({ partition, dedupe }) => ({ topic: partition.id.topic, size: dedupe?.idCount ?? 0 }));
  const shared = new SharedLimit({
    limitBytes: memory.limit('deduplication'),
    entryBytes: costs.id,
    noun,
    clock,
    holders,
  });
  memory.report('deduplication', shared);
  return shared;
}

export class Deduplication {
  readonly #context: OperationContext;
  readonly #claim: LeaderCall<IdRows, Duplicates>;
  readonly #replace: LeaderCall<readonly number[], true>;
  readonly #duplicates: LeaderCall<SentRange, KnownDuplicates>;
  readonly #findJob: LeaderCall<string, { readonly job: JobPlace | null }>;
  readonly #isUsed: LeaderCall<string, boolean>;
  readonly #probe: LeaderCall<readonly JobPlace[], readonly JobStage[]>;
  readonly #memory: SharedLimit;
  #warnAt = -Infinity;

  constructor(context: OperationContext) {
    this.#context = context;
    this.#memory = sharedMemory(context);
    this.#claim = this.#define('dedupe-claim', (dedupe, rows) => dedupe.claim(rows));
    this.#replace = this.#define('dedupe-replace', (dedupe, offsets) => dedupe.replace(offsets));
    this.#findJob = this.#define('job-find', (dedupe, jobId) => dedupe.findJob(Buffer.from(jobId)));
    this.#isUsed = this.#define('dedupe-used', (dedupe, dedupeId) => dedupe.isUsed(Buffer.from(dedupeId)));
    this.#probe = this.#define('job-probe', (dedupe, jobs) => dedupe.stages(jobs));
    // A leader whose log is too short may have been deposed.
    this.#duplicates = this.#define('dedupe-duplicates', (dedupe, { offset, count }, { logEnd }) =>
      offset + count > logEnd ? Promise.resolve(null) : dedupe.duplicates(offset, offset + count),
    );
    context.engine.onLeader((leader) => leader.linkDedupe(this.#linkOf(leader.partition)));
  }

  duplicates(topicId: string, range: SentRange): Promise<Result<KnownDuplicates>> {
    return this.#duplicates({ topicId, partition: range.partition }, range, VERDICT_WAIT_MS);
  }

  isUsed(topicId: string, dedupeId: string): Promise<Result<boolean>> {
    return this.#isUsed({ topicId, partition: 0 }, dedupeId);
  }

  async findJob(topicId: string, jobId: string): Promise<Result<Holder>> {
    const found = await this.#findJob({ topicId, partition: 0 }, jobId);
    if (found.kind === 'error') return found;
    return found.value.job === null ? ok(null) : this.#onceDecided(topicId, found.value.job);
  }

  /** For each id, the last job that took it. Only the owner can tell: a dead letter may be that of an earlier job. */
  async findJobs(call: Call, jobIds: readonly string[], withFailed = false): Promise<Result<readonly FoundJob[]>> {
    const found = await Promise.all(jobIds.map((jobId) => this.findJob(call.topic.id, jobId)));
    const holders = found.map((each) => (each.kind === 'ok' ? each.value : null));
    const error = found.find((each) => each.kind === 'error');
    if (error !== undefined) return error;
    if (withFailed) return ok(await withReturning(call, holders));
    return ok(holders.map((holder) => holder && { partition: holder.partition, offset: holder.offset }));
  }

  async isHeld(topicId: string, jobId: string): Promise<Result<boolean>> {
    const holder = await this.findJob(topicId, jobId);
    if (holder.kind === 'error') return holder;
    if (holder.value === null) return ok(false);
    const { partition, offset } = holder.value;
    const query = { group: QUEUE_GROUP, offsets: [offset], waitMs: null };
    const found = await this.#context.queues.calls.jobs({ topicId, partition }, query);
    return found.kind === 'error' ? found : ok(found.value.jobs.some(({ state }) => HOLDS_ID.includes(state)));
  }

  /** A job cannot be cancelled before its verdict. */
  async #onceDecided(topicId: string, job: JobPlace): Promise<Result<Holder>> {
    const { partition, offset } = job;
    if (partition >= (this.#context.image().topicsById.get(topicId)?.partitions.length ?? 0))
      return queueError('unavailable', `this node does not know partition ${partition} yet`);
    const stages = await this.#probe({ topicId, partition }, [job]);
    if (stages.kind === 'error') return stages;
    if (stages.value[0] === 'undecided') {
      const verdict = await this.#duplicates({ topicId, partition }, { partition, offset, count: 1 }, VERDICT_WAIT_MS);
      if (verdict.kind === 'error') return verdict;
    }
    const [stage] = stages.value;
    return ok(stage === 'lost' ? null : { partition, offset, hasEnded: stage === 'finished' || stage === 'gone' });
  }

  #define<Request, Response>(
    method: string,
    serve: (dedupe: Deduplicator, request: Request, partition: Partition) => Promise<Response | null>,
  ): LeaderCall<Request, Response> {
    const { engine, queues } = this.#context;
    return queues.leaders.define(method, async (partition, request: Request) => {
      const leader = await engine.whenLeader(partition);
      const response = leader === null || leader.closed ? null : await serve(leader.startDedupe(), request, partition);
      return response === null ? LEADERSHIP_LOST : ok(response);
    });
  }

  #linkOf({ id: { topicId, topic: name } }: Partition): DedupeLink {
    const { image, clock, log } = this.#context;
    const idsMax = (): number => Math.min(IDS_MAX, this.#memory.level());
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
      haveLetters: (ids) => haveLetters(this.#context, topicId, ids),
      idsMax,
      onEvicted: () => {
        if (clock.now() < this.#warnAt) return;
        this.#warnAt = clock.now() + WARN_EVERY_MS;
        log.log('warn', 'too many deduplication ids; the oldest are forgotten early', {
          topic: name,
          limit: idsMax(),
          remedy: memoryRemedy('deduplication'),
        });
      },
    };
  }
}

/** Which of these messages were duplicates, once their verdicts are committed. */
export const duplicates: Operation<SentRange, KnownDuplicates, Deduplication> = {
  permission: { topic: 'write' },
  check({ topic }, { partition, offset, count }) {
    if (queueMode(topic) === null) return queueError('conflict', `topic ${topic.name} is not a queue`);
    if (partition >= topic.partitions.length)
      return queueError('unavailable', `this node knows no partition ${partition} of topic ${topic.name}`);
    return (
      notWithin('offset', offset, 0, Number.MAX_SAFE_INTEGER - RANGE_MAX) ?? notWithin('count', count, 1, RANGE_MAX)
    );
  },
  service: Deduplication,
  run: ({ topic }, range, service) => service.duplicates(topic.id, range),
  audit: null,
};

/** Whether a message with this id would be dropped now. A writer learns the same by sending it. */
export const isDuplicate: Operation<{ readonly dedupeId: string; readonly isJobId?: true }, boolean, Deduplication> = {
  fields: { dedupeId: (value) => typeof value === 'string', isJobId: (value) => value === undefined || value === true },
  permission: { topic: 'write' },
  check({ topic }, { dedupeId }) {
    if (queueMode(topic) === null) return queueError('conflict', `topic ${topic.name} is not a queue`);
    if (/\p{Surrogate}/u.test(dedupeId)) return queueError('invalid', 'a deduplication id must be well-formed text');
    return notWithin('the byte length of a deduplication id', Buffer.byteLength(dedupeId), 1, HEADER_LIMITS.keyBytes);
  },
  service: Deduplication,
  run: ({ topic }, { dedupeId, isJobId }, service) =>
    isJobId ? service.isHeld(topic.id, dedupeId) : service.isUsed(topic.id, dedupeId),
  audit: null,
};

/** The last job that took this id. It may be finished. */
export const findJob: Operation<{ readonly jobId: string } & WithFailed, FoundJob, Deduplication> = {
  fields: { jobId: (value) => typeof value === 'string', ...WITH_FAILED },
  permission: { topic: 'read', withoutVhostGrants: true },
  check({ topic }, { jobId }) {
    if (queueMode(topic) !== 'queue')
      return queueError('conflict', `topic ${topic.name} is not a queue, so it has no job ids`);
    // UTF-8 has one replacement for all lone surrogates, so another job would be found.
    if (/\p{Surrogate}/u.test(jobId)) return queueError('invalid', 'a job id must be well-formed text');
    return notWithin('the byte length of a job id', Buffer.byteLength(jobId), 1, HEADER_LIMITS.keyBytes);
  },
  service: Deduplication,
  run: async (call, { jobId, withFailed }, service) =>
    mapResult(await service.findJobs(call, [jobId], withFailed), ([job = null]) => job),
  audit: null,
};
