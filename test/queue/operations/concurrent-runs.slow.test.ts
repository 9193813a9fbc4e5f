/** Many redrives or replays at once do no more work than each needs, and each caller gets its own result. */
import { afterEach, expect, it, vi } from 'vitest';
import { KafkaClient } from '../../../src/client/kafka-client.ts';
import { LedSubscription } from '../../../src/queue/engine/partition/led-subscription.ts';
import { withClient } from '../../rigs/job-rig.ts';

afterEach(() => vi.restoreAllMocks());

const numbers = (count) => Array.from({ length: count }, (_, at) => at);
const sum = (values) => values.reduce((all, value) => all + value, 0);
const sorted = (texts) => texts.map(Number).sort((left, right) => left - right);
const MOVED = { redriven: 1, skipped: 0 };

/** The queue `q`, whose jobs 0, 1, 2 and so on have all been settled in this way. */
async function settled({ cluster, client, run }, count, how, waitMs = 3000) {
  const queue = await run(client.queue('q', { history: '1h' }));
  const sent = await run(
    queue.sendBulk(numbers(count).map((value) => ({ value, options: { headers: { n: `${value}` } } }))),
  );
  const held = [];
  while (held.length < count) held.push(...(await run(queue.receive({ max: count, wait: '10s' }))));
  await run(held.map((job) => job[how]()));
  await cluster.run(waitMs);
  return { queue, sent };
}

function countReads() {
  const peek = vi.spyOn(LedSubscription.prototype, 'peek');
  return () => sum(peek.mock.calls.map(([offsets]) => offsets.length));
}

/** The high watermark at each further append to `q`. */
function watchReplays({ cluster }) {
  const partition = cluster.replica(cluster.leader('q', 0), 'q', 0);
  const [produce, marks] = [partition.produce.bind(partition), []];
  partition.produce = (...request) => {
    marks.push(partition.highWatermark);
    produce(...request);
  };
  return marks;
}

/** The steps that follow the first, which only fixes the range, of one replay for each set of options. */
async function replaySteps({ cluster, run }, all) {
  const { internal } = cluster.node(cluster.leader('q', 0)).node.operations;
  const step = (options, cursor) => internal.run('replay', { topic: 'q' }, { max: 1000, ...options, cursor });
  const firsts = await run(all.map((options) => step(options)));
  return run(all.map((options, at) => step(options, firsts[at].value.cursor)));
}

const only = ({ partition, offset }) => ({ ids: [{ partition, offset }] });

it('redrives one job with one request and one read, however many calls run', () =>
  withClient({ nodes: 3 }, async (story) => {
    const { queue } = await settled(story, 300, 'reject');
    const reads = countReads();
    const on = vi.spyOn(KafkaClient.prototype, 'on');
    const requests = (name) => on.mock.calls.filter(([, api]) => api.name === name).length;
    expect(await story.run(numbers(100).map(() => queue.redrive({ max: 1 })))).toEqual(numbers(100).map(() => MOVED));
    expect([requests('QueueRedrive'), requests('QueuePeek')]).toEqual([100, 5]);
    // The forwarder reads each once more.
    expect(reads()).toBeLessThanOrEqual(200);
    await story.cluster.run(3000);
    expect(sorted(await story.drain(queue))).toEqual(numbers(100));
  }));

it('takes turns on a node that does not lead the dead letters too', () =>
  withClient({ nodes: 3 }, async (story) => {
    const { cluster, run } = story;
    await settled(story, 30, 'reject');
    const { internal } = cluster.node((cluster.leader('q.dlq', 0) % 3) + 1).node.operations;
    const results = await run(numbers(20).map(() => internal.run('redrive', { topic: 'q.dlq' }, { max: 1 })));
    expect(results).toMatchObject(numbers(20).map(() => ({ value: MOVED })));
  }));

it('reads on until the filter has matched, also past a page and past large messages', () =>
  withClient({}, async (story) => {
    const { cluster, client, run, drain } = story;
    const { queue } = await settled(story, 1100, 'reject');
    const reads = countReads();
    expect(await run(queue.redrive({ max: 1, where: "n = '20'" }))).toEqual(MOVED);
    expect(reads()).toBeLessThan(2 * 21);
    const where = "n IN ('0', '20', '999', '1000', '1001', '1099')";
    expect(await run(queue.redrive({ max: 9, where }))).toEqual({ redriven: 5, skipped: 0 });
    await cluster.run(3000);
    expect(sorted(await drain(queue))).toEqual([0, 20, 999, 1000, 1001, 1099]);

    const large = await run(client.queue('large'));
    await run(numbers(12).map(() => large.send('x'.repeat(900_000), { ttl: 1 })));
    await cluster.run(10_000);
    const seen = [];
    await run(large.redrive({ max: 12, onProgress: ({ redriven }) => seen.push(redriven) }));
    expect(seen).toEqual([5, 10, 12]);
  }));

it('moves a job once that many calls name, and stops when the letters run out', () =>
  withClient({}, async (story) => {
    const { cluster, client, run, drain } = story;
    const { queue } = await settled(story, 5, 'reject');
    const [{ id }] = await run((await run(client.queue('q.dlq'))).peek({ max: 1 }));
    const moved = async (options) =>
      sum((await run(numbers(10).map(() => queue.redrive(options)))).map(({ redriven }) => redriven));
    expect([await moved({ ids: [id] }), await moved({ max: 1 })]).toEqual([1, 4]);
    await cluster.run(3000);
    expect(sorted(await drain(queue))).toEqual(numbers(5));
  }));

it('lets no redrive wait long for one that hangs, or go on in a queue that was deleted', () =>
  withClient({}, async (story) => {
    const { cluster, client, run } = story;
    await settled(story, 5, 'reject');
    const redrive = () => cluster.node(1).node.operations.internal.run('redrive', { topic: 'q.dlq' }, { max: 1 });
    const hang = Promise.withResolvers();
    const peek = vi.spyOn(LedSubscription.prototype, 'peek').mockImplementationOnce(() => hang.promise);
    const hanging = redrive();
    await cluster.until(() => peek.mock.calls.length > 0, 1000, 'the first is reading');
    expect(await cluster.wait(redrive(), 2000)).toMatchObject({ value: MOVED });
    await cluster.run(3000);
    await run(client.deleteQueue('q.dlq'));
    hang.resolve([]);
    expect(await run(hanging)).toMatchObject({ code: 'not-found' });
  }));

it.each([1, 2, 3])('gives each redrive exactly its one job through a failover, with seed %i', (seed) =>
  withClient({ nodes: 3, seed }, async (story) => {
    const { cluster, run, drain } = story;
    const { queue } = await settled(story, 150, 'reject');
    const forward = vi.spyOn(LedSubscription.prototype, 'forward');
    const calls = numbers(100).map(() => queue.redrive({ max: 1 }));
    await killDuring(cluster, 'q.dlq', () => forward.mock.calls.length >= 20 && forward.mock.calls.length < 80);
    expect(await run(calls)).toEqual(numbers(100).map(() => MOVED));
    await cluster.run(10_000);
    expect(await drain(queue)).toHaveLength(100);
  }),
);

/** The leader's followers get its last records, but it does not hear of that, so no caller is told. */
async function killDuring(cluster, topic, isUnderWay) {
  const leader = cluster.leader(topic, 0);
  for (const number of cluster.numbers())
    if (number !== leader)
      cluster.world.network.setLatency(cluster.machine(number), cluster.machine(leader), { least: 100, tail: 0 });
  await cluster.until(isUnderWay, 20_000, 'the calls are under way');
  await cluster.run(20);
  cluster.kill(leader);
}

it('appends concurrent replays in their order, without waiting for a commit in between', () =>
  withClient({ nodes: 3 }, async (story) => {
    const { queue, sent } = await settled(story, 100, 'ack');
    const marks = watchReplays(story);
    const results = await replaySteps(story, sent.toReversed().map(only));
    expect(results).toMatchObject(sent.map(() => ({ value: { replayed: 1 } })));
    expect(marks).toHaveLength(100);
    expect(new Set(marks).size).toBeLessThan(10);
    const copies = await story.run(queue.peek({ max: 100 }));
    expect(copies.map((copy) => copy.json())).toEqual(numbers(100).toReversed());
  }));

it('replays a job once that many calls name, by its id or in a range', () =>
  withClient({ nodes: 3 }, async (story) => {
    const { queue, sent } = await settled(story, 900, 'ack');
    const all = [only(sent[7]), only(sent[7]), { dryRun: true }, {}, only(sent[8]), {}, { dryRun: true }];
    const results = await replaySteps(story, all);
    expect(results.map(({ value }) => value.replayed)).toEqual([1, 0, 899, 899, 0, 0, 0]);
    expect(await story.run(queue.counts())).toMatchObject({ ready: 900 });
  }));

it('refuses only the replays that find the queue full, and keeps their jobs in the history', () =>
  withClient({ nodes: 3 }, async (story) => {
    const { client, run } = story;
    const { queue, sent } = await settled(story, 6, 'ack');
    await run(client.queue('q', { history: '1h', config: { 'queue.max.length': 4, 'queue.overflow': 'reject' } }));
    const results = await replaySteps(story, [...sent, sent[0]].map(only));
    expect(results.map(({ value, code }) => code ?? value.replayed)).toEqual([1, 1, 1, 1, 'full', 'full', 0]);
    expect(sorted((await run(queue.history())).map((job) => job.text()))).toEqual([4, 5]);
  }));

it.each([1, 2, 3])('replays and counts each job once through a failover, with seed %i', (seed) =>
  withClient({ nodes: 3, seed }, async (story) => {
    const { cluster, run, drain } = story;
    const { queue, sent } = await settled(story, 100, 'ack');
    const marks = watchReplays(story);
    const calls = sent.map((job) => queue.replay({ ids: [job] }));
    await killDuring(cluster, 'q', () => marks.length >= 20 && marks.length < 80);
    expect(await run(calls)).toEqual(sent.map(() => ({ replayed: 1, skipped: 0 })));
    expect(sorted(await drain(queue))).toEqual(numbers(100));
  }),
);

it.each(['redrive', 'replay', 'kick'])('counts each of 400 calls of %s that are in doubt at a failover', (call) =>
  withClient({ nodes: 3 }, async (story) => {
    const { cluster, run, drain } = story;
    const how = { redrive: 'reject', replay: 'ack', kick: 'bury' }[call];
    const { queue, sent } = await settled(story, 500, how);
    const topic = call === 'redrive' ? 'q.dlq' : 'q';
    const { internal } = cluster.node((cluster.leader(topic, 0) % 3) + 1).node.operations;
    const [name, count] = {
      redrive: ['redrive', 'redriven'],
      replay: ['replay', 'replayed'],
      kick: ['kickStep', 'count'],
    }[call];
    const send = (options) => internal.run(name, { topic }, { max: 1, ...options });
    const steps = await run(
      numbers(400).map(async (at) => {
        if (call === 'redrive') return { step: { run: `run-${at}`, number: 1 } };
        const options = call === 'kick' ? { state: 'buried' } : only(sent[at]);
        return { ...options, cursor: (await send(options)).value.cursor };
      }),
    );
    const counts = async () => (await run(steps.map(send))).map(({ value }) => value[count]);
    expect(await counts()).toEqual(steps.map(() => 1));
    cluster.kill(cluster.leader(topic, 0));
    await cluster.run(15_000);
    expect(await counts()).toEqual(steps.map(() => 1));
    expect(await drain(queue)).toHaveLength(400);
  }),
);

it.each(['redrive', 'replay', 'kick'])('finds every job with a %s at a leader that has committed nothing yet', (call) =>
  withClient({ nodes: 3 }, async (story) => {
    const { cluster, run } = story;
    await settled(story, 5, { redrive: 'reject', replay: 'ack', kick: 'bury' }[call], 200);
    const topic = call === 'redrive' ? 'q.dlq' : 'q';
    for (const number of cluster.numbers()) cluster.kill(number);
    for (const number of cluster.numbers()) cluster.start(number);
    const leading = () => cluster.numbers().find((number) => cluster.replica(number, topic, 0)?.leading);
    for (const from of cluster.numbers())
      for (const to of cluster.numbers())
        cluster.world.network.setLatency(cluster.machine(from), cluster.machine(to), { least: 100, tail: 0 });
    await cluster.until(leading, 60_000, 'a node leads');
    const { internal } = cluster.node(leading()).node.operations;
    const name = call === 'kick' ? 'kickStep' : call;
    const options = { max: 1000, ...(call === 'kick' && { state: 'buried' }) };
    let step = await run(internal.run(name, { topic }, options));
    if (call !== 'redrive') step = await run(internal.run(name, { topic }, { ...options, cursor: step.value.cursor }));
    expect(step).toMatchObject({ value: { [{ redrive: 'redriven', replay: 'replayed', kick: 'count' }[call]]: 5 } });
  }),
);
