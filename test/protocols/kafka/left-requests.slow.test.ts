/** What a client of Kafka's port has sent before it left still runs, although a busy node gets to it late. */
import { expect, it } from 'vitest';
import { GroupAdmin } from '../../../src/client/index.ts';
import { API_TABLE, SETTLE_ACTIONS } from '../../../src/kafka-wire/index.ts';
import { starve } from '../../storage/scheduler-rig.ts';
import { tell } from '../../rigs/story.ts';

/** Sends the request, and closes the client 10 s before its turn comes. */
async function sendAndLeave(cluster, client, api, request) {
  const releases = cluster
    .node(1)
    .node.clients.connections.list()
    .map(({ budget }) => starve(budget));
  const outcome = client.on(1, api.schema, request).catch((error) => error.kind);
  await cluster.run(100);
  client.close();
  await cluster.run(10_000);
  for (const release of releases) release();
  await cluster.run(5000);
  expect(await outcome).toBe('closed');
}

it("a worker's acknowledgement runs before its locks end", () =>
  tell({ nodes: 1 }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('q', { configs: { 'queue.mode': 'queue' } });
    const { node } = cluster.node(1);
    const queues = node.queues.as({ principal: 'User:ANONYMOUS', host: '127.0.0.1' }, 'test');
    for (const job of ['done', 'unfinished'])
      await cluster.wait(queues.publish('q', { key: null, value: Buffer.from(job), headers: [] }));
    const client = cluster.client('worker');
    await cluster.wait(client.refresh(['q']));
    const name = { topic: 'q', group: '', consumerId: 'worker.1' };
    const poll = { ...name, maxMessages: 2, maxBytes: 1000, waitMs: 1000, lockMs: 60_000 };
    const { messages } = await cluster.wait(client.on(1, API_TABLE.queueReceive.schema, poll));
    const [{ partition, offset, token }] = messages;
    const settlements = [{ partition, offset, token, action: SETTLE_ACTIONS.indexOf('ack'), durationMs: -1 }];
    await sendAndLeave(cluster, client, API_TABLE.queueSettle, { ...name, settlements });
    const { value } = await cluster.wait(node.operations.internal.run('counts', { topic: 'q' }));
    const { ready, delayed, acquired } = value[0].counts;
    expect([ready + delayed, acquired, node.clients.drops]).toEqual([1, 0, 0]);
  }));

it('an offset commit is stored, and the end of a transaction is dropped and counted', () =>
  tell({ nodes: 1 }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', {});
    const groups = new GroupAdmin(cluster.client('reader'));
    await cluster.wait(groups.offsets('g'));
    const [consumer, producer] = [cluster.client('consumer'), cluster.client('producer')];
    const { id: topicId } = await cluster.wait(consumer.topic('t'));
    await cluster.wait(producer.topic('t'));
    for (const client of [consumer, producer])
      await cluster.wait(client.on(1, API_TABLE.metadata.schema, { topics: [] }));
    const topics = [{ name: 't', topicId, partitions: [{ partitionIndex: 0, committedOffset: 7 }] }];
    await sendAndLeave(cluster, consumer, API_TABLE.offsetCommit, { groupId: 'g', topics });
    expect(await cluster.wait(groups.offsets('g'))).toMatchObject([{ topic: 't', offset: 7 }]);
    const end = { transactionalId: 'tx', producerId: 1, producerEpoch: 0, committed: true };
    await sendAndLeave(cluster, producer, API_TABLE.endTxn, end);
    expect(cluster.node(1).node.clients.drops).toBe(1);
  }));

it('settlements on a connection that is too full to be read run before the locks end', () =>
  tell({ nodes: 1 }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('q', { configs: { 'queue.mode': 'queue' } });
    const { node } = cluster.node(1);
    const queues = node.queues.as({ principal: 'User:ANONYMOUS', host: '127.0.0.1' }, 'test');
    const publish = () => queues.publish('q', { key: null, value: Buffer.from('job'), headers: [] });
    await cluster.wait(Promise.all(Array.from({ length: 100 }, publish)));
    const polling = cluster.client('worker');
    await cluster.wait(polling.refresh(['q']));
    const settling = await cluster.wait(polling.link(1, 'commits'));
    const name = { topic: 'q', group: '', consumerId: 'worker.1' };
    const poll = { ...name, maxMessages: 100, maxBytes: 100_000, waitMs: 1000, lockMs: 60_000 };
    const { messages } = await cluster.wait(polling.on(1, API_TABLE.queueReceive.schema, poll));
    expect(messages).toHaveLength(100);
    const settle = (settlements) => settling.request(API_TABLE.queueSettle.schema, { ...name, settlements }, 60_000);
    await cluster.wait(settle([]));
    const releases = node.clients.connections
      .list()
      .flatMap((each) => (each.consumers().length > 0 ? [] : starve(each.budget)));
    const action = SETTLE_ACTIONS.indexOf('ack');
    const sent = messages.map(({ partition, offset, token }) =>
      settle([{ partition, offset, token, action, durationMs: -1 }]),
    );
    void Promise.allSettled(sent);
    await cluster.run(100);
    // Only the consumer's connection, because the node would not see the end of the other.
    (await cluster.wait(polling.link(1))).close();
    const counts = async () =>
      (await cluster.wait(node.operations.internal.run('counts', { topic: 'q' }))).value[0].counts;
    await cluster.run(10_000);
    expect(node.clients.connections.list().flatMap((each) => each.consumers())).toEqual([]);
    expect(await counts()).toMatchObject({ acquired: 100 });
    for (const release of releases) release();
    await cluster.run(5000);
    expect(await counts()).toMatchObject({ ready: 0, delayed: 0, acquired: 0 });
  }));

it('a node that stops counts the left requests that it drops', () =>
  tell({ nodes: 1 }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', {});
    const { node } = cluster.node(1);
    const client = cluster.client('consumer');
    const { id: topicId } = await cluster.wait(client.topic('t'));
    await cluster.wait(client.on(1, API_TABLE.metadata.schema, { topics: [] }));
    const releases = node.clients.connections.list().map(({ budget }) => starve(budget));
    const topics = [{ name: 't', topicId, partitions: [{ partitionIndex: 0, committedOffset: 7 }] }];
    void Promise.allSettled([client.on(1, API_TABLE.offsetCommit.schema, { groupId: 'g', topics })]);
    await cluster.run(100);
    client.close();
    await cluster.run(100);
    await cluster.wait(cluster.stop(1));
    for (const release of releases) release();
    await cluster.run(100);
    expect(node.clients.drops).toBe(1);
  }));
