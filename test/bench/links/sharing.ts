/**
 * `npm run task -- links:sharing [PATTERN] [--seconds 15] [--backlog-mb 100] [--mbit N] [--rtt MS] [--seed 1] [--events]`: what bulk
 * traffic between three simulated nodes does to quiet queues, and how much of the links it gets. Times are virtual, so they repeat
 * exactly. PATTERN selects rows, such as `catch-up quorum`. Exits with 1 if a row is outside the bounds below.
 *
 * The bulk share counts the bytes by which the followers' logs grow, so a batch that is sent twice counts once.
 */
import { parseArgs } from 'node:util';
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { watchDisruptions } from '../../../chaos/regions/index.ts';
import type { Disruption } from '../../../chaos/regions/index.ts';
import type { LinkShape } from '../../../chaos/sim/index.ts';
import { AdminClient, openClient } from '../../../src/client/index.ts';
import { MODES, printHeader, printRow, probe, quantile } from './measure.ts';
import type { Mode } from './measure.ts';

const QUIET_P99_MS_MAX = 250;
const BULK_SHARE_MIN = 0.8;
const NODES = [1, 2, 3];
const VALUE = Buffer.alloc(100_000, 'bulk');
const PENDING_RECORDS = 320;
const QUIET_EVERY_MS = 100;
const WARM_UP_MS = 3000;
const WAIT_MS = 600_000;
/** As `connect` of flotilla/client sets them. */
const CLIENT = { requestTimeoutMs: 5000, connectTimeoutMs: 3000, strictTimeouts: true };
/** The shipped sizes, in place of the simulator's small ones. */
const SETTINGS = [
  'journal.file.bytes=4MiB',
  'checkpoint.bytes=256MiB',
  'tail.max.bytes=64MiB',
  'disk.stall.timeout.ms=20000',
  'log.level=warn',
];

const { values: flags, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seconds: { type: 'string', default: '15' },
    'backlog-mb': { type: 'string', default: '100' },
    mbit: { type: 'string' },
    rtt: { type: 'string' },
    seed: { type: 'string', default: '1' },
    events: { type: 'boolean', default: false },
  },
});

function positive(name: 'seconds' | 'backlog-mb' | 'mbit' | 'rtt', fallback = Number.NaN): number {
  const value = Number(flags[name] ?? fallback);
  if (!(value > 0 && Number.isFinite(value)))
    throw new RangeError(`--${name} takes a positive number, got ${flags[name]}`);
  return value;
}

class Run {
  readonly cluster = new SimCluster({ nodes: 3, seed: flags.seed, settings: SETTINGS });
  readonly disruptions: Disruption[] = [];
  readonly #admin = new AdminClient(this.cluster.client('admin'));
  readonly #producer = openClient(this.cluster.client('bulk', { ...CLIENT, callTimeoutMs: WAIT_MS }), () => undefined);
  readonly #mode: Mode;
  #bulkPartitions = 0;
  #sent = 0;
  /** How many quiet sends began while every replica of their queue was in sync. A missing one would hide a slow link. */
  sentInSync = 0;
  readonly #probes: (() => Promise<readonly number[]>)[] = [];

  constructor(mode: Mode) {
    this.#mode = mode;
  }

  async createBulk(leaders: readonly number[]): Promise<void> {
    this.#bulkPartitions = leaders.length;
    await this.#create('bulk', leaders, {});
  }

  /** Returns a call that starts the sends. Each queue has its own client, so that they share only the nodes. */
  async createQuiet(leader: number): Promise<() => void> {
    const { cluster } = this;
    const name = `quiet-${leader}`;
    await this.#create(name, [leader], { 'queue.mode': 'queue' });
    const queue = await cluster.wait(openClient(cluster.client(name, CLIENT), () => undefined).queue(name));
    await cluster.wait(queue.send('first'));
    const send = (): Promise<unknown> => {
      if (cluster.record(name, 0)?.isr.length === NODES.length) this.sentInSync += 1;
      return queue.send('job');
    };
    return () => void this.#probes.push(probe(cluster.world, QUIET_EVERY_MS, send));
  }

  async #create(name: string, leaders: readonly number[], more: Record<string, string>): Promise<void> {
    const assignments = leaders.map((leader) => [leader, ...NODES.filter((node) => node !== leader)]);
    const configs = { replication: this.#mode, ...more };
    await this.cluster.wait(
      this.#admin.createTopic({ name, partitions: null, replicationFactor: null, assignments, configs }),
    );
    const isLed = (): boolean => leaders.every((leader, index) => this.cluster.leader(name, index) === leader);
    await this.cluster.until(isLed, WAIT_MS, `the leaders of ${name}`);
  }

  /** Keeps PENDING_RECORDS on their way while `goesOn`. */
  async produce(goesOn: (sent: number) => boolean): Promise<void> {
    const loop = async (): Promise<void> => {
      while (goesOn(this.#sent)) {
        this.#sent += 1;
        await this.#producer.produce('bulk', VALUE, { partition: this.#sent % this.#bulkPartitions });
      }
    };
    await Promise.all(Array.from({ length: PENDING_RECORDS }, loop));
  }

  bulkBytes(node: number): number {
    const ends = Array.from(
      { length: this.#bulkPartitions },
      (_, at) => this.cluster.replica(node, 'bulk', at)?.replica.durableEnd ?? 0,
    );
    return ends.reduce((sum: number, end) => sum + end, 0) * VALUE.length;
  }

  watch(): void {
    watchDisruptions(this.cluster, (disruption) => {
      this.disruptions.push(disruption);
      if (flags.events) console.log(`${this.cluster.world.now().toFixed(0)} ms: ${disruption.text}`);
    });
  }

  async quietTimes(): Promise<readonly number[]> {
    const times = await this.cluster.wait(Promise.all(this.#probes.map((end) => end())), WAIT_MS);
    return times.flat().toSorted((left, right) => left - right);
  }
}

type Link = LinkShape & { readonly mbit: number };

/** Each pair of nodes has its own link. Returns the share that the bulk traffic got of the links that leave its leaders. */
async function producerShare(
  run: Run,
  link: Link,
  leaders: readonly number[],
  milliseconds: number,
  quiet: readonly number[],
): Promise<number> {
  const { cluster } = run;
  const { world } = cluster;
  await run.createBulk(leaders);
  const starts = [];
  for (const leader of quiet) starts.push(await run.createQuiet(leader));
  for (const node of NODES) world.network.shape([cluster.machine(node)], [cluster.machine((node % 3) + 1)], link);
  await cluster.run(1000);
  run.watch();
  const end = world.now() + WARM_UP_MS + milliseconds;
  run.produce(() => world.now() < end).catch((error: unknown) => world.fail(error));
  for (const start of starts) start();
  await cluster.run(WARM_UP_MS);
  const before = copiedBytes(run, leaders.length);
  await cluster.run(milliseconds);
  return (copiedBytes(run, leaders.length) - before) / (2 * new Set(leaders).size * capacity(link, milliseconds));
}

/** The bulk bytes of all replicas but each partition's longest. */
function copiedBytes({ cluster }: Run, partitions: number): number {
  let records = 0;
  for (let index = 0; index < partitions; index += 1) {
    const ends = NODES.map((node): number => cluster.replica(node, 'bulk', index)?.replica.durableEnd ?? 0);
    records += ends.reduce((sum, end) => sum + end) - Math.max(...ends);
  }
  return records * VALUE.length;
}

/** Node 3 restarts behind one link to both others. Returns the share of that link from when it is ready until it has the backlog. */
async function catchUpShare(run: Run, link: Link): Promise<number> {
  const { cluster } = run;
  await run.createBulk([1, 2]);
  const starts = [await run.createQuiet(1), await run.createQuiet(3)];
  await cluster.wait(cluster.stop(3));
  const records = (positive('backlog-mb') * 1e6) / VALUE.length;
  await cluster.wait(
    run.produce((sent) => sent < records),
    WAIT_MS,
  );
  cluster.world.network.shape([cluster.machine(3)], [cluster.machine(1), cluster.machine(2)], link);
  run.watch();
  cluster.launch(3);
  await cluster.until(() => cluster.isReady(3), WAIT_MS, 'node 3 is ready');
  for (const start of starts) start();
  const [before, since] = [run.bulkBytes(3), cluster.world.now()];
  while (run.bulkBytes(3) < records * VALUE.length && cluster.world.now() < since + WAIT_MS) await cluster.run(20);
  return (run.bulkBytes(3) - before) / capacity(link, cluster.world.now() - since);
}

function capacity({ mbit }: Link, milliseconds: number): number {
  return mbit * 125 * milliseconds;
}

const milliseconds = 1000 * positive('seconds');
const NARROW = { mbit: positive('mbit', 50), roundTripMs: positive('rtt', 20) };
const LONG = { mbit: positive('mbit', 200), roundTripMs: positive('rtt', 100) };
const EVERY_NODE = [...NODES, ...NODES, ...NODES, ...NODES];
const CASES: readonly (readonly [string, Link, (run: Run, link: Link) => Promise<number>])[] = [
  ['producer', NARROW, (run, link) => producerShare(run, link, EVERY_NODE, milliseconds, [1, 3])],
  ['catch-up', NARROW, catchUpShare],
  // Four times the rate needs less time for as many bytes.
  ['alone', LONG, (run, link) => producerShare(run, link, [1, 1, 1, 1, 1, 1, 1, 1], milliseconds / 3, [])],
];

printHeader([
  'bulk traffic',
  'mode',
  'link',
  'quiet median',
  'quiet p99',
  'sent with a full ISR',
  'elections',
  'demotions and fencings',
  'quiet ISR shrinks',
  'bulk ISR shrinks',
  'bulk share',
]);
for (const [name, link, play] of CASES) {
  for (const mode of MODES.filter((each) => positionals.every((word) => `${name} ${each}`.includes(word)))) {
    const run = new Run(mode);
    await run.cluster.startAll();
    const share = await play(run, link);
    const disruptions = [...run.disruptions];
    const times = await run.quietTimes();
    const count = (holds: (disruption: Disruption) => boolean): number => disruptions.filter(holds).length;
    const harms = [
      count(({ kind }) => kind === 'election'),
      count(({ kind }) => kind === 'demotion' || kind === 'fencing'),
      count(({ kind, topic }) => kind === 'isr-shrink' && topic !== 'bulk'),
    ];
    const bulkShrinks = count(({ kind, topic }) => kind === 'isr-shrink' && topic === 'bulk');
    const quiet = [
      ...[0.5, 0.99].map((at) => `${Math.round(quantile(times, at))} ms`),
      `${Math.round((100 * run.sentInSync) / times.length)}%`,
    ].map((cell) => (times.length === 0 ? '' : cell));
    printRow([
      name,
      mode,
      `${link.mbit} Mbit/s, ${link.roundTripMs} ms`,
      ...quiet,
      ...harms,
      bulkShrinks,
      `${Math.round(100 * share)}%`,
    ]);
    if (quantile(times, 0.99) > QUIET_P99_MS_MAX || harms.some((harm) => harm > 0) || share < BULK_SHARE_MIN)
      process.exitCode = 1;
  }
}
