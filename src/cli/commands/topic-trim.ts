/** `flotilla topic trim`: deletes the records before a position. */
import { deleteRecords, importingTopics } from '../../client/index.ts';
import { readOnlyReason } from '../../cluster/metadata/index.ts';
import type { CliContext } from '../context.ts';
import { show } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { counted, table } from '../output.ts';
import { offsetsAt, parsePosition, rangesOf, selectPartitions, WHOLE_LOG } from './positions.ts';

export interface TrimOptions {
  readonly before?: string;
  readonly partition?: readonly string[];
  readonly dryRun?: boolean;
}

export async function trimTopic(context: CliContext, topic: string, options: TrimOptions): Promise<void> {
  const { before = '', dryRun = false } = options;
  const position = parsePosition('--before', before, context.now());
  const selected = await selectPartitions(context, topic, options.partition);
  const owner = (await importingTopics(context.access.kafka)).find((each) => each.topic === topic)?.owner;
  if (owner !== undefined) throw new CliError(EXIT.data, readOnlyReason(topic, owner));
  const [policy] = await context.access.admin.describeConfigs(
    { kind: 'topic', name: topic },
    { keys: ['cleanup.policy'] },
  );
  if (policy?.value === 'compact')
    throw new CliError(
      EXIT.data,
      `cannot trim ${topic}: its cleanup.policy is compact`,
      'write tombstones, or set cleanup.policy=compact,delete',
    );
  const targets = await offsetsAt(context, selected, position);
  const partitions = (await rangesOf(context, selected, WHOLE_LOG)).map(({ partition, start, end }, at) => {
    const logStart = Math.max(start, targets[at]?.offset ?? start);
    if (logStart > end)
      throw new CliError(
        EXIT.data,
        `offset ${logStart} is beyond the end of ${topic}-${partition} (${end}); nothing was deleted`,
        'select partitions with --partition, or use --before end',
      );
    return { partition, previousLogStart: start, logStart, deleted: logStart - start };
  });
  const offsets = partitions
    .filter(({ deleted }) => deleted > 0)
    .map(({ partition, logStart }) => ({ topic, partition, offset: logStart }));
  if (!dryRun) await deleteRecords(context.access.kafka, offsets);
  const deleted = partitions.reduce((sum, each) => sum + each.deleted, 0);
  const rows = partitions.map((each) => [each.partition, each.previousLogStart, each.logStart, each.deleted]);
  await show(context, {
    value: { topic, dryRun, deleted, partitions },
    items: partitions,
    table: () =>
      `${table(['partition', 'previous start', 'new start', 'deleted'], rows)}\n${dryRun ? 'dry run: would trim' : 'trimmed'} ${counted(deleted, 'offset')} from ${topic}`,
  });
}
