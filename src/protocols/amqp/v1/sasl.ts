/** The SASL mechanisms of AMQP 1.0, on the logins of 0-9-1. An anonymous client follows the rule for `guest`. */
import { requiresLogin } from '../../../server/index.ts';
import type { ClientConnection, Credentials } from '../../../server/index.ts';
import type { Server } from '../channel-context.ts';

const GUEST: Credentials = { user: 'guest', password: 'guest' };

/** Clients take the first that they can use. */
export function mechanismsOf({ node }: Server, { socket }: ClientConnection): string[] {
  return [
    'PLAIN',
    ...(socket.certificateSubject == null ? [] : ['EXTERNAL']),
    ...(requiresLogin(node) ? [] : ['ANONYMOUS']),
  ];
}

/** Null: the client certificate. `malformed` says nothing more, because the response may hold a password. */
export function credentialsOf(mechanism: string, response: Buffer | null): Credentials | null | 'malformed' {
  if (mechanism !== 'PLAIN') return mechanism === 'ANONYMOUS' ? GUEST : null;
  const [, user, password] = response?.toString().split('\0') ?? [];
  return user === undefined || password === undefined ? 'malformed' : { user, password };
}
