/** `flotilla connection list | close`, through the HTTP API. */
import type { Static } from 'typebox';
import { invalidTopicName } from '../../cluster/metadata/index.ts';
import type * as Schemas from '../../protocols/http/api/schemas/index.ts';
import { apiPath } from '../admin-servers.ts';
import { show } from '../context.ts';
import type { CliContext } from '../context.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { bytesText, counted, table } from '../output.ts';
import { previewed } from './preview.ts';
import { durationText } from './queue-output.ts';

const PAGE_ROWS = 1000;

type Connection = Static<typeof Schemas.Connection>;

export interface ListOptions {
  readonly protocol?: string;
  readonly ofUser?: string;
  readonly queue?: string;
  readonly consumers?: boolean;
}

export interface CloseOptions {
  readonly ofUser?: string;
  readonly reason?: string;
}

const missingText = (nodes: readonly number[]): string => `no response from node ${nodes.join(', ')}`;

function connectionTable(connections: readonly Connection[], now: number): string {
  const rows = connections.map(({ id, protocol, user, address, clientName, connectedAt, rates, consumerCount }) => [
    ...[id, protocol, user, address, clientName || null, durationText(Math.max(0, Math.round(now - connectedAt)))],
    ...[
      rates.published,
      rates.delivered,
      bytesText(Math.round(rates.bytesIn)),
      bytesText(Math.round(rates.bytesOut)),
      consumerCount,
    ],
  ]);
  const headers = [
    'id',
    'protocol',
    'user',
    'address',
    'client',
    'age',
    'published/s',
    'delivered/s',
    'in/s',
    'out/s',
    'consumers',
  ];
  return rows.length === 0
    ? 'no connections'
    : table(headers, rows, {
        drop: ['out/s', 'in/s', 'age', 'consumers', 'delivered/s', 'published/s', 'user', 'client'],
      });
}

function consumerTable(connections: readonly Connection[]): string {
  const rows = connections.flatMap(({ id, protocol, user, clientName, consumers }) =>
    consumers.map(({ queue, tag, prefetch, unacknowledged }) => [
      queue,
      tag || null,
      prefetch ?? 'unlimited',
      unacknowledged,
      id,
      protocol,
      user,
      clientName || null,
    ]),
  );
  const hidden = connections.reduce((sum, { consumerCount }) => sum + consumerCount, 0) - rows.length;
  const headers = ['queue', 'consumer', 'prefetch', 'unacknowledged', 'connection', 'protocol', 'user', 'client'];
  return (
    (rows.length === 0
      ? 'no consumers'
      : table(headers, rows, { drop: ['user', 'protocol', 'client', 'consumer', 'prefetch'] })) +
    (hidden === 0 ? '' : `\n${hidden} more not shown`)
  );
}

export async function listConnections(context: CliContext, options: ListOptions): Promise<void> {
  const { protocol, ofUser: user, queue } = options;
  // The API knows a queue by its topic, whose name differs if the client's is not a valid one.
  const topic = queue !== undefined && invalidTopicName(queue) === null ? queue : undefined;
  const query = { protocol, user, topic, limit: PAGE_ROWS };
  const byId = new Map<string, Connection>();
  const missing = new Set<number>();
  for (let offset = 0, total = 1; offset < total; offset += PAGE_ROWS) {
    const page = (await context.access.api('GET', apiPath(['connections'], { ...query, offset }))) as Static<
      typeof Schemas.Connections
    >;
    for (const each of page.connections) {
      const consumers = each.consumers.filter((consumer) => consumer.queue === queue);
      if (topic === queue) byId.set(each.id, each);
      else if (consumers.length > 0) byId.set(each.id, { ...each, consumers, consumerCount: consumers.length });
    }
    for (const node of page.missingNodes) missing.add(node);
    total = page.total;
  }
  const [connections, missingNodes] = [[...byId.values()], [...missing]];
  if (missingNodes.length > 0) context.note(`flotilla: the list is incomplete: ${missingText(missingNodes)}`);
  await show(context, {
    value: { connections, missingNodes },
    items: connections,
    table: () =>
      options.consumers === true || queue !== undefined
        ? consumerTable(connections)
        : connectionTable(connections, context.access.kafka.ports.clock.wallNow()),
  });
}

export async function closeConnections(
  context: CliContext,
  ids: readonly string[],
  { ofUser: user, reason }: CloseOptions,
): Promise<void> {
  if (ids.length > 0 === (user !== undefined))
    throw new CliError(EXIT.usage, 'specify either connection ids or --of-user', 'see `flotilla connection list`');
  const choice = user === undefined ? { ids } : { user };
  await previewed(context, { path: ['connections', 'close'], body: choice }, () => close(context, choice, reason));
}

async function close(
  context: CliContext,
  choice: { readonly ids?: readonly string[]; readonly user?: string },
  reason: string | undefined,
): Promise<void> {
  const { ids = [], user } = choice;
  const body = JSON.stringify({ ...choice, reason });
  const result = (await context.access.api('POST', apiPath(['connections', 'close']), body)) as Static<
    typeof Schemas.ClosedConnections
  >;
  await show(context, { value: result, table: () => `closed ${counted(result.closed.length, 'connection')}` });
  const open = ids.filter((id) => !result.closed.includes(id));
  const missing = result.missingNodes.filter(
    (node) => user !== undefined || open.some((id) => id.startsWith(`${node}-`)),
  );
  if (missing.length > 0) throw new CliError(EXIT.temporary, `connections may still be open: ${missingText(missing)}`);
  if (open.length > 0)
    throw new CliError(EXIT.data, `no such connection: ${open.join(', ')}`, 'see `flotilla connection list`');
}
