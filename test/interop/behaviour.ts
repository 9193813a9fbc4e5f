/**
 * What stock clients are asked to do, once against Flotilla and once against Kafka: the same calls must have the same outcome.
 * How each client does it stands in its driver (`drivers/`).
 */
export const BEHAVIOURS = {
  acks: 'produce with acks 0, 1 and all; read it back',
  codecs: 'gzip, snappy, lz4, zstd and none: produced and read back',
  'record-parts': 'null and empty keys, values and headers; timestamps',
  'append-time': 'message.timestamp.type=LogAppendTime',
  'too-large': 'a batch above max.message.bytes',
  'bad-timestamp': 'a timestamp out of bounds',
  'compacted-needs-key': 'a record without a key for a compacted topic',
  'topic-admin': 'create, expand, list, describe and delete topics, with error cases',
  configs: 'set, append to and delete topic configs, with error cases',
  'broker-configs': 'set per-broker and cluster-wide configs at run time, with error cases',
  'list-offsets': 'list offsets: earliest, latest, by timestamp, max timestamp',
  'delete-records': 'delete records; read below the start',
  'out-of-range': 'fetch beyond the log end',
  'elect-leaders': 'elect preferred leaders, with error cases',
  'unknown-topic': 'a topic that does not exist',
  'parallel-writers': 'four producers at once',
  idempotent: 'an idempotent producer',
  steady: '600 sequential records in twelve seconds while a group reads: each once, in order',
  compaction: 'compaction keeps the newest record of each key, including tombstones',
  'group-classic': 'a group shares partitions, commits and resumes after a rebalance',
  'group-cooperative': 'the same with the cooperative-sticky assignor',
  'static-members': 'a static member regains its partitions; a duplicate instance id fences it',
  'group-admin': 'list, describe and delete groups and alter their offsets, with error cases',
  'group-848': 'a KIP-848 group with the uniform assignor',
  'group-848-range': 'the same with assignor range',
  'group-848-regex': 'a subscription by regular expression, matched by the server',
  'group-mixed': 'classic members and members of KIP-848 in one group',
  'group-refusals': 'error codes for unknown, fenced and stale group members',
  'group-848-refusals': 'the same for KIP-848',
  'share-acknowledge': 'a share consumer accepts, rejects and releases up to the delivery limit',
  'share-members': 'three share consumers on two partitions get each record once',
  'share-locks': 'record locks expire and are renewed',
  'share-transactions': 'a share group with read_committed',
  'share-admin': 'list, describe, configure, reset and delete share groups, with error cases',
  'share-refusals': 'error codes for share heartbeats, sessions and acknowledgements',
  'share-tools': "Kafka's console tools for share groups",
  transactions: 'commit, abort, and an open transaction, read by both isolation levels',
  zombie: 'a second producer of the same transactional id fences the first',
  'transactional-offsets': 'consume, transform, produce, with offsets in the transaction',
  'transaction-timeout': 'a transaction timeout above the maximum',
  'transaction-admin': 'list and describe transactions and producers',
  'producer-refusals': 'error codes of InitProducerId and EndTxn for unknown and fenced producers',
  'produce-refusals': 'error codes for 270 invalid batches, acks, sequences, transactions and versions',
  'fetch-refusals': 'error codes for invalid offsets, leader epochs, topic ids and fetch sessions',
  'wrong-node': 'error codes for requests to a follower or to the wrong coordinator',
  'closest-replica': 'a consumer that names its rack is served by the replica there (KIP-392)',
  cluster: 'describe the cluster',
  'log-dirs': 'describe log directories',
  quorum: 'describe the metadata quorum',
  streams: 'a Kafka Streams word count, exactly once',
  'console-tools': "Kafka's own console tools",
  'security-tools': "Kafka's ACL and config tools: ACLs, SCRAM users, quotas, a denied produce, a wrong password",
} as const;

export type Behaviour = keyof typeof BEHAVIOURS;

export function isBehaviour(name: string): name is Behaviour {
  return name in BEHAVIOURS;
}

/** JSON. `{"failed": …}`: the driver could not do it, which is neither system's outcome. */
export type Outcome = unknown;

/** By behaviour; absent: the client has no such thing. */
export type Outcomes = ReadonlyMap<Behaviour, Outcome>;
