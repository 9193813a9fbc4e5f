/** `history()` and `replay()` of a queue or subscription: checks their arguments. */
import { MESSAGE_BATCH_MAX, QUEUE_LIMITS } from '../../../kafka-wire/index.ts';
import { HISTORY_CAUSES, isoTime } from '../../../message/index.ts';
import { durationOrNull } from '../../../platform/units/index.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import { HistoryAdmin } from '../../queue/history-admin.ts';
import type { HistoryEntry, HistoryRange as CheckedRange } from '../../queue/history-admin.ts';
import type { QueueSource } from '../../queue/queue-requests.ts';
import { checkOptions, flag, instant, integer, invalid, oneOf } from '../arguments.ts';
import type {
  FinishCause,
  FinishedMessage,
  HistoryOptions,
  HistoryRange,
  Replayed,
  ReplayOptions,
} from './history-types.ts';
import { parseMessageId, RecordMessage } from '../message.ts';
import type { MessagePlace } from '../message.ts';

class HistoryMessage extends RecordMessage implements FinishedMessage {
  readonly cause: FinishCause;
  readonly forwardCause: string | null;
  readonly runMs: number | null;
  readonly finishedAt: number;
  readonly attempts: number;

  constructor(topic: string, entry: HistoryEntry) {
    super(topic, entry.topicId, entry.partition, entry);
    this.cause = entry.cause as FinishCause;
    this.forwardCause = entry.forwardCause;
    this.runMs = entry.runMs || null;
    this.finishedAt = entry.finishedAt;
    this.attempts = entry.attempts;
  }
}

function timeOf(field: string, value: unknown, now: number): number | undefined {
  if (typeof value !== 'string') return value === undefined ? undefined : instant(field, value);
  const ago = value.startsWith('-') ? durationOrNull(value.slice(1)) : null;
  const time = ago === null ? isoTime(value) : Math.floor(now - ago);
  if (time === null) throw invalid(field, 'a time ago such as "-30m", or ISO 8601 with a time zone', value);
  return Math.max(0, time);
}

function rangeOf({ ports }: KafkaClient, { from, to, cause }: HistoryRange): CheckedRange {
  const now = ports.clock.wallNow();
  const causes = cause === undefined ? undefined : [cause].flat().map((each) => oneOf('cause', each, HISTORY_CAUSES));
  if (causes?.length === 0) throw new TypeError('cause must not be an empty array');
  return { from: timeOf('from', from, now), to: timeOf('to', to, now), causes };
}

function placesOf(topic: string, ids: NonNullable<ReplayOptions['ids']>): readonly MessagePlace[] {
  if (!Array.isArray(ids) || ids.length > MESSAGE_BATCH_MAX)
    throw invalid('ids', `an array of at most ${MESSAGE_BATCH_MAX} ids`, ids);
  return ids.map((each: (typeof ids)[number]) => {
    const id = typeof each === 'string' ? each : (each?.id ?? null);
    const place = id === null ? null : parseMessageId(id);
    if (place?.topic !== topic) throw invalid('each of ids', `the id of a message that was sent to ${topic}`, id);
    return place;
  });
}

export async function readHistory(
  kafka: KafkaClient,
  source: QueueSource,
  options: HistoryOptions = {},
): Promise<FinishedMessage[]> {
  checkOptions('history', options, ['from', 'to', 'cause', 'max']);
  const max = integer('max', options.max ?? 10, 1, QUEUE_LIMITS.messages);
  const entries = await new HistoryAdmin(kafka, source).list(rangeOf(kafka, options), max);
  return entries.map((entry) => new HistoryMessage(source.topic, entry));
}

export async function replayHistory(
  kafka: KafkaClient,
  source: QueueSource,
  options: ReplayOptions,
): Promise<Replayed> {
  checkOptions('replay', options, ['from', 'to', 'cause', 'ids', 'again', 'dryRun']);
  const { from, ids } = options;
  if (from === undefined && ids === undefined)
    throw new TypeError('replay needs from, such as { from: "-30m" }, or ids');
  const only = ids === undefined ? undefined : placesOf(source.topic, ids);
  const plan = {
    ...rangeOf(kafka, options),
    only,
    again: flag('again', options.again ?? false),
    dryRun: flag('dryRun', options.dryRun ?? false),
  };
  let totals: Replayed = { replayed: 0, skipped: 0 };
  for await (const { replayed, skipped } of new HistoryAdmin(kafka, source).replay(plan))
    totals = { replayed, skipped };
  return totals;
}
