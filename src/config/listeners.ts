/** The ports of a node: where each listens, what it advertises, and how it uses TLS. */
import { SECURITY_PROTOCOLS } from '../platform/ports/index.ts';
import type { ClientAuth, Endpoint, SecurityProtocol, TlsFiles, TlsPolicy } from '../platform/ports/index.ts';
import { CLIENT_AUTH_MODES } from './listener-settings.ts';
import { enabledProtocols, followedProtocol, PROTOCOLS } from './protocols.ts';
import type { ProtocolName } from './protocols.ts';
import type { SettingKey } from './settings.ts';

export interface PortConfig extends Endpoint {
  readonly advertised: Endpoint;
  readonly tls: TlsPolicy | null;
}

export interface ListenerConfig extends PortConfig {
  readonly name: string;
  readonly protocol: SecurityProtocol;
}

export interface ProtocolConfig extends PortConfig {
  readonly name: ProtocolName;
  /** The values of the settings in its row of `PROTOCOLS`, and in that of the protocol that it follows. */
  readonly settings: Readonly<Record<string, string | null>>;
}

export interface NodePorts {
  /** For Kafka clients; at least one. */
  readonly listeners: readonly ListenerConfig[];
  readonly peer: PortConfig;
  readonly admin: PortConfig;
  /** The optional protocols that are enabled. */
  readonly protocols: readonly ProtocolConfig[];
}

/** The value of a setting in force, with commas between list items. */
export type SettingText = (key: SettingKey) => string | null;
export type NamedAddress = Endpoint & { readonly name: string };

const LISTENERS_MAX = 16;
const LISTENER = /^([\w-]{1,64}):\/\/(?:\[([\w:.%]{2,64})\]|([\w.-]{0,253})):(\d{1,5})$/;

export const itemsOf = (text: string | null | undefined): readonly string[] =>
  (text ?? '')
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '');

export const isWildcard = (host: string): boolean => host === '' || host === '0.0.0.0' || host === '::';

/** Names are case-insensitive, as in Kafka. The host may be empty. */
export function parseListeners(
  key: string,
  text: string | null | undefined,
  problems: string[],
): readonly NamedAddress[] {
  const found = new Map<string, NamedAddress>();
  for (const item of itemsOf(text)) {
    const [, written = '', address, host = '', digits = '0'] = LISTENER.exec(item) ?? [];
    const [name, port] = [written.toUpperCase(), Number(digits)];
    if (port < 1 || port > 65535)
      problems.push(`${key}: "${item}" is not NAME://host:port, such as PLAINTEXT://10.0.0.1:9092`);
    else if (found.has(name)) problems.push(`${key}: ${name} is listed twice`);
    else found.set(name, { name, host: address ?? host, port });
  }
  if (found.size > LISTENERS_MAX) problems.push(`${key}: ${found.size} listeners exceed the limit of ${LISTENERS_MAX}`);
  return [...found.values()].slice(0, LISTENERS_MAX);
}

/** Reads `NAME:value,…`. */
export function parseListenerMap<Value extends string>(
  key: string,
  text: string | null | undefined,
  allowed: readonly Value[],
  problems: string[],
): ReadonlyMap<string, Value> {
  const map = new Map<string, Value>();
  for (const item of itemsOf(text)) {
    const [name = '', ...rest] = item.split(':').map((part) => part.trim().toUpperCase());
    const value = allowed.find((each) => each.toUpperCase() === rest.join(':'));
    if (value === undefined) problems.push(`${key}: "${item}" is not NAME:value with one of ${allowed.join(', ')}`);
    else if (map.has(name)) problems.push(`${key}: ${name} is listed twice`);
    else map.set(name, value);
  }
  return map;
}

function tlsFiles(text: SettingText, isPeer: boolean): TlsFiles {
  const separate = isPeer ? text('peer.ssl.certificate.location') : null;
  const certificate = separate ?? text('ssl.certificate.location') ?? '';
  return {
    certificate,
    key: text(separate === null ? 'ssl.key.location' : 'peer.ssl.key.location') ?? certificate,
    keyPassword: text('ssl.key.password.location'),
    ca: (isPeer ? text('peer.ssl.ca.location') : null) ?? text('ssl.ca.location'),
  };
}

function tlsPolicy(text: SettingText, listener: string, clientAuth: ClientAuth, problems: string[]): TlsPolicy {
  const files = tlsFiles(text, listener === 'peer');
  if (files.certificate === '')
    problems.push(
      `the ${listener} listener uses TLS: set ssl.certificate.location (\`flotilla cert\` creates certificates)`,
    );
  // Without a CA, node:tls would trust every public one.
  if (clientAuth !== 'none' && files.ca === null)
    problems.push(`the ${listener} listener verifies certificates: set ssl.ca.location`);
  return {
    listener,
    files,
    clientAuth,
    minVersion: text('ssl.min.version') as TlsPolicy['minVersion'],
    handshakeTimeoutMs: Number(text('ssl.handshake.timeout.ms')),
    reloadIntervalMs: Number(text('ssl.reload.interval.ms')),
  };
}

function boundListeners(text: SettingText, problems: string[]): readonly NamedAddress[] {
  const name = text('security.protocol') ?? 'PLAINTEXT';
  if (text('listeners') === null) return [{ name, host: text('host') ?? '', port: Number(text('kafka.port')) }];
  if (name !== 'PLAINTEXT')
    problems.push('security.protocol cannot be combined with listeners: use listener.security.protocol.map');
  if (text('advertised.kafka.port') !== null)
    problems.push('advertised.kafka.port cannot be combined with listeners: use advertised.listeners');
  return parseListeners('listeners', text('listeners'), problems);
}

function kafkaListeners(text: SettingText, problems: string[]): readonly ListenerConfig[] {
  const mapOf = <Value extends string>(key: SettingKey, allowed: readonly Value[]): ReadonlyMap<string, Value> =>
    parseListenerMap(key, text(key), allowed, problems);
  const protocols = mapOf('listener.security.protocol.map', SECURITY_PROTOCOLS);
  const clientAuths = mapOf('listener.ssl.client.auth.map', CLIENT_AUTH_MODES);
  const clientAuth = text('ssl.client.auth') as ClientAuth;
  const advertisedAll = parseListeners('advertised.listeners', text('advertised.listeners'), problems);
  const listeners = boundListeners(text, problems).map(({ name, host, port }): ListenerConfig => {
    const protocol = protocols.get(name) ?? SECURITY_PROTOCOLS.find((each) => each === name);
    if (protocol === undefined)
      problems.push(
        `listener ${name} has no security protocol: add it to listener.security.protocol.map, such as ${name}:SSL`,
      );
    const given = advertisedAll.find((each) => each.name === name);
    const advertised = {
      host: given?.host || (text('advertised.host') ?? host),
      port: given?.port ?? Number(text('advertised.kafka.port') ?? port),
    };
    if (isWildcard(advertised.host) && (given !== undefined || text('listeners') !== null))
      problems.push(
        `listener ${name} has no address for clients to connect to: give it a host in advertised.listeners`,
      );
    const auth = clientAuths.get(name) ?? (protocol === 'SSL' ? clientAuth : 'none');
    const tls = protocol?.endsWith('SSL') === true ? tlsPolicy(text, name, auth, problems) : null;
    return { name, protocol: protocol ?? 'PLAINTEXT', host: host || '0.0.0.0', port, advertised, tls };
  });
  for (const { name } of advertisedAll)
    if (!listeners.some((each) => each.name === name))
      problems.push(`advertised.listeners: ${name} is not in listeners`);
  for (const name of clientAuths.keys())
    if (!listeners.some((each) => each.name === name && each.tls !== null))
      problems.push(`listener.ssl.client.auth.map: ${name} is not an SSL or SASL_SSL listener`);
  if (clientAuth !== 'none' && !listeners.some(({ protocol }) => protocol === 'SSL'))
    problems.push(
      `ssl.client.auth is ${clientAuth}, but there is no SSL listener; for SASL_SSL use listener.ssl.client.auth.map`,
    );
  return listeners;
}

function peerTls(text: SettingText, problems: string[]): TlsPolicy | null {
  const mode = text('peer.tls') ?? 'off';
  if (mode === 'off') return null;
  if (text('peer.ssl.key.location') !== null && text('peer.ssl.certificate.location') === null)
    problems.push('peer.ssl.key.location needs peer.ssl.certificate.location');
  return {
    ...tlsPolicy(text, 'peer', 'required', problems),
    acceptsPlaintext: mode !== 'require',
    dialsPlaintext: mode === 'allow',
    peerNames: itemsOf(text('peer.ssl.names')),
  };
}

function adminTls(text: SettingText, problems: string[]): TlsPolicy | null {
  const mode = text('admin.tls') ?? 'false';
  const auth = text('admin.ssl.client.auth') as ClientAuth;
  if (mode === 'false' ? auth !== 'none' : mode === 'allow' && auth === 'required')
    problems.push(`admin.ssl.client.auth is ${auth}, but admin.tls is ${mode}: set admin.tls=true`);
  return mode === 'false' ? null : { ...tlsPolicy(text, 'admin', auth, problems), acceptsPlaintext: mode === 'allow' };
}

function protocolConfig(text: SettingText, name: ProtocolName, problems: string[]): ProtocolConfig {
  const parent = followedProtocol(name) ?? name;
  const host = text(`${name}.host`) ?? text(`${parent}.host`) ?? text('host') ?? '';
  const port = Number(text(`${name}.port`));
  const mode = text(`${name}.tls`) ?? text(`${parent}.tls`) ?? 'false';
  const tls = mode === 'false' ? null : tlsPolicy(text, name, mode === 'mutual' ? 'required' : 'none', problems);
  const keys = Object.keys({ ...PROTOCOLS[parent].settings, ...PROTOCOLS[name].settings }) as SettingKey[];
  const settings = Object.fromEntries(keys.map((key) => [key, text(key)]));
  const principal = settings[`${name}.principal`];
  if (typeof principal === 'string' && !/^User:./.test(principal))
    problems.push(`${name}.principal: "${principal}" is not User:<name>`);
  return { name, host, port, advertised: { host: text('advertised.host') ?? host, port }, tls, settings };
}

export function nodePorts(text: SettingText, problems: string[]): NodePorts {
  const portOf = (name: 'peer' | 'admin', host: string, tls: TlsPolicy | null): PortConfig => {
    const port = Number(text(`${name}.port`));
    const advertised = { host: text('advertised.host') ?? host, port: Number(text(`advertised.${name}.port`) ?? port) };
    return { host, port, advertised, tls };
  };
  const listeners = kafkaListeners(text, problems);
  const peer = portOf('peer', text('peer.host') ?? text('host') ?? '', peerTls(text, problems));
  const admin = portOf('admin', text('host') ?? '', adminTls(text, problems));
  if (text('peer.host') !== null && isWildcard(peer.advertised.host))
    problems.push(`peer.host is ${peer.host}: set advertised.host to the address that other nodes should connect to`);
  const protocols = enabledProtocols(itemsOf(text('protocols')), problems).map((name) =>
    protocolConfig(text, name, problems),
  );
  const bound = [
    ...listeners.map(({ name, port }) => ({
      key: text('listeners') === null ? 'kafka.port' : `listener ${name}`,
      port,
    })),
    { key: 'peer.port', port: peer.port },
    { key: 'admin.port', port: admin.port },
    ...protocols.map(({ name, port }) => ({ key: `${name}.port`, port })),
  ];
  for (const [at, { key, port }] of bound.entries()) {
    const same = bound.slice(0, at).find((other) => other.port === port);
    if (same !== undefined) problems.push(`${key} and ${same.key} are both ${port}: use different ports`);
  }
  return { listeners, peer, admin, protocols };
}
