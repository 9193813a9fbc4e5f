/** The calls that the history service makes to the leader of one partition. Each may be repeated. */
import type { Partition } from '../../../partition/index.ts';
import { hasFields, isCount } from '../../../replication/rpc/index.ts';
import { QUEUE_GROUP } from '../../engine/index.ts';
import type {
  FinishedMessage,
  HistoryFilter,
  HistoryPosition,
  PartitionHistory,
  ReplayRange,
} from '../../engine/index.ts';
import {
  blameDamage,
  damageAdvice,
  errorOfRefusal,
  LEADERSHIP_LOST,
  ok,
  OK,
  queueError,
  storedMessage,
} from '../../service/index.ts';
import type { LeaderCall as Call, Result, StoredMessage } from '../../service/index.ts';
import { isRunId } from '../bulk-run.ts';
import type { OperationContext } from '../operation.ts';
import { replayCopier } from './replay-copy.ts';

export interface HistoryMessage
  extends StoredMessage, Pick<FinishedMessage, 'cause' | 'attempts' | 'finishedAt' | 'runMs' | 'forwardCause'> {}

interface InGroup {
  readonly group: string;
}

interface ListRequest extends InGroup, HistoryFilter {
  readonly before: HistoryPosition;
  readonly max: number;
  readonly bytesMax: number;
}

export interface HistoryCalls {
  /** What a replay that starts now covers. `newest` is 0 if the history is empty. */
  readonly bounds: Call<InGroup, { readonly end: number; readonly newest: number }>;
  readonly list: Call<
    ListRequest,
    { readonly messages: readonly HistoryMessage[]; readonly rest: HistoryPosition | null }
  >;
  readonly replay: Call<
    InGroup & ReplayRange & { readonly again: boolean },
    { readonly replayed: number; readonly skipped: number; readonly next: number | null }
  >;
  /** A long erasure responds early. Repeat the call then. */
  readonly erase: Call<InGroup & { readonly run: string }, 'running' | null>;
  /** Resolves once no hole stops the index of a queue that is about to be purged and erased. */
  readonly unblock: Call<null, null>;
}

const STILL_STORED = 'the history is erased, but its records are still in the log';
const RECORDS_HELD = queueError(
  'conflict',
  `${STILL_STORED}: an open transaction, forwarding or a slow replica holds them; try again`,
);

const IN_GROUP = { group: (value: unknown) => typeof value === 'string' };
const FILTER = { ...IN_GROUP, from: isCount, to: isCount, causes: Array.isArray, max: isCount };
const REQUESTS = {
  'history-bounds': hasFields(IN_GROUP),
  'history-list': hasFields({ ...FILTER, before: hasFields({ time: isCount, offset: isCount }), bytesMax: isCount }),
  'history-replay': hasFields({
    ...FILTER,
    start: isCount,
    end: isCount,
    run: isCount,
    offsets: (offsets) => offsets === null || (Array.isArray(offsets) && offsets.every(isCount)),
  }),
  'history-erase': hasFields({ ...IN_GROUP, run: isRunId }),
};

export function defineHistoryCalls({ queues, engine, holes, clock }: OperationContext): HistoryCalls {
  /** `serve` resolves to null if the subscription is no longer served. */
  const define = <Request extends InGroup, Response>(
    method: keyof typeof REQUESTS,
    serve: (history: PartitionHistory, request: Request, partition: Partition) => Promise<Result<Response> | null>,
  ): Call<Request, Response> =>
    queues.leaders.define(
      method,
      async (partition, request: Request) => {
        const leader = await engine.whenLeader(partition);
        const unserved = (): Result<Response> => blameDamage(engine, partition, LEADERSHIP_LOST, 'conflict');
        if (leader === null) return unserved();
        if (request.group !== QUEUE_GROUP && !leader.groups().includes(request.group))
          return queueError('not-found', `group ${request.group} has no subscription to topic ${partition.id.topic}`);
        return (await serve(leader.history, request, partition)) ?? unserved();
      },
      REQUESTS[method],
    );
  return {
    bounds: define('history-bounds', async (history, { group }, partition) => {
      // A deposed leader would miss what its successor has finished.
      const isLeader = (await engine.leader(partition)?.confirmLeadership()) === true;
      const newest = isLeader ? history.newestTime(group) : null;
      return newest === null ? null : ok({ end: partition.logEnd, newest });
    }),
    list: define('history-list', async (history, request: ListRequest, { id }) => {
      const page = await history.list(request.group, request, request.before, request.max, request.bytesMax);
      if (page === null) return null;
      const messages = page.messages.map(({ record, cause, attempts, finishedAt, runMs, forwardCause }) => ({
        ...storedMessage(id.index, record),
        cause,
        attempts,
        finishedAt,
        runMs,
        forwardCause,
      }));
      return ok({ messages, rest: page.rest });
    }),
    replay: define('history-replay', async (history, request: Parameters<HistoryCalls['replay']>[1]) => {
      const outcome = await history.replay(
        request.group,
        request,
        replayCopier(request.group, request.again, clock.wallNow()),
      );
      if (outcome === null) return null;
      return outcome.kind === 'replayed' ? ok(outcome) : errorOfRefusal(outcome);
    }),
    unblock: queues.leaders.define('history-unblock', async (partition) => {
      if (partition.settings.queue !== 'queue') return OK;
      if ((await engine.whenLeader(partition))?.subscription(QUEUE_GROUP) != null) return OK;
      const isPassing = engine.lastingDamage(partition).isLost && (await holes.beforeErasure(partition));
      return blameDamage(engine, partition, LEADERSHIP_LOST, isPassing ? 'unavailable' : 'conflict');
    }),
    erase: define('history-erase', async (history, { group, run }: Parameters<HistoryCalls['erase']>[1], partition) => {
      const outcome = await history.eraseStep(group, run);
      const advice = outcome === 'held' ? damageAdvice(engine, partition) : null;
      if (advice !== null) return queueError('conflict', `${STILL_STORED}: ${advice}`);
      return outcome && (outcome === 'held' ? RECORDS_HELD : ok(outcome === 'running' ? outcome : null));
    }),
  };
}
