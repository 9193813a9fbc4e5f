/** A schedule as its note stores it. The order of the fields in `encodeSchedule` is the stored format. */
import { present } from '../../../../raft/index.ts';
import { MISSED_POLICIES } from '../../../message/index.ts';
import type { ScheduleAuthor, ScheduleDefinition } from '../../../message/index.ts';
import { Decoder, Encoder } from '../../engine/index-store/index.ts';

export interface StoredSchedule extends ScheduleDefinition {
  /** When its timing was set. No run is due at or before this time. */
  readonly since: number;
  /** Null if it was set below feature level 9. */
  readonly author: ScheduleAuthor | null;
}

export function encodeSchedule(schedule: StoredSchedule): Uint8Array {
  const encoder = new Encoder();
  const optional = (bytes: Uint8Array | null): void => {
    encoder.number(Number(bytes !== null));
    if (bytes !== null) encoder.bytes(bytes);
  };
  encoder.number(schedule.since);
  encoder.text(schedule.cron ?? '');
  encoder.text(schedule.timeZone ?? '');
  encoder.number(schedule.everyMs ?? 0);
  encoder.number(MISSED_POLICIES.indexOf(schedule.missed));
  optional(schedule.value);
  encoder.number(schedule.headers.length);
  for (const { key, value } of schedule.headers) {
    encoder.text(key);
    optional(value);
  }
  if (schedule.author !== null) {
    encoder.text(schedule.author.principal);
    encoder.text(schedule.author.host);
    encoder.number(Number(schedule.author.isStoredUser));
  }
  return Uint8Array.from(encoder.finish());
}

/** The value and the headers are views of `note`. */
export function decodeSchedule(name: string, note: Uint8Array): StoredSchedule {
  const decoder = new Decoder(note);
  const optional = (): Uint8Array | null => (decoder.number() === 1 ? decoder.bytes() : null);
  return {
    name,
    since: decoder.number(),
    cron: decoder.text() || null,
    timeZone: decoder.text() || null,
    everyMs: decoder.number() || null,
    missed: present(MISSED_POLICIES[decoder.number()], 'a policy for missed runs'),
    value: optional(),
    headers: decoder.list(() => ({ key: decoder.text(), value: optional() })),
    author: decoder.done
      ? null
      : {
          principal: decoder.text() as ScheduleAuthor['principal'],
          host: decoder.text(),
          isStoredUser: decoder.number() === 1,
        },
  };
}
