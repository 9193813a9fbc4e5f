/** The commands of this machine: up, down, node, and the tools that need no cluster (wire, log, chaos). */
import { Command } from 'commander';
import type { RecoverOptions } from './commands/cluster-recover.ts';
import type { RescueFlags } from './commands/cluster-rescue.ts';
import type { SalvageOptions } from './commands/cluster-salvage.ts';
import type { LocalNodeOptions } from './commands/local-nodes.ts';
import { CliError, EXIT } from './exit-code.ts';
import { LOCAL_NODES_MAX } from './local-cluster.ts';
import { choice, gather, wholeNumber } from './option-values.ts';
import type { Format } from './output.ts';
import { withOutput } from './program-shared.ts';
import { certCommand } from './program-cert.ts';
import { faultCommands } from './program-fault.ts';
import { logStatusCommand } from './program-log-status.ts';
import { embeddedLogCommands } from './program-log.ts';

export type SetExitCode = (code: number) => void;

const PORT_MAX = 64_000;

interface UpFlags {
  readonly nodes?: number;
  readonly workers?: string;
  readonly basePort?: number;
  readonly data?: string;
  readonly temp?: boolean;
  readonly secure?: boolean;
  readonly requireTls?: boolean;
  readonly restartNodes?: boolean;
  readonly chaos?: boolean;
  readonly protocols?: string;
  readonly remoteStorage?: string;
  readonly detach?: boolean;
  readonly config?: readonly string[];
  readonly set?: readonly string[];
  readonly output: Format;
}

/** The options as a command line again, for the `up` in the background. */
function upArguments(flags: UpFlags, settings: readonly string[]): readonly string[] {
  return [
    ...(flags.nodes === undefined ? [] : ['--nodes', String(flags.nodes)]),
    ...(flags.basePort === undefined ? [] : ['--base-port', String(flags.basePort)]),
    ...(flags.data === undefined ? [] : ['--data', flags.data]),
    ...(flags.secure === undefined ? [] : [flags.secure ? '--secure' : '--no-secure']),
    ...(flags.requireTls === undefined ? [] : [flags.requireTls ? '--require-tls' : '--no-require-tls']),
    ...(flags.temp === true ? ['--temp'] : []),
    ...(flags.restartNodes === true ? ['--restart-nodes'] : []),
    ...(flags.chaos === true ? ['--chaos'] : []),
    ...settings.flatMap((setting) => ['-X', setting]),
  ];
}

function upCommand(setExitCode: SetExitCode): Command {
  return withOutput(new Command('up').description('start a local cluster'))
    .option(
      '-n, --nodes <count>',
      'number of nodes of a new cluster (default 3)',
      wholeNumber('--nodes', 1, LOCAL_NODES_MAX),
    )
    .option('--workers <count>', 'worker processes of each node (default 1)')
    .option(
      '--base-port <port>',
      'first Kafka port, or 0 for free ports (default 9092); peer ports start 100 higher, admin ports 552 higher',
      wholeNumber('--base-port', 0, PORT_MAX),
    )
    .option(
      '--data <directory>',
      'directory for data and logs (default ./flotilla-data); an existing cluster in it is restarted',
    )
    .option('--temp', 'use a temporary directory and delete it on exit')
    .option('--restart-nodes', 'restart nodes that exit')
    .option('--secure', 'use TLS, logins and ACLs, with a new CA and admin user')
    .option('--no-secure', 'restart a secure cluster without them')
    .option('--require-tls', 'like --secure, with TLS on the ports of all protocols')
    .option('--no-require-tls', 'restart a --require-tls cluster with --secure only')
    .option('--chaos', 'accept faults from `flotilla fault` and the console; for tests only')
    .option('--protocols <list>', 'also serve these protocols, such as beanstalk; or all, or none')
    .option('--remote-storage <directory>', 'store for tiered topics; the directory is created if it is missing')
    .option('--detach', 'run in the background; stop with `flotilla down`')
    .option('--config <key=value>', 'setting for all nodes; {id} expands to the node id (repeatable)', gather)
    .option('-X, --set <key=value>', 'same as --config', gather)
    .addHelpText(
      'after',
      '\nExamples:\n  $ flotilla up\n  $ flotilla up --nodes 1 --temp --base-port 0 -o json\n  $ flotilla up --config flush=os --detach',
    )
    .action(async (flags: UpFlags) => {
      const protocols = flags.protocols === undefined ? [] : [`protocols=${flags.protocols}`];
      const workers = flags.workers === undefined ? [] : [`workers=${flags.workers}`];
      const given = [...(flags.config ?? []), ...(flags.set ?? [])];
      const store =
        flags.remoteStorage === undefined
          ? []
          : [await (await import('./up/local-store.ts')).localStore(flags.remoteStorage, given)];
      const settings = [...given, ...protocols, ...workers, ...store];
      if (flags.detach === true) {
        const { upDetached } = await import('./commands/local.ts');
        const { data, temp, output: format } = flags;
        return setExitCode(
          await upDetached({
            ...(data === undefined ? {} : { data }),
            nodes: flags.nodes,
            temp: temp === true,
            format,
            args: upArguments(flags, settings),
          }),
        );
      }
      const { up } = await import('./commands/up.ts');
      const {
        output: format,
        config: _config,
        set: _set,
        detach: _detach,
        protocols: _protocols,
        workers: _workers,
        remoteStorage: _remoteStorage,
        ...rest
      } = flags;
      setExitCode(await up({ ...rest, format, config: settings }));
    });
}

function workerCount(text: string): string {
  if (text === 'auto' || /^[1-9]\d*$/.test(text)) return text;
  throw new CliError(EXIT.usage, `--workers: "${text}" is neither a positive whole number nor auto`);
}

function nodeCommand(): Command {
  const node = new Command('node').description('run a single node in the foreground, or manage the nodes of a cluster');
  node
    .option(
      '--config <file or key=value>',
      'YAML file, Kafka .properties file or a single setting (repeatable)',
      gather,
    )
    .option('-X, --set <key=value>', 'set a node setting (repeatable)', gather)
    .option('--workers <count>', 'number of worker processes, or auto for one per core (default 1)', workerCount)
    .addHelpText(
      'after',
      '\nExamples:\n  $ flotilla node --config node1.yaml\n  $ flotilla node --config node1.yaml --workers auto\n  $ flotilla node -X node.id=1 -X data.dir=./data\n  $ flotilla node list\n  $ flotilla node stop controller\n  $ flotilla node start',
    )
    .action(
      async (flags: {
        readonly config?: readonly string[];
        readonly set?: readonly string[];
        readonly workers?: string;
      }) => {
        const args = [
          ...(flags.config ?? []).flatMap((text) => ['--config', text]),
          ...(flags.set ?? []).flatMap((text) => ['-X', text]),
          ...(flags.workers === undefined ? [] : ['-X', `workers=${flags.workers}`]),
        ];
        // The node's own program, in this process.
        process.argv.splice(2, process.argv.length, ...args);
        await import('../node/entry/index.ts');
        await new Promise(() => undefined);
      },
    );
  addLocalNodeCommands(node);
  return node;
}

function addLocalNodeCommands(node: Command): void {
  const load = () => import('./commands/local-nodes.ts');
  const id = wholeNumber('<id>', 0, 2 ** 31 - 1);
  const words = (texts: readonly string[]): string[] => texts.flatMap((text) => text.split(','));
  const local = (name: string, description: string): Command =>
    withOutput(node.command(name).description(description)).option(
      '--data <directory>',
      'cluster directory (default: the cluster last started from this directory)',
    );
  local('list', 'list the nodes of the local cluster').action(async (flags: LocalNodeOptions) =>
    (await load()).listLocalNodes(flags),
  );
  local('start', 'start stopped nodes of the local cluster')
    .argument('[ids...]', 'node ids (default: every stopped node)')
    .action(async (ids: readonly string[], flags: LocalNodeOptions) =>
      (await load()).startLocalNodes(words(ids).map(id), flags),
    );
  local('stop', 'shut down nodes of the local cluster')
    .argument('<ids...>', 'node ids, or "controller"')
    .action(async (ids: readonly string[], flags: LocalNodeOptions) => {
      const given = words(ids).map((text) => {
        if (text === 'controller') return text;
        if (/^\d+$/.test(text)) return id(text);
        throw new CliError(EXIT.usage, `"${text}" is neither a node id nor "controller"`, 'see `flotilla node list`');
      });
      await (await load()).stopLocalNodes(given, flags);
    });
  local('add', 'start one more node and join it to the local cluster').action(async (flags: LocalNodeOptions) => {
    // Commander gives the options of `node` to it, wherever they stand.
    const [option] = Object.keys(node.opts());
    if (option !== undefined)
      throw new CliError(EXIT.usage, `node add takes no --${option}`, 'a new node gets the settings of `flotilla up`');
    await (await load()).addLocalNode(flags);
  });
}

export function rescueCommand(): Command {
  return withOutput(
    new Command('rescue').description('bring a cluster back from its surviving data directories (offline)'),
  )
    .argument('[directories...]', 'data.dir of each stopped survivor, or the directory of `up`; ID=DIR names its node')
    .option('--accept-loss', 'apply the plan; without it, nothing is changed')
    .option('--write-report <file>', 'describe these directories, for a plan that is made on another machine')
    .option('--reports <files...>', 'make the plan from the reports of all machines')
    .option('--write-plan <file>', 'save the plan, to apply it on each machine')
    .option('--plan <file>', 'use this saved plan')
    .option(
      '--metadata-of <id>',
      "after an earlier forced quorum: keep this node's side",
      wholeNumber('--metadata-of', 0, 2 ** 31 - 1),
    )
    .option('--metadata-from <id=dir...>', "copies of other machines' metadata logs, if the plan asks for them")
    .action(async (directories: readonly string[], flags: RescueFlags) => {
      const failure = await (await import('./commands/tools.ts')).clusterRescue(directories, flags);
      if (failure !== null) throw new CliError(failure.exitCode, failure.message, failure.next);
    });
}

export function recoverCommand(): Command {
  const id = (name: string): ((text: string) => number) => wholeNumber(name, 0, 2 ** 31 - 1);
  return withOutput(new Command('recover').description('rescue a cluster that has one surviving node (offline)'))
    .requiredOption('--data-dir <directory>', 'data directory of a stopped, surviving node')
    .requiredOption('--node <id>', 'id of that node', id('--node'))
    .requiredOption(
      '--survivors <ids>',
      'ids of all nodes that still have their data; for several, use `cluster rescue`',
      (text) => text.split(',').map(id('--survivors')),
    )
    .option('--accept-loss', 'apply the plan; without it, only show what may be lost')
    .action(async (flags: RecoverOptions) => {
      const failure = await (await import('./commands/tools.ts')).clusterRecover(flags);
      if (failure !== null) throw new CliError(failure.exitCode, failure.message, failure.next);
    });
}

export function salvageCommand(): Command {
  return withOutput(new Command('salvage').description('build a new data directory from a damaged one (offline)'))
    .requiredOption('--data-dir <directory>', 'data directory of a stopped node; it is only read')
    .requiredOption('--node <id>', 'id of that node', wholeNumber('--node', 0, 2 ** 31 - 1))
    .option('--to <directory>', 'directory to create (default: the old name with .salvaged)')
    .option('--new-quorum', 'make it the only voter; use it on one node, and only if no node can start')
    .option('--metadata-from <dirs...>', 'with --new-quorum: data directories of other nodes, to complete the metadata')
    .option('--accept-loss', 'let the node join a forced quorum that lacks some of its metadata')
    .action(async (flags: SalvageOptions) => {
      const failure = await (await import('./commands/tools.ts')).clusterSalvage(flags);
      if (failure !== null) throw new CliError(failure.exitCode, failure.message, failure.next);
    });
}

function downCommand(setExitCode: SetExitCode): Command {
  return withOutput(new Command('down').description('stop the local cluster'))
    .option('--data <directory>', 'cluster directory (default: the cluster last started from this directory)')
    .action(async (flags: { readonly data?: string; readonly output: Format }) => {
      const { down } = await import('./commands/local.ts');
      setExitCode(await down({ ...flags, format: flags.output }));
    });
}

function wireCommand(): Command {
  const wire = new Command('wire').description('convert Kafka protocol messages between hex and JSON');
  for (const way of ['decode', 'encode'] as const) {
    wire
      .command(way)
      .description(
        way === 'decode'
          ? 'decode the "hex" field of each JSON line on standard input'
          : 'encode the "json" field of each JSON line on standard input',
      )
      .addHelpText(
        'after',
        `\nExample:\n  $ echo '{"api":"ApiVersions","type":"request","version":0,${way === 'decode' ? '"hex":""' : '"json":{}'}}' | flotilla wire ${way}`,
      )
      .action(async () => (await import('./commands/tools.ts')).wire(way));
  }
  return wire;
}

function logCommand(setExitCode: SetExitCode): Command {
  const log = new Command('log').description('run and use an embedded log, or inspect files in a data directory');
  for (const command of embeddedLogCommands()) log.addCommand(command);
  log.addCommand(logStatusCommand(setExitCode));
  log
    .command('dump')
    .description('print the contents of segment, index, checkpoint, journal and snapshot files')
    .argument('<files...>')
    .option('-o, --output <format>', 'output format: table or jsonl', choice('--output', ['table', 'jsonl']), 'table')
    .option('--records', 'also print the records in each batch')
    .addHelpText('after', '\nExample:\n  $ flotilla log dump flotilla-data/node-1/logs/*/*.log --records -o jsonl')
    .action(
      async (files: readonly string[], flags: { readonly output: 'table' | 'jsonl'; readonly records?: boolean }) => {
        const { logDump } = await import('./commands/tools.ts');
        setExitCode(await logDump(files, { output: flags.output, records: flags.records === true }));
      },
    );
  return log;
}

/** Listed here; `run.ts` hands it over before options are read. */
function chaosCommand(): Command {
  return new Command('chaos')
    .description('test clusters with simulated and real faults: run, replay, exec, live, damage, mutants, explore')
    .argument('[arguments...]', 'see `flotilla chaos --help`')
    .helpOption(false);
}

export function localCommands(setExitCode: SetExitCode): readonly Command[] {
  return [
    upCommand(setExitCode),
    downCommand(setExitCode),
    nodeCommand(),
    certCommand(),
    wireCommand(),
    logCommand(setExitCode),
    faultCommands(setExitCode),
    chaosCommand(),
  ];
}
