/** Definitions of the commands that move partitions: move, rebalance, drain, decommission, and those of Autopilot. */
import { Option } from 'commander';
import type { Command } from 'commander';
import { choice, duration, parseRate, wholeNumber } from './option-values.ts';
import type { On } from './program-shared.ts';

const INT32_MAX = 2 ** 31 - 1;
const MAINTENANCE_MAX_S = 30 * 86_400;
const parseMode = choice('[mode]', ['off', 'repair', 'balance']);
const loadAutopilot = () => import('./commands/autopilot.ts');
const load = () => import('./commands/placement.ts');

function throttleOption(): Option {
  return new Option('--throttle <rate>', 'bytes per second and node for all moves, such as 50MB; 0 for no limit')
    .argParser(parseRate)
    .conflicts('cancel');
}

function moveOptions(command: Command, dryRun = 'only check and show the moves'): Command {
  return command
    .addOption(throttleOption())
    .option('--dry-run', dryRun)
    .option('--no-wait', 'exit once the moves have started');
}

export function placementCommands(program: Command, on: On, common: (command: Command) => Command): void {
  const add = (parent: string, name: string, description: string): Command =>
    common(
      (program.commands.find((each) => each.name() === parent) ?? program.command(parent))
        .command(name)
        .description(description),
    );
  const move = moveOptions(add('partition', 'move', 'move a partition to other nodes'))
    .argument('<topic>')
    .argument('<index>', 'partition number', wholeNumber('<index>', 0, INT32_MAX))
    .option(
      '--to <nodes>',
      'comma-separated node ids; the first is the preferred leader, unless leader.preferred.racks prefers another',
      (text) => text.split(',').map((id) => wholeNumber('--to', 0, INT32_MAX)(id.trim())),
    )
    .option('--cancel', 'return to the original replicas');
  on(move, async (context, [topic = '', index], options) =>
    (await load()).movePartition(context, { topic, partition: Number(index) }, options),
  );
  const moves = add('partition', 'moves', 'list, follow, throttle or cancel the moves in progress')
    .addOption(throttleOption())
    .addOption(new Option('--wait', 'show progress until they complete').conflicts('cancel'))
    .option('--cancel', 'cancel all of them');
  on(moves, async (context, _args, options) => (await load()).listMoves(context, options));
  on(
    moveOptions(add('cluster', 'rebalance', 'spread replicas evenly over racks, machines and workers')),
    async (context, _args, options) => (await load()).rebalance(context, options),
  );
  const onNode = (name: string, description: string): Command =>
    moveOptions(add('node', name, description))
      .argument('<id>', 'node id', wholeNumber('<id>', 0, INT32_MAX))
      .option('--machine', 'include all workers of its machine');
  const drain = onNode('drain', 'move all replicas off a node and keep new ones away').option(
    '--cancel',
    'cancel the moves and let the node take replicas again',
  );
  on(drain, async (context, [id], options) => (await load()).drainNode(context, Number(id), options));
  on(
    onNode('decommission', 'drain a node, remove its vote, and unregister it if it is down'),
    async (context, [id], options) => (await load()).decommissionNode(context, Number(id), options),
  );
  autopilotCommands(add, on);
}

function autopilotCommands(add: (parent: string, name: string, description: string) => Command, on: On): void {
  const autopilot = add('cluster', 'autopilot', 'show or set what the cluster repairs and balances by itself')
    .argument('[mode]', 'off, repair or balance', parseMode)
    .option('--dry-run', 'only list the moves that the mode would start');
  on(autopilot, async (context, [mode], options: { readonly dryRun?: boolean }) =>
    (await loadAutopilot()).autopilot(
      context,
      mode === undefined ? undefined : parseMode(mode),
      options.dryRun === true,
    ),
  );
  const maintenance = add('node', 'maintenance', 'keep Autopilot from replacing a stopped node')
    .argument('<id>', 'node id', wholeNumber('<id>', 0, INT32_MAX))
    .option('--for <duration>', 'how long, such as 4h; at most 30d', duration('--for', 's', 1, MAINTENANCE_MAX_S))
    .option('--end', 'end the maintenance now');
  on(maintenance, async (context, [id], options) => (await loadAutopilot()).maintenance(context, Number(id), options));
  const unpin = add('partition', 'unpin', 'let Autopilot move partitions that were placed by hand')
    .argument('<topic>')
    .argument('[index]', 'partition number (default: all)', wholeNumber('[index]', 0, INT32_MAX));
  on(unpin, async (context, [topic = '', index]) =>
    (await loadAutopilot()).unpin(context, topic, index === undefined ? undefined : Number(index)),
  );
}

/** Adds `--replication-factor` to `topic alter`. */
export function replicationFactorOptions(alter: Command): void {
  const factor = new Option('-r, --replication-factor <count>', 'new number of replicas per partition').argParser(
    wholeNumber('--replication-factor', 1, 32),
  );
  const known = alter.options.length;
  const dryRun = 'only show the moves, or what the configs would delete, fail or stop';
  for (const option of moveOptions(alter.addOption(factor), dryRun).options.slice(known))
    option.conflicts(option.long === '--dry-run' ? 'partitions' : ['partitions', 'config', 'deleteConfig']);
}
