/** The events that decisions leave in the image. */
import { expect, it } from 'vitest';
import { withEvents } from '../../../src/cluster/controller/event-records.ts';
import { applyRecords, decodeImage, emptyImage, encodeImage } from '../../../src/cluster/metadata/index.ts';

const demotion = { reason: 'link-broken', peers: [2] };

it.each([
  [
    'demote-broker',
    {},
    { kind: 'broker-demoted', demotion },
    [{ kind: 'node-demoted', cause: 'link-broken', peers: [2] }],
  ],
  ['demote-broker', { demotion }, { kind: 'broker-demoted' }, [{ kind: 'demotion-ended' }]],
  [
    'register-broker',
    { demotion },
    { kind: 'broker-registered' },
    [{ kind: 'node-fenced', cause: 'node-restarted' }, { kind: 'demotion-ended' }],
  ],
  ['register-broker', { fenced: true }, { kind: 'broker-registered' }, []],
  ['broker-heartbeat', { fenced: false }, { kind: 'broker-unfenced' }, []],
])('%s of a broker with %j', (kind, broker, record, events) => {
  const image = { ...emptyImage(), brokers: new Map([[1, broker]]) };
  const [, ...added] = withEvents(image, { kind }, [{ ...record, node: 1 }], 7);
  expect(added.map(({ event }) => event)).toMatchObject(events);
});

it('the image and its snapshot keep the latest 1,000', () => {
  const event = { kind: 'node-demoted', node: 0, term: 1, cause: 'link-broken', peers: [2] };
  const events = Array.from({ length: 1005 }, (_, at) => ({ ...event, time: 2 ** 41 + at }));
  const records = events.map((each) => ({ kind: 'cluster-event', event: each }));
  expect(decodeImage(encodeImage(applyRecords(emptyImage(), records, 0, 1))).image.events).toEqual(events.slice(5));
});
