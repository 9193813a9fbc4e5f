/** Flotilla's own requests for the schedules of a queue. The notation is explained in `field.ts`. */
import { struct } from './field.ts';
import type { ApiSchema } from './field.ts';
import { CONTENT, FIRST, STATUS } from './queue-requests.ts';

/** `everyMs` is -1 with a cron expression. */
const DEFINITION = {
  name: 'string',
  cron: 'string?',
  timeZone: 'string?',
  everyMs: 'int64',
  missed: 'string',
  value: CONTENT.value,
  headers: CONTENT.headers,
} as const;

/** A time of -1 means none. Without `hasContent`, the caller may not read the message. `author` is empty if there is none to show. */
const SCHEDULES = struct('[]', {
  ...DEFINITION,
  hasContent: 'bool',
  nextRunAt: 'int64',
  lastRunAt: 'int64',
  problem: 'string?',
  author: 'string tag 0',
  authorHost: 'string tag 1',
  authorIsStoredUser: 'bool tag 2 = false',
});

/** Creates or replaces a schedule, and returns it. */
export const scheduleSet = {
  key: 21_020,
  name: 'ScheduleSet',
  ...FIRST,
  request: { topic: 'string', ...DEFINITION },
  response: { ...STATUS, schedules: SCHEDULES },
} as const satisfies ApiSchema;

export const scheduleDelete = {
  key: 21_021,
  name: 'ScheduleDelete',
  ...FIRST,
  request: { topic: 'string', name: 'string' },
  response: { ...STATUS, existed: 'bool = false' },
} as const satisfies ApiSchema;

export const scheduleList = {
  key: 21_022,
  name: 'ScheduleList',
  ...FIRST,
  request: { topic: 'string' },
  response: { ...STATUS, schedules: SCHEDULES },
} as const satisfies ApiSchema;
