/** The settings that a node reports to the controller. Equal behaviour gives equal text, and no address or secret is included. */
import { Buffer } from 'node:buffer';
import { crc32c } from '../../storage/batch/index.ts';
import type { Guard, ReportedSettings } from '../cluster/metadata/index.ts';
import { ANONYMOUS, parseSuperUsers, SASL_MECHANISMS } from '../security/index.ts';
import { anonymousAccess } from './anonymous-access.ts';
import { itemsOf } from './listeners.ts';
import type { ListenerConfig, ProtocolConfig } from './listeners.ts';
import type { NodeConfig } from './node-config.ts';
import { kafkaRequiresLogins } from './open-listeners.ts';
import { followedProtocol, PROTOCOL_SETTINGS } from './protocols.ts';
import type { Setting } from './setting.ts';
import { SETTINGS } from './settings.ts';
import type { SettingKey } from './settings.ts';

/** A longer value is compared by its start and its checksum. */
const VALUE_LENGTH_MAX = 1000;

type Normalized = Partial<Record<SettingKey, string | null>>;

const joined = (items: readonly string[], separator = ','): string | null =>
  items.length === 0 ? null : [...new Set(items)].sort().join(separator);

/** `security.protocol=SSL` and `listeners=SSL://…` mean the same. */
function listenerValues(listeners: readonly ListenerConfig[]): Normalized {
  const only = listeners.length === 1 ? listeners.find(({ name, protocol }) => name === protocol) : undefined;
  const plainAuth = only?.protocol === 'SSL' ? only.tls?.clientAuth : undefined;
  const renamed = listeners.filter(({ name, protocol }) => name !== protocol);
  const verifying = listeners.filter(({ tls }) => plainAuth === undefined && tls !== null && tls.clientAuth !== 'none');
  return {
    'security.protocol': only?.protocol ?? null,
    listeners: only === undefined ? joined(listeners.map(({ name }) => `${name}://HOST:PORT`)) : null,
    'listener.security.protocol.map': joined(renamed.map(({ name, protocol }) => `${name}:${protocol}`)),
    'ssl.client.auth': plainAuth ?? null,
    'listener.ssl.client.auth.map': joined(verifying.map(({ name, tls }) => `${name}:${tls?.clientAuth}`)),
  };
}

const tlsMode = ({ tls }: ProtocolConfig): string =>
  tls === null ? 'false' : tls.clientAuth === 'required' ? 'mutual' : 'true';

/** The settings of a protocol that is not served have no effect, and neither has a TLS mode that it would inherit anyway. */
function protocolValues(protocols: readonly ProtocolConfig[]): Normalized {
  const values: Record<string, string | null> = Object.fromEntries(
    Object.keys(PROTOCOL_SETTINGS).map((key) => [key, null]),
  );
  for (const port of protocols) {
    const parent = protocols.find(({ name }) => name === followedProtocol(port.name));
    const isInherited = tlsMode(port) === (parent === undefined ? 'false' : tlsMode(parent));
    Object.assign(values, port.settings, { [`${port.name}.tls`]: isInherited ? null : tlsMode(port) });
  }
  return { ...values, protocols: joined(protocols.map(({ name }) => name)) };
}

function normalized({ listeners, protocols, security, rackAwareReads }: NodeConfig): Normalized {
  const usual = joined(SASL_MECHANISMS.filter((name) => name !== 'OAUTHBEARER'));
  const mechanisms = joined(security.mechanisms);
  return {
    ...listenerValues(listeners),
    ...protocolValues(protocols),
    'sasl.enabled.mechanisms': mechanisms === usual ? null : mechanisms,
    'replica.selector.class': rackAwareReads ? 'rack-aware' : null,
  };
}

function sorted(key: SettingKey, value: string | null): string | null {
  if (key === 'super.users') return joined(parseSuperUsers(value), ';');
  return SETTINGS[key].kind.kind === 'list' ? joined(itemsOf(value)) : value;
}

function bounded(value: string): string {
  if (value.length <= VALUE_LENGTH_MAX) return value;
  return `${value.slice(0, VALUE_LENGTH_MAX)}… (shortened, checksum ${crc32c(Buffer.from(value)).toString(16)})`;
}

function guardsOf(config: NodeConfig): readonly Guard[] {
  const { security } = config;
  const guards: Guard[] = kafkaRequiresLogins(config) ? ['logins'] : [];
  const enforcesAcls = security.authorizer && !security.superUsers.includes(ANONYMOUS);
  if (enforcesAcls) guards.push('acls');
  if (enforcesAcls && !security.allowIfNoAcl) guards.push('deny-by-default');
  return guards;
}

export function reportedSettings(config: NodeConfig): ReportedSettings {
  const special = normalized(config);
  const values: Record<string, string> = {};
  const retention: Record<string, string> = {};
  for (const { key, value, place } of config.settings) {
    const { compared, default: unset, isPath }: Setting = SETTINGS[key];
    if (compared === 'retention' && place !== 'default' && value !== null) retention[key] = value;
    if (compared === undefined || compared === 'retention') continue;
    const text = key in special ? (special[key] ?? null) : sorted(key, value);
    if (text !== null && text !== unset) values[key] = isPath === true ? 'PATH' : bounded(text);
  }
  return { values, retention, guards: guardsOf(config), anonymous: anonymousAccess(config) };
}
