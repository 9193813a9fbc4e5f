/**
 * How `flotilla node start`, `stop` and `add` reach the `up` of their cluster, which then owns every node's process. It listens on
 * the loopback, and leaves its port and a token in a file that only its user can read. A connection carries one JSON line each way.
 */
import { once } from 'node:events';
import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { join } from 'node:path';
import { isAlive } from '../../platform/runtime/index.ts';
import { CliError, EXIT, fileRefusal } from '../exit-code.ts';
import type { FoundCluster } from '../local-cluster.ts';

/** The caller's FLOTILLA_* settings, which take precedence over those of `up`. */
export type Variables = Readonly<Record<string, string>>;

/** `configure` sets the variables for the later starts of a node. */
export type Order =
  | { readonly order: 'start' | 'stop'; readonly node: number }
  | { readonly order: 'configure'; readonly node: number; readonly variables: Variables }
  | { readonly order: 'add'; readonly variables: Variables };

export interface ControlEndpoint {
  readonly port: number;
  readonly token: string;
}

type Response =
  | { readonly node: number }
  | { readonly exitCode: number; readonly message: string; readonly next: string };

const HOST = '127.0.0.1';
const LINE_LENGTH_MAX = 64 << 10;
const REQUEST_TIMEOUT_MS = 10_000;
const CONNECTIONS_MAX = 64;

const controlFile = (dataDir: string): string => join(dataDir, 'control.json');

export function removeControlEndpoint(dataDir: string): void {
  rmSync(controlFile(dataDir), { force: true });
}

/** Null: `up` is not running, or is still starting. */
export function controlEndpointOf({ dataDir, cluster }: FoundCluster): ControlEndpoint | null {
  const path = controlFile(dataDir);
  return isAlive(cluster.supervisor) && existsSync(path)
    ? (JSON.parse(readFileSync(path, 'utf8')) as ControlEndpoint)
    : null;
}

/** Null: the connection ended or failed first. */
function readLine(socket: Socket): Promise<string | null> {
  return new Promise((resolve) => {
    let text = '';
    socket.setEncoding('utf8').on('data', (chunk: string) => {
      text += chunk;
      if (text.includes('\n')) resolve(text.slice(0, text.indexOf('\n')));
      if (text.length > LINE_LENGTH_MAX) socket.destroy();
    });
    socket.on('error', () => resolve(null)).on('close', () => resolve(null));
  });
}

/** Serves until the process ends. `perform` resolves to the id of the node, and runs to its end even if the caller has gone. */
export async function serveControl(dataDir: string, perform: (order: Order) => Promise<number>): Promise<void> {
  const token = crypto.randomUUID();
  const serve = async (socket: Socket): Promise<void> => {
    const line = await readLine(socket.setTimeout(REQUEST_TIMEOUT_MS, () => socket.destroy()));
    if (line?.startsWith(`${token} `) !== true) return void socket.destroy();
    socket.setTimeout(0);
    const response = await Promise.resolve(line.slice(token.length))
      .then(async (text): Promise<Response> => ({ node: await perform(JSON.parse(text) as Order) }))
      .catch(failureOf);
    socket.end(`${JSON.stringify(response)}\n`);
  };
  const server = createServer((socket) => void serve(socket.unref()));
  server.maxConnections = CONNECTIONS_MAX;
  await once(server.listen(0, HOST), 'listening');
  const { port } = server.unref().address() as AddressInfo;
  writeFileSync(controlFile(dataDir), `${JSON.stringify({ port, token })}\n`, { mode: 0o600 });
}

function failureOf(error: unknown): Response {
  const known = error instanceof CliError ? error : error instanceof Error ? fileRefusal(error) : null;
  const { exitCode, message, next } = known ?? new CliError(EXIT.software, String(error));
  return { exitCode, message, next };
}

/** Resolves to the id of the node once the order has been carried out. */
export async function callControl({ port, token }: ControlEndpoint, order: Order): Promise<number> {
  const socket = connect(port, HOST);
  socket.write(`${token} ${JSON.stringify(order)}\n`);
  const line = await readLine(socket);
  socket.destroy();
  if (line === null) throw new CliError(EXIT.unreachable, 'no response from `flotilla up`', 'see `flotilla node list`');
  const response = JSON.parse(line) as Response;
  if ('node' in response) return response.node;
  throw new CliError(response.exitCode, response.message, response.next);
}
