/** The calls that lists, purges by state and changes of single jobs make to the leader of one partition. Each may be repeated. */
import { isFinishedState, labelOf, LISTED_STATES } from '../../../message/index.ts';
import type { FinishedState, ListedState } from '../../../message/index.ts';
import { hasFields, isCount } from '../../../replication/rpc/index.ts';
import type { RequestCheck } from '../../../replication/rpc/index.ts';
import type {
  EndedPage,
  MessageState,
  OffsetPage,
  Outcome,
  PagePosition,
  QueueEngine,
  QueueLeader,
  Subscription,
} from '../../engine/index.ts';
import { blameDamage, LEADERSHIP_LOST, ok, readJobs, withSubscription } from '../../service/index.ts';
import type { Job, LeaderCall, QueueError } from '../../service/index.ts';
import { Browser } from '../browse.ts';
import { TreeRepair } from '../children/tree-repair.ts';
import type { OperationContext } from '../operation.ts';
import { LetterFinder } from './letter-finder.ts';

interface InGroup {
  readonly group: string;
}

interface PageRequest extends InGroup {
  readonly state: ListedState;
  readonly from: PagePosition;
  readonly max: number;
  readonly tag: string | null;
  /** How many jobs it may read to find those with the tag. */
  readonly readsMax: number;
}

interface JobPage {
  readonly jobs: readonly Job[];
  readonly reads: number;
  readonly next: PagePosition | null;
}

interface FinishedRequest extends InGroup {
  readonly state: FinishedState;
  /** A finish time. */
  readonly before: number;
}

interface ChangeRequest extends InGroup {
  readonly action: 'cancel' | 'kick' | 'redrive';
  readonly offsets: readonly number[];
  /** It leaves the messages in other states alone. */
  readonly states: readonly MessageState[];
}

interface Led {
  readonly engine: QueueEngine;
  readonly leader: QueueLeader;
  readonly subscription: Subscription;
}

export const isPosition = (value: unknown): value is PagePosition =>
  Array.isArray(value) && value.length <= 3 && value.every((each) => Number.isFinite(each) && each >= 0);

/** Finished jobs come from the history if there is one, and otherwise from the outcomes. A position stays with its source. */
function usesHistory({ policy }: Subscription, from: PagePosition): boolean {
  return from.length === 0 ? (policy.historyMs ?? 0) > 0 : from.length === 2;
}

async function endedPage(
  { leader, subscription }: Led,
  state: FinishedState,
  from: PagePosition,
  count: number,
): Promise<EndedPage | null> {
  if (!usesHistory(subscription, from)) return subscription.outcomes(state, from[0] ?? Infinity, count);
  const [time = Number.MAX_SAFE_INTEGER, offset = 0] = from;
  return leader.history.runs(subscription.group, state, { time, offset }, count);
}

async function offsetPage(led: Led, { state, from }: PageRequest, count: number): Promise<OffsetPage | null> {
  if (!isFinishedState(state)) return led.subscription.page(state, from, count);
  const isHistory = usesHistory(led.subscription, from);
  const ended = await endedPage(led, state, from, count);
  if (ended === null) return null;
  const entries: [number, PagePosition][] = [];
  for (const { first, last, finishedAt } of ended.runs)
    for (let offset = last; offset >= first; offset -= 1) {
      if (entries.length === count) return { entries, next: entries.at(-1)?.[1] ?? from };
      entries.push([offset, isHistory ? [finishedAt, offset] : [offset]]);
    }
  return { entries, next: ended.next };
}

async function jobPage(led: Led, request: PageRequest): Promise<JobPage | null> {
  const { state, max, tag } = request;
  const page = await offsetPage(led, request, tag === null ? max : request.readsMax);
  if (page === null) return null;
  const offsets = page.entries.map(([offset]) => offset);
  if (offsets.length === 0) return { jobs: [], reads: 0, next: page.next };
  const read = await readJobs(led.engine, led.subscription, { offsets, waitMs: null });
  if (read === null) return null;
  const jobs: Job[] = [];
  let used = 0;
  for (const job of read.jobs) {
    if (jobs.length === max) break;
    used += 1;
    if (job.state === state && (tag === null || tag === (job.label ?? labelOf(job.message?.headers ?? [])).tag))
      jobs.push(job);
  }
  return {
    jobs,
    reads: offsets.length,
    next: used === offsets.length ? page.next : (page.entries[used - 1]?.[1] ?? request.from),
  };
}

async function change(
  { leader, subscription }: Led,
  { action, offsets, states }: ChangeRequest,
): Promise<readonly Outcome[] | null> {
  if (action === 'cancel') return subscription.delete(offsets, states);
  const before = offsets.map((offset): Outcome => {
    const state = subscription.info(offset)?.state;
    return state === undefined ? 'finished' : states.includes(state) ? 'ok' : 'stale';
  });
  const chosen = offsets.filter((_offset, at) => before[at] === 'ok');
  const changing = action === 'kick' ? subscription.kickOffsets(chosen) : subscription.forward(chosen, 'redrive');
  // A deposed leader does not know its successor's messages.
  const [outcomes, isLeader] = await Promise.all([
    changing,
    chosen.length === offsets.length || leader.confirmLeadership(),
  ]);
  if (outcomes === null || !isLeader) return null;
  let at = 0;
  return before.map((outcome) => (outcome === 'ok' ? (outcomes[at++] ?? 'stale') : outcome));
}

export const areOffsets = (offsets: unknown): boolean => Array.isArray(offsets) && offsets.every(isCount);

const IN_GROUP = { group: (value: unknown) => typeof value === 'string' };
const FINISHED = { ...IN_GROUP, state: (state: unknown) => isFinishedState(String(state)), before: isCount };
const REQUESTS: Readonly<Record<string, RequestCheck>> = {
  'job-page': hasFields({
    ...IN_GROUP,
    state: (state) => LISTED_STATES.some((each) => each === state),
    ...{ from: isPosition, max: isCount, readsMax: isCount },
  }),
  'count-finished': hasFields({ ...FINISHED, from: isPosition }),
  'purge-finished': hasFields(FINISHED),
  'remove-finished': hasFields({ ...IN_GROUP, offsets: areOffsets }),
  'change-jobs': hasFields({
    ...IN_GROUP,
    action: (action) => action === 'cancel' || action === 'kick' || action === 'redrive',
    offsets: areOffsets,
    states: Array.isArray,
  }),
};

export class AdminCalls {
  readonly browser: Browser;
  readonly page: LeaderCall<PageRequest, JobPage>;
  /** It examines a bounded number of jobs. */
  readonly countFinished: LeaderCall<
    FinishedRequest & { readonly from: PagePosition },
    { readonly count: number; readonly next: PagePosition | null }
  >;
  readonly purgeFinished: LeaderCall<FinishedRequest, true>;
  readonly change: LeaderCall<ChangeRequest, readonly Outcome[]>;
  readonly removeFinished: LeaderCall<InGroup & { readonly offsets: readonly number[] }, readonly Outcome[]>;
  readonly letters: LetterFinder;
  readonly trees: TreeRepair;
  readonly #context: OperationContext;

  constructor(context: OperationContext) {
    this.#context = context;
    this.browser = new Browser(context);
    this.trees = new TreeRepair(context);
    this.letters = LetterFinder.of(context);
    this.removeFinished = this.#define('remove-finished', ({ subscription }, { offsets }) =>
      subscription.removeFinished(offsets),
    );
    this.page = this.#define('job-page', jobPage);
    this.change = this.#define('change-jobs', change);
    this.countFinished = this.#define('count-finished', async (led, { state, from, before }) => {
      const page = await endedPage(led, state, from, Infinity);
      const older = page?.runs.filter(({ finishedAt }) => finishedAt < before) ?? [];
      return page && { count: older.reduce((sum, { first, last }) => sum + last - first + 1, 0), next: page.next };
    });
    this.purgeFinished = this.#define('purge-finished', async ({ leader }, { group, state, before }) =>
      (await leader.history.purge(group, state, before)) ? true : null,
    );
  }

  /** `serve` resolves to null if leadership was lost, or it needs a damaged batch. */
  #define<Request extends InGroup, Response>(
    method: string,
    serve: (led: Led, request: Request) => Promise<Response | null>,
  ): LeaderCall<Request, Response> {
    const { engine, queues } = this.#context;
    return queues.leaders.define<Request, Response>(
      method,
      async (partition, request) => {
        const subscription = await new Promise<Subscription | QueueError>((resolve, reject) =>
          withSubscription(engine, partition, { group: request.group }, resolve, reject),
        );
        if ('kind' in subscription) return subscription;
        const leader = engine.leader(partition);
        const response = leader && (await serve({ engine, leader, subscription }, request));
        return response === null ? blameDamage(engine, partition, LEADERSHIP_LOST, 'unavailable') : ok(response);
      },
      REQUESTS[method],
    );
  }
}
