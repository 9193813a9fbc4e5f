/** Whatever creates partitions waits while the cluster has a controller and no node serves yet. */
import { expect, it } from 'vitest';
import { millis } from '../../../raft/index.ts';
import { isLive } from '../../../src/cluster/metadata/index.ts';
import { API_TABLE } from '../../../src/kafka-wire/index.ts';
import { changeTopic, createQueue } from '../../../src/queue/service/queue-admin.ts';
import { tell } from '../../rigs/story.ts';

const topic = (name, more = {}) => ({
  name,
  partitions: null,
  replicationFactor: null,
  assignments: null,
  configs: [],
  internal: false,
  ...more,
});

it('topics, partitions and queues are created through a restart of all nodes', () =>
  tell({ nodes: 3 }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('grown', { partitions: 1 });
    for (const number of [1, 2, 3]) cluster.kill(number);
    for (const number of [1, 2, 3]) cluster.launch(number);
    const controller = () => cluster.node(cluster.controller() ?? 0)?.node;
    const servesNowhere = () =>
      controller()?.image().brokers.size > 0 && ![...controller().image().brokers.values()].some(isLive);
    await cluster.until(servesNowhere, 30_000, 'a controller, and no node that serves');
    const node = controller();
    const { clock, random } = node.options.ports;
    const commands = node.commands();
    const context = { commands, clock, random, image: () => node.image(), untilApplied: node.untilApplied.bind(node) };
    const create = (each, timeout) =>
      commands.submit({ kind: 'create-topics', topics: [each], validateOnly: false }, millis(timeout));
    const growth = {
      kind: 'create-partitions',
      topics: [{ name: 'grown', count: 2, assignments: null }],
      validateOnly: false,
    };
    const [hurried, ...results] = await cluster.wait(
      Promise.all([
        create(topic('hurried'), 100),
        create(topic('placed'), 10_000),
        create(topic('assigned', { assignments: [[3]] }), 10_000),
        createQueue(context, 'queue', {}),
        changeTopic(context, growth, () => true),
      ]),
    );
    expect(hurried.answer).toMatchObject([{ refusal: { reason: 'not-leader' } }]);
    const done = { answer: [{ kind: 'done' }] };
    expect(results).toMatchObject([done, done, { value: true }, { value: true }]);
  }));

it('a replication factor that no start can meet is refused at once', () =>
  tell({ nodes: 3 }, async (stage) => {
    const { cluster } = stage;
    const client = cluster.client('creator');
    const request = { topics: [{ name: 'wide', numPartitions: 1, replicationFactor: 4 }], timeoutMs: 60_000 };
    const startedAt = client.ports.clock.now();
    const { topics } = await cluster.wait(client.any(API_TABLE.createTopics.schema, request));
    expect([topics[0].errorCode, client.ports.clock.now() - startedAt < 1000]).toEqual([38, true]);
  }));
