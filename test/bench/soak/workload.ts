/** One day of the soak: jobs with ids, one-time clients of several protocols, and now and then a client that was idle. */
import { ok } from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { amqp, beanstalk, openwire, remoting, stomp } from '../../../chaos/lasting/wire-drivers.ts';
import type { WireDriver } from '../../../chaos/lasting/wire-drivers.ts';
import type { RealCluster } from '../../../chaos/live/real-cluster.ts';
import { AmqpClient } from '../../../chaos/wire/amqp-client.ts';
import { BeanstalkClient, OpenWireClient, RemotingClient, StompClient } from '../../../chaos/wire/index.ts';
import type { WireClient } from '../../../chaos/wire/index.ts';
import { connect } from '../../../src/client/connect.ts';
import type { Client } from '../../../src/client/connect.ts';
import { GroupAdmin } from '../../../src/client/index.ts';
import { NodeClock, NodeNetwork } from '../../../src/platform/runtime/index.ts';
import { connectClient } from '../bench-cluster.ts';

const DAY_MS = 86_400_000;
const BULK = 10_000;
const IDLE_DAYS = 21;
/** So that every partition of the offsets topic is in use within a week. */
const GROUPS_PER_DAY = 10;
const ATTEMPTS = 10;
const RETRY_MS = 2000;
const VISIT_MS = 30_000;
/** The clients' clocks do not move. */
const APPEND_TIME = { 'message.timestamp.type': 'LogAppendTime' };

// The listener gets errors that the client retries.
const open = ({ bootstrap }: RealCluster): Promise<Client> => connect(bootstrap, { timeout: '90s', onError() {} });

export class SoakWorkload {
  retries = 0;
  readonly #cluster: RealCluster;
  readonly #clients: readonly [busy: Client, idle: Client];
  readonly #idsPerDay: number;
  readonly #windowDays: number;
  readonly #network = new NodeNetwork(console.warn);

  constructor(cluster: RealCluster, clients: readonly [Client, Client], idsPerDay: number, windowDays: number) {
    [this.#cluster, this.#clients, this.#idsPerDay, this.#windowDays] = [cluster, clients, idsPerDay, windowDays];
  }

  static async start(cluster: RealCluster, idsPerDay: number, windowDays: number): Promise<SoakWorkload> {
    await cluster.createTopic('events', 1, APPEND_TIME);
    await cluster.createTopic('table', 1, { ...APPEND_TIME, 'cleanup.policy': 'compact' });
    return new SoakWorkload(cluster, [await open(cluster), await open(cluster)], idsPerDay, windowDays);
  }

  /** Resolves to what was wrong with the expiry of ids. */
  async work(day: number): Promise<readonly string[]> {
    const [busy, idle] = this.#clients;
    const inbox = await this.#retry(() => busy.queue('inbox'));
    const [problems] = await Promise.all([
      this.#sendIds(busy, day),
      this.#retry(() => this.#visitKafka(day)),
      this.#retry(() => this.#commitOffsets(day)),
      this.#visitOthers(day),
    ]);
    if (day % IDLE_DAYS === 1) await (await idle.queue('inbox')).send('after three weeks');
    await this.#retry(async () => Promise.all((await inbox.receive({ max: 100, wait: '5s' })).map((job) => job.ack())));
    return problems;
  }

  async close(): Promise<void> {
    for (const client of this.#clients) await client.close();
  }

  /** On a busy machine a node can be fenced, which closes its connections and moves its leaderships. */
  async #retry<Result>(call: () => Promise<Result>): Promise<Result> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await call();
      } catch (error) {
        if (attempt === ATTEMPTS) throw error;
        this.retries += 1;
        console.log(`retrying after ${String(error)}`);
        await sleep(attempt * RETRY_MS);
      }
    }
  }

  async #sendIds(client: Client, day: number): Promise<readonly string[]> {
    const jobs = await this.#retry(() => client.queue('jobs'));
    const problems: string[] = [];
    // Windows that differ take more space.
    const options = (sentOn: number, id: number) => ({
      dedupeId: `${sentOn}-${id}`,
      dedupeWindow: (this.#windowDays - 0.5) * DAY_MS + ((id * 7919) % 3_600_000),
    });
    for (let first = 0; first < this.#idsPerDay; first += BULK) {
      const length = Math.min(BULK, this.#idsPerDay - first);
      const bulk = Array.from({ length }, (_, at) => ({ value: 'x', options: options(day, first + at) }));
      await this.#retry(() => jobs.sendBulk(bulk));
    }
    for (const age of day > this.#windowDays ? [this.#windowDays - 1, this.#windowDays] : []) {
      // A failed attempt may have stored its id.
      let id = 0;
      const { duplicate = false } = await this.#retry(() => jobs.send('x', options(day - age, id++)));
      if (duplicate !== age < this.#windowDays)
        problems.push(`an id is ${duplicate ? 'known' : 'forgotten'} after ${age} days`);
    }
    await this.#retry(() => jobs.purge());
    return problems;
  }

  async #commitOffsets(day: number): Promise<void> {
    const client = connectClient(this.#cluster.bootstrap);
    try {
      const groups = new GroupAdmin(client);
      // Consecutive last characters hash to consecutive partitions.
      const names = Array.from({ length: GROUPS_PER_DAY }, (_, slot) => {
        const number = day * GROUPS_PER_DAY + slot;
        return `reader-${Math.floor(number / 50)}-${String.fromCodePoint(0x100 + (number % 50))}`;
      });
      await Promise.all(names.map((name) => groups.commit(name, [{ topic: 'events', partition: 0, offset: 0 }])));
    } finally {
      client.close();
    }
  }

  async #visitKafka(day: number): Promise<void> {
    const client = await open(this.#cluster);
    try {
      for (const topic of ['events', 'table']) await client.produce(topic, 'x'.repeat(1000), { key: 'last' });
      const options = { group: `visitor-${day}`, from: 'earliest' } as const;
      await new Promise((resolve, reject) => void client.consume('events', resolve, options).catch(reject));
    } finally {
      await client.close();
    }
  }

  async #visitOthers(day: number): Promise<void> {
    const name = `visitor-${day}`;
    const visit = <Wire extends WireClient>(
      driver: WireDriver<Wire>,
      make: () => Wire,
      topic: string,
      more?: (client: Wire) => Promise<unknown>,
    ): Promise<void> => {
      let turn = day;
      return this.#retry(async () => {
        const node = this.#cluster.node(1 + (turn++ % this.#cluster.nodes.length));
        const [, port] = /:(\d+)\/?$/.exec(String(Reflect.get(node, driver.protocol))) ?? [];
        const client = make();
        const timeout = setTimeout(() => client.destroy(), VISIT_MS);
        try {
          await client.connect(this.#network, '127.0.0.1', Number(port));
          ok(await (await driver.sender(client, topic))(name), `${driver.protocol} refused a send`);
          await more?.(client);
        } finally {
          clearTimeout(timeout);
          client.destroy();
        }
      });
    };
    await Promise.all([
      visit(amqp, () => new AmqpClient(new NodeClock()), 'inbox'),
      visit(
        stomp,
        () => new StompClient(),
        'inbox',
        (client) => client.request('SUBSCRIBE', { id: 1, destination: `/topic/${name}` }),
      ),
      visit(
        openwire,
        () => new OpenWireClient(name),
        'inbox',
        (client) => client.request(client.consumer(`topic://${name}`)),
      ),
      visit(
        remoting,
        () => new RemotingClient(),
        'events',
        (client) => client.heartbeat(name),
      ),
      visit(
        beanstalk,
        () => new BeanstalkClient(),
        name,
        async (client) => {
          await client.request(`watch ${name}`);
          await client.request(`delete ${(await client.request('reserve')).words[0]}`);
        },
      ),
    ]);
  }
}
