/** Schedules on a node: checks a caller's request, and relays it to the leader of partition 0. See docs/internals/schedules.md. */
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
import { FeatureLevel } from '../../../platform/feature-level/index.ts';
import type { CronPort } from '../../../platform/ports/index.ts';
import { RequestAccess } from '../../../security/index.ts';
import type { Caller, Operation, Security } from '../../../security/index.ts';
import { LEADER_CHANGED, permittedTopic } from '../../forwarding/access.ts';
import type { ForwardingContext } from '../../forwarding/index.ts';
import type { QueueLeader } from '../../engine/index.ts';
import { ok, queueError } from '../../service/index.ts';
import type { LeaderCall, PartitionRef, QueueError, Result } from '../../service/index.ts';
import { Scheduler } from './scheduler.ts';

const NEEDS_LEVEL_3 = queueError('unsupported', 'schedules need feature level 3: run `flotilla cluster upgrade`');

/** `missed` comes from the wire. */
export type ScheduleRequest = Omit<ScheduleDefinition, 'missed'> & { readonly missed: string };

export interface Schedules {
  /** Creates or replaces a schedule. Needs WRITE, because the broker will send on the caller's behalf. */
  set(topic: string, schedule: ScheduleRequest): Promise<Result<ScheduleStatus>>;
  /** Resolves to whether it existed. Needs WRITE. */
  delete(topic: string, name: string): Promise<Result<boolean>>;
  /** By name. Needs DESCRIBE, and READ for the messages. */
  list(topic: string): Promise<Result<readonly ScheduleStatus[]>>;
}

export interface ScheduleUsage {
  readonly topic: string;
  readonly schedules: number;
  /** Schedules whose due run is refused. */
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
  readonly #context: ForwardingContext & { readonly cron: CronPort };
  readonly #security: Security;
  readonly #schedulers = new Map<QueueLeader, Scheduler>();
  readonly #set: LeaderCall<ScheduleDefinition, ScheduleStatus>;
  readonly #delete: LeaderCall<string, boolean>;
  readonly #list: LeaderCall<boolean, readonly ScheduleStatus[]>;

  constructor(context: ForwardingContext, cron: CronPort, security: Security) {
    this.#context = { ...context, cron };
    this.#security = security;
    const isUnused = (leader: QueueLeader): boolean => leader.notes.size === 0 && !this.#schedulers.has(leader);
    this.#set = this.#define('schedule-set', (leader, definition) => this.#of(leader).set(definition));
    this.#delete = this.#define('schedule-delete', (leader, name) => this.#of(leader).delete(name));
    this.#list = this.#define('schedule-list', async (leader, withMessages) =>
      isUnused(leader) ? ok([]) : this.#of(leader).list(withMessages),
    );
    context.engine.onLeader((leader) => void (isUnused(leader) || this.#of(leader)));
  }

  /** Every call is authorized for `caller`, and changes and denials are audited under `request`. */
  as(caller: Caller, request: string): Schedules {
    const access = new RequestAccess(this.#security.authorizer, caller, request);
    const audit = (change: string): void => this.#security.audit.change(caller, request, { change });
    return {
      set: async (name, schedule) => {
        const topic = this.#queue(access, 'write', name);
        if (topic.kind === 'error') return topic;
        const definition = this.#checked(topic.value, schedule);
        const result = definition.kind === 'ok' ? await this.#set(home(topic.value), definition.value) : definition;
        if (result.kind === 'ok') audit(`set schedule ${schedule.name} of queue ${name}`);
        return result;
      },
      delete: async (name, schedule) => {
        const topic = this.#queue(access, 'write', name);
        if (topic.kind === 'error') return topic;
        const result =
          invalid(invalidScheduleName(schedule)) ??
          (this.#isEnabled() ? await this.#delete(home(topic.value), schedule) : ok(false));
        if (result.kind === 'ok' && result.value) audit(`delete schedule ${schedule} of queue ${name}`);
        return result;
      },
      list: async (name) => {
        const topic = this.#queue(access, 'describe', name);
        if (topic.kind === 'error') return topic;
        return this.#isEnabled() ? this.#list(home(topic.value), access.allows('read', 'topic', name)) : ok([]);
      },
    };
  }

  /** With their messages, for a caller that authorizes the result. */
  async listUnchecked(topic: Topic, timeoutMs: number): Promise<Result<readonly ScheduleStatus[]>> {
    return this.#isEnabled() ? this.#list(home(topic), true, timeoutMs) : ok([]);
  }

  ambiguousZones(): readonly string[] {
    return [...this.#schedulers.values()].flatMap((each) => (each.leader.closed ? [] : each.ambiguousZones()));
  }

  /** Of the queues whose schedules this node runs. */
  usage(): readonly ScheduleUsage[] {
    return [...this.#schedulers.values()]
      .filter(({ leader }) => !leader.closed)
      .map(({ leader, runs, counts }) => ({ topic: leader.partition.id.topic, runs, ...counts }));
  }

  #isEnabled(): boolean {
    return this.#context.image().featureLevel >= FeatureLevel.V3;
  }

  #define<Request, Response>(
    method: string,
    serve: (leader: QueueLeader, request: Request) => Promise<Result<Response>>,
  ): LeaderCall<Request, Response> {
    const { queues, engine } = this.#context;
    return queues.leaders.define(method, async (partition, request: Request) => {
      const leader = await engine.whenLeader(partition);
      return leader === null || leader.closed ? LEADER_CHANGED : serve(leader, request);
    });
  }

  #of(leader: QueueLeader): Scheduler {
    const scheduler =
      this.#schedulers.get(leader) ?? new Scheduler(leader, this.#context, () => this.#schedulers.delete(leader));
    this.#schedulers.set(leader, scheduler);
    return scheduler;
  }

  #queue(access: RequestAccess, operation: Operation, name: string): Result<Topic> {
    const topic = permittedTopic(this.#context.image(), access, operation, name);
    return topic.kind === 'ok' && queueMode(topic.value) === null
      ? queueError('conflict', `topic ${name} is not a queue and has no subscriptions, so it cannot have schedules`)
      : topic;
  }

  /** As in a publish, headers that only the broker may write are dropped. */
  #checked(topic: Topic, request: ScheduleRequest): Result<ScheduleDefinition> {
    if (!this.#isEnabled()) return NEEDS_LEVEL_3;
    const { name, cron, timeZone, everyMs, value } = request;
    const missed = MISSED_POLICIES.find((policy) => policy === request.missed);
    if (missed === undefined) return queueError('invalid', `missed: expected one of ${MISSED_POLICIES.join(', ')}`);
    const message = { key: null, value, headers: request.headers.filter((header) => !isAsserted(header)) };
    const { clock, engine } = this.#context;
    const refusal =
      invalid(invalidScheduleName(name) ?? invalidTiming(request)) ??
      refuseMessage(message, clock.wallNow()) ??
      engine.forwardCheck.refuseMessage(topic.name, message) ??
      engine.forwardCheck.refuseOptions(topic, message, clock.wallNow());
    if (refusal !== null) return queueError(refusal.code, refusal.message);
    return ok({ name, cron, timeZone, everyMs, missed, value, headers: message.headers });
  }
}
