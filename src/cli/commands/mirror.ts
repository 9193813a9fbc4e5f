/** `flotilla mirror create | update | list | status | pause | resume | promote | delete`. */
import { ClientError, MirrorAdmin } from '../../client/index.ts';
import type { MirrorStatus, MirrorSummary, NewMirror, PasswordMechanism } from '../../client/index.ts';
import { topicLag } from '../../operations/index.ts';
import { parseBootstrap, unknownName } from '../cluster-access.ts';
import { readSecret, withTlsFiles } from '../connection-security.ts';
import type { AdminSecurity } from '../connection-security.ts';
import { show } from '../context.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT, reasonOf } from '../exit-code.ts';
import { asTyped, counted, facts, listing, printable, table } from '../output.ts';
import type { Cell } from '../output.ts';
import { previewed } from './preview.ts';
import type { DryRun } from './preview.ts';

export interface MirrorOptions {
  readonly from?: string;
  readonly topics?: string;
  readonly exclude?: string;
  readonly groups?: string;
  readonly ignoreConfig?: readonly string[];
  readonly replicationFactor?: number;
  readonly fromSecret?: string;
  readonly fromTls?: boolean;
  readonly fromTlsCa?: string;
  readonly fromTlsCert?: string;
  readonly fromTlsKey?: string;
  readonly fromSaslUser?: string;
  readonly fromSaslPasswordFile?: string;
  readonly fromSaslMechanism?: PasswordMechanism;
}

const POLL_MS = 250;

/** The nodes' messages name no options. */
const HINTS: readonly (readonly [reason: string, hint: string])[] = [
  ['source-config', 'add --ignore-config NAME'],
  ['source-topics', 'leave such topics out with --exclude'],
  ['source-failed', 'check --from and the --from-tls and --from-sasl options; every node must reach the source'],
  ['has-read-only-topics', 'run `flotilla mirror promote` first, or add --delete-topics'],
];

function withHint(error: unknown): never {
  if (!(error instanceof ClientError) || error.code !== 'INVALID_REQUEST') throw error;
  const hint = HINTS.find(([reason]) => reasonOf(error) === reason)?.[1];
  throw new CliError(EXIT.data, error.message, hint, { cause: error });
}

export async function sourceLogin(options: MirrorOptions): Promise<NewMirror['sasl']> {
  const { fromSaslUser: user, fromSaslPasswordFile: file, fromSaslMechanism: mechanism } = options;
  if (user === undefined) {
    if ((file ?? mechanism) === undefined) return undefined;
    throw new CliError(EXIT.usage, '--from-sasl-password-file and --from-sasl-mechanism need --from-sasl-user');
  }
  if (options.fromSecret !== undefined && file === undefined) return { mechanism: mechanism ?? 'SCRAM-SHA-512', user };
  const password =
    file === undefined ? (process.env['FLOTILLA_MIRROR_PASSWORD'] ?? '') : await readSecret(file, 'password file');
  if (password !== '') return { mechanism: mechanism ?? 'SCRAM-SHA-512', user, password };
  throw new CliError(
    EXIT.usage,
    '--from-sasl-user needs a password',
    'pass --from-sasl-password-file, or set FLOTILLA_MIRROR_PASSWORD',
  );
}

export async function sourceTls({
  fromTls,
  fromTlsCa: ca,
  fromTlsCert: cert,
  fromTlsKey: key,
}: MirrorOptions): Promise<AdminSecurity['tls']> {
  if (key !== undefined && cert === undefined) throw new CliError(EXIT.usage, '--from-tls-key needs --from-tls-cert');
  if (fromTls !== true && (ca ?? cert) === undefined) return undefined;
  return withTlsFiles(async ({ readCa, readCredentials }) => ({
    ...(ca !== undefined && { ca: await readCa(ca) }),
    ...(cert !== undefined &&
      (await readCredentials({ certificate: cert, key: key ?? cert, keyPassword: null, ca: null }))),
  }));
}

function listAll({ access: { kafka } }: CliContext): Promise<readonly MirrorSummary[]> {
  return kafka.retry(() => new MirrorAdmin(kafka).list());
}

/** Runs a request about an existing mirror, which must be safe to repeat. */
export async function ask<T>(
  context: CliContext,
  name: string,
  request: (admin: MirrorAdmin) => Promise<T>,
): Promise<T> {
  const { kafka } = context.access;
  try {
    return await kafka.retry(() => request(new MirrorAdmin(kafka)));
  } catch (error) {
    if (!(error instanceof ClientError) || error.code !== 'RESOURCE_NOT_FOUND') return withHint(error);
    throw unknownName(
      'mirror',
      name,
      (await listAll(context)).map((mirror) => mirror.name),
    );
  }
}

function unappliedText({ unappliedConfigs = [] }: MirrorStatus): readonly string[] {
  const rows = unappliedConfigs.map(({ config, reason, topicCount, topics }) => [
    config,
    reason,
    topicCount,
    topics.join(', '),
  ]);
  return rows.length === 0
    ? []
    : [
        table(['config not applied', 'reason', 'topics', 'such as'], rows, {
          drop: ['topics'],
          wrap: ['reason', 'such as'],
        }),
      ];
}

/** The mirror exists by now, so a failure here must not fail the command. */
async function noteUnapplied(context: CliContext, name: string): Promise<void> {
  try {
    for (const text of unappliedText(await new MirrorAdmin(context.access.kafka).status(name))) context.note(text);
  } catch (error) {
    if (!(error instanceof ClientError)) throw error;
    context.note(printable(`flotilla: cannot tell yet whether all topic configs are applied: ${error.message}`));
  }
}

export async function setMirror(
  context: CliContext,
  action: 'create' | 'update',
  name: string,
  options: MirrorOptions,
): Promise<void> {
  const { from = '', topics = '', exclude, groups, ignoreConfig: ignoreConfigs, replicationFactor } = options;
  const bootstrap = parseBootstrap(from, '--from');
  const security = { sasl: await sourceLogin(options), tls: await sourceTls(options), secret: options.fromSecret };
  const mirror = { name, bootstrap, topics, exclude, groups, ignoreConfigs, replicationFactor, ...security };
  if (action === 'create') await new MirrorAdmin(context.access.kafka).create(mirror).then(undefined, withHint);
  else await ask(context, name, (admin) => admin.update(mirror));
  if (action === 'create') await noteUnapplied(context, name);
  const text = `${action}d mirror ${name} from ${bootstrap.join(',')}; follow it with \`flotilla mirror status ${name}\``;
  await show(context, { value: { name, [`${action}d`]: true }, table: () => printable(asTyped(text)) });
}

export async function listMirrors(context: CliContext): Promise<void> {
  const mirrors = await listAll(context);
  for (const { name, error } of mirrors)
    if (error) context.note(printable(`flotilla: warning: mirror ${name} is retrying: ${error}`));
  const rows = mirrors.map(({ name, state, bootstrap, topicPattern, topicCount, failedTopics }) => [
    name,
    state,
    bootstrap.join(','),
    topicPattern,
    topicCount,
    failedTopics.length,
  ]);
  await show(
    context,
    listing(mirrors, 'no mirrors', ['name', 'state', 'source', 'pattern', 'topics', 'failed'], rows, {
      drop: ['pattern', 'source'],
    }),
  );
}

function statusText(status: MirrorStatus, byPartition: boolean): string {
  const { topics, skippedGroups, commitsCopiedAt } = status;
  const optional = (name: string, value: string | null): (readonly [string, Cell])[] => (value ? [[name, value]] : []);
  const expired = topics.flatMap(({ partitions }) => partitions).reduce((sum, { skipped = 0 }) => sum + skipped, 0);
  const isPromoted = status.state === 'promoted';
  const head = facts([
    ['mirror', status.name],
    ['state', status.state],
    ...optional('waiting for', status.waitingFor),
    ...optional('error', status.error),
    ['source', `${status.bootstrap.join(',')} (${status.protocol}, cluster ${status.sourceClusterId})`],
    ['topics', status.topicPattern],
    ...optional('excluded', status.excludePattern),
    ['groups', status.groupPattern],
    ...optional('ignored configs', status.ignoreConfigs.join(', ')),
    ...optional('secret', status.secret ?? null),
    ['lag', status.lag],
    ...optional(
      'skipped',
      expired === 0 ? null : `${counted(expired, 'offset')} that the source deleted during the first copy`,
    ),
    ['commits copied', commitsCopiedAt === null ? null : new Date(commitsCopiedAt).toISOString()],
  ]);
  const body = byPartition
    ? table(
        ['topic', 'partition', 'end', isPromoted ? 'diverges at' : 'source end', 'lag', 'error'],
        topics.flatMap(({ topic, error, partitions }) =>
          partitions.length === 0
            ? [[topic, null, null, null, null, error]]
            : partitions.map((each): Cell[] => [
                topic,
                each.partition,
                each.end,
                isPromoted ? (each.divergesAt ?? null) : each.sourceEnd,
                each.lag,
                error ?? each.error,
              ]),
        ),
        { drop: ['source end', 'end'], wrap: ['error'] },
      )
    : table(
        ['topic', 'partitions', 'lag', 'error'],
        topics.map((each) => [each.topic, each.partitions.length || null, topicLag(each).lag, topicLag(each).error]),
        { wrap: ['error'] },
      );
  const skipped = skippedGroups.map(({ group, reason }) => [group, reason]);
  return [
    head,
    topics.length === 0 ? 'no topics' : body,
    ...(skipped.length === 0 ? [] : [table(['skipped group', 'reason'], skipped, { wrap: ['reason'] })]),
    ...unappliedText(status),
  ].join('\n\n');
}

export async function mirrorStatus(
  context: CliContext,
  name: string,
  options: { readonly partitions?: boolean },
): Promise<number> {
  const status = await ask(context, name, (admin) => admin.status(name));
  await show(context, {
    value: status,
    items: status.topics,
    table: () => statusText(status, options.partitions === true),
  });
  return status.error === null && status.topics.every((topic) => topicLag(topic).error === null)
    ? EXIT.ok
    : EXIT.unhealthy;
}

export async function switchMirror(context: CliContext, action: 'pause' | 'resume', name: string): Promise<void> {
  await ask(context, name, (admin) => admin[action](name));
  const state = action === 'pause' ? 'paused' : 'running';
  await show(context, { value: { name, state }, table: () => `mirror ${name} is ${state}` });
}

/** Resolves when the mirror is promoted, or with its last status once `waitS` is over. */
async function untilPromoted(context: CliContext, name: string, waitS: number): Promise<MirrorStatus> {
  const { kafka } = context.access;
  const deadline = kafka.ports.clock.now() + waitS * 1000;
  let wasPromoting = false;
  for (;;) {
    const status = await ask(context, name, (admin) => admin.status(name));
    if (status.state === 'promoted' || kafka.ports.clock.now() >= deadline) return status;
    if (wasPromoting && status.state !== 'promoting') return status;
    if (status.waitingFor !== null) context.progress?.(printable(`waiting for ${status.waitingFor}`));
    wasPromoting = status.state === 'promoting';
    await kafka.sleep(POLL_MS);
  }
}

export async function promoteMirror(
  context: CliContext,
  name: string,
  { force = false, wait = 0 }: { readonly force?: boolean; readonly wait?: number },
): Promise<void> {
  await ask(context, name, (admin) => admin.promote(name, { force }));
  const { state, topicCount, waitingFor } = await untilPromoted(context, name, wait);
  context.progress?.('');
  if (state !== 'promoted' && wait > 0) {
    if (state !== 'promoting') throw new CliError(EXIT.data, `the promotion was cancelled: mirror ${name} is ${state}`);
    throw new CliError(
      EXIT.temporary,
      `mirror ${name} is not promoted yet${waitingFor === null ? '' : `: waiting for ${waitingFor}`}`,
      `the promotion continues; cancel it with \`flotilla mirror resume ${name}\`, or finish it with --force`,
    );
  }
  const text =
    state === 'promoted'
      ? `promoted mirror ${name}: ${counted(topicCount, 'topic')} now writable. The source still accepts writes: move its clients here.`
      : `started the promotion of mirror ${name}`;
  const next = force
    ? asTyped(`\nWhen the source is back, save what was not copied: \`flotilla mirror rescue ${name} --to DIRECTORY\``)
    : '';
  await show(context, { value: { name, state, topicCount }, table: () => text + next });
}

export async function deleteMirror(
  context: CliContext,
  name: string,
  { deleteTopics = false, dryRun = false }: { readonly deleteTopics?: boolean } & DryRun,
): Promise<void> {
  if (deleteTopics)
    return previewed(context, { path: ['mirrors', name, 'delete'], dryRun }, () => removeMirror(context, name, true));
  if (dryRun) throw new CliError(EXIT.usage, '--dry-run needs --delete-topics', 'without it, no topic is deleted');
  return removeMirror(context, name, false);
}

async function removeMirror(context: CliContext, name: string, deleteTopics: boolean): Promise<void> {
  const existed = (await listAll(context)).some((mirror) => mirror.name === name);
  let attempts = 0;
  await ask(context, name, (admin) => {
    attempts += 1;
    return admin.delete(name, { deleteTopics }).then(undefined, (error: unknown) => {
      // An earlier attempt has deleted it, but its response was lost.
      const isGone = error instanceof ClientError && error.code === 'RESOURCE_NOT_FOUND';
      if (!(isGone && existed && attempts > 1)) throw error;
    });
  });
  await show(context, { value: { name, deleted: true }, table: () => `deleted mirror ${name}` });
}
