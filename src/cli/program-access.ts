/** Definitions of the `flotilla user` and `flotilla acl` commands. */
import type { Command } from 'commander';
import { gather } from './option-values.ts';
import { common, examples, withDryRun } from './program-shared.ts';
import type { On } from './program-shared.ts';

export function addAccessCommands(program: Command, on: On): void {
  userCommands(program.command('user').description('manage users and their passwords'), on);
  aclCommands(program.command('acl').description('manage access control lists'), on);
}

function userCommands(user: Command, on: On): void {
  const load = () => import('./commands/user.ts');
  const descriptions = {
    create: 'create a user',
    update: 'replace the password of a user and close its connections',
  } as const;
  for (const action of ['create', 'update'] as const) {
    const command = user
      .command(`${action} <name>`)
      .description(descriptions[action])
      .option(
        '--password-file <file>',
        'read the password from a file, or from standard input with - (default: generate and print one)',
      )
      .option('--iterations <count>', 'SCRAM iterations, 4096 to 16384', '4096');
    examples(common(command), [`user ${action} alice`, `user ${action} alice --password-file alice.txt`]);
    on(command, async (context, [name = ''], options) => (await load()).userSet(context, action, name, options));
  }
  const remove = user.command('delete <name>').description('delete a user and close its connections');
  on(examples(withDryRun(common(remove)), ['user delete alice']), async (context, [name = ''], options) =>
    (await load()).userDelete(context, name, options),
  );
  const list = user.command('list').description('list users');
  on(examples(common(list), ['user list']), async (context) => (await load()).userList(context));
}

function aclCommands(acl: Command, on: On): void {
  const load = () => import('./commands/acl.ts');
  const define = (name: string, description: string): Command =>
    acl
      .command(name)
      .description(description)
      .option('--principal <name>', 'user name, with or without User: in front; * is everyone', gather)
      .option('--operation <names>', 'comma-separated operations, such as read, write, describe or all', gather)
      .option('--topic <name>', 'topic; * is every topic', gather)
      .option('--group <name>', 'consumer group; * is every group', gather)
      .option('--transactional-id <id>', 'transactional id; * is every id', gather)
      .option('--cluster', 'the cluster')
      .option('--host <address>', 'IP address of the client', gather);
  const change = (name: string, description: string): Command =>
    define(name, description)
      .option('--prefixed', 'the resource names are prefixes')
      .option('--deny', 'deny rules instead of allow rules');

  const add = examples(withDryRun(common(change('add', 'add ACLs'))), [
    'acl add --principal alice --operation write --topic orders',
    'acl add --principal bob --operation read --topic shop. --group shop. --prefixed',
    'acl add --principal carol --operation read --topic exchange:amq.topic:prices',
  ]);
  on(add, async (context, _args, options) => (await load()).aclAdd(context, options));
  const remove = change('remove', 'remove the matching ACLs').option('--dry-run', 'only show what would be removed');
  examples(common(remove), ['acl remove --principal alice --topic orders']);
  on(remove, async (context, _args, options) => (await load()).aclRemove(context, options));
  const list = examples(common(define('list', 'list ACLs')), ['acl list --topic orders']);
  on(list, async (context, _args, options) => (await load()).aclList(context, options));
  const check = common(define('check', 'show whether an operation is allowed, and which rule decides'));
  examples(check, ['acl check --principal alice --operation read --topic orders']);
  on(check, async (context, _args, options) => (await load()).aclCheck(context, options));
}
