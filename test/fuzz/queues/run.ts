/**
 * One run: well-formed requests with any field values, a few at a time, against a simulated cluster with messages in every state.
 *
 * Every request must get a response, and no node may end or report an internal error. Afterwards all nodes rebuild
 * their indexes from the logs,
 * which finds a record that cannot be applied, and every subscription must still account for its messages.
 */
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { assert, millis, present } from '../../../raft/index.ts';
import type { Random } from '../../../raft/index.ts';
import { findCoordinator, QueueAdmin } from '../../../src/client/index.ts';
import type { KafkaClient } from '../../../src/client/index.ts';
import { errorName } from '../../../src/kafka-wire/index.ts';
import { httpPorts } from '../../../src/node/admin-port.ts';
import { queueAccounting } from '../../../src/operations/index.ts';
import * as api from '../../../src/protocols/http/api/index.ts';
import { QUEUE_INDEX_DIRECTORY } from '../../../storage/index.ts';
import { once, pick } from '../dice.ts';
import { controlSweep, makeRequest, requestSweep } from './requests.ts';
import type { Request } from './requests.ts';
import { SOURCES } from './values.ts';
import type { Subject } from './values.ts';

export interface RunOptions {
  readonly seed: number | string;
  readonly requests: number;
}

/** How often each kind of request had each outcome, by `NAME: OUTCOME`. */
export type Tally = Map<string, number>;

const QUEUE = { 'queue.mode': 'queue' };
const TOPICS: Readonly<Record<string, { partitions: number; configs: Readonly<Record<string, string>> }>> = {
  jobs: {
    partitions: 2,
    configs: { ...QUEUE, 'queue.retry.schedule': '0s,1h', 'queue.delivery.limit': '3', 'queue.trace': 'true' },
  },
  'jobs.dlq': { partitions: 1, configs: { ...QUEUE, 'queue.dead.letter': 'bury' } },
  ordered: {
    partitions: 1,
    configs: { ...QUEUE, 'queue.order': 'key', 'queue.max.length': '20', 'queue.overflow': 'drop-head' },
  },
  timers: { partitions: 1, configs: { ...QUEUE, 'queue.forward.topic': 'jobs' } },
  events: { partitions: 2, configs: { 'queue.mode': 'subscriptions', 'queue.trace': 'true' } },
  plain: { partitions: 1, configs: {} },
};
const MESSAGE_HEADERS = [
  ['a', 'b'],
  ['flotilla-tag', 'a'],
  ['flotilla-delay', '300'],
  ['flotilla-delay', '1h'],
  ['flotilla-priority', '1'],
  ['flotilla-ttl', '500'],
] as const;
const CONNECTIONS = 4;
const REFILL_EVERY = 120;
const LEARNED_MAX = 12;
/** Above the time for which a node retries a call to a leader. */
const RESPONSE_MS = 100_000;

class QueueFuzz {
  readonly tally: Tally = new Map();
  /** The latest requests, for the report of a failure. */
  readonly recent: Request[] = [];
  readonly cluster: SimCluster;
  readonly #random: Random;
  readonly #clients: KafkaClient[] = [];
  readonly #learned: Subject[] = [];
  readonly #sessionEpochs = new Map<string, number>();

  constructor({ seed }: RunOptions) {
    const settings = ['offsets.topic.num.partitions=1'];
    this.cluster = new SimCluster({ seed, nodes: 3, settings });
    this.#random = this.cluster.world.random.fork('requests');
  }

  async start(): Promise<void> {
    const { cluster } = this;
    await cluster.startAll();
    for (let at = 0; at < CONNECTIONS; at += 1) this.#clients.push(cluster.client(`fuzz${at}`));
    const [kafka] = this.#clients;
    await cluster.wait(Promise.all(this.#clients.map((each) => each.retry(() => each.refresh(null)))));
    if (kafka !== undefined) await cluster.wait(kafka.retry(() => findCoordinator(kafka, 'group', 'g')));
    const exchange = { name: 'later', type: 'x-delayed-message', arguments: { 'x-delayed-type': 'fanout' } };
    const request = {
      kind: 'http',
      method: 'POST',
      route: '/exchanges',
      target: '/api/v1/exchanges',
      body: exchange,
    } as const;
    const [, outcome] = await cluster.wait(this.#http(1, request));
    assert(outcome === 'ok', () => `the delayed exchange was refused with ${outcome}`);
  }

  /** Restores what earlier requests have deleted, and adds messages. Those requests may also have made a queue refuse them. */
  async refill(): Promise<void> {
    const { cluster } = this;
    const { node } = present(cluster.node(1), 'node 1');
    const topics = Object.entries(TOPICS).map(([name, { partitions, configs }]) => ({
      name,
      partitions,
      replicationFactor: null,
      assignments: null,
      configs: Object.entries(configs).map(([key, value]) => ({ key, value })),
      internal: false,
    }));
    await cluster.wait(node.commands().submit({ kind: 'create-topics', topics, validateOnly: false }, millis(10_000)));
    await cluster.run(100);
    const { internal } = node.queues;
    const subscribed = ['g', 'h'].map((group) =>
      node.operations.internal.run('subscribe', { topic: 'events', group }, { start: 'earliest' }),
    );
    const sent = topics.flatMap(({ name: topic }) =>
      MESSAGE_HEADERS.map(([name, value], at) => {
        const headers = [{ key: name, value: Buffer.from(value) }];
        return internal.publish(topic, { key: Buffer.from(`k${at}`), value: Buffer.from('message'), headers });
      }),
    );
    await cluster.wait(Promise.all([...subscribed, ...sent]));
  }

  /** Half of the time, the requests compete for one message or subscription. */
  async burst(): Promise<void> {
    const shared = once(this.#random, 2) ? this.#subject() : null;
    await this.cluster.wait(
      Promise.all(this.#clients.map((client, at) => this.#send(client, at, shared ?? this.#subject()))),
      RESPONSE_MS,
    );
    await this.cluster.run(pick(this.#random, [0, 1, 20]));
    this.#checkNodes();
  }

  async sweep(): Promise<void> {
    const client = present(this.#clients[0], 'a client');
    for (const request of [...requestSweep(this.#random, this.#subject()), ...controlSweep()]) {
      await this.cluster.wait(this.#send(client, 0, this.#subject(), request), RESPONSE_MS);
      this.#checkNodes();
    }
  }

  #subject(): Subject {
    const random = this.#random;
    if (this.#learned.length > 0 && once(random, 2)) return pick(random, this.#learned);
    const [topic, group] = pick(random, SOURCES);
    const topicId = this.cluster.image()?.topicsByName.get(topic)?.id ?? 'A'.repeat(21) + 'Q';
    return { topic, topicId, group, partition: random.below(2), offset: random.below(12), token: 0, id: '0-0' };
  }

  async #send(
    client: KafkaClient,
    connection: number,
    subject: Subject,
    request = makeRequest(this.#random, subject),
  ): Promise<void> {
    const leader = this.cluster.leader(subject.topic, subject.partition);
    const node = leader === null || once(this.#random, 3) ? pick(this.#random, this.cluster.numbers()) : leader;
    if (this.recent.push(request) > 2 * CONNECTIONS) this.recent.shift();
    const [name, outcome, response] =
      request.kind === 'http' ? await this.#http(node, request) : await this.#kafka(client, connection, node, request);
    this.tally.set(`${name}: ${outcome}`, (this.tally.get(`${name}: ${outcome}`) ?? 0) + 1);
    this.#learn(subject, response);
  }

  async #kafka(
    client: KafkaClient,
    connection: number,
    node: number,
    { api: schema, body }: Extract<Request, { kind: 'kafka' }>,
  ): Promise<[string, string, unknown]> {
    const session = `${node} ${String(body['groupId'])} ${connection}`;
    const isInSession = 'shareSessionEpoch' in body && !once(this.#random, 5);
    if (isInSession)
      Object.assign(body, { memberId: `m${connection}`, shareSessionEpoch: this.#sessionEpochs.get(session) ?? 0 });
    const target = schema.name.includes('ShareGroup') ? (this.cluster.leader('__consumer_offsets', 0) ?? node) : node;
    const response = await client.on(target, schema, body as never, RESPONSE_MS);
    const code = Number(response['errorCode'] ?? 0);
    if (isInSession) this.#sessionEpochs.set(session, code === 0 ? Number(body['shareSessionEpoch']) + 1 : 0);
    assert(code !== -1, () => `${schema.name} failed with an internal error`);
    return [schema.name, code === 0 ? 'ok' : (errorName(code) ?? String(code)), response];
  }

  async #http(
    node: number,
    { method, route, target, body }: Extract<Request, { kind: 'http' }>,
  ): Promise<[string, string, unknown]> {
    const { admin: serve } = httpPorts(present(this.cluster.node(node), `node ${node}`).node, {
      isReady: () => true,
      openFileLimit: () => 65_536,
      faultController: null,
      loadApi: () => Promise.resolve(api),
      readConsoleFile: () => Promise.resolve(null),
    });
    const answer = await serve({
      method,
      target,
      remote: '10.0.0.1:5',
      headers: { 'content-type': 'application/json' },
      readBody: () => Promise.resolve(Buffer.from(JSON.stringify(body ?? {}))),
    });
    assert(answer.status !== 500, () => `${method} ${target} failed with an internal error`);
    const response: unknown = answer.status === 200 && typeof answer.body === 'string' ? JSON.parse(answer.body) : null;
    return [`${method} ${route}`, answer.status === 200 ? 'ok' : String(answer.status), response];
  }

  #learn(subject: Subject, response: unknown): void {
    if (typeof response !== 'object' || response === null || response instanceof Uint8Array) return;
    const { partition, offset, token, firstOffset, id, cursor, receipt } = response as Record<string, unknown>;
    const received = typeof receipt === 'string' ? Number(receipt.split('-')[2]) : token;
    if (typeof received === 'number')
      this.#learned.push({ ...subject, partition: Number(partition), offset: Number(offset), token: received });
    if (typeof firstOffset === 'number') this.#learned.push({ ...subject, offset: firstOffset });
    for (const each of [id, cursor]) if (typeof each === 'string') this.#learned.push({ ...subject, id: each });
    this.#learned.splice(0, this.#learned.length - LEARNED_MAX);
    for (const part of Object.values(response)) this.#learn(subject, part);
  }

  #checkNodes(): void {
    const [end] = this.cluster.ends;
    assert(end === undefined, () => `node ${end?.node} ended: ${end?.reason}`);
  }

  async verify(): Promise<void> {
    const { cluster } = this;
    const admin = new QueueAdmin(cluster.client('checker'));
    await this.#checkAccounting(admin);
    for (const node of cluster.numbers()) {
      cluster.kill(node);
      cluster.machine(node).damageStore(`/data/${QUEUE_INDEX_DIRECTORY}`);
    }
    await cluster.startAll();
    await cluster.run(3000);
    this.#checkNodes();
    await this.#checkAccounting(admin);
  }

  async #checkAccounting(admin: QueueAdmin): Promise<void> {
    const queues = await this.cluster.wait(admin.list());
    for (const { name, problem, subscriptions } of queues) {
      assert(problem === null, () => `${name} has no counts: ${problem}`);
      for (const each of subscriptions) {
        const { ready, delayed, acquired, buried, forwarding, uncommitted } = each;
        const terms = queueAccounting({
          ...each,
          states: { ready, delayed, acquired, buried, forwarding, uncommitted },
        });
        const { confirmed, acknowledged, deadLettered, dropped, pending } = terms;
        assert(
          confirmed === acknowledged + deadLettered + dropped + pending,
          () => `${name} (${each.group}) does not add up: ${JSON.stringify(terms)}`,
        );
      }
    }
  }
}

function requestText(request: Request): string {
  const head = request.kind === 'http' ? `${request.method} ${request.target}` : request.api.name;
  const shortened = (_: string, value: unknown): unknown => (typeof value === 'string' ? value.slice(0, 80) : value);
  return `  ${head.slice(0, 300)} ${JSON.stringify(request.body, shortened) ?? ''}`.slice(0, 1000);
}

/** Rejects with a report that names the seed and the latest requests. */
export async function fuzzQueues(options: RunOptions): Promise<Tally> {
  const fuzz = new QueueFuzz(options);
  try {
    await fuzz.start();
    for (let sent = 0; sent < options.requests; sent += CONNECTIONS) {
      if (sent % REFILL_EVERY === 0) await fuzz.refill();
      await fuzz.burst();
    }
    await fuzz.refill();
    await fuzz.sweep();
    await fuzz.verify();
    return fuzz.tally;
  } catch (error) {
    const report = [fuzz.cluster.world.describeFailure(error), 'latest requests:', ...fuzz.recent.map(requestText)];
    throw new Error(report.join('\n'), { cause: error });
  }
}
