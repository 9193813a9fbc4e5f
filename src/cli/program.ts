/**
 * All commands with their options, help and examples; each loads its code when it runs.
 */
import { Command, Option } from 'commander';
import { VERSION } from '../version.ts';
import { refuseValueArguments } from './guesses.ts';
import { HELP_LAYOUT, HELP_OUTPUT } from './help-layout.ts';
import { choice, duration, gather, wholeNumber } from './option-values.ts';
import { FORMATS } from './output.ts';
import type { Format } from './output.ts';
import { addAccessCommands } from './program-access.ts';
import { addBackupCommands } from './program-backup.ts';
import { addDataCommands } from './program-data.ts';
import { inspectCommands } from './program-inspect.ts';
import { localCommands, recoverCommand, rescueCommand, salvageCommand } from './program-local.ts';
import type { SetExitCode } from './program-local.ts';
import { placementCommands, replicationFactorOptions } from './program-placement.ts';
import {
  addOutputShorthands,
  common,
  examples,
  PARTITIONS_MAX,
  subcommand,
  withPartitionName,
  withQueueNames,
  withDryRun,
} from './program-shared.ts';
import type { Options, Work } from './program-shared.ts';
import { addShellCommands } from './program-shell.ts';
import { addQueueCommands } from './program-queues.ts';
import { addConnectionCommands } from './program-connection.ts';
import { addRoutingCommands } from './program-routing.ts';
import { addMirrorCommands } from './program-mirror.ts';
import { addScheduleCommands } from './program-schedules.ts';
import { addTierCommands, UNLINKED_HELP } from './program-tier.ts';
import { quotaCommands } from './program-quota.ts';
import { schemaCommands } from './program-schemas.ts';

function topicCommands(on: (command: Command, work: Work) => void): Command {
  const topic = new Command('topic').description('manage topics');
  const load = () => import('./commands/topic.ts');
  const create = common(topic.command('create').description('create a topic').argument('<name>'))
    .option(
      '-p, --partitions <count>',
      'number of partitions (default: the num.partitions setting)',
      wholeNumber('--partitions', 1, PARTITIONS_MAX),
    )
    .option(
      '-r, --replication-factor <count>',
      'replicas per partition (default: 3, or the number of nodes if lower)',
      wholeNumber('--replication-factor', 1, 32),
    )
    .option('-c, --config <key=value>', 'set a topic config (repeatable)', gather)
    .option('--if-not-exists', 'succeed if the topic already exists');
  examples(create, [
    'topic create orders --partitions 6 --replication-factor 3 --config min.insync.replicas=2',
    'topic create ledger --config replication=quorum',
  ]);
  on(create, async (context, [name = ''], options) => (await load()).createTopic(context, name, options));
  const list = common(topic.command('list').description('list topics')).option('--internal', 'include internal topics');
  on(list, async (context, _args, options) => (await load()).listTopics(context, options));
  const describe = common(
    topic
      .command('describe')
      .description('show the leader, replicas, ISR, offsets and size of each partition')
      .argument('<name>'),
  );
  on(describe, async (context, [name = '']) => (await load()).describeTopic(context, name));
  const remove = common(topic.command('delete').description('delete a topic and its data').argument('<name>'));
  on(withDryRun(remove), async (context, [name = ''], options) => (await load()).deleteTopic(context, name, options));
  const alter = common(
    topic.command('alter').description('change partitions, replication factor or configs').argument('<name>'),
  )
    .option(
      '-p, --partitions <count>',
      'new partition count (can only increase)',
      wholeNumber('--partitions', 1, PARTITIONS_MAX),
    )
    .option('-c, --config <key=value>', 'set a topic config (repeatable)', gather)
    .option('--delete-config <key>', 'reset a topic config to its default (repeatable)', gather);
  replicationFactorOptions(alter);
  examples(alter, [
    'topic alter orders --partitions 12',
    'topic alter orders --config retention.ms=3600000 --delete-config flush',
  ]);
  on(alter, async (context, [name = ''], options) => (await load()).alterTopic(context, name, options));
  return topic;
}

function produceCommand(on: (command: Command, work: Work) => void): Command {
  const produce = common(
    new Command('produce').description('write each line of standard input as a record').argument('<topic>'),
  )
    .option(
      '-i, --input <format>',
      'lines (each line is a value) or jsonl (the output of consume -o jsonl)',
      choice('--input', ['lines', 'jsonl']),
      'lines',
    )
    .option('--repartition', 'ignore the partition numbers in jsonl input')
    .option('-k, --key <key>', 'key for all records')
    .option(
      '--key-separator <text>',
      'split each line into key and value at this separator; accepts \\t and \\x00 to \\x7f',
    )
    .option(
      '--encoding <encoding>',
      'input encoding: auto (follow a byte order mark), raw, utf-16le or utf-16be',
      choice('--encoding', ['auto', 'raw', 'utf-16le', 'utf-16be']),
      'auto',
    )
    .option(
      '-p, --partition <number>',
      'partition to write to (default: chosen by key, or any without a key)',
      wholeNumber('--partition', 0, PARTITIONS_MAX),
    )
    .option('-H, --header <key=value>', 'add a header to all records (repeatable)', gather)
    .option(
      '--acks <acks>',
      'required acknowledgements: all (in-sync replicas), 1 (leader) or 0 (none)',
      choice('--acks', ['all', '1', '0']),
      'all',
    )
    .option(
      '--value-schema <schema>',
      'encode JSON values with a registered schema: ID or SUBJECT[@VERSION], then [#MESSAGE] for Protobuf',
    )
    .option('--key-schema <schema>', 'encode JSON keys with a registered schema')
    .option('--schema-header', "put the schema's GUID into a header instead of its id before the data");
  examples(produce, [
    'produce orders --key k < lines.txt',
    'produce orders --value-schema orders-value < orders.jsonl',
    'produce orders --key-separator : -o jsonl < pairs.txt',
  ]);
  produce.hook('preAction', () => refuseValueArguments(produce.args));
  on(produce, async (context, [topic = ''], options) => {
    const { produceInput } = await import('./commands/produce.ts');
    return produceInput(context, topic, options, process.stdin);
  });
  return produce;
}

function consumeCommand(on: (command: Command, work: Work) => void): Command {
  const consume = common(
    new Command('consume').description('print record values, or full records with -o jsonl').argument('<topic>'),
  )
    .option(
      '-f, --from <position>',
      'start position: beginning, end, an offset, or a time such as 2026-01-31T12:00:00Z or -2h (default: beginning, or end with --follow)',
    )
    .addOption(new Option('--until <position>', 'stop before this offset or time').conflicts('follow'))
    .option(
      '--last <count>',
      'only the last N records of each partition (at most 1000000)',
      wholeNumber('--last', 1, 1_000_000),
    )
    .addOption(
      new Option('-g, --group <group>', 'join this consumer group and commit offsets').conflicts(['partition', 'last']),
    )
    .option(
      '--isolation <level>',
      'committed hides aborted and open transactions; uncommitted shows them',
      (text) => choice('--isolation', ['committed', 'uncommitted'])(text.replace(/^read_/, '')),
      'uncommitted',
    )
    .option('--decode', 'print Avro, Protobuf and JSON Schema records as JSON, using the schema registry')
    .option('-F, --follow', 'keep waiting for new records')
    .option('-p, --partition <number>', 'partition to read (repeatable; default: all)', gather)
    .option('-n, --max <count>', 'exit after this many records', wholeNumber('--max', 1, Number.MAX_SAFE_INTEGER));
  examples(consume, [
    'consume orders --from beginning --follow',
    'consume orders --partition 0 --from 120 -o jsonl',
    'consume orders --from -2h --until -1h',
    'consume orders --group billing',
  ]);
  on(consume, async (context, [topic = ''], options) =>
    (await import('./commands/consume.ts')).consume(context, topic, options),
  );
  return consume;
}

function watchOption(): Option {
  return new Option('-w, --watch [seconds]', 'refresh every N seconds until Ctrl-C')
    .preset('1')
    .argParser(duration('--watch', 's', 0.1, 3600));
}

function clusterCommands(on: (command: Command, work: Work) => void): readonly Command[] {
  const load = () => import('./commands/cluster.ts');
  const cluster = new Command('cluster').description('inspect and manage the cluster');
  const status = common(
    cluster.command('status').description('show cluster health; exits with 10 if the cluster is not healthy'),
  ).addOption(watchOption());
  status.addOption(
    new Option('--at <time>', 'show the state at a past time, such as 2026-01-31T12:00:00Z or -2h').conflicts('watch'),
  );
  on(status, async (context, _args, options: { readonly watch?: number; readonly at?: string }) => {
    if (options.at !== undefined) return (await import('./commands/explain.ts')).pastStatus(context, options.at);
    return (await load()).clusterStatus(context, options);
  });
  const quorum = common(
    cluster
      .command('quorum')
      .description('show the role, term, vote, offsets and lag of each node in the metadata quorum'),
  ).addOption(watchOption());
  examples(quorum, ['cluster quorum --watch']);
  on(quorum, async (context, _args, options) =>
    (await import('./commands/cluster-quorum.ts')).clusterQuorum(context, options),
  );
  const upgrade = common(
    cluster.command('upgrade').description('raise the feature level; nodes cannot be downgraded afterwards'),
  )
    .option('--level <number>', 'target level (default: the newest)', wholeNumber('--level', 1, 32_767))
    .option('--dry-run', 'only check that every node supports the level');
  on(upgrade, async (context, _args, options) =>
    (await import('./commands/cluster-upgrade.ts')).clusterUpgrade(context, options),
  );
  const partition = new Command('partition').description(
    'inspect, verify, move or recover a partition, or elect its leader',
  );
  const describe = common(
    partition
      .command('describe')
      .description('show the role, term, vote, offsets and ISR membership of each replica')
      .argument('<topic>')
      .argument('<index>', 'partition number', wholeNumber('<index>', 0, PARTITIONS_MAX)),
  );
  on(describe, async (context, [topic = '', index = '']) =>
    (await load()).describePartition(context, topic, Number(index)),
  );
  return [cluster, partitionActions(partition, on)];
}

/** Commands that change who leads a partition, or what is left of it. */
function partitionActions(partition: Command, on: (command: Command, work: Work) => void): Command {
  const load = () => import('./commands/partition.ts');
  const index = wholeNumber('<index>', 0, PARTITIONS_MAX);
  const elect = common(
    partition
      .command('elect')
      .description('elect the preferred replica as leader')
      .argument('<topic>')
      .argument('<index>', 'partition number', index),
  ).option('--unclean', 'if the partition has no leader, elect any live replica (may lose records)');
  examples(elect, ['partition elect orders 0', 'partition elect orders 0 --unclean']);
  on(elect, async (context, [topic = '', at = ''], options) =>
    (await load()).electLeader(context, topic, Number(at), options),
  );
  const verify = common(
    partition
      .command('verify')
      .description(
        'read all replicas from disk and compare them; exit 10 if damage remains or a replica was not checked',
      )
      .argument('[topic]', 'default: all topics and the metadata log')
      .argument('[index]', 'partition number', index),
  ).option('--repair', 'repair damage from other replicas now, and wait for the result');
  examples(verify, ['partition verify', 'partition verify orders 0 --repair']);
  on(verify, async (context, [topic, at], options) =>
    (await import('./commands/partition-verify.ts')).verifyPartitions(
      context,
      topic,
      at === undefined ? at : Number(at),
      options,
    ),
  );
  const recover = common(
    partition
      .command('recover')
      .description('repair a damaged partition, and give up the records that no replica has intact')
      .argument('<topic>')
      .argument('<index>', 'partition number', index),
  )
    .option('--accept-loss', 'leave gaps for those records; without it, only list them')
    .option('--unlinked <choice>', UNLINKED_HELP, choice('--unlinked', ['take', 'skip']))
    .option(
      '--node <id>',
      'node whose replica to recover, if several have failed',
      wholeNumber('--node', 0, 2 ** 31 - 1),
    );
  examples(recover, ['partition recover orders 0 --accept-loss']);
  on(recover, async (context, [topic = '', at = ''], options) =>
    (await load()).recoverPartition(context, topic, Number(at), options),
  );
  return partition;
}

function groupCommands(on: (command: Command, work: Work) => void): readonly Command[] {
  const load = () => import('./commands/group.ts');
  const group = new Command('group').description('manage consumer groups and their offsets');
  on(common(group.command('list').description('list consumer groups')), async (context) =>
    (await load()).listGroups(context),
  );
  on(
    common(
      group.command('describe').description('show the leader, members, committed offsets and lag').argument('<group>'),
    ).option('--all-times', 'measure lag in seconds for all partitions, not only the 256 furthest behind'),
    async (context, [name = ''], options) => (await load()).describeGroup(context, name, options),
  );
  on(
    common(group.command('delete').description('delete an empty group').argument('<group>')),
    async (context, [name = '']) => (await load()).deleteGroup(context, name),
  );
  const config = new Command('config').description('show, describe and change settings');
  const shown = common(
    config
      .command('show')
      .description('show the effective configuration of a topic, a group, a node or the cluster')
      .argument('<what>', 'topic, group, node or cluster')
      .argument('[name]'),
  );
  examples(shown, ['config show topic orders', 'config show node 1', 'config show cluster']);
  on(shown, async (context, [what = '', given]) => {
    const isTopic = what === 'topic' && given !== undefined;
    const name = isTopic ? await (await import('./stored-names.ts')).storedTopic(context, given) : given;
    return (await import('./commands/config.ts')).showConfig(context, what, name);
  });
  config
    .command('describe')
    .description('describe node settings, their defaults and allowed values')
    .argument('[key]')
    .option(
      '-o, --output <format>',
      `output format: ${FORMATS.join(', ')}`,
      choice('--output', FORMATS),
      'table' satisfies Format,
    )
    .action(async (key: string | undefined, options: { readonly output: Format }) => {
      const { describeConfig } = await import('./commands/config.ts');
      await describeConfig(options.output, key, (text) => void process.stdout.write(text));
    });
  return [group, config];
}

/** Adds the subcommands of `cluster` and `node` that change membership. */
function membershipCommands(program: Command, on: (command: Command, work: Work) => void): void {
  const load = () => import('./commands/membership.ts');
  const parent = (name: string): Command => subcommand(program, name);
  const onNode = (under: Command, name: string, description: string): Command =>
    common(
      under
        .command(name)
        .description(description)
        .argument('<id>', 'node id', wholeNumber('<id>', 0, 2 ** 31 - 1)),
    );
  parent('cluster').addCommand(rescueCommand()).addCommand(recoverCommand()).addCommand(salvageCommand());
  const elect = common(
    parent('cluster').command('elect').description('elect the preferred leader of every partition'),
  ).option('--unclean', 'instead, elect a live replica of every leaderless partition (may lose records)');
  on(elect, async (context, _args, options) => (await load()).electAll(context, options));
  const voters = parent('cluster').command('voters').description('change the voters of the metadata quorum');
  on(onNode(voters, 'add', 'make a running node a voter'), async (context, [id]) =>
    (await load()).changeVoter(context, 'add', Number(id)),
  );
  on(onNode(voters, 'remove', 'make a voter an observer'), async (context, [id]) =>
    (await load()).changeVoter(context, 'remove', Number(id)),
  );
  const replace = onNode(
    parent('node'),
    'replace',
    'check that a node can be replaced, then wait until its replacement is in sync',
  )
    .option('--dry-run', 'only check')
    .option('--wait <seconds>', 'give up after this time (default: no limit)', duration('--wait', 's', 0.001, 604_800));
  on(replace, async (context, [id], options) => (await load()).replaceNode(context, Number(id), options));
  on(onNode(parent('node'), 'unregister', 'remove a stopped node from the cluster'), async (context, [id]) =>
    (await load()).unregisterNode(context, Number(id)),
  );
}

function rootCommand(): Command {
  return new Command('flotilla')
    .description('A Raft-replicated message log and job queue that speaks the Kafka protocol')
    .version(VERSION)
    .configureHelp(HELP_LAYOUT)
    .configureOutput(HELP_OUTPUT)
    .showHelpAfterError('(see --help)')
    .exitOverride();
}

/** Enough for `up`: defining all other commands would delay the start of its nodes by a third of this process's own start. */
export function buildUpProgram(setExitCode: SetExitCode): Command {
  const program = rootCommand();
  for (const command of localCommands(setExitCode)) program.addCommand(command);
  completeCommands(program);
  return program;
}

/** The whole program; `setExitCode` hears of codes other than failures. */
export function buildProgram(setExitCode: SetExitCode): Command {
  const on = (command: Command, given: Work): void => {
    const work = withPartitionName(command, withQueueNames(command, given));
    command.action(async (...all: unknown[]) => {
      const { openContext } = await import('./open-context.ts');
      const options = command.opts();
      const context = await openContext({
        ...options,
        output: options['output'] as Format,
        timeout: Number(options['timeout']),
      });
      try {
        const args = all.slice(0, -2).flatMap((arg) => (typeof arg === 'number' ? String(arg) : arg));
        const code = await context.access.majority.during(
          () => work(context, args as readonly string[], options as Options),
          (text) => context.note(text),
        );
        if (typeof code === 'number') setExitCode(code);
      } finally {
        context.access.close();
      }
    });
  };
  const program = rootCommand();
  const commands = [
    ...localCommands(setExitCode),
    topicCommands(on),
    produceCommand(on),
    consumeCommand(on),
    ...clusterCommands(on),
    ...inspectCommands(on),
    ...groupCommands(on),
  ];
  for (const command of commands) program.addCommand(command);
  membershipCommands(program, on);
  quotaCommands(program, on);
  schemaCommands(program, on);
  placementCommands(program, on, common);
  addDataCommands(program, on);
  addQueueCommands(program, on);
  addScheduleCommands(program, on);
  addRoutingCommands(program, on);
  addMirrorCommands(program, on);
  addConnectionCommands(program, on);
  addAccessCommands(program, on);
  addBackupCommands(program, on);
  addTierCommands(program, on);
  addShellCommands(program);
  completeCommands(program);
  return program;
}

/** Adds what all commands share. Commander copies settings only to commands that it made itself. */
function completeCommands(command: Command): void {
  for (const each of command.commands) {
    each.copyInheritedSettings(command);
    // Its hook refuses them with a better message.
    if (each.name() === 'produce') each.allowExcessArguments();
    addOutputShorthands(each);
    completeCommands(each);
  }
}
