/** Queues while their log has a hole, and after it has become a gap. */
import { describe, expect, it } from 'vitest';
import {
  accept,
  flip,
  inRanges,
  leaderOf,
  ONE,
  spoil,
  startAgain,
  storedBatches,
  UNCACHED,
} from '../../partition/recovery/gap-rig.ts';
import { withClient } from '../../rigs/job-rig.ts';
import { Backup } from '../../rigs/restore-rig.ts';

const config = { 'queue.failover.grace.ms': '100' };

describe.each(['queue', 'fanout'])('a %s', (kind) => {
  it.each([false, true])('loses only the jobs in the gap, whichever batch is lost (restart: %s)', async (restart) => {
    for (let lost = 0, end = 1; lost < end; lost += 1)
      await withClient(ONE, async ({ stage, cluster, client, run, drain }) => {
        const sender = await run(client[kind]('q', { config }));
        const receiver = kind === 'queue' ? sender : await run(sender.subscribe('g'));
        const next = async () => (await run(receiver.receive({ wait: 1000 })))[0];
        const sent = new Map<string, number>();
        for (const id of 'abcd') sent.set(id, (await run(sender.send(id, id < 'c' ? {} : { dedupeId: id }))).offset);
        await run((await next()).ack());
        const job = await next();
        await run(client.atomically((tx) => void [tx.produce('out', 'x'), tx.ack(job)]));
        await run((await next()).postpone(1));
        await cluster.run(100);
        end = cluster.replica(1, 'q', 0).logEnd;
        await spoil(stage, 'q', [lost], restart);
        const { gaps } = await accept(stage, 'q');
        expect(gaps).toEqual([{ firstOffset: lost, endOffset: lost + 1 }]);
        await run(sender.send('e'));
        await cluster.run(3000);
        const delivered = await drain(receiver);
        const waiting = [...'cde'].filter((id) => !inRanges(gaps, sent.get(id)));
        expect(
          delivered.filter((id) => id >= 'c'),
          `offset ${lost}`,
        ).toEqual(waiting);
        if ([...sent.values()].includes(lost)) expect(delivered).toEqual(waiting);
        expect(Object.values(await run(receiver.counts())).filter((count) => count > 0)).toEqual([]);
      });
  });
});

it('rebuilds the index of a replica that was away', () =>
  withClient(UNCACHED, async ({ stage, cluster, client, run, drain }) => {
    const queue = await run(client.queue('q'));
    for (const id of 'abc') await run(queue.send(id));
    await cluster.run(2000);
    await cluster.wait(cluster.stop((cluster.leader('q', 0) % 3) + 1));
    await spoil(stage, 'q', [1]);
    await accept(stage, 'q');
    await startAgain(stage, 'q');
    await cluster.run(3000);
    for (const node of cluster.numbers()) {
      const { subscriptions } = cluster.node(node).node.queueEngine.inspect(cluster.replica(node, 'q', 0));
      expect(subscriptions.get(0).state.count('ready')).toBe(2);
    }
    expect(await drain(queue)).toEqual(['a', 'c']);
  }));

describe('while no replica can fill a hole', () => {
  const withHole = (configs, options, plot) =>
    withClient(ONE, async (rig) => {
      const { stage, cluster, client, run } = rig;
      const queue = await run(client.queue('q', { config: configs }));
      for (const id of 'abcd')
        await run(queue.send(id.padEnd(20_000), { key: 'bc'.includes(id) ? 'k' : id, ...options }));
      await spoil(stage, 'q', [1]);
      const drain = async (from = queue) => {
        const first = await rig.drain(from);
        await cluster.run(2000);
        return [...first, ...(await rig.drain(from))].map(([id]) => id).join('');
      };
      const mend = async () => {
        expect(cluster.replica(1, 'q', 0).replica.log.integrity.holes).toHaveLength(1);
        flip(stage, 1, 'q', 1);
        expect(await run(leaderOf(stage, 'q').losses.assess('q', 0))).toMatchObject({ status: 409 });
        await cluster.run(1000);
      };
      await plot({ ...rig, queue, drain, mend });
    });

  it.each([
    ['none', 'acd', 'b'],
    ['key', 'ad', 'bc'],
    ['group', 'ad', 'bc'],
  ])('a queue with order %s delivers %s, and %s after the repair', (order, before, after) =>
    withHole({ 'queue.order': order, 'queue.delivery.limit': '1' }, {}, async ({ drain, mend }) => {
      expect(await drain()).toBe(before);
      await mend();
      expect(await drain()).toBe(after);
    }),
  );

  it('dead letters wait for the repair', () =>
    withHole({}, { ttl: 3000 }, async ({ cluster, client, run, drain, mend }) => {
      await cluster.run(5000);
      await mend();
      expect(await drain(await run(client.queue('q.dlq')))).toBe('abcd');
    }));

  it('a backup waits for the repair', () =>
    withHole({}, {}, async ({ stage, cluster }) => {
      cluster.world.after(2000, () => {
        flip(stage, 1, 'q', 1);
        void leaderOf(stage, 'q').losses.assess('q', 0);
      });
      const { manifest } = await Backup.of(stage);
      expect(manifest.partitions.find(({ topic }) => topic === 'q').chunks.map(({ start }) => start)).toEqual([
        0, 1, 2, 3,
      ]);
    }));

  it.each(['erasure', 'deletion', 'shutdown'])('%s goes ahead', (action) =>
    withHole({}, {}, async ({ stage, cluster, queue, run, drain }) => {
      await drain();
      if (action === 'shutdown') return cluster.wait(cluster.stop(1));
      await run(action === 'erasure' ? queue.purge({ eraseHistory: true }) : stage.admin.deleteTopic('q'));
      await cluster.until(
        () => storedBatches(stage, 1, 'q').every(({ control }) => control),
        5000,
        'the bytes are gone',
      );
    }),
  );
});
