/** Definitions of the commands that move partitions: move, rebalance, drain and decommission. */
import { Option } from 'commander';
import type { Command } from 'commander';
import { parseRate, wholeNumber } from './option-values.ts';
import type { On } from './program-shared.ts';

const INT32_MAX = 2 ** 31 - 1;
const load = () => import('./commands/placement.ts');

function throttleOption(): Option {
  return new Option('--throttle <rate>', 'bytes per second and node for all moves, such as 50MB; 0 for no limit')
    .argParser(parseRate)
    .conflicts('cancel');
}

function moveOptions(command: Command): Command {
  return command
    .addOption(throttleOption())
    .option('--dry-run', 'only check and show the moves')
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
    .option('--to <nodes>', 'comma-separated node ids, preferred leader first', (text) =>
      text.split(',').map((id) => wholeNumber('--to', 0, INT32_MAX)(id.trim())),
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
}

/** Adds `--replication-factor` to `topic alter`. */
export function replicationFactorOptions(alter: Command): void {
  const factor = new Option('-r, --replication-factor <count>', 'new number of replicas per partition').argParser(
    wholeNumber('--replication-factor', 1, 32),
  );
  const known = alter.options.length;
  for (const option of moveOptions(alter.addOption(factor)).options.slice(known))
    option.conflicts(['partitions', 'config', 'deleteConfig']);
}
