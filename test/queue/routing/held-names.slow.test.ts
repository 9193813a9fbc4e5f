/** A Kafka client that asks for a topic takes no name that a queue or stream needs. */
import { expect, it } from 'vitest';
import { withClient } from '../../rigs/job-rig.ts';
import { serveManagement } from '../../protocols/http/rabbitmq/management-rig.ts';

it('creates dead-letter queues as queues, leaves declared names free, and creates other topics', () =>
  withClient({ settings: ['auto.create.topics.enable=true'] }, async ({ cluster, client, run }) => {
    const [{ ok }, reader] = [serveManagement(cluster), cluster.client('reader')];
    const modes = async (...names: string[]) => {
      await run(reader.refresh(names, { create: true }));
      await cluster.run(100);
      return names
        .map((name) => cluster.image().topicsByName.get(name))
        .map((topic) => (topic ? (topic.configs.get('queue.mode') ?? 'plain') : 'free'));
    };
    const jobs = await run(client.queue('jobs'));
    await run([client.queue('mail', { deadLetterTopic: 'failed' }), client.queue('buries', { deadLetter: 'bury' })]);
    await run((await run(client.fanout('news'))).subscribe('fans'));
    await ok('PUT /queues/%2F/wait', {
      durable: true,
      arguments: { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'work' },
    });
    await ok('PUT /queues/%2F/events', { durable: true, arguments: { 'x-queue-type': 'stream' } });
    await ok('DELETE /queues/%2F/events');

    expect(await modes('jobs.dlq', 'failed', 'news.fans.dlq')).toEqual(Array(3).fill('queue'));
    expect(await modes('work', 'events', 'q--shop--events', 'q---25DLQ-25g')).toEqual(Array(4).fill('free'));
    expect(await modes('orders', 'orders.dlq', 'mail.dlq', 'buries.dlq', 'wait.dlq')).toEqual(Array(5).fill('plain'));

    await run(jobs.send('x'));
    await run((await run(jobs.receive({ wait: 1000 })))[0].reject());
    await cluster.run(60_000);
    expect(await run(jobs.redrive())).toMatchObject({ redriven: 1 });
    expect(await modes('events')).toEqual(['plain']);
  }));
