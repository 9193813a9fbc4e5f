/** Who sends a request, in terms that every protocol shares. */

/** `User:<name>`, as in ACLs and `super.users`. */
export type Principal = `User:${string}`;

/** The principal of a client that has not authenticated. */
export const ANONYMOUS: Principal = 'User:ANONYMOUS';

export interface Caller {
  readonly principal: Principal;
  /** The client's IP address, in the form of {@link canonicalHost}. */
  readonly host: string;
  /** `host:port` of its connection. */
  readonly remote?: string;
}

export interface Login {
  readonly principal: Principal;
  /** When the credential expires, in milliseconds since 1970. */
  readonly expiresAt: number | null;
  /** True once the user has been deleted or has a new password. */
  isRevoked(): boolean;
}

/** `unavailable`: the credential could not be checked, and the client should retry. `reason` is for the log only. */
export interface AuthFailure {
  readonly kind: 'failed' | 'unavailable';
  readonly reason: string;
  /** Set only for a user who exists: an unknown name may be a password typed into the wrong field. */
  readonly user?: string;
}

export type AuthResult = { readonly kind: 'authenticated'; readonly login: Login } | AuthFailure;

/** A login that neither expires nor can be revoked. */
export function permanentLogin(principal: Principal): Extract<AuthResult, { kind: 'authenticated' }> {
  return { kind: 'authenticated', login: { principal, expiresAt: null, isRevoked: () => false } };
}

export function userName(principal: Principal): string {
  return principal.slice('User:'.length);
}

/** The host of `host:port`, without the brackets of an IPv6 address. */
export function hostOf(remote: string): string {
  const end = remote.lastIndexOf(':');
  return remote.startsWith('[') ? remote.slice(1, end - 1) : remote.slice(0, end);
}

/** @param remote `host:port` */
export function callerOf(principal: Principal, remote: string): Caller {
  return { principal, host: canonicalHost(hostOf(remote)), remote };
}

/** One spelling per address: IPv6 compressed and without brackets or zone, IPv4-mapped addresses as IPv4. */
export function canonicalHost(host: string): string {
  if (!host.includes(':')) return host;
  const url = `http://[${host.replace(/^\[|\]$/g, '').split('%')[0]}]`;
  if (!URL.canParse(url)) return host;
  const address = new URL(url).hostname.slice(1, -1);
  const mapped = /^::ffff:(\w{1,4}):(\w{1,4})$/.exec(address);
  if (mapped === null) return address;
  return mapped
    .slice(1)
    .map((group) => Number.parseInt(group, 16))
    .flatMap((word) => [word >> 8, word & 255])
    .join('.');
}

/** True for one IP address in the form of {@link canonicalHost}. */
export function isAddress(text: string): boolean {
  const host = text.includes(':') ? `[${text}]` : text;
  return (
    /^(\[.{2,45}\]|[\d.]{6,14}\d)$/.test(host) &&
    URL.canParse(`http://${host}`) &&
    new URL(`http://${host}`).hostname === host
  );
}
