/** Arguments and help texts of the `flotilla mirror` commands. */
import type { Command } from 'commander';
import { choice, duration, gather, wholeNumber } from './option-values.ts';
import { common, examples } from './program-shared.ts';
import type { On } from './program-shared.ts';

const load = () => import('./commands/mirror.ts');

const PROMOTE_WAIT_S = 300;

function withSettings(command: Command): Command {
  command
    .requiredOption(
      '--from <addresses>',
      'comma-separated host:port list of source brokers; every node must reach them',
    )
    .requiredOption('--topics <pattern>', 'regular expression that must match the whole topic name')
    .option('--exclude <pattern>', 'leave out the topics that match')
    .option('--groups <pattern>', 'copy the committed offsets of these groups only (default: all)')
    .option('--ignore-config <name>', 'do not copy this topic config (repeatable)', gather)
    .option(
      '--replication-factor <count>',
      "of the mirrored topics (default: this cluster's)",
      wholeNumber('--replication-factor', 1, 32_767),
    );
  return withSourceSecurity(command).option(
    '--from-secret <name>',
    "folder in each node's mirror.secrets.dir with the password or the client certificate",
  );
}

function withSourceSecurity(command: Command): Command {
  return command
    .option('--from-tls', 'use TLS to the source; implied by the other --from-tls options')
    .option('--from-tls-ca <file>', "PEM file with the source's CAs (default: those of Node.js)")
    .option('--from-tls-cert <file>', 'PEM file with a client certificate for the source')
    .option('--from-tls-key <file>', 'PEM file with its key (default: the certificate file)')
    .option('--from-sasl-user <name>', 'user to log in as at the source')
    .option(
      '--from-sasl-password-file <file>',
      'file with the password (default: the value of FLOTILLA_MIRROR_PASSWORD)',
    )
    .option(
      '--from-sasl-mechanism <name>',
      'SCRAM-SHA-512 (default), SCRAM-SHA-256 or PLAIN',
      choice('--from-sasl-mechanism', ['SCRAM-SHA-512', 'SCRAM-SHA-256', 'PLAIN']),
    );
}

export function addMirrorCommands(program: Command, on: On): void {
  const mirror = program.command('mirror').description('copy topics from another cluster with their offsets');
  const named = (name: string, description: string): Command =>
    common(mirror.command(name).description(description).argument('<name>'));

  const create = withSettings(named('create', 'start copying from Kafka or Flotilla into read-only topics'));
  examples(create, [
    "mirror create old --from kafka1:9092 --topics 'orders|billing[.].*'",
    "mirror create standby --from dc1:9093 --topics '.*' --from-tls-ca ca.pem --from-sasl-user mirror --from-sasl-password-file pw",
  ]);
  on(create, async (context, [name = ''], options) => (await load()).setMirror(context, 'create', name, options));
  const update = withSettings(named('update', 'replace all settings of a mirror, for example to change its password'));
  on(update, async (context, [name = ''], options) => (await load()).setMirror(context, 'update', name, options));

  on(common(mirror.command('list').description('list mirrors')), async (context) =>
    (await load()).listMirrors(context),
  );
  const status = named('status', "show a mirror's lag and errors; exit with 10 if it has any error").option(
    '--partitions',
    'show one row for each partition',
  );
  on(status, async (context, [name = ''], options) => (await load()).mirrorStatus(context, name, options));
  on(named('pause', 'stop copying, or cancel a promotion; the topics stay read-only'), async (context, [name = '']) =>
    (await load()).switchMirror(context, 'pause', name),
  );
  on(named('resume', 'continue copying, and retry failed topics'), async (context, [name = '']) =>
    (await load()).switchMirror(context, 'resume', name),
  );

  const promote = named('promote', "wait for lag 0, then make the topics writable; stop the source's clients first")
    .option('--force', 'do not wait for the source: records and commits that were not copied are left behind')
    .option(
      '--wait <duration>',
      'how long to wait for the promotion; 0 only starts it',
      duration('--wait', 's', 0, 86_400),
      PROMOTE_WAIT_S,
    );
  examples(promote, ['mirror promote old', 'mirror promote standby --force']);
  on(promote, async (context, [name = ''], options) => (await load()).promoteMirror(context, name, options));
  const rescue = named('rescue', 'after a promotion, save the committed records that only the source has')
    .requiredOption('--to <directory>', 'empty or new directory; gets one TOPIC.jsonl for each topic')
    .option(
      '--wait <duration>',
      "how long to wait for the source's open transactions",
      duration('--wait', 's', 0, 86_400),
      PROMOTE_WAIT_S,
    )
    .option('--from <addresses>', "comma-separated host:port list of source brokers (default: the mirror's)");
  examples(withSourceSecurity(rescue), ['mirror rescue standby --to rescued']);
  on(rescue, async (context, [name = ''], options) =>
    (await import('./commands/mirror-rescue.ts')).rescueMirror(context, name, options),
  );
  const remove = named('delete', 'delete a mirror and its credentials; promoted topics stay')
    .option('--delete-topics', 'also delete its read-only topics with their records')
    .option('--dry-run', 'only show what --delete-topics would delete');
  on(remove, async (context, [name = ''], options) => (await load()).deleteMirror(context, name, options));
}
