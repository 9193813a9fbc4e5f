/** Arguments and help texts of the `flotilla schema` commands. */
import type { Command } from 'commander';
import { choice, gather, wholeNumber } from './option-values.ts';
import { common, examples } from './program-shared.ts';
import type { On } from './program-shared.ts';

const load = () => import('./commands/schema.ts');

function withSchemaFile(command: Command): Command {
  return command
    .argument('<subject>', 'such as orders-value, for the values of the topic orders')
    .argument('<file>')
    .option(
      '--type <format>',
      'avro, protobuf or json (default: by the extension .avsc, .proto or .json)',
      choice('--type', ['avro', 'protobuf', 'json']),
    )
    .option('--reference <name=subject[@version]>', 'a schema that this one refers to (repeatable)', gather)
    .option('--normalize', 'unify spelling and order that have no meaning');
}

export function schemaCommands(program: Command, on: On): void {
  const schema = program.command('schema').description('manage the schema registry');
  const add = (name: string, description: string): Command => common(schema.command(name).description(description));
  const register = withSchemaFile(add('register', 'add a version to a subject'));
  examples(register, [
    'schema register orders-value order.avsc',
    'schema register orders-value order.proto --reference money.proto=money@2',
  ]);
  on(register, async (context, [subject = '', file = ''], options) =>
    (await load()).registerSchema(context, subject, file, options),
  );
  const check = withSchemaFile(add('check', 'test whether a schema could be registered; exits with 65 if not'));
  on(check, async (context, [subject = '', file = ''], options) =>
    (await load()).checkSchema(context, subject, file, options),
  );
  const list = add('list', 'list subjects, or the versions of one')
    .argument('[subject]')
    .option('--deleted', 'include soft-deleted ones');
  on(list, async (context, [subject], options) => (await load()).listSchemas(context, subject, options));
  const get = add('get', 'print a schema')
    .argument('[subject]')
    .argument('[version]', 'default: latest')
    .option('--id <id>', 'find it by its id instead', wholeNumber('--id', 1, 2 ** 31 - 1));
  on(get, async (context, [subject, version], options) => (await load()).getSchema(context, subject, version, options));
  const remove = add('delete', 'soft-delete a subject or a version; its schemas stay readable by id')
    .argument('<subject>')
    .argument('[version]')
    .option('--permanent', 'remove what is soft-deleted; records that use it can no longer be decoded');
  on(remove, async (context, [subject = '', version], options) =>
    (await load()).deleteSchema(context, subject, version, options),
  );
  const config = add('config', 'show or change the compatibility level and mode, of a subject or of the registry')
    .argument('[subject]')
    .option(
      '--compatibility <level>',
      'none, backward, forward or full, the last three also with _transitive; or default',
    )
    .option('--mode <mode>', 'readwrite, readonly, readonly_override or import; or default')
    .option('--force', 'enter import mode although there are schemas');
  on(config, async (context, [subject], options) => (await load()).configureSchemas(context, subject ?? null, options));
  const copy = add('import', 'copy another registry, with its ids and versions')
    .requiredOption('--from <url>', 'such as http://registry:8081, or the schemas.json of a rescue')
    .option('--from-user <name>', 'user for basic authentication')
    .option('--from-password-file <file>', 'file with the password')
    .option('--from-ca <file>', 'PEM file with the CAs to trust (default: those of Node.js)')
    .option('--exclude <subject>', 'leave out this subject (repeatable)', gather)
    .option('--include <subject>', 'also copy the settings of this subject without versions (repeatable)', gather)
    .option('--modes', 'copy the modes of subjects and contexts')
    .option('--merge', "keep this registry's versions and configs; renumber versions that collide")
    .option('--no-config', 'do not copy configs, such as compatibility levels');
  on(copy, async (context, _args, options) => (await load()).importSchemas(context, options as never));
}
