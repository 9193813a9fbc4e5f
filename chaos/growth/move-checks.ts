/** Judges every step of Autopilot as it appears in the metadata: N2, N5 to N8, N10 and N11. */
import {
  addingReplicas,
  controllerTolerance,
  isSound,
  majorityOf,
  minInsyncReplicas,
  partitionTolerance,
  requiredReplicas,
} from '../../src/cluster/metadata/index.ts';
import type { MetadataImage, Partition } from '../../src/cluster/metadata/index.ts';
import { checked } from '../activity.ts';
import { violated } from '../workload/index.ts';
import { COPY_RATE, DEAD_MS, hasUnevenBytes, hasUnevenCount, partitionsOf, REST_MS, STALE_MS } from './growth-stage.ts';
import type { GrowthStage, NamedPartition } from './growth-stage.ts';
import type { GrowthMarker } from './markers.ts';
import { StoppedWrites } from './stopped-writes.ts';

const COPIES_MAX = 4;
const RECEIVER_FILL_MAX = 0.75;
const REPAIR_FILL_MAX = 0.85;
/** A repair may pass that with copies below this share of the free space. */
const SMALL_SHARE = 0.1;
/** What one sender may exceed its rate by: the throttle's burst, and one batch. */
const BURST_BYTES = 0.2 * COPY_RATE + 6000;

/** The copies that a node has received without a break. */
interface Inflow {
  readonly since: number;
  readonly senders: Set<number | null>;
  /** By partition, its size when the copy began. */
  readonly running: Map<string, number>;
  bytes: number;
}

export class MoveChecks {
  /** What balancing has copied so far. */
  balancedBytes = 0;
  lastStepAt = 0;
  readonly #stage: GrowthStage;
  #image: MetadataImage;
  /** The voters before the change that is under way. */
  #voters: MetadataImage['voters'];
  readonly #balanced = new Map<string, { readonly at: number; readonly term: number }>();
  readonly #fencedAt = new Map<number, number>();
  /** The nodes that have been fenced for so long that they may have counted as dead. */
  readonly #missed = new Set<number>();
  /** By partition, until its first move: the nodes that did not serve when it was created. */
  readonly #createdWithout = new Map<string, readonly number[]>();
  readonly #inflows = new Map<number, Inflow>();
  readonly #writes: StoppedWrites;

  constructor(stage: GrowthStage) {
    [this.#stage, this.#image, this.#voters] = [stage, stage.image(), stage.image().voters];
    this.#writes = new StoppedWrites(stage);
    const { cluster } = stage;
    const earlier = cluster.world.afterEvent;
    cluster.world.afterEvent = (machine) => {
      earlier?.(machine);
      this.#writes.sample();
      const image = cluster.node(cluster.numberOn(machine))?.node.image();
      if (image !== undefined && image.end > this.#image.end) this.#check(image);
    };
  }

  #check(image: MetadataImage): void {
    const before = this.#image;
    this.#image = image;
    this.#noteFenced(image);
    this.#checkVoters(before, image);
    const partitions = partitionsOf(image);
    checked('N6', Number(this.#stage.mode === 'off'));
    if (this.#stage.calm !== null) checked('N5');
    for (const each of partitions) {
      const old = before.topicsById.get(each.topic.id)?.partitions[each.partition.index];
      if (old === undefined) this.#noteCreated(before, image, each);
      if (old === undefined || old === each.partition) continue;
      const [was, is] = [old.reassignment, each.partition.reassignment];
      const target = is?.target ?? each.partition.replicas;
      const isByHand = each.name === this.#stage.movesByHand && is?.goal === undefined;
      const starts = !isByHand && target.join() !== (was?.target ?? old.replicas).join();
      if (is === undefined && (was !== undefined || starts)) this.#checkCompletion(image, each, old);
      if (is === undefined || is.target.join() !== was?.target.join()) this.#writes.onEnd(image, each.name);
      if (starts) this.#checkStart(before, each, old, target);
    }
    for (const node of this.#stage.present) this.#checkInflow(node, partitions);
  }

  #noteFenced({ brokers }: MetadataImage): void {
    const now = this.#stage.now();
    for (const { node, fenced } of brokers.values()) {
      const since = this.#fencedAt.get(node) ?? now;
      if (now - since > DEAD_MS / 2) this.#missed.add(node);
      if (fenced) this.#fencedAt.set(node, since);
      else this.#fencedAt.delete(node);
    }
  }

  #noteCreated(before: MetadataImage, image: MetadataImage, { name }: NamedPartition): void {
    const away = [...before.brokers.values(), ...image.brokers.values()].flatMap((each) =>
      isSound(each) ? [] : each.node,
    );
    this.#createdWithout.set(name, away);
  }

  #checkAllowed(what: string, hasOtherCause = false): void {
    const stage = this.#stage;
    stage.note(what);
    this.lastStepAt = stage.now();
    if (stage.mode === 'off') violated('N6', `${what}, although Autopilot is off`);
    if (stage.calm !== null && !hasOtherCause) violated('N5', `${what} after ${stage.calm}`);
  }

  #checkVoters(before: MetadataImage, image: MetadataImage): void {
    const stage = this.#stage;
    const [was, is] = [before.assignedVoters, image.assignedVoters];
    if (was.length > 0 && was.join() !== is.join() && !stage.changesVoters) {
      const what = `the voters change from ${was.join()} to ${is.join()}`;
      this.#checkAllowed(what);
      checked('N2');
      if (is.length < was.length) violated('N2', what);
      stage.reached.add(is.length > was.length ? 'voters-grown' : 'voter-replaced');
    }
    const { voters } = image;
    if (voters === this.#voters || voters.length !== is.length || voters.some(({ node }) => !is.includes(node))) return;
    const [from, to] = [controllerTolerance({ ...image, voters: this.#voters }), controllerTolerance(image)];
    this.#voters = voters;
    // A new voter may have failed after it was chosen.
    if (stage.changesVoters || !is.every((node) => stage.cluster.isReady(node))) return;
    checked('N2');
    if (to < from) violated('N2', `the voters ${is.join()} survive ${to} failures, and those before them ${from}`);
  }

  /** A move that copies nothing completes in the record that starts it, and shows no goal. */
  #checkStart(before: MetadataImage, named: NamedPartition, old: Partition, target: readonly number[]): void {
    const stage = this.#stage;
    const { name, topic, partition } = named;
    const original: readonly number[] = old.reassignment?.original ?? old.replicas;
    const unnamed = target.every((node) => original.includes(node)) ? 'balance' : 'copies';
    const goal = partition.reassignment?.goal ?? (old.reassignment === undefined ? unnamed : 'cancel');
    const what = `${name} moves from ${original.join()} to ${target.join()} (${goal})`;
    const loads = goal === 'balance' ? stage.loads(before) : [];
    // The workload keeps writing, which may make a cluster uneven at any time.
    const [byBytes, byCount] = [loads.some((load) => hasUnevenBytes(load, 0.9)), loads.some(hasUnevenCount)];
    const receivers = target.filter((node) => !old.replicas.some((each) => each === node));
    // A new partition avoids a node that is away, even if that crowds a rack. N3 demands this move once the node is back.
    const away = this.#createdWithout.get(name) ?? [];
    this.#createdWithout.delete(name);
    const spreadsNew = goal === 'racks' && receivers.some((node) => away.includes(node));
    this.#checkAllowed(what, spreadsNew || (goal === 'balance' && (byBytes || byCount || this.#isBalancing())));
    if (goal === 'cancel') return void stage.reached.add('move-cancelled');
    stage.reached.add(`moved-for-${goal}` as GrowthMarker);
    checked('N2');
    if (target.length < original.length) violated('N2', what);
    if (stage.isPinned(named)) {
      checked('N7');
      const mayLeave = (node: number): boolean =>
        [stage.gone, stage.drained, this.#missed].some((set) => set.has(node));
      const grows = target.length > original.length && stage.pinnedTopics.has(topic.name);
      if (grows || original.some((node, at) => target[at] !== node && !mayLeave(node)))
        violated('N7', `the pinned partition ${what}`);
    }
    this.#checkSettings(receivers, goal, what);
    if (receivers.length > 0) this.#writes.onStart(before, this.#image, name, receivers, what);
    const staying = old.replicas.filter((node) => !this.#missed.has(node) && isSound(before.brokers.get(node)));
    const repairMax = staying.length < requiredReplicas(before, topic, old) ? 1 : REPAIR_FILL_MAX;
    const fillMax = goal === 'copies' || goal === 'drains' ? repairMax : RECEIVER_FILL_MAX;
    const isSmallFor = (node: number): boolean =>
      fillMax === REPAIR_FILL_MAX && stage.bytesOf(old) < SMALL_SHARE * stage.spareOf(node);
    for (const node of receivers) this.#checkRoom(node, isSmallFor(node) ? 1 : fillMax, what);
    if (goal !== 'balance') return;
    if (byBytes && !byCount) stage.reached.add('balanced-by-bytes');
    this.balancedBytes += receivers.length * stage.bytesOf(old);
    this.#checkRest(name, receivers.length > 0, what);
  }

  #checkSettings(receivers: readonly number[], goal: string, what: string): void {
    const stage = this.#stage;
    if (stage.shape.mixedSettings) checked('N10');
    if (!receivers.some((node) => stage.isLastResort(node))) return;
    if (goal === 'racks' || goal === 'balance') violated('N10', `${what}, to a node with other settings`);
    stage.reached.add('last-resort-used');
  }

  /** Balancing that has begun goes on below its threshold. */
  #isBalancing(): boolean {
    return [...this.#balanced.values()].some(({ at }) => at > this.#stage.now() - REST_MS / 4);
  }

  #checkRoom(node: number, fillMax: number, what: string): void {
    const stage = this.#stage;
    if (stage.now() - (stage.filledAt.get(node) ?? -Infinity) < STALE_MS) return;
    checked('N8');
    const fill = stage.fillOf(node);
    if (fill > fillMax) violated('N8', `${what}, and node ${node} is ${Math.round(100 * fill)}% full`);
  }

  /** The rest ends with the controller's term. */
  #checkRest(name: string, copies: boolean, what: string): void {
    const [last, now] = [this.#balanced.get(name), { at: this.#stage.now(), term: this.#image.term }];
    this.#balanced.set(name, now);
    if (last?.term !== now.term || !copies) return;
    checked('N8');
    if (now.at - last.at < REST_MS - STALE_MS)
      violated('N8', `${what}, ${Math.round(now.at - last.at)} ms after it was last balanced`);
    this.#stage.reached.add('balanced-again');
  }

  /** Both sides count the nodes that serve now, because one image may bring a failure together with the completion. */
  #checkCompletion(image: MetadataImage, { name, topic, partition }: NamedPartition, old: Partition): void {
    const original = old.reassignment?.original ?? old.replicas;
    if (!partition.replicas.every((node) => this.#stage.cluster.isReady(node))) return;
    const inSync = original.filter((node) => old.isr.includes(node) && image.brokers.get(node)?.fenced === false);
    const required =
      partition.replication === 'quorum'
        ? majorityOf(original)
        : minInsyncReplicas(image, topic, { replicas: original });
    const [from, to] = [inSync.length - required, partitionTolerance(image, topic, partition)];
    checked('N2');
    if (to < from)
      violated(
        'N2',
        `${name} survives ${to} failures on ${partition.replicas.join()}, and ${from} on ${original.join()}`,
      );
  }

  #checkInflow(node: number, partitions: readonly NamedPartition[]): void {
    const stage = this.#stage;
    const isNode = (each: number): boolean => each === node;
    const copies = partitions.filter(
      ({ partition }) =>
        partition.reassignment?.goal !== undefined &&
        addingReplicas(partition).some(isNode) &&
        !partition.isr.some(isNode),
    );
    const known = this.#inflows.get(node);
    if (known === undefined && copies.length === 0) return;
    const inflow: Inflow = known ?? { since: stage.now(), senders: new Set(), running: new Map(), bytes: 0 };
    // A replica that was in sync and has fallen behind is no new copy, and a node that is down may have one.
    const fresh = copies.filter(({ partition }) => stage.cluster.isReady(node) && !this.#hasRecords(node, partition));
    for (const { name, partition } of copies) {
      inflow.senders.add(partition.leader);
      if (!inflow.running.has(name) && fresh.some((each) => each.name === name))
        inflow.running.set(name, stage.bytesOf(partition));
    }
    for (const [name, bytes] of inflow.running) {
      if (copies.some((each) => each.name === name)) continue;
      inflow.running.delete(name);
      const { partition } = partitions.find((each) => each.name === name) ?? {};
      if (partition?.isr.some(isNode) === true) inflow.bytes += Math.min(bytes, stage.bytesOf(partition));
    }
    checked('N8');
    const { length } = copies.filter(({ partition }) => !this.#onlyAwaitsLeader(node, partition));
    if (length === COPIES_MAX) stage.reached.add('four-copies');
    if (length > COPIES_MAX) violated('N8', `node ${node} receives ${length} copies at once`);
    const tookMs = Math.round(stage.now() - inflow.since);
    if (inflow.bytes > (COPY_RATE * tookMs) / 1000 + inflow.senders.size * BURST_BYTES)
      violated(
        'N8',
        `node ${node} received ${inflow.bytes} bytes in ${tookMs} ms, at a limit of ${COPY_RATE} per second`,
      );
    if (copies.length === 0) this.#inflows.delete(node);
    else this.#inflows.set(node, inflow);
  }

  /** Its copy is complete, but there is no leader to report it as in sync. */
  #onlyAwaitsLeader(node: number, { topicId, index, leader, replicas }: Partition): boolean {
    const endOn = (each: number): number | undefined =>
      this.#stage.cluster.node(each)?.node.hosting.partition(topicId, index)?.logEnd;
    return leader === null && replicas.every((each) => (endOn(node) ?? -1) >= (endOn(each) ?? 0));
  }

  #hasRecords(node: number, { topicId, index }: Partition): boolean {
    return (this.#stage.cluster.node(node)?.node.hosting.partition(topicId, index)?.logEnd ?? 0) > 0;
  }
}
