/**
 * How much may be lost at once (docs/internals/invariants.md), computed from what is, not from what nodes say:
 *
 *   lossy    a power loss took unsynced data of acknowledged records, or a replica is damaged: until the node is in sync again
 *            everywhere. On fewer machines at once than any topic's `min.insync.replicas`.
 *   wiped    its disk was replaced, or a log that votes damaged, and its vote with it: until it votes everywhere with a new disk.
 *            Fewer than half of the voters that nobody has asked to remove.
 *
 * Under `flush=always` a power loss takes nothing that was acknowledged, and costs nothing.
 *
 * Beyond the budget everything is allowed, and counted.
 */
import { includesVoter, nodeId } from '../../raft/index.ts';
import { minInsyncReplicas, topicConfig } from '../../src/cluster/metadata/index.ts';
import type { MetadataImage, Partition } from '../../src/cluster/metadata/index.ts';
import type { FlushPolicy } from '../../storage/index.ts';
import type { SimCluster } from '../cluster/index.ts';

/** While a quorum partition moves, only some of its replicas vote. */
export function fewestVoters({ replicas, reassignment }: Partition): number {
  return reassignment === undefined
    ? replicas.length
    : Math.min(reassignment.original.length, reassignment.target.length);
}

export interface BudgetOptions {
  /** Of topics that set none. */
  readonly flush: FlushPolicy;
  readonly voters: number;
  /** Topics of which users know that they may lose something. */
  readonly fragile: ReadonlySet<string>;
  /** Nothing is refused. */
  readonly beyond?: boolean;
}

export class Budget {
  readonly #cluster: SimCluster;
  readonly #options: BudgetOptions;
  /** Node and the incarnation that it had when it lost something; what is damaged and still there although nobody has seen it. */
  readonly #lossy = new Map<number, { readonly before: string | null; readonly isThere: () => boolean }>();
  readonly #wiped = new Set<number>();
  /** How often each node's disk had been replaced when it was last counted as wiped. */
  readonly #wipesBefore = new Map<number, number>();
  /** Requests may take effect late, so these only grow. */
  readonly #addedVoters = new Set<number>();
  readonly #removedVoters = new Set<number>();
  /** What anybody has known: who runs at the moment may have just begun, and know little. */
  #newest: MetadataImage | null = null;
  /** How often more was allowed than the promise bears. */
  overdrawn = 0;

  constructor(cluster: SimCluster, options: BudgetOptions) {
    this.#cluster = cluster;
    this.#options = options;
    this.#image();
  }

  #image(): MetadataImage | null {
    const image = this.#cluster.image();
    if (image !== null && image.end >= (this.#newest?.end ?? 0)) this.#newest = image;
    return this.#newest;
  }

  #partitions(): readonly Partition[] {
    return [...(this.#image()?.topicsById.values() ?? [])].flatMap(({ partitions }) => partitions);
  }

  /** Whether it has a replica of a topic whose replicas vote. */
  votesInTopics(node: number): boolean {
    return this.#partitions().some(
      ({ replicas, replication }) => replication === 'quorum' && replicas.includes(nodeId(node)),
    );
  }

  isFragile(topic: string): boolean {
    return this.#options.fragile.has(topic);
  }

  /** Whether it may hold a vote in any group. */
  mayVote(node: number): boolean {
    return node <= this.#options.voters || this.#addedVoters.has(node) || this.votesInTopics(node);
  }

  /** It may be made a metadata voter; counted as one from now on. */
  mayAddVoter(node: number): boolean {
    if (this.lossy.includes(node)) return false;
    this.#addedVoters.add(node);
    return true;
  }

  /** It may be removed from the metadata voters; counted as removed from now on. */
  mayRemoveVoter(node: number): boolean {
    if (node > this.#options.voters || this.#removedVoters.has(node)) return true;
    this.#forgetReplaced();
    if (this.#wiped.size > 0 && 2 * this.#wiped.size >= this.#sureVoters - 1) return false;
    this.#removedVoters.add(node);
    return true;
  }

  get #sureVoters(): number {
    return this.#options.voters - this.#removedVoters.size;
  }

  #forgetReplaced(): void {
    for (const node of this.#wiped) {
      const isReplaced = this.#cluster.machine(node).disk.wipes > (this.#wipesBefore.get(node) ?? 0);
      if (isReplaced && !this.lossy.includes(node) && this.#votesEverywhere(node)) this.#wiped.delete(node);
    }
  }

  /** Every node has durably recorded its vote, in each group that they share. */
  #votesEverywhere(node: number): boolean {
    const own = this.#cluster.node(node);
    if (own === null) return false;
    return this.#cluster.numbers().every((other) => {
      const { metadata, hosting } = this.#cluster.node(other)?.node ?? {};
      if (!metadata || !hosting || !this.#cluster.isReady(other)) return false;
      const shared = hosting.all().filter(({ id }) => own.node.hosting.partition(id.topicId, id.index) !== null);
      return [metadata, ...shared].every(({ replica }) => {
        if (replica.core.config.policy === 'isr') return true;
        const isDurable = replica.core.log.voters.every(({ base }) => base < replica.durableEnd);
        return isDurable && includesVoter(replica.status().voters ?? [], own.store.identity);
      });
    });
  }

  /** Nodes that lack something that they had. */
  get lossy(): readonly number[] {
    for (const [node, { before, isThere }] of this.#lossy)
      if (this.#isWhole(node, before) && !isThere()) this.#lossy.delete(node);
    return [...this.#lossy.keys()];
  }

  /** Its unsynced data may be lost now; counted as lost from now on. */
  mayLosePower(node: number): boolean {
    return this.isFlushed() || this.#count(this.#cluster.workersWith(node), () => false);
  }

  /** Every topic has all that it acknowledged on disk. */
  isFlushed(): boolean {
    if (this.#options.flush !== 'always') return false;
    const image = this.#image();
    if (image === null) return true;
    const topics = [...image.topicsById.values()];
    return topics.every((topic) => (topicConfig(image, topic, 'flush') ?? 'always') === 'always');
  }

  /** What it holds may be damaged or lost now; counted from now on, as long as `isThere` says so, too. */
  maySpoil(node: number, isThere: () => boolean = () => false): boolean {
    // A power loss leaves something to be led on with; damage need not.
    if (!this.#leavesCopies(node) && !this.#mayOverdraw()) return false;
    return this.#count([node], isThere);
  }

  #count(nodes: readonly number[], isThere: () => boolean): boolean {
    if (!this.#wouldBear(nodes) && !this.#mayOverdraw()) return false;
    for (const node of nodes) {
      const earlier = this.#lossy.get(node)?.isThere ?? ((): boolean => false);
      const before = this.#cluster.node(node)?.node.options.incarnation ?? null;
      this.#lossy.set(node, { before, isThere: () => earlier() || isThere() });
    }
    return true;
  }

  /** Its disk may be replaced by an empty one; counted from now on. */
  mayWipe(node: number, isThere?: () => boolean): boolean {
    this.#forgetReplaced();
    const wiped = new Set([...this.#wiped, node]);
    const isBorne = 2 * wiped.size < this.#sureVoters && this.#leavesMajorities(wiped);
    if (!isBorne && !this.#mayOverdraw()) return false;
    if (!this.maySpoil(node, isThere)) return false;
    this.#wiped.add(node);
    this.#wipesBefore.set(node, this.#cluster.machine(node).disk.wipes);
    return true;
  }

  /** One of its logs may fail now: a replica that votes loses its vote with it. */
  mayFailLog(node: number): boolean {
    return this.votesInTopics(node) ? this.mayWipe(node) : this.maySpoil(node);
  }

  /** Its disk may be replaced by an empty one, now or later: that is counted already. */
  mayReplace(node: number): boolean {
    return this.#wiped.has(node) && this.lossy.includes(node);
  }

  #mayOverdraw(): boolean {
    if (this.#options.beyond !== true) return false;
    this.overdrawn += 1;
    return true;
  }

  #wouldBear(nodes: readonly number[]): boolean {
    const image = this.#image();
    if (image === null) return false;
    const lossy = new Set([...this.lossy, ...nodes]);
    const machines = new Set([...lossy].map((node) => this.#cluster.firstWorker(node)));
    return [...image.topicsById.values()].every((topic) =>
      topic.partitions.every((partition) =>
        this.#options.fragile.has(topic.name)
          ? this.#leavesWhole(partition, lossy)
          : machines.size < minInsyncReplicas(image, topic, partition),
      ),
    );
  }

  /** A fragile partition may lose a replica, but not all that are in sync: under `flush=always` it waits for its operator then. */
  #leavesWhole({ replicas, isr }: Partition, lossy: ReadonlySet<number>): boolean {
    return !replicas.some((replica) => lossy.has(replica)) || isr.some((member) => !lossy.has(member));
  }

  /** Of each partition, fragile or not, one replica is whole. */
  #leavesCopies(node: number): boolean {
    const lossy = new Set([...this.lossy, node]);
    return this.#partitions().every(({ replicas }) => replicas.some((replica) => !lossy.has(replica)));
  }

  /** Of the topics whose replicas vote. */
  #leavesMajorities(wiped: ReadonlySet<number>): boolean {
    const voting = this.#partitions().filter(({ replication }) => replication === 'quorum');
    return voting.every((each) => 2 * each.replicas.filter((node) => wiped.has(node)).length < fewestVoters(each));
  }

  /** It runs as another life than before, and everybody is in sync wherever it has a replica. */
  #isWhole(node: number, before: string | null): boolean {
    const image = this.#image();
    const life = this.#cluster.node(node)?.node.options.incarnation;
    if (image === null || life === undefined || life === before || !this.#cluster.isReady(node)) return false;
    const id = nodeId(node);
    if (image.brokers.get(id)?.incarnation !== life) return false;
    return [...image.topicsById.values()].every(({ partitions }) =>
      partitions.every(({ replicas, isr }) => !replicas.includes(id) || isr.length === replicas.length),
    );
  }
}
