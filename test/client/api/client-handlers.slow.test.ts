/** Workers and consumers under handlers that compute, wait for minutes, fail or crash, in the virtual cluster. */
import { describe, expect, it } from 'vitest';
import { BlockingProcess } from '../../../chaos/sim/blocking-process.ts';
import { startCluster } from '../../../chaos/testing.ts';
import { deduplicate } from '../../../src/client/api/deduplicate.ts';
import { firstContact } from '../../../src/client/first-contact.ts';
import { GroupAdmin, KafkaClient, openClient, parseAddress } from '../../../src/client/index.ts';

const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index);
const sorted = (numbers: number[]): number[] => numbers.toSorted((left, right) => left - right);
const never = (): Promise<never> => new Promise(() => {});
const fail = (message: string): never => {
  throw new Error(message);
};

async function start(nodes: 1 | 3 = 1) {
  const cluster = await startCluster({ nodes, clock: 'virtual', seed: 1 });
  const [errors, warnings, seen] = [[], [], []];
  const run = (what) => cluster.until(what, 900_000);
  const spawn = () => {
    const ports = new BlockingProcess(cluster.client().ports);
    const bootstrap = cluster.simulation.bootstrap().map((text) => parseAddress(text));
    const kafka = new KafkaClient(ports, { bootstrap, clientId: 'app', requestTimeoutMs: 5000 });
    const client = openClient(
      kafka,
      (error) => errors.push(error),
      (warning) => warnings.push(warning),
    );
    return {
      client,
      block: (ms: number) => ports.block(ms),
      sleep: (ms: number) => kafka.sleep(ms),
      crash: () => kafka.close(),
    };
  };
  const app = spawn();
  const queueOf = async (count: number, options = {}) => {
    const queue = await run(app.client.queue('q', options));
    await run(queue.sendBulk(upTo(count).map((value) => ({ value }))));
    return queue;
  };
  const produce = async (numbers: number[], partitions: number, { client } = app) => {
    await run(client.createTopic('t', { partitions }));
    await run(Promise.all(numbers.map((number) => client.produce('t', number, { partition: number % partitions }))));
  };
  const groups = new GroupAdmin(cluster.client());
  const committed = async () => (await run(groups.offsets('g'))).reduce((sum, { offset }) => sum + offset, 0);
  return { ...app, cluster, errors, warnings, seen, run, spawn, queueOf, produce, committed };
}

const PRELUDES = {
  nothing: () => undefined,
  'resolved promises': async () => {
    for (const hop of upTo(50)) await Promise.resolve(hop);
  },
  'a timer': (sleep) => sleep(20),
  'their progress': (_sleep, job) => job.progress(0),
};

describe('a worker', () => {
  it.each(Object.keys(PRELUDES).flatMap((prelude) => [1500, 20_000].map((ms) => [ms, prelude] as const)))(
    'runs jobs once that compute for %i ms after awaiting %s',
    async (ms, prelude) => {
      const { cluster, queueOf, block, sleep, run, seen, errors } = await start();
      const count = ms > 5000 ? 10 : 40;
      const queue = await queueOf(count);
      const handler = async (job) => {
        if (prelude !== 'nothing') await PRELUDES[prelude](sleep, job);
        block(ms);
        seen.push(job.json());
      };
      queue.work(handler, { concurrency: 0.8 * count });
      await cluster.pass(1.1 * count * ms);
      expect([sorted(seen), errors]).toEqual([upTo(count), []]);
      expect(await run(queue.peek())).toEqual([]);
    },
  );

  it.each([
    [1, 17],
    [4, 17],
    [4, Infinity],
  ])('gets past a job that crashes it, with a concurrency of %i and %d attempts', async (concurrency, maxAttempts) => {
    const { cluster, queueOf, spawn, run, seen } = await start();
    await queueOf(20, { maxAttempts });
    const finishedAtCrash = [];
    while (seen.length < 19 && finishedAtCrash.length < 6) {
      const { client, sleep, crash } = spawn();
      let hasCrashed = false;
      const handler = async (job) => {
        await sleep(job.json() === 0 ? 50 : 500);
        hasCrashed ||= job.json() === 0;
        if (!hasCrashed) return void seen.push(job.json());
        crash();
        await never();
      };
      await run((await run(client.queue('q'))).work(handler, { concurrency }).done);
      finishedAtCrash.push(seen.length);
      await cluster.pass(4000);
    }
    expect(finishedAtCrash[2]).toBeGreaterThan(0);
    expect(sorted(seen)).toEqual(upTo(20).slice(1));
  });

  it('reports a failed settlement that its handler did not await', async () => {
    const { cluster, queueOf, run, sleep, seen } = await start();
    const handler = (job) => sleep(1000).then(() => void job.ack());
    (await queueOf(1)).work(handler, { onError: (error, job) => job && seen.push(error.name) });
    await cluster.pass(500);
    cluster.kill(1);
    await run(() => seen.length > 0);
    await cluster.pass(100);
    expect(seen).toEqual(['ClientError']);
  });

  it('gets past a job that blocks beyond its lock', async () => {
    const { queueOf, block, run, seen } = await start();
    const queue = await queueOf(3, { lock: '1s' });
    queue.work((job) => (seen.push(job.json()), block(job.json() === 0 ? 2500 : 0)));
    await run(() => seen.includes(2));
    expect(seen.length).toBeLessThanOrEqual(4);
  });
});

describe('deduplicate', () => {
  it.each(
    Object.entries({
      retried: (job) => void job.retry(),
      postponed: (job) => job.postpone(100),
      'gave up': (job) => new Promise((resolve) => job.signal.addEventListener('abort', resolve)),
      hangs: never,
      rejected: (job) => job.reject(),
      buried: (job) => job.bury(),
    }),
  )('runs the work once more after a handler that %s', async (_name, first) => {
    const { cluster, queueOf, run } = await start();
    const queue = await queueOf(2, { retry: [100, 100], keepResults: '1h' });
    let calls = 0;
    queue.work(
      deduplicate((job) => (++calls === 1 ? first(job) : 42), { by: ({ key }) => key ?? 'same' }),
      { concurrency: 2, timeout: 1000 },
    );
    await cluster.pass(4000);
    expect(calls).toBe(2);
    expect(await run(queue.result(await run(queue.send('', { key: 'other' }))))).toBe(42);
  });

  it.each([
    ['lockLost', 2, (job) => job.lockLost],
    ['renew', 2, (job) => job.renew()],
    ['progress', 2, (job) => job.progress(1)],
    ['nothing', 1, () => undefined],
  ])('after a lost lock, with a handler that asks %s, runs %i times', async (_name, expected, ask) => {
    const { cluster, queueOf, block, sleep } = await start();
    let calls = 0;
    const handler = async (job) => {
      if (++calls === 1) block(1500);
      await sleep(500);
      return ask(job);
    };
    (await queueOf(1, { lock: '1s' })).work(deduplicate(handler), { concurrency: 2 });
    await cluster.pass(5000);
    expect(calls).toBe(expected);
  });
});

describe('a group', () => {
  it.each(['nothing', 'a timer'])(
    'commits as it goes and serves all partitions, computing after %s',
    async (prelude) => {
      const { cluster, client, produce, block, sleep, run, seen, errors, committed } = await start();
      await produce(upTo(48), 12);
      const handler = async (message) => {
        await PRELUDES[prelude](sleep);
        block(1000);
        seen.push(message.json());
      };
      await run(client.consume('t', handler, { group: 'g' }));
      await cluster.pass(40_000);
      expect(await committed()).toBeGreaterThan(0);
      await cluster.pass(20_000);
      expect([sorted(seen.slice(0, 12)), sorted(seen), errors, await committed()]).toEqual([
        upTo(12),
        upTo(48),
        [],
        48,
      ]);
    },
  );

  it('keeps a member whose handler waits for minutes through a rebalance', async () => {
    const { cluster, client, produce, spawn, sleep, run, seen, errors, committed } = await start();
    await produce(upTo(6), 2);
    const handler = (message) => (seen.push(message.json()), sleep(message.offset === 1 ? 150_000 : 0));
    await run(client.consume('t', handler, { group: 'g' }));
    await cluster.pass(3000);
    expect(await committed()).toBe(2);
    await run(spawn().client.consume('t', handler, { group: 'g' }));
    await cluster.pass(155_000);
    expect([sorted(seen), errors, await committed()]).toEqual([upTo(6), [], 6]);
  });

  it('reads on beside a slow handler when its coordinator fails over', async () => {
    const { cluster, client, produce, run, seen, committed } = await start(3);
    await produce([0, 1], 2);
    await run(client.consume('t', ({ partition }) => (partition === 0 ? never() : seen.push(1)), { group: 'g' }));
    await run(() => seen.length === 1);
    cluster.kill(await run(new GroupAdmin(cluster.client()).coordinator('g')));
    await cluster.pass(8000);
    await produce([3], 2);
    await cluster.pass(3000);
    expect([seen.length, await committed()]).toEqual([2, 2]);
  });

  it.each([0, 35_000].flatMap((gapMs) => [[gapMs, { group: 'g' }] as const, [gapMs, {}] as const]))(
    'reads all of a topic that is recreated after %i ms: %o',
    async (gapMs, options) => {
      const { cluster, client, produce, spawn, run, seen, committed } = await start();
      await produce([98, 99], 1);
      await run(client.consume('t', (message) => seen.push(message.json()), { ...options, from: 'latest' }));
      await produce([100], 1);
      await cluster.pass(5000);
      await run(cluster.admin.deleteTopic('t'));
      await cluster.pass(gapMs);
      await produce(upTo(10), 2, spawn());
      await cluster.pass(10_000);
      expect([sorted(seen), await committed()]).toEqual([[...upTo(10), 100], 'group' in options ? 10 : 0]);
    },
  );

  it('reports a lost membership, and does not repeat what it could not commit', async () => {
    const { cluster, client, produce, block, run, seen, errors, committed } = await start();
    await produce(upTo(3), 1);
    await run(client.consume('t', (message) => (seen.push(message.json()), block(12_000)), { group: 'g' }));
    await cluster.pass(45_000);
    expect([seen, errors[0]?.code, await committed()]).toEqual([upTo(3), 'UNKNOWN_MEMBER_ID', 3]);
  });

  it.each([{ group: 'g' }, { from: 'earliest' as const }])(
    'reads on beside partitions that fail and hang: %o',
    async (options) => {
      const { cluster, client, produce, run, seen } = await start();
      await produce([], 3);
      let isBroken = true;
      const handlers = [
        (message) => (isBroken ? fail('no') : seen.push(message.json())),
        never,
        (message) => seen.push(message.json()),
      ];
      await run(client.consume('t', (message) => handlers[message.partition](message), options));
      for (const round of upTo(4)) {
        await produce(
          upTo(3).map((number) => 3 * round + number),
          3,
        );
        await cluster.pass(2000);
      }
      isBroken = false;
      await cluster.pass(6000);
      expect(seen).toEqual([2, 5, 8, 11, 0, 3, 6, 9]);
    },
  );
});

it.each<() => unknown>([() => fail('log'), async () => fail('log')])(
  'goes on after an onError that fails',
  async (onError) => {
    const { client, queueOf, produce, run, seen, warnings } = await start();
    const handler = ({ id }) => seen.push(id) > seen.indexOf(id) + 1 || fail('first');
    await produce([0], 1);
    (await queueOf(1, { retry: [10] })).work(handler, { onError });
    await run(client.consume('t', handler, { group: 'g', onError }));
    await run(() => seen.length === 4);
    expect(warnings).toEqual(Array(2).fill('onError failed with "Error: log" while it handled "Error: first"'));
  },
);

it('names the last failure when the wait of connect ends during an attempt', async () => {
  const { cluster, run } = await start();
  const kafka = cluster.client();
  cluster.kill(1);
  const outcome = Promise.allSettled([firstContact(kafka, 2000)]);
  await cluster.pass(1000);
  kafka.refresh = never;
  expect(await run(outcome)).toMatchObject([{ reason: { message: expect.stringContaining('connection refused') } }]);
});

it('answers check-backs beside one that hangs', async () => {
  const { cluster, client, queueOf, run } = await start();
  const queue = await queueOf(0);
  const check = (message) => (message.text() === 'hangs' ? never() : ('commit' as const));
  const sender = client.transactions('g', { check, checkAfter: '1s' });
  for (const value of ['hangs', 'next']) {
    await run(sender.send('q', value, () => 'unknown'));
    await cluster.pass(8000);
  }
  expect((await run(queue.peek())).map((message) => message.text())).toEqual(['next']);
});
