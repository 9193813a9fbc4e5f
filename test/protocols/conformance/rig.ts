/** One secured node that serves every protocol, and clients whose connection a test can watch and cut. */
import { expect } from 'vitest';
import { ConnectionClosed, HTTP_PORT, HttpClient, serveHttp } from '../../../chaos/wire/index.ts';
import type { TopicImport } from '../../../src/cluster/controller/topics/decide-import.ts';
import { isHttpProtocol, PROTOCOLS } from '../../../src/config/index.ts';
import type { Connection, Network } from '../../../src/platform/ports/index.ts';
import { acl, passwordOf, SaslCluster } from '../../security/sasl-cluster.ts';
import type { Client, Driver } from './driver.ts';

/** Every protocol that a node can serve, but the management API and the schema registry, which have no consumers. */
export const DEFINITIONS = {
  kafka: { defaultPort: 9092, login: 'password' },
  http: { defaultPort: HTTP_PORT, login: 'password' },
  ...Object.fromEntries(Object.entries(PROTOCOLS).filter(([name]) => !isHttpProtocol(name))),
};
export const MEMORY_BYTES = 1 << 20;
export const IDLE_MS = 20_000;
const KEYS_RELOAD_MS = 5000;
const GRANTS = [acl('all', 'topic', '*'), acl('all', 'group', '*')];

/** Stands between a client and its connection. */
export class Tap {
  connection: Connection;
  /** All that the client wrote. */
  readonly written: Uint8Array[] = [];
  /** Further bytes are withheld. */
  allowance = Infinity;

  around(network: Network): Network {
    const write = (buffers: readonly Uint8Array[]): boolean => {
      const bytes = Buffer.concat(buffers);
      const passed = bytes.subarray(0, this.allowance);
      this.written.push(bytes);
      this.allowance -= passed.length;
      return passed.length === 0 || this.connection.write([passed]);
    };
    const connect = (host, port, opened, failed) =>
      network.connect(
        host,
        port,
        (connection) => {
          this.connection = connection;
          return opened({ write, end: () => connection.end(), destroy: () => connection.destroy() });
        },
        failed,
      );
    return { connect };
  }
}

export type TappedClient = Client & { readonly tap: Tap; readonly host: string };

/** Resolves with false if the connection closes first. */
export function orClosed<T>(call: Promise<T>): Promise<T | false> {
  return call.catch((error) => (error instanceof ConnectionClosed ? false : Promise.reject(error)));
}

/** `alice` may use all queues, and is the principal of the ports without a login. `admin` is a super user. */
export class Rig {
  readonly cluster = new SaslCluster([
    'protocols=all,openwire',
    'rocketmq.credentials.file=/keys',
    'beanstalk.max.job.bytes=1048576',
    ...Object.entries(PROTOCOLS).flatMap(([name, { login }]) =>
      login !== 'none' ? [] : [`${name}.principal=User:alice`],
    ),
    `queued.max.request.bytes=${MEMORY_BYTES}`,
    `queued.responses.max.bytes=${MEMORY_BYTES}`,
    `connections.max.idle.ms=${IDLE_MS}`,
  ]);
  /** A new one for each test. */
  queue = '';
  readonly #machines = new Map();
  readonly #clients: TappedClient[] = [];
  /** Undoes what the test has changed. */
  readonly #undo: (() => Promise<unknown>)[] = [];
  #queues = 0;

  get node() {
    return this.cluster.node(1).node;
  }

  async start(): Promise<void> {
    await this.cluster.startAll();
    await this.cluster.wait(serveHttp(this.node));
    await this.#asAdmin(() => this.cluster.addUser('alice'));
    await this.#asAdmin(() => this.cluster.setAcls(GRANTS));
    await this.#asAdmin(() => this.cluster.startCoordinators());
    await this.#writeKeys(['admin', 'alice']);
  }

  async beforeTest(): Promise<void> {
    this.queue = `q${(this.#queues += 1)}`;
    expect(await this.cluster.wait(this.queues.declare(this.queue))).toMatchObject({ kind: 'ok' });
    await this.cluster.run(100);
    this.cluster.takeAudit();
  }

  /** Whatever a test did, the node must end up holding nothing for its clients. */
  async afterTest(): Promise<void> {
    for (const { wire } of this.#clients.splice(0)) wire.destroy();
    await this.cluster.run(100);
    for (const undo of this.#undo.splice(0).reverse()) await undo();
    const { connections, requests, responses } = this.node.clients;
    const isEmpty = () => connections.list().length + requests.bytes + responses.queued === 0;
    await this.cluster.until(isEmpty, 10_000, 'connections and their memory are released');
    await this.cluster.wait(this.operations.run('delete', { topic: this.queue }));
    expect(this.cluster.ends).toEqual([]);
  }

  get operations() {
    return this.node.operations.internal;
  }

  /** The queue service, as `admin`. */
  get queues() {
    return this.node.queues.as({ principal: 'User:admin', host: '127.0.0.1' }, 'test');
  }

  /** Creates a second queue, which lasts until the end of the test. */
  async otherQueue(importing?: TopicImport): Promise<string> {
    const name = `${this.queue}-other`;
    const configs = [{ key: 'queue.mode', value: 'queue' }];
    const topic = { name, partitions: 1, replicationFactor: 1, assignments: null, configs, internal: false, importing };
    const command = { kind: 'create-topics', topics: [topic], validateOnly: false } as const;
    await this.cluster.wait(this.node.commands().submit(command, 5000));
    await this.cluster.until(() => Boolean(this.cluster.replica(1, name, 0)?.leading), 5000, 'a leader');
    this.#undo.push(() =>
      this.#asAdmin(() => this.cluster.asAdmin('deleteTopics', { topics: [{ name }], timeoutMs: 5000 })),
    );
    return name;
  }

  async fill(count: number, bytes = 1): Promise<void> {
    for (let sent = 0; sent < count; sent += 1) {
      const message = { key: null, value: Buffer.alloc(bytes, 'x'), headers: [] };
      expect(await this.cluster.wait(this.queues.publish(this.queue, message))).toMatchObject({ kind: 'ok' });
    }
  }

  async connect(driver: Driver, host = '10.0.0.1'): Promise<TappedClient> {
    const { clock, network } = this.#portsOf(host);
    const client = { ...driver.create(clock), tap: new Tap(), host };
    const port = DEFINITIONS[driver.protocol].defaultPort;
    this.#clients.push(client);
    await this.wait(client.wire.connect(client.tap.around(network), 'node1', port));
    return client;
  }

  async logIn(driver: Driver, user = 'alice', host?: string): Promise<TappedClient> {
    const client = await this.connect(driver, host);
    expect(await this.wait(client.logIn(user, passwordOf(user))), `login of ${user}`).toBe(true);
    return client;
  }

  /** Returns the bodies, which keep arriving. */
  async consume(client: Client): Promise<string[]> {
    const bodies = [];
    void orClosed(client.consume(this.queue, (body) => bodies.push(body)));
    await this.cluster.run(500);
    return bodies;
  }

  wait<T>(call: Promise<T>): Promise<T | false> {
    return this.cluster.wait(orClosed(call));
  }

  entriesOf({ host }: TappedClient) {
    return this.node.clients.connections.list().filter(({ remote }) => remote.startsWith(`${host}:`));
  }

  /** Through the admin port, as a scraper would. */
  async metric(name: string): Promise<number> {
    const scraper = await this.cluster.wait(
      new HttpClient().connect(this.#portsOf('10.0.0.99').network, 'node1', HTTP_PORT),
    );
    scraper.headers = { authorization: `Basic ${btoa(`admin:${passwordOf('admin')}`)}` };
    const { status, text } = await this.cluster.wait(scraper.fetch('GET', '/metrics'));
    scraper.destroy();
    expect(status).toBe(200);
    const lines = text.split('\n').filter((line) => line.replace(/node="\d+",?/, '').startsWith(`flotilla_${name}`));
    expect(lines, name).not.toEqual([]);
    return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
  }

  setQuota(type: string, name: string, key: string, value: number): Promise<void> {
    const entity = [{ entityType: type, entityName: name }];
    return this.#change('alterClientQuotas', (remove) => ({
      entries: [{ entity, ops: [{ key, value, remove }] }],
      validateOnly: false,
    }));
  }

  setConfig(name: string, value: number): Promise<void> {
    return this.#change('incrementalAlterConfigs', (remove) => {
      const configs = [{ name, configOperation: Number(remove), value: String(value) }];
      return { resources: [{ resourceType: 4, resourceName: '', configs }], validateOnly: false };
    });
  }

  /** Replaces the ACLs until the end of the test. */
  setAcls(acls: typeof GRANTS): Promise<void> {
    this.#undo.push(() => this.#asAdmin(() => this.cluster.setAcls(GRANTS)));
    return this.#asAdmin(() => this.cluster.setAcls(acls));
  }

  async denyReading(): Promise<void> {
    this.#undo.push(() => this.#asAdmin(() => this.cluster.setAcls(GRANTS)));
    const { resourceType, name, pattern } = acl('read', 'topic', this.queue);
    const acls = [acl('read', resourceType, name, { pattern, permission: 'deny' })];
    await this.cluster.wait(this.node.commands().submit({ kind: 'create-acls', acls }, 5000));
  }

  /** Deletes the password and the access key of `alice`. */
  async deleteUser(): Promise<void> {
    this.#undo.push(
      () => this.#writeKeys(['admin', 'alice']),
      () => this.#asAdmin(() => this.cluster.addUser('alice')),
    );
    await this.#writeKeys(['admin']);
    const request = { deletions: [{ name: 'alice', mechanism: 1 }], upsertions: [] };
    await this.#asAdmin(() => this.cluster.asAdmin('alterUserScramCredentials', request));
  }

  #portsOf(host: string) {
    if (!this.#machines.has(host)) this.#machines.set(host, this.cluster.clientPorts(host));
    return this.#machines.get(host);
  }

  #change(api: string, request: (remove: boolean) => object): Promise<void> {
    const send = (remove: boolean) => this.#asAdmin(() => this.cluster.asAdmin(api, request(remove)));
    this.#undo.push(() => send(true));
    return send(false);
  }

  /** On a connection of its own, so that none is open during a test. */
  async #asAdmin(work: () => Promise<unknown>): Promise<void> {
    this.cluster.admin = await this.cluster.login('admin');
    await work();
    this.cluster.admin.connection.destroy();
    await this.cluster.run(50);
  }

  async #writeKeys(users: readonly string[]): Promise<void> {
    const { disk } = this.node.options.ports;
    const file = await this.cluster.wait(disk.open('/keys.new', 'create'));
    const text = users.map((user) => `${user}=${passwordOf(user)}\n`).join('');
    await this.cluster.wait(Promise.resolve(file.write([Buffer.from(text)], 0)).then(() => file.close()));
    await this.cluster.wait(disk.rename('/keys.new', '/keys'));
    await this.cluster.run(KEYS_RELOAD_MS + 100);
  }
}
