/** Declares `flotilla explain`, `doctor` and `top`, the commands that diagnose a cluster. */
import { Command } from 'commander';
import type { DoctorOptions } from './commands/doctor.ts';
import type { TopOptions } from './commands/top.ts';
import { choice, duration, wholeNumber } from './option-values.ts';
import { common, examples } from './program-shared.ts';
import type { On } from './program-shared.ts';

function topCommand(on: On): Command {
  const top = common(new Command('top').description('show live rates, lag and leaders by node, topic and queue'))
    .option('--interval <seconds>', 'time between samples', duration('--interval', 's', 0.1, 3600), 2)
    .option(
      '--sort <order>',
      'order of topics and queues: rate, lag or name',
      choice('--sort', ['rate', 'lag', 'name']),
      'rate',
    )
    .option(
      '-n, --limit <count>',
      'most topics and most queues to show (default: all that fit)',
      wholeNumber('--limit', 1, 1_000_000),
    )
    .option('--internal', 'include internal topics');
  examples(top, ['top', 'top --sort lag --limit 10 -o json']);
  on(top, async (context) => (await import('./commands/top.ts')).top(context, top.opts<TopOptions>()));
  return top;
}

export function inspectCommands(on: On): readonly Command[] {
  const load = () => import('./commands/explain.ts');
  const explain = new Command('explain').description(
    'show recent changes of the cluster, a partition, a group or a queue, with their causes',
  );
  const subject = (name: string, description: string, limit = 'number of latest entries to show'): Command =>
    common(explain.command(name).description(description)).option(
      '-n, --limit <count>',
      limit,
      wholeNumber('--limit', 1, 1000),
      20,
    );
  const cluster = subject('cluster', 'show controller elections, fencings and demotions with their causes');
  on(cluster, async (context, _args, { limit }) => (await load()).explainCluster(context, Number(limit)));
  const partition = subject('partition', 'show leader, ISR and replica changes with their causes')
    .argument('<topic>')
    .argument('<index>', 'partition number', wholeNumber('<index>', 0, 2 ** 31 - 1));
  examples(partition, ['explain partition orders 3']);
  on(partition, async (context, [topic = '', index], { limit }) =>
    (await load()).explainPartition(context, topic, Number(index), Number(limit)),
  );
  const group = subject('group', 'show rebalances with their causes').argument('<group>');
  examples(group, ['explain group billing']);
  on(group, async (context, [name = ''], { limit }) => (await load()).explainGroup(context, name, Number(limit)));
  const queue = subject('queue', 'show the messages that keep returning from their consumers', 'most messages to show')
    .argument('<queue>')
    .option('-g, --group <group>', 'the subscription of this group, on a topic with subscriptions');
  examples(queue, ['explain queue emails']);
  on(queue, async (context, [name = ''], { limit }) =>
    (await load()).explainQueue(context, name, queue.opts<{ group?: string }>().group, Number(limit)),
  );
  const doctor = common(
    new Command('doctor').description(
      'check nodes, settings and consumers, and suggest fixes; exits with 10 on an error',
    ),
  )
    .option('--strict', 'exit with 10 on a warning too')
    .option(
      '--stuck-after <seconds>',
      'observe groups whose next record is older than this',
      duration('--stuck-after', 's', 0, 31_536_000),
      60,
    )
    .option('--observe <seconds>', 'time to wait for such a group to commit', duration('--observe', 's', 0, 3600), 10);
  on(doctor, async (context) => (await import('./commands/doctor.ts')).doctor(context, doctor.opts<DoctorOptions>()));
  return [explain, doctor, topCommand(on)];
}
