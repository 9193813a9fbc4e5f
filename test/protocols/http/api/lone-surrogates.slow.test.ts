/** JSON can spell half of a surrogate pair. In a metadata record it would stop every node, also after a restart. */
import { expect, it } from 'vitest';
import { decodeRecord, encodeRecord, subscriptionsOf } from '../../../../src/cluster/metadata/index.ts';
import { serveApi } from '../../../rigs/http-api-rig.ts';
import { tell } from '../../../rigs/story.ts';

const NEWS = { name: 'news', configs: { 'queue.mode': 'subscriptions' } };

it('the HTTP API refuses one in a name or config, and accepts pairs and backslashes', () =>
  tell({}, async ({ cluster }) => {
    const { send, ok } = serveApi(cluster);
    await ok('POST /queues', NEWS);
    for (const [line, body] of [
      ['POST /queues/news/subscriptions', { group: '\ud800' }],
      ['POST /queues/news/subscriptions', { group: 'g', configs: { 'queue.filter.tags': 'a\udc00' } }],
      ['POST /exchanges', { name: '\\\ud83d', type: 'direct' }],
      ['POST /definitions', { version: 1, groups: [{ name: '\ude00\ud83d', configs: { 'queue.lock.ms': '1' } }] }],
    ])
      expect(await send(line, body), line).toMatchObject({ status: 400, error: expect.stringContaining('surrogate') });
    await ok('POST /queues/news/subscriptions', Buffer.from(String.raw`{"group":"\uD83D\uDE00 \\ud800"}`));
    expect((await ok('GET /queues/news')).subscriptions).toMatchObject([{ group: '\u{1F600} \\ud800' }]);
  }));

it('a metadata record stores a replacement character instead', () =>
  tell({}, async ({ cluster }) => {
    await serveApi(cluster).ok('POST /queues', NEWS);
    await cluster.wait(
      cluster
        .node(1)
        .node.operations.internal.run('subscribe', { topic: 'news', group: 'a\ud800' }, { start: 'latest' }),
    );
    expect([...subscriptionsOf(cluster.image().topicsByName.get('news')).byGroup.keys()]).toEqual(['a\uFFFD']);
  }));

it('a record that an earlier version wrote with one is read, and other invalid text is not', () => {
  const record = { kind: 'subscription-set', topicId: 't', group: 'a\uFFFDb', subscription: null };
  const decodedWith = (hex) => {
    const bytes = Buffer.from(encodeRecord(record));
    bytes.write(hex, bytes.indexOf('\uFFFD'), 'hex');
    return decodeRecord(bytes);
  };
  expect(decodedWith('eda080')).toEqual({ kind: 'record', record });
  expect(decodedWith('ffffff')).toMatchObject({ kind: 'invalid' });
});
