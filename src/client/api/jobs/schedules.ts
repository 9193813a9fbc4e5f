/** `schedule`, `schedules` and `unschedule` of a queue or a topic with subscriptions. */
import { invalidScheduleName, invalidTiming, MISSED_POLICIES } from '../../../message/index.ts';
import type { ScheduleMessage, ScheduleStatus, ScheduleTiming } from '../../../message/index.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import type { OutgoingRecord } from '../../producer.ts';
import { ScheduleAdmin } from '../../queue/schedule-admin.ts';
import { checkOptions, invalid, milliseconds, oneOf, text } from '../arguments.ts';
import { RecordContent } from '../message.ts';
import type { ScheduleOptions, SendOptions } from './queue-types.ts';
import type { Schedule, ScheduledMessage, When } from './schedule-types.ts';

/** All runs go to partition 0, so a key could not choose theirs. One delivery time cannot apply to every run. */
const NOT_FOR_RUNS: readonly string[] = ['key', 'deliverAt'];

export interface ScheduleTarget {
  readonly kafka: KafkaClient;
  readonly topic: string;
  readonly sendOptions: readonly string[];
  encode(value: unknown, options: SendOptions): OutgoingRecord;
}

function checked<Value>(value: Value, faultOf: (value: Value) => string | null): Value {
  const fault = faultOf(value);
  if (fault !== null) throw new TypeError(fault);
  return value;
}

function timingOf(when: When, zone: string | undefined): ScheduleTiming {
  const timeZone = zone === undefined ? null : text('timeZone', zone);
  if (typeof when === 'string') return { cron: text('cron', when), timeZone, everyMs: null };
  if (typeof when !== 'object' || when === null) throw invalid('when', 'a cron expression or { every }', when);
  checkOptions('the interval', when, ['every']);
  return { cron: null, timeZone, everyMs: milliseconds('every', when.every) };
}

/** Not the `RecordContent` itself, which would print a key and a timestamp. */
function contentOf(topic: string, message: ScheduleMessage): ScheduledMessage {
  const record = new RecordContent(topic, { ...message, key: null, timestamp: -1 });
  return { value: record.value, headers: record.headers, text: () => record.text(), json: <T>() => record.json<T>() };
}

function shown(topic: string, { everyMs, message, ...status }: ScheduleStatus): Schedule {
  return { ...status, every: everyMs, message: message && contentOf(topic, message) };
}

export async function setSchedule(
  target: ScheduleTarget,
  name: string,
  when: When,
  value: unknown,
  options: ScheduleOptions = {},
): Promise<Schedule> {
  const known = target.sendOptions.filter((option) => !NOT_FOR_RUNS.includes(option));
  checkOptions('schedule', options, ['timeZone', 'missed', ...known]);
  const { timeZone, missed = 'latest', ...sendOptions } = options;
  const record = target.encode(value, sendOptions);
  const status = await new ScheduleAdmin(target.kafka).set(target.topic, {
    name: checked(text('name', name), invalidScheduleName),
    ...checked(timingOf(when, timeZone), invalidTiming),
    missed: oneOf('missed', missed, MISSED_POLICIES),
    value: record.value,
    headers: record.headers ?? [],
  });
  return shown(target.topic, status);
}

export async function listSchedules(kafka: KafkaClient, topic: string): Promise<Schedule[]> {
  return (await new ScheduleAdmin(kafka).list(topic)).map((status) => shown(topic, status));
}

export async function deleteSchedule(kafka: KafkaClient, topic: string, name: string): Promise<boolean> {
  return new ScheduleAdmin(kafka).delete(topic, checked(text('name', name), invalidScheduleName));
}
