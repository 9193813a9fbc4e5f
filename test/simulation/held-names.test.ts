/** A Kafka client that asks for a topic takes no name that a queue or stream needs. */
import { expect, it } from 'vitest';
import { decodeImage, encodeImage } from '../../src/cluster/metadata/index.ts';
import { Rig } from './forwarding-rig.ts';
import { serveApi } from './http-api-rig.ts';
import { withClient } from './job-rig.ts';
import { serveManagement } from './management-rig.ts';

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

const AUTOMATIC = { nodes: 3, settings: ['auto.create.topics.enable=true'] };

async function askFor(cluster, names: string[]) {
  await cluster.wait(cluster.client('reader').refresh(names, { create: true }));
  await cluster.run(200);
}

it('replaces a topic that was only asked for with a queue or stream of any protocol', () =>
  withClient(AUTOMATIC, async ({ stage, cluster, client, run }) => {
    const [{ ok }, api, rig] = [serveManagement(cluster), serveApi(cluster), new Rig(stage)];
    const names = ['jobs', 'jobs.dlq', 'news', 'classic', 'stream', 'tube', 'http', 'imported'];
    await askFor(cluster, names);
    const before = cluster.image();
    expect(decodeImage(encodeImage(before)).image.topicsByName.get('jobs')).toEqual(before.topicsByName.get('jobs'));
    const [jobs] = await run([client.queue('jobs'), client.fanout('news')]);
    await ok('PUT /queues/%2F/classic', { durable: true });
    await ok('PUT /queues/%2F/stream', { durable: true, arguments: { 'x-queue-type': 'stream' } });
    await rig.ok(rig.queues.declare('tube'));
    await api.ok('POST /queues', { name: 'http' });
    await api.ok('POST /definitions', {
      version: 1,
      topics: [{ name: 'imported', configs: { 'queue.mode': 'queue' } }],
    });
    await run(jobs.send('x'));
    await run((await run(jobs.receive({ wait: 1000 })))[0].reject());
    await rig.drained('jobs');
    expect(await run(jobs.redrive())).toMatchObject({ redriven: 1 });
    expect(names.filter((name) => cluster.image().topicsById.has(before.topicsByName.get(name).id))).toEqual([]);
  }));

it('never replaces a topic that has a record, whichever of a write and a declaration comes first', () =>
  withClient(AUTOMATIC, async ({ stage, cluster, client, run }) => {
    const [rig, names] = [new Rig(stage), ['t0', 't1', 't2', 't3', 't4', 't5']];
    await askFor(cluster, [...names, 'forwarded', 'configured']);
    const outcomes = new Set();
    for (const [step, name] of names.entries()) {
      const declared = step === 0 ? rig.queues.declare(name) : null;
      const sent = Promise.all(['a', 'b'].map((value) => rig.send(name, value)));
      await cluster.run(step ** 3 / 8);
      outcomes.add((await run(declared ?? rig.queues.declare(name))).kind);
      const results = await run(sent);
      await cluster.run(100);
      expect(await rig.values(name)).toEqual(['a', 'b'].filter((_value, at) => results[at].kind === 'ok'));
    }
    expect([...outcomes]).toEqual(['ok', 'error']);
    await rig.queue('timer', { 'queue.forward.topic': 'forwarded' });
    await rig.ok(rig.send('timer', 'due'));
    await rig.drained('timer');
    await rig.topic('explicit');
    await serveApi(cluster).ok('PATCH /topics/configured/configs', { 'retention.ms': '1000' });
    for (const name of ['forwarded', 'explicit', 'configured'])
      await expect(run(client.queue(name))).rejects.toThrow('queue.mode=none');
    expect(await rig.values('forwarded')).toEqual(['due']);
  }));
