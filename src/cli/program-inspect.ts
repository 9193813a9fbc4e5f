/** Declares `flotilla explain` and `flotilla doctor`, the commands that diagnose a cluster. */
import { Command } from 'commander';
import type { DoctorOptions } from './commands/doctor.ts';
import { duration, wholeNumber } from './option-values.ts';
import { common, examples } from './program-shared.ts';
import type { On } from './program-shared.ts';

export function inspectCommands(on: On): readonly Command[] {
  const load = () => import('./commands/explain.ts');
  const explain = new Command('explain').description('show recent changes of a partition or group, with their causes');
  const subject = (name: string, description: string): Command =>
    common(explain.command(name).description(description)).option(
      '-n, --limit <count>',
      'number of latest entries to show',
      wholeNumber('--limit', 1, 1000),
      20,
    );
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
  return [explain, doctor];
}
