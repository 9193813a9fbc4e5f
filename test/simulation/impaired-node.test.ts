/** Nodes that are alive but impaired. The `lasting` chaos profile has every fault with every protocol. */
import { expect, it } from 'vitest';
import { lastingCampaign } from '../../chaos/lasting/index.ts';
import {
  BEANSTALK_PORT,
  BeanstalkClient,
  HTTP_PORT,
  HttpClient,
  putCommand,
  serveHttp,
} from '../../chaos/wire/index.ts';
import type { Stage } from '../../chaos/workload/index.ts';
import { API_TABLE } from '../../src/kafka-wire/index.ts';
import { tell } from './story.ts';

const OPTIONS = { serveHttp, settings: ['protocols=beanstalk', 'disk.stall.timeout.ms=20000'] };

async function readyz({ cluster }: Stage, node: number, query = ''): Promise<number> {
  const client = await cluster.wait(
    new HttpClient().connect(cluster.clientPorts(`probe-${cluster.world.now()}`).network, `node${node}`, HTTP_PORT),
  );
  return (await cluster.wait(client.fetch('GET', `/readyz${query}`))).status;
}

const demoted = ({ cluster }: Stage): number[] =>
  [...cluster.image().brokers.values()].flatMap(({ node, demotion }) => (demotion ? node : []));

it.each([
  ['cut-from-peers', 1, ['worker', 'amqp']],
  ['cut-link', 2, ['quorum', 'kafka']],
  ['large-frames-in', 0, ['amqp']],
  ['large-frames-out', 0, ['http']],
  ['slow-disk', 0, ['stomp']],
])('clients are served while %s lasts', async (fault, victim, clients) => {
  const shape = { nodes: 3, faults: [fault], victim, peer: 1, clients, milliseconds: 5000 };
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
