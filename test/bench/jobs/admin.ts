/** The admin calls of Flotilla alone: many gets and cancels at once, and the first and last page of a large backlog. */
import { connect } from '../../../src/client/connect.ts';
import type { Client, Queue } from '../../../src/client/connect.ts';
import { startBenchCluster } from '../bench-cluster.ts';
import { percentile } from '../figure.ts';
import type { Figures } from '../figure.ts';
import { emailOf } from './job-system.ts';

const [CALLS, PAGE, BULK] = [1000, 100, 10_000];

async function timed<T>(call: () => Promise<T>): Promise<readonly [ms: number, value: T]> {
  const started = performance.now();
  const value = await call();
  return [performance.now() - started, value];
}

/** The first round is a warm-up. */
async function measureCalls(client: Client, rounds: number, figures: Figures): Promise<void> {
  const queue = await client.queue('calls', { replicationFactor: 3 });
  const times = { sends: [] as number[], gets: [] as number[], cancels: [] as number[] };
  for (let round = 0; round <= rounds; round += 1) {
    const [sends, sent] = await timed(() =>
      Promise.all(Array.from({ length: CALLS }, (_, at) => queue.send(emailOf(at)))),
    );
    const [gets, jobs] = await timed(() => Promise.all(sent.map((each) => queue.get(each))));
    const [cancels, cancelled] = await timed(() => Promise.all(sent.map((each) => queue.cancel(each))));
    if (jobs.includes(null) || cancelled.includes(false)) throw new Error('a job was not found or not cancelled');
    if (round === 0) continue;
    times.sends.push(sends);
    times.gets.push(gets);
    times.cancels.push(cancels);
  }
  for (const [name, each] of Object.entries(times)) figures.add(`${CALLS} ${name}`, percentile(each, 0.5), 'ms');
  for (const name of ['gets', 'cancels'] as const)
    figures.add(`${name} / sends`, percentile(times[name], 0.5) / percentile(times.sends, 0.5), 'x');
}

/** Pages through all but the last hundred. */
async function lastCursor(queue: Queue, jobs: number): Promise<string | null> {
  let cursor: string | null = null;
  for (let left = jobs - PAGE; left > 0;) {
    const page = await queue.list({ state: 'ready', max: Math.min(left, 1000), cursor });
    if (page.cursor === null) throw new Error(`the list ended ${left} jobs early`);
    left -= page.jobs.length;
    ({ cursor } = page);
  }
  return cursor;
}

async function measurePages(client: Client, jobs: number, rounds: number, figures: Figures): Promise<void> {
  const queue = await client.queue('pages', { replicationFactor: 3 });
  // Alternating priorities give each job an index row of its own.
  for (let first = 0; first < jobs; first += BULK)
    await queue.sendBulk(
      Array.from({ length: Math.min(BULK, jobs - first) }, (_, at) => ({
        value: emailOf(first + at),
        options: { priority: at % 2 },
      })),
    );
  for (const [name, cursor] of [
    ['first', null],
    ['last', await lastCursor(queue, jobs)],
  ] as const) {
    const times: number[] = [];
    for (let round = 0; round <= rounds; round += 1) {
      const [ms, page] = await timed(() => queue.list({ state: 'ready', max: PAGE, cursor }));
      if (page.jobs.length !== Math.min(PAGE, jobs)) throw new Error(`the ${name} page has ${page.jobs.length} jobs`);
      times.push(ms);
    }
    figures.add(`${name} page of ${jobs}`, Math.max(...times), 'ms', `slowest of ${times.length}`);
  }
}

export async function measureAdmin(
  parts: { readonly calls: boolean; readonly pages: boolean },
  { backlog, rounds }: { readonly backlog: number; readonly rounds: number },
  figuresOf: (name: string) => Figures,
): Promise<void> {
  const bench = await startBenchCluster('always');
  const client = await connect(bench.cluster.bootstrap);
  try {
    if (parts.calls) await measureCalls(client, 5 * rounds, figuresOf('calls at once'));
    if (parts.pages) await measurePages(client, backlog, rounds, figuresOf('list'));
  } finally {
    await client.close();
    await bench.close();
  }
}
