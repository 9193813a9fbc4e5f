/** The arguments and options of the commands that run, use and manage an embedded log. Their code is loaded when they run. */
import { Command, Option } from 'commander';
import { choice, duration, gather, wholeNumber } from './option-values.ts';
import { examples, withOutput } from './program-shared.ts';

const ID_MAX = 2 ** 31 - 1;
const load = () => import('./embedded-log/index.ts');
const offset = (name: string): ((text: string) => number) => wholeNumber(name, 0, Number.MAX_SAFE_INTEGER);
const list = (text: string, before: readonly string[] = []): string[] => [
  ...before,
  ...text.split(',').map((item) => item.trim()),
];

type Commands = Awaited<ReturnType<typeof load>>;

/** `run` gets the command's arguments and then its options. */
function define(usage: string, description: string, run: keyof Commands): Command {
  const [name = '', ...args] = usage.split(' ');
  const command = new Command(name).description(description);
  for (const argument of args) command.argument(argument);
  return command.action(async (...values: unknown[]) => {
    await Reflect.apply((await load())[run], undefined, values);
  });
}

function withNameAndTls(command: Command): Command {
  return command
    .option('--name <name>', 'name of the log', 'default')
    .option('--tls-ca <file>', 'PEM file with the CAs of the group; needs --tls-cert')
    .option('--tls-cert <file>', "PEM file with this process's certificate")
    .option('--tls-key <file>', 'PEM file with its key (default: the certificate file)')
    .option('--tls-name <name>', "DNS name in the members' certificates (repeatable; default: flotilla-node)", gather);
}

function remote(command: Command): Command {
  const servers = new Option('-s, --servers <addresses>', 'comma-separated host:port list of members');
  return withNameAndTls(command.addOption(servers.argParser(list).makeOptionMandatory())).option(
    '--timeout <duration>',
    'timeout for each request, including retries, in milliseconds or such as 5s',
    duration('--timeout', 'ms', 1, 3_600_000),
    30_000,
  );
}

function node(command: Command): Command {
  return command
    .requiredOption('--id <id>', "this node's number", wholeNumber('--id', 0, ID_MAX))
    .requiredOption('--dir <directory>', "this node's data directory")
    .requiredOption('--voters <voters>', 'comma-separated id@host:port list of the voters', list);
}

function newGroup(command: Command): Command {
  return withOutput(node(command))
    .option('--min-term <term>', 'lowest term of the new group', offset('--min-term'))
    .option('--min-index <index>', 'lowest index or offset of the new group', offset('--min-index'));
}

function serveCommand(): Command {
  const serve = withNameAndTls(
    node(define('serve', 'run one node of an embedded log until SIGINT or SIGTERM', 'serve')),
  )
    .option('--machine <file>', 'JavaScript module that exports a state machine, as default or as "machine"')
    .option('--listen <address>', "host:port to bind (default: this node's address in --voters)")
    .option('--tls-client <name>', 'common name of a client certificate to admit, or * for any (repeatable)', gather)
    .option(
      '-X, --set <key=value>',
      'set a numeric or boolean option of openLog, such as maxClients=100 (repeatable)',
      gather,
    );
  return examples(serve, ['log serve --id 1 --dir counter-1 --voters 1@127.0.0.1:7001 --machine counter.mjs']);
}

function membersCommand(): Command {
  const members = define('members', 'list the members of an embedded log, after at most one change', 'members');
  const changes = [
    new Option('--add-voter <member>', 'add id@host:port, and wait until it has caught up and votes'),
    new Option('--remove-voter <id>', 'remove a voter'),
    new Option('--add-learner <member>', 'record id@host:port as a learner'),
    new Option('--remove-learner <id>', 'forget a learner'),
  ];
  // Gathered, so that a repeated option is refused and not overwritten.
  for (const option of changes) members.addOption(option.argParser(gather));
  return members;
}

export function embeddedLogCommands(): readonly Command[] {
  const streaming = [
    define('append [entries...]', 'append the arguments as one batch, or else each line of standard input', 'append'),
    define('read', 'print the entries of a log without a machine', 'read')
      .option('--from <offset>', 'first offset (default: the start of the log)', offset('--from'))
      .option('--follow', 'wait for new entries until Ctrl-C'),
  ].map((command) =>
    command.option(
      '-o, --output <format>',
      'output format: table or jsonl',
      choice('--output', ['table', 'jsonl']),
      'table',
    ),
  );
  const single = [
    define('get <offset>', 'print one entry of a log without a machine', 'get'),
    examples(define('submit <command>', 'submit a JSON command to a state machine, and print its result', 'submit'), [
      `log submit '{"add":5}' --servers 127.0.0.1:7001`,
    ]),
    define('query <query> [argument]', 'run a named query of a state machine, with a JSON argument', 'query').option(
      '--stale',
      "read one member's state without asking the leader",
    ),
    define('transfer [id]', 'hand leadership to this voter, or to the one with the longest log', 'transfer'),
    membersCommand(),
    define('upgrade [version]', "raise the version of a group's machine, by default to the newest", 'upgrade'),
    define('backup <file>', 'write a backup of a running log to a local file', 'backup'),
  ].map(withOutput);
  return [
    serveCommand(),
    ...[...streaming, ...single].map(remote),
    newGroup(define('restore <files...>', 'fill an empty directory from backups, as a node of a new group', 'restore')),
    newGroup(
      define(
        'recover <survivor>',
        "fill an empty directory from a stopped survivor's, as a node of a new group",
        'recover',
      ),
    ),
  ];
}
