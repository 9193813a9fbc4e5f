/** `flotilla exchange`, `binding`, `vhost` and `policy`, through the HTTP API. Deleting what does not exist is an error here. */
import type { Static } from 'typebox';
import { canonical } from '../../cluster/metadata/routing/index.ts';
import type { Arguments } from '../../cluster/metadata/routing/index.ts';
import type * as Schemas from '../../protocols/http/api/schemas/index.ts';
import type { BindingInfo, ExchangeInfo, Policy } from '../../queue/routing/index.ts';
import { parseJson } from '../admin-get.ts';
import { apiPath } from '../admin-servers.ts';
import type { ApiQuery } from '../admin-servers.ts';
import { unknownName } from '../cluster-access.ts';
import { show } from '../context.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { keyValuePairs } from '../option-values.ts';
import { printable, table } from '../output.ts';
import type { Cell } from '../output.ts';
import { previewed } from './preview.ts';

const PAGE_ROWS = 1000;

interface Rows {
  readonly vhosts: { readonly name: string } & Readonly<
    Record<'exchanges' | 'queues' | 'bindings' | 'policies', number>
  >;
  readonly exchanges: ExchangeInfo & { readonly bindings: number };
  readonly bindings: BindingInfo;
  readonly policies: Policy & { readonly vhost: string };
}

interface InVhost {
  readonly vhost?: string;
}

async function fetchAll<Kind extends keyof Rows>(
  { access }: CliContext,
  kind: Kind,
  query: ApiQuery,
): Promise<Rows[Kind][]> {
  const rows: Rows[Kind][] = [];
  for (;;) {
    const path = apiPath([kind], { ...query, offset: rows.length, limit: PAGE_ROWS });
    const page = ((await access.api('GET', path)) as Record<Kind, Rows[Kind][]>)[kind];
    rows.push(...page);
    if (page.length < PAGE_ROWS) return rows;
  }
}

async function list<Kind extends keyof Rows>(
  context: CliContext,
  [kind, query]: readonly [Kind, ApiQuery],
  headers: readonly string[],
  cells: (row: Rows[Kind]) => readonly Cell[],
): Promise<void> {
  const rows = await fetchAll(context, kind, query);
  await show(context, {
    value: { [kind]: rows },
    items: rows,
    table: () =>
      rows.length === 0
        ? `no ${kind}`
        : table(headers, rows.map(cells), {
            drop: ['flags', 'policy', 'arguments'],
            wrap: ['arguments', 'definition'],
          }),
  });
}

function readArguments(pairs: readonly string[] | undefined, option: string): Arguments {
  const read = (text: string): unknown => (parseJson(text) === undefined ? text : parseJson(text));
  return Object.fromEntries(keyValuePairs(pairs ?? [], option).map(([key, text]) => [key, read(text)])) as Arguments;
}

function argumentsText(given: Arguments): string | null {
  return (
    Object.entries(given)
      .map(([key, value]) => `${key}=${JSON.stringify(value)}`)
      .join(' ') || null
  );
}

function report(context: CliContext, text: string, value: object): Promise<void> {
  return show(context, { value, table: () => printable(text) });
}

/** Posts a change, and reports it with `text` unless it was already so. */
async function post(context: CliContext, path: string, body: object, text: string, more: object = {}): Promise<void> {
  const {
    changed,
    note = text,
    warning,
  } = (await context.access.api('POST', path, JSON.stringify(body))) as Static<typeof Schemas.Changed>;
  if (warning !== undefined) context.note(printable(`flotilla: warning: ${warning}`));
  await report(context, note, { ...more, ...body, changed });
}

async function remove(
  context: CliContext,
  [kind, noun]: readonly ['vhosts' | 'exchanges' | 'policies', string],
  name: string,
  query: ApiQuery,
): Promise<void> {
  const names = (await fetchAll(context, kind, { vhost: query['vhost'] })).map((row) => row.name);
  if (name === '' || !names.includes(name)) throw unknownName(noun, name, names);
  const change = async (): Promise<void> => {
    await context.access.api('DELETE', apiPath([kind, name], query));
    await report(context, `deleted ${noun} ${name}`, { name, vhost: query['vhost'] });
  };
  await previewed(context, { path: [kind, name, 'delete'], query }, change);
}

export function listVhosts(context: CliContext): Promise<void> {
  const columns = ['name', 'exchanges', 'queues', 'bindings', 'policies'] as const;
  return list(context, ['vhosts', {}], columns, (row) => columns.map((column) => row[column]));
}

export async function createVhost(context: CliContext, name: string): Promise<void> {
  await post(context, apiPath(['vhosts']), { name }, `created vhost ${name}`);
}

export function deleteVhost(context: CliContext, name: string): Promise<void> {
  return remove(context, ['vhosts', 'vhost'], name, {});
}

export function listExchanges(context: CliContext, { vhost }: InVhost): Promise<void> {
  return list(
    context,
    ['exchanges', { vhost }],
    ['vhost', 'name', 'type', 'bindings', 'flags', 'policy', 'arguments'],
    (row) => {
      const flags = [!row.durable && 'transient', row.autoDelete && 'auto-delete', row.internal && 'internal'];
      return [
        row.vhost,
        row.name || '(default)',
        row.type,
        row.bindings,
        flags.filter(Boolean).join(',') || null,
        row.policy,
        argumentsText(row.arguments),
      ];
    },
  );
}

interface ExchangeOptions extends InVhost {
  readonly type?: string;
  readonly autoDelete?: boolean;
  readonly internal?: boolean;
  readonly arg?: readonly string[];
}

export async function createExchange(context: CliContext, name: string, options: ExchangeOptions): Promise<void> {
  const { vhost = '/', type, autoDelete = false, internal = false } = options;
  const exchange = { name, type, autoDelete, internal, arguments: readArguments(options.arg, '--arg') };
  await post(context, apiPath(['exchanges'], { vhost }), exchange, `created ${type} exchange ${name}`, { vhost });
}

export function deleteExchange(
  context: CliContext,
  name: string,
  { vhost = '/', ifUnused }: InVhost & { readonly ifUnused?: boolean },
): Promise<void> {
  return remove(context, ['exchanges', 'exchange'], name, { vhost, ifUnused });
}

export function listBindings(
  context: CliContext,
  { vhost, source, destination }: InVhost & { readonly source?: string; readonly destination?: string },
): Promise<void> {
  return list(
    context,
    ['bindings', { vhost, source, destination }],
    ['vhost', 'exchange', 'key', 'to', 'destination', 'arguments'],
    (row) => [
      row.vhost,
      row.source,
      row.routingKey || null,
      row.destinationType,
      row.destination,
      argumentsText(row.arguments),
    ],
  );
}

interface BindingOptions extends InVhost {
  readonly key?: string;
  readonly toExchange?: boolean;
  readonly arg?: readonly string[];
}

export async function changeBinding(
  context: CliContext,
  verb: 'create' | 'delete',
  [source = '', destination = '']: readonly string[],
  options: BindingOptions,
): Promise<void> {
  const { vhost = '/', key: routingKey = '' } = options;
  const destinationType = options.toExchange === true ? 'exchange' : 'queue';
  const binding = { source, destination, destinationType, routingKey, arguments: readArguments(options.arg, '--arg') };
  const text = `binding from ${source} to ${destinationType} ${destination} with key ${JSON.stringify(routingKey)}`;
  const isIt = (row: BindingInfo): boolean =>
    row.destinationType === destinationType &&
    row.routingKey === routingKey &&
    canonical(row.arguments) === canonical(binding.arguments);
  if (verb === 'delete' && !(await fetchAll(context, 'bindings', { vhost, source, destination })).some(isIt))
    throw new CliError(EXIT.data, `there is no ${text} and these arguments`, 'see `flotilla binding list`');
  const path = apiPath(verb === 'create' ? ['bindings'] : ['bindings', 'delete'], { vhost });
  const change = (): Promise<void> => post(context, path, binding, `${verb}d the ${text}`, { vhost });
  await (verb === 'create'
    ? change()
    : previewed(context, { path: ['bindings', 'delete'], query: { vhost }, body: binding }, change));
}

export function listPolicies(context: CliContext, { vhost }: InVhost): Promise<void> {
  return list(
    context,
    ['policies', { vhost }],
    ['vhost', 'name', 'pattern', 'applies to', 'priority', 'definition'],
    (row) => [row.vhost, row.name, row.pattern, row.applyTo, row.priority, argumentsText(row.definition)],
  );
}

export async function setPolicy(
  context: CliContext,
  [name = '', pattern = '', ...keys]: readonly string[],
  { vhost = '/', applyTo = 'all', priority = 0 }: InVhost & { readonly applyTo?: string; readonly priority?: number },
): Promise<void> {
  const policy = { name, pattern, applyTo, priority, definition: readArguments(keys, 'policy key') };
  await previewed(context, { path: ['policies'], query: { vhost }, body: policy }, () =>
    post(context, apiPath(['policies'], { vhost }), policy, `set policy ${name}`, { vhost }),
  );
}

export function deletePolicy(context: CliContext, name: string, { vhost = '/' }: InVhost): Promise<void> {
  return remove(context, ['policies', 'policy'], name, { vhost });
}
