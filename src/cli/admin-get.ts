/** Asks admin servers with node:http, loaded when it is first needed. */
import type { ClientRequest } from 'node:http';
import type { AdminRequest, AskAdmin } from './admin-servers.ts';
import { CliError, EXIT } from './exit-code.ts';
import { describeTlsError } from '../platform/runtime/index.ts';
import type { AdminSecurity } from './connection-security.ts';

const ANSWER_BYTES_MAX = 64 << 20;
const EXIT_BY_STATUS: Readonly<Record<number, number>> = {
  401: EXIT.denied,
  403: EXIT.denied,
  404: EXIT.data,
  409: EXIT.data,
};

/** As on the Kafka port. A host that is off drops packets instead of refusing them. */
const CONNECT_TIMEOUT_MS = 3000;

interface Client {
  readonly timeoutMs: number;
  readonly security: AdminSecurity;
  readonly pending: Set<ClientRequest>;
}

/**
 * `close` fails the pending requests. A socket that is still connecting would keep the process alive, even if it is unreferenced.
 *
 * @param timeoutMs for one response
 */
export function adminClient(
  timeoutMs: number,
  security: AdminSecurity = {},
): AskAdmin & { readonly close: () => void } {
  const client: Client = { timeoutMs, security, pending: new Set() };
  const send: AskAdmin = (address, path, request = { method: 'GET' }) => ask(address, path, request, client);
  const close = (): void => {
    for (const request of client.pending) request.destroy(new Error('the request was cancelled'));
  };
  return Object.assign(send, { close });
}

function watch(request: ClientRequest, { timeoutMs, pending }: Client): void {
  const connecting = setTimeout(
    () => request.destroy(new Error(`no connection after ${CONNECT_TIMEOUT_MS} ms`)),
    CONNECT_TIMEOUT_MS,
  ).unref();
  pending.add(request);
  // While a command runs, something else keeps the process alive.
  request.on('socket', (socket) => socket.unref().once('connect', () => clearTimeout(connecting)));
  request.on('timeout', () => request.destroy(new Error(`timed out after ${timeoutMs} ms`)));
  request.on('close', () => {
    clearTimeout(connecting);
    pending.delete(request);
  });
}

async function ask(
  address: string,
  path: string,
  { method, json, confirm }: AdminRequest,
  client: Client,
  // Over plain HTTP, credentials are sent only to a server that has asked for them.
  logsIn = client.security.tls !== undefined,
): Promise<unknown> {
  const { timeoutMs, security } = client;
  const { tls } = security;
  const { request: open } = await (tls === undefined ? import('node:http') : import('node:https'));
  const authorization = logsIn ? await security.authorization?.() : undefined;
  return new Promise((resolve, reject) => {
    const unreachable = (why: string): void => {
      reject(
        new CliError(
          EXIT.unreachable,
          `cannot reach the admin server at ${address}: ${why}`,
          'check that the node is running, or start a local cluster with `flotilla up`',
        ),
      );
    };
    const headers = {
      ...(confirm !== undefined && { 'flotilla-confirm': confirm }),
      ...(json !== undefined && { 'content-type': 'application/json' }),
      ...(authorization !== undefined && { authorization }),
    };
    const request = open(
      `${tls === undefined ? 'http' : 'https'}://${address}${path}`,
      { method, headers, timeout: timeoutMs, agent: false, ...tls },
      (response) => {
        const chunks: Buffer[] = [];
        let size = 0;
        response.on('data', (chunk: Buffer) => {
          size += chunk.length;
          if (size > ANSWER_BYTES_MAX) request.destroy(new Error(`response exceeds ${ANSWER_BYTES_MAX} bytes`));
          else chunks.push(chunk);
        });
        // The connection broke in the middle: no end follows, and the request is told nothing.
        response.on('error', (error) => unreachable(error.message));
        response.on('end', () => {
          const text = Buffer.concat(chunks).toString();
          const status = response.statusCode ?? 0;
          if (status === 200) {
            const value = parseJson(text);
            if (value === undefined)
              return reject(new CliError(EXIT.unreachable, `${address} is not a Flotilla admin server`));
            return resolve(value);
          }
          if (status === 401 && !logsIn && security.authorization !== undefined)
            return resolve(ask(address, path, { method, json, confirm }, client, true));
          reject(refusalOf(address, path, status, text));
        });
      },
    );
    watch(request, client);
    request.on('error', (error) =>
      isTlsFailure(error) ? reject(tlsFailure(address, error)) : unreachable(error.message),
    );
    request.end(json);
  });
}

function refusalOf(address: string, path: string, status: number, text: string): CliError {
  const isInvalidInput = path.startsWith('/api/') && (status === 400 || status === 413);
  const exitCode = isInvalidInput ? EXIT.data : (EXIT_BY_STATUS[status] ?? EXIT.temporary);
  const message = refusalText(text) ?? `${address}${path}: ${status} ${text.trim()}`;
  return new CliError(exitCode, message, '', { cause: parseJson(text) });
}

const isTlsFailure = ({ code = '' }: NodeJS.ErrnoException): boolean => /^(EPROTO|ERR_SSL_|UNABLE_TO_)|CERT/.test(code);

function tlsFailure(address: string, error: Error): CliError {
  const reason = error.message.includes('wrong version number') ? 'it serves plain HTTP' : describeTlsError(error);
  return new CliError(
    EXIT.denied,
    `TLS with the admin server at ${address} failed: ${reason}`,
    'check --tls-ca, --tls-cert and --tls-ports',
  );
}

/** Undefined: no JSON. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/** The reason of a refusal in our own form. */
function refusalText(text: string): string | null {
  const value = parseJson(text);
  const isRefusal = typeof value === 'object' && value !== null && 'error' in value && typeof value.error === 'string';
  return isRefusal ? String(value.error) : null;
}
