/** `consume` with handlers that catch errors, hang or meet poison: no message is skipped, and none blocks for ever in silence. */
import { describe, expect, it } from 'vitest';
import { deduplicate } from '../../../src/client/api/deduplicate.ts';
import { startConsumerRig, upTo } from './consumer-rig.ts';

const MINUTE = 60_000;
const IN_TRANSACTION = { group: 'g', commit: 'transaction' };
const never = () => new Promise(() => undefined);
const ignore = () => undefined;
const aborted = ({ signal }) =>
  new Promise((resolve) => signal.addEventListener('abort', () => resolve(signal.reason)));

async function start(count, queueOptions = {}, options = {}) {
  const rig = await startConsumerRig(options);
  const { client, run } = rig;
  await rig.create('t');
  await rig.send('t', upTo(count));
  const out = await run(client.queue('out', queueOptions));
  const move = (messages, before = (_message): unknown => undefined) =>
    client.atomically(async (tx) => {
      for (const message of messages) {
        await before(message);
        tx.send(out, message.json());
        tx.ack(message);
      }
    });
  const peek = async (name) => run((await run(client.queue(name))).peek({ max: 100 }));
  const values = async (name = 'out') => (await peek(name)).map((each) => each.json());
  return { ...rig, out, move, peek, values };
}

function failingOnce(value) {
  let hasFailed = false;
  return (message) => {
    if (hasFailed || message.json() !== value) return;
    hasFailed = true;
    throw new Error('the lookup failed');
  };
}

const oneByOne = (move, before) => async (messages) => {
  for (const message of messages) await move([message], before).catch(ignore);
};

describe("commit: 'transaction'", () => {
  it.each([0, 2, 5].flatMap((failing) => ['whole', 'one by one', 'side by side'].map((way) => [way, failing])))(
    'skips nothing if a handler that commits %s catches a failed lookup of message %i',
    async (way, failing) => {
      const { cluster, client, run, move, values, committed, warnings } = await start(6);
      const lookup = failingOnce(failing);
      const handler = {
        whole: (messages) => move(messages, lookup).catch(ignore),
        'one by one': oneByOne(move, lookup),
        'side by side': (messages) => Promise.allSettled(messages.map((message) => move([message], lookup))),
      }[way];
      await run(client.consume('t', handler, { ...IN_TRANSACTION, batch: 6 }));
      await cluster.pass(5000);
      expect([await values(), await committed(), warnings]).toEqual([upTo(6), { 't-0': 6 }, []]);
    },
  );

  it('aborts a transaction that names only the last message, and reports a call without any', async () => {
    const { cluster, client, run, move, values, committed, errors } = await start(3);
    const handler = (messages) => (errors.length === 0 ? move(messages.slice(-1)) : undefined);
    await run(client.consume('t', handler, { ...IN_TRANSACTION, batch: 3 }));
    await cluster.until(() => errors.length === 2);
    expect(errors).toMatchObject([
      { outcome: 'aborted', message: expect.stringContaining('skip message t:0:0') },
      { message: expect.stringContaining('without a tx.ack of message t:0:0') },
    ]);
    expect([await values(), await committed()]).toEqual([[], { 't-0': 0 }]);
  });

  it('hands over the rest of a batch at once, and passes the markers of transactions', async () => {
    const { cluster, client, run, move, values, committed, errors } = await start(3);
    await run(client.atomically((tx) => (tx.produce('t', 3), tx.produce('other', 0))));
    await run(client.consume('t', ([first]) => move([first]), { ...IN_TRANSACTION, batch: 9 }));
    await cluster.pass(2000);
    expect([await values(), await committed(), errors]).toEqual([upTo(4), { 't-0': 5 }, []]);
  });

  it('divides a batch that exceeds the length of its queue, and makes no dead letter of a full queue', async () => {
    const { cluster, client, run, move, out } = await start(12, { maxLength: 3 });
    await run(client.consume('t', move, { ...IN_TRANSACTION, batch: 12, maxAttempts: 1 }));
    await cluster.pass(10_000);
    const seen = [];
    out.work((job) => seen.push(job.json()));
    await cluster.until(() => seen.length === 12);
    expect(seen).toEqual(upTo(12));
  });
});

describe('a transaction that waits for room', () => {
  const rethrow = (cause) => Promise.reject(new Error('cannot bill', { cause }));

  it.each([
    ['its call times out', { timeout: '2s' }, (commit) => commit],
    ['its batch times out', { timeout: '2s', batch: 6 }, (commit) => commit],
    ['the handler throws an error of its own', {}, (commit) => commit.catch(rethrow)],
  ])('uses no attempt if %s', async (_case, options, wrap) => {
    const { cluster, client, run, move, out } = await start(6, { maxLength: 2 });
    const stalled = out.work(never, { concurrency: 1, prefetch: 1 });
    await run(
      client.consume('t', (given) => wrap(move([given].flat())), { ...IN_TRANSACTION, maxAttempts: 1, ...options }),
    );
    await cluster.pass(20_000);
    await run(stalled.stop({ timeout: 0 }));
    const seen = new Set();
    out.work((job) => seen.add(job.json()));
    await cluster.until(() => seen.size === 6, MINUTE);
    expect(await run(client.describeQueue('t.g.dlq'))).toBeNull();
  });
});

describe('onDeadLetter', () => {
  const failOnLast = (message) => (message.offset === 2 ? Promise.reject(new Error('bad')) : null);

  it.each([{}, { concurrency: 3 }, { batch: 9 }])('is retried before the position moves, with %j', async (options) => {
    const { cluster, client, run, values, committed } = await start(3);
    const calls = [];
    let isDown = true;
    const onDeadLetter = (message, error) => {
      calls.push(`${message.id} ${error.message}`);
      if (isDown) throw new Error('the database is down');
    };
    const handler = (given) => failOnLast([given].flat().at(-1));
    await run(client.consume('t', handler, { group: 'g', maxAttempts: 1, onDeadLetter, ...options }));
    await cluster.until(() => calls.length === 3);
    expect([await values('t.g.dlq'), await committed()]).toEqual([[2], { 't-0': 2 }]);
    isDown = false;
    await cluster.pass(5000);
    expect([await values('t.g.dlq'), await committed()]).toEqual([[2], { 't-0': 3 }]);
    expect(new Set(calls)).toEqual(new Set(['t:0:2 bad']));
  });

  it('keeps stored offsets from repeating a letter, whenever the consumer stops', async () => {
    const { cluster, client, run, values } = await start(3);
    let [stored, hasFailed] = [0, false];
    const store = ({ offset }) => void (stored = offset + 1);
    const handler = (message) => ((hasFailed = message.offset === 2), failOnLast(message) ?? store(message));
    const onAssigned = (places) => places.map((place) => ({ ...place, offset: stored }));
    for (let starts = 0; starts < 3; starts += 1) {
      const consumer = await run(
        client.consume('t', handler, { group: 'g', maxAttempts: 1, onAssigned, onDeadLetter: store }),
      );
      await (starts === 0 ? cluster.until(() => hasFailed) : cluster.pass(3000));
      await run(consumer.stop());
    }
    expect(await values('t.g.dlq')).toEqual([2]);
  });

  it('needs maxAttempts', async () => {
    const { client, failure } = await start(1);
    const error = await failure(client.consume('t', ignore, { group: 'g', onDeadLetter: ignore }));
    expect(error).toEqual(new TypeError('onDeadLetter needs maxAttempts'));
  });
});

describe('deduplicate around a transaction', () => {
  const by = (message) => message.text();
  const inOrder = (handler) => async (given) => {
    for (const message of [given].flat()) await handler(message).catch(ignore);
  };

  it.each([IN_TRANSACTION, { ...IN_TRANSACTION, batch: 9 }, { ...IN_TRANSACTION, maxAttempts: 1 }])(
    'finishes a skipped duplicate, with %j',
    async (options) => {
      const { cluster, client, run, send, move, values, committed, errors, warnings } = await start(0);
      await send('t', [0, 0, 1, 0, 1]);
      const once = deduplicate((message) => move([message]), { by });
      await run(client.consume('t', inOrder(once), { group: 'g', ...options }));
      await cluster.pass(2000);
      expect([await values(), await committed(), errors, warnings]).toEqual([[0, 1], { 't-0': 5 }, [], []]);
    },
  );

  it('lets no duplicate pass a message whose failure was caught', async () => {
    const { cluster, client, run, send, move, values, committed } = await start(0);
    await send('t', [0, 0, 1, 0]);
    const lookup = failingOnce(1);
    const once = deduplicate((message) => move([message], lookup), { by });
    await run(client.consume('t', inOrder(once), { ...IN_TRANSACTION, batch: 9 }));
    await cluster.pass(2000);
    expect([await values(), await committed()]).toEqual([[0, 1], { 't-0': 4 }]);
  });
});

describe('a failed transaction that the handler catches', () => {
  it('lets no transaction pass one that a full queue refused', async () => {
    const { cluster, client, run, move, out, errors } = await start(12, { maxLength: 3 });
    const seen = [];
    const handler = async (messages) => {
      for (const message of messages)
        await move([message]).catch(async () => {
          for (const job of await out.receive()) await job.ack().then(() => seen.push(job.json()));
        });
    };
    await run(client.consume('t', handler, { ...IN_TRANSACTION, batch: 12 }));
    await cluster.pass(10_000);
    out.work((job) => seen.push(job.json()));
    await cluster.pass(10_000);
    expect([seen, errors[0].code]).toEqual([upTo(12), 'POLICY_VIOLATION']);
  });

  it('repeats the messages whose acks were refused', async () => {
    const { cluster, client, run, move, values } = await start(5);
    const handler = (messages) => Promise.allSettled(messages.map((message) => move([message])));
    await run(client.consume('t', handler, { ...IN_TRANSACTION, batch: 5 }));
    await cluster.pass(3000);
    expect(await values()).toEqual(upTo(5));
  });

  it('repeats a failed transaction behind deduplicate', async () => {
    const { cluster, client, run, out, move, values } = await start(1);
    const failing = (message) => client.atomically((tx) => (tx.ack(message), tx.send(out, undefined))).catch(ignore);
    const handler = (message) => (message.attempts === 1 ? failing(message) : move([message]));
    await run(client.consume('t', deduplicate(handler), IN_TRANSACTION));
    await cluster.pass(2000);
    expect(await values()).toEqual([0]);
  });
});

describe('a call that hangs', () => {
  it('is reported once after five minutes, is not ended, and holds up only one rebalance', async () => {
    const { cluster, client, connect, run, create, send, errors } = await start(1);
    await create('u');
    const [calls, seen] = [[], []];
    const handler = (message) => (message.topic === 't' ? (calls.push(message), never()) : seen.push(message.text()));
    await run(client.consume(['t', 'u'], handler, { group: 'g' }));
    await cluster.pass(5 * MINUTE - 1000);
    expect(errors).toEqual([]);
    await cluster.pass(2 * MINUTE);
    expect([calls.length, calls[0].signal.aborted]).toEqual([1, false]);
    expect(errors).toMatchObject([{ message: expect.stringContaining('t:0:0 has been running for 5 minutes') }]);
    await run(connect().consume('u', handler, { group: 'g' }));
    await cluster.pass(5 * MINUTE - 5000);
    expect(calls[0].signal.aborted).toBe(false);
    await cluster.pass(20_000);
    expect(calls[0].signal.reason).toMatchObject({ kind: 'lock-lost' });
    await run(connect().consume('u', handler, { group: 'g' }));
    await cluster.pass(2000);
    await send('u', ['x']);
    await cluster.until(() => seen.length === 1, 3000);
  });

  it.each([{}, { concurrency: 1 }, { concurrency: 4 }])('is retried at its timeout, with %j', async (options) => {
    const { cluster, client, run, errors, committed } = await start(2);
    const calls = [];
    const handler = deduplicate((message) => (calls.push(message) === 1 ? never() : null));
    await run(client.consume('t', handler, { group: 'g', timeout: '2s', ...options }));
    await cluster.pass(4000);
    const tries = calls.filter(({ offset }) => offset === 0);
    expect(tries.map(({ attempts, signal }) => [attempts, signal.reason?.kind])).toEqual([
      [1, 'timeout'],
      [2, undefined],
    ]);
    expect([errors, await committed()]).toMatchObject([[{ kind: 'timeout' }], { 't-0': 2 }]);
  });

  it.each(['before', 'after'])('cannot commit once it has timed out %s its ack', async (when) => {
    const { cluster, client, run, out, sleep, errors } = await start(2);
    const handler = (message) =>
      client.atomically(async (tx) => {
        const waitMs = message.id === 't:0:0' && message.attempts === 1 ? 1500 : 900;
        if (when === 'before') await sleep(waitMs);
        tx.send(out, `${message.offset} ${message.attempts}`);
        tx.ack(message);
        if (when === 'after') await sleep(waitMs);
      });
    await run(client.consume('t', handler, { ...IN_TRANSACTION, timeout: 1200 }));
    await cluster.pass(6000);
    expect((await run(out.peek())).map((job) => job.text())).toEqual(['0 2', '1 1']);
    expect(errors).toMatchObject([{ kind: 'timeout' }, { message: expect.stringContaining('has timed out') }]);
  });

  it('gets its signal at the timeout of a stop, and its message is not committed', async () => {
    const { cluster, client, run, committed, errors } = await start(1);
    const reasons = [];
    const consumer = await run(client.consume('t', async (each) => reasons.push(await aborted(each)), { group: 'g' }));
    await cluster.pass(1000);
    await run(consumer.stop({ timeout: 500 }));
    expect([await committed(), reasons, errors]).toMatchObject([{ 't-0': 0 }, [{ kind: 'shutdown' }], []]);
  });

  it('gets its signal when its member is cut off, and is repeated although it returns', async () => {
    const { cluster, client, run, committed } = await start(1);
    const events = [];
    const handler = async (message) => events.push(events.length === 0 ? (await aborted(message)).kind : 'again');
    await run(client.consume('t', handler, { group: 'g' }));
    await cluster.pass(1000);
    cluster.kill(1);
    await cluster.until(() => events.length === 1, 13_000);
    await cluster.start(1);
    await cluster.until(() => events.length === 2, 2 * MINUTE);
    expect([events, await committed()]).toEqual([['lock-lost', 'again'], { 't-0': 1 }]);
  });
});

describe('maxAttempts', () => {
  const poisoned = (message) => {
    if ([2, 7].includes(message.json())) throw new RangeError('poison');
  };

  it.each([{}, { concurrency: 3 }, { batch: 9 }, { ...IN_TRANSACTION }, { ...IN_TRANSACTION, batch: 9 }])(
    'moves only the poison, with %j',
    async (options) => {
      const { cluster, client, run, move, peek, values, committed } = await start(9);
      const seen = [];
      const handler = (given) => {
        const messages = [given].flat();
        if (options.commit !== undefined) return move(messages, poisoned);
        for (const message of messages) poisoned(message);
        return seen.push(...messages.map((message) => message.json()));
      };
      await run(client.consume('t', handler, { group: 'g', maxAttempts: 3, ...options }));
      await cluster.pass(5000);
      expect([...seen.sort((left, right) => left - right), ...(await values())]).toEqual([0, 1, 3, 4, 5, 6, 8]);
      const letters = await values('t.g.dlq');
      // Messages without a key have no order when they run in parallel.
      expect(options.concurrency === undefined ? letters : letters.toSorted((left, right) => left - right)).toEqual([
        2, 7,
      ]);
      expect(await committed()).toEqual({ 't-0': 9 });
      expect((await peek('t.g.dlq'))[letters.indexOf(2)].headers).toMatchObject({
        'dead-letter-origin': 't:0:2',
        'dead-letter-group': 'g',
        'dead-letter-attempts': '3',
        'dead-letter-error': 'RangeError: poison',
        'dead-letter-stack': expect.stringContaining('poisoned'),
      });
    },
  );

  it.each([{}, IN_TRANSACTION])('waits while the dead-letter queue refuses, with %j', async (options) => {
    const { cluster, client, run, out, values, committed, errors } = await start(2, { maxLength: 1 });
    await run(out.send(-1));
    const finish = (message) => options === IN_TRANSACTION && client.atomically((tx) => tx.ack(message));
    const handler = (message) => (message.offset === 0 ? never() : finish(message));
    await run(
      client.consume('t', handler, { group: 'g', timeout: 500, maxAttempts: 2, deadLetterTopic: 'out', ...options }),
    );
    await cluster.pass(MINUTE);
    expect(await committed()).toEqual({ 't-0': 0 });
    expect(errors.at(-1).message).toContain('cannot move message t:0:0 to the dead-letter queue out');
    await run(out.purge());
    await cluster.pass(6000);
    expect([await values(), await committed()]).toEqual([[0], { 't-0': 2 }]);
  });

  it.each([{}, IN_TRANSACTION])('creates a deleted dead-letter queue again, with %j', async (options) => {
    const { cluster, client, connect, run, send, values, committed } = await start(0);
    await run(client.consume('t', poisoned, { group: 'g', maxAttempts: 1, ...options }));
    await send('t', [2]);
    await cluster.pass(2000);
    await run(connect().deleteQueue('t.g.dlq'));
    await send('t', [7]);
    await cluster.pass(5000);
    expect([await values('t.g.dlq'), await committed()]).toEqual([[7], { 't-0': 2 }]);
  });

  it.each([{}, IN_TRANSACTION])('fits a large letter into a queue that a worker created, with %j', async (options) => {
    const { cluster, client, run, committed } = await start(0);
    const [letters, sizes] = [await run(client.queue('t.g.dlq')), []];
    letters.work((letter) => sizes.push(letter.value.length));
    await run(client.produce('t', Buffer.alloc(2 << 20), { compression: 'gzip' }));
    await run(client.consume('t', poisoned, { group: 'g', maxAttempts: 1, ...options }));
    await cluster.pass(5000);
    expect([sizes, await committed()]).toEqual([[2 << 20], { 't-0': 1 }]);
  });

  it.each(['consumer', 'worker'])('counts its letters as skipped in a redrive, in a queue of the %s', async (maker) => {
    const { cluster, client, run } = await start(9);
    if (maker === 'worker') await run(client.queue('t.g.dlq'));
    await run(client.consume('t', poisoned, { group: 'g', maxAttempts: 1 }));
    await cluster.pass(2000);
    expect(await run((await run(client.queue('t.g.dlq'))).redrive())).toEqual({ redriven: 0, skipped: 2 });
  });

  it('counts through pauses, keeps large messages and delivery headers, and reads no dead letters itself', async () => {
    const { cluster, client, run, sleep, peek } = await start(0);
    await run(client.createTopic('big', { partitions: 1, config: { 'max.message.bytes': 4 << 20 } }));
    await run(client.produce('big', Buffer.alloc(2 << 20), { key: 'k', headers: { a: 'b', 'flotilla-ttl': 'x' } }));
    const calls = [];
    const handler = ({ id, attempts }) => {
      calls.push([id, attempts]);
      consumer.pause();
      void sleep(3000).then(() => consumer.resume());
      throw new Error('down');
    };
    const consumer = await run(client.consume(/^big/, handler, { group: 'g', maxAttempts: 3 }));
    await cluster.pass(30_000);
    expect(calls).toEqual([1, 2, 3].map((attempts) => ['big:0:0', attempts]));
    const [{ key, value, headers }] = await peek('big.g.dlq');
    expect([key, value.length, headers]).toMatchObject(['k', 2 << 20, { a: 'b', 'original-flotilla-ttl': 'x' }]);
  });
});

it.each([
  [{ commit: 'manual' }, 'commit must be'],
  [{ commit: 'transaction', group: undefined }, 'needs a group'],
  [{ commit: 'transaction', concurrency: 2 }, 'keys in parallel'],
  [{ timeout: 0 }, 'timeout'],
  [{ maxAttempts: 0 }, 'maxAttempts must be'],
  [{ maxAttempts: 2, group: undefined }, 'needs a group'],
  [{ deadLetterTopic: 'd' }, 'needs maxAttempts'],
  [{ maxAttempts: 2, deadLetterTopic: 'no name' }, 'a topic name'],
  [{ maxAttempts: 2, deadLetterTopic: 't' }, 'not consumed'],
  [{ onAssigned: 1 }, 'onAssigned must be'],
])('refuses %j', async (options, text) => {
  const { client } = await startConsumerRig();
  await expect(client.consume('t', ignore, { group: 'g', ...options })).rejects.toThrow(text);
});
