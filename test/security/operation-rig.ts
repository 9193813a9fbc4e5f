/** Sends each queue operation through Kafka's port and through the HTTP API, to a queue on which it has an effect. */
import { vi } from 'vitest';
import { errorName, ZERO_UUID } from '../../src/kafka-wire/index.ts';
import { serveApi } from '../rigs/http-api-rig.ts';
import { acl, passwordOf, SaslCluster } from './sasl-cluster.ts';

const DELAYED = { partition: 0, offset: 0 };
const FIRST = { partition: 0, offsets: [0] };
const generic = (operation, input) => ['queueOperation', { operation, input: Buffer.from(JSON.stringify(input)) }];
/** The rejected message of the queue in use. */
const rejected = { partition: 0, offset: 0 };
const AT = 'partition=0&offset=0';
const RANGE = { from: -1, to: -1, causes: [], maxMessages: 9, cursor: null };
const SCHEDULE = { name: 'new', cron: null, timeZone: null, everyMs: 3_600_000, missed: 'latest' };
const DESCRIBE = { kafka: ['queueDescribe', { withCounts: true }], http: ['GET '] };
const [QUEUE, GROUP, BOTH] = [[''], ['g'], ['', 'g']];

/** By operation. `groups` are the sources to try, where '' is a queue. A port that is left out does not offer the operation. */
export const REQUESTS = {
  counts: { groups: QUEUE, ...DESCRIBE },
  groups: { groups: GROUP, ...DESCRIBE, isGroupInQuery: false },
  subscribe: {
    groups: ['g2'],
    kafka: ['queueControl', { action: 'subscribe-latest' }],
    http: ['POST /subscriptions', { group: 'g2' }],
    isGroupInQuery: false,
  },
  unsubscribe: { groups: GROUP, kafka: ['queueControl', { action: 'unsubscribe' }], http: ['DELETE /subscriptions'] },
  purge: { groups: BOTH, kafka: ['queueControl', { action: 'purge' }], http: ['POST /purge'] },
  purgeStep: {
    groups: BOTH,
    isChange: true,
    kafka: ['queueOperation', { operation: 'purgeStep', input: Buffer.from('{}') }],
  },
  kickStep: {
    isChange: true,
    groups: BOTH,
    kafka: ['queueOperation', { operation: 'kickStep', input: Buffer.from('{"state":"delayed","max":1}') }],
  },
  kick: {
    groups: BOTH,
    kafka: ['queueControl', { action: 'kick-delayed', maxMessages: 1 }],
    http: ['POST /kick', DELAYED],
  },
  cancel: { groups: BOTH, kafka: ['queueControl', { action: 'cancel', ...DELAYED }], http: ['POST /cancel', DELAYED] },
  cancelJobs: { groups: BOTH, isChange: true, kafka: generic('cancelJobs', { ...FIRST, running: false }) },
  promoteJobs: { groups: BOTH, kafka: generic('promoteJobs', FIRST), http: ['POST /promote', DELAYED] },
  retryJobs: {
    groups: BOTH,
    get kafka() {
      return generic('retryJobs', { partition: 0, offsets: [rejected.offset] });
    },
    http: ['POST /retry', rejected],
  },
  removeJobs: {
    groups: BOTH,
    get kafka() {
      return generic('removeJobs', { partition: 0, offsets: [rejected.offset] });
    },
    http: ['POST /remove', rejected],
  },
  purgeByState: {
    groups: BOTH,
    kafka: generic('purgeByState', { state: 'delayed' }),
    http: ['POST /purge?state=delayed'],
  },
  list: { groups: BOTH, kafka: generic('list', { max: 9 }), http: ['GET /jobs'] },
  children: { groups: QUEUE, kafka: generic('children', { ...DELAYED, from: 0, withResults: true }) },
  tree: {
    groups: QUEUE,
    kafka: generic('tree', FIRST),
    http: [`GET /tree?${AT}`],
  },
  events: { groups: BOTH, kafka: generic('events', { listener: 'listener-one', waitMs: 0 }) },
  findJobs: { groups: QUEUE, kafka: generic('findJobs', { jobIds: ['j'] }) },
  peek: {
    groups: BOTH,
    kafka: ['queuePeek', { state: 'delayed', maxMessages: 9, maxBytes: 9999, ...DELAYED }],
    http: ['GET /messages?state=delayed'],
  },
  delete: { groups: QUEUE },
  pause: { groups: BOTH },
  browse: { groups: BOTH, http: ['GET /browse'] },
  jobs: { groups: BOTH, kafka: ['messageGet', { partition: 0, offsets: [0], waitMs: -1 }], http: [`GET /job?${AT}`] },
  findJob: {
    groups: QUEUE,
    kafka: ['queueOperation', { operation: 'findJob', input: Buffer.from('{"jobId":"j"}') }],
    http: ['GET /job?jobId=j'],
  },
  returning: {
    groups: BOTH,
    kafka: ['queueOperation', { operation: 'returning', input: Buffer.from('{"max":1}') }],
  },
  isDuplicate: {
    groups: QUEUE,
    kafka: ['queueOperation', { operation: 'isDuplicate', input: Buffer.from('{"dedupeId":"d"}') }],
  },
  duplicates: { groups: QUEUE, kafka: ['queueDuplicates', { ...DELAYED, count: 1 }] },
  redrive: {
    groups: QUEUE,
    suffix: '.dlq',
    kafka: ['queueRedrive', { maxMessages: 9, only: null, filter: null, cursor: null }],
    http: ['POST /redrive', {}],
  },
  history: { groups: BOTH, kafka: ['queueHistory', RANGE], http: ['GET /history'] },
  replay: {
    groups: BOTH,
    kafka: ['queueReplay', { ...RANGE, only: null, again: false, dryRun: false }],
    http: ['POST /replay', { from: '-1h' }],
  },
  eraseHistory: { groups: BOTH, kafka: ['queueEraseHistory', { validateOnly: false }], http: ['DELETE /history'] },
  eraseStep: {
    groups: BOTH,
    isChange: true,
    kafka: ['queueOperation', { operation: 'eraseStep', input: Buffer.from('{}') }],
  },
  find: { groups: QUEUE, kafka: ['messageFind', { key: Buffer.from('k'), maxMessages: 9 }], http: ['GET /find?key=k'] },
  trace: { groups: QUEUE, kafka: ['messageTrace', DELAYED], http: [`GET /trace?${AT}`] },
  listSchedules: { groups: QUEUE, kafka: ['scheduleList'], http: ['GET /schedules'] },
  setSchedule: {
    groups: QUEUE,
    kafka: ['scheduleSet', { ...SCHEDULE, value: null, headers: [] }],
    http: ['POST /schedules', { name: 'new', every: '1h', value: 'x' }],
  },
  deleteSchedule: { groups: QUEUE, kafka: ['scheduleDelete', { name: 'old' }], http: ['DELETE /schedules?name=old'] },
};

const PREFIXES = { topic: 'q', group: 'g', vhost: 'vhost:/:' };

/** What each kind of user is granted. `admin` is a super user. */
export const USERS = {
  stranger: [],
  observer: ['describe topic', 'describe group'],
  producer: ['write topic'],
  outsider: ['all topic'],
  consumer: ['read topic', 'read group'],
  application: ['read topic', 'write topic', 'read group'],
  subscriber: ['read topic', 'all group'],
  rabbit: ['read vhost'],
  admin: [],
};

export const aclsOf = (user) =>
  USERS[user].map((grant) => {
    const [operation, type] = grant.split(' ');
    return acl(operation, type === 'vhost' ? 'topic' : type, PREFIXES[type], {
      principal: `User:${user}`,
      pattern: 'prefixed',
    });
  });

export const portsOf = (name) => ['kafka', 'http'].filter((port) => port in REQUESTS[name]);

const loginOf = (user) => ({ headers: { authorization: `Basic ${btoa(`${user}:${passwordOf(user)}`)}` } });

export async function startOperationRig() {
  const cluster = await SaslCluster.start();
  const { node } = cluster.node(1);
  const http = serveApi(cluster, loginOf('admin'));
  const sockets = {};
  for (const user of Object.keys(USERS)) {
    if (user !== 'admin') await cluster.addUser(user);
    sockets[user] = await cluster.login(user);
  }
  await cluster.setAcls(Object.keys(USERS).flatMap(aclsOf));

  let created = 0;
  const rejectedOffsets = new Map();
  /** It has a delayed message, a finished one, a dead letter and a schedule. */
  async function create(isQueue) {
    const name = `q${(created += 1)}`;
    const post = (path, body) => http.ok(`POST /queues/${name}/${path}`, body);
    const inGroup = isQueue ? '' : 'group=g';
    const configs = { 'queue.mode': isQueue ? 'queue' : 'subscriptions', 'queue.history': '1h', 'queue.trace': 'true' };
    await http.ok('POST /queues', { name, configs });
    await post(`messages?key=k&delay=1h${isQueue ? '&jobId=j' : ''}`, Buffer.from('later'));
    if (!isQueue) await post('subscriptions', { group: 'g', from: 'earliest' });
    for (const action of ['ack', 'reject']) {
      await post('messages', Buffer.from(action));
      const { messages } = await post(`receive?wait=5s&${inGroup}`);
      await post(`settle?${inGroup}`, { action, receipts: [messages[0].receipt] });
      rejectedOffsets.set(name, messages[0].offset);
    }
    await post('schedules', { name: 'old', every: '24h', value: 'x' });
    await cluster.run(500);
    return name;
  }

  const senders = {
    async kafka({ kafka: [api, fields] }, user, source) {
      const ask = (more) => sockets[user].ask(api, { ...source, configs: [], ...fields, ...more });
      const first = await ask();
      const { cursor } = first.output ? (JSON.parse(Buffer.from(first.output)) ?? {}) : first;
      const input = fields?.input && Buffer.from(JSON.stringify({ ...JSON.parse(fields.input), cursor }));
      const { errorCode, errorMessage, output, ...body } = cursor ? await ask({ cursor, input }) : first;
      return {
        status: errorName(errorCode),
        error: errorMessage ?? body.topics?.[0]?.problem ?? null,
        body: { ...body, ...(output && JSON.parse(Buffer.from(output))) },
      };
    },
    async http({ http: [line, json], isGroupInQuery = true }, user, { topic, group }) {
      const query = group !== '' && isGroupInQuery ? `${line.includes('?') ? '&' : '?'}group=${group}` : '';
      const response = await http.send(line.replace(' ', ` /queues/${topic}`) + query, json, loginOf(user));
      const { status, error = null, responseHeaders: _, ...body } = response;
      return { status, error, body };
    },
  };

  const unchanged = new Map();
  /** Resolves to the response, and the audit lines that the request caused. */
  async function send(name, port, user, group, { isFenced = false } = {}) {
    const [request, isQueue] = [REQUESTS[name], group === ''];
    if (!unchanged.has(isQueue)) unchanged.set(isQueue, await create(isQueue));
    const topic = unchanged.get(isQueue) + (request.suffix ?? '');
    rejected.offset = rejectedOffsets.get(unchanged.get(isQueue));
    const error = { kind: 'error', code: 'unavailable', message: 'this node is fenced' };
    const fence = vi.spyOn(node.serving, 'queueRefusal', 'get').mockReturnValue(isFenced ? error : null);
    cluster.takeAudit();
    const response = await senders[port](request, user, { topic, group });
    fence.mockRestore();
    const audit = cluster.log.filter((line) => line.audit !== undefined);
    if (response.error === null && (request.isChange ?? request.http?.[0].startsWith('GET') === false)) {
      const used = unchanged.get(isQueue);
      const topics = [used, `${used}${isQueue ? '' : '.g'}.dlq`].map((each) => ({ name: each, topicId: ZERO_UUID }));
      await cluster.asAdmin('deleteTopics', { topics, timeoutMs: 5000 });
      unchanged.delete(isQueue);
    }
    return { ...response, topic, audit };
  }
  return { cluster, node, http, create, send };
}
