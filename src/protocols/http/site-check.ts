/**
 * Keeps web pages from using the admin port through a visitor's browser.
 *
 * A cross-site request has a foreign Origin. After DNS rebinding the Origin matches, but the Host is the page's own name.
 * Programs reach a node under names that it cannot know, so by default an unknown Host is refused only where it is a risk.
 */
import type { HttpRequest } from '../../platform/ports/index.ts';
import type { Route } from './route.ts';

export interface SiteRules {
  /** Names from the node's own configuration. */
  readonly ownHosts: readonly string[];
  /** `admin.allowed.hosts`. If set, every client must use a known name. */
  readonly allowedHosts: readonly string[] | null;
  /** The port listens on a loopback address only. */
  readonly loopback: boolean;
}

/** Why the request is refused, or null. */
export function foreignSite(
  rules: SiteRules,
  { headers }: HttpRequest,
  route: Pick<Route, 'anyHost'> & { readonly method: string },
): string | null {
  const { host, origin } = headers;
  if (origin !== undefined && !isOwnOrigin(rules, origin, host)) return refusal('Origin', origin);
  if (host === undefined || isKnownHost(rules, parseUrl(`http://${host}`)?.hostname ?? '')) return null;
  const strict = rules.allowedHosts !== null && route.anyHost !== true;
  return strict || isBrowser(headers) || (rules.loopback && route.method !== 'GET') ? refusal('Host', host) : null;
}

function refusal(header: string, value: string): string {
  return `${header} ${JSON.stringify(value.slice(0, 300))} is not allowed; use the node's address, or add the name to admin.allowed.hosts`;
}

function parseUrl(text: string): URL | null {
  return !text.includes('@') && URL.canParse(text) ? new URL(text) : null;
}

/** A reverse proxy may rewrite Host, so an origin may also be listed by its exact name. */
function isOwnOrigin({ allowedHosts }: SiteRules, origin: string, host: string | undefined): boolean {
  const url = parseUrl(origin);
  if (url === null || (url.protocol !== 'http:' && url.protocol !== 'https:')) return false;
  return url.host === host?.toLowerCase() || (allowedHosts ?? []).some((name) => name.toLowerCase() === url.hostname);
}

/** IP addresses and localhost are not looked up in DNS, and cannot be rebound. */
function isKnownHost({ ownHosts, allowedHosts }: SiteRules, hostname: string): boolean {
  const name = hostname.replace(/\.$/, '');
  if (/^(\[|[\d.]+$)/.test(name)) return true;
  return ['localhost', '*.localhost', ...ownHosts, ...(allowedHosts ?? [])]
    .map((known) => known.toLowerCase())
    .some((known) => (known.startsWith('*') ? name.endsWith(known.slice(1)) : name === known));
}

/**
 * A script cannot remove Accept-Language or set Sec-Fetch-*. Browsers send all Sec-Fetch headers or, over plain HTTP, none.
 * Node's `fetch` sends Accept-Language with Sec-Fetch-Mode alone.
 */
function isBrowser(headers: HttpRequest['headers']): boolean {
  if ('origin' in headers || 'sec-fetch-site' in headers || headers['user-agent']?.includes('Gecko') === true)
    return true;
  return 'accept-language' in headers && !('sec-fetch-mode' in headers);
}
