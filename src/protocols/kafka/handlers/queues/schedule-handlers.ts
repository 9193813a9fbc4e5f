/** ScheduleSet, ScheduleDelete and ScheduleList: each request is one queue operation. */
import { API_TABLE } from '../../../../kafka-wire/index.ts';
import type { Decoded } from '../../../../kafka-wire/index.ts';
import type { ScheduleAuthor, ScheduleStatus } from '../../../../message/index.ts';
import { apiHandler, respond } from '../../server/index.ts';
import type { ApiHandler } from '../../server/index.ts';
import { NO_ERROR, statusOf } from './queue-responses.ts';
import type { QueueBroker } from './queue-responses.ts';

type WireSchedule = Decoded<typeof API_TABLE.scheduleList.schema.response>['schedules'][number];

function onWire(status: ScheduleStatus & { readonly author?: ScheduleAuthor }): WireSchedule {
  const { everyMs, nextRunAt, lastRunAt, message, author, ...rest } = status;
  const times = { everyMs: everyMs ?? -1, nextRunAt: nextRunAt ?? -1, lastRunAt: lastRunAt ?? -1 };
  return {
    ...rest,
    ...times,
    value: message?.value ?? null,
    headers: message?.headers ?? [],
    hasContent: message !== null,
    author: author?.principal ?? '',
    authorHost: author?.host ?? '',
    authorIsStoredUser: author?.isStoredUser ?? false,
  };
}

export function scheduleHandlers(broker: QueueBroker): readonly ApiHandler[] {
  return [
    apiHandler(
      API_TABLE.scheduleSet,
      async ({ topic, everyMs, ...rest }, { caller }) => {
        const schedule = { ...rest, everyMs: everyMs === -1 ? null : everyMs };
        const result = await broker.operations.as(caller, 'ScheduleSet').run('setSchedule', { topic }, schedule);
        if (result.kind === 'error') return respond({ ...statusOf(broker, topic, result), schedules: [] });
        return respond({ ...NO_ERROR, schedules: [onWire(result.value)] });
      },
      { pipelined: true },
    ),
    apiHandler(
      API_TABLE.scheduleDelete,
      async ({ topic, name }, { caller }) => {
        const result = await broker.operations.as(caller, 'ScheduleDelete').run('deleteSchedule', { topic }, { name });
        return respond(result.kind === 'ok' ? { ...NO_ERROR, existed: result.value } : statusOf(broker, topic, result));
      },
      { pipelined: true },
    ),
    apiHandler(API_TABLE.scheduleList, async ({ topic }, { caller }) => {
      const result = await broker.operations.as(caller, 'ScheduleList').run('listSchedules', { topic });
      if (result.kind === 'error') return respond({ ...statusOf(broker, topic, result), schedules: [] });
      return respond({ ...NO_ERROR, schedules: result.value.map(onWire) });
    }),
  ];
}
