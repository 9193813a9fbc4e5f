/**
 * ShareFetch: applies the acknowledgements, acquires records from the session's partitions, and waits if there are none.
 *
 * The response is sent as soon as there is a record or an error, and the acknowledgements are committed.
 */
import { millis } from '../../../../raft/index.ts';
import { API_TABLE } from '../../../kafka-wire/index.ts';
import type { ShareFetchRequest, ShareFetchResponse } from '../../../kafka-wire/index.ts';
import type { Acquisition, ShareConsumer, ShareError } from '../../../queue/share/index.ts';
import { apiHandler, respond } from '../server/index.ts';
import type { ApiHandler } from '../server/index.ts';
import type { BrokerView } from './broker-view.ts';
import type { FetchLimits } from './fetch.ts';
import { refused } from './share-acknowledge.ts';
import {
  acknowledgeAll,
  admitShareRequest,
  byTopic,
  errorFields,
  invalidRequest,
  ledPartition,
  lockTimeout,
} from './share-request.ts';
import type { Acknowledged, ShareCall } from './share-request.ts';
import { CLOSE_EPOCH, OPEN_EPOCH, partitionKey, SESSION_PARTITIONS_MAX } from './share-session.ts';
import type { SharePartitionId, ShareSession, ShareSessions } from './share-session.ts';

const [BATCH_OPTIMIZED, RECORD_LIMIT] = [0, 1];
/** How long one round over the partitions waits for acquisitions to commit. */
const COMMIT_WAIT_MS = 1000;

interface Fetched extends SharePartitionId {
  readonly result: Acquisition | ShareError;
}

export function shareFetchHandler(broker: BrokerView, sessions: ShareSessions, limits: FetchLimits): ApiHandler {
  return apiHandler(API_TABLE.shareFetch, async (request, context) => {
    const admitted = admitShareRequest(request, context);
    if ('error' in admitted) return respond(refused(admitted));
    const isGone = context.isGone?.() === true;
    // It has no acknowledgements, and the member may have opened its session on a new connection.
    if (isGone && request.shareSessionEpoch === OPEN_EPOCH) return { kind: 'none' };
    const session = invalidFetch(request) ?? sessions.begin(admitted, context);
    if ('error' in session) return respond(refused(session));
    const call = { broker, context, session };
    const committed = acknowledgeAll(call, request);
    if (request.shareSessionEpoch === CLOSE_EPOCH) sessions.close(admitted);
    else if (!updatePartitions(session, request)) {
      sessions.close(admitted);
      return respond(refused(invalidRequest(`A session has at most ${SESSION_PARTITIONS_MAX} partitions.`)));
    }
    if (context.work !== undefined && request.topics.length > 0) context.work.reads = [...session.partitions.values()];
    const fetched = request.maxRecords > 0 && !isGone ? await fetchUntilSome(call, request, limits) : [];
    return respond(responseOf(call, fetched, await committed));
  });
}

function invalidFetch(request: ShareFetchRequest): ShareError | null {
  const { shareSessionEpoch, shareAcquireMode, maxRecords, maxBytes, minBytes, maxWaitMs } = request;
  const acknowledges = request.topics.some(({ partitions }) =>
    partitions.some((each) => each.acknowledgementBatches.length > 0),
  );
  if (shareSessionEpoch === OPEN_EPOCH && acknowledges)
    return invalidRequest('The first request of a session cannot acknowledge records.');
  if (shareAcquireMode !== BATCH_OPTIMIZED && shareAcquireMode !== RECORD_LIMIT)
    return invalidRequest(`ShareAcquireMode must be 0 or 1, not ${shareAcquireMode}.`);
  if (request.isRenewAck && [maxRecords, maxBytes, minBytes, maxWaitMs].some((value) => value !== 0))
    return invalidRequest('With IsRenewAck, MaxRecords, MaxBytes, MinBytes and MaxWaitMs must be 0.');
  return maxRecords < 0 ? invalidRequest(`MaxRecords must not be negative, but is ${maxRecords}.`) : null;
}

/** False if the session has too many partitions now. */
function updatePartitions(session: ShareSession, { topics, forgottenTopicsData }: ShareFetchRequest): boolean {
  if (session.closed) return true;
  for (const { topicId, partitions } of topics) {
    for (const { partitionIndex: index } of partitions)
      session.partitions.set(partitionKey({ topicId, index }), { topicId, index });
  }
  for (const { topicId, partitions } of forgottenTopicsData) {
    for (const index of partitions) session.partitions.delete(partitionKey({ topicId, index }));
  }
  session.prune();
  return session.partitions.size <= SESSION_PARTITIONS_MAX;
}

async function fetchUntilSome(
  call: ShareCall,
  request: ShareFetchRequest,
  limits: FetchLimits,
): Promise<readonly Fetched[]> {
  const { session, broker, context } = call;
  const { clock } = broker;
  const wait = { changed: false, over: request.maxWaitMs <= 0, wake: (): void => undefined };
  const onChange = (): void => {
    wait.changed = true;
    wait.wake();
  };
  const onOver = (): void => {
    wait.over = true;
    onChange();
  };
  const timer = clock.setTimer(millis(Math.max(0, request.maxWaitMs)), onOver);
  const watched = new Map<ShareConsumer, () => void>();
  const undos = [() => timer.cancel(), session.watch(onChange), context.onGone(onOver)];
  const watch = (consumer: ShareConsumer): void => {
    if (!watched.has(consumer)) watched.set(consumer, consumer.watch(onChange));
  };
  let fetched: readonly Fetched[];
  do {
    wait.changed = false;
    fetched = await acquireRound(call, request, limits, watch);
    if (fetched.length > 0 || session.partitions.size === 0 || wait.over) break;
    await new Promise<void>((resolve) => {
      wait.wake = () => clock.defer(resolve);
      if (wait.changed) wait.wake();
    });
  } while (!wait.over);
  for (const undo of [...undos, ...watched.values()]) undo();
  return fetched;
}

/** Visits the partitions in turn until a limit is reached. Returns those with records or errors. */
async function acquireRound(
  call: ShareCall,
  request: ShareFetchRequest,
  limits: FetchLimits,
  watch: (consumer: ShareConsumer) => void,
): Promise<readonly Fetched[]> {
  const { session } = call;
  const wholeBatches = request.shareAcquireMode === BATCH_OPTIMIZED;
  const deadline = call.broker.clock.now() + COMMIT_WAIT_MS;
  let recordsMax = request.maxRecords;
  let bytesMax = Math.max(1, Math.min(request.maxBytes, limits.fetchBytesMax, limits.bytesLeft()));
  const fetched: Fetched[] = [];
  for (const [key, id] of [...session.partitions]) {
    if (recordsMax <= 0 || bytesMax <= 0 || session.closed) break;
    const partition = ledPartition(call, id);
    if ('error' in partition) {
      fetched.push({ ...id, result: partition });
      continue;
    }
    const consumer = session.attached(key, partition);
    if (consumer === null) continue;
    if (!('error' in consumer)) watch(consumer);
    const isAlone = !('error' in consumer) && consumer.isAtLastAttempt();
    // It comes first in the next fetch, because the partitions that gave records move to the end.
    if (isAlone && recordsMax < request.maxRecords) break;
    const result =
      'error' in consumer ? consumer : await consumer.acquire({ recordsMax, bytesMax, wholeBatches, deadline });
    if ('error' in result || result.ranges.length > 0) fetched.push({ ...id, result });
    if ('error' in result || result.ranges.length === 0) continue;
    const bytes = result.batches.reduce((sum, batch) => sum + batch.length, 0);
    recordsMax -= result.ranges.reduce((sum, range) => sum + range.lastOffset - range.firstOffset + 1, 0);
    bytesMax -= bytes;
    partition.traffic.fetchedBytes += bytes;
    if (session.partitions.delete(key)) session.partitions.set(key, id);
    if (isAlone) break;
  }
  return fetched;
}

function responseOf(
  call: ShareCall,
  fetched: readonly Fetched[],
  acknowledged: readonly Acknowledged[],
): ShareFetchResponse {
  const results = new Map(fetched.map(({ result, ...id }) => [partitionKey(id), result]));
  const acknowledgeErrors = new Map(acknowledged.map(({ error, ...id }) => [partitionKey(id), error]));
  const ids = new Map(
    [...fetched, ...acknowledged].map(({ topicId, index }) => [partitionKey({ topicId, index }), { topicId, index }]),
  );
  const partitions = [...ids].map(([key, id]) => {
    const result = results.get(key) ?? { batches: [], ranges: [] };
    const { errorCode: acknowledgeErrorCode, errorMessage: acknowledgeErrorMessage } = errorFields(
      acknowledgeErrors.get(key) ?? null,
    );
    const outcome =
      'error' in result
        ? { ...errorFields(result), records: [], acquiredRecords: [] }
        : { ...errorFields(null), records: result.batches, acquiredRecords: result.ranges };
    return { ...id, fields: { ...outcome, acknowledgeErrorCode, acknowledgeErrorMessage } };
  });
  return { errorCode: 0, acquisitionLockTimeoutMs: lockTimeout(call, [...ids.values()]), ...byTopic(call, partitions) };
}
