/**
 * `npm run task -- jobs:speed [--jobs N] [--rounds N] [--concurrency N]`: jobs a second of Flotilla, on three nodes and
 * on one, and of BullMQ, without and with
 * results. One process sends in bulks and runs one worker. A round lasts from the first send until the last job is recorded as finished.
 * Then it times single jobs from send to handler, one after the other and with pauses. Last, for Flotilla alone, it times 1,000 gets and
 * cancels at once, and pages of a list of `--backlog` jobs. `--children` compares child jobs with BullMQ's flows.
 * `--tenants` times a small tenant's job behind `--jobs` of another. These two, `--latency`, `--calls` and `--pages` run only their parts.
 */
import { isDeepStrictEqual, parseArgs } from 'node:util';
import { Figures, figureTable, percentile, rounded } from '../figure.ts';
import type { Figure } from '../figure.ts';
import { measureAdmin } from './admin.ts';
import { startBullMq } from './bullmq.ts';
import { measureWaits, TREE_SHAPES } from './children.ts';
import { startFlotilla } from './flotilla.ts';
import { emailOf } from './job-system.ts';
import type { JobQueue, JobSystem } from './job-system.ts';
import { jobLatencies } from './latency.ts';
import { measureTenants } from './tenants.ts';

/** Sends in flight are so many bulks of so many jobs. */
const [LANES, BULK] = [8, 500];
/** Single jobs in a round, and the pause between them. */
const SINGLE_JOBS = [
  { name: 'one job', jobs: 3000, pauseMs: 0 },
  { name: 'one job after 10 ms', jobs: 300, pauseMs: 10 },
];

interface Load {
  readonly jobs: number;
  readonly rounds: number;
  readonly concurrency: number;
}

/** Resolves to the id of the first job. */
async function sendAll(queue: JobQueue, jobs: number): Promise<string> {
  let [next, firstId] = [0, ''];
  const lane = async (): Promise<void> => {
    while (next < jobs) {
      const first = next;
      next = Math.min(jobs, first + BULK);
      const [id = ''] = await queue.sendBulk(
        Array.from({ length: next - first }, (_, index) => emailOf(first + index)),
      );
      if (first === 0) firstId = id;
    }
  };
  await Promise.all(Array.from({ length: LANES }, lane));
  return firstId;
}

async function jobsPerSecond(queue: JobQueue, { jobs, concurrency }: Load, keepsResults: boolean): Promise<number> {
  const seen = new Uint8Array(jobs);
  let left = jobs;
  let finish = (): void => undefined;
  const finished = new Promise<void>((resolve) => (finish = resolve));
  const started = performance.now();
  const stop = queue.work(({ number }) => {
    if (seen[number] === 0) left -= 1;
    seen[number] = 1;
    if (left === 0) finish();
    return keepsResults ? { delivered: number } : undefined;
  }, concurrency);
  const firstId = await sendAll(queue, jobs);
  await finished;
  await stop();
  const seconds = (performance.now() - started) / 1000;
  const unfinished = await queue.unfinished();
  if (unfinished > 0) throw new Error(`${unfinished} jobs were handled but are not finished`);
  if (keepsResults && !isDeepStrictEqual(await queue.result(firstId), { delivered: 0 }))
    throw new Error('a result was not kept');
  return jobs / seconds;
}

/** `values` has the rounds of each system. The last one is the peer. */
function addMedians(
  systems: readonly JobSystem[],
  values: readonly number[][],
  figures: Figures,
  unit: string,
  suffix = '',
): void {
  const medians = values.map((each) => percentile(each, 0.5));
  for (const [index, { name }] of systems.entries())
    figures.add(
      name + suffix,
      medians[index] ?? Number.NaN,
      unit,
      `median of ${values[index]?.map(rounded).join(', ')}`,
    );
  for (const [index, { name }] of systems.slice(0, -1).entries())
    figures.add(`${name}${suffix}, ratio`, (medians[index] ?? Number.NaN) / (medians.at(-1) ?? Number.NaN), 'x');
}

/** The systems take turns, so that a change in the machine's speed affects both. The first round is a warm-up. */
async function compare(
  systems: readonly JobSystem[],
  load: Load,
  keepsResults: boolean,
  figures: Figures,
): Promise<void> {
  const rates = systems.map((): number[] => []);
  for (let round = 0; round <= load.rounds; round += 1)
    for (const [index, system] of systems.entries()) {
      const queue = await system.queue(`${keepsResults ? 'results' : 'plain'}-${round}`, keepsResults);
      const rate = await jobsPerSecond(queue, load, keepsResults);
      console.error(`${system.name}, ${round === 0 ? 'warm-up' : `round ${round}`}: ${rounded(rate)} jobs/s`);
      if (round > 0) rates[index]?.push(rate);
    }
  addMedians(systems, rates, figures, '/s');
}

async function compareLatency(
  systems: readonly JobSystem[],
  rounds: number,
  { jobs, pauseMs }: (typeof SINGLE_JOBS)[number],
  figures: Figures,
): Promise<void> {
  const times = systems.map((): number[][] => []);
  for (let round = 0; round <= rounds; round += 1)
    for (const [index, system] of systems.entries()) {
      const measured = await jobLatencies(await system.queue(`single-${pauseMs}-${round}`, false), jobs, pauseMs);
      if (round > 0) times[index]?.push(measured);
    }
  for (const percent of [50, 99]) {
    const byRound = times.map((each) => each.map((round) => percentile(round, percent / 100)));
    addMedians(systems, byRound, figures, 'ms', ` p${percent}`);
  }
}

/** The figures are times, so a ratio below 1 means that Flotilla is faster. */
async function compareTrees(
  systems: readonly JobSystem[],
  load: Load,
  figuresOf: (name: string) => Figures,
): Promise<void> {
  for (const [at, shape] of TREE_SHAPES.entries()) {
    const times = systems.map((): number[] => []);
    for (let round = 0; round <= load.rounds; round += 1)
      for (const [index, system] of systems.entries()) {
        const ms = await system.trees(`trees-${at}-${round}`, shape, load.concurrency);
        if (round > 0) times[index]?.push(ms);
      }
    addMedians(systems, times, figuresOf(shape.name), 'ms');
  }
}

async function main(): Promise<number> {
  const option = (value: number) => ({ type: 'string', default: String(value) }) as const;
  const { values } = parseArgs({
    options: {
      jobs: option(100_000),
      rounds: option(3),
      concurrency: option(256),
      backlog: option(1_000_000),
      latency: { type: 'boolean' },
      calls: { type: 'boolean' },
      pages: { type: 'boolean' },
      children: { type: 'boolean' },
      tenants: { type: 'boolean' },
    },
  });
  const load = {
    jobs: Number(values.jobs),
    rounds: Number(values.rounds),
    concurrency: Number(values.concurrency),
    backlog: Number(values.backlog),
  };
  if (!Object.values(load).every((value) => Number.isInteger(value) && value > 0)) {
    console.error('--jobs, --rounds, --concurrency and --backlog must be positive integers');
    return 64;
  }
  const all: Figure[] = [];
  const figuresOf = (name: string): Figures => new Figures(name, 'always', (figure) => all.push(figure));
  const isAll = [values.latency, values.calls, values.pages, values.children, values.tenants].every(
    (part) => part === undefined,
  );
  const { latency = isAll, calls = isAll, pages = isAll, children = isAll, tenants = isAll } = values;
  const systems: JobSystem[] = [];
  try {
    const starts = [() => startFlotilla(3), () => startFlotilla(1), startBullMq];
    for (const start of latency || children ? starts : []) systems.push(await start());
    for (const keepsResults of isAll ? [false, true] : [])
      await compare(systems, load, keepsResults, figuresOf(keepsResults ? 'with results' : 'no results'));
    for (const single of latency ? SINGLE_JOBS : [])
      await compareLatency(systems, load.rounds, single, figuresOf(single.name));
    if (children) await compareTrees(systems, load, figuresOf);
  } finally {
    for (const system of systems) await system.close();
  }
  if (children) await measureWaits(figuresOf('child jobs'));
  if (calls || pages) await measureAdmin({ calls, pages }, load, figuresOf);
  if (tenants) await measureTenants(load.jobs, figuresOf('limit for each key'));
  console.log(figureTable(all));
  return 0;
}

process.exitCode = await main();
