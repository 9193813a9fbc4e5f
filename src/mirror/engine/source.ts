/** The connection to a mirror's source, the names that the mirror selects there, and a check that its metadata is current. */
import { present } from '../../../raft/index.ts';
import { ClientError, KafkaClient, parseAddress, PASSWORD_MECHANISMS, passwordLogin } from '../../client/index.ts';
import type { KnownTopic } from '../../client/index.ts';
import type { MirrorSettings } from '../../cluster/metadata/index.ts';
import { API_TABLE } from '../../kafka-wire/index.ts';
import type { Network, Ports } from '../../platform/ports/index.ts';
import type { MirrorHost } from '../service.ts';
import { MirrorSecret } from './secrets.ts';

/** A request about a mirror must be answered within the 20 s that its client waits. */
const TIMEOUTS = { connectTimeoutMs: 5000, requestTimeoutMs: 5000, callTimeoutMs: 2000 };
/** For `create` and `update`, which do not retry. A JVM's first TLS handshake can take seconds. */
export const FIRST_CONTACT_TIMEOUTS = { ...TIMEOUTS, connectTimeoutMs: 10_000, requestTimeoutMs: 10_000 };

export interface Source {
  readonly client: KafkaClient;
  readonly settings: MirrorSettings;
  selectsTopic(topic: Pick<KnownTopic, 'name' | 'internal'>): boolean;
  selectsGroup(group: string): boolean;
}

/** The settings cannot be used. The message holds no credentials. */
export class SettingsError extends Error {
  override readonly name = 'SettingsError';
}

/** The message of an error that the source or the settings caused. Any other is a bug, and is thrown again. */
export function sourceError(error: unknown): string {
  if (error instanceof ClientError) return `source: ${error.message}`;
  if (error instanceof SettingsError) return error.message;
  throw error;
}

/** Connects on first use. The caller closes `client`. */
export async function openSource(
  node: MirrorHost['options'],
  name: string,
  settings: MirrorSettings,
  timeouts = TIMEOUTS,
): Promise<Source> {
  const { ports } = node;
  const secret = settings.secret === undefined ? null : new MirrorSecret(node, settings.secret, settings.bootstrap);
  const compile = async (label: string, pattern: string): Promise<(name: string) => boolean> => {
    const matches = await ports.patterns.compile(pattern);
    if (matches === null) throw new SettingsError(`the ${label} pattern is not a valid RE2 expression: ${pattern}`);
    return matches;
  };
  const includes = await compile('topic', settings.topicPattern);
  const excludes = settings.excludePattern === null ? () => false : await compile('exclude', settings.excludePattern);
  const selectsGroup = await compile('group', settings.groupPattern);
  const { sasl } = settings;
  const mechanism = PASSWORD_MECHANISMS.find((each) => each === sasl?.mechanism);
  if (sasl !== null && mechanism === undefined)
    throw new SettingsError(`the SASL mechanism must be one of ${PASSWORD_MECHANISMS.join(', ')}`);
  const client = new KafkaClient(
    {
      clock: ports.clock,
      random: ports.random.fork(`mirror ${name}`),
      network: await networkOf(ports, settings, secret),
    },
    {
      bootstrap: [
        ...settings.bootstrap.map((address) => present(parseAddress(address), 'a checked address')),
        ...(settings.knownBrokers ?? []).flatMap((address) => parseAddress(address) ?? []),
      ],
      clientId: `flotilla-mirror-${name}`,
      // Empty while `create` or `update` learns it.
      clusterId: settings.sourceClusterId || undefined,
      sasl:
        sasl !== null && mechanism !== undefined
          ? (secret?.login(mechanism, sasl.user) ?? passwordLogin(ports.crypto, mechanism, sasl.user, sasl.password))
          : undefined,
      ...timeouts,
    },
  );
  return {
    client,
    settings,
    selectsGroup,
    selectsTopic: (topic) => !topic.internal && includes(topic.name) && !excludes(topic.name),
  };
}

async function networkOf(ports: Ports, { tls, sasl }: MirrorSettings, secret: MirrorSecret | null): Promise<Network> {
  if (tls === null) return ports.network;
  if (ports.tlsClient === undefined) throw new SettingsError('this node does not support TLS');
  if (secret !== null) return secret.network(ports.tlsClient, tls.ca, sasl !== null);
  try {
    return await ports.tlsClient({
      ...(tls.ca !== '' && { ca: tls.ca }),
      ...(tls.cert !== '' && { cert: tls.cert, key: tls.privateKey }),
    });
  } catch (error) {
    throw new SettingsError(
      `the TLS certificate or key cannot be used: ${error instanceof Error ? error.message : String(error)}`,
    );
  }
}

/**
 * Whether a majority of the source's brokers answer, and all that do describe the chosen topics as the client knows them. A broker
 * that lags or is cut off gives outdated answers, which must neither fail a topic nor complete a promotion.
 */
export async function isMetadataCurrent(
  { client }: Source,
  isChosen: (topic: Pick<KnownTopic, 'name' | 'internal'>) => boolean,
): Promise<boolean> {
  const { brokers, topics } = client.metadata;
  const describe = (id: string, name: string, leaders: readonly string[]): string =>
    `${name} ${id} ${[...leaders].sort().join()}`;
  const known = [...topics.values()].filter(isChosen).map(({ id, name, partitions }) =>
    describe(
      id,
      name,
      partitions.map(({ index, leader, term }) => `${index}:${leader ?? -1}:${term}`),
    ),
  );
  const expected = known.sort().join('\n');
  const request = { topics: null, allowAutoTopicCreation: false };
  const results = await Promise.allSettled(
    [...brokers.keys()].map((node) => client.on(node, API_TABLE.metadata.schema, request)),
  );
  const views = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value.topics] : []));
  const agrees = (view: (typeof views)[number]): boolean =>
    view
      .filter(
        ({ name, isInternal, errorCode }) => errorCode === 0 && isChosen({ name: name ?? '', internal: isInternal }),
      )
      .map(({ topicId, name, partitions }) =>
        describe(
          topicId,
          name ?? '',
          partitions.map((each) => `${each.partitionIndex}:${each.leaderId}:${each.leaderEpoch}`),
        ),
      )
      .sort()
      .join('\n') === expected;
  return views.length > brokers.size / 2 && views.every(agrees);
}

export function chunks<Item>(items: readonly Item[], size: number): readonly (readonly Item[])[] {
  return Array.from({ length: Math.ceil(items.length / size) }, (_unused, at) =>
    items.slice(at * size, (at + 1) * size),
  );
}
