/** `flotilla config set | unset`: dynamic configs, and the log level of running nodes. */
import { ClientError } from '../../client/index.ts';
import type { ConfigChange, ResourceName } from '../../client/index.ts';
import { CLUSTER_CONFIGS, GROUP_CONFIGS, TOPIC_CONFIGS } from '../../cluster/metadata/index.ts';
import { nearest, SETTINGS } from '../../config/index.ts';
import { unknownName } from '../cluster-access.ts';
import type { CliContext } from '../context.ts';
import { show } from '../context.ts';
import { CliError, cliErrorOf, EXIT } from '../exit-code.ts';
import { choice } from '../option-values.ts';
import { printable } from '../output.ts';
import { storedTopic } from '../stored-names.ts';
import { configValues } from '../units.ts';
import { previewed } from './preview.ts';
import type { DryRun } from './preview.ts';

const LOG_LEVEL = 'log.level';
const keysOf = (configs: readonly { readonly key: string }[]): readonly string[] => configs.map(({ key }) => key);
const BROKER_KEYS = [...keysOf(CLUSTER_CONFIGS), LOG_LEVEL];
const KEYS = { topic: keysOf(TOPIC_CONFIGS), group: keysOf(GROUP_CONFIGS), node: BROKER_KEYS, cluster: BROKER_KEYS };

type Scope = keyof typeof KEYS;

/** Brokers accept the removal of an unknown key, which would make a typo look like a success. */
export function requireConfigKeys(scope: Scope, keys: readonly string[]): void {
  const known = KEYS[scope];
  const unknown = keys.find((key) => !known.includes(key));
  if (unknown === undefined) return;
  if (known === BROKER_KEYS && Object.hasOwn(SETTINGS, unknown))
    throw new CliError(
      EXIT.data,
      `${unknown} cannot be changed at run time`,
      'change it in the node configuration and restart the node',
    );
  const candidate = nearest(unknown, known);
  throw new CliError(
    EXIT.data,
    `unknown ${scope} config "${unknown}"`,
    candidate === null ? `valid configs: ${known.join(', ')}` : `did you mean ${candidate}?`,
  );
}

async function resourceOf({ access }: CliContext, scope: Scope, name: string): Promise<ResourceName> {
  if (scope === 'topic') await access.requireTopic(name);
  if (scope === 'topic' || scope === 'group') return { kind: scope, name };
  if (scope === 'cluster') return { kind: 'broker', node: null };
  const ids = (await access.admin.describeCluster({ fenced: true })).brokers.map(({ node }) => String(node));
  if (!ids.includes(name)) throw unknownName('node', name, ids);
  return { kind: 'broker', node: Number(name) };
}

/** Sets the level on one node, or on all running nodes, and resolves to their ids. Null restores the configured level. */
async function setLogLevel(
  { access }: CliContext,
  only: number | null,
  level: string | null,
): Promise<readonly number[]> {
  const { brokers } = await access.kafka.refresh([]);
  const nodes = only === null ? [...brokers.keys()].sort((left, right) => left - right) : [only];
  const results = await Promise.allSettled(
    nodes.map((node) =>
      access.admin.alterConfigs({ kind: 'broker-logger', node }, [
        { key: 'root', value: level?.toUpperCase() ?? null },
      ]),
    ),
  );
  const failures = results.flatMap((result, at) => {
    if (result.status === 'fulfilled') return [];
    const error: unknown = result.reason;
    if (!(error instanceof ClientError)) throw error;
    if (cliErrorOf(error).exitCode === EXIT.denied) throw error;
    return [{ text: `node ${nodes[at]}: ${error.message}`, retriable: error.retriable }];
  });
  if (failures.length === 0) return nodes;
  throw new CliError(
    failures.every(({ retriable }) => retriable) ? EXIT.temporary : EXIT.data,
    `the log level was not changed on ${failures.map(({ text }) => text).join('; ')}`,
    'see `flotilla cluster status`',
  );
}

/** `words`: the name, except for the cluster, followed by `key=value` pairs to set or keys to unset. */
export async function changeConfig(
  context: CliContext,
  action: 'set' | 'unset',
  what: string,
  words: readonly string[],
  { dryRun = false }: DryRun = {},
): Promise<void> {
  const scope = choice(`config ${action}`, ['topic', 'group', 'node', 'cluster'])(what);
  const [given = '', ...entries] = scope === 'cluster' ? ['', ...words] : words;
  if (entries.length === 0)
    throw new CliError(
      EXIT.usage,
      `expected: config ${action} ${scope} <${scope === 'node' ? 'id' : 'name'}> <${action === 'set' ? 'key=value' : 'key'}>...`,
    );
  const changes: readonly ConfigChange[] =
    action === 'set'
      ? Object.entries(configValues(entries, 'config set')).map(([key, value]) => ({ key, value }))
      : [...new Set(entries)].map((key) => ({ key, value: null }));
  requireConfigKeys(scope, keysOf(changes));
  const level = changes.find(({ key }) => key === LOG_LEVEL)?.value;
  if (typeof level === 'string') choice(LOG_LEVEL, SETTINGS[LOG_LEVEL].kind.choices)(level.toLowerCase());
  const name = scope === 'topic' ? await storedTopic(context, given) : given;
  const resource = await resourceOf(context, scope, name);
  const stored = changes.filter(({ key }) => key !== LOG_LEVEL);
  const alter = (): Promise<void> => context.access.admin.alterConfigs(resource, stored);
  const path = scope === 'topic' || scope === 'group' ? [`${scope}s`, name, 'configs'] : ['cluster', 'configs'];
  const query = scope === 'node' ? { node: name } : {};
  const body = Object.fromEntries(stored.map(({ key, value }) => [key, value]));
  if (stored.length > 0) await previewed(context, { path, query, body, dryRun }, alter);
  else if (dryRun) throw new CliError(EXIT.usage, `--dry-run does not apply to ${LOG_LEVEL}`);
  if (dryRun) return;
  const lines = stored.map(({ key, value }) => printable(`${key}: ${value ?? 'reset to default'}`));
  if (level !== undefined && resource.kind === 'broker')
    for (const node of await setLogLevel(context, resource.node, level))
      lines.push(
        `${LOG_LEVEL} on node ${node}: ${level === null ? 'reset to the configured level' : `${level} until it restarts`}`,
      );
  const configs = Object.fromEntries(changes.map(({ key, value }) => [key, value]));
  await show(context, {
    value: { scope, name: scope === 'cluster' ? null : name, configs },
    table: () => lines.join('\n'),
  });
}
