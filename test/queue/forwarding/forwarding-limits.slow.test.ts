/** A message that is confirmed fits wherever the broker takes it later. Any other is refused when it is sent. */
import { expect, it } from 'vitest';
import { buildBatch, compressedBatch, readBatchHeader } from '../../../storage/batch/index.ts';
import { optionHeaders } from '../../../src/message/index.ts';
import { stuckMessages } from '../../../src/protocols/http/inspection/queue-checks.ts';
import { REJECT, routingStory } from '../../rigs/routing-rig.ts';

const story = (plot) => routingStory({ nodes: 1, settings: ['message.max.bytes=10000'] }, plot);
const bytes = (length) => 'x'.repeat(length);
const sizes = async (rig, topic) => (await rig.read(topic)).map(({ value }) => value.length);

async function rejectAll({ ok, rig }, topic) {
  for (const delivery of await ok(rig.queues.receive({ topic }, { max: 100, waitMs: 1000 })))
    await ok(rig.queues.settle({ topic }, delivery, REJECT));
  await rig.drained(topic);
}

it('a dead-letter queue takes whatever its sources took, and a redrive returns it', () =>
  story(async (context) => {
    const { cluster, ok, rig } = context;
    const shared = { 'queue.dead.letter.topic': 'dead' };
    await rig.queue('small', shared);
    await rig.queue('large', { ...shared, 'max.message.bytes': '50000' });
    await ok(rig.send('small', bytes(9900)));
    await rejectAll(context, 'small');
    await ok(rig.send('large', bytes(49_900)));
    await rejectAll(context, 'large');
    const plain = Buffer.from(
      buildBatch({ records: [{ key: null, value: Buffer.from(bytes(100_000)), timestamp: 1 }] }),
    );
    const gzipped = compressedBatch({ ...readBatchHeader(plain), compression: 'gzip' }, plain.subarray(61));
    await cluster.wait(
      new Promise((done) =>
        cluster.replica(1, 'small', 0).produce(gzipped, 'all', { internal: false, version: 11 }, done),
      ),
    );
    await rejectAll(context, 'small');
    expect(await sizes(rig, 'dead')).toEqual([9900, 49_900, 100_000]);
    await ok(rig.operations.run('redrive', { topic: 'dead' }, { max: 9 }));
    await rig.drained('dead');
    expect(await rig.stats('dead')).toMatchObject({ counts: { buried: 0 }, finished: { forwarded: 3 } });
  }));

it('a limit that the user set applies to the message, not to the headers that forwarding adds', () =>
  story(async (context) => {
    const { ok, rig } = context;
    await rig.queue('dead', { 'max.message.bytes': '1000' });
    await rig.queue('jobs', { 'queue.dead.letter.topic': 'dead', 'queue.order': 'key' });
    for (const length of [900, 1001]) await ok(rig.send('jobs', bytes(length)));
    await rejectAll(context, 'jobs');
    expect([await sizes(rig, 'dead'), (await rig.stats('jobs')).counts.buried]).toEqual([[900], 1]);
    expect(stuckMessages(rig.node().queueEngine).map(({ message }) => message)).toEqual([
      'jobs-0: messages are buried because their target refused them (1 buried)',
      'jobs-0: buried messages hold back those ordered behind them (1 buried)',
    ]);
  }));

it('the queues that the broker holds messages in have no size limit of their own', () =>
  story(async ({ ok, rig }) => {
    await rig.topic('out', { configs: { 'max.message.bytes': '50000' } });
    // As earlier releases created them.
    await ok(rig.queues.declare('__half.shop', { internal: true }));
    await ok(rig.queues.declare('__delay.out', { internal: true, configs: { 'queue.forward.topic': 'out' } }));
    await rig.topic('q---25RETRY-25shop', { configs: { 'queue.mode': 'subscriptions', 'max.message.bytes': '20000' } });
    const id = await ok(rig.messages().prepare('shop', 'out', { value: Buffer.from(bytes(49_900)) }));
    await ok(rig.messages().decide('shop', id, 'commit'));
    for (const topic of ['__delay.out', 'q---25RETRY-25shop']) await ok(rig.send(topic, bytes(49_900), { delay: 10 }));
    await rig.drained('__delay.out');
    expect(await sizes(rig, 'out')).toEqual([49_900, 49_900]);
  }));

it('half messages, timers and delayed exchanges refuse what their target would', () =>
  story(async ({ cluster, connect, ok, refused, rig }) => {
    const client = connect();
    await rig.topic('small', { configs: { 'max.message.bytes': '1000' } });
    await rig.topic('state', { configs: { 'cleanup.policy': 'compact' } });
    await rig.queue('relay', { 'queue.forward.topic': 'small' });
    await client.exchange('later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'direct' } });
    const tooLarge = 'exceeds max.message.bytes (1000) of topic small';
    for (const [target, reason] of Object.entries({ small: tooLarge, relay: tooLarge, state: 'is compacted' })) {
      await rig.queue(`to-${target}`, { 'queue.forward.topic': target });
      await client.bind('later', target, target);
      expect(await refused(rig.messages().prepare('shop', target, { value: Buffer.from(bytes(2000)) }))).toContain(
        reason,
      );
      expect(await refused(rig.send(`to-${target}`, bytes(2000)))).toContain(reason);
      expect(await refused(client.publish('later', target, bytes(2000), { delayMs: 10 }))).toContain(reason);
    }
    const batch = await cluster.wait(Promise.all([10, 2000, 939].map((length) => rig.send('to-small', bytes(length)))));
    expect(batch.map(({ kind }) => kind)).toEqual(['ok', 'error', 'ok']);
    await rig.drained('to-small');
    expect(await sizes(rig, 'small')).toEqual([10, 939]);

    await rig.queue('lost', { 'queue.forward.topic': 'nowhere' });
    expect(await refused(rig.send('lost', 'x'))).toContain('topic nowhere does not exist');
    await rig.queue('nowhere', { 'queue.forward.topic': 'lost' });
    expect(await refused(rig.send('lost', 'x'))).toContain('back to itself');

    await rig.topic('events', { configs: { 'queue.mode': 'subscriptions', 'retention.ms': '60000' } });
    const delayed = (delay) =>
      rig.messages().prepare('shop', 'events', { value: null, headers: optionHeaders({ delay }) });
    expect(await refused(delayed('2m'))).toContain('retention.ms');
    await ok(delayed('10s'));
  }));

it('a delayed message is accepted before its target exists, and doctor says what is missing', () =>
  story(async ({ ok, rig }) => {
    await rig.queue('timers', { 'queue.forward.topic': 'reminders' });
    await ok(rig.send('timers', 'call back', { delay: '3s' }));
    expect(stuckMessages(rig.node().queueEngine)).toMatchObject([
      { fix: expect.stringContaining('topic reminders does not exist') },
    ]);
    await rig.topic('reminders');
    expect(stuckMessages(rig.node().queueEngine)).toEqual([]);
    await rig.drained('timers');
    expect(await rig.values('reminders')).toEqual(['call back']);
  }));
