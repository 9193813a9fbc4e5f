/** A node serves every stream method that the last release calls, and survives requests of the wrong shape on each. */
import { expect, it } from 'vitest';
import { tell } from '../../rigs/story.ts';

const RELEASED = [
  'publish consume read groups unsubscribe stats settle cancel kick pause peek find trace half-decide',
  'forward forward-settled redrive-end redrive-list redrive-mark-once',
  'routing-presence routing-status routing-applied routing-counts routing-enqueue',
  'rocketmq-group rocketmq-commit rocketmq-committed rocketmq-await-reply rocketmq-reply',
  'rocketmq-pull rocketmq-extent rocketmq-at-time rocketmq-message rocketmq-search',
  'routing-flush routing-read-stream routing-stream-counts',
  'history-bounds history-list history-replay history-erase history-unblock permits bulk-begin bulk-step returning',
  'rocketmq-progress rocketmq-stored rocketmq-reset rocketmq-list-groups rocketmq-all-offsets rocketmq-delete-group',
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

const RECEIPT = { offset: 0, token: 1 };
const settle = (settlement) => ['settle', { group: '', runs: [{ settlement, receipts: [RECEIPT] }] }];
const CONSUMER = {
  group: '',
  holder: 'h',
  lockMs: 1000,
  priority: 1,
  waitedMs: 1,
  reclaim: [RECEIPT],
  unsettled: [RECEIPT],
};
const FINISHED = { group: '', from: 0, to: 10 ** 14, causes: ['acked', 'deleted', 'purged'], max: 1 };
/** A method, its request, and the commands that follow. */
const SAMPLES = [
  ['read', { from: 0, max: 1, bytesMax: 1000 }],
  ['subscribe', { group: 'g', start: 'earliest', version: 1 }],
  ['stats', { group: 'g', start: 'earliest' }],
  ...[
    { kind: 'release', delayMs: 1, priority: 1 },
    { kind: 'renew', lockMs: 1 },
    { kind: 'bury', priority: 1 },
  ].map(settle),
  ['cancel', { group: '', offset: 0, states: ['ready'] }],
  ['kick', { group: '', offset: 0 }],
  ['peek', { group: '', offset: 0 }],
  ['peek', { group: '', state: 'delayed', max: 1 }],
  ['pause', { group: '', durationMs: 1 }],
  ['find', { key: Buffer.from('k'), max: 1 }],
  ['trace', 0],
  ['half-decide', { offset: 0, decision: 'commit' }],
  ['consume', CONSUMER, { kind: 'credit', count: 1 }],
  [
    'consume',
    { group: '', holder: 'h', reclaim: [] },
    { kind: 'take', count: 1 },
    { kind: 'acquire', offset: 0 },
    { kind: 'adopt', receipt: RECEIPT },
    { kind: 'close', holdings: { held: [RECEIPT], settling: [RECEIPT], release: true } },
  ],
  ['history-bounds', { group: '' }],
  ['history-list', { ...FINISHED, before: { time: 10 ** 14, offset: 0 }, bytesMax: 1000 }],
  ['history-replay', { ...FINISHED, start: 0, end: 999, offsets: [0], again: true, dryRun: false, run: 1 }],
  ['history-erase', { group: '', run: 'abcdefghijkl' }],
  [
    'permits',
    { group: 'g', partition: 1, term: 1, logEnd: 1 },
    { received: 0, slots: 1, pending: 1, delivered: 1, returned: 1, wanted: 1 },
  ],
  ['routing-applied', 1],
  [
    'rocketmq-pull',
    {
      offset: 0,
      max: 1,
      bytesMax: 1000,
      waitMs: 1,
      expression: { type: 'TAG', text: '*' },
      envelope: { topic: 'jobs', storeHost: Buffer.alloc(8) },
    },
  ],
  ['rocketmq-at-time', 1],
  ['rocketmq-progress', { group: 'readers', offset: 1 }],
  ['rocketmq-message', 0],
  ['rocketmq-search', { key: 'k', begin: 0, end: 1, max: 1, searchedBytesMax: 1, foundBytesMax: 1 }],
  ['redrive-list', { from: 0, end: 9, max: 1, offsets: [0], filter: '' }],
  ['redrive-mark-once', { run: 'r', number: 1, offsets: [0], skipped: 0, from: 1, end: 9 }],
  ['bulk-step', { group: '', action: 'delayed', id: 0, run: 'r', from: { next: 0, end: 1, count: 0 } }],
  ['forward-settled', { id: { group: '', term: 1, sequence: 1 }, target: { topicId: 't', partition: 0 } }],
  ['deletion-prepare', { attempt: 'a', ifEmpty: true }],
  ['deletion-outcome', 'a'],
  ['deletion-decide', { ifEmpty: true, note: '' }],
];

const LATE = [
  ['settle', { runs: null }],
  ['pause', { durationMs: {} }],
  ['consume', { holder: 'h', reclaim: [null] }],
  ['consume', { holder: 'h', reclaim: [] }, { kind: 'close', holdings: {} }],
];

/** Copies of `value` in which one part is replaced by one that no node sends. */
function* spoiled(value, isPart = false) {
  if (isPart) yield null;
  if (typeof value === 'number') yield* [-7, 0.5, Number.NaN, 2 ** 53];
  else if (typeof value === 'string') yield* ['other'];
  else if (typeof value === 'object' && !(value instanceof Uint8Array))
    for (const key of Object.keys(value))
      for (const each of spoiled(value[key], true)) yield Object.assign(structuredClone(value), { [key]: each });
}

it.each(['queue', 'subscriptions'])('survives a well-formed request with a bad value, with queue.mode=%s', (mode) =>
  tell({ settings: ['protocols=rocketmq'] }, async (stage) => {
    const { cluster } = stage;
    const features = mode === 'queue' ? { 'queue.history': '1h' } : { 'queue.concurrency': '1000' };
    await stage.topic('jobs', { configs: { 'queue.mode': mode, ...features } });
    await cluster.run(200);
    const leader = cluster.leader('jobs', 0);
    const { node } = cluster.node(cluster.numbers().find((number) => number !== leader));
    const target = { topicId: node.image().topicsByName.get('jobs').id, partition: 0 };
    const source = { topic: 'jobs', ...(mode !== 'queue' && { group: 'g' }) };
    const { internal } = node.queues;
    if (mode !== 'queue') await cluster.wait(node.operations.internal.run('subscribe', source, { start: 'earliest' }));
    for (const [name, ...sample] of SAMPLES.filter(([, { group }]) => (group === 'g') === (mode !== 'queue'))) {
      for (let index = 0; index < [...spoiled(sample)].length; index += 1) {
        if (name === 'settle' || name === 'consume') {
          await cluster.wait(internal.publish('jobs', { value: Buffer.from('x') }));
          const [held] =
            name === 'settle' ? (await cluster.wait(internal.receive(source, { max: 1, waitMs: 0 }))).value : [];
          Object.assign(RECEIPT, held && { offset: held.offset, token: held.token });
        }
        const [request, ...commands] = [...spoiled(sample)][index];
        const stream = node.rpc.streams.open(leader, { name }, request, { onEnd: () => undefined }, target);
        for (const command of commands) stream.send(command);
        await cluster.run(10);
        stream.abort();
      }
    }
    // These are handled later, once their subscription has been created.
    for (const [name, request, command] of mode === 'queue' ? [] : LATE) {
      const group = { group: `new-${name}-${command?.kind}`, start: 'earliest' };
      node.rpc.streams
        .open(leader, { name }, { ...request, ...group }, { onEnd: () => undefined }, target)
        .send(command);
    }
    await cluster.run(2000);
    for (const number of cluster.numbers()) cluster.kill(number);
    cluster.startDead();
    await cluster.untilReady();
    const again = cluster.node(1).node.queues.internal;
    await cluster.wait(again.publish('jobs', { value: Buffer.from('x') }));
    expect(await cluster.wait(again.receive(source, { max: 1, waitMs: 10_000 }))).toMatchObject({ value: [{}] });
  }),
);
