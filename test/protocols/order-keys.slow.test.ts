/** One order key, one partition, whoever sends the message. */
import { expect, it } from 'vitest';
import { partitionOfKey } from '../../src/kafka-wire/index.ts';
import { HEADERS, textHeader } from '../../src/message/index.ts';
import { serveApi } from '../rigs/http-api-rig.ts';
import { withClient } from '../rigs/job-rig.ts';

it('partitions by the order key in the client, the queue service and the forwarder', () =>
  withClient({}, async ({ cluster, client, run }) => {
    const queue = await run(client.queue('q', { partitions: 5 }));
    const front = await run(client.queue('front', { config: { 'queue.forward.topic': 'q' } }));
    for (const orderKey of 'abcdef') {
      const message = { value: Buffer.from(orderKey), headers: [textHeader(HEADERS.orderKey, orderKey)] };
      await run([
        queue.send(orderKey, { orderKey }),
        queue.send(orderKey, { key: orderKey, orderKey: 'other' }),
        queue.send(orderKey, { orderKey, dedupeId: orderKey }),
        front.send(orderKey, { orderKey }),
        cluster.node(1).node.queues.internal.publish('q', message),
      ]);
    }
    await cluster.run(500);
    const { records } = await serveApi(cluster).ok('GET /topics/q/records?limit=100');
    expect(records).toHaveLength(30);
    for (const { value, partition } of records) expect(partition).toBe(partitionOfKey(Buffer.from(value), 5));
  }));

it('warns when an ordered queue or subscription gets more partitions', () =>
  withClient({}, async ({ cluster, client, run }) => {
    const { ok } = serveApi(cluster);
    await run([client.queue('ordered', { orderBy: 'key' }), client.queue('unordered')]);
    await run((await run(client.fanout('news'))).subscribe('fans', { orderBy: 'key' }));
    const grow = (name: string) => ok(`POST /topics/${name}/partitions`, { partitions: 4 });
    expect(await grow('unordered')).toEqual({ partitions: 4 });
    for (const name of ['ordered', 'news']) expect((await grow(name)).warning).toContain('queue.order=key');
    const { results } = await ok('POST /definitions?dryRun', {
      version: 1,
      topics: [{ name: 'ordered', partitions: 8 }],
    });
    expect(results[0].changes[1]).toContain('queue.order=key');
  }));
