/** The memory that announcements of temporary destinations take. */
import { expect, it } from 'vitest';
import { jmsDestination } from '../../../chaos/wire/openwire-client.ts';
import { Advisories } from '../../../src/protocols/openwire/advisories.ts';
import { DESTINATION } from '../../../src/protocols/openwire/codec/index.ts';
import { TEMP_QUEUE_PREFIX } from '../../../src/queue/activemq/index.ts';
import { MemoryCharge } from '../../../src/server/index.ts';

it('announces as many temporary queues as memory allows, and always the one that needs a reply', () => {
  let free = 256;
  const known = new Set();
  const context = {
    memory: new MemoryCharge({
      retain: (bytes) => bytes <= free && (free -= bytes) >= 0,
      unretain: (bytes) => (free += bytes),
    }),
    watch: { temporaries: new Set(['a', 'b', 'c'].map((name) => TEMP_QUEUE_PREFIX + name)), listen: () => null },
    routing: { queue: () => ({}) },
    nextSequence: () => 1,
    write: ({ message: { advisory } }) =>
      known[advisory.operation === DESTINATION.add ? 'add' : 'delete'](advisory.destination.name),
  };
  const advisories = new Advisories(context, {}, [jmsDestination('topic://ActiveMQ.Advisory.TempQueue')]);
  advisories.open();
  expect([...known, free]).toEqual(['a', 'b', 0]);
  advisories.announce(jmsDestination('temp-queue://c'));
  expect([...known, free]).toEqual(['b', 'c', 0]);
  advisories.onTemporary(`${TEMP_QUEUE_PREFIX}b`, false);
  expect([...known, free]).toEqual(['c', 128]);
  advisories.announce(jmsDestination('temp-queue://amq.foreign'));
  advisories.close();
  expect(free).toBe(256);
});
