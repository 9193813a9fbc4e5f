/** Arguments and help texts of the `flotilla schedule` commands. */
import type { Command } from 'commander';
import { choice, gather, wholeNumber } from './option-values.ts';
import { common, examples } from './program-shared.ts';
import type { On } from './program-shared.ts';

export function addScheduleCommands(program: Command, on: On): void {
  const load = () => import('./commands/schedule.ts');
  const schedule = program
    .command('schedule')
    .description('send messages to a queue on a cron schedule or an interval');
  const set = common(schedule.command('set').description('create or replace a schedule'))
    .argument('<queue>')
    .argument('<name>')
    .argument('<message>')
    .option('--cron <expression>', '5 fields, or 6 with seconds first')
    .option('--every <duration>', 'an interval of at least 1s, counted from now')
    .option('--time-zone <zone>', 'for --cron, such as Europe/Paris (default UTC)')
    .option(
      '--missed <policy>',
      'of runs that are over a minute late, send: latest (default), skip or all',
      choice('--missed', ['latest', 'skip', 'all']),
    )
    .option('--priority <number>', '0 is the most urgent (default 1024)', wholeNumber('--priority', 0, 2 ** 32 - 1))
    .option('--ttl <duration>', 'dead-letter a run if it waits longer than this')
    .option('--tag <tag>', 'tag for subscription filters')
    .option('-H, --header <key=value>', 'add a header (repeatable)', gather);
  examples(set, [
    `schedule set emails digest '{"kind":"digest"}' --cron '0 8 * * 1-5' --time-zone Europe/Paris`,
    'schedule set jobs cleanup cleanup --every 15m --missed skip',
  ]);
  on(set, async (context, [queue = '', name = '', message = ''], options) =>
    (await load()).setSchedule(context, queue, name, message, options),
  );
  const list = common(schedule.command('list').description('list the schedules of a queue').argument('<queue>'));
  on(list, async (context, [queue = '']) => (await load()).listSchedules(context, queue));
  const remove = common(schedule.command('delete').description('delete a schedule; its enqueued runs stay'))
    .argument('<queue>')
    .argument('<name>');
  on(remove, async (context, [queue = '', name = '']) => (await load()).deleteSchedule(context, queue, name));
}
