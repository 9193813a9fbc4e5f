/** Schedules on a node: checks a caller's request, and relays it to the leader of partition 0. See docs/internals/job-features.md. */
import { queueMode } from '../../../cluster/metadata/index.ts';
import type { Topic } from '../../../cluster/metadata/index.ts';
import {
  HEADERS,
  invalidHeaders,
  invalidScheduleName,
  invalidTiming,
  isAsserted,
  MISSED_POLICIES,
  SCHEDULE_LIMITS,
} from '../../../message/index.ts';
import type { ScheduleDefinition, ScheduleMessage, ScheduleStatus } from '../../../message/index.ts';
import type { Caller } from '../../../security/index.ts';
import type { QueueLeader } from '../../engine/index.ts';
import { LEADERSHIP_LOST, ok, queueError } from '../../service/index.ts';
import type { LeaderCall, PartitionRef, QueueError, Result } from '../../service/index.ts';
import type { Call, Operation, OperationContext } from '../operation.ts';
import { authorOf } from './author.ts';
import { RelayTarget } from './relay-target.ts';
import type { RelayCall } from './run-relay.ts';
import { ScheduleMemory } from './schedule-memory.ts';
import { Scheduler } from './scheduler.ts';
import type { AuthoredDefinition, AuthoredStatus } from './scheduler.ts';

/** `missed` comes from the wire. */
export type ScheduleRequest = Omit<ScheduleDefinition, 'missed'> & { readonly missed: string };

export interface ScheduleUsage {
  readonly topic: string;
  readonly schedules: number;
  /** Schedules whose due run is refused, or whose author may not send. */
  readonly blocked: number;
  /** Enqueued in this term. */
  readonly runs: number;
}

const home = ({ id }: Topic): PartitionRef => ({ topicId: id, partition: 0 });
const invalid = (reason: string | null): QueueError | null => (reason === null ? null : queueError('invalid', reason));

function refuseMessage({ value, headers }: ScheduleMessage, now: number): QueueError | null {
  const bytes = headers.reduce(
    (sum, header) => sum + Buffer.byteLength(header.key) + (header.value?.length ?? 0) + 2,
    value?.length ?? 0,
  );
  if (bytes > SCHEDULE_LIMITS.messageBytes)
    return queueError(
      'too-large',
      `a scheduled message has at most ${SCHEDULE_LIMITS.messageBytes} bytes, not ${bytes}`,
    );
  if (headers.some(({ key }) => key === HEADERS.deliverAt))
    return invalid(`${HEADERS.deliverAt}: one time cannot apply to every run; use a delay`);
  return invalid(invalidHeaders(headers, now));
}

export class NodeSchedules {
  readonly #context: OperationContext;
  readonly #schedulers = new Map<QueueLeader, Scheduler>();
  readonly #memory: ScheduleMemory;
  readonly #relay: RelayCall;
  readonly #set: LeaderCall<AuthoredDefinition, ScheduleStatus>;
  readonly #delete: LeaderCall<string, boolean>;
  readonly #list: LeaderCall<boolean, readonly AuthoredStatus[]>;

  constructor(context: OperationContext) {
    this.#context = context;
    this.#memory = new ScheduleMemory(context.image, () =>
      [...this.#schedulers.values()].filter(({ leader }) => !leader.closed).map(({ held }) => held),
    );
    context.memory.report('schedules', this.#memory);
    const isUnused = (leader: QueueLeader): boolean => leader.notes.size === 0 && !this.#schedulers.has(leader);
    const target = new RelayTarget(context.clock);
    this.#relay = this.#define('schedule-relay', (leader, request) => target.serve(leader, request));
    this.#set = this.#define('schedule-set', (leader, definition) => this.#of(leader).set(definition, this.#memory));
    this.#delete = this.#define('schedule-delete', (leader, name) => this.#of(leader).delete(name));
    this.#list = this.#define('schedule-list', async (leader, withMessages) =>
      isUnused(leader) ? ok([]) : this.#of(leader).list(withMessages),
    );
    context.engine.onLeader((leader) => void (leader.partition.id.index > 0 || isUnused(leader) || this.#of(leader)));
  }

  async set(topic: Topic, schedule: ScheduleRequest, caller: Caller | null): Promise<Result<ScheduleStatus>> {
    const definition = this.#checked(topic, schedule);
    if (definition.kind === 'error') return definition;
    return this.#set(home(topic), { ...definition.value, author: authorOf(this.#context, caller) });
  }

  delete(topic: Topic, name: string): Promise<Result<boolean>> {
    return this.#delete(home(topic), name);
  }

  /** It authorizes nothing. */
  list(topic: Topic, withMessages: boolean, timeoutMs?: number): Promise<Result<readonly AuthoredStatus[]>> {
    return this.#list(home(topic), withMessages, timeoutMs);
  }

  ambiguousZones(): readonly string[] {
    return [...this.#schedulers.values()].flatMap((each) => (each.leader.closed ? [] : each.ambiguousZones()));
  }

  revoked(): readonly string[] {
    return [...this.#schedulers.values()].flatMap((each) => (each.leader.closed ? [] : each.revoked()));
  }

  /** Of the queues whose schedules this node runs. */
  usage(): readonly ScheduleUsage[] {
    return [...this.#schedulers.values()]
      .filter(({ leader }) => !leader.closed)
      .map(({ leader, runs, counts }) => ({ topic: leader.partition.id.topic, runs, ...counts }));
  }

  #define<Request, Response>(
    method: string,
    serve: (leader: QueueLeader, request: Request) => Promise<Result<Response>>,
  ): LeaderCall<Request, Response> {
    const { queues, engine } = this.#context;
    return queues.leaders.define(method, async (partition, request: Request) => {
      const leader = await engine.whenLeader(partition);
      return leader === null || leader.closed ? LEADERSHIP_LOST : serve(leader, request);
    });
  }

  #of(leader: QueueLeader): Scheduler {
    const scheduler =
      this.#schedulers.get(leader) ??
      new Scheduler(leader, this.#context, this.#relay, () => this.#schedulers.delete(leader));
    this.#schedulers.set(leader, scheduler);
    return scheduler;
  }

  /** As in a publish, headers that only the broker may write are dropped. */
  #checked(topic: Topic, request: ScheduleRequest): Result<ScheduleDefinition> {
    const { name, cron, timeZone, everyMs, value } = request;
    const missed = MISSED_POLICIES.find((policy) => policy === request.missed);
    if (missed === undefined) return queueError('invalid', `missed: expected one of ${MISSED_POLICIES.join(', ')}`);
    const message = { key: null, value, headers: request.headers.filter((header) => !isAsserted(header)) };
    const { clock, engine } = this.#context;
    const refusal =
      invalid(invalidTiming(request)) ??
      refuseMessage(message, clock.wallNow()) ??
      engine.forwardCheck.refuseMessage(topic.name, message) ??
      engine.forwardCheck.refuseOptions(topic, message, clock.wallNow());
    if (refusal !== null) return queueError(refusal.code, refusal.message);
    return ok({ name, cron, timeZone, everyMs, missed, value, headers: message.headers });
  }
}

function plainTopic({ topic }: Call): QueueError | null {
  if (queueMode(topic) !== null) return null;
  return queueError(
    'conflict',
    `topic ${topic.name} is not a queue and has no subscriptions, so it cannot have schedules`,
  );
}

/** By name. Their messages need READ, and their authors the permission that lists ACLs. */
export const listSchedules: Operation<undefined, readonly AuthoredStatus[], NodeSchedules> = {
  permission: { topic: 'describe', withoutVhostGrants: true },
  check: plainTopic,
  service: NodeSchedules,
  async run({ topic, access }, _input, schedules) {
    const listed = await schedules.list(topic, access?.allows('read', 'topic', topic.name) !== false);
    if (listed.kind === 'error' || access?.allows('describe', 'cluster') !== false) return listed;
    return ok(listed.value.map(({ author: _author, ...status }) => status));
  },
  audit: null,
};

/** Creates or replaces a schedule. It needs WRITE, because the broker will send on the caller's behalf. */
export const setSchedule: Operation<ScheduleRequest, ScheduleStatus, NodeSchedules> = {
  permission: { topic: 'write', withoutVhostGrants: true },
  check: (call, { name }) => plainTopic(call) ?? invalid(invalidScheduleName(name)),
  service: NodeSchedules,
  run: ({ topic, caller }, schedule, schedules) => schedules.set(topic, schedule, caller),
  audit: { change: ({ name }) => `set schedule ${name} of` },
};

/** Returns whether it existed. */
export const deleteSchedule: Operation<{ readonly name: string }, boolean, NodeSchedules> = {
  permission: { topic: 'write', withoutVhostGrants: true },
  check: (call, { name }) => plainTopic(call) ?? invalid(invalidScheduleName(name)),
  service: NodeSchedules,
  run: ({ topic }, { name }, schedules) => schedules.delete(topic, name),
  audit: { change: ({ name }, existed) => (existed === false ? null : `delete schedule ${name} of`) },
};
