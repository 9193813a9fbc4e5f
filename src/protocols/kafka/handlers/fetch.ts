/**
 * Fetch: reads each partition below its high watermark (read_committed: its last stable offset), waits until there is
 * enough or time is over, answers.
 *
 * ```
 *  session ─▶ targets ─▶ read in order, within max bytes ─▶ enough? ─▶ answer
 *                              ▲                            └─ no ─▶ park: watch all partitions, timer ─┐
 *                              └──────────────── something moved, or time is over ◀───────────────────┘
 * ```
 *
 * KIP-74: each read is bounded by the partition's and the request's limit, but the first partition that has anything
 * gives its first batch whatever its size.
 *
 * A round never waits for the store. A partition whose records are being downloaded gives none, and is news when they arrive.
 */
import { Scheduler } from '../../../../storage/index.ts';
import { byteCount, millis } from '../../../../raft/index.ts';
import type {
  DivergedRead,
  Partition,
  PartitionRead,
  PartitionRefusal,
  StoreReader,
  TierUnavailable,
} from '../../../partition/index.ts';
import { apiHandler, respond } from '../server/index.ts';
import type { ApiHandler, HandlerResult, RequestContext } from '../server/index.ts';
import { API_TABLE, errorCode } from '../../../kafka-wire/index.ts';
import type { FetchRequest, FetchResponse } from '../../../kafka-wire/index.ts';
import { isHalfTopic } from '../../../cluster/metadata/index.ts';
import { findPartition, findTopic } from './broker-view.ts';
import type { BrokerView, FoundPartition } from './broker-view.ts';
import { currentLeader, leaderEndpoints } from './current-leader.ts';
import type { CurrentLeader } from './current-leader.ts';
import { IdleRead } from './fetch-target.ts';
import type { FetchedPartition, FetchOutcome, FetchTarget, SeenPartition } from './fetch-target.ts';
import type { FetchSessions, OpenSession } from './fetch-session.ts';
import { isolationOf } from './isolation.ts';
import { preferredReplica } from './preferred-replica.ts';
import type { ReplicaSelector } from './preferred-replica.ts';
import { refusalCode } from './refusal-code.ts';
import type { RequestAccess } from '../../../security/index.ts';

type Result = HandlerResult<FetchResponse>;

export interface FetchLimits {
  /** Kafka: fetch.max.bytes of the broker. */
  readonly fetchBytesMax: number;
  /** What an answer should keep to because of the answers that wait in this node's memory. */
  readonly bytesLeft: () => number;
  /** Default: `leader`. */
  readonly selector?: ReplicaSelector;
}

/**
 * Clients of this version and later know that followers serve, too (KIP-392). None comes to one that has not named its rack, so
 * who has not, and speaks to a leader that is none any more, is told so.
 */
const ANY_REPLICA_SINCE = 11;

type Read = PartitionRead | DivergedRead | PartitionRefusal;

/** A partition of which this node hosts a replica. */
interface HostedPartition extends FoundPartition {
  readonly hosted: Partition;
}

interface Fetching {
  readonly access: RequestAccess | undefined;
  readonly listener: string | undefined;
  readonly takesRegion: boolean;
  readonly broker: BrokerView;
  readonly request: FetchRequest;
  readonly version: number;
  readonly targets: readonly FetchTarget[];
  readonly bytesMax: number;
  readonly limits: FetchLimits;
  /** Rack of a consumer that may be sent to another replica; null: it is served here. */
  readonly rack: string | null;
  /** Records of all answers, to whomever, that are being gathered: no socket's queue counts them yet. */
  readonly gathered: { bytes: number };
  readonly reader: StoreReader;
}

/** Partitions that a fetch reads before it asks the work budget. */
const UNBUDGETED_TARGETS = 256;

/** A round that reads from disk reserves this much response memory. What it has read counts as `gathered`. */
const DISK_READ_BYTES = 1 << 20;
/** A fetch that has nothing but downloads waits at least this long, as in Kafka. */
const DOWNLOAD_WAIT_MS = 500;
/** A fetch without a session that waits no longer is taken for a tool that looks at a few records. */
const SAMPLING_WAIT_MS = 100;
/** The round must be repeated when it is its turn to read from disk. */
const NEEDS_TURN = { kind: 'needs-turn' } as const;

/** Nothing to answer with yet. What was read is not kept: a client may wait for hours. */
interface TooLittle {
  readonly kind: 'too-little';
  readonly seen: readonly SeenPartition[];
  readonly deadline: number;
}

function failedResponse(target: FetchTarget, code: number, leader: CurrentLeader | null): FetchOutcome {
  const leaderField = leader === null ? {} : { currentLeader: leader };
  const response = {
    partitionIndex: target.index,
    errorCode: code,
    highWatermark: -1,
    abortedTransactions: null,
    records: [],
    ...leaderField,
  };
  return { target, response, bytes: 0, urgent: true, seen: null };
}

/** Replication does not use Fetch, so a replica id never grants more than a consumer gets. */
function isDenied({ broker, request }: Fetching, access: RequestAccess, target: FetchTarget): boolean {
  if (Math.max(request.replicaId, request.replicaState.replicaId) >= 0 && access.denies('cluster-action', 'cluster'))
    return true;
  const name = target.name ?? broker.image().topicsById.get(target.topicId ?? '')?.name;
  return name !== undefined && access.toLogOf(broker.image().topicsByName.get(name)).denies('read', 'topic', name);
}

function lookUp(fetching: Fetching, target: FetchTarget): HostedPartition | FetchOutcome {
  const byId = target.topicId !== null;
  const topic = findTopic(fetching.broker, target.name ?? '', target.topicId ?? '', byId);
  const found = findPartition(fetching.broker, topic, target.index);
  if (found === null) {
    const unknown = byId && topic === null ? 'UNKNOWN_TOPIC_ID' : 'UNKNOWN_TOPIC_OR_PARTITION';
    return failedResponse(target, errorCode(unknown), null);
  }
  if (isHalfTopic(found.topic)) return failedResponse(target, errorCode('TOPIC_AUTHORIZATION_FAILED'), null);
  const { hosted } = found;
  if (hosted === null) return failedResponse(target, errorCode('NOT_LEADER_OR_FOLLOWER'), currentLeader(found.record));
  return { ...found, hosted };
}

/** Kafka knows KAFKA_STORAGE_ERROR in Fetch from v6 on; older clients are told to look for another leader. */
function storageErrorCode({ version }: Fetching): number {
  return errorCode(version <= 5 ? 'NOT_LEADER_OR_FOLLOWER' : 'KAFKA_STORAGE_ERROR');
}

function withoutRecords(target: FetchTarget, partition: Partition): FetchedPartition {
  return {
    partitionIndex: target.index,
    errorCode: 0,
    highWatermark: partition.highWatermark,
    lastStableOffset: partition.lastStableOffset() ?? -1,
    logStartOffset: partition.firstOffset,
    abortedTransactions: null,
    records: [],
  };
}

function awaitedOutcome(target: FetchTarget, seen: SeenPartition, awaited: TierUnavailable): FetchOutcome {
  return { target, response: withoutRecords(target, seen.partition), bytes: 0, urgent: false, seen, awaited };
}

/**
 * Reports a failed store only to a fetch that can read nothing else. Most clients back off after an error in any partition,
 * which would delay their local reads.
 */
function withStoreErrors(fetching: Fetching, outcomes: readonly FetchOutcome[]): readonly FetchOutcome[] {
  if (outcomes.some(({ awaited }) => awaited === undefined || awaited.download === 'running')) return outcomes;
  return outcomes.map(({ target }) => failedResponse(target, storageErrorCode(fetching), null));
}

function outcomeOf(
  fetching: Fetching,
  target: FetchTarget,
  found: FoundPartition,
  read: Read,
  seen: SeenPartition,
): FetchOutcome {
  if (read.kind !== 'read' && read.kind !== 'diverged') {
    if (read.kind === 'tier-unavailable') return awaitedOutcome(target, seen, read);
    const code = read.kind === 'storage' ? storageErrorCode(fetching) : refusalCode(read);
    const leads = read.kind === 'not-leader' || read.kind === 'stale-term';
    return failedResponse(target, code, leads ? currentLeader(found.record) : null);
  }
  const { highWatermark, lastStableOffset, logStart } = read;
  const run = read.kind === 'read' ? read.run : null;
  const region = read.kind === 'read' ? read.region : null;
  const response = {
    partitionIndex: target.index,
    errorCode: 0,
    highWatermark,
    lastStableOffset: lastStableOffset ?? -1,
    logStartOffset: logStart,
    abortedTransactions: read.kind === 'read' ? read.aborted : null,
    records: region === null ? (run?.buffers ?? []) : [region],
  };
  if (read.kind === 'diverged') {
    const divergingEpoch = { epoch: read.term, endOffset: read.end };
    return { target, response: { ...response, divergingEpoch }, bytes: 0, urgent: true, seen };
  }
  return { target, response, bytes: region?.length ?? run?.bytes ?? 0, urgent: false, seen, run };
}

/**
 * One round: reads all targets in order, but for those of which it is known that nothing is there. What lies in memory is
 * read at once, work budget permitting. Answers when there is enough, or the wait that `began` is over.
 */
async function readAll(
  fetching: Fetching,
  session: OpenSession | null,
  began: number,
  mayUseDisk: boolean,
): Promise<Result | TooLittle | typeof NEEDS_TURN> {
  const { isolationLevel } = fetching.request;
  const outcomes: FetchOutcome[] = [];
  let left = fetching.bytesMax;
  let some = false;
  /** More is there than was read, for want of memory or because a read from disk has an end: no news would tell of it. */
  let isMore = false;
  let awaitsStore = false;
  const budget = Scheduler.of(fetching.broker.clock).current;
  const mustYield = (): boolean => outcomes.length >= UNBUDGETED_TARGETS && budget.exhausted();
  for (const target of fetching.targets) {
    if (fetching.access !== undefined) {
      // Yield before the check, never between it and the lookup: an unknown topic id may become known meanwhile.
      if (mustYield()) await budget.nextSlice();
      if (isDenied(fetching, fetching.access, target)) {
        target.idle = null;
        outcomes.push(failedResponse(target, errorCode('TOPIC_AUTHORIZATION_FAILED'), null));
        continue;
      }
    }
    if (target.idle?.stands(isolationLevel) === true) {
      outcomes.push(target.idle.outcome);
      continue;
    }
    if (fetching.access === undefined && mustYield()) await budget.nextSlice();
    target.idle = null;
    const found = lookUp(fetching, target);
    if ('response' in found) {
      outcomes.push(found);
      continue;
    }
    const { hosted } = found;
    const elsewhere = fetching.rack === null ? null : redirected(fetching, target, found, fetching.rack);
    if (elsewhere !== null) {
      outcomes.push(elsewhere);
      continue;
    }
    if (!mayUseDisk && target.fetchOffset < hosted.replica.log.tailStart) {
      fetching.gathered.bytes -= fetching.bytesMax - left;
      return NEEDS_TURN;
    }
    const wanted = Math.min(left, target.bytesMax);
    const room = fetching.limits.bytesLeft() - fetching.gathered.bytes;
    const bytesMax = byteCount(Math.max(0, Math.min(wanted, room)));
    const seen = { partition: hosted, moves: hosted.moves };
    const started = readOne(fetching, hosted, target, bytesMax, !some);
    const read = started instanceof Promise ? await started : started;
    const outcome = outcomeOf(fetching, target, found, read, seen);
    some ||= outcome.bytes > 0;
    left -= outcome.bytes;
    fetching.gathered.bytes += outcome.bytes;
    outcomes.push(outcome);
    awaitsStore ||= read.kind === 'tier-unavailable';
    if (read.kind !== 'read') continue;
    isMore ||= (read.run?.positions.at(-1)?.end ?? target.fetchOffset + (read.region?.records ?? 0)) < read.end;
    if (read.run === null && target.fetchOffset >= read.end) target.idle = new IdleRead(seen, outcome, isolationLevel);
  }
  const bytes = fetching.bytesMax - left;
  const { minBytes, maxWaitMs } = fetching.request;
  const enough = awaitsStore ? some : bytes >= Math.min(minBytes, fetching.bytesMax) || (some && isMore);
  const deadline = began + Math.max(awaitsStore ? DOWNLOAD_WAIT_MS : 0, maxWaitMs);
  fetching.gathered.bytes -= bytes;
  const isOver = outcomes.length === 0 || fetching.broker.clock.now() >= deadline;
  if (enough || isOver || outcomes.some(({ urgent }) => urgent))
    return answer(fetching, session, awaitsStore ? withStoreErrors(fetching, outcomes) : outcomes);
  return { kind: 'too-little', seen: outcomes.flatMap(({ seen }) => seen ?? []), deadline };
}

/** The answer that sends a consumer to a replica in its rack; null: this node serves it, or refuses. */
function redirected(
  fetching: Fetching,
  target: FetchTarget,
  found: HostedPartition,
  rack: string,
): FetchOutcome | null {
  const { hosted } = found;
  if (hosted.leading === null || hosted.refuseRead(target.term) !== null) return null;
  if (target.fetchOffset < Math.max(hosted.localStart, hosted.firstOffset) || target.fetchOffset > hosted.highWatermark)
    return null;
  const preferredReadReplica = preferredReplica(fetching.broker, found, rack);
  if (preferredReadReplica === null) return null;
  // A follower may have trimmed further, under an earlier leader. It would send the consumer back.
  const follower = hosted.replica.status().peers.find(({ peer }) => peer === preferredReadReplica);
  if (target.fetchOffset < (follower?.logStart ?? 0)) return null;
  const response = { ...withoutRecords(target, hosted), preferredReadReplica };
  return { target, response, bytes: 0, urgent: true, seen: null };
}

function readOne(
  { version, request, takesRegion, reader }: Fetching,
  partition: Partition,
  target: FetchTarget,
  bytesMax: ReturnType<typeof byteCount>,
  atLeastOne: boolean,
): Read | Promise<Read> {
  const { term, lastFetchedTerm } = target;
  const isolation = isolationOf(request.isolationLevel);
  const view = {
    term,
    lastFetchedTerm,
    isolation,
    anyReplica: version >= ANY_REPLICA_SINCE && request.rackId !== '',
    takesRegion,
    reader,
  };
  partition.queueHooks?.onDirectUse();
  return partition.read(target.fetchOffset, bytesMax, atLeastOne, view);
}

/**
 * Waits until something has moved in one of the partitions since it was read, the time is over, or the client has gone.
 * Several moves in one turn are one piece of news.
 */
function waitForNews(
  { broker: { clock } }: Fetching,
  seen: readonly SeenPartition[],
  waitMs: number,
  context: RequestContext,
): Promise<'news' | 'time' | 'gone'> {
  const watched = new Set<Partition>();
  for (const { partition, moves } of seen) {
    // It moved while it, or another, was read from disk.
    if (partition.moves !== moves) return Promise.resolve('news');
    watched.add(partition);
  }
  return new Promise((resolve) => {
    const unwatch = (): void => {
      for (const partition of watched) partition.unwatch(onNews);
    };
    const finish = (reason: 'news' | 'time' | 'gone'): void => {
      timer.cancel();
      takeBack?.();
      unwatch();
      resolve(reason);
    };
    const onNews = (): void => {
      unwatch();
      clock.defer(() => finish('news'));
    };
    const timer = clock.setTimer(millis(waitMs), () => finish('time'));
    let takeBack: (() => void) | null = null;
    for (const partition of watched) partition.watch(onNews);
    takeBack = context.onGone(() => finish('gone'));
  });
}

function answer(fetching: Fetching, session: OpenSession | null, outcomes: readonly FetchOutcome[]): Result {
  const told = outcomes.filter(({ target, response, bytes, urgent }) => {
    if (session === null) return true;
    if (target.idle?.told === true && !session.full) return false;
    if (target.idle !== null) target.idle.told = true;
    const state =
      response.errorCode === 0
        ? { highWatermark: response.highWatermark, logStart: response.logStartOffset ?? -1 }
        : null;
    return session.tells(target, state, bytes > 0 ? 'records' : urgent ? 'urgent' : 'nothing');
  });
  const responses: { topic: string; topicId: string; partitions: FetchedPartition[] }[] = [];
  for (const { target, response, seen, bytes } of told) {
    if (seen !== null) seen.partition.traffic.fetchedBytes += bytes;
    const last = responses.at(-1);
    const same =
      last !== undefined && (target.topicId === null ? last.topic === target.name : last.topicId === target.topicId);
    if (same) last.partitions.push(response);
    else responses.push({ topic: target.name ?? '', topicId: target.topicId ?? ZERO_ID, partitions: [response] });
  }
  const leaders = told.flatMap(({ response }) =>
    response.currentLeader === undefined ? [] : [response.currentLeader as CurrentLeader],
  );
  const body = {
    errorCode: 0,
    sessionId: session?.id ?? 0,
    responses,
    nodeEndpoints: leaderEndpoints(fetching.broker.image(), leaders, fetching.listener),
  };
  return { kind: 'response', body, onWritten: () => told.forEach(({ run }) => run?.release()) };
}

/** The zero UUID: the topic is named, not identified. */
const ZERO_ID = 'AAAAAAAAAAAAAAAAAAAAAA';

async function fetchUntilEnough(
  fetching: Fetching,
  session: OpenSession | null,
  context: RequestContext,
): Promise<Result> {
  const { clock } = fetching.broker;
  const { inTurn } = context;
  const began = clock.now();
  for (;;) {
    const first = await readAll(fetching, session, began, inTurn === undefined);
    const result =
      first.kind === 'needs-turn' && inTurn !== undefined
        ? await inTurn(Math.min(fetching.bytesMax, DISK_READ_BYTES), () => readAll(fetching, session, began, true))
        : first;
    if (result.kind === 'error' || result.kind === 'needs-turn') return { kind: 'none' };
    if (result.kind !== 'too-little') return result;
    const woken = await waitForNews(fetching, result.seen, Math.max(0, result.deadline - clock.now()), context);
    if (woken === 'gone') return { kind: 'none' };
  }
}

export function fetchHandler(broker: BrokerView, sessions: FetchSessions, limits: FetchLimits): ApiHandler {
  const gathered = { bytes: 0 };
  return apiHandler(API_TABLE.fetch, (request: FetchRequest, context: RequestContext): Result | Promise<Result> => {
    const start = sessions.begin(
      request,
      context.version >= 13,
      broker.clock.now(),
      context.access && context.caller.principal,
    );
    switch (start.kind) {
      case 'unknown-session':
        return respond({ errorCode: errorCode('FETCH_SESSION_ID_NOT_FOUND'), responses: [] });
      case 'wrong-epoch':
        return respond({ errorCode: errorCode('INVALID_FETCH_SESSION_EPOCH'), responses: [] });
      case 'ids-and-names-mixed':
        return respond({ errorCode: errorCode('FETCH_SESSION_TOPIC_ID_ERROR'), responses: [] });
      case 'targets': {
        const bytesMax = Math.max(0, Math.min(request.maxBytes, limits.fetchBytesMax));
        const { version, work } = context;
        if (work !== undefined) work.reads = start.targets;
        const mayGo = limits.selector === 'rack-aware' && version >= ANY_REPLICA_SINCE && request.rackId !== '';
        const rack = mayGo ? request.rackId : null;
        const fetching = {
          access: context.access,
          listener: context.listener?.name,
          takesRegion: context.takesRegion === true,
          broker,
          request,
          version,
          targets: start.targets,
          bytesMax,
          limits,
          rack,
          gathered,
          reader: {
            name: context.remote,
            isSampling: start.session === null && request.maxWaitMs <= SAMPLING_WAIT_MS,
            neverWaits: true,
          },
        };
        return fetchUntilEnough(fetching, start.session, context);
      }
    }
  });
}
