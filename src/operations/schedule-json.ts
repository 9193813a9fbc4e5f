/** The JSON form of a schedule, as the CLI and the HTTP API show it. */
import type { ScheduleStatus } from '../message/index.ts';
import { bytesJson } from './record-json.ts';
import type { RecordJson } from './record-json.ts';

export interface ScheduleJson extends Omit<ScheduleStatus, 'message'> {
  readonly message: Pick<RecordJson, 'value' | 'headers'> | null;
}

export function scheduleJson(schedule: ScheduleStatus & { readonly author?: unknown }): ScheduleJson {
  const { message, author: _author, ...status } = schedule;
  const headers = message?.headers.map(({ key, value }) => ({ key, value: bytesJson(value) })) ?? [];
  return { ...status, message: message && { value: bytesJson(message.value), headers } };
}
