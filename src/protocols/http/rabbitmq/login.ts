/** Finds the principal of a management request by the rules of the AMQP port, including those for the user guest. */
import { isLoopback } from '../../../config/index.ts';
import { ANONYMOUS, callerOf } from '../../../security/index.ts';
import type { AuthResult } from '../../../security/index.ts';
import { checkCredentials, ClientLogin, requiresLogin } from '../../../server/index.ts';
import type { LoginOutcome } from '../../../server/index.ts';
import type { NodeServices } from '../../index.ts';
import type { TrackedRequest } from '../http-connection.ts';
import { credentialsOf } from '../http-login.ts';

const GUEST = 'guest';

/** Without credentials or a certificate, a client counts as guest. Otherwise the rule for guest would keep nobody out. */
export async function logIn(node: NodeServices, isGuestLocal: boolean, request: TrackedRequest): Promise<LoginOutcome> {
  const { headers, certificateSubject = null } = request;
  const login = request.connection?.login ?? new ClientLogin(node.security, request, null);
  const given = headers['authorization'] === undefined ? null : credentialsOf(headers['authorization']);
  if (given !== null && 'kind' in given) return login.attempt('HTTP', () => given);
  const isNameless = given === null && certificateSubject === null;
  // No failed login, with its delay: many clients send their password only after a challenge.
  if (isNameless && requiresLogin(node)) {
    node.security.audit.denied(callerOf(ANONYMOUS, request.remote), {
      request: 'management API',
      reason: 'no credentials',
    });
    return { kind: 'failed', message: 'authentication required: send a password, a token or a client certificate' };
  }
  const isGuest = isNameless || given?.user === GUEST;
  if (isGuest && isGuestLocal && !isLoopback(login.caller.host)) {
    const failure: AuthResult = { kind: 'failed', reason: 'amqp.guest.loopback.only is set', user: GUEST };
    await login.attempt('HTTP', () => failure);
    return { kind: 'failed', message: 'User can only log in via localhost' };
  }
  const isAnonymous = isGuest && given?.password === GUEST && !requiresLogin(node);
  return login.attempt('HTTP', () => checkCredentials(node, { certificateSubject }, isAnonymous ? null : given, true));
}
