/**
 * All settings of a node: one table, from which the configuration file, FLOTILLA_* variables, flags, their validation
 * and the help text come. Kafka's name where Kafka has the setting.
 */
import { THIS_SOFTWARE } from '../platform/feature-level/index.ts';
import type { Setting, SettingKind } from './setting.ts';
import { LISTENER_SETTINGS } from './listener-settings.ts';
import { PROTOCOL_SETTINGS } from './protocols.ts';
import { SECURITY_SETTINGS } from './security-settings.ts';
import { STORE_SETTINGS } from './store-settings.ts';

const ms = (least: number, most: number): SettingKind => ({ kind: 'whole', least, most, unit: 'ms' });
const bytes = (least: number, most: number): Extract<SettingKind, { kind: 'whole' }> => ({
  kind: 'whole',
  least,
  most,
  unit: 'bytes',
});
const count = (least: number, most: number): SettingKind => ({ kind: 'whole', least, most, unit: 'count' });
const port: SettingKind = { kind: 'whole', least: 1, most: 65535, unit: 'port' };
const host: SettingKind = { kind: 'text', allowed: 'a host name or address' };
const flag: SettingKind = { kind: 'flag' };
const DAY = 86_400_000;
const GIB = 1024 ** 3;

export const SETTINGS = {
  'node.id': {
    kind: { kind: 'whole', least: 0, most: 2 ** 31 - 1, unit: 'id' },
    default: null,
    doc: 'Unique id of this node. Cannot be changed after the first start.',
  },
  'data.dir': {
    kind: { kind: 'text', allowed: 'a path' },
    default: null,
    doc: 'Directory where this node stores its data.',
  },
  workers: {
    kind: { kind: 'whole', least: 1, most: 64, unit: 'count', or: 'auto' },
    default: '1',
    doc: 'Number of worker processes. auto starts one per core, within the CPU and memory limits.',
  },
  'worker.port.step': {
    kind: count(1, 10_000),
    default: '1',
    doc: 'Distance between the Kafka, peer and admin ports of consecutive workers.',
  },
  'cluster.id': {
    kind: { kind: 'text', allowed: 'the cluster id shown by `flotilla cluster status`' },
    default: null,
    doc: 'A new cluster takes this id, and the node joins no cluster with another. Set it on all voters or none. Default: a random id.',
  },
  'feature.level.initial': {
    kind: count(THIS_SOFTWARE.minLevel, THIS_SOFTWARE.maxLevel),
    default: null,
    doc: 'Feature level of a new cluster; ignored afterwards. Default: the newest that all voters support.',
  },
  voters: {
    kind: { kind: 'list', allowed: 'a list of <node id>@<host>:<peer port>' },
    default: null,
    doc: 'Voters of the metadata quorum, which elects the controller. Use the same list on every node. Default: this node only.',
  },
  join: {
    kind: { kind: 'list', allowed: 'a list of <host>:<peer port>' },
    default: null,
    doc:
      'Peer addresses of an existing cluster; one is enough. The node joins it and never creates a new cluster. ' +
      'Off loopback, a single node needs it before others can join.',
  },
  host: {
    kind: host,
    default: '127.0.0.1',
    doc: 'Address to listen on. `0.0.0.0` means all IPv4 addresses, and `::` all of IPv4 and IPv6.',
  },
  'kafka.port': { kind: port, default: '9092', doc: 'Port for Kafka clients.' },
  'peer.port': { kind: port, default: '9192', doc: 'Port for traffic between nodes.' },
  'admin.port': { kind: port, default: '9644', doc: 'Port of the admin HTTP server.' },
  'advertised.host': {
    kind: host,
    default: null,
    doc: 'Host name or address advertised to clients and peers. Default: the value of `host`.',
  },
  rack: {
    kind: { kind: 'text', allowed: 'a name' },
    default: null,
    doc: 'Rack or availability zone of this node. Replicas are spread across racks.',
  },
  'replica.selector.class': {
    kind: {
      kind: 'choice',
      choices: ['leader', 'rack-aware', 'org.apache.kafka.common.replica.RackAwareReplicaSelector'],
    },
    default: 'leader',
    compared: 'data',
    doc: 'Replica that serves consumers with `client.rack` set: the leader, or an in-sync replica in the same rack (KIP-392).',
  },

  ...LISTENER_SETTINGS,
  ...PROTOCOL_SETTINGS,

  flush: {
    kind: { kind: 'choice', choices: ['always', 'interval', 'os'] },
    default: 'always',
    compared: 'data',
    doc:
      'Default flush policy: fdatasync before acknowledging (always), periodically (interval), ' +
      'or leave it to the operating system (os).',
  },
  'flush.interval.ms': {
    kind: ms(10, DAY),
    default: '500',
    compared: 'data',
    doc: 'Interval between syncs with flush=interval.',
  },
  'default.replication.factor': {
    kind: count(1, 32),
    default: null,
    compared: 'data',
    doc: 'Default replication factor for new topics. If unset: 3, or the number of nodes if lower.',
  },
  'num.partitions': {
    kind: count(1, 10_000),
    default: '1',
    compared: 'data',
    doc: 'Default partition count for new topics.',
  },
  'auto.create.topics.enable': {
    kind: flag,
    default: 'true',
    compared: 'data',
    doc: 'Create a missing topic when a client requests its metadata.',
  },
  'offsets.topic.num.partitions': {
    kind: count(1, 1000),
    default: '50',
    doc: 'Partition count used when `__consumer_offsets` is created.',
  },
  'transaction.state.log.num.partitions': {
    kind: count(1, 1000),
    default: '50',
    doc: 'Partition count used when `__transaction_state` is created.',
  },
  'offsets.topic.replication.factor': {
    kind: count(1, 32),
    default: null,
    compared: 'data',
    doc:
      'Replication factor of __consumer_offsets at creation. Default: 3, or the number of nodes ' +
      'if lower, but at least default.replication.factor.',
  },
  'transaction.state.log.replication.factor': {
    kind: count(1, 32),
    default: null,
    compared: 'data',
    doc:
      'Replication factor of __transaction_state at creation. Default: 3, or the number of nodes ' +
      'if lower, but at least default.replication.factor.',
  },
  'transaction.state.log.min.isr': {
    kind: count(1, 32),
    default: null,
    compared: 'data',
    doc: 'min.insync.replicas of __transaction_state at creation. Default: as for other topics.',
  },
  'transaction.max.timeout.ms': {
    kind: ms(1, 2 ** 31 - 1),
    default: '900000',
    compared: 'data',
    doc: 'Maximum transaction timeout that a producer may request.',
  },
  'transactional.id.expiration.ms': {
    kind: ms(1000, Number.MAX_SAFE_INTEGER),
    default: String(7 * DAY),
    compared: 'retention',
    doc: 'Time after which an unused transactional id expires.',
  },
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': {
    kind: ms(10, DAY),
    default: '10000',
    doc: 'Interval between checks that abort timed-out transactions.',
  },
  'group.initial.rebalance.delay.ms': {
    kind: ms(0, 300_000),
    default: '500',
    doc: 'Time that a new group waits for more members before its first rebalance.',
  },
  'group.min.session.timeout.ms': {
    kind: ms(1, 2 ** 31 - 1),
    default: '6000',
    doc: 'Minimum session timeout for members of classic groups.',
  },
  'group.max.session.timeout.ms': {
    kind: ms(1, 2 ** 31 - 1),
    default: '1800000',
    doc: 'Maximum session timeout for members of classic groups.',
  },
  'group.max.size': { kind: count(1, 100_000), default: '1000', doc: 'Maximum number of members in a classic group.' },
  'group.consumer.session.timeout.ms': {
    kind: ms(1000, DAY),
    default: '45000',
    doc: 'Session timeout for members of consumer groups (KIP-848).',
  },
  'group.consumer.heartbeat.interval.ms': {
    kind: ms(50, DAY),
    default: '5000',
    doc: 'Heartbeat interval for members of consumer groups (KIP-848).',
  },
  'group.consumer.max.size': {
    kind: count(1, 100_000),
    default: '1000',
    doc: 'Maximum number of members in a consumer group (KIP-848).',
  },
  'group.consumer.migration.policy': {
    kind: { kind: 'choice', choices: ['bidirectional', 'upgrade', 'downgrade', 'disabled'] },
    default: 'bidirectional',
    doc: 'Allowed online migrations: classic to consumer protocol (upgrade), the reverse (downgrade), both or neither.',
  },
  'offsets.retention.minutes': {
    kind: count(1, 2 ** 31 - 1),
    default: '10080',
    compared: 'retention',
    doc: 'Retention time for committed offsets of empty groups and of topics that a group no longer subscribes to.',
  },
  'log.flush.interval.messages': {
    kind: count(1, Number.MAX_SAFE_INTEGER),
    default: null,
    compared: 'data',
    doc: 'Default flush.messages for topics.',
  },
  'log.flush.interval.ms': {
    kind: ms(0, Number.MAX_SAFE_INTEGER),
    default: null,
    compared: 'data',
    doc: 'Default flush.ms for topics.',
  },
  'log.retention.ms': {
    kind: ms(-1, Number.MAX_SAFE_INTEGER),
    default: String(7 * DAY),
    compared: 'retention',
    doc: 'Default retention time for topics; -1 means unlimited.',
  },
  'log.retention.bytes': {
    kind: bytes(-1, Number.MAX_SAFE_INTEGER),
    default: '-1',
    compared: 'retention',
    doc: 'Default retention size per partition; -1 means unlimited.',
  },
  'log.segment.bytes': {
    kind: bytes(1 << 20, 2 ** 31 - 1),
    default: String(GIB),
    doc: 'Default size at which a new segment is rolled.',
  },
  'log.retention.check.interval.ms': {
    kind: ms(100, DAY),
    default: '300000',
    doc: 'Interval between retention checks.',
  },
  'log.scrub.interval.ms': {
    kind: ms(0, 365 * DAY),
    default: String(7 * DAY),
    doc: 'Interval between scrubs, which read every replica from disk to find damage; 0 turns them off.',
  },
  'log.scrub.bytes.per.second': {
    kind: bytes(64 << 10, 16 * GIB),
    default: String(16 << 20),
    doc: 'Maximum read rate of the scrub, including the copy on another node that it compares with.',
  },
  'message.max.bytes': {
    kind: bytes(1024, 32 << 20),
    default: '1048588',
    compared: 'data',
    doc: 'Default maximum size of a record batch.',
  },

  ...STORE_SETTINGS,

  'voters.addresses.fixed': {
    kind: flag,
    default: 'false',
    doc: 'Connect to voters only at the addresses in voters, never at those they advertise. Use with tunnels and proxies.',
  },
  'peer.heartbeat.ms': {
    kind: ms(10, 10_000),
    default: '200',
    doc: 'Interval between peer keep-alives and between Raft leader heartbeats.',
  },
  'election.timeout.min.ms': {
    kind: ms(50, 60_000),
    default: '600',
    doc: 'Lower bound of the randomized election timeout.',
  },
  'election.timeout.max.ms': {
    kind: ms(100, 120_000),
    default: '1200',
    doc: 'Upper bound of the randomized election timeout.',
  },
  'autopilot.initial': {
    kind: { kind: 'choice', choices: ['off', 'repair', 'balance'] },
    default: 'balance',
    doc: 'Autopilot mode of a new cluster; ignored afterwards. `flotilla cluster autopilot` changes the mode.',
  },
  'autopilot.dead.ms': {
    kind: ms(1000, 365 * DAY),
    default: '900000',
    doc: 'Time without service after which Autopilot replaces the replicas and the vote of a node.',
  },
  'autopilot.stable.ms': {
    kind: ms(0, DAY),
    default: '30000',
    doc: 'How long a node must have served before Autopilot gives it replicas or a vote.',
  },
  'autopilot.interval.ms': { kind: ms(100, DAY), default: '10000', doc: 'Interval between the plans of Autopilot.' },
  'autopilot.balance.min.bytes': {
    kind: bytes(0, 1024 * GIB),
    default: '16777216',
    doc: 'Autopilot does not balance bytes while every machine is this close to its share.',
  },
  'election.compare.wait.ms': {
    kind: ms(0, 2 ** 31 - 1),
    default: '30000',
    doc:
      'How long restarted replicas wait to compare logs with an absent replica before electing a leader without it. ' +
      'Unless set, 8000 on a loopback address.',
  },
  'broker.session.timeout.ms': {
    kind: ms(200, 300_000),
    default: '2000',
    doc: 'Time without a heartbeat after which the controller fences a broker.',
  },
  'replica.lag.time.max.ms': {
    kind: ms(200, 300_000),
    default: '2000',
    doc: 'Time that a follower may lag before it is removed from the ISR.',
  },
  'disk.stall.timeout.ms': {
    kind: ms(200, 600_000),
    default: '20000',
    doc: 'A leader whose disk completes no write for this long hands over to another replica.',
  },
  'replica.append.max.bytes': {
    kind: bytes(4096, 32 << 20),
    default: String(1 << 20),
    doc: 'Maximum size of one append request to a follower.',
  },
  'replica.inflight.max.bytes': {
    kind: bytes(65_536, 1 << 30),
    default: String(16 << 20),
    doc: 'Maximum unacknowledged bytes per follower and partition.',
  },
  'metadata.snapshot.bytes': {
    kind: bytes(4096, GIB),
    default: String(4 << 20),
    doc: 'Bytes written to the metadata log between snapshots.',
  },

  'socket.request.max.bytes': {
    kind: bytes(1024, 1 << 30),
    default: String(100 << 20),
    doc: 'Maximum size of a client request.',
  },
  'fetch.max.bytes': {
    kind: bytes(1024, 1 << 30),
    default: String(55 << 20),
    doc: 'Maximum size of a fetch response.',
  },
  'fetch.zero.copy.enable': {
    kind: flag,
    default: 'true',
    doc: 'Send large plaintext fetches from the page cache with sendfile, where Linux allows it.',
  },
  'max.connections': {
    kind: count(1, 1_000_000),
    default: '10000',
    doc: 'Maximum number of client connections of each protocol.',
  },
  'max.connections.per.ip': {
    kind: count(1, 1_000_000),
    default: '10000',
    doc: 'Maximum number of client connections from one IP address.',
  },
  'memory.budget.bytes': {
    kind: bytes(256 << 20, 1024 * GIB),
    default: null,
    doc: 'Memory that the node sizes its buffers for. Default: the cgroup limit, or physical memory.',
  },
  'queued.max.request.bytes': {
    kind: bytes(1 << 20, 64 * GIB),
    default: String(128 << 20),
    doc: 'Request bytes buffered for all clients before reading pauses. Unless set, at most 1/16 of memory.budget.bytes.',
  },
  'queued.responses.max.bytes': {
    kind: bytes(1 << 20, 64 * GIB),
    default: String(256 << 20),
    doc:
      'Maximum bytes of unsent responses across all connections. Above this, new requests wait. ' +
      'Unless set, at most 1/16 of memory.budget.bytes.',
  },
  'connections.max.idle.ms': {
    kind: ms(1000, DAY),
    default: '600000',
    doc: 'Time after which an idle client connection is closed.',
  },
  'max.fetch.sessions': { kind: count(0, 1_000_000), default: '1000', doc: 'Maximum number of cached fetch sessions.' },
  'journal.file.bytes': {
    kind: bytes(65_536, GIB),
    default: String(4 << 20),
    doc: 'Size at which the journal rolls to its next file.',
  },
  'checkpoint.bytes': {
    kind: bytes(1 << 20, 16 * GIB),
    default: String(256 << 20),
    doc: 'Bytes written to the journal between checkpoints. A checkpoint syncs segments and recycles the journal.',
  },
  'tail.max.bytes': {
    kind: bytes(0, 16 * GIB),
    default: String(64 << 20),
    doc: 'Size of the cache of recent batches of all partitions. Unless set, at most 1/16 of memory.budget.bytes, and old batches expire.',
  },
  'data.rebuild.on.damage': {
    kind: flag,
    default: 'false',
    doc: 'Quarantine a damaged data directory at startup and replicate it again, instead of exiting.',
  },
  'disk.free.min.bytes': {
    kind: bytes(0, 1024 * GIB),
    default: String(64 << 20),
    doc: 'Free disk space below which records are rejected. Queues deliver down to a quarter of it.',
  },
  'open.files.max': {
    kind: count(16, 1_000_000),
    default: '4000',
    doc: 'Maximum number of open segment files. Reduced automatically to fit `ulimit -n`.',
  },
  'controlled.shutdown.timeout.ms': {
    kind: ms(0, 600_000),
    default: '5000',
    doc: 'Maximum time spent transferring leadership during shutdown.',
  },

  'log.level': {
    kind: { kind: 'choice', choices: ['error', 'warn', 'info', 'debug'] },
    default: 'info',
    doc: 'Minimum severity of log messages.',
  },
  'log.format': {
    kind: { kind: 'choice', choices: ['auto', 'human', 'json'] },
    default: 'auto',
    doc: 'Log format. auto selects human on a terminal and json otherwise.',
  },

  ...SECURITY_SETTINGS,
} as const satisfies Readonly<Record<string, Setting>>;

export type SettingKey = keyof typeof SETTINGS;
