/** The calls that the service makes to a subscription on one partition, and what the leader does for each. */
import type { Partition } from '../../partition/index.ts';
import { hasFields, isCount } from '../../replication/rpc/index.ts';
import type { RequestCheck } from '../../replication/rpc/index.ts';
import type * as engine from '../engine/index.ts';
import { QUEUE_GROUP } from '../engine/index.ts';
import { blameDamage } from './damage-errors.ts';
import { readJobs } from './job-calls.ts';
import type { Jobs } from './jobs.ts';
import { readRange, RESPONSE_BYTES_MAX, storedMessage } from './leader-read.ts';
import { outOfRange } from './limits.ts';
import type { MessageState, PeekedMessage, RecordRange, StartPosition } from './messages.ts';
import type { LeaderCall as Call, LeaderCalls, ReadOptions } from './queue-service.ts';
import { ok, queueError } from './result.ts';
import type { QueueError, Result } from './result.ts';

export const LEADERSHIP_LOST = queueError('unavailable', 'the leader changed');

export interface SubscriptionRef {
  readonly group: string;
  /** Creates the subscription if it is missing. */
  readonly start?: StartPosition | undefined;
}

export type SettleRun = engine.SettleRun;

export type Selection = { readonly offset: number } | { readonly state: MessageState; readonly max: number };

type KickRequest = SubscriptionRef & { readonly offset: number };
type BulkRef = SubscriptionRef & { readonly action: engine.BulkAction };
type BulkStep = BulkRef & {
  readonly id: number;
  readonly run: string;
  readonly from: engine.BulkPosition;
  readonly only?: engine.PurgeFilter | undefined;
};

const isText: RequestCheck = (value) => typeof value === 'string';
const BULK_REF = {
  group: isText,
  action: (action: unknown) => ['purge', 'buried', 'delayed'].includes(action as string),
};
const REQUESTS: Readonly<Record<string, RequestCheck>> = {
  returning: hasFields({ group: isText }),
  'bulk-begin': hasFields(BULK_REF),
  'bulk-step': hasFields({
    ...BULK_REF,
    run: isText,
    from: hasFields({ next: isCount, end: isCount, count: isCount, max: isCount }),
  }),
};

export interface SubscriptionCalls {
  readonly read: Call<ReadOptions, RecordRange>;
  readonly groups: Call<null, readonly string[]>;
  /** For a subscription that the topic's metadata shows from `version` on. Resolves once the leader serves it. */
  readonly subscribe: Call<
    { readonly group: string; readonly start: StartPosition; readonly version: number },
    boolean
  >;
  readonly unsubscribe: Call<string, boolean>;
  readonly stats: Call<SubscriptionRef, engine.SubscriptionStats>;
  readonly returning: Call<SubscriptionRef, readonly engine.ReturningMessage[]>;
  readonly settle: Call<SubscriptionRef & { readonly runs: readonly SettleRun[] }, readonly engine.Outcome[]>;
  readonly cancel: Call<
    SubscriptionRef & { readonly offset: number; readonly states: readonly MessageState[] },
    readonly engine.Outcome[]
  >;
  readonly kick: Call<KickRequest, number>;
  /** `id` names the subscription. */
  readonly bulkBegin: Call<BulkRef, engine.BulkStart & { readonly id: number }>;
  /** `other`: the subscription has another id. */
  readonly bulkStep: Call<BulkStep, engine.BulkPosition | 'other'>;
  readonly pause: Call<SubscriptionRef & { readonly durationMs: number }, boolean>;
  readonly jobs: Call<SubscriptionRef & engine.JobQuery, Jobs>;
  readonly peek: Call<SubscriptionRef & Selection, readonly PeekedMessage[]>;
}

/** Like `leaders.define`, for a handler that needs the partition's queue state loaded. */
export function defineOnLeader<Request, Response>(
  leaders: LeaderCalls,
  queues: () => engine.QueueEngine,
  method: string,
  serve: (leader: engine.QueueLeader, request: Request) => Promise<Result<Response>>,
): Call<Request, Response> {
  return leaders.define(method, async (partition, request: Request) => {
    const leader = await queues().whenLeader(partition);
    return leader === null ? LEADERSHIP_LOST : serve(leader, request);
  });
}

/** Calls back synchronously if the subscription is loaded, so that requests take effect in the order in which they arrived. */
export function withSubscription(
  queues: engine.QueueEngine,
  partition: Partition,
  ref: SubscriptionRef,
  use: (subscription: engine.Subscription | QueueError) => void,
  onThrow?: (error: unknown) => void,
): void {
  const loaded = queues.leader(partition)?.subscription(ref.group) ?? null;
  if (loaded === null) void loadSubscription(queues, partition, ref).then(use).catch(onThrow);
  else use(loaded);
}

async function loadSubscription(
  queues: engine.QueueEngine,
  partition: Partition,
  { group, start }: SubscriptionRef,
): Promise<engine.Subscription | QueueError> {
  const leader = await queues.whenLeader(partition);
  if (leader === null) return blameDamage(queues, partition, LEADERSHIP_LOST, 'unavailable');
  const { topic } = partition.id;
  if (group === QUEUE_GROUP || leader.groups().includes(group))
    return leader.subscription(group) ?? queueError('unavailable', `the index of ${topic} is being built`);
  if (start === undefined) return queueError('not-found', `group ${group} has no subscription to topic ${topic}`);
  return withoutGroups(partition) ?? subscribed(partition, await queues.registry.subscribe(leader, group, start));
}

function withoutGroups({ settings, id }: Partition): QueueError | null {
  return settings.queue === 'subscriptions'
    ? null
    : queueError('conflict', `topic ${id.topic} was not created with queue.mode=subscriptions`);
}

function subscribed(
  { id }: Partition,
  found: engine.Subscription | 'too-many' | null,
): engine.Subscription | QueueError {
  if (found === 'too-many') return queueError('full', `topic ${id.topic} has reached its limit of subscriptions`);
  return found ?? queueError('unavailable', 'the leader changed, or the controller did not respond');
}

async function settle(
  subscription: engine.Subscription,
  runs: readonly SettleRun[],
): Promise<readonly engine.Outcome[] | null> {
  const outcomes = await Promise.all(runs.map(({ receipts, settlement }) => subscription.settle(receipts, settlement)));
  if (outcomes.length === 1) return outcomes[0] ?? null;
  return outcomes.includes(null) ? null : outcomes.flatMap((run) => run ?? []);
}

async function kick(subscription: engine.Subscription, { offset }: KickRequest): Promise<number | null> {
  const outcomes = await subscription.kickOffsets([offset]);
  return outcomes && outcomes.filter((outcome) => outcome === 'ok').length;
}

function peek(subscription: engine.Subscription, which: Selection): Promise<PeekedMessage[] | null> {
  const offsets =
    'state' in which ? subscription.next(which.state, which.max).map(({ offset }) => offset) : [which.offset];
  return peekOffsets(subscription, offsets);
}

/** Those that are unfinished and fit into one response. Null if leadership was lost. */
export async function peekOffsets(
  subscription: engine.Subscription,
  offsets: readonly number[],
): Promise<PeekedMessage[] | null> {
  const peeked = await subscription.peek(offsets, RESPONSE_BYTES_MAX);
  const partition = subscription.partition.id.index;
  return (
    peeked?.map(({ record, batch: _batch, lock, ...info }) => ({
      ...info,
      ...storedMessage(partition, record),
      lockLeftMs: lock?.remainingMs ?? null,
    })) ?? null
  );
}

function defineRegistryCalls(
  leaders: LeaderCalls,
  queues: () => engine.QueueEngine,
): Pick<SubscriptionCalls, 'groups' | 'subscribe' | 'unsubscribe'> {
  return {
    groups: defineOnLeader(leaders, queues, 'groups', (leader) => Promise.resolve(ok(leader.groups()))),
    subscribe: leaders.define('subscribe', async (partition, { group, start, version }) => {
      const leader = withoutGroups(partition) ?? (await queues().whenLeader(partition)) ?? LEADERSHIP_LOST;
      if ('kind' in leader) return leader;
      const found = await queues().registry.follow(leader, group, start, version);
      if (found === 'removed') return queueError('not-found', `the subscription of group ${group} has been deleted`);
      const subscription = subscribed(partition, found);
      return 'kind' in subscription ? subscription : ok(true);
    }),
    unsubscribe: leaders.define('unsubscribe', async (partition, group: string) => {
      const leader = withoutGroups(partition) ?? (await queues().whenLeader(partition)) ?? LEADERSHIP_LOST;
      if ('kind' in leader) return leader;
      const existed = await queues().registry.unsubscribe(leader, group);
      return typeof existed === 'boolean' ? ok(existed) : LEADERSHIP_LOST;
    }),
  };
}

export function defineSubscriptionCalls(leaders: LeaderCalls, queues: () => engine.QueueEngine): SubscriptionCalls {
  /** `work` resolves to null if leadership was lost, or it needs a damaged batch. */
  const onSubscription = <Request extends SubscriptionRef, Response>(
    method: string,
    work: (subscription: engine.Subscription, request: Request) => Promise<Response | null>,
    failsAtHole: (subscription: engine.Subscription | null, request: Request) => boolean = () => false,
    isUnawaited?: (request: Request) => boolean,
  ): Call<Request, Response> =>
    leaders.define<Request, Response>(
      method,
      (partition, request) =>
        new Promise((resolve, reject) => {
          const blame = (error: QueueError, subscription: engine.Subscription | null): QueueError =>
            blameDamage(queues(), partition, error, failsAtHole(subscription, request) ? 'conflict' : 'unavailable');
          const use = (found: engine.Subscription | QueueError): void => {
            if ('kind' in found) return resolve(blame(found, null));
            resolve(work(found, request).then((value) => (value === null ? blame(LEADERSHIP_LOST, found) : ok(value))));
          };
          withSubscription(queues(), partition, request, use, reject);
        }),
      REQUESTS[method],
      isUnawaited,
    );
  return {
    read: leaders.define('read', readRange, isReadOptions),
    ...defineRegistryCalls(leaders, queues),
    stats: onSubscription('stats', (subscription) => Promise.resolve(subscription.stats())),
    returning: onSubscription('returning', (subscription) => Promise.resolve(subscription.returning())),
    settle: onSubscription<SubscriptionRef & { readonly runs: readonly SettleRun[] }, readonly engine.Outcome[]>(
      'settle',
      (subscription, { runs }) => settle(subscription, runs),
      undefined,
      ({ runs }) => runs.every(({ settlement }) => settlement.kind === 'ack' && settlement.isUnawaited === true),
    ),
    cancel: onSubscription('cancel', (subscription, { offset, states }) => subscription.delete([offset], states)),
    kick: onSubscription('kick', kick),
    bulkBegin: onSubscription(
      'bulk-begin',
      async ({ bulk, id }, { action }: BulkRef) => {
        const start = await bulk.begin(action);
        return start && { ...start, id };
      },
      (_found, { action }) => action === 'purge',
    ),
    bulkStep: onSubscription<BulkStep, engine.BulkPosition | 'other'>(
      'bulk-step',
      (found, { action, id, run, from, only }: BulkStep) =>
        found.id === id ? found.bulk.step(action, run, from, only) : Promise.resolve('other'),
      (_found, { action }) => action === 'purge',
    ),
    pause: onSubscription('pause', (subscription, { durationMs }) => {
      subscription.pause(durationMs);
      return Promise.resolve(true);
    }),
    jobs: onSubscription<SubscriptionRef & engine.JobQuery, Jobs>(
      'jobs',
      (found, query) => readJobs(queues(), found, query),
      (found, query) => found?.isDamaged(query) === true,
    ),
    peek: onSubscription<SubscriptionRef & Selection, PeekedMessage[]>('peek', peek, () => true),
  };
}

function isReadOptions(options: unknown): boolean {
  return (
    hasFields({ from: Number.isInteger, max: Number.isInteger })(options) && outOfRange(options as object) === null
  );
}
