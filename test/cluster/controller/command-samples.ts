/** Every command that a node may send, with each optional field and each variant of a nested change. */
const life = { node: 2, incarnation: 'life-2' };
const place = { topicId: 't', partition: 3 };
const endpoint = { host: 'h', port: 9 };
const voters = [{ node: 1, directory: 'd' }];
const configs = [{ key: 'k', value: 'v' }];
const log = { lastTerm: 4, end: 7, lossy: true, failed: true, rebuilding: true, matchedTerm: 3, isShortened: true };
const owner = { kind: 'mirror', name: 'm' };
const credential = { mechanism: 'SCRAM-SHA-256', iterations: 4096, salt: 's', storedKey: 'a', serverKey: 'b' };
const acl = {
  ...{ resourceType: 'topic', name: 't', pattern: 'literal' },
  ...{ principal: 'User:u', host: '*', operation: 'read', permission: 'allow' },
};
const named = { vhost: '/', name: 'n' };
const declared = { ...named, durable: true, autoDelete: false, arguments: {} };
const binding = { vhost: '/', source: 'e', destination: 'q', topic: 't', routingKey: 'k', arguments: {} };
const parameter = { component: 'global', owner: '/', name: 'n' };
const settings = {
  ...{ bootstrap: ['h:9'], sourceClusterId: 'c', topicPattern: '.*', excludePattern: 'x', groupPattern: '.*' },
  ...{ ignoreConfigs: ['k'], replicationFactor: 3, secret: 's' },
  sasl: { mechanism: 'PLAIN', user: 'u', password: 'p' },
  tls: { ca: 'a', cert: 'b', privateKey: 'c' },
};
const schema = {
  ...{ type: 'AVRO', text: '"int"', references: [{ name: 'n', subject: 's', version: 1 }], metadata: 'm' },
  ...{ fingerprint: 'f', normalizedFingerprint: 'n', guid: 'g', context: 'c', ruleSet: 'r' },
};
const ofTopic = { version: 1, topicId: 't' };
const ofTier = { ...place, tierId: 'i', leaderTerm: 4 };
const range = { base: 0, end: 7, indexDigest: 'd', indexBytes: 9, bytes: 99, maxTimestamp: -1, startedAt: 5 };
const terms = [{ term: 4, start: 0 }];
const spanning = [{ producerId: 5, producerEpoch: 0, firstOffset: 2, committed: true }];

/** The fields of each kind's samples. */
export const SAMPLES: Record<string, readonly object[]> = {
  'register-broker': [
    {
      ...{ ...life, directory: 'd', kafka: endpoint, peer: endpoint, admin: endpoint, rack: 'r', machine: 1 },
      listeners: [{ name: 'INTERNAL', ...endpoint }],
      levels: { minLevel: 1, maxLevel: 7 },
      knownIncarnations: ['life-1'],
      found: [{ ...place, ...log }],
    },
  ],
  'broker-heartbeat': [
    {
      ...{ ...life, appliedEnd: 7, wantsUnfence: true, wantsShutdown: true },
      ...{ lowOnSpace: true, diskFull: true, diskAtFloor: true, hasUncheckedLogs: true },
    },
  ],
  'alter-partition': [{ ...life, proposals: [{ ...place, leaderTerm: 4, version: 9, isr: [life], expelled: [4] }] }],
  'report-quorum-voters': [
    { ...life, reports: [{ ...place, version: 1, reported: { voters, position: { end: 7, term: 4 } } }] },
  ],
  'report-quorum-leader': [{ ...life, reports: [{ ...place, term: 4 }] }],
  'report-failed-replicas': [{ ...life, replicas: [{ ...place, version: 1, log }] }],
  'accept-loss': [{ ...life, ...place, version: 1, lastTerm: 4, end: 7 }],
  'change-gaps': [
    {
      ...{ ...place, leaderTerm: 4, logStart: 0 },
      added: [
        {
          ...{ partition: 3, base: 1, end: 7, term: 4, openProducers: [5], voters },
          marker: { producerId: 5, producerEpoch: 0, committed: true },
        },
      ],
    },
  ],
  'allocate-producer-ids': [life],
  'record-upload': [{ ...ofTier, range, extendsDigest: 'e', terms, spanning }],
  'replace-tier-index': [{ ...ofTier, range, replacesDigest: 'e' }],
  'adopt-tier-ranges': [{ ...ofTier, ranges: [range], uploaderTerm: 4, logStart: 1, terms, spanning }],
  'raise-log-start': [{ ...ofTier, logStart: 1, clearedHolds: ['b'], lastTerm: 4, spanning }],
  'forget-tier': [{ tierId: 'i' }],
  'create-topics': [
    { topics: [], validateOnly: false, store: { id: 's' } },
    {
      topics: [
        {
          ...{ name: 't', partitions: 1, replicationFactor: 1, assignments: [[1]], configs, internal: false },
          idPrefix: 'abcdef',
          importing: { owner, topicId: 't', termAbove: 4, pinned: [{ partition: 0, replicas: [1] }] },
        },
      ],
      validateOnly: false,
    },
  ],
  'delete-topics': [
    {
      topics: [
        { kind: 'name', name: 't' },
        { kind: 'id', id: 't' },
      ],
    },
  ],
  'finish-import': [{ owner, topicIds: ['t'] }],
  'create-partitions': [
    { topics: [{ name: 't', count: 2, assignments: [[1]], importOwner: owner }], validateOnly: false },
  ],
  'alter-configs': [
    { resources: [], validateOnly: false, store: { problem: 'p' } },
    {
      resources: [
        {
          resource: { kind: 'topic', name: 't' },
          replaceAll: true,
          changes: [{ key: 'k', operation: 'set', value: 'v' }],
        },
        { resource: { kind: 'broker', node: 1 }, replaceAll: true, changes: [] },
        { resource: { kind: 'group', groupId: 'g' }, replaceAll: true, changes: [] },
      ],
      validateOnly: false,
    },
  ],
  'elect-leaders': [{ election: 'preferred', partitions: [{ topic: 't', partition: 3 }] }],
  'reassign-partitions': [
    {
      partitions: [{ topic: 't', partition: 3, replicas: [1], expected: { topicId: 't', version: 1 } }],
      allowReplicationFactorChange: true,
      intent: 'planned',
    },
  ],
  'change-autopilot': [
    { change: { kind: 'maintenance', node: 1, until: 5 } },
    { change: { kind: 'unpin', topic: 't', partition: 3 } },
  ],
  'raise-feature-level': [{ level: 7, validateOnly: false }],
  'unregister-broker': [{ node: 1 }],
  'change-voter': [{ change: 'add', node: 1, directory: 'd' }],
  'create-acls': [{ acls: [acl] }],
  'delete-acls': [{ filters: [{ ...acl, pattern: 'match' }] }],
  'alter-users': [{ users: [{ name: 'u', set: [credential], remove: ['SCRAM-SHA-512'] }], bootstrap: false }],
  'change-accounts': [
    {
      changes: [
        {
          ...{ kind: 'put-user', user: 'u', tags: ['t'], credentials: [credential], ifMissing: false },
          passwordHash: { algorithm: 'sha256', saltedHash: 'h' },
        },
        { kind: 'delete-user', user: 'u' },
        { kind: 'set-permission', user: 'u', vhost: '/', patterns: { configure: 'c', write: 'w', read: 'r' } },
      ],
    },
  ],
  'alter-quotas': [
    { entries: [{ entity: [{ type: 'user', name: 'u' }], changes: [{ key: 'k', value: 1 }] }], validateOnly: false },
  ],
  'restore-metadata': [{ records: ['r'], nextProducerId: 1, validateOnly: false }],
  'change-subscription': [{ topicId: 't', group: 'g', change: { start: 'earliest', configs } }],
  'change-backup': [
    { kind: 'hold', holdMs: 5 },
    { kind: 'renew' },
    { kind: 'read' },
    { kind: 'lift', reason: 'r' },
    { kind: 'expire', renewals: 1 },
    { kind: 'end', completed: 5 },
  ].map((change) => ({ id: 'b', change })),
  'change-routing': [
    {
      change: { kind: 'delete-queue', topic: 't' },
      ...{ ifMissing: true, leader: 1, ifUnused: true, instance: 'i', partitions: 1 },
      ...{ ifTransient: true, logEnd: 7, ifUnreachable: true },
    },
    ...[
      { kind: 'create-vhost', vhost: 'v', instance: 'i' },
      { kind: 'delete-vhost', vhost: 'v' },
      {
        kind: 'set-policy',
        vhost: '/',
        policy: { name: 'n', pattern: 'p', applyTo: 'all', priority: 0, definition: {} },
      },
      { kind: 'delete-policy', ...named },
      { kind: 'set-parameter', parameter },
      { kind: 'delete-parameter', parameter },
      { kind: 'declare-exchange', exchange: { ...declared, type: 'direct', internal: false } },
      { kind: 'delete-exchange', ...named },
      { kind: 'declare-queue', queue: { ...declared, topic: 't', configs: {}, home: { ...life, id: 1 } } },
      { kind: 'bind', binding },
      { kind: 'unbind', binding },
    ].map((change) => ({ change })),
  ],
  'change-mirror': [
    ...['create', 'update'].map((kind) => ({ kind, settings })),
    ...['pause', 'resume', 'promote', 'force-promote', 'delete', 'delete-with-topics'].map((kind) => ({ kind })),
    { kind: 'advance', version: 1, phase: 'promoted', copies: [{ topicId: 't', stableEnds: [5], ends: [7] }] },
    { kind: 'topic-skip', ...ofTopic, partition: 3, from: 1, to: 7 },
    { kind: 'source-brokers', version: 1, addresses: ['h:9'] },
    { kind: 'topic-caught-up', ...ofTopic },
    { kind: 'sync-topic', version: 1, topic: 't', source: { id: 't', starts: [0], configs, seenAt: 5 } },
    { kind: 'topic-safe', ...ofTopic, safeUntil: 5 },
    { kind: 'topic-problem', version: 1, topic: 't', problem: 'p' },
    { kind: 'topic-failure', ...ofTopic, failure: 'f' },
  ].map((change) => ({ name: 'm', change })),
  'change-schemas': [
    { kind: 'read' },
    { kind: 'register', subject: 's', schema, basis: 'b', id: 1, version: 1, deleted: false },
    { kind: 'delete', subject: 's', version: 1, permanent: false },
    {
      ...{ kind: 'configure', subject: 's', force: false, maxId: 1 },
      settings: {
        compatibility: 'FULL',
        normalize: true,
        mode: 'IMPORT',
        compatibilityGroup: 'g',
        defaultMetadata: 'm',
      },
    },
  ].map((operation) => ({ operation })),
};
