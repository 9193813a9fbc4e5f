/** This node's connections to virtual hosts and its own state, for the node that serves a request of the management API. */
import type { Principal } from '../../../security/index.ts';
import type { ConnectionInfo, SessionDetails } from '../../../server/index.ts';
import type { NodeServices } from '../../index.ts';
import type { NodeConnections } from './node-connections.ts';

/** A page ends after the connection with which it reaches this many connections, channels and consumers. */
const PAGE_ROWS = 2000;

export interface SessionQuery {
  /** Null: of all principals. */
  readonly principal: Principal | null;
  readonly vhost?: string | undefined;
  readonly user?: string | undefined;
  readonly name?: string | undefined;
  /** Only connections that consume from it. */
  readonly queue?: string | undefined;
  /** The first request for rates waits for a second sample. */
  readonly needsRates?: boolean | undefined;
}

export interface SessionRow extends SessionDetails {
  /** As `/api/v1/connections` has it. */
  readonly id: string;
  /** RabbitMQ's form: `CLIENT:PORT -> NODE:PORT`. */
  readonly name: string;
  readonly node: number;
  readonly remote: string;
  readonly local: { readonly host: string; readonly port: number };
  readonly isTls: boolean;
  readonly connectedAt: number;
  readonly bytesIn: number;
  readonly bytesOut: number;
  readonly rates: { readonly bytesIn: number; readonly bytesOut: number };
}

export interface SessionPage {
  readonly sessions: readonly SessionRow[];
  /** The `after` of the next page. Null: this is the last. */
  readonly next: number | null;
}

export interface NodeFacts {
  readonly listeners: readonly { readonly protocol: string; readonly host: string; readonly port: number }[];
  readonly residentBytes: number;
  readonly memoryLimitBytes: number | null;
  readonly freeBytes: number | null;
  readonly freeBytesMin: number;
  readonly isDiskFull: boolean;
  /** Of the principal that was asked for. */
  readonly totals: Readonly<Record<'connections' | 'channels', number>>;
  /** Since the node started, under RabbitMQ's names. */
  readonly churn: Readonly<Record<string, number>>;
}

/** RabbitMQ's names for the ports that it has too. */
const LISTENER_NAMES: Readonly<Record<string, readonly [plain: string, tls: string]>> = {
  amqp: ['amqp', 'amqp/ssl'],
  stomp: ['stomp', 'stomp/ssl'],
  'rabbitmq-management': ['http', 'https'],
  peer: ['clustering', 'clustering'],
};

export function listenersOf({ options: { config } }: NodeServices): NodeFacts['listeners'] {
  const ports = [
    ...config.protocols,
    ...config.listeners.map((listener) => ({ ...listener, name: 'kafka' })),
    { ...config.admin, name: 'admin' },
    { ...config.peer, name: 'peer' },
  ];
  return ports.map(({ name, tls, host, port }) => ({
    protocol: LISTENER_NAMES[name]?.[Number(tls !== null)] ?? name,
    host,
    port,
  }));
}

function ownedBy(node: NodeServices, principal: Principal | null): ConnectionInfo[] {
  return node.clients.connections.list().filter((each) => principal === null || each.principal === principal);
}

export function nodeFacts(node: NodeServices, principal: Principal | null): NodeFacts {
  const { config, ports, store } = node.options;
  const sessions = ownedBy(node, principal).flatMap((each) => each.details?.() ?? []);
  const { freeBytes, isFull } = store.status();
  const { connections, channels } = node.clients.connections.churn;
  const { declared, created, deleted } = node.routing.usage.queueChurn;
  return {
    listeners: listenersOf(node),
    residentBytes: ports.host.residentBytes(),
    memoryLimitBytes: ports.host.memoryLimitBytes?.() ?? null,
    freeBytes,
    freeBytesMin: config.limits.freeBytesMin,
    isDiskFull: isFull,
    totals: { connections: sessions.length, channels: sessions.reduce((sum, each) => sum + each.channels.length, 0) },
    churn: {
      connection_created: connections.opened,
      connection_closed: connections.closed,
      channel_created: channels.opened,
      channel_closed: channels.closed,
      queue_declared: declared,
      queue_created: created,
      queue_deleted: deleted,
    },
  };
}

export async function sessionPage(
  node: NodeServices,
  connections: NodeConnections,
  query: SessionQuery & { readonly after: number },
): Promise<SessionPage> {
  const { config } = node.options;
  const rates = query.needsRates === true ? await connections.rates() : null;
  const sessions: SessionRow[] = [];
  let rows = 0;
  for (const connection of ownedBy(node, query.principal)) {
    const { id, remote, port, connectedAt, bytesIn, bytesOut } = connection;
    if (port === undefined || id <= query.after) continue;
    const { host, port: number } = port.advertised ?? port;
    const name = `${remote} -> ${host}:${number}`;
    const details = name === (query.name ?? name) ? connection.details?.() : null;
    if (details == null || details.vhost !== (query.vhost ?? details.vhost)) continue;
    if (details.user !== (query.user ?? details.user)) continue;
    if (
      query.queue !== undefined &&
      !details.channels.some(({ consumers }) => consumers.some(({ queue }) => queue === query.queue))
    )
      continue;
    sessions.push({
      ...details,
      id: connections.idOf(connection),
      name,
      node: config.node,
      remote,
      local: { host, port: number },
      isTls: port.tls !== null,
      connectedAt: Math.floor(connectedAt),
      bytesIn,
      bytesOut,
      rates: rates?.get(id) ?? { bytesIn: 0, bytesOut: 0 },
    });
    rows += details.channels.reduce((sum, { consumers }) => sum + 1 + consumers.length, 1);
    if (rows >= PAGE_ROWS) return { sessions, next: id };
  }
  return { sessions, next: null };
}
