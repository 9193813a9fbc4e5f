/** Nodes that are alive but impaired. The `lasting` chaos profile has every fault with every protocol. */
import { expect, it } from 'vitest';
import { lastingCampaign } from '../../chaos/lasting/index.ts';
import {
  BEANSTALK_PORT,
  BeanstalkClient,
  HTTP_PORT,
  HttpClient,
  putCommand,
  RemotingClient,
  serveHttp,
} from '../../chaos/wire/index.ts';
import type { Stage } from '../../chaos/workload/index.ts';
import { AdminClient, findCoordinator } from '../../src/client/index.ts';
import { buildBatch } from '../../storage/batch/index.ts';
import { API_TABLE, errorCode } from '../../src/kafka-wire/index.ts';
import { REQUEST } from '../../src/protocols/rocketmq/remoting/codes.ts';
import { tell } from '../rigs/story.ts';

const OPTIONS = { serveHttp, settings: ['protocols=beanstalk', 'disk.stall.timeout.ms=20000'] };

async function get({ cluster }: Stage, node: number, path: string): Promise<{ status: number; text: string }> {
  const client = await cluster.wait(
    new HttpClient().connect(cluster.clientPorts(`probe-${cluster.world.now()}`).network, `node${node}`, HTTP_PORT),
  );
  return cluster.wait(client.fetch('GET', path));
}

const readyz = async (stage: Stage, node: number, query = ''): Promise<number> =>
  (await get(stage, node, `/readyz${query}`)).status;

const demoted = ({ cluster }: Stage): number[] =>
  [...cluster.image().brokers.values()].flatMap(({ node, demotion }) => (demotion ? node : []));

it.each([
  ['cut-from-peers', 1, ['worker', 'amqp', 'openwire']],
  ['cut-link', 2, ['quorum', 'kafka']],
  ['refuse-one-way', 2, ['http']],
  ['refused-outbound', 1, ['beanstalk']],
  ['large-frames-in', 0, ['amqp']],
  ['large-frames-out', 0, ['http']],
  ['rack-cut', 0, ['kafka', 'beanstalk']],
  ['slow-disk', 0, ['stomp']],
  ['stuttering-disk', 1, ['kafka']],
  ['stuttering-link', 1, ['kafka']],
])('clients are served while %s lasts', async (fault, victim, clients) => {
  const shape = { nodes: 3, faults: [fault], victim, peer: 1, clients, latecomer: clients[0], milliseconds: 5000 };
  const { failure, markers } = await lastingCampaign({ seed: fault, shape });
  expect(failure?.text).toBeUndefined();
  expect(markers).toContain('leader-moved');
});

it('a last survivor fails /readyz, and disconnects only the clients whose work is stuck', () =>
  tell(OPTIONS, async (stage) => {
    const { cluster } = stage;
    const configs = { 'queue.mode': 'queue' };
    await stage.topic('local', { assignments: [[1]], configs });
    await stage.topic('replicated', { assignments: [[1, 2, 3]], configs });
    const { network } = cluster.clientPorts();
    const connect = async (...commands: string[]): Promise<BeanstalkClient> => {
      const client = await cluster.wait(new BeanstalkClient().connect(network, 'node1', BEANSTALK_PORT));
      for (const command of commands) await cluster.wait(client.request(command));
      return client;
    };
    const sender = await connect('use local', putCommand('before', { delay: 3600 }));
    const served = await connect('watch local', 'ignore default');
    const starved = await connect('watch replicated', 'ignore default');
    const blocked = await connect('use replicated');
    await stage.topic('mixed', { assignments: [[1], [2]], configs });
    const { internal } = cluster.node(1).node.queues;
    await cluster.wait(internal.publish('mixed', { value: Buffer.from('long job'), partition: 0 }));
    const busy = await connect('watch mixed', 'ignore default', 'reserve');
    cluster.kill(2);
    cluster.kill(3);
    const job = served.request('reserve');
    void Promise.allSettled([starved.request('reserve'), blocked.request(putCommand('x'))]);
    await cluster.run(12_000);
    expect([sender, served, starved, blocked].map(({ closed }) => closed)).toEqual([false, false, true, true]);
    expect(busy.closed).toBe(false);
    await cluster.wait(sender.request(putCommand('after')));
    expect((await cluster.wait(job)).body).toBe('after');
    expect(await readyz(stage, 1)).toBe(503);
    expect(await readyz(stage, 1, '?exclude=majority')).toBe(200);
    expect(await readyz(stage, 1, '?exclude=disk')).toBe(400);
    cluster.startDead();
    await cluster.run(4000);
    expect(await readyz(stage, 1)).toBe(200);
  }));

it('a leader that loses both followers hands over instead of going on alone', () =>
  tell(OPTIONS, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[1, 2, 3]], configs: { 'min.insync.replicas': '1' } });
    stage.writer({ topic: 't', everyMs: 500, padding: 3000 }).start();
    for (const node of [2, 3])
      cluster.world.network.trouble(cluster.machine(1), cluster.machine(node), { bytesMax: 1400 });
    await cluster.run(12_000);
    expect(cluster.record('t', 0).isr).toEqual([2, 3]);
    expect(await readyz(stage, 1, '?exclude=majority')).toBe(503);
    await stage.end();
  }));

it('a node with a slow disk stands in when another node dies', () =>
  tell(OPTIONS, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[1, 2, 3]] });
    const writer = stage.writer({ topic: 't', everyMs: 500 }).start();
    cluster.machine(1).disk.syncDelay = 700;
    await cluster.until(() => cluster.image().brokers.get(1).fenced, 30_000, 'node 1 is fenced');
    expect(demoted(stage)).toEqual([1]);
    cluster.kill(2);
    const before = writer.acked;
    await cluster.until(() => writer.acked > before + 5, 30_000, 'writes resume');
    await stage.end();
  }));

it('nodes that are left together disconnect the consumers of each other, with or without a job', () =>
  tell({ ...OPTIONS, nodes: 4, voters: 3 }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('q', { assignments: [[1, 2, 3]], configs: { 'queue.mode': 'queue' } });
    const { network } = cluster.clientPorts();
    const connect = () => cluster.wait(new BeanstalkClient().connect(network, 'node4', BEANSTALK_PORT));
    const [busy, idle] = [await connect(), await connect()];
    for (const command of ['use q', putCommand('job'), 'watch q', 'ignore default', 'reserve'])
      await cluster.wait(busy.request(command));
    for (const command of ['watch q', 'ignore default']) await cluster.wait(idle.request(command));
    void Promise.allSettled([idle.request('reserve')]);
    cluster.kill(2);
    cluster.kill(3);
    await cluster.run(12_000);
    expect([busy.closed, idle.closed]).toEqual([true, true]);
  }));

it('a node that restarts behind a cut link to the controller sends clients away', () =>
  tell(OPTIONS, async (stage) => {
    const { cluster } = stage;
    const controller = cluster.controller();
    const node = (controller % 3) + 1;
    cluster.world.network.block(cluster.machine(node), cluster.machine(controller));
    cluster.kill(node);
    cluster.startDead();
    await cluster.run(1000);
    const client = await cluster.wait(
      new BeanstalkClient().connect(cluster.clientPorts().network, `node${node}`, BEANSTALK_PORT),
    );
    await cluster.until(() => client.closed, 5000, 'the client is disconnected');
    await stage.end();
    await cluster.run(1000);
    expect(await readyz(stage, node)).toBe(200);
  }));

it('a node that is cut off from the controller gives metadata that makes kafkajs drop it', () =>
  tell({}, async (stage) => {
    const { cluster } = stage;
    const controller = cluster.controller();
    const node = (controller % 3) + 1;
    await stage.topic('t', { assignments: [[node, controller, (node % 3) + 1]] });
    const client = cluster.client('app');
    await cluster.wait(client.refresh(null));
    cluster.world.network.block(cluster.machine(node), cluster.machine(controller));
    await cluster.run(6000);
    const { brokers, topics } = await cluster.wait(
      client.on(node, API_TABLE.metadata.schema, { topics: [{ name: 't' }] }),
    );
    expect(brokers.map(({ nodeId }) => nodeId)).not.toContain(node);
    expect(topics[0].partitions).toMatchObject([{ errorCode: 0, leaderId: -1 }]);
  }));

it('a cut between two machines demotes the workers of one', () =>
  tell({ nodes: 6, workers: 2 }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { partitions: 6 });
    const writer = stage.writer({ topic: 't', partitions: 6, everyMs: 500 }).start();
    const ends = stage.machines.filter((workers) => !workers.includes(cluster.controller()));
    for (const from of ends[0])
      for (const to of ends[1]) cluster.world.network.block(cluster.machine(from), cluster.machine(to));
    await cluster.run(12_250);
    expect(ends).toContainEqual(demoted(stage).sort((left, right) => left - right));
    expect(writer.pending).toBe(0);
    await stage.end();
  }));

it('nodes that keep pausing are not demoted', () =>
  tell(OPTIONS, async (stage) => {
    const { cluster } = stage;
    for (let round = 0; round < 18; round += 1) {
      const machine = cluster.machine((round % 3) + 1);
      machine.pause();
      await cluster.run(500 + 250 * round);
      machine.resume();
      await cluster.run(300);
      expect(demoted(stage)).toEqual([]);
    }
  }));

it('disks that stall together demote nobody, and one that goes on alone stays demoted between its stalls', () =>
  tell(OPTIONS, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[1, 2, 3]] });
    stage.writer({ topic: 't', everyMs: 500 }).start();
    const stutter = async (nodes: readonly number[], pauseMs: number): Promise<number[]> => {
      for (const node of nodes) cluster.machine(node).disk.stall('datasync');
      await cluster.run(4000);
      for (const node of nodes) cluster.machine(node).disk.unstall();
      await cluster.run(pauseMs);
      return demoted(stage);
    };
    for (const pauseMs of [1000, 1000, 1000, 14_000]) expect(await stutter([1, 2, 3], pauseMs)).toEqual([]);
    const rounds = [await stutter([1], 14_000), await stutter([1], 14_000), await stutter([1], 14_000)];
    expect(rounds).toEqual([[], [], [1]]);
    await cluster.run(13_000);
    expect(demoted(stage)).toEqual([]);
  }));

it('a demoted node shows in the API, and reports the statistics of a queue that it still leads', () =>
  tell(OPTIONS, async (stage) => {
    const { cluster } = stage;
    const api = async (path: string) => JSON.parse((await get(stage, 2, `/api/v1${path}`)).text);
    await stage.topic('q', { assignments: [[1]], configs: { 'queue.mode': 'queue' } });
    cluster.machine(1).disk.syncDelay = 1500;
    await cluster.wait(cluster.node(1).node.queues.internal.publish('q', { value: Buffer.from('job') }));
    await cluster.until(() => demoted(stage).length > 0, 30_000, 'node 1 is demoted');
    await cluster.run(8000);
    const statistics = await cluster.wait(cluster.node(2).node.routing.statistics([{ topic: 'q' }]));
    expect(statistics.value).toMatchObject([{ messages: 1 }]);
    const { nodes } = await api('/cluster');
    expect(nodes.map(({ demotion }) => demotion)).toEqual([{ reason: 'disk-slow', peers: [] }, null, null]);
    stage.heal();
    await cluster.run(14_000);
    const { events } = await api('/cluster/events');
    expect(events.map(({ reason }) => reason).filter((reason) => reason.includes('demot'))).toEqual([
      'demotion-ended',
      'demoted',
    ]);
  }));

it('raising the session timeout node by node demotes nobody', () =>
  tell({}, async (stage) => {
    const { cluster } = stage;
    for (const node of cluster.numbers()) {
      expect(cluster.configure(node, ['broker.session.timeout.ms=18000'])).toBeNull();
      cluster.kill(node);
      cluster.startDead();
      await cluster.world.run(() => demoted(stage).length > 0, { milliseconds: 20_000 });
      expect(demoted(stage)).toEqual([]);
    }
  }));

async function cutOff({ cluster }: Stage, node: number, milliseconds = 12_000): Promise<void> {
  for (const peer of cluster.numbers().filter((each) => each !== node)) {
    cluster.world.network.block(cluster.machine(node), cluster.machine(peer));
    cluster.world.network.block(cluster.machine(peer), cluster.machine(node));
  }
  await cluster.run(milliseconds);
}

it('a node that is cut off disconnects a producer that repeats a refused batch, as librdkafka does', () =>
  tell({}, async (stage) => {
    const { cluster } = stage;
    const client = cluster.client('app', { versionEnds: new Map([['Produce', 10]]) });
    // As the former coordinator, it does not know the producer, and must not reject it for good.
    const node = await cluster.wait(findCoordinator(client, 'transaction', 'x'));
    await stage.topic('t', { assignments: [[node, (node % 3) + 1]] });
    await cluster.run(500);
    await cutOff(stage, node, 2050);
    const records = buildBatch({
      records: [{ timestamp: client.ports.clock.wallNow(), key: null, value: null }],
      transactional: true,
      producer: { id: 7, epoch: 0, baseSequence: 0 },
    });
    const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }];
    const link = await cluster.wait(client.link(node));
    const codes = new Set<number>();
    const repeat = async (): Promise<void> => {
      for (let attempt = 0; attempt < 10; attempt += 1) {
        const { responses } = await link.request(
          API_TABLE.produce.schema,
          { transactionalId: 'x', acks: -1, timeoutMs: 30_000, topicData },
          30_000,
        );
        codes.add(responses[0].partitionResponses[0].errorCode);
        await client.sleep(1000);
      }
    };
    await expect(cluster.wait(repeat())).rejects.toThrow(/closed/);
    expect([...codes]).toEqual([errorCode('NOT_ENOUGH_REPLICAS')]);
  }));

it('a new client whose first address is cut off creates and sees topics', () =>
  tell({}, async (stage) => {
    const { cluster } = stage;
    await cutOff(stage, 1);
    const bootstrap = [{ host: 'node1', port: 9092 }];
    const connect = (name: string) =>
      cluster.client(name, { bootstrap, checksFirstNode: true, requestTimeoutMs: 30_000, callTimeoutMs: 30_000 });
    await cluster.wait(
      new AdminClient(connect('creator')).createTopic({ name: 't', partitions: 1, replicationFactor: 2, configs: {} }),
      5000,
    );
    await cluster.run(500);
    expect((await cluster.wait(connect('reader').refresh(null))).topics.has('t')).toBe(true);
  }));

it('a node that is cut off disconnects a client that keeps asking it for a coordinator, and calls no topic missing over HTTP', () =>
  tell(OPTIONS, async (stage) => {
    const { cluster } = stage;
    const client = cluster.client('app');
    const coordinator = await cluster.wait(findCoordinator(client, 'group', 'g'));
    await cutOff(stage, coordinator);
    const link = await cluster.wait(client.link(coordinator));
    for (let attempt = 0; attempt < 6 && link.open; attempt += 1) {
      await cluster.wait(link.request(API_TABLE.findCoordinator.schema, { keyType: 0, coordinatorKeys: ['g'] }, 1000));
      await cluster.run(1000);
    }
    expect(link.open).toBe(false);
    expect((await get(stage, coordinator, '/api/v1/topics/new')).status).toBe(503);
  }));

it('a node that does not vote and is cut off disconnects RocketMQ clients that ask for a route or pull an unknown topic', () =>
  tell({ nodes: 4, voters: 3, settings: ['protocols=rocketmq'] }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('old', { assignments: [[1, 2, 3]] });
    await cutOff(stage, 4, 6000);
    const { network } = cluster.clientPorts();
    const connect = () => cluster.wait(new RemotingClient().connect(network, 'node4', 9876));
    const [router, puller] = [await connect(), await connect()];
    await expect(cluster.wait(router.call(REQUEST.route, { topic: 'old' }))).rejects.toThrow('ended');
    await cluster.run(1000);
    await cluster.wait(puller.pull('new', 0));
    await cluster.run(3000);
    expect(puller.closed).toBe(true);
  }));

it.each(['produce', 'fetch'])('a deposed leader that still names itself closes the connection during a %s', (name) =>
  tell(OPTIONS, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: [[1, 2, 3]], configs: { replication: 'quorum' } });
    await cluster.run(1000);
    const { leader, topicId } = cluster.record('t', 0);
    const client = cluster.client('app');
    await cluster.wait(client.refresh(null));
    await cluster.wait(client.link(leader));
    await cutOff(stage, leader, 6000);
    const records = buildBatch({ records: [{ timestamp: client.ports.clock.wallNow(), key: null, value: null }] });
    const bodies = {
      produce: {
        acks: -1,
        timeoutMs: 1000,
        topicData: [{ name: 't', topicId, partitionData: [{ index: 0, records }] }],
      },
      fetch: {
        maxWaitMs: 0,
        minBytes: 0,
        topics: [{ topic: 't', topicId, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 999 }] }],
      },
    };
    await expect(cluster.wait(client.on(leader, API_TABLE[name].schema, bodies[name]))).rejects.toThrow(/closed/);
  }),
);

it.each([
  { name: 'is demoted until it runs steadily', paused: [1], pauseMs: 1600, expected: [1] },
  { name: 'for long stays demoted between its pauses', paused: [1], pauseMs: 8000, expected: [1] },
  { name: 'together with another is not demoted', paused: [1, 2], pauseMs: 1600, expected: [] },
])('a node that keeps pausing $name', ({ paused, pauseMs, expected }) =>
  tell(OPTIONS, async (stage) => {
    const { cluster } = stage;
    for (let round = 1; round <= 10; round += 1) {
      for (const node of paused) cluster.machine(node).pause();
      await cluster.run(pauseMs);
      if (round > 8) expect(demoted(stage)).toEqual(expected);
      for (const node of paused) cluster.machine(node).resume();
      await cluster.run(1200);
    }
    expect((await get(stage, 3, '/v1/status')).text.includes('keeps pausing')).toBe(expected.length > 0);
    await cluster.until(() => demoted(stage).length === 0, 15_000, 'the demotion ends');
  }),
);
