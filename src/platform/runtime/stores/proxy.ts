/** Sends requests through an HTTP proxy: those for https in a CONNECT tunnel, the others with an absolute URL (RFC 9110). */
import { request as httpRequest } from 'node:http';
import type { ClientRequest, OutgoingHttpHeaders, RequestOptions } from 'node:http';
import { Agent, request as httpsRequest } from 'node:https';
import type { RequestOptions as SecureOptions } from 'node:https';
import { isIP } from 'node:net';
import { unescape } from 'node:querystring';
import type { Duplex } from 'node:stream';
import { connect } from 'node:tls';

type Options = Omit<RequestOptions, 'headers'> & { readonly headers: OutgoingHttpHeaders };
/** For every connection. */
type Dial = Pick<RequestOptions, 'lookup'> & { readonly timeout: number };
export type Send = (options: Options) => ClientRequest;

/** The code of an error that a retry does not cure. */
export const PROXY_REFUSED = 'PROXY_REFUSED';

const bareHost = ({ hostname }: URL): string => hostname.replace(/^\[(.*)]$/, '$1');

function direct(url: URL, options: SecureOptions): ClientRequest {
  return (url.protocol === 'https:' ? httpsRequest : httpRequest)(url.origin, options);
}

function toProxy(proxy: URL, options: Options): ClientRequest {
  const login = Buffer.from(`${unescape(proxy.username)}:${unescape(proxy.password)}`).toString('base64');
  const headers = { ...options.headers, ...(proxy.username !== '' && { 'Proxy-Authorization': `Basic ${login}` }) };
  // Node would check the proxy's certificate against the Host header.
  return direct(proxy, { ...options, headers, servername: isIP(bareHost(proxy)) === 0 ? proxy.hostname : '' });
}

export function senderTo(endpoint: URL, proxy: URL | undefined, dial: Dial): Send {
  if (proxy === undefined) return (options) => direct(endpoint, { ...options, ...dial });
  if (endpoint.protocol === 'http:')
    return (options) => toProxy(proxy, { ...options, ...dial, path: `${endpoint.origin}${options.path}` });
  const authority = `${endpoint.hostname}:${endpoint.port || 443}`;
  const host = bareHost(endpoint);
  const createConnection = (_options: unknown, done: (error: Error | null, socket?: Duplex) => void): void => {
    const tunnel = toProxy(proxy, {
      method: 'CONNECT',
      path: authority,
      headers: { Host: authority },
      ...dial,
      agent: false,
    });
    tunnel.on('timeout', () => tunnel.destroy(new Error(`no response from the proxy in ${dial.timeout} ms`)));
    tunnel.on('error', done);
    tunnel.on('connect', ({ statusCode = 0 }, socket) => {
      if (statusCode === 200)
        return done(
          null,
          connect({ socket: socket.setTimeout(0), host, ...(isIP(host) === 0 && { servername: host }) }),
        );
      socket.destroy();
      done(
        Object.assign(new Error(`the proxy answered HTTP ${statusCode}`), statusCode < 500 && { code: PROXY_REFUSED }),
      );
    });
    tunnel.end();
  };
  const agent = Object.assign(new Agent({ keepAlive: true }), { createConnection });
  return (options) => direct(endpoint, { ...options, ...dial, agent });
}
