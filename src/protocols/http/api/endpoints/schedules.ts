/** Endpoints for the schedules of a queue or a topic with subscriptions: list, set and delete. */
import { Type } from '@sinclair/typebox';
import type { Static } from '@sinclair/typebox';
import type { ScheduleDefinition } from '../../../../message/index.ts';
import { recordFromJson, scheduleJson } from '../../../../operations/index.ts';
import type { Schedules } from '../../../../queue/operations/schedule/index.ts';
import { onTopic } from '../../route.ts';
import { ApiError } from '../api-error.ts';
import { endpoint } from '../endpoint.ts';
import type { ApiCall } from '../endpoint.ts';
import { queuesOf, requestName, valueOf } from '../queue-calls.ts';
import { Done, input, NewSchedule, Schedule, Schedules as ScheduleList } from '../schemas/index.ts';
import { milliseconds } from './messages.ts';

export async function schedulesOf(call: ApiCall): Promise<Schedules> {
  await queuesOf(call);
  return call.node.messages.schedules.as(call.caller, requestName(call));
}

export function scheduleOf(json: Static<typeof NewSchedule>): ScheduleDefinition {
  const { name, cron = null, every, timeZone = null, missed = 'latest', ...message } = json;
  const { value, headers = [] } = recordFromJson(message);
  const everyMs = every === undefined ? null : milliseconds('every', every);
  return { name, cron, timeZone, everyMs, missed, value, headers };
}

const list = endpoint({
  method: 'GET',
  path: '/queues/:topic/schedules',
  summary: 'List the schedules of a queue, by name',
  requires: onTopic('describe'),
  needs: 'describe on the topic, and read to see the messages',
  returns: ScheduleList,
  handle: async (call) => ({
    schedules: valueOf(await (await schedulesOf(call)).list(call.param('topic'))).map(scheduleJson),
  }),
});

const set = endpoint({
  method: 'POST',
  path: '/queues/:topic/schedules',
  summary: 'Create or replace a schedule',
  requires: onTopic('write'),
  body: NewSchedule,
  returns: Schedule,
  async handle(call) {
    const schedule = scheduleOf(call.body);
    return scheduleJson(valueOf(await (await schedulesOf(call)).set(call.param('topic'), schedule)));
  },
});

const remove = endpoint({
  method: 'DELETE',
  path: '/queues/:topic/schedules',
  summary: 'Delete a schedule; its enqueued runs stay',
  requires: onTopic('write'),
  query: input({ name: Type.String() }),
  returns: Done,
  async handle(call) {
    const [topic, { name }] = [call.param('topic'), call.query];
    if (valueOf(await (await schedulesOf(call)).delete(topic, name))) return { ok: true } as const;
    throw new ApiError(404, `${topic} has no schedule named ${name}`);
  },
});

export const SCHEDULE_ENDPOINTS = [list, set, remove];
