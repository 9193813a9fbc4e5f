/**
 * A node's configuration: the settings as the node uses them, with the relations between them checked.
 */
import { byteCount, millis, nodeId } from '../../raft/index.ts';
import type { ByteCount, Millis, NodeId } from '../../raft/index.ts';
import type { FlushPolicy } from '../../storage/index.ts';
import { parseAddress } from '../client/index.ts';
import type { RequiredSetting } from '../cluster/metadata/index.ts';
import type { Endpoint, StoreSettings } from '../platform/ports/index.ts';
import { settingsInForce } from './read-settings.ts';
import type { ReadSettings, SettingInForce, Settings } from './read-settings.ts';
import type { SettingKey } from './settings.ts';
import type { Thresholds } from './thresholds.ts';
import { nodePorts } from './listeners.ts';
import type { NodePorts } from './listeners.ts';
import type { SecuritySettings } from '../security/index.ts';
import { securitySettings } from './security-settings.ts';
import { missingSettings } from './missing-settings.ts';
import { isLoopback } from './open-listeners.ts';
import { storeSettings } from './store-settings.ts';
import { allowedHosts } from './admin-access.ts';

export interface VoterAddress {
  readonly node: NodeId;
  readonly peer: Endpoint;
}

export interface NodeConfig extends NodePorts {
  readonly node: NodeId;
  /** The node id of the first worker of this node's machine. Nodes of one machine are one failure domain. */
  readonly machine: NodeId;
  /** The nodes of its machine, and the secret by which they know each other. Absent: it has no supervisor. */
  readonly workers?: { readonly nodes: readonly number[]; readonly key: string };
  readonly dataDirectory: string;
  readonly rebuildOnDamage: boolean;
  readonly clusterId: string | null;
  /** Null: the newest that all voters support. */
  readonly initialFeatureLevel: number | null;
  readonly autopilot: {
    readonly initialMode: 'off' | 'repair' | 'balance';
    readonly intervalMs: number;
    readonly stableMs: number;
    readonly deadMs: number;
    readonly negligibleBytes: number;
  };
  readonly voters: readonly VoterAddress[];
  /** Peer addresses of the cluster to join. Empty: the node may create a cluster with `voters`. */
  readonly join: readonly Endpoint[];
  readonly votersFixed: boolean;
  /** What it must set before its cluster is founded, grows beyond one machine, or raises its feature level above the floor. */
  readonly missingSettings: readonly RequiredSetting[];
  /** These five repeat the settings for users of `flotilla/testing`; the node itself uses {@link NodePorts}. */
  readonly host: string;
  readonly advertisedHost: string;
  readonly kafkaPort: number;
  readonly peerPort: number;
  readonly adminPort: number;
  readonly rack: string | null;
  /** Consumers that name their rack are sent to a replica there (KIP-392). */
  readonly rackAwareReads: boolean;
  readonly flush: FlushPolicy;
  readonly flushInterval: Millis;
  readonly topics: TopicDefaults;
  readonly timing: Timing;
  readonly replication: { readonly appendBytesMax: ByteCount; readonly inflightBytesMax: ByteCount };
  readonly limits: NodeLimits;
  readonly security: SecuritySettings;
  readonly adminAllowedHosts: readonly string[] | null;
  readonly adminApi: 'full' | 'read-only' | 'off';
  readonly groupInitialRebalanceDelayMs: number;
  readonly groups: GroupLimits;
  readonly transactions: TransactionLimits;
  readonly autoCreateTopics: boolean;
  readonly mirrorSecretsDirectory?: string | null;
  /** The store of tiered topics. Absent: `remote.storage.location` is not set. */
  readonly store?: StoreSettings;
  readonly metadataSnapshotBytes: number;
  readonly scrub?: { readonly intervalMs: number; readonly bytesPerSecond: number };
  /** How long a sole voter listens for old peers before it founds a cluster. Only the simulator sets it. */
  readonly foundingWaitMs?: number;
  /** Overrides of each module's default. */
  readonly thresholds?: Partial<Thresholds>;
  /** All of them as they were given, for who asks. */
  readonly settings: readonly SettingInForce[];
}

/** Defaults of topics; null: depends on the number of nodes. */
export interface TopicDefaults {
  readonly replicationFactor: number | null;
  readonly partitions: number;
  readonly offsets: InternalTopicSettings;
  readonly transactions: InternalTopicSettings;
  readonly flushMessages: number | null;
  readonly flushMs: number | null;
  readonly retentionMs: number;
  readonly retentionBytes: number;
  readonly segmentBytes: number;
  readonly batchBytesMax: number;
}

/** Null: the controller's default. */
export interface InternalTopicSettings {
  readonly partitions: number;
  readonly replicationFactor: number | null;
  readonly minInsyncReplicas: number | null;
}

export interface GroupLimits {
  readonly sessionTimeoutMsMin: number;
  readonly sessionTimeoutMsMax: number;
  readonly groupMembersMax: number;
  readonly consumerSessionTimeoutMs: number;
  readonly consumerHeartbeatIntervalMs: number;
  readonly consumerGroupMembersMax: number;
  readonly consumerMigrationPolicy: 'bidirectional' | 'upgrade' | 'downgrade' | 'disabled';
  readonly offsetsRetentionMs: number;
}

export interface TransactionLimits {
  readonly timeoutMsMax: number;
  readonly idExpirationMs: number;
  readonly timeoutScanMs: number;
}

export interface Timing {
  readonly heartbeat: Millis;
  readonly electionTimeoutMin: Millis;
  readonly electionTimeoutMax: Millis;
  readonly brokerSession: Millis;
  readonly compareWait: Millis;
  readonly lagMax: Millis;
  readonly diskStall: Millis;
  readonly retentionCheck: Millis;
  readonly controlledShutdown: Millis;
}

export interface NodeLimits {
  readonly requestBytesMax: number;
  readonly fetchBytesMax: number;
  readonly connectionsMax: number;
  readonly connectionsPerAddressMax: number;
  readonly connectionIdleMs: number;
  readonly fetchSessionsMax: number;
  readonly journalFileBytes: number;
  readonly checkpointBytes: number;
  readonly freeBytesMin: number;
  readonly openFilesMax: number;
}

export type NodeConfigResult =
  | { readonly kind: 'config'; readonly config: NodeConfig }
  | { readonly kind: 'invalid'; readonly problems: readonly string[] };

/** An IPv6 address stands in brackets, as in URLs. */
const VOTER = /^(\d{1,10})@(?:\[([0-9a-fA-F:.%]+)\]|([^\s[\]@:]+)):(\d{1,5})$/;
const NODE_ID_MAX = 2 ** 31 - 1;
/** The nodes of a cluster on one machine do not wait for another machine to boot. */
const LOCAL_COMPARE_WAIT = millis(8000);

function parseJoin(texts: readonly string[] | null, problems: string[]): readonly Endpoint[] {
  return (texts ?? []).flatMap((text) => {
    const address = text.includes('@') ? null : parseAddress(text);
    if (address === null) problems.push(`join: "${text}" is not <host>:<peer port>, such as 10.0.0.1:9192`);
    return address ?? [];
  });
}

function parseVoters(texts: readonly string[], problems: string[]): readonly VoterAddress[] {
  const voters: VoterAddress[] = [];
  for (const text of texts) {
    const [, id, address, name, port] = VOTER.exec(text) ?? [];
    const host = address ?? name;
    const number = Number(id);
    if (host === undefined || number > NODE_ID_MAX || Number(port) < 1 || Number(port) > 65535) {
      problems.push(`voters: "${text}" is not <node id>@<host>:<peer port>, such as 1@10.0.0.1:9192`);
      continue;
    }
    if (voters.some(({ node }) => node === number)) problems.push(`voters: node ${number} is listed twice`);
    voters.push({ node: nodeId(number), peer: { host, port: Number(port) } });
  }
  return voters;
}

/** Typed reading of checked settings. */
interface Reading {
  readonly whole: (key: SettingKey) => number;
  readonly text: (key: SettingKey) => string | null;
  readonly optional: (key: SettingKey) => number | null;
  readonly time: (key: SettingKey) => Millis;
}

function readingOf(settings: Settings): Reading {
  const whole = (key: SettingKey): number => Number(settings[key]);
  return {
    whole,
    text: (key) => (settings[key] === null ? null : String(settings[key])),
    optional: (key) => (settings[key] === null ? null : Number(settings[key])),
    time: (key) => millis(whole(key)),
  };
}

/** Relations between settings that each are allowed by themselves. */
function contradictions({ whole, text }: Reading, settings: Settings): string[] {
  const problems: string[] = [];
  if (settings['node.id'] === null)
    problems.push('node.id is missing: set a unique id for each node, such as node.id: 1');
  if (settings['data.dir'] === null)
    problems.push('data.dir is missing: set the directory where this node stores its data');
  const host = text('advertised.host') ?? text('host');
  if (host === '0.0.0.0' || host === '::') {
    problems.push(`host is ${host}: set advertised.host to the address that clients and other nodes should connect to`);
  }
  const above = (low: SettingKey, high: SettingKey, factor: number, relation: string): void => {
    if (whole(low) * factor > whole(high))
      problems.push(`${low} (${whole(low)}) must be ${relation} ${high} (${whole(high)})`);
  };
  if (whole('election.timeout.min.ms') === whole('election.timeout.max.ms')) {
    problems.push(
      'election.timeout.min.ms must be below election.timeout.max.ms, so that election timeouts can be randomized',
    );
  }
  above('election.timeout.min.ms', 'election.timeout.max.ms', 1, 'below');
  above('peer.heartbeat.ms', 'election.timeout.min.ms', 2, 'at most half of');
  if (whole('peer.heartbeat.ms') * 2 >= whole('broker.session.timeout.ms')) {
    problems.push(
      `peer.heartbeat.ms (${whole('peer.heartbeat.ms')}) must be below half of broker.session.timeout.ms (${whole('broker.session.timeout.ms')})`,
    );
  }
  above('replica.append.max.bytes', 'replica.inflight.max.bytes', 1, 'at most');
  return problems;
}

function topicDefaults({ whole, optional }: Reading): TopicDefaults {
  return {
    replicationFactor: optional('default.replication.factor'),
    partitions: whole('num.partitions'),
    offsets: {
      partitions: whole('offsets.topic.num.partitions'),
      replicationFactor: optional('offsets.topic.replication.factor'),
      minInsyncReplicas: null,
    },
    transactions: {
      partitions: whole('transaction.state.log.num.partitions'),
      replicationFactor: optional('transaction.state.log.replication.factor'),
      minInsyncReplicas: optional('transaction.state.log.min.isr'),
    },
    flushMessages: optional('log.flush.interval.messages'),
    flushMs: optional('log.flush.interval.ms'),
    retentionMs: whole('log.retention.ms'),
    retentionBytes: whole('log.retention.bytes'),
    segmentBytes: whole('log.segment.bytes'),
    batchBytesMax: whole('message.max.bytes'),
  };
}

function timing({ time }: Reading, { places }: ReadSettings, { peer }: NodePorts): Timing {
  const isLocal = isLoopback(peer.advertised.host) && !places.has('election.compare.wait.ms');
  return {
    heartbeat: time('peer.heartbeat.ms'),
    electionTimeoutMin: time('election.timeout.min.ms'),
    electionTimeoutMax: time('election.timeout.max.ms'),
    compareWait: isLocal ? LOCAL_COMPARE_WAIT : time('election.compare.wait.ms'),
    brokerSession: time('broker.session.timeout.ms'),
    lagMax: time('replica.lag.time.max.ms'),
    diskStall: time('disk.stall.timeout.ms'),
    retentionCheck: time('log.retention.check.interval.ms'),
    controlledShutdown: time('controlled.shutdown.timeout.ms'),
  };
}

function nodeLimits({ whole }: Reading): NodeLimits {
  return {
    requestBytesMax: whole('socket.request.max.bytes'),
    fetchBytesMax: whole('fetch.max.bytes'),
    connectionsMax: whole('max.connections'),
    connectionsPerAddressMax: whole('max.connections.per.ip'),
    connectionIdleMs: whole('connections.max.idle.ms'),
    fetchSessionsMax: whole('max.fetch.sessions'),
    journalFileBytes: whole('journal.file.bytes'),
    checkpointBytes: whole('checkpoint.bytes'),
    freeBytesMin: whole('disk.free.min.bytes'),
    openFilesMax: whole('open.files.max'),
  };
}

function groupLimits({ whole, text }: Reading): GroupLimits {
  return {
    sessionTimeoutMsMin: whole('group.min.session.timeout.ms'),
    sessionTimeoutMsMax: whole('group.max.session.timeout.ms'),
    groupMembersMax: whole('group.max.size'),
    consumerSessionTimeoutMs: whole('group.consumer.session.timeout.ms'),
    consumerHeartbeatIntervalMs: whole('group.consumer.heartbeat.interval.ms'),
    consumerGroupMembersMax: whole('group.consumer.max.size'),
    consumerMigrationPolicy: text('group.consumer.migration.policy') as GroupLimits['consumerMigrationPolicy'],
    offsetsRetentionMs: whole('offsets.retention.minutes') * 60_000,
  };
}

/** Turns checked settings into a configuration; all problems at once. */
export function nodeConfig(read: ReadSettings): NodeConfigResult {
  const { settings } = read;
  const reading = readingOf(settings);
  const { whole, text, time } = reading;
  const problems = contradictions(reading, settings);
  const host = text('host') ?? '127.0.0.1';
  const advertisedHost = text('advertised.host') ?? host;
  const ports = nodePorts(text, problems);
  if (read.places.has('kafka.port') && !ports.listeners.some(({ port }) => port === whole('kafka.port')))
    problems.push(`kafka.port is ${whole('kafka.port')}, but listeners replaces it and has no such port`);
  const node = nodeId(whole('node.id'));
  const given = settings.voters as readonly string[] | null;
  const alone = [{ node, peer: ports.peer.advertised }];
  const join = parseJoin(settings.join as readonly string[] | null, problems);
  const voters = given === null && join.length === 0 ? alone : parseVoters(given ?? [], problems);
  const security = securitySettings(settings, problems);
  const adminAllowedHosts = allowedHosts(settings['admin.allowed.hosts'] as readonly string[] | null, problems);
  const store = storeSettings(text, problems);
  if (problems.length > 0) return { kind: 'invalid', problems };
  const founding = { node, voters, join, settings: settingsInForce(read), ...ports };
  return {
    kind: 'config',
    config: {
      ...founding,
      missingSettings: missingSettings({ ...founding, security }),
      machine: node,
      rebuildOnDamage: settings['data.rebuild.on.damage'] === true,
      dataDirectory: text('data.dir') ?? '',
      clusterId: text('cluster.id'),
      initialFeatureLevel: reading.optional('feature.level.initial'),
      autopilot: autopilotConfig(reading),
      host,
      advertisedHost,
      kafkaPort: whole('kafka.port'),
      peerPort: whole('peer.port'),
      adminPort: whole('admin.port'),
      rack: text('rack'),
      rackAwareReads: text('replica.selector.class') !== 'leader',
      flush: text('flush') as FlushPolicy,
      flushInterval: time('flush.interval.ms'),
      topics: topicDefaults(reading),
      votersFixed: settings['voters.addresses.fixed'] === true,
      timing: timing(reading, read, ports),
      replication: {
        appendBytesMax: byteCount(whole('replica.append.max.bytes')),
        inflightBytesMax: byteCount(whole('replica.inflight.max.bytes')),
      },
      limits: nodeLimits(reading),
      security,
      adminAllowedHosts,
      adminApi: settings['admin.api'] as NodeConfig['adminApi'],
      groupInitialRebalanceDelayMs: whole('group.initial.rebalance.delay.ms'),
      groups: groupLimits(reading),
      transactions: {
        timeoutMsMax: whole('transaction.max.timeout.ms'),
        idExpirationMs: whole('transactional.id.expiration.ms'),
        timeoutScanMs: whole('transaction.abort.timed.out.transaction.cleanup.interval.ms'),
      },
      autoCreateTopics: settings['auto.create.topics.enable'] === true,
      mirrorSecretsDirectory: text('mirror.secrets.dir'),
      ...(store !== null && { store }),
      metadataSnapshotBytes: whole('metadata.snapshot.bytes'),
      scrub: { intervalMs: whole('log.scrub.interval.ms'), bytesPerSecond: whole('log.scrub.bytes.per.second') },
    },
  };
}

function autopilotConfig({ whole, text }: Reading): NodeConfig['autopilot'] {
  return {
    initialMode: text('autopilot.initial') as NodeConfig['autopilot']['initialMode'],
    intervalMs: whole('autopilot.interval.ms'),
    stableMs: whole('autopilot.stable.ms'),
    deadMs: whole('autopilot.dead.ms'),
    negligibleBytes: whole('autopilot.balance.min.bytes'),
  };
}
