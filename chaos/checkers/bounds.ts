/**
 * L6: what a process holds is bounded, whatever happens, and none of its steps is long.
 *
 * ```
 *  after every event    what one step did: sends, timers, disk operations           ── O(1): a difference of two counts
 *  every virtual second open files and bytes in the memory of each process · connections and what is planned, of all
 *                       machines together · decisions of the controller
 * ```
 * The bounds are some ten times what a day of runs has shown: what leaks grows without end, and passes any.
 */
import { nodeId } from '../../raft/index.ts';
import type { ClusterNode } from '../../src/node/index.ts';
import { DEFAULT_PEER_LIMITS } from '../../src/replication/peer/index.ts';
import { checked } from '../activity.ts';
import type { SimCluster } from '../cluster/index.ts';
import { violated } from '../workload/history.ts';

/** What a process has open besides the segments that its cache bounds: journal, checkpoints, scans, what is being closed. */
const OTHER_FILES = 100;
/** Things done in one event. */
const STEP_MAX = 2000;
/** Of each machine, clients included: ends of connections, and timers, messages and disk operations that are planned. */
const ENDS_MAX = 100;
const PLANNED_MAX = 500;
/** Bytes that a process holds for others; see {@link heldBytes}. */
const HELD_MAX: Readonly<Record<Holder, number>> = { peers: 16 << 20, clients: 64 << 20, disk: 32 << 20 };
/** A link with a bandwidth is meant to fill, so the transport's own bound applies to each. */
const NARROW_LINK_MAX = DEFAULT_PEER_LIMITS.dataQueueBytesMax + DEFAULT_PEER_LIMITS.frameBytesMax;
const SWEEP_MS = 1000;
/**
 * Records of metadata that are committed in a virtual second, over some of them: more is a node that asks for one change after the other,
 * and back. Not counted are the records that create a topic, and those that the start of a node requires: each of its replicas
 * leaves the ISR, reports its log position, and joins again.
 */
const DECISIONS_MAX = 200;
const DECISIONS_MS = 2000;

/**
 * Whom bytes in a process's memory are for: peers that have not been sent them, clients that have not taken them, a
 * disk that lacks them.
 */
export type Holder = 'peers' | 'clients' | 'disk';

/** @param numbers of all nodes */
export function heldBytes(
  { transport, clients, options }: ClusterNode,
  numbers: readonly number[],
): Readonly<Record<Holder, number>> {
  const queues = numbers.map((peer) => transport.status(nodeId(peer))?.queuedBytes ?? 0);
  return {
    peers: queues.reduce((sum, bytes) => sum + bytes, 0),
    clients: clients.responses.queued + clients.responses.reserved,
    disk: options.store.status().waitingBytes,
  };
}

export class Bounds {
  readonly #cluster: SimCluster;
  #count: number;
  #sweepAt = 0;
  /** Ends of the committed metadata at the last sweeps, the oldest first. */
  readonly #decided: { readonly at: number; readonly end: number; readonly required: number }[] = [];
  /** Every process of a node that became ready. */
  readonly #started = new WeakSet<ClusterNode>();
  readonly #topicIds = new Set<string>();
  /** The records that those starts and topics required. */
  #required = 0;
  /** False where the clients run a user's program, which may wait for and do any number of things. */
  includesClients = true;
  /** The most that was seen. */
  readonly most = { step: 0, files: 0, ends: 0, planned: 0, decisions: 0, peers: 0, clients: 0, disk: 0 };

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
    this.#count = cluster.world.trace.count;
  }

  /** After every event, with the index of the machine that it was for; below 0: none. */
  look(machine: number): void {
    const { world } = this.#cluster;
    const { count } = world.trace;
    const done = count - this.#count;
    this.#count = count;
    if (machine >= 0) checked('L6');
    if (machine >= 0 && done > this.most.step && this.#isBounded(machine)) {
      this.most.step = done;
      if (done > STEP_MAX)
        violated('L6', `${world.machines()[machine]?.name} performed ${done} operations in one event`);
    }
    this.#noteStart(this.#cluster.numberOn(machine));
    // A replay lacks the nemesis's own timers, so those must not start a sweep.
    if (machine < 0 || world.now() < this.#sweepAt) return;
    this.#sweepAt = world.now() + SWEEP_MS;
    this.#sweep();
  }

  /** After every event, because a process in a crash loop lives too briefly for the sweep to see it. */
  #noteStart(number: number): void {
    const node = this.#cluster.node(number)?.node;
    if (node === undefined || this.#started.has(node) || !this.#cluster.isReady(number)) return;
    this.#started.add(node);
    this.#required += 3 * node.hosting.all().length;
  }

  #sweep(): void {
    const { world } = this.#cluster;
    let decided = this.#decided.at(-1)?.end ?? 0;
    const narrow = this.#narrowLinks();
    for (const { node } of this.#cluster.nodes()) {
      decided = Math.max(decided, node.metadata?.replica.highWatermark ?? 0);
      const number = Number(node.options.config.node);
      const { openFiles } = this.#cluster.machine(number).disk;
      const most = node.options.config.limits.openFilesMax + OTHER_FILES;
      this.most.files = Math.max(this.most.files, openFiles);
      if (openFiles > most) violated('L6', `node ${number} has ${openFiles} files open, ${most} are allowed`);
      this.#judgeHeld(number, node, narrow);
    }
    this.#judgeDecisions(world.now(), decided);
    const machines = world.machines().length;
    const { openEnds } = world.network;
    this.most.ends = Math.max(this.most.ends, openEnds / machines);
    if (openEnds > machines * ENDS_MAX) violated('L6', `${machines} machines have ${openEnds} open sockets`);
    const { waiting } = world.scheduler;
    this.most.planned = Math.max(this.most.planned, waiting / machines);
    if (waiting <= machines * PLANNED_MAX) return;
    const counted = this.includesClients ? waiting : world.scheduler.waitingFor((machine) => this.#isBounded(machine));
    if (counted > machines * PLANNED_MAX) violated('L6', `${counted} events wait for ${machines} machines`);
  }

  #isBounded(machine: number): boolean {
    return this.includesClients || this.#cluster.numberOn(machine) !== 0;
  }

  /** The links that have a bandwidth, each as `1>2` for that from node 1 to node 2. */
  #narrowLinks(): ReadonlySet<string> {
    const cluster = this.#cluster;
    const links = cluster.world.network.links.all().filter(({ bottleneck }) => bottleneck !== null);
    return new Set(links.map(({ from, to }) => `${cluster.numberOn(from)}>${cluster.numberOn(to)}`));
  }

  #judgeHeld(number: number, node: ClusterNode, narrow: ReadonlySet<string>): void {
    const cluster = this.#cluster;
    const isNarrow = (peer: number): boolean => narrow.has(`${number}>${peer}`);
    const numbers = cluster.numbers();
    for (const peer of numbers.filter(isNarrow)) {
      const bytes = heldBytes(node, [peer]).peers;
      if (bytes > NARROW_LINK_MAX)
        violated('L6', `node ${number} holds ${bytes} bytes for node ${peer}, ${NARROW_LINK_MAX} are allowed`);
    }
    const held = heldBytes(
      node,
      numbers.filter((peer) => !isNarrow(peer)),
    );
    for (const holder of ['peers', 'clients', 'disk'] as const) {
      const bytes = held[holder];
      this.most[holder] = Math.max(this.most[holder], bytes);
      if (bytes > HELD_MAX[holder])
        violated('L6', `node ${number} holds ${bytes} bytes for its ${holder}, ${HELD_MAX[holder]} are allowed`);
    }
  }

  #judgeDecisions(at: number, end: number): void {
    for (const [id, { partitions, configs }] of this.#cluster.image()?.topicsById ?? []) {
      if (!this.#topicIds.has(id)) this.#required += 1 + partitions.length + configs.size;
      this.#topicIds.add(id);
    }
    this.#decided.push({ at, end, required: this.#required });
    const [first] = this.#decided;
    if (first === undefined || at - first.at < DECISIONS_MS) return;
    this.#decided.shift();
    const rate = ((end - first.end - (this.#required - first.required)) * 1000) / (at - first.at);
    this.most.decisions = Math.max(this.most.decisions, rate);
    if (rate > DECISIONS_MAX) violated('L6', `${Math.round(rate)} metadata records were committed per second`);
  }
}
