/** Each object of a backup is lost in turn. The restored cluster and the report are compared with the clients' own record. */
import { expect, it } from 'vitest';
import type { Stage } from '../../../chaos/workload/index.ts';
import { Repository } from '../../../src/backup/index.ts';
import { blobKey } from '../../../src/backup/repository.ts';
import { readManifest, restoreBackup } from '../../../src/backup/restore/index.ts';
import type { Loss } from '../../../src/backup/restore/index.ts';
import { GroupAdmin, openClient, TransactionalProducer } from '../../../src/client/index.ts';
import { Rig } from '../../rigs/forwarding-rig.ts';
import { Backup, clientOf, committedRecords, crypto, offsetsOf } from '../../rigs/restore-rig.ts';
import { tell } from '../../rigs/story.ts';

const ONE = { nodes: 1, settings: ['offsets.topic.num.partitions=1', 'transaction.state.log.num.partitions=1'] };

type IsLost = (topic: string, offset: number) => boolean;
type Check = (target: Stage, isLost: IsLost, losses: readonly Loss[]) => Promise<void>;

/** Alternates between a flipped bit and a deletion. A damaged chunk first stops a plain restore, which the salvage continues. */
async function loseEachObject(backup: Backup, check: Check): Promise<void> {
  const { store, manifest: original } = backup;
  for (const [turn, [key, intact]] of [...store.objects].entries()) {
    const contents = Buffer.from(intact.contents);
    contents[contents.length >> 1] ^= 1;
    if (turn % 2 === 0) store.objects.set(key, { ...intact, contents });
    else store.objects.delete(key);
    const gaps = original.partitions.flatMap(({ topic, chunks }) =>
      chunks
        .filter(({ digest }) => blobKey(digest) === key)
        .map(({ start, end }) => ({ topic, first: start, last: end - 1 })),
    );
    const target = await backup.replacement(ONE, `target${turn}`);
    if (gaps.length > 0)
      await expect(backup.restore(target)).rejects.toMatchObject({ next: expect.stringContaining('--salvage') });
    const warnings: string[] = [];
    const onWarning = (text: string): void => void warnings.push(text);
    const opening = {
      repository: await Repository.salvage({ store, crypto, encryption: null }, onWarning),
      salvage: true,
      onWarning,
    };
    const manifest = await readManifest(opening, original.id);
    const { losses } = await target.wait(restoreBackup({ ...opening, client: clientOf(target), manifest, crypto }));
    expect(losses.flatMap(({ topic, missing }) => missing.map(({ first, last }) => ({ topic, first, last })))).toEqual(
      gaps,
    );
    if (key.startsWith('spare/')) expect(warnings).toEqual([]);
    else expect(warnings.join()).toContain(key.replace('backups/', ''));
    await target.cluster.run(300);
    await check(
      target,
      (topic, offset) => gaps.some((gap) => gap.topic === topic && gap.first <= offset && offset <= gap.last),
      losses,
    );
    target.cluster.kill(1);
    store.objects.set(key, intact);
  }
}

it('restores every other record and offset, and no transaction whose marker may be lost', () =>
  tell(ONE, async (stage) => {
    await stage.topic('t');
    const producers = new Map(
      [...'abc'].map((id) => [id, new TransactionalProducer(clientOf(stage), { transactionalId: id })]),
    );
    for (const producer of producers.values()) await stage.wait(producer.init());
    // Each step takes one offset: a record, a commit (+) or an abort (-). A large record (!) fills a chunk alone.
    const steps = 'a a a a- a a+ b a b+ a b c c! b- a+ a c+ a- b b+ c c+ a'.split(' ');
    const valueAt = (offset: number): string => `v${offset}`.padEnd(steps[offset][1] === '!' ? 250 : 10, '.');
    const transactions: { id: string; offsets: number[]; marker: number; committed: boolean }[] = [];
    for (const [offset, [id, action]] of steps.entries()) {
      const producer = producers.get(id);
      let open = transactions.find((each) => each.id === id && each.marker === steps.length);
      if (open === undefined) {
        transactions.push((open = { id, offsets: [], marker: steps.length, committed: false }));
        producer.begin();
      }
      if (action === '+' || action === '-') {
        await stage.wait(action === '+' ? producer.commit() : producer.abort());
        Object.assign(open, { marker: offset, committed: action === '+' });
        await stage.cluster.run(100);
      } else {
        await stage.wait(producer.send({ topic: 't', partition: 0, key: null, value: Buffer.from(valueAt(offset)) }));
        open.offsets.push(offset);
      }
    }
    const commits = [0, 1, 2, 3];
    for (const offset of commits)
      await stage.wait(new GroupAdmin(clientOf(stage)).commit('g', [{ topic: 't', partition: 0, offset }]));
    const backup = await Backup.of(stage);
    const endOf = (name: string): number => backup.manifest.partitions.find(({ topic }) => topic === name).end;

    await loseEachObject(backup, async (target, isLost, losses) => {
      const gap = steps.findIndex((_, offset) => isLost('t', offset));
      const isUndecided = isLost('__transaction_state', endOf('__transaction_state') - 1);
      const withheld = transactions.filter(
        ({ offsets, marker }) => (offsets[0] < gap && gap <= marker) || (isUndecided && marker === steps.length),
      );
      const reported = losses.flatMap((loss) => loss.withheld).sort((a, b) => a.first - b.first);
      expect(reported.map(({ first }) => first)).toEqual(withheld.map(({ offsets }) => offsets[0]));
      const expected = transactions
        .flatMap((each) =>
          each.offsets.filter(
            (offset) => each.committed && !isLost('t', offset) && !(withheld.includes(each) && offset < gap),
          ),
        )
        .sort((a, b) => a - b);
      expect(await committedRecords(target, 't')).toEqual(expected.map((offset) => `${offset}:${valueAt(offset)}`));
      const kept = commits.filter(
        (each) => !isLost('__consumer_offsets', endOf('__consumer_offsets') - commits.length + each),
      );
      expect(await offsetsOf(target, 'g')).toEqual([`t-0@${kept.at(-1)}`]);
      expect(losses.flatMap(({ groups }) => groups)).toEqual(kept.length < commits.length ? ['g'] : []);
    });
  }));

it('delivers every other message of queues, subscriptions and backlogs, and lists what may come again', () =>
  tell(ONE, async (stage) => {
    const open = async (at: Stage) => {
      const client = openClient(clientOf(at), () => undefined);
      const [q, events] = [await at.wait(client.queue('q')), await at.wait(client.fanout('events'))];
      const receivers = {
        q,
        events: await at.wait(events.subscribe('audit')),
        full: await at.wait(client.queue('full')),
      };
      const take = async (topic: string, max: number) => {
        const messages = await at.wait(receivers[topic].receive({ max, wait: 1500 }));
        await at.wait(Promise.all(messages.map((message) => message.ack())));
        return messages;
      };
      return { senders: { q, events }, take };
    };
    const rig = new Rig(stage);
    for (const name of ['q', 'full'])
      await rig.queue(name, { 'queue.failover.grace.ms': '100', ...(name === 'full' && { 'queue.max.length': '1' }) });
    await rig.queue('events', { 'queue.mode': 'subscriptions', 'queue.failover.grace.ms': '100' });
    await rig.queue('source', { 'queue.forward.topic': 'full' });
    const { senders, take } = await open(stage);
    const [sent, acked] = [
      { q: [], events: [] },
      { q: [], events: [] },
    ];
    for (const [topic, sender] of Object.entries(senders)) {
      for (let round = 0; round < 3; round += 1) {
        for (const id of [`a${round}`, `b${round}`])
          sent[topic].push((await stage.wait(sender.send(id, { dedupeId: id }))).offset);
        acked[topic].push((await take(topic, 1))[0].offset);
      }
    }
    await rig.ok(rig.send('full', 'filler'));
    for (const value of 'wxyz') {
      await rig.ok(rig.send('source', value));
      await stage.cluster.run(1200);
    }
    const forwarded = (await committedRecords(stage, 'source')).map((each) => each.split(':'));
    expect(forwarded).toHaveLength(4);

    await loseEachObject(await Backup.of(stage), async (target, isLost, losses) => {
      const restored = await open(target);
      const drain = async (topic: string) => {
        const all = [];
        for (let more; (more = await restored.take(topic, 100)).length > 0;) all.push(...more);
        return all;
      };
      for (const topic of ['q', 'events']) {
        const ranges = losses.flatMap((loss) => (loss.topic === topic ? loss.redeliveries : []));
        const isListed = (offset: number): boolean =>
          ranges.some(({ first, last }) => first <= offset && offset <= last);
        const expected = sent[topic].filter(
          (offset) => isListed(offset) || !(isLost(topic, offset) || acked[topic].includes(offset)),
        );
        expect((await drain(topic)).map(({ offset }) => offset).sort((a, b) => a - b)).toEqual(expected);
      }
      const arrived = (await drain('full')).map((message) => message.text()).filter((value) => value !== 'filler');
      expect(new Set(arrived)).toEqual(
        new Set(forwarded.flatMap(([offset, value]) => (isLost('source', Number(offset)) ? [] : value))),
      );
    });
  }));
