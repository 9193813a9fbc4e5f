/** `queue.purge` and `queue.kick`: check their arguments, and run their steps. */
import { DURATION_MAX_MS, PURGED_STATES } from '../../../message/index.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import { HistoryAdmin } from '../../queue/history-admin.ts';
import { QueueAdmin } from '../../queue/queue-admin.ts';
import type { QueueSource } from '../../queue/queue-requests.ts';
import { checkFunction, checkOptions, durationWithin, flag, integer, oneOf } from '../arguments.ts';
import type { KickOptions, PurgeOptions } from './queue-types.ts';

const INT32_MAX = 0x7fff_ffff;

export async function purge(kafka: KafkaClient, source: QueueSource, options: PurgeOptions): Promise<number> {
  checkOptions('purge', options, ['state', 'olderThan', 'eraseHistory', 'onProgress']);
  if (options.onProgress !== undefined) checkFunction('onProgress', options.onProgress);
  const state = options.state === undefined ? undefined : oneOf('state', options.state, PURGED_STATES);
  const olderThanMs = durationWithin('olderThan', options.olderThan, 0, DURATION_MAX_MS);
  const erases = flag('eraseHistory', options.eraseHistory ?? false);
  const onProgress = (purged: number, total: number): void => options.onProgress?.({ purged, total });
  if (state === undefined && olderThanMs === undefined)
    return erases
      ? new HistoryAdmin(kafka, source).purgeAndErase(onProgress)
      : new QueueAdmin(kafka).purge(source, onProgress);
  if (erases)
    throw new TypeError('eraseHistory erases all finished jobs, so it cannot be combined with state or olderThan');
  return new QueueAdmin(kafka).purgeOnly(source, { state, olderThanMs }, onProgress);
}

export async function kick(kafka: KafkaClient, source: QueueSource, options: KickOptions): Promise<number> {
  checkOptions('kick', options, ['state', 'max']);
  const state = oneOf('state', options.state ?? 'buried', ['buried', 'delayed']);
  return new QueueAdmin(kafka).kick(source, state, integer('max', options.max ?? INT32_MAX, 1, INT32_MAX));
}
