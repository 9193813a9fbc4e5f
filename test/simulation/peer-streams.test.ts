/** A node still serves every stream method of release 6705bef3, and survives requests of the wrong shape on each. */
import { expect, it } from 'vitest';
import { tell } from './story.ts';

const RELEASED = [
  'publish consume read groups unsubscribe stats settle cancel kick purge pause peek find trace half-decide',
  'forward forward-settled redrive-end redrive-list redrive-mark',
  'routing-presence routing-status routing-applied routing-counts routing-enqueue',
  'rocketmq-group rocketmq-commit rocketmq-committed rocketmq-await-reply rocketmq-reply',
  'rocketmq-pull rocketmq-extent rocketmq-at-time rocketmq-message rocketmq-search',
].flatMap((names) => names.split(' '));

const JUNK = [null, 7, 'text', [], {}, { group: '' }, Buffer.from('bytes')];

it('serves the released methods, whatever a peer sends to them', () =>
  tell({ settings: ['protocols=rocketmq'] }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('jobs', { configs: { 'queue.mode': 'queue' } });
    await cluster.run(200);
    const leader = cluster.leader('jobs', 0);
    const { node } = cluster.node(cluster.numbers().find((number) => number !== leader));
    const target = { topicId: node.image().topicsByName.get('jobs').id, partition: 0 };
    const unsupported = new Set<string>();
    for (const name of RELEASED) {
      for (const junk of JUNK) {
        const onEnd = ({ code }) => code === 'unsupported' && unsupported.add(name);
        const stream = node.rpc.streams.open(leader, { name }, junk, { onEnd }, target);
        await cluster.run(5);
        stream.send(junk);
        await cluster.run(5);
        stream.abort();
      }
    }
    await cluster.run(2000);
    expect([...unsupported]).toEqual([]);
    const published = await cluster.wait(node.queues.internal.publish('jobs', { value: Buffer.from('x') }));
    expect([published.kind, cluster.leader('jobs', 0)]).toEqual(['ok', leader]);
  }));
