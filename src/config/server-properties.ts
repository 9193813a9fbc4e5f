/**
 * Translates a Kafka `server.properties` into node settings.
 *
 * A key without a meaning here is listed in a warning. It is an error instead if ignoring it would weaken security, delete
 * data or split the cluster. Messages about such keys leave out the value, which may be a password.
 */
import { clusterConfigDefinition } from '../cluster/metadata/index.ts';
import { formatAddress, SECURITY_PROTOCOLS } from '../platform/ports/index.ts';
import { isWildcard, itemsOf, parseListenerMap, parseListeners } from './listeners.ts';
import type { NamedAddress } from './listeners.ts';
import { nearest } from './nearest.ts';
import { SETTINGS } from './settings.ts';

const SECURITY_KEY =
  /(^|[._])(ssl|tls|sasl|security|authori[sz]er|acl|principal|password|delegation|super|quota|reauth)|policy\.class|^listener\.name\./i;
const LISTENER_CLIENT_AUTH = /^listener\.name\.([\w-]+)\.ssl\.client\.auth$/;
const AUTHORIZERS = [
  'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'kafka.security.authorizer.AclAuthorizer',
];
const KEYS_MAX = 2000;

export interface TranslatedProperties {
  readonly settings: Readonly<Record<string, string>>;
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
}

class Translation {
  readonly values: Map<string, string>;
  readonly problems: string[] = [];
  readonly warnings: string[] = [];
  readonly #elsewhere: ReadonlySet<string>;

  constructor(pairs: ReadonlyMap<string, string>, elsewhere: ReadonlySet<string>) {
    this.values = new Map(
      [...pairs].map(([key, value]) => [key, value.trim()] as const).filter(([, value]) => value !== ''),
    );
    this.#elsewhere = elsewhere;
  }

  take(key: string): string | undefined {
    const value = this.values.get(key);
    this.values.delete(key);
    return value;
  }

  isSet(key: string): boolean {
    return this.values.has(key) || this.#elsewhere.has(key);
  }

  /** A setting under its own name wins over a derived one. */
  derive(key: string, value: string | number | undefined): void {
    if (value !== undefined && value !== '' && !this.isSet(key)) this.values.set(key, String(value));
  }
}

function translateNames(file: Translation): void {
  file.derive('node.id', file.take('broker.id'));
  file.derive('rack', file.take('broker.rack'));
  file.derive('voters', file.take('controller.quorum.voters'));
  file.derive('max.fetch.sessions', file.take('max.incremental.fetch.session.cache.slots'));
  const directories = itemsOf(file.take('log.dirs'));
  if (directories.length > 1 && !file.isSet('data.dir'))
    file.problems.push(`log.dirs lists ${directories.length} directories, but a node uses one: set data.dir`);
  file.derive('data.dir', directories[0]);
  file.derive('data.dir', file.take('log.dir'));
  for (const [key, unitMs] of [
    ['log.retention.minutes', 60_000],
    ['log.retention.hours', 3_600_000],
  ] as const) {
    const value = file.take(key);
    if (value === undefined) continue;
    if (/^-?\d+$/.test(value)) file.derive('log.retention.ms', Math.max(-1, Number(value) * unitMs));
    else file.problems.push(`${key} is "${value}"; expected a whole number`);
  }
}

/** Kafka's controller listener becomes the peer port, which also carries replication. */
function translateListeners(file: Translation): void {
  const controllerNames = itemsOf(file.take('controller.listener.names')?.toUpperCase());
  const split = (
    key: string,
  ): { readonly controller: NamedAddress | undefined; readonly others: readonly NamedAddress[] } => {
    const all = parseListeners(key, file.take(key), file.problems);
    const others = all.filter(({ name }) => !controllerNames.includes(name));
    if (others.length > 0)
      file.values.set(key, others.map((each) => `${each.name}://${formatAddress(each)}`).join(','));
    return { controller: all.find(({ name }) => name === controllerNames[0]), others };
  };
  const [bound, advertised] = [split('listeners'), split('advertised.listeners')];
  const interBroker = (
    file.take('inter.broker.listener.name') ?? file.take('security.inter.broker.protocol')
  )?.toUpperCase();
  const internal = ({ others }: typeof bound): NamedAddress | undefined =>
    others.find(({ name }) => name === interBroker) ?? others[0];
  const isController = itemsOf(file.values.get('process.roles')).includes('controller');
  if (isController && bound.controller === undefined)
    file.problems.push(
      `controller.listener.names is "${controllerNames.join(',')}"; expected the name of one of the listeners`,
    );
  const peer = bound.controller ?? internal(bound);
  file.derive('peer.port', bound.controller?.port);
  file.derive('advertised.peer.port', advertised.controller?.port);
  if (peer !== undefined && !file.isSet('host')) file.derive('peer.host', peer.host || '0.0.0.0');
  const hosts = [advertised.controller, bound.controller, internal(advertised)].map((each) => each?.host ?? '');
  if (peer === undefined || isWildcard(peer.host) || advertised.controller !== undefined)
    file.derive(
      'advertised.host',
      hosts.find((host) => !isWildcard(host)),
    );
  translatePeerSecurity(file, [...controllerNames, ...itemsOf(interBroker)]);
  checkQuorum(file, advertised.controller ?? bound.controller);
}

function translatePeerSecurity(file: Translation, listeners: readonly string[]): void {
  // Mistakes in the map are reported when the settings are read.
  const protocols = parseListenerMap('', file.values.get('listener.security.protocol.map'), SECURITY_PROTOCOLS, []);
  const used = listeners.map((name) => protocols.get(name) ?? name);
  if (used.some((protocol) => protocol.startsWith('SASL_')) && !file.isSet('peer.tls'))
    file.problems.push(
      'the controller or inter-broker listener uses SASL, but nodes authenticate by certificate: set peer.tls=require',
    );
  if (used.includes('SSL')) file.derive('peer.tls', 'require');
}

/** Without voters, each node of the Kafka cluster would start a cluster of its own. */
function checkQuorum(file: Translation, own: NamedAddress | undefined): void {
  const roles = itemsOf(file.take('process.roles'));
  if (roles.length > 0 && !roles.includes('broker'))
    file.problems.push('process.roles has no "broker", but every node is a broker: add the role and a client listener');
  if (file.isSet('voters') || file.isSet('join')) return;
  const self = own === undefined ? [] : [formatAddress(own), `localhost:${own.port}`];
  for (const key of ['controller.quorum.bootstrap.servers', 'zookeeper.connect'])
    if (itemsOf(file.take(key)).some((address) => !self.includes(address)))
      file.problems.push(`${key} does not name the voters: set voters to a list of <node id>@<host>:<peer port>`);
}

function translateSecurity(file: Translation): void {
  for (const [store, setting] of [
    ['keystore', 'ssl.certificate.location'],
    ['truststore', 'ssl.ca.location'],
  ] as const) {
    const [type, location] = [file.take(`ssl.${store}.type`) ?? 'JKS', file.take(`ssl.${store}.location`)];
    if (type.toUpperCase() === 'PEM') file.derive(setting, location);
    else if (location !== undefined)
      file.problems.push(
        `ssl.${store}.location is a ${type} store: convert it to PEM (docs/operate/tls.md) and set ${setting}`,
      );
  }
  const versions = itemsOf(file.take('ssl.enabled.protocols'));
  if (versions.length > 0) file.derive('ssl.min.version', versions.toSorted()[0]);
  if (AUTHORIZERS.includes(file.values.get('authorizer.class.name') ?? '')) {
    file.take('authorizer.class.name');
    file.derive('authorizer', 'true');
  }
  if (file.isSet('listener.ssl.client.auth.map')) return;
  const modes = [...file.values.keys()].flatMap((key) => {
    const name = LISTENER_CLIENT_AUTH.exec(key)?.[1];
    return name === undefined ? [] : [`${name}:${file.take(key)}`];
  });
  file.derive('listener.ssl.client.auth.map', modes.join(','));
}

function reportUnused(file: Translation): void {
  const ignored: string[] = [];
  for (const [key, value] of file.values) {
    if (Object.hasOwn(SETTINGS, key)) continue;
    file.values.delete(key);
    const similar = nearest(key, Object.keys(SETTINGS));
    const isTypo = similar !== null && Math.abs(similar.length - key.length) <= 1;
    if (clusterConfigDefinition(key) !== null) {
      const text = `${key} is not read from this file: remove it and run \`flotilla config set cluster ${key}=${value}\``;
      (key === 'log.cleanup.policy' && value !== 'delete' ? file.problems : file.warnings).push(text);
    } else if (isTypo && (SECURITY_KEY.test(similar) || similar.endsWith('listeners')))
      file.problems.push(`unknown setting "${key}"; did you mean ${similar}?`);
    else if (SECURITY_KEY.test(key))
      file.problems.push(
        `the security setting ${key} is not supported: replace it (docs/reference/settings.md) or remove it`,
      );
    else ignored.push(key);
  }
  if (ignored.length > 0)
    file.warnings.push(`ignoring settings that have no meaning in Flotilla: ${ignored.join(', ')}`);
}

/** @param elsewhere the settings that YAML files, variables and flags give */
export function translateServerProperties(
  pairs: ReadonlyMap<string, string>,
  elsewhere: ReadonlySet<string>,
): TranslatedProperties {
  if (pairs.size > KEYS_MAX)
    return { settings: {}, warnings: [], problems: [`${pairs.size} keys exceed the limit of ${KEYS_MAX}`] };
  const file = new Translation(pairs, elsewhere);
  translateNames(file);
  translateListeners(file);
  translateSecurity(file);
  reportUnused(file);
  for (const [key, value] of file.values) if (/^(true|false)$/i.test(value)) file.values.set(key, value.toLowerCase());
  return { settings: Object.fromEntries(file.values), problems: file.problems, warnings: file.warnings };
}
