/**
 * The opening handshake of a WebSocket (RFC 6455, section 4.2).
 *
 * Browsers let any page open a WebSocket to any address, so the server must check the page's Origin.
 */
import type { CryptoPort } from '../../platform/ports/index.ts';
import { quoted } from './frame.ts';

export const REQUEST_BYTES_MAX = 16 << 10;
const ACCEPT_SUFFIX = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11';
/** In order of preference. */
const SUBPROTOCOLS = ['v12.stomp', 'v11.stomp', 'v10.stomp', 'stomp'];

export interface Handshake {
  readonly response: string;
  /** Null: the connection is upgraded. */
  readonly refusal: string | null;
}

export function refuseUpgrade(status: string, reason: string, extraHeader = ''): Handshake {
  const headers = `Connection: close\r\nContent-Type: text/plain; charset=utf-8\r\nX-Content-Type-Options: nosniff\r\n${extraHeader}`;
  const length = Buffer.byteLength(reason) + 1;
  return { response: `HTTP/1.1 ${status}\r\n${headers}Content-Length: ${length}\r\n\r\n${reason}\n`, refusal: reason };
}

/** Items in the form in which browsers send them. */
export function parseOrigins(setting: string | null): readonly string[] {
  const items = (setting ?? '').split(',').map((item) => item.trim().toLowerCase());
  return items
    .filter((item) => item !== '')
    .map((item) => (/^https?:\/\//.test(item) && URL.canParse(item) ? new URL(item).origin : item));
}

/**
 * Some libraries send the address that they connect to as their Origin. No page is served from that port, but DNS rebinding could
 * make it seem so, which is why names other than localhost do not count.
 */
function isAllowed(origin: string, host: string | undefined, allowed: readonly string[]): boolean {
  if (allowed.includes('*') || allowed.includes(origin)) return true;
  return /^https?:\/\/((?:localhost|[\d.]+|\[[\da-f:.]+\]):\d+)$/.exec(origin)?.[1] === (host ?? null);
}

/** @param request the request line and the headers */
export function handshake(request: string, origins: readonly string[], crypto: Pick<CryptoPort, 'hash'>): Handshake {
  const [requestLine = '', ...lines] = request.split('\r\n');
  const headers = new Map<string, string>();
  for (const [index, line] of lines.entries()) {
    const colon = line.indexOf(':');
    if (colon < 1) return refuseUpgrade('400 Bad Request', `header line ${index + 1} is not name: value`);
    const [name, value] = [line.slice(0, colon).toLowerCase(), line.slice(colon + 1).trim()];
    headers.set(name, headers.has(name) ? `${headers.get(name)},${value}` : value);
  }
  const items = (name: string): string[] => (headers.get(name) ?? '').split(',').map((item) => item.trim());
  const has = (name: string, token: string): boolean => items(name).some((item) => item.toLowerCase() === token);
  if (!/^GET \S+ HTTP\/1\.1$/.test(requestLine) || !has('upgrade', 'websocket') || !has('connection', 'upgrade'))
    return refuseUpgrade(
      '426 Upgrade Required',
      'this port serves STOMP over TCP and WebSocket',
      'Upgrade: websocket\r\n',
    );
  if (headers.get('sec-websocket-version') !== '13')
    return refuseUpgrade('426 Upgrade Required', 'Sec-WebSocket-Version must be 13', 'Sec-WebSocket-Version: 13\r\n');
  const key = headers.get('sec-websocket-key') ?? '';
  if (!/^[A-Za-z0-9+/]{22}==$/.test(key))
    return refuseUpgrade('400 Bad Request', 'Sec-WebSocket-Key must be 16 bytes in base64');
  const origin = headers.get('origin')?.toLowerCase();
  if (origin !== undefined && !isAllowed(origin, headers.get('host')?.toLowerCase(), origins))
    return refuseUpgrade('403 Forbidden', `Origin ${quoted(origin)} is not allowed; add it to stomp.websocket.origins`);
  const subprotocol = SUBPROTOCOLS.find((name) => items('sec-websocket-protocol').includes(name));
  if (subprotocol === undefined && headers.has('sec-websocket-protocol'))
    return refuseUpgrade('400 Bad Request', `Sec-WebSocket-Protocol must offer one of ${SUBPROTOCOLS.join(', ')}`);
  const response = [
    'HTTP/1.1 101 Switching Protocols',
    'Upgrade: websocket',
    'Connection: Upgrade',
    `Sec-WebSocket-Accept: ${crypto.hash('sha1', Buffer.from(key + ACCEPT_SUFFIX)).toString('base64')}`,
    ...(subprotocol === undefined ? [] : [`Sec-WebSocket-Protocol: ${subprotocol}`]),
  ];
  return { response: `${response.join('\r\n')}\r\n\r\n`, refusal: null };
}
