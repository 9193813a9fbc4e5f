/** The deduplication helper of `flotilla/client`. */
import { expect, it } from 'vitest';
import { deduplicate } from '../../src/client/api/deduplicate.ts';

it('handles an id once, also concurrently, until it is evicted', async () => {
  const seen = [];
  const handle = deduplicate(({ id }) => seen.push(id), { capacity: 2 });
  await Promise.all([handle({ id: 'a' }), handle({ id: 'a' })]);
  for (const id of 'babcbadc') await handle({ id });
  expect(seen.join('')).toBe('abcadc');
});

it('remembers only successes, in the given store', async () => {
  const store = new Set();
  let calls = 0;
  const handle = deduplicate(() => expect(++calls).toBe(2), { store, by: ({ key }) => key });
  await expect(handle({ key: 'k' })).rejects.toThrow();
  await handle({ key: 'k' });
  await handle({ key: 'k' });
  expect([calls, [...store]]).toEqual([2, ['k']]);
  await expect(handle({ key: null })).rejects.toThrow('by()');
});

it('tells messages at a reused offset apart, and gives a store of its own the plain id', async () => {
  const first = { id: 't:0:0', topicId: 'a', timestamp: 1 };
  const messages = [
    first,
    { ...first },
    { ...first, topicId: 'b' },
    { ...first, timestamp: 2 },
    { ...first, value: Buffer.from('v') },
    { ...first, rawKey: Buffer.from('k') },
  ];
  const [seen, store] = [[], new Set()];
  const handle = deduplicate((message) => seen.push(messages.indexOf(message)));
  await Promise.all(messages.map(handle));
  for (const message of messages) await handle(message);
  for (const message of messages) await deduplicate(() => undefined, { store })(message);
  expect([seen, store.size]).toEqual([[0, 2, 3, 4, 5], 5]);
});
