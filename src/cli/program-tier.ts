/** Arguments and help texts of the `flotilla tier` commands. */
import type { Command } from 'commander';
import { choice, gather, wholeNumber } from './option-values.ts';
import type { Format } from './output.ts';
import { s3Options } from './program-backup.ts';
import { common, connectionOptions, examples, withOutput } from './program-shared.ts';
import type { On } from './program-shared.ts';

const load = () => import('./commands/tier.ts');

const HISTORY = 'which side of a fork to take: its id, or latest; repeatable';

export const UNLINKED_HELP = 'take or skip the chunks of a lost index that may be of another history';

function storeOptions(command: Command): Command {
  return s3Options(
    command.requiredOption('--from <location>', 'the store: a directory on this machine, or s3://BUCKET/PREFIX'),
  );
}

export function addTierCommands(program: Command, on: On): void {
  const tier = program.command('tier').description('list, verify and restore the topics in tiered storage');
  const list = withOutput(
    storeOptions(tier.command('list').description('list the topics in a store; needs no cluster')),
  );
  list.action(async () => {
    const { openTerminal } = await import('./open-context.ts');
    await (await load()).tierList(openTerminal(list.opts<{ output: Format }>().output), list.opts());
  });
  addVerifyCommand(tier, on);
  addRestoreCommand(tier, on);
}

function addVerifyCommand(tier: Command, on: On): void {
  const verify = storeOptions(tier.command('verify'))
    .description('read a store in full and check it; exits with 65 if it is damaged or forked')
    .argument('[name]', 'only this topic')
    .option('--tier <id>', 'only the tier with this id')
    .option('--history <id>', HISTORY, gather)
    .option('--cluster', "also compare with the cluster's metadata; implied by the connection options");
  examples(common(verify), ['tier verify --from /mnt/history', 'tier verify orders --from /mnt/history --cluster']);
  on(verify, async (context, [topic], options) => {
    const implying = ['cluster', 'profile', ...connectionOptions().map((option) => option.attributeName())];
    const cluster = implying.some((name) => verify.getOptionValueSource(name) === 'cli');
    return (await load()).tierVerify(context, topic, { ...options, cluster });
  });
}

function addRestoreCommand(tier: Command, on: On): void {
  const restore = storeOptions(tier.command('restore'))
    .description('restore a topic from a store into a running cluster')
    .argument('<name>', 'the name of the topic in the store')
    .option('--tier <id>', 'which of several tiers with that name to restore')
    .option('--history <id>', HISTORY, gather)
    .option('--as <name>', 'restore it under this name')
    .option(
      '-r, --replication-factor <count>',
      'replicas per partition (default: as before, at most the number of nodes)',
      wholeNumber('--replication-factor', 1, 32_767),
    )
    .option('-c, --config <key=value>', 'replace a config of the topic; repeatable', gather)
    .option(
      '--undelete <what>',
      'topic restores a deleted topic, and records also the deleted records that the store still has',
      choice('--undelete', ['topic', 'records']),
    )
    .option('--salvage', 'restore what is intact in a damaged store, and list the losses')
    .option('--skip-unreadable', 'with --salvage, also give up the objects that the store keeps refusing')
    .option('--unlinked <choice>', `with --salvage, ${UNLINKED_HELP}`, choice('--unlinked', ['take', 'skip']))
    .option('--dry-run', 'check and report, but write nothing');
  examples(common(restore), [
    'tier restore orders --from /mnt/history',
    'tier restore orders --from /mnt/history --undelete records --as orders-old --config retention.ms=-1',
  ]);
  on(restore, async (context, [topic = ''], options) => (await load()).tierRestore(context, topic, options));
}
