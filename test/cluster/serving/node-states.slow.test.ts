/** What each port responds in each state of a node, about a name that exists and one that the node does not know. */
import { expect, it, vi } from 'vitest';
import { User } from '../../../chaos/adapters/index.ts';
import { LISTINGS, LOOKUP_PROTOCOLS, LOOKUPS, overHttp, overWire } from '../../../chaos/adapters/lookups/lookups.ts';
import type { Lookup } from '../../../chaos/adapters/lookups/lookups.ts';
import type { SimCluster } from '../../../chaos/cluster/index.ts';
import { RemotingClient, serveHttp, StompClient } from '../../../chaos/wire/index.ts';
import { findCoordinator } from '../../../src/client/index.ts';
import { API_TABLE, errorName } from '../../../src/kafka-wire/index.ts';
import { loadSchemaRegistry } from '../../../src/node/lazy-schemas.ts';
import { REQUEST, RESPONSE } from '../../../src/protocols/rocketmq/remoting/codes.ts';
import { ANONYMOUS, callerOf } from '../../../src/security/index.ts';
import { serveApi } from '../../rigs/http-api-rig.ts';
import { tell } from '../../rigs/story.ts';

await loadSchemaRegistry();

const SETTINGS = [
  `protocols=${LOOKUP_PROTOCOLS.join()},stomp`,
  'amqp.guest.loopback.only=false',
  'disk.stall.timeout.ms=20000',
];
const BY_NAME: Readonly<Record<string, Lookup>> = {
  ...LOOKUPS,
  STOMP: overWire(
    'stomp',
    () => new StompClient(),
    async (client, name) => {
      if ((await client.logIn()).command === 'ERROR') return 'error';
      const { command, headers, body } = await client.request('SEND', { destination: `/exchange/${name}/key` });
      return command === 'RECEIPT' ? 'ok' : /no exchange/.test(headers.message + body) ? 'MISSING' : 'error';
    },
  ),
};
const OTHERS: Readonly<Record<string, Lookup>> = {
  ...LISTINGS,
  'unknown subject': overHttp('/subjects/NAME/versions', 'schemaRegistry'),
  '/v1/status': overHttp('/v1/status?NAME'),
  '/readyz': overHttp('/readyz?NAME'),
  '/readyz?exclude=majority': overHttp('/readyz?exclude=majority&NAME'),
};

function cut(cluster: SimCluster, node: number, peers: readonly number[], milliseconds: number): Promise<void> {
  for (const peer of peers) {
    cluster.world.network.block(cluster.machine(node), cluster.machine(peer));
    cluster.world.network.block(cluster.machine(peer), cluster.machine(node));
  }
  return cluster.run(milliseconds);
}

/** The first peer is the controller. */
const STATES: Record<string, (cluster: SimCluster, node: number, peers: number[]) => Promise<unknown>> = {
  serving: (cluster) => cluster.run(0),
  'no-session': (cluster, node, peers) => cut(cluster, node, peers, 2050),
  isolated: (cluster, node, peers) => cut(cluster, node, peers, 6000),
  fenced: (cluster, node, [controller]) => cut(cluster, node, [controller], 6000),
  async demoted(cluster, node) {
    cluster.machine(node).disk.syncDelay = 1500;
    await cluster.wait(cluster.node(node).node.queues.internal.publish('known', { value: null }));
    await cluster.until(() => cluster.node(node).node.lifecycle.isDemoted, 40_000, 'it is demoted');
    await cluster.run(1000);
  },
  'catching-up'(cluster, node, peers) {
    for (const each of [node, ...peers]) cluster.kill(each);
    cluster.launch(node);
    return cluster.run(11_000);
  },
  async starting(cluster, node) {
    cluster.kill(node);
    cluster.launch(node);
    await cluster.until(() => cluster.node(node) !== null, 5000, 'it runs');
    vi.spyOn(cluster.node(node).node.hosting, 'opening', 'get').mockReturnValue(1);
    await cluster.run(3000);
  },
  leaving(cluster, node, [, other]) {
    cluster.machine(other).pause();
    void cluster.stop(node);
    return cluster.run(100);
  },
};

it.each(Object.keys(STATES))('a node that is %s', (state) =>
  tell({ serveHttp, settings: SETTINGS }, async (stage) => {
    const { cluster } = stage;
    const controller = cluster.controller();
    const [node, other] = cluster.numbers().filter((each) => each !== controller);
    await stage.topic('known', { assignments: [[node]], configs: { 'queue.mode': 'queue' } });
    const { queues, routing } = cluster.node(controller).node;
    const session = routing.as(callerOf(ANONYMOUS, 'test:1'), 'test').connect('/').value.session();
    await cluster.wait(session.declareExchange({ name: 'known', type: 'direct', durable: true }));
    await cluster.wait(queues.internal.publish('known', { value: Buffer.from('job') }));
    await STATES[state](cluster, node, [controller, other]);

    const user = new User(stage, 'user');
    const rows = Object.entries({ ...BY_NAME, ...OTHERS }).map(async ([port, lookup]) => {
      const names = port in BY_NAME ? ['known', 'unknown'] : ['known'];
      const responses = await Promise.all(names.map((name) => lookup({ user, node, name, timeoutMs: 300 })));
      return `${[port, ...responses]
        .map((cell) => cell.padEnd(26))
        .join('')
        .trimEnd()}\n`;
    });
    const table = (await cluster.wait(Promise.all(rows))).join('');
    await expect(table).toMatchFileSnapshot(`node-states/${state}.txt`);
  }),
);

it('a node that keeps its session but applies no metadata denies no new topic', () =>
  tell({ settings: ['disk.stall.timeout.ms=20000'] }, async (stage) => {
    const { cluster } = stage;
    const controller = cluster.controller();
    const node = (controller % 3) + 1;
    const { serving } = cluster.node(node).node;
    const frozen = vi.spyOn(cluster.node(node).node, 'image').mockReturnValue(cluster.node(node).node.image());
    await cluster.wait(cluster.node(controller).node.queues.internal.declare('new'));
    await cluster.run(2100);
    const user = new User(stage, 'user');
    const ask = (name: string) => cluster.wait(LOOKUPS.Metadata({ user, node, name, timeoutMs: 300 }));
    expect([serving.state, await ask('new')]).toEqual(['serving', 'LEADER_NOT_AVAILABLE']);
    frozen.mockRestore();
    await cluster.run(600);
    expect([await ask('new'), await ask('unknown')]).toEqual(['ok', 'MISSING']);
  }));

it('a coordinator that is cut off denies no group, and marks its HTTP responses', () =>
  tell({}, async (stage) => {
    const { cluster } = stage;
    const client = cluster.client('app');
    const node = await cluster.wait(findCoordinator(client, 'group', 'g'));
    const peers = cluster.numbers().filter((each) => each !== node);
    await cluster.run(500);
    await cut(cluster, node, peers, 5000);
    const { groups } = await cluster.wait(client.on(node, API_TABLE.describeGroups.schema, { groups: ['g'] }));
    expect(errorName(groups[0].errorCode)).toBe('COORDINATOR_NOT_AVAILABLE');
    expect(await serveApi(cluster, { node }).send('GET /topics/new')).toMatchObject({
      status: 503,
      error: expect.stringContaining('reaches no majority'),
      responseHeaders: { 'flotilla-stale': 'isolated', 'retry-after': '1' },
    });
  }));

it.each([
  [300, 'ok'],
  [9000, '503'],
])('HTTP does not deny a queue that was created in the first instant of a cut of %i ms', (cutMs, response) =>
  tell({ serveHttp }, async (stage) => {
    const { cluster } = stage;
    const controller = cluster.controller();
    const [node, other] = cluster.numbers().filter((each) => each !== controller);
    await cut(cluster, node, [controller, other], 0);
    cluster.world.after(cutMs, () => cluster.heal());
    await cluster.wait(cluster.node(controller).node.queues.internal.declare('new'));
    const question = { user: new User(stage, 'user'), node, name: 'new', timeoutMs: 8000 };
    expect(await cluster.wait(LOOKUPS['HTTP queue'](question))).toBe(response);
  }),
);

it('a stale node does not rewind the consumers of a retry topic that it does not know', () =>
  tell({ settings: ['protocols=rocketmq'] }, async (stage) => {
    const { cluster } = stage;
    await cut(cluster, 1, [2, 3], 6000);
    const client = await cluster.wait(new User(stage, 'user').connectOnce(() => new RemotingClient(), 'rocketmq', 1));
    const queue = { consumerGroup: 'g', topic: '%RETRY%g', queueId: 0, sysFlag: 0, maxMsgNums: 1 };
    const ask = async (code: number, offset: number) =>
      (await cluster.wait(client.call(code, { ...queue, queueOffset: offset, commitOffset: offset }))).code;
    for (const code of [REQUEST.pull, REQUEST.queryOffset, REQUEST.updateOffset, REQUEST.maxOffset])
      expect(await ask(code, 5)).toBe(RESPONSE.serviceNotAvailable);
    expect(await ask(REQUEST.pull, 0)).toBe(RESPONSE.noNewMessage);
  }));
