/** Finds the principal of an HTTP request: from the Authorization header, else the client certificate, else anonymous. */
import { Buffer } from 'node:buffer';
import type { HttpAnswer, HttpRequest } from '../../platform/ports/index.ts';
import type { AuthFailure, AuthResult, Login, Security } from '../../security/index.ts';
import { ClientLogin } from '../../server/index.ts';
import type { Credentials } from '../../server/index.ts';
import type { TrackedRequest } from './http-connection.ts';
import { failure } from './route.ts';

export function challenge(security: Security, error: string): HttpAnswer {
  const bearer = security.settings.tokens === null ? '' : ', Bearer realm="flotilla"';
  return failure(401, error, { 'www-authenticate': `Basic realm="flotilla", charset="UTF-8"${bearer}` });
}

/** Finds the login for the token of `Authorization: Session <token>`. */
export type SessionLookup = (token: string) => Login | null;

export function sessionToken({ headers }: HttpRequest): string | null {
  return /^session +([\w-]+)$/i.exec(headers['authorization'] ?? '')?.[1] ?? null;
}

/** The login, or the response to a failed one. Null: the request has no credentials. */
export async function logIn(
  { security, findSession }: { readonly security: Security; readonly findSession: SessionLookup },
  request: TrackedRequest,
): Promise<Login | HttpAnswer | null> {
  const token = sessionToken(request);
  if (token !== null) return findSession(token) ?? challenge(security, 'the session has ended; sign in again');
  const [{ authorization }, subject] = [request.headers, request.certificateSubject];
  const attempt: ClientLogin['attempt'] = (mechanism, check) =>
    (request.connection?.login ?? new ClientLogin(security, request, null)).attempt(mechanism, check);
  const outcome =
    authorization === undefined
      ? subject != null && (await attempt('TLS', () => security.checkCertificate(subject)))
      : await attempt('HTTP', () => checkAuthorization(security, authorization));
  if (outcome === false) return null;
  if (outcome.kind === 'authenticated') return outcome.login;
  if (outcome.kind === 'failed') return challenge(security, 'authentication failed: invalid credentials');
  return failure(503, outcome.message, { 'retry-after': '1' });
}

export function checkAuthorization(security: Security, header: string): AuthResult | Promise<AuthResult> {
  const given = credentialsOf(header);
  if ('kind' in given) return given;
  return given.user === '' ? security.checkToken(given.password) : security.checkPassword(given.user, given.password);
}

/** Reads an Authorization header. */
export function credentialsOf(header: string): Credentials | AuthFailure {
  const [, scheme, credentials = ''] = /^(basic|bearer) +([\w+/.~-]+=*)$/i.exec(header) ?? [];
  if (scheme === undefined) return { kind: 'failed', reason: 'the Authorization header is neither Basic nor Bearer' };
  if (scheme.toLowerCase() === 'bearer') return { user: '', password: credentials };
  const text = Buffer.from(credentials, 'base64').toString();
  const colon = text.indexOf(':');
  if (colon < 1) return { kind: 'failed', reason: 'the Basic credentials are not user:password' };
  return { user: text.slice(0, colon), password: text.slice(colon + 1) };
}
