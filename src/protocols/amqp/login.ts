/** What the server announces in `connection.start`, and the login that the client's `start-ok` asks for. */
import { keptName } from '../../platform/bytes/index.ts';
import { checkCredentials, requiresLogin } from '../../server/index.ts';
import type { ClientConnection, Credentials, LoginOutcome } from '../../server/index.ts';
import { RABBITMQ_VERSION, VERSION } from '../../version.ts';
import type { ClientTraits, Server } from './channel-context.ts';
import { AmqpError } from './codec/amqp-error.ts';
import { readFields, tableOf, textField, textOf } from './codec/field-table.ts';
import type { Field, Table } from './codec/field-table.ts';
import type { Fields } from './codec/methods.ts';
import { WireReader } from './codec/wire-reader.ts';

const CAPABILITIES = [
  'publisher_confirms',
  'exchange_exchange_bindings',
  'basic.nack',
  'consumer_cancel_notify',
  'connection.blocked',
  'consumer_priorities',
  'authentication_failure_close',
  'per_consumer_qos',
  'direct_reply_to',
];
const TRUE: Field = { type: 't', value: true };

export const SERVER_IDENTITY = {
  product: 'Flotilla',
  version: RABBITMQ_VERSION,
  flotilla_version: VERSION,
  platform: 'Node.js',
};

const SERVER_PROPERTIES = tableOf({
  capabilities: { type: 'F', value: new Map(CAPABILITIES.map((name) => [name, TRUE])) },
  ...Object.fromEntries(Object.entries(SERVER_IDENTITY).map(([name, text]) => [name, textField(text)])),
});

/** Some clients take the first that they know. */
function mechanismsOf(socket: ClientConnection['socket']): readonly string[] {
  return ['PLAIN', 'AMQPLAIN', ...(socket.certificateSubject == null ? [] : ['EXTERNAL'])];
}

export function startFields(socket: ClientConnection['socket']): Fields<'connection.start'> {
  return {
    versionMajor: 0,
    versionMinor: 9,
    serverProperties: SERVER_PROPERTIES,
    mechanisms: Buffer.from(mechanismsOf(socket).join(' ')),
    locales: Buffer.from('en_US'),
  };
}

export function traitsOf(properties: Table): ClientTraits {
  const capabilities = properties.get('capabilities');
  const has = (name: string): boolean => capabilities?.type === 'F' && capabilities.value.get(name)?.value === true;
  return {
    acceptsBlocked: has('connection.blocked'),
    acceptsCancel: has('consumer_cancel_notify'),
    acceptsLoginError: has('authentication_failure_close'),
    changesRunningPrefetch: textOf(properties.get('product')) === 'py-amqp',
  };
}

export function clientNameOf(properties: Table): string {
  return keptName(textOf(properties.get('connection_name')) ?? textOf(properties.get('product')) ?? '');
}

/** In the order of PLAIN. Empty if the table is malformed: the decoder's error would show bytes of the password. */
function amqPlainFields(response: Buffer): readonly (string | null)[] {
  try {
    const table = readFields(new WireReader(response));
    return ['', textOf(table.get('LOGIN')), textOf(table.get('PASSWORD'))];
  } catch (error) {
    if (error instanceof AmqpError) return [];
    throw error;
  }
}

/** Null: the client certificate. */
export function credentialsOf(
  socket: ClientConnection['socket'],
  { mechanism, response }: Fields<'connection.start-ok'>,
): Credentials | null | AmqpError {
  const offered = mechanismsOf(socket);
  if (!offered.includes(mechanism))
    return new AmqpError(
      'COMMAND_INVALID',
      `unknown authentication mechanism '${mechanism}'; use ${offered.join(' or ')}`,
    );
  if (mechanism === 'EXTERNAL') return null;
  const [, user, password] = mechanism === 'PLAIN' ? response.toString().split('\0') : amqPlainFields(response);
  if (user == null || password == null) return new AmqpError('SYNTAX_ERROR', `malformed ${mechanism} response`);
  return { user, password };
}

/**
 * Where no login is required, guest/guest is the anonymous principal. Any other pair is checked on every cluster, or the rule for
 * guest would keep nobody out.
 */
export async function logIn(
  { node, isGuestLocal }: Server,
  { login, socket }: ClientConnection,
  mechanism: string,
  credentials: Credentials | null,
): Promise<LoginOutcome> {
  const { host } = login.caller;
  const isGuest = credentials?.user === 'guest';
  if (isGuest && isGuestLocal && host !== '::1' && !host.startsWith('127.')) {
    await login.attempt(`AMQP ${mechanism}`, () => ({
      kind: 'failed',
      reason: 'amqp.guest.loopback.only is set',
      user: 'guest',
    }));
    return { kind: 'failed', message: "user 'guest' can only connect via localhost" };
  }
  const isAnonymous = isGuest && credentials.password === 'guest' && !requiresLogin(node);
  return login.attempt(`AMQP ${mechanism}`, () =>
    checkCredentials(node, socket, isAnonymous ? null : credentials, true),
  );
}
