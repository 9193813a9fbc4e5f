/**
 * Which nodes `up` is to start, on which ports, with which settings: from its options and what the directory remembers.
 *
 *   kafka  base, base + 1, …      peer  base + 100, …      admin  base + 552, …      (9092 → 9192 and 9644)
 */
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import {
  enabledProtocols,
  nodeConfig,
  followedProtocol,
  PASSWORD_PROTOCOLS,
  PROTOCOL_NAMES,
  PROTOCOLS,
  readEnvironment,
  readSettings,
} from '../../config/index.ts';
import type { NodeConfig, ProtocolName } from '../../config/index.ts';
import { FLOOR_LEVEL } from '../../platform/feature-level/index.ts';
import { CliError, EXIT } from '../exit-code.ts';
import { addressOf } from '../local-cluster.ts';
import type { LocalCluster, LocalNode } from '../local-cluster.ts';
import { secureNodeSettings, securityDirectoryOf } from '../certificates/secure-settings.ts';

export interface PlanOptions {
  /** Undefined: what the directory remembers, else 3. */
  readonly nodes: number | undefined;
  /** Undefined: what the directory remembers, else 9092. */
  readonly basePort: number | undefined;
  readonly dataDir: string;
  readonly temporary: boolean;
  /** Undefined: what the directory remembers. */
  readonly secure?: boolean | undefined;
  /** Implies `secure`. Undefined: what the directory remembers. */
  readonly requireTls?: boolean | undefined;
  /** `key=value`; `{id}` in a value stands for the id of each node. */
  readonly settings: readonly string[];
  /** As many as {@link freePortsNeeded} says. */
  readonly freePorts: readonly number[];
}

type Environment = Readonly<Record<string, string | undefined>>;

export const DEFAULT_NODES = 3;
export const DEFAULT_BASE_PORT = 9092;
/** Of each node. `--base-port 0` finds no longer runs of free ports. */
const WORKERS_MAX = 16;
const PEER_DISTANCE = 100;
const ADMIN_DISTANCE = 552;
/** Settings that `up` gives each node itself. */
const OWN_SETTINGS: readonly string[] = [
  'node.id',
  'data.dir',
  'voters',
  'kafka.port',
  'peer.port',
  'admin.port',
  ...PROTOCOL_NAMES.map((name) => `${name}.port`),
];

function keyOf(setting: string): string {
  return setting.split('=', 1)[0] ?? '';
}

/** Nodes refuse it, and it has had no effect since the cluster was created. */
function isLevelBelowFloor(setting: string): boolean {
  return Number(settingValue([setting], 'feature.level.initial') ?? FLOOR_LEVEL) < FLOOR_LEVEL;
}

/** Settings of `before` that `after` does not name, then those. */
function mergedSettings(before: readonly string[], after: readonly string[]): readonly string[] {
  const own = after.find((setting) => OWN_SETTINGS.includes(keyOf(setting)));
  if (own !== undefined)
    throw new CliError(
      EXIT.usage,
      `--config ${keyOf(own)}: this setting is managed by up`,
      'use --base-port and --data',
    );
  const replaced = new Set(after.map(keyOf));
  return [...before.filter((setting) => !replaced.has(keyOf(setting)) && !isLevelBelowFloor(setting)), ...after];
}

export function settingValue(settings: readonly string[], key: string): string | null {
  return settings.findLast((setting) => keyOf(setting) === key)?.slice(key.length + 1) ?? null;
}

/** `auto` is refused: every node would take all cores of this machine. */
export function workersPerNode(settings: readonly string[]): number {
  const text = settingValue(settings, 'workers') ?? process.env['FLOTILLA_WORKERS'] ?? '1';
  if (/^\d+$/.test(text) && Number(text) >= 1 && Number(text) <= WORKERS_MAX) return Number(text);
  throw new CliError(EXIT.usage, `workers is "${text}"; up takes a whole number from 1 to ${WORKERS_MAX}`);
}

/** Where the nodes' ports are consecutive, their workers take turns. Freely chosen ports leave room behind each instead. */
function workerPortStep(cluster: LocalCluster, node: LocalNode): number {
  const base = basePortOf(undefined, cluster);
  const isConsecutive = ({ id, kafkaPort }: LocalNode): boolean => base !== 0 && kafkaPort === base + id - 1;
  return isConsecutive(node) ? (cluster.nodes.findLast(isConsecutive)?.id ?? 1) : 1;
}

/** Of the nodes and their workers. */
export function usedPorts(cluster: LocalCluster, nodes = cluster.nodes): readonly number[] {
  const workers = workersPerNode(cluster.settings);
  return nodes.flatMap((node) => {
    const { kafkaPort, peerPort, adminPort, protocolPorts = {} } = node;
    const step = Number(settingValue(cluster.settings, 'worker.port.step') ?? workerPortStep(cluster, node));
    return [
      ...Object.values(protocolPorts),
      ...[kafkaPort, peerPort, adminPort].flatMap((first) =>
        Array.from({ length: workers }, (_, worker) => first + worker * step),
      ),
    ];
  });
}

function checkWorkerPorts(cluster: LocalCluster): void {
  const workers = workersPerNode(cluster.settings);
  if (workers === 1) return;
  const ports = usedPorts(cluster);
  const twice = ports.find((port, at) => ports.indexOf(port) !== at);
  if (twice !== undefined)
    throw new CliError(
      EXIT.config,
      `with ${workers} workers for each node, port ${twice} would be used twice`,
      'pass --base-port 0 to choose new ports, or use fewer workers',
    );
}

export function portsOf(
  index: number,
  basePort: number,
  freePorts: readonly number[],
): Pick<LocalNode, 'kafkaPort' | 'peerPort' | 'adminPort'> {
  if (basePort === 0) {
    const [kafkaPort = 0, peerPort = 0, adminPort = 0] = freePorts.slice(index * 3, index * 3 + 3);
    return { kafkaPort, peerPort, adminPort };
  }
  return {
    kafkaPort: basePort + index,
    peerPort: basePort + PEER_DISTANCE + index,
    adminPort: basePort + ADMIN_DISTANCE + index,
  };
}

/** A bad name is reported with the other settings. */
function protocolsOf(settings: readonly string[]): readonly ProtocolName[] {
  return enabledProtocols(
    (settingValue(settings, 'protocols') ?? '').split(',').map((item) => item.trim()),
    [],
  );
}

/** The base port of the cluster to start; 0 if its ports are, or were, chosen freely. */
export function basePortOf(given: number | undefined, before: LocalCluster | null): number {
  const first = before?.nodes[0];
  if (given !== undefined || first === undefined) return given ?? DEFAULT_BASE_PORT;
  return first.adminPort === first.kafkaPort + ADMIN_DISTANCE ? first.kafkaPort : 0;
}

/** Three for each node, followed by one for each node and protocol. */
export function freePortsNeeded(
  options: Pick<PlanOptions, 'nodes' | 'basePort' | 'settings'>,
  before: LocalCluster | null,
): number {
  const protocols = protocolsOf([...(before?.settings ?? []), ...options.settings]);
  const isNew = protocols.some((name) => before?.nodes[0]?.protocolPorts?.[name] === undefined);
  const needsFree = options.basePort === 0 || (isNew && basePortOf(options.basePort, before) === 0);
  return needsFree ? (before?.nodes.length ?? options.nodes ?? DEFAULT_NODES) * (3 + protocols.length) : 0;
}

export function protocolPort(
  name: ProtocolName,
  index: number,
  count: number,
  basePort: number,
  free: number[],
): number {
  if (basePort === 0) return free.shift() ?? 0;
  const { defaultPort, basePortDistance } = PROTOCOLS[name];
  // From the fourth node on, STOMP's ports reach OpenWire's.
  const first = name === 'openwire' ? Math.max(defaultPort, PROTOCOLS.stomp.defaultPort + count) : defaultPort;
  return (basePort === DEFAULT_BASE_PORT ? first : basePort + basePortDistance) + index;
}

/** Refuses settings that the nodes would refuse: the directory remembers them, and no later `up` could start it. */
function configOf(cluster: LocalCluster): NodeConfig {
  const [first] = cluster.nodes;
  const flags = first === undefined ? cluster.settings : settingsOf(cluster, first);
  const read = readSettings({ file: null, environment: nodeEnvironment(process.env), flags });
  const checked = read.kind === 'settings' ? nodeConfig(read) : read;
  if (checked.kind === 'config') return checked.config;
  const problems = checked.problems.join('\n  ');
  throw new CliError(
    EXIT.config,
    `bad configuration:\n  ${problems}`,
    'list all settings with `flotilla config describe`',
  );
}

/** The ports that accept connections without TLS, by name. */
export function plaintextPorts(cluster: LocalCluster): readonly string[] {
  const { listeners, peer, admin, protocols } = configOf(cluster);
  return [
    ...listeners.map(({ name, tls }) => ({ name: `listener ${name}`, tls })),
    { name: 'peer', tls: peer.tls },
    { name: 'admin', tls: admin.tls },
    ...protocols,
  ].flatMap(({ name, tls }) => (tls === null || tls.acceptsPlaintext === true ? [name] : []));
}

export function checkSettings(cluster: LocalCluster): LocalCluster {
  const plaintext = plaintextPorts(cluster);
  checkWorkerPorts(cluster);
  if (cluster.requireTls !== true || plaintext.length === 0) return cluster;
  throw new CliError(
    EXIT.config,
    `--require-tls is set, but the settings allow plain text on: ${plaintext.join(', ')}`,
    'turn TLS on for these ports with --config, or pass --no-require-tls',
  );
}

/** `--nodes` may name the size at which the cluster was created, or one to which it has grown. */
function acceptsCount({ nodes }: LocalCluster, count: number): boolean {
  return count <= nodes.length && count >= nodes.filter(({ added }) => added !== true).length;
}

/** The cluster to start. Refuses settings that no node takes. */
export function planCluster(options: PlanOptions, before: LocalCluster | null): LocalCluster {
  const { basePort, dataDir, temporary, freePorts } = options;
  if (before !== null && options.nodes !== undefined && !acceptsCount(before, options.nodes)) {
    throw new CliError(
      EXIT.config,
      `${dataDir} contains a cluster of ${before.nodes.length} nodes, but --nodes is ${options.nodes}`,
      'omit --nodes to start the existing cluster, which `flotilla node add` can grow, or choose another directory with --data',
    );
  }
  const count = before?.nodes.length ?? options.nodes ?? DEFAULT_NODES;
  const settings = mergedSettings(before?.settings ?? [], options.settings);
  const protocols = protocolsOf(settings);
  const free = freePorts.slice(count * 3);
  const lastId = before?.nodes.at(-1)?.id ?? count;
  const nodes = Array.from({ length: count }, (_, index): LocalNode => {
    const known = before?.nodes[index];
    const id = known?.id ?? index + 1;
    // Removed nodes leave gaps in the ids, and in consecutive ports.
    const place = basePort === 0 ? index : id - 1;
    const ports =
      known === undefined || basePort !== undefined ? portsOf(place, basePort ?? DEFAULT_BASE_PORT, freePorts) : known;
    const { kafkaPort, peerPort, adminPort } = ports;
    const kept = basePort === undefined ? known?.protocolPorts : undefined;
    const protocolPorts = protocols.map(
      (name) => [name, kept?.[name] ?? protocolPort(name, place, lastId, basePortOf(basePort, before), free)] as const,
    );
    return {
      id,
      kafkaPort,
      peerPort,
      adminPort,
      ...(protocols.length > 0 && { protocolPorts: Object.fromEntries(protocolPorts) }),
      dataDir: resolve(dataDir, `node-${id}`),
      process: null,
      ...(known?.added === true && { added: true }),
    };
  });
  const host = settingValue(settings, 'advertised.host') ?? settingValue(settings, 'host') ?? '127.0.0.1';
  const clusterId = before?.clusterId ?? null;
  if (options.secure === false && options.requireTls === true)
    throw new CliError(EXIT.usage, '--no-secure and --require-tls cannot be used together');
  const secure = options.secure ?? (options.requireTls === true || before?.secure === true);
  const requireTls = secure && (options.requireTls ?? before?.requireTls ?? false);
  return checkSettings({
    version: 1,
    host,
    clusterId,
    settings,
    nodes,
    supervisor: null,
    temporary,
    ...(secure && { secure }),
    ...(requireTls && { requireTls }),
  });
}

/** `key=value` of everything that one node is told. */
function settingsOf(cluster: LocalCluster, node: LocalNode, environment: Environment = {}): readonly string[] {
  const founders = cluster.nodes.filter(({ added }) => added !== true);
  const voters = founders.map(({ id, peerPort }) => `${id}@${addressOf(cluster, peerPort)}`).join(',');
  // Once the cluster has grown, any node may be a voter, and none may found a new cluster.
  const join = cluster.nodes.filter(({ id }) => id !== node.id).map(({ peerPort }) => addressOf(cluster, peerPort));
  const ports = node.protocolPorts ?? {};
  const own = [
    `node.id=${node.id}`,
    `data.dir=${node.dataDir}`,
    `voters=${voters}`,
    ...(founders.length < cluster.nodes.length ? [`join=${join.join(',')}`] : []),
    `kafka.port=${node.kafkaPort}`,
    `peer.port=${node.peerPort}`,
    `admin.port=${node.adminPort}`,
    ...Object.entries(ports).map(([name, port]) => `${name}.port=${port}`),
  ];
  const secure =
    cluster.secure === true
      ? secureNodeSettings(securityDirectoryOf(dirname(node.dataDir)), `node-${node.id}.pem`, {
          // On its first start, a cluster must create the admin.
          bootstrapUser: existsSync(node.dataDir) ? environment['FLOTILLA_BOOTSTRAP_USER'] : undefined,
          superUsers: environment['FLOTILLA_SUPER_USERS'],
        })
      : [];
  return [
    ...secure.map((setting) => setting.join('=')),
    ...(cluster.requireTls === true ? PROTOCOL_NAMES : PASSWORD_PROTOCOLS)
      // A port that follows another takes its mode, which may be mutual.
      .filter((name) => cluster.secure === true && name in ports && !((followedProtocol(name) ?? '') in ports))
      .map((name) => `${name}.tls=true`),
    ...(workersPerNode(cluster.settings) > 1 ? [`worker.port.step=${workerPortStep(cluster, node)}`] : []),
    ...cluster.settings.map((setting) => setting.replaceAll('{id}', String(node.id))),
    ...own,
  ];
}

/** The command line of one node's process, behind the script. */
export function nodeArguments(
  cluster: LocalCluster,
  node: LocalNode,
  environment: Environment = {},
): readonly string[] {
  return settingsOf(cluster, node, environment).flatMap((setting) => ['-X', setting]);
}

/** The FLOTILLA_* variables that are settings. */
export function settingVariables(environment: Environment): Record<string, string> {
  return Object.fromEntries(readEnvironment(environment).values.map(({ place }) => [place, environment[place] ?? '']));
}

/** The environment of a node: FLOTILLA_* variables that are no settings stay with the CLI, except those of tests. */
export function nodeEnvironment(environment: Environment): Record<string, string | undefined> {
  const known = new Set(readEnvironment(environment).values.map(({ place }) => place));
  return Object.fromEntries(
    Object.entries(environment).filter(([name]) => !/^FLOTILLA_(?!TEST_)/.test(name) || known.has(name)),
  );
}
