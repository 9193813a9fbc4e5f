/** `flotilla queue cancel`: discard one message, by its message id or its job id. */
import { findJob, messageId, QueueAdmin } from '../../client/index.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { messageIdOption } from './queue-output.ts';
import { requireSource, showChange } from './queue.ts';
import type { GroupOption } from './queue.ts';

export interface CancelOptions extends GroupOption {
  readonly id?: readonly string[];
  readonly jobId?: readonly string[];
  readonly running?: boolean;
}

export async function cancelMessage(context: CliContext, name: string, options: CancelOptions): Promise<void> {
  const { id = [], jobId = [], running = false } = options;
  const [wanted, ...more] = [...id, ...jobId];
  if (wanted === undefined || more.length > 0) throw new CliError(EXIT.usage, 'give one --id or one --job-id');
  const given = id.length > 0 ? messageIdOption(wanted) : null;
  if (given !== null && given.topic !== name)
    throw new CliError(EXIT.usage, `--id must name a message of ${name}`, 'see `flotilla queue peek`');
  const source = await requireSource(context, name, options);
  const { kafka } = context.access;
  const place = given ?? (await findJob(kafka, name, wanted));
  if (place === null || !(await new QueueAdmin(kafka).cancel(source, place, running)))
    throw place === null || running
      ? new CliError(EXIT.data, `${wanted} is finished or does not exist`)
      : new CliError(
          EXIT.data,
          `${wanted} is running, is finished or does not exist`,
          'add --running to cancel a running job',
        );
  await showChange(context, source, { id: messageId(place), cancelled: true }, `cancelled ${wanted} in`);
}
