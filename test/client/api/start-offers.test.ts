/** The starts that a member offers must leave room for its topics in a join, whose metadata is limited to 512 KiB. */
import { expect, it } from 'vitest';
import { StartOffers } from '../../../src/client/api/topics/start-offers.ts';
import { encodeSubscription } from '../../../src/client/consumer-protocol.ts';

it('fits into a join beside 1,000 topics with the longest names', () => {
  const places = Array.from({ length: 1000 }, (_, index) => ({
    topic: String(index).padEnd(249, 't'),
    topicId: String(index).padEnd(22, 'i'),
    partition: 0,
  }));
  const offers = new StartOffers();
  for (const place of places) offers.add(place, 1_000_000);
  const userData = offers.encode();
  const names = places.map(({ topic }) => topic);
  expect(encodeSubscription(names, userData).length).toBeLessThan(512 * 1024);
  expect(StartOffers.decode([userData]).lower(places[0], 2_000_000)).toBe(1_000_000);
});
