/** Arguments and help texts of the `flotilla exchange`, `binding`, `vhost`, `policy` and `definitions` commands. */
import type { Command } from 'commander';
import { gather, wholeNumber } from './option-values.ts';
import { common, examples } from './program-shared.ts';
import type { On } from './program-shared.ts';

const load = () => import('./commands/routing.ts');
const ARGUMENT = [
  '-a, --arg <key=value>',
  'an argument (repeatable); a value that is valid JSON is read as JSON',
  gather,
] as const;

const add = (parent: Command, name: string, description: string): Command =>
  common(parent.command(name).description(description));
const inVhost = (command: Command): Command => command.option('--vhost <name>', 'the virtual host (default /)');
const list = (parent: Command, description: string): Command =>
  add(parent, 'list', description).option('--vhost <name>', 'only this virtual host');

function exchangeCommands(exchange: Command, on: On): void {
  on(list(exchange, 'list exchanges'), async (context, _args, options) =>
    (await load()).listExchanges(context, options),
  );
  const create = inVhost(add(exchange, 'create', 'create an exchange').argument('<name>'))
    .option(
      '-t, --type <type>',
      'direct, topic, fanout, headers, x-consistent-hash, x-modulus-hash or x-delayed-message',
      'direct',
    )
    .option('--auto-delete', 'delete it when its last binding is deleted')
    .option('--internal', 'only other exchanges may publish to it')
    .option(...ARGUMENT);
  examples(create, ['exchange create events --type topic --arg alternate-exchange=unrouted']);
  on(create, async (context, [name = ''], options) => (await load()).createExchange(context, name, options));
  const remove = inVhost(add(exchange, 'delete', 'delete an exchange and its bindings').argument('<name>'));
  remove.option('--if-unused', 'refuse if it has bindings');
  on(remove, async (context, [name = ''], options) => (await load()).deleteExchange(context, name, options));
}

function bindingCommands(binding: Command, on: On): void {
  const listed = list(binding, 'list bindings')
    .option('--source <exchange>', 'only those from this exchange')
    .option('--destination <name>', 'only those to this queue or exchange');
  on(listed, async (context, _args, options) => (await load()).listBindings(context, options));
  const changes = [
    ['create', 'route messages from an exchange to a queue, a topic or another exchange'],
    ['delete', 'delete the binding with exactly this key and these arguments'],
  ] as const;
  for (const [verb, description] of changes) {
    const command = inVhost(add(binding, verb, description).argument('<exchange>').argument('<destination>'))
      .option('-k, --key <key>', 'the routing key or pattern (default: empty)')
      .option('--to-exchange', 'the destination is an exchange')
      .option(...ARGUMENT);
    examples(command, [`binding ${verb} events invoices --key 'order.*'`]);
    on(command, async (context, ends, options) => (await load()).changeBinding(context, verb, ends, options));
  }
}

function vhostCommands(vhost: Command, on: On): void {
  on(add(vhost, 'list', 'list virtual hosts'), async (context) => (await load()).listVhosts(context));
  const create = add(vhost, 'create', 'create a virtual host').argument('<name>');
  on(create, async (context, [name = '']) => (await load()).createVhost(context, name));
  const remove = add(vhost, 'delete', 'delete a virtual host with its queues and their messages').argument('<name>');
  on(remove, async (context, [name = '']) => (await load()).deleteVhost(context, name));
}

function policyCommands(policy: Command, on: On): void {
  on(list(policy, 'list policies'), async (context, _args, options) => (await load()).listPolicies(context, options));
  const set = inVhost(add(policy, 'set', 'create or replace a policy').argument('<name>'))
    .argument('<pattern>', 'a regular expression for the names of queues or exchanges')
    .argument('<key=value...>', "RabbitMQ's policy keys")
    .option('--apply-to <target>', 'all (default), exchanges, queues, classic_queues, quorum_queues or streams')
    .option(
      '--priority <number>',
      'of several matching policies, the highest applies (default 0)',
      wholeNumber('--priority', -(2 ** 31), 2 ** 31 - 1),
    );
  examples(set, ["policy set expiry '^jobs' message-ttl=60000 dead-letter-exchange=expired"]);
  on(set, async (context, _args, options) => (await load()).setPolicy(context, set.args, options));
  const remove = inVhost(add(policy, 'delete', 'delete a policy').argument('<name>'));
  on(remove, async (context, [name = ''], options) => (await load()).deletePolicy(context, name, options));
}

function definitionCommands(definitions: Command, on: On): void {
  const commands = () => import('./commands/definitions.ts');
  const exported = add(definitions, 'export', 'print topics, queues, routing, configs and ACLs as JSON').option(
    '--no-schedules',
    'leave out the schedules',
  );
  on(exported, async (context, _arguments, options) => (await commands()).exportDefinitions(context, options));
  const imported = add(definitions, 'import', 'create and update what a file defines; nothing is deleted')
    .argument('<file>', 'an export of Flotilla or RabbitMQ')
    .option('--dry-run', 'only report what would change')
    .option('--users', "also import RabbitMQ's users and their permissions")
    .option('--parameters', "also import RabbitMQ's operator policies, limits and other parameters")
    .option('--no-acls', 'leave out the ACLs')
    .option('--vhost <name>', 'the virtual host of items that name none');
  examples(imported, ['definitions import rabbitmq.json --dry-run']);
  on(imported, async (context, [file = ''], options) => (await commands()).importDefinitions(context, file, options));
}

export function addRoutingCommands(program: Command, on: On): void {
  exchangeCommands(program.command('exchange').description('manage the exchanges of AMQP and STOMP clients'), on);
  bindingCommands(program.command('binding').description('manage the bindings of exchanges'), on);
  vhostCommands(program.command('vhost').description('manage virtual hosts'), on);
  policyCommands(program.command('policy').description("manage RabbitMQ's policies for queues and exchanges"), on);
  definitionCommands(program.command('definitions').description('export and import definitions'), on);
}
