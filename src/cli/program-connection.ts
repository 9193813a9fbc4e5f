/** Arguments and help texts of the `flotilla connection` commands. */
import type { Command } from 'commander';
import { common, examples } from './program-shared.ts';
import type { On } from './program-shared.ts';

const load = () => import('./commands/connection.ts');

export function addConnectionCommands(program: Command, on: On): void {
  const connection = program.command('connection').description('list and close client connections, on all ports');
  const list = common(connection.command('list').description('list connections with their users and rates'))
    .option('--protocol <name>', 'only this protocol, such as kafka or amqp')
    .option('--of-user <name>', "only this user's connections")
    .option('--consumers', 'list consumers, with prefetch and unacknowledged counts')
    .option('--queue <name>', 'show only the consumers of this queue or topic');
  examples(list, ['connection list --protocol amqp', 'connection list --queue emails']);
  on(list, async (context, _args, options) => (await load()).listConnections(context, options));
  const close = common(
    connection.command('close').description('close connections; unacknowledged messages return to their queues'),
  )
    .argument('[id...]')
    .option('--of-user <name>', "close all of this user's connections")
    .option('--reason <text>', 'close reason, sent to the client if its protocol has one');
  for (const command of [list, close])
    command.option('--admin <addresses>', "host:port list of admin ports, for when Kafka's port is at max.connections");
  examples(close, ['connection close 2-17-k3x9a', "connection close --of-user billing --reason 'password rotated'"]);
  on(close, async (context, ids, options) => (await load()).closeConnections(context, ids, options));
}
