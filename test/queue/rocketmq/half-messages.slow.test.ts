/** Half messages in a simulated cluster: decisions, check-backs, and what a consumer can see. */
import { expect, it } from 'vitest';
import { Consumer } from '../../../src/client/index.ts';
import { HEADERS, headerText, optionHeaders } from '../../../src/message/index.ts';
import { Rig, text } from '../../rigs/forwarding-rig.ts';
import { tell } from '../../rigs/story.ts';

const HALF = '__half.shop';

it('only committed messages arrive, once, and the first decision wins across a power loss', async () => {
  await tell({}, async (stage) => {
    const [rig, { cluster }] = [new Rig(stage), stage];
    await rig.topic('orders');
    const prepare = (value: string) =>
      rig.ok(
        rig.messages().prepare('shop', 'orders', { value: Buffer.from(value), headers: optionHeaders({ ttl: 1 }) }),
      );
    const decide = (id: string, decision: 'commit' | 'rollback') => rig.ok(rig.messages().decide('shop', id, decision));
    const [kept, undone, open] = [await prepare('kept'), await prepare('undone'), await prepare('open')];
    await cluster.run(100);
    expect(await rig.values('orders')).toEqual([]);
    expect(
      await stage.wait(
        rig.node().queues.as({ principal: 'User:a', host: '' }, 'test').read(HALF, 0, { from: 0, max: 9 }),
      ),
    ).toMatchObject({ code: 'invalid' });
    const consumer = new Consumer(cluster.client('reader'), {
      assignments: [{ topic: HALF, partition: 0, from: { offset: 0 } }],
    });
    await expect(stage.wait(consumer.poll())).rejects.toThrow('TOPIC_AUTHORIZATION_FAILED');
    expect([await decide(undone, 'rollback'), await decide(kept, 'commit')]).toEqual(['rollback', 'commit']);
    for (const number of cluster.numbers()) cluster.powerLoss(number, 'lose-all');
    cluster.startDead();
    await cluster.untilReady();
    await rig.drained(HALF);
    expect([await decide(undone, 'commit'), await decide(kept, 'rollback'), await decide(kept, 'commit')]).toEqual([
      'rollback',
      'commit',
      'commit',
    ]);
    const checks = await rig.ok(rig.messages(2).checkBacks('shop', { max: 9, waitMs: 1000 }));
    expect(checks.map(({ id, topic, check, value }) => [id, topic, check, text(value)])).toEqual([
      [open, 'orders', 1, 'open'],
    ]);
    await decide(open, 'commit');
    await rig.drained(HALF);
    const records = await rig.read('orders');
    expect(records.map(({ value, headers }) => [text(value), headerText(headers, HEADERS.ttl)])).toEqual([
      ['kept', '1'],
      ['open', '1'],
    ]);
  });
});

it('an id has a random part, because a restore gives its offset to another message', async () => {
  await tell({ nodes: 1 }, async (stage) => {
    const rig = new Rig(stage);
    await rig.topic('orders');
    const prepare = () => rig.ok(rig.messages().prepare('shop', 'orders', { value: Buffer.from('order') }));
    const withoutOffset = (id: string) => id.replace(/:\d+/, '');
    expect(withoutOffset(await prepare())).not.toBe(withoutOffset(await prepare()));
  });
});

it('a message is checked 15 times, by members on any node, then buried, and can still be committed', async () => {
  await tell({}, async (stage) => {
    const rig = new Rig(stage);
    await rig.topic('orders');
    const id = await rig.ok(
      rig.messages().prepare('shop', 'orders', { value: Buffer.from('late') }, { checkAfterMs: 50, checkEveryMs: 100 }),
    );
    // Without a connected member, no check-back is used up.
    await stage.cluster.run(2000);
    const checks: number[] = [];
    for (let poll = 0; poll < 17; poll += 1) {
      const received = await rig.ok(rig.messages(1 + (poll % 3)).checkBacks('shop', { max: 1, waitMs: 500 }));
      checks.push(...received.map(({ check }) => check));
    }
    expect(checks).toEqual(Array.from({ length: 15 }, (_, index) => index + 1));
    expect(await rig.stats(HALF)).toMatchObject({ counts: { buried: 1 }, events: { attempts: 1 } });
    expect(await stage.wait(rig.messages().decide('other', id, 'commit'))).toMatchObject({ code: 'not-found' });
    expect(await rig.ok(rig.messages().decide('shop', id, 'commit'))).toBe('commit');
    await rig.drained(HALF);
    expect(await rig.values('orders')).toEqual(['late']);
  });
});

it('a committed message goes to the partition of its order key', () =>
  tell({ nodes: 1 }, async (stage) => {
    const rig = new Rig(stage);
    await rig.queue('orders', {}, { partitions: 4 });
    const { partition } = await rig.ok(rig.send('orders', 'sent', { orderKey: 'k' }));
    const message = { value: Buffer.from('half'), headers: optionHeaders({ orderKey: 'k' }) };
    for (let count = 0; count < 3; count += 1) {
      const id = await rig.ok(rig.messages().prepare('shop', 'orders', message));
      await rig.ok(rig.messages().decide('shop', id, 'commit'));
      await rig.drained(HALF);
    }
    expect((await rig.read('orders')).map((record) => record.partition)).toEqual(Array(4).fill(partition));
  }));
