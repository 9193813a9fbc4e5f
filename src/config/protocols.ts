/**
 * The definitions of the optional client protocols. The settings, the ports of `flotilla up` and the warnings about open ports all
 * derive from them, so they are here, below the protocols. `src/node/protocol-servers.ts` loads the code of the enabled ones.
 *
 * To add a protocol:
 * 1. Create a folder in src/protocols whose `createServer` returns `node.clients.listener(...)`, with a `Session` for each connection.
 *    The server layer supplies the read loop, deadlines, memory budgets and logins. Reach queues through the queue service.
 * 2. Add its definition here, and its import to src/node/protocol-servers.ts.
 * 3. Add its settings to docs/reference/settings.md, and its parser to test/fuzz/targets.ts.
 * 4. Add a client to chaos/wire, a scenario to chaos/adapters, and a driver to chaos/lasting.
 * 5. Add its driver to test/protocols/conformance, and its loads to test/bench/connection-memory/loads.ts.
 */
import type { Setting } from './setting.ts';

interface ProtocolDefinition {
  readonly title: string;
  readonly defaultPort: number;
  /** How far its ports lie above a `--base-port` other than the default. */
  readonly basePortDistance: number;
  /** `password`: sent as it is, so a secure cluster uses TLS. `none`: all clients act as the principal in `NAME.principal`. */
  readonly login: 'password' | 'signature' | 'none';
  /** Null if its clients must authenticate. Otherwise, what the operator can do about that. */
  whenOpen(setting: (key: string) => string | null, kafkaRequiresLogin: boolean): string | null;
  /** `all` leaves it out, so that an upgrade opens no port. */
  readonly onlyByName?: true;
  /** Besides `NAME.host`, `NAME.port` and `NAME.tls`. */
  readonly settings: Readonly<Record<string, Setting>>;
}

const REQUIRE_LOGIN = 'require a login on a Kafka listener';

const whenUnsigned: ProtocolDefinition['whenOpen'] = (setting, kafkaRequiresLogin) =>
  kafkaRequiresLogin || setting('rocketmq.credentials.file') !== null ? null : 'set rocketmq.credentials.file';

const whenGuestIsRemote: ProtocolDefinition['whenOpen'] = (setting, kafkaRequiresLogin) =>
  kafkaRequiresLogin || setting('amqp.guest.loopback.only') !== 'false' ? null : REQUIRE_LOGIN;

/** RabbitMQ's management API. */
export const MANAGEMENT = 'rabbitmq-management';
export const SCHEMA_REGISTRY = 'schema-registry';

/** These are served like the admin port, and the others by their adapters. */
export function isHttpProtocol(name: string): name is HttpProtocolName {
  return name === MANAGEMENT || name === SCHEMA_REGISTRY;
}

export const PROTOCOLS = {
  amqp: {
    title: 'AMQP',
    defaultPort: 5672,
    basePortDistance: 300,
    login: 'password',
    whenOpen: whenGuestIsRemote,
    settings: {
      'amqp.guest.loopback.only': {
        kind: { kind: 'flag' },
        default: 'true',
        compared: 'access',
        doc: 'Refuse the AMQP user guest unless it connects from a loopback address.',
      },
      'amqp.heartbeat.seconds': {
        kind: { kind: 'whole', least: 0, most: 65_535, unit: 'count' },
        default: '60',
        doc: 'Heartbeat interval proposed to AMQP clients. 0 proposes none.',
      },
      'amqp.max.message.bytes': {
        kind: { kind: 'whole', least: 1, most: 16 << 20, unit: 'bytes' },
        default: '16777216',
        compared: 'data',
        doc: 'Largest AMQP message body. `max.message.bytes` of the queue applies too.',
      },
    },
  },
  beanstalk: {
    title: 'beanstalkd',
    defaultPort: 11_300,
    basePortDistance: 200,
    login: 'none',
    whenOpen: () => 'set beanstalk.host=127.0.0.1 or beanstalk.tls=mutual',
    settings: {
      'beanstalk.principal': {
        kind: { kind: 'text', allowed: 'a principal, such as User:jobs' },
        default: 'User:ANONYMOUS',
        compared: 'access',
        doc: 'Principal whose ACLs and quotas apply to all beanstalkd clients.',
      },
      'beanstalk.max.job.bytes': {
        kind: { kind: 'whole', least: 1, most: 16 << 20, unit: 'bytes' },
        default: '65535',
        compared: 'data',
        doc: 'Largest job body. `max.message.bytes` of the tube applies too.',
      },
    },
  },
  openwire: {
    title: 'OpenWire',
    defaultPort: 61_616,
    basePortDistance: 150,
    login: 'password',
    whenOpen: (_setting, kafkaRequiresLogin) => (kafkaRequiresLogin ? null : REQUIRE_LOGIN),
    onlyByName: true,
    settings: {
      'openwire.max.message.bytes': {
        kind: { kind: 'whole', least: 1, most: 16 << 20, unit: 'bytes' },
        default: '16777216',
        compared: 'data',
        doc: 'Largest JMS message body, after decompression. `max.message.bytes` of the queue applies too.',
      },
    },
  },
  [MANAGEMENT]: {
    title: 'RabbitMQ management',
    defaultPort: 15_672,
    basePortDistance: 450,
    login: 'password',
    whenOpen: whenGuestIsRemote,
    onlyByName: true,
    settings: {},
  },
  rocketmq: {
    title: 'RocketMQ',
    defaultPort: 9876,
    basePortDistance: 350,
    login: 'signature',
    whenOpen: whenUnsigned,
    settings: {
      'rocketmq.credentials.file': {
        kind: { kind: 'text', allowed: 'a path' },
        default: null,
        compared: 'access',
        isPath: true,
        doc: 'File with lines of accessKey=secretKey. If set, RocketMQ clients must sign their requests.',
      },
      'rocketmq.max.message.bytes': {
        kind: { kind: 'whole', least: 1024, most: 15 << 20, unit: 'bytes' },
        default: '4194304',
        compared: 'data',
        doc: 'Largest message body or batch, before and after decompression.',
      },
    },
  },
  'rocketmq.grpc': {
    title: 'RocketMQ gRPC',
    defaultPort: 8081,
    basePortDistance: 400,
    login: 'signature',
    whenOpen: whenUnsigned,
    settings: {},
  },
  [SCHEMA_REGISTRY]: {
    title: 'schema registry',
    defaultPort: 18_081,
    basePortDistance: 500,
    login: 'password',
    whenOpen: (_setting, kafkaRequiresLogin) => (kafkaRequiresLogin ? null : REQUIRE_LOGIN),
    onlyByName: true,
    settings: {},
  },
  stomp: {
    title: 'STOMP',
    defaultPort: 61_613,
    basePortDistance: 250,
    login: 'password',
    whenOpen: (_setting, kafkaRequiresLogin) => (kafkaRequiresLogin ? null : REQUIRE_LOGIN),
    settings: {
      'stomp.max.message.bytes': {
        kind: { kind: 'whole', least: 1, most: 16 << 20, unit: 'bytes' },
        default: '16777216',
        compared: 'data',
        doc: 'Largest frame body. `max.message.bytes` of the queue applies too.',
      },
      'stomp.websocket.origins': {
        kind: { kind: 'list', allowed: 'a list of origins, such as https://app.example, or *' },
        default: null,
        doc: 'Web pages that may open a WebSocket to the STOMP port. Default: none.',
      },
    },
  },
} as const satisfies Readonly<Record<string, ProtocolDefinition>>;

export type ProtocolName = keyof typeof PROTOCOLS;
type HttpProtocolName = typeof MANAGEMENT | typeof SCHEMA_REGISTRY;
export type AdapterName = Exclude<ProtocolName, HttpProtocolName>;
export const PROTOCOL_NAMES = Object.keys(PROTOCOLS) as readonly ProtocolName[];

/** Their clients send passwords as they are, so a secure cluster serves them over TLS. */
export const PASSWORD_PROTOCOLS = PROTOCOL_NAMES.filter((name) => PROTOCOLS[name].login === 'password');

export type ProtocolSettingKey = {
  [Name in ProtocolName]: `${Name}.${'host' | 'port' | 'tls'}` | keyof (typeof PROTOCOLS)[Name]['settings'];
}[ProtocolName];

const CHOICES = `a list of ${PROTOCOL_NAMES.join(', ')}, or all or none`;

/** `PARENT.PART` is a second port of a protocol. It opens with the parent. */
function parentProtocol(name: ProtocolName): ProtocolName | null {
  return PROTOCOL_NAMES.find((other) => name.startsWith(`${other}.`)) ?? null;
}

/** The protocol whose host and TLS mode this one takes by default, and whose settings it may read. */
export function followedProtocol(name: ProtocolName): ProtocolName | null {
  return name === MANAGEMENT ? 'amqp' : parentProtocol(name);
}

function settingsOf(name: ProtocolName): readonly (readonly [string, Setting])[] {
  const { title, defaultPort, settings } = PROTOCOLS[name];
  const parent = followedProtocol(name);
  const inherited = parent === null ? '' : ` Default: the value of \`${parent}.tls\`.`;
  return Object.entries<Setting>({
    [`${name}.host`]: {
      kind: { kind: 'text', allowed: 'a host name or address' },
      default: null,
      doc: `Address that the ${title} port listens on. Default: the value of \`${parent === null ? '' : `${parent}.`}host\`.`,
    },
    [`${name}.port`]: {
      kind: { kind: 'whole', least: 1, most: 65535, unit: 'port' },
      default: String(defaultPort),
      doc: `Port for ${title} clients.`,
    },
    [`${name}.tls`]: {
      kind: { kind: 'choice', choices: ['false', 'true', 'mutual'] },
      default: parent === null ? 'false' : null,
      compared: 'access',
      doc: `Use TLS on the ${title} port. mutual also requires a client certificate.${inherited}`,
    },
    ...settings,
  });
}

export const PROTOCOL_SETTINGS = {
  protocols: {
    kind: { kind: 'list', allowed: CHOICES },
    default: null,
    compared: 'data',
    doc: `Protocols to serve besides Kafka's. all leaves out openwire, ${MANAGEMENT} and ${SCHEMA_REGISTRY}.`,
  },
  ...(Object.fromEntries(PROTOCOL_NAMES.flatMap(settingsOf)) as Readonly<Record<ProtocolSettingKey, Setting>>),
} as const satisfies Readonly<Record<string, Setting>>;

/** Reads the items of the `protocols` setting. */
export function enabledProtocols(items: readonly string[], problems: string[]): readonly ProtocolName[] {
  const known: readonly string[] = ['all', 'none', ...PROTOCOL_NAMES];
  for (const item of items) if (!known.includes(item)) problems.push(`protocols: "${item}" is unknown; use ${CHOICES}`);
  const namesOf = (name: ProtocolName): readonly (string | null)[] =>
    'onlyByName' in PROTOCOLS[name] ? [name] : [name, parentProtocol(name), 'all'];
  return PROTOCOL_NAMES.filter((name) => items.some((item) => namesOf(name).includes(item)));
}
