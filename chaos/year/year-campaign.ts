/**
 * One seed of the `year` profile, with the shipped retention and expiry settings. Each day takes a few virtual seconds:
 *
 * ```
 *  clients work (Y3) ─▶ sometimes a rolling restart ─▶ all wall clocks skip a day ─▶ periodic checks ─▶ expiries (Y1), sizes (Y2)
 * ```
 * The restarts follow from the seed and the shape, so a run has no decisions.
 */
import { present, seededRandom } from '../../raft/index.ts';
import { checked } from '../activity.ts';
import { SimCluster } from '../cluster/index.ts';
import { failureOf } from '../nemesis/index.ts';
import type { Failure, RunResult } from '../nemesis/index.ts';
import type { SizeSeries } from '../report/index.ts';
import { SimulationError } from '../sim/index.ts';
import { serveHttp } from '../wire/index.ts';
import { violated } from '../workload/index.ts';
import { dailyArchive, STORE_LOCATION } from './archive.ts';
import { dailyJobs } from './daily-jobs.ts';
import { Growth } from './growth.ts';
import { LiveContents, SIZES, SNAPSHOT_BYTES } from './live-contents.ts';
import { RESIDENTS } from './residents.ts';
import { drawYearShape } from './shape.ts';
import type { YearShape } from './shape.ts';
import { Site } from './site.ts';
import { SHARED_TOPICS, VISITORS } from './visitors.ts';

export const YEAR_MARKERS = {
  'fifty-restarts': 'every node was restarted 50 times',
  'thousand-visitors': '1,000 clients came once',
} as const;

const SETTINGS = [
  'protocols=all,openwire',
  'amqp.guest.loopback.only=false',
  'group.initial.rebalance.delay.ms=0',
  'log.level=info',
  `metadata.snapshot.bytes=${SNAPSHOT_BYTES}`,
];
const REOPEN_AFTER_BATCHES = 100;
/** Skipping a day does not end the grace periods after leader changes, so the last day of a lifetime may take this long. */
const LAST_DAY_MS = 20_000;
const OUTAGE_DAYS = 10;
/** For a client's work of one day. It may have to connect again after a restart. */
const WORK_MS = 10_000;

type Work = readonly [name: string, invariant: string, done: Promise<void>];

export async function yearCampaign(options: {
  readonly seed: string;
  readonly shape?: Partial<YearShape> | undefined;
}): Promise<RunResult<YearShape> & { readonly sizes: readonly SizeSeries[] }> {
  const { seed } = options;
  const shape = drawYearShape(seededRandom(seed).fork('year'), options.shape);
  const settings = shape.tiering ? [...SETTINGS, `remote.storage.location=${STORE_LOCATION}`] : SETTINGS;
  const cluster = new SimCluster({ seed, nodes: shape.nodes, voters: 3, settings, sizes: SIZES, serveHttp });
  const [{ world }, run] = [cluster, new YearRun(cluster, shape)];
  let failure: Failure | null = null;
  try {
    await run.play();
  } catch (error) {
    const found = failureOf(
      error,
      world.now(),
      error instanceof SimulationError ? error.message : world.describeFailure(error),
    );
    failure = { ...found, text: `${found.text} (day ${run.day})` };
  }
  const { faults, visits } = run;
  const restarts = (faults['restart'] ?? 0) + (faults['kill'] ?? 0);
  return {
    seed,
    shape,
    hash: world.traceHash(),
    virtualMs: world.now(),
    acked:
      cluster
        .nodes()[0]
        ?.node.hosting.all()
        .reduce((sum, { highWatermark }) => sum + highWatermark, 0) ?? 0,
    tolerated: {},
    faults,
    markers: [
      ...(restarts >= 50 * shape.nodes ? ['fifty-restarts'] : []),
      ...(visits >= 1000 ? ['thousand-visitors'] : []),
    ],
    decisions: [],
    misfits: [],
    healedAt: null,
    failure,
    sizes: run.growth.series,
  };
}

class YearRun {
  readonly growth: Growth;
  readonly faults: Record<string, number> = {};
  /** Without the days of the outage. */
  day = 0;
  visits = 0;
  readonly #cluster: SimCluster;
  readonly #shape: YearShape;
  readonly #site: Site;

  constructor(cluster: SimCluster, shape: YearShape) {
    [this.#cluster, this.#shape, this.#site, this.growth] = [cluster, shape, new Site(cluster), new Growth(cluster)];
  }

  async play(): Promise<void> {
    const [cluster, shape, site] = [this.#cluster, this.#shape, this.#site];
    for (const node of cluster.numbers()) cluster.machine(node).disk.reopenAfterBatches = REOPEN_AFTER_BATCHES;
    await cluster.startAll();
    for (const [name, configs] of Object.entries(SHARED_TOPICS)) await cluster.wait(site.createTopic(name, configs));
    const jobs = await cluster.wait(dailyJobs(site));
    const archive = shape.tiering ? [await cluster.wait(dailyArchive(site))] : [];
    const residents = new Map<string, () => Promise<void>>();
    for (const name of new Set(shape.residents))
      residents.set(name, await cluster.wait(present(RESIDENTS[name], name)(site)));
    const contents = new LiveContents(site);
    for (; this.day < shape.days; this.day += 1) {
      const returning = this.day % shape.idleDays === 0 ? [...residents] : [];
      await this.#finish([
        ['the daily worker', 'L3', jobs()],
        ...archive.map((work): Work => ['the archivist', 'L3', work()]),
        ...returning.map(([name, work]): Work => [`the idle ${name} client`, 'Y3', work()]),
        ...Array.from({ length: shape.visitors.length > 0 ? shape.visitorsPerDay : 0 }, (_, slot) => this.#visit(slot)),
      ]);
      if (this.day > 0 && this.day < shape.calmFromDay && this.day % shape.restartEveryDays === 0)
        await this.#restart();
      if (this.day === shape.outageDay && shape.faults.includes('outage')) await this.#outage();
      await this.#night(contents);
    }
  }

  #visit(slot: number): Work {
    const { visitors } = this.#shape;
    const kind = present(visitors[this.visits % visitors.length], 'a visitor');
    const name = `${kind}-${String((this.visits += 1)).padStart(6, '0')}`;
    const user = this.#site.user(`visitor${slot}`);
    const done = present(VISITORS[kind], kind)(this.#site, user, name);
    return [`the client ${name}`, 'L3', done];
  }

  async #finish(works: readonly Work[]): Promise<void> {
    const { world } = this.#cluster;
    const open = new Set(works);
    for (const work of works)
      work[2].then(
        () => open.delete(work),
        (error: unknown) => world.fail(error),
      );
    await world.run(() => open.size === 0, { milliseconds: WORK_MS });
    for (const [, invariant] of works) checked(invariant);
    for (const [name, invariant] of open) violated(invariant, `${name} was not served within ${WORK_MS} ms`);
    for (const machine of world.machines()) if (machine.name.startsWith('visitor')) machine.kill();
    // The nodes see the connections close on the same day.
    await this.#cluster.run(50);
  }

  async #restart(): Promise<void> {
    const [cluster, random] = [this.#cluster, this.#site.random('restart')];
    const ways = this.#shape.faults.filter((name) => name !== 'outage');
    for (const node of ways.length === 0 ? [] : cluster.numbers()) {
      const way = present(ways[random.below(ways.length)], 'a fault');
      this.faults[way] = (this.faults[way] ?? 0) + 1;
      if (way === 'kill') cluster.kill(node);
      else await cluster.wait(cluster.stop(node));
      cluster.launch(node);
      await this.#settle();
    }
  }

  async #outage(): Promise<void> {
    const cluster = this.#cluster;
    this.faults['outage'] = 1;
    for (const node of cluster.numbers()) cluster.kill(node);
    this.#site.skip(OUTAGE_DAYS, 'outageDays');
    cluster.startDead();
    await this.#settle();
    // The clients reconnect on the same day.
    await cluster.run(WORK_MS);
  }

  async #night(contents: LiveContents): Promise<void> {
    const [cluster, site] = [this.#cluster, this.#site];
    site.skip(1, 'days');
    await cluster.run(this.#shape.milliseconds);
    for (let ms = 0; ms < LAST_DAY_MS && site.expiries.hasOverdue(); ms += 200) await cluster.run(200);
    await this.#settle();
    site.expiries.check();
    this.growth.sample(contents.explain());
    this.growth.check();
  }

  async #settle(): Promise<void> {
    const cluster = this.#cluster;
    checked('L4');
    for (const deadline = cluster.world.now() + 60_000; !this.#site.isSettled(); await cluster.run(20))
      if (cluster.world.now() > deadline)
        violated(
          'L4',
          `the cluster has not recovered after a minute: ${cluster.ends.at(-1)?.reason ?? 'no node has ended'}`,
        );
  }
}
