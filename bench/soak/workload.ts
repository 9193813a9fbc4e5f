/** One day of the soak: jobs with ids, one-time clients of several protocols, and now and then a client that was idle. */
import { ok } from 'node:assert/strict';
import { amqp, beanstalk, openwire, remoting, stomp } from '../../chaos/lasting/wire-drivers.ts';
import type { WireDriver } from '../../chaos/lasting/wire-drivers.ts';
import type { RealCluster } from '../../chaos/live/real-cluster.ts';
import { AmqpClient } from '../../chaos/wire/amqp-client.ts';
import { BeanstalkClient, OpenWireClient, RemotingClient, StompClient } from '../../chaos/wire/index.ts';
import type { WireClient } from '../../chaos/wire/index.ts';
import { connect } from '../../src/client/connect.ts';
import type { Client, Queue } from '../../src/client/connect.ts';
import { NodeClock, NodeNetwork } from '../../src/platform/runtime/index.ts';

const DAY_MS = 86_400_000;
const BULK = 10_000;
const IDLE_DAYS = 21;
/** The clients' clocks do not move. */
const APPEND_TIME = { 'message.timestamp.type': 'LogAppendTime' };

// The listener gets errors that the client retries.
const open = ({ bootstrap }: RealCluster): Promise<Client> => connect(bootstrap, { timeout: '90s', onError() {} });

export class SoakWorkload {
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

  async work(day: number): Promise<void> {
    const [busy, idle] = this.#clients;
    const inbox = await busy.queue('inbox');
    await Promise.all([this.#sendIds(await busy.queue('jobs'), day), this.#visitKafka(day), this.#visitOthers(day)]);
    if (day % IDLE_DAYS === 1) await (await idle.queue('inbox')).send('after three weeks');
    await Promise.all((await inbox.receive({ max: 100, wait: '30s' })).map((job) => job.ack()));
  }

  async close(): Promise<void> {
    for (const client of this.#clients) await client.close();
  }

  async #sendIds(jobs: Queue, day: number): Promise<void> {
    // Windows that differ take more space.
    const options = (sentOn: number, id: number) => ({
      dedupeId: `${sentOn}-${id}`,
      dedupeWindow: (this.#windowDays - 0.5) * DAY_MS + ((id * 7919) % 3_600_000),
    });
    for (let first = 0; first < this.#idsPerDay; first += BULK) {
      const length = Math.min(BULK, this.#idsPerDay - first);
      await jobs.sendBulk(Array.from({ length }, (_, at) => ({ value: 'x', options: options(day, first + at) })));
    }
    for (const age of day > this.#windowDays ? [this.#windowDays - 1, this.#windowDays] : []) {
      const { duplicate = false } = await jobs.send('x', options(day - age, 0));
      ok(duplicate === age < this.#windowDays, `an id is ${duplicate ? 'known' : 'forgotten'} after ${age} days`);
    }
    await jobs.purge();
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
    const node = this.#cluster.node(1 + (day % this.#cluster.nodes.length));
    const visit = async <Wire extends WireClient>(
      driver: WireDriver<Wire>,
      client: Wire,
      topic: string,
      more?: (client: Wire) => Promise<unknown>,
    ): Promise<void> => {
      const [, port] = /:(\d+)\/?$/.exec(String(Reflect.get(node, driver.protocol))) ?? [];
      await client.connect(this.#network, '127.0.0.1', Number(port));
      ok(await (await driver.sender(client, topic))(name), `${driver.protocol} refused a send`);
      await more?.(client);
      client.destroy();
    };
    await Promise.all([
      visit(amqp, new AmqpClient(new NodeClock()), 'inbox'),
      visit(stomp, new StompClient(), 'inbox', (client) =>
        client.request('SUBSCRIBE', { id: 1, destination: `/topic/${name}` }),
      ),
      visit(openwire, new OpenWireClient(name), 'inbox', (client) =>
        client.request(client.consumer(`topic://${name}`)),
      ),
      visit(remoting, new RemotingClient(), 'events', (client) => client.heartbeat(name)),
      visit(beanstalk, new BeanstalkClient(), name, async (client) => {
        await client.request(`watch ${name}`);
        await client.request(`delete ${(await client.request('reserve')).words[0]}`);
      }),
    ]);
  }
}
