/** One simulated node with every protocol, and its clients. One of them is quiet: it passes a job at a time through a tube of its own. */
import { SimCluster } from '../../../../chaos/cluster/index.ts';
import { EventLoop } from '../../../../chaos/sim/index.ts';
import { AmqpClient } from '../../../../chaos/wire/amqp-client.ts';
import { BeanstalkClient, HTTP_PORT, HttpClient, putCommand, serveHttp } from '../../../../chaos/wire/index.ts';
import type { WireClient } from '../../../../chaos/wire/index.ts';
import { millis } from '../../../../raft/index.ts';
import { AdminClient } from '../../../../src/client/index.ts';
import type { KafkaClient } from '../../../../src/client/index.ts';
import type { Ports } from '../../../../src/platform/ports/index.ts';
import { byFunction } from '../visits.ts';
import { TurnMeter } from './turn-meter.ts';

const SETTINGS = [
  'protocols=amqp,beanstalk,openwire,rocketmq,stomp,rabbitmq-management',
  'amqp.guest.loopback.only=false',
  'checkpoint.bytes=67108864',
  'journal.file.bytes=4194304',
  'log.level=warn',
];
const QUIET_PAUSE_MS = 10;
/** The work that an operation leaves behind has started by then. */
const AFTERMATH_MS = 100;

/** In visits. */
export interface Delays {
  readonly turn: number;
  readonly wait: number;
  /** Of the longest turn. */
  readonly byFunction: ReadonlyMap<string, number>;
}

export class Site {
  readonly cluster = new SimCluster({ nodes: 1, seed: 1, settings: SETTINGS, serveHttp });
  readonly ports: Ports = this.cluster.clientPorts('users');
  #clients = 0;
  readonly admin = new AdminClient(this.kafka());
  readonly #meter = new TurnMeter();
  #loop: EventLoop;
  #quiet: BeanstalkClient;

  get node() {
    return this.cluster.nodes()[0].node;
  }

  async start(): Promise<void> {
    await this.cluster.startAll();
    this.#quiet = await this.cluster.wait(this.connect(new BeanstalkClient(), 'beanstalk'));
    for (const command of ['use quiet', 'watch quiet', 'ignore default'])
      await this.cluster.wait(this.#quiet.request(command));
    await this.cluster.wait(this.#passJob(() => undefined));
  }

  kafka(): KafkaClient {
    this.#clients += 1;
    return this.cluster.client(`kafka${this.#clients}`, { requestTimeoutMs: 30_000 });
  }

  connect<Client extends WireClient>(client: Client, protocol: string): Promise<Client> {
    const port = this.node.options.config.protocols.find(({ name }) => name === protocol)?.port ?? HTTP_PORT;
    return client.connect(this.ports.network, 'node1', port);
  }

  /** Resolves to the body of a successful response. */
  async http(line: string, json?: object, port = 'admin'): Promise<string> {
    const client = await this.connect(Object.assign(new HttpClient(), { headers: { ':port': port } }), 'http');
    const [method, path] = line.split(' ');
    const { status, text } = await client.fetch(method, path, json);
    client.end();
    if (status >= 300) throw new Error(`${line}: ${status} ${text}`);
    return text;
  }

  /** With channel 1 open. `expect` resolves when that method arrives on it. */
  async amqp() {
    const client = await this.connect(new AmqpClient(this.ports.clock), 'amqp');
    await client.login();
    const expect = (name: string, isLast = (_method): boolean => true): Promise<void> =>
      new Promise((resolve, reject) =>
        client.listeners.set(1, (method) => {
          if (method.name === name && isLast(method)) resolve();
          if (['basic.nack', 'channel.close'].includes(method.name)) reject(new Error(JSON.stringify(method)));
        }),
      );
    const call = (name, fields = {}): Promise<void> => {
      client.send(1, name, fields);
      return expect(`${name}-ok`);
    };
    await call('channel.open');
    return { client, call, expect };
  }

  sleep(milliseconds: number): Promise<void> {
    return new Promise((resolve) => void this.ports.clock.setTimer(millis(milliseconds), resolve));
  }

  async until(holds: () => boolean): Promise<void> {
    while (!holds()) await this.sleep(20);
  }

  /** From the first call on, the node's work takes time. */
  async measure(operation: () => Promise<unknown>): Promise<Delays> {
    const { cluster } = this;
    const loop = (this.#loop ??= await EventLoop.install(cluster.world, cluster.machine(1), this.#meter));
    this.#meter.reset();
    let [isDone, wait] = [false, 0];
    const beQuiet = async (): Promise<void> => {
      for (; !isDone; await this.sleep(QUIET_PAUSE_MS)) {
        let sentAt = loop.units;
        await this.#passJob(() => ([wait, sentAt] = [Math.max(wait, loop.units - sentAt), loop.units]));
      }
    };
    const operate = async (): Promise<void> => {
      await operation();
      await this.sleep(AFTERMATH_MS);
      isDone = true;
    };
    await cluster.wait(Promise.all([beQuiet(), operate()]), 120_000);
    const { visits, counts } = this.#meter.longestTurn;
    return { turn: visits, wait, byFunction: byFunction(counts) };
  }

  async #passJob(onResponse: () => void): Promise<void> {
    const request = async (command: string, expected: string): Promise<string> => {
      const { status, words } = await this.#quiet.request(command);
      if (status !== expected) throw new Error(`the quiet client got ${status} instead of ${expected}`);
      onResponse();
      return words[0];
    };
    await request(putCommand('job'), 'INSERTED');
    await request(`delete ${await request('reserve', 'RESERVED')}`, 'DELETED');
  }
}
