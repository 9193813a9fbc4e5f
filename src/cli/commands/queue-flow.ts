/** `flotilla queue pause | resume`: stop and restart the deliveries of a queue or a subscription, for all consumers. */
import { setPaused } from '../../client/index.ts';
import type { CliContext } from '../context.ts';
import { requireSource, showChange } from './queue.ts';
import type { GroupOption } from './queue.ts';

export async function pauseQueue(
  context: CliContext,
  name: string,
  options: GroupOption,
  paused: boolean,
): Promise<void> {
  const source = await requireSource(context, name, options);
  await setPaused(context.access.kafka, source, paused);
  await showChange(context, source, { paused }, paused ? 'paused' : 'resumed');
}
