/**
 * What load must not do, on links of equal bandwidth and with timeouts that suit them.
 *
 *   L17  it causes no election, demotion or fencing
 *   L18  a quiet partition keeps its ISR
 *   L19  a quiet write takes at most two loaded round trips
 *
 * A node's outage excuses what happens to that node, and a move the elections of its partition. Leadership may go to a
 * more preferred replica. Writes get longer around such an election.
 *
 * A loaded round trip is the longest round trip plus, in each direction, the queue that `shape.ts` allows on a full link.
 */
import { checked } from '../activity.ts';
import { violated, Violation } from '../workload/index.ts';
import type { Stage } from '../workload/index.ts';
import { watchDisruptions } from './disruptions.ts';
import type { Disruption } from './disruptions.ts';
import { byPreference, loadedRoundTripMs } from './shape.ts';
import type { RegionsShape } from './shape.ts';

export const BULK = 'bulk';
export const QUIET = ['quiet-isr', 'quiet-quorum'] as const;
/** A handover and a client's search for the new leader take this many times as long as a write. */
const HANDOVER_WRITES = 4;

interface Outage {
  readonly node: number;
  readonly wasController: boolean;
  readonly from: number;
  until: number;
}

export class LoadChecks {
  /** Partitions, such as `bulk-0`. */
  readonly moving = new Set<string>();
  readonly #stage: Stage;
  readonly #shape: RegionsShape;
  readonly #isStrict: boolean;
  readonly #writeMsMax: number;
  readonly #since: number;
  readonly #outages: Outage[] = [];
  readonly #quietElections: number[] = [];
  #judgedRecords = 0;
  #isOver = false;

  /** Watches from now on. */
  constructor(stage: Stage, shape: RegionsShape, note: (disruption: Disruption) => void) {
    this.#stage = stage;
    this.#shape = shape;
    this.#isStrict = shape.oddMbit === shape.mbit;
    this.#writeMsMax = 2 * loadedRoundTripMs(shape);
    this.#since = stage.cluster.world.now();
    watchDisruptions(stage.cluster, (disruption) => {
      if (this.#isOver) return;
      note(disruption);
      this.#judge(disruption);
    });
  }

  /** The node is about to go down. The result ends the outage. */
  beginOutage(node: number): () => void {
    const { cluster } = this.#stage;
    const wasController = cluster.node(node)?.node.metadataLeader === node;
    const outage = { node, wasController, from: cluster.world.now(), until: Infinity };
    this.#outages.push(outage);
    return () => void (outage.until = cluster.world.now());
  }

  /** L18 for replicas that were down or are new: they join the quiet ISRs while the links are full. */
  async untilQuietInSync(milliseconds: number): Promise<void> {
    if (!this.#isStrict) return;
    const { cluster } = this.#stage;
    const behind = (): readonly string[] =>
      QUIET.flatMap((topic) =>
        (cluster.image()?.topicsByName.get(topic)?.partitions ?? [])
          .filter(({ isr, replicas, reassignment }) => isr.length < replicas.length || reassignment !== undefined)
          .map(({ index }) => `${topic}-${index}`),
      );
    const deadline = cluster.world.now() + milliseconds;
    while (behind().length > 0 && cluster.world.now() < deadline) await cluster.run(100);
    checked('L18');
    if (behind().length > 0)
      violated('L18', `no full ISR within ${milliseconds} ms beside the bulk traffic: ${behind().join(', ')}`);
  }

  /** L19, for the writes that are old enough to know which elections they met. */
  checkWrites(): void {
    if (!this.#isStrict) return;
    const now = this.#stage.cluster.world.now();
    const handoverMs = HANDOVER_WRITES * this.#writeMsMax;
    for (const { id, topic, partition, sentAt, outcome } of this.#stage.history.records().slice(this.#judgedRecords)) {
      if (sentAt >= now - handoverMs) return;
      this.#judgedRecords += 1;
      if (topic === BULK || sentAt < this.#since) continue;
      const endedAt = outcome.kind === 'acked' ? outcome.at : now;
      if (this.#outages.some(({ from, until }) => sentAt <= until && from <= endedAt)) continue;
      const metElection = this.#quietElections.some((at) => Math.abs(at - sentAt) <= handoverMs);
      const boundMs = metElection ? handoverMs : this.#writeMsMax;
      checked('L19');
      if (endedAt - sentAt <= boundMs) continue;
      const what = outcome.kind === 'acked' ? 'took' : 'has not succeeded after';
      const write = `${id}, sent to ${topic}-${partition} at ${sentAt.toFixed(0)} ms`;
      violated('L19', `${write}, ${what} ${Math.round(endedAt - sentAt)} ms; the bound is ${Math.round(boundMs)} ms`);
    }
  }

  /** Judges the last writes. What follows is not judged. */
  async end(): Promise<void> {
    await this.#stage.cluster.run(HANDOVER_WRITES * this.#writeMsMax);
    this.checkWrites();
    if (this.#isStrict) checked('L17');
    this.#isOver = true;
  }

  #judge(disruption: Disruption): void {
    const { kind, topic, text } = disruption;
    const { world } = this.#stage.cluster;
    if (kind === 'election' && topic !== null && topic !== BULK) this.#quietElections.push(world.now());
    if (!this.#isStrict || (kind === 'isr-shrink' && topic === BULK)) return;
    const invariant = kind === 'isr-shrink' ? 'L18' : 'L17';
    checked(invariant);
    if (!this.#isExcused(disruption)) world.fail(new Violation(`${invariant}: under load alone, ${text}`));
  }

  #isExcused({ kind, topic, partition, node }: Disruption): boolean {
    const outage = this.#outages.find(({ until }) => until === Infinity);
    if (kind === 'demotion') return false;
    if (node === null) return outage?.wasController === true;
    if (node === outage?.node) return true;
    if (kind !== 'election' || partition === null) return false;
    const order = byPreference(this.#shape, partition.replicas);
    const isReturn = partition.leader !== null && order.indexOf(partition.leader) < order.indexOf(node);
    return this.moving.has(`${topic}-${partition.index}`) || isReturn;
  }
}
