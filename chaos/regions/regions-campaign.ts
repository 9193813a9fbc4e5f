/**
 * One seed of the `regions` profile. Each pair of nodes has a link with a lasting delay and bandwidth. Clients are near every node.
 *
 * ```
 *  quiet writers ──────────────────────────────────────────────────────────────────────▶ no loss
 *  bulk writer   ▓▓▓▓▓▓ restart, crash or move ▓▓▓▓▓▓   only the copy runs   ▓▓▓▓▓▓ next step …
 * ```
 *
 * The bulk writer pauses until a copy is complete: it fills the other follower's link, so no copy could gain on it.
 */
import { present, seededRandom } from '../../raft/index.ts';
import type { Random } from '../../raft/index.ts';
import { ReassignmentAdmin } from '../../src/client/index.ts';
import type { Partition } from '../../src/cluster/metadata/index.ts';
import { checked } from '../activity.ts';
import type { SimCluster } from '../cluster/index.ts';
import { playSeeded, timeoutSettings } from '../nemesis/index.ts';
import type { RunResult } from '../nemesis/index.ts';
import { Recorder } from '../report/index.ts';
import type { NodeRecorder } from '../report/index.ts';
import type { Bottleneck } from '../sim/index.ts';
import { Stage, violated } from '../workload/index.ts';
import type { RecordWriter } from '../workload/index.ts';
import { BULK, LoadChecks, QUIET } from './load-checks.ts';
import { between, byPreference, bytesPerMs, drawRegionsShape, MODES, patienceOf, rackOf } from './shape.ts';
import type { RegionsShape, RegionsStep } from './shape.ts';

export const REGIONS_MARKERS = {
  'link-full': 'the bulk writer used four fifths of a link',
  'copy-fills-link': 'a catch-up or a move alone used four fifths of a link',
  'controller-down': 'the controller went down while the links were full',
  'bulk-isr-shrank': 'a running replica left the ISR of a bulk partition',
} as const;

const QUIET_EVERY_MS = 300;
const LOOK_MS = 250;
/** Jumbo frames, which keep the events few. */
const PACKET_BYTES = 9000;
const FULL_SHARE = 0.8;
/** As in L16, at the default timeouts. */
const JOIN_MS = 15_000;
/** What the bulk writer offers, as a multiple of what its links carry, by its acks. */
const OFFERED = { 1: 1.25, all: 4 } as const;
const SESSION_MS = 2000;
const CLIENT = { idempotent: true, requestTimeoutMs: 30_000, deliveryTimeoutMs: 300_000 };

export async function regionsCampaign(options: {
  readonly seed: string;
  readonly shape?: Partial<RegionsShape> | undefined;
  readonly onRecorder?: ((recorder: NodeRecorder) => void) | undefined;
}): Promise<RunResult<RegionsShape>> {
  const { seed } = options;
  const random = seededRandom(seed).fork('regions');
  const shape = drawRegionsShape(random.fork('shape'), options.shape);
  const patience = patienceOf(shape);
  const settings = [
    ...timeoutSettings(patience),
    `replica.lag.time.max.ms=${2000 * patience}`,
    'disk.stall.timeout.ms=20000',
    'log.level=info',
  ];
  const stage = new Stage({ seed, nodes: shape.nodes, voters: 3, settings, watchesMarkers: false });
  stage.patience = patience;
  options.onRecorder?.(new Recorder(stage));
  return playSeeded({ seed, shape }, stage, new RegionsRun(stage, shape, random));
}

class RegionsRun {
  readonly lines: string[] = [];
  readonly faults: Record<string, number> = {};
  readonly markers = new Set<keyof typeof REGIONS_MARKERS>();
  readonly #stage: Stage;
  readonly #cluster: SimCluster;
  readonly #shape: RegionsShape;
  readonly #random: Random;
  readonly #links: Bottleneck[] = [];

  constructor(stage: Stage, shape: RegionsShape, random: Random) {
    [this.#stage, this.#cluster, this.#shape, this.#random] = [stage, stage.cluster, shape, random];
  }

  async play(): Promise<void> {
    const [stage, cluster, shape] = [this.#stage, this.#cluster, this.#shape];
    this.#shapeLinks();
    for (const node of cluster.numbers()) cluster.configure(node, [`rack=${rackOf(node)}`]);
    await stage.open();
    const preference = [{ key: 'leader.preferred.racks', value: shape.preferredRacks }];
    if (shape.preferredRacks !== '')
      await stage.wait(stage.admin.alterConfigs({ kind: 'broker', node: null }, preference));
    const bulk = await this.#startClients();
    const checks = new LoadChecks(stage, shape, ({ kind, topic, node, text }) => {
      this.#note(text);
      if (kind === 'isr-shrink' && topic === BULK && cluster.isReady(node ?? 0)) this.markers.add('bulk-isr-shrank');
    });
    bulk.start();
    await this.#run(checks, shape.milliseconds, 'link-full');
    for (const [at, step] of shape.steps.entries()) {
      if (at > 0) {
        bulk.start();
        await this.#run(checks, shape.milliseconds / 2, 'link-full');
      }
      const random = this.#random.fork(`step ${at}`);
      await (step === 'move' ? this.#move(checks, random) : this.#restart(checks, step, random));
      this.faults[step] = (this.faults[step] ?? 0) + 1;
      await checks.untilQuietInSync(stage.patience * JOIN_MS);
      await this.#run(checks, shape.milliseconds / 2, 'link-full');
      await this.#untilCopied(checks, bulk);
    }
    bulk.stop();
    await checks.end();
    await stage.end({ patience: stage.patience });
  }

  #note(text: string): void {
    this.lines.push(`${this.#cluster.world.now().toFixed(1)} ${text}`);
  }

  #shapeLinks(): void {
    const cluster = this.#cluster;
    const { socketBytes, queueMs, ...shape } = this.#shape;
    const random = this.#random.fork('links');
    const pairs = cluster.numbers().flatMap((one) =>
      cluster
        .numbers()
        .slice(one)
        .map((other) => [one, other] as const),
    );
    const longest = random.below(pairs.length);
    for (const [at, [one, other]] of pairs.entries()) {
      const least = random.below(2) === 0 ? 0.1 : Math.max(0.1, shape.roundTripMs / 2);
      const roundTripMs = at === longest ? shape.roundTripMs : between(random, least, shape.roundTripMs);
      const link = {
        roundTripMs,
        mbit: at === 0 ? shape.oddMbit : shape.mbit,
        socketBytes,
        queueMs,
        packetBytes: PACKET_BYTES,
      };
      this.#links.push(...cluster.world.network.shape([cluster.machine(one)], [cluster.machine(other)], link));
      this.#note(`nodes ${one} and ${other} are ${roundTripMs} ms apart, at ${link.mbit} Mbit/s`);
    }
  }

  /** Every node is the first replica of one quiet partition of each mode. Returns the bulk writer, which has not started. */
  async #startClients(): Promise<RecordWriter> {
    const [stage, cluster] = [this.#stage, this.#cluster];
    const { nodes, bulkMode, bulkLeaders, bulkPartitions, minInsync } = this.#shape;
    const create = (topic: string, replication: string, leaders: readonly number[]): Promise<void> => {
      const assignments = leaders.map((leader) => [0, 1, 2].map((step) => ((leader + step - 1) % nodes) + 1));
      const minimum = replication === 'isr' && { 'min.insync.replicas': String(minInsync) };
      return stage.topic(topic, { assignments, configs: { replication, ...minimum } });
    };
    const partitions = bulkLeaders * bulkPartitions;
    await create(
      BULK,
      bulkMode,
      Array.from({ length: partitions }, (_, index) => (index % bulkLeaders) + 1),
    );
    for (const mode of MODES) await create(`quiet-${mode}`, mode, cluster.numbers());
    const quiet = QUIET.map((topic) =>
      stage
        .writer({
          ...CLIENT,
          name: `${topic}-writer`,
          topic,
          partitions: nodes,
          everyMs: QUIET_EVERY_MS,
          pendingMax: Infinity,
        })
        .start(),
    );
    const isSettled = (): boolean => cluster.isWhole() && quiet.every(({ acked }) => acked >= 2 * nodes);
    await cluster.until(isSettled, stage.patience * JOIN_MS, 'the first quiet writes');
    return this.#bulkWriter(partitions);
  }

  #bulkWriter(partitions: number): RecordWriter {
    const { bulkAcks: acks, recordBytes: padding, pendingMs, mbit } = this.#shape;
    const leaders = new Set(this.#partitions(BULK).map(({ replicas }) => byPreference(this.#shape, replicas)[0]));
    const recordsPerMs = (leaders.size * bytesPerMs(mbit)) / padding;
    const pace = { everyMs: 1 / (OFFERED[acks] * recordsPerMs), pendingMax: Math.ceil(pendingMs * recordsPerMs) };
    return this.#stage.writer({
      ...CLIENT,
      ...pace,
      name: 'bulk-writer',
      topic: BULK,
      partitions,
      padding,
      acks,
      idempotent: acks === 'all',
    });
  }

  /** Lets time pass, and sets `marker` if that filled a link. */
  async #run(checks: LoadChecks, milliseconds: number, marker: keyof typeof REGIONS_MARKERS | null): Promise<void> {
    const before = this.#links.map(({ sentBytes }) => sentBytes);
    await this.#cluster.run(milliseconds);
    const isFull = (link: Bottleneck, at: number): boolean =>
      link.sentBytes - (before[at] ?? 0) >= FULL_SHARE * link.bytesPerMs * milliseconds;
    if (marker !== null && this.#links.some(isFull)) this.markers.add(marker);
    checks.checkWrites();
  }

  async #restart(checks: LoadChecks, step: Exclude<RegionsStep, 'move'>, random: Random): Promise<void> {
    const [cluster, { patience }] = [this.#cluster, this.#stage];
    const node = 1 + random.below(this.#shape.nodes);
    const endOutage = checks.beginOutage(node);
    if (cluster.controller() === node) this.markers.add('controller-down');
    this.#note(`${step} of node ${node}`);
    if (step === 'crash') cluster.kill(node);
    else await this.#stage.wait(cluster.stop(node));
    await cluster.run(random.below(this.#shape.milliseconds));
    this.#note(`start of node ${node}`);
    cluster.launch(node);
    checked('L16');
    if (!(await this.#stage.until(() => cluster.isReady(node), patience * JOIN_MS)))
      violated('L16', `node ${node} is not ready ${patience * JOIN_MS} ms after its start`);
    // After a short outage, a leader may only now notice what the node has missed.
    await cluster.run(patience * SESSION_MS);
    endOutage();
  }

  /** Replaces one replica, which may be the leader, of a bulk partition and of a quiet one. */
  async #move(checks: LoadChecks, random: Random): Promise<void> {
    const cluster = this.#cluster;
    const moves = [BULK, present(QUIET[random.below(QUIET.length)], 'a topic')].map((topic) => {
      const partitions = this.#partitions(topic);
      const { index, replicas } = present(partitions[random.below(partitions.length)], 'a partition');
      const spare = present(
        cluster.numbers().find((node) => replicas.every((each) => each !== node)),
        'a spare node',
      );
      const target = (replicas as readonly number[]).with(random.below(replicas.length), spare);
      checks.moving.add(`${topic}-${index}`);
      this.#note(`move of ${topic}-${index} from ${replicas.join()} to ${target.join()}`);
      return { topic, partition: index, target };
    });
    const [refusal] = await this.#stage.wait(
      new ReassignmentAdmin(cluster.client(`mover${this.lines.length}`, { requestTimeoutMs: 30_000 })).alter(moves),
    );
    if (refusal !== undefined) violated('L7', `a move was refused: ${refusal.message}`);
  }

  #partitions(topic: string): readonly Partition[] {
    return present(this.#cluster.image()?.topicsByName.get(topic), topic).partitions;
  }

  /** L7: with the bulk writer paused, copies finish in twice the time that the narrowest link needs for the whole topic. */
  async #untilCopied(checks: LoadChecks, bulk: RecordWriter): Promise<void> {
    const cluster = this.#cluster;
    const { recordBytes, mbit, oddMbit } = this.#shape;
    bulk.stop();
    this.#note('the bulk writer pauses');
    const copyMs = ((bulk.acked + bulk.pending) * recordBytes) / bytesPerMs(Math.min(mbit, oddMbit));
    const boundMs = Math.round(2 * copyMs + this.#stage.patience * JOIN_MS);
    const deadline = cluster.world.now() + boundMs;
    const isMoving = (): boolean =>
      [BULK, ...QUIET].some((topic) => this.#partitions(topic).some(({ reassignment }) => reassignment !== undefined));
    checked('L7');
    do {
      if (cluster.world.now() >= deadline)
        violated('L7', `replicas are still behind ${boundMs} ms after the bulk writer paused`);
      await this.#run(checks, LOOK_MS, bulk.pending === 0 ? 'copy-fills-link' : null);
    } while (bulk.pending > 0 || isMoving() || !cluster.isWhole());
    // The checks poll, and may not have seen the end of a move yet.
    await this.#run(checks, LOOK_MS, null);
    checks.moving.clear();
  }
}
