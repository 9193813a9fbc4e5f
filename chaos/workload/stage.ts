/**
 * What most stories begin with: a cluster under watch, a topic, writers and readers on it.
 *
 * ```
 *  Stage ── cluster (nodes)      history (ghost state)      invariants (after every event)
 *     ├── admin                  topics, configs
 *     └── writers, readers       numbered records, everything compared
 * ```
 */
import type { Random } from '../../raft/index.ts';
import { AdminClient } from '../../src/client/index.ts';
import type { NewTopic } from '../../src/client/index.ts';
import { allIsWell, Invariants, leadersBound, judgeMetadata, Markers, recovered } from '../checkers/index.ts';
import type { Expectations, JudgedMetadata, Recovery } from '../checkers/index.ts';
import { SimCluster } from '../cluster/index.ts';
import type { SimClusterOptions } from '../cluster/index.ts';
import { BareStage } from './bare-stage.ts';
import type { BurstWriter } from './burst-writer.ts';
import { agreement } from './group-agreement.ts';
import { Violation } from './history.ts';
import { undecidedPartitions } from './undecided.ts';

/** They know their own bounds; this one only keeps a run from going on for ever. */
const ENDING_MS = 900_000;
/** A session of a group, twice the time for a rebalance, and what clients take to find their coordinator, once it leads. */
const REBALANCED_MS = 13_000;

export class Stage extends BareStage<SimCluster> {
  /** What came of them at the end; null before. */
  judgedMetadata: JudgedMetadata | null = null;
  readonly invariants: Invariants;
  readonly markers = new Markers();
  readonly admin: AdminClient;

  /** A profile that has its own rare states saves the work of looking for those of `markers`. */
  constructor({ watchesMarkers = true, ...options }: SimClusterOptions & { readonly watchesMarkers?: boolean }) {
    super(new SimCluster(options));
    this.invariants = new Invariants(this.cluster).watch();
    this.invariants.onDeclaredLoss = (name, { topicId, index }) => this.history.declareLoss(name, topicId, index);
    this.invariants.onHole = (group) => this.history.compacted.noteHole(group);
    this.invariants.onLogStart = ({ topic, topicId, index }, start, bytesLeft) => {
      const label = this.history.label(topic, topicId);
      this.history.noteLogStart(label, index, start);
      // A node is in the middle of a step: what is thrown here it would catch.
      const wrong = this.history.starts.invalid(label, index, start, bytesLeft);
      if (wrong !== null) this.cluster.world.fail(new Violation(`D1: ${wrong}`));
    };
    this.history.onAck = (record, offset) => this.invariants.durable.judgeAck(record, offset);
    if (watchesMarkers) this.markers.watch(this.cluster);
    this.admin = new AdminClient(this.cluster.client('admin'));
  }

  override get nodes(): number {
    return this.cluster.numbers().length;
  }

  override get machines(): readonly (readonly number[])[] {
    const { cluster } = this;
    return Array.from({ length: cluster.machineCount }, (_, index) => cluster.workersWith(index + 1));
  }

  override random(name: string): Random {
    return this.cluster.world.random.fork(name);
  }

  override lifeOf(node: number): string | null {
    return this.cluster.node(node)?.node.options.incarnation ?? null;
  }

  /** Who has forgotten a connection, or stood still for long, owes no answer on it. */
  override answererOf(node: number): string | null {
    const life = this.lifeOf(node);
    const machine = this.cluster.machine(node);
    return life === null ? null : `${life}/${this.cluster.world.network.forgets(machine)}/${machine.longPauses}`;
  }

  override wait<T>(work: Promise<T>): Promise<T> {
    return this.cluster.wait(work);
  }

  override until(holds: () => boolean, milliseconds: number): Promise<boolean> {
    return this.cluster.world.run(holds, { milliseconds });
  }

  override undecided(): Promise<readonly string[]> {
    return Promise.resolve(undecidedPartitions(this.cluster));
  }

  /** Starts all nodes. */
  async open(): Promise<this> {
    await this.cluster.startAll();
    return this;
  }

  /** Also waits until it is led. */
  override async topic(name: string, shape: Partial<Omit<NewTopic, 'name'>> = {}, admin = this.admin): Promise<void> {
    await super.topic(name, shape, admin);
    const led = (): boolean =>
      this.cluster
        .image()
        ?.topicsByName.get(name)
        ?.partitions.every(
          ({ leader, index }) => leader !== null && this.cluster.replica(leader, name, index)?.leading !== null,
        ) === true;
    await this.cluster.until(led, 10_000, `leaders of ${name}`);
  }

  override burst(options: Parameters<BareStage['burst']>[0]): BurstWriter {
    return super.burst({ lifeOf: (node) => this.answererOf(node), ...options });
  }

  /** From the heal on: the groups' own time does not grow with the timeouts of nodes. */
  get #rebalancedMs(): number {
    return leadersBound(this.patience) + REBALANCED_MS;
  }

  /** Undoes every fault of network, disks and machines; what is dead stays dead. */
  heal(): void {
    this.cluster.heal();
  }

  get groupsBusy(): boolean {
    return this.workers.some(({ keepsGroupsBusy }) => keepsGroupsBusy === true);
  }

  /** Heals everything, starts the dead, and checks all that must hold then. */
  async end(expected: Expectations = {}, audit?: () => Promise<void>): Promise<Recovery> {
    const { cluster } = this;
    this.heal();
    if (expected.dead === undefined) cluster.startDead();
    await this.settle();
    const living = this.members.filter(({ name }) => cluster.clientMachine(name).running);
    await agreement(this, living, this.#rebalancedMs);
    const enders = this.workers.filter(({ atEnd }) => atEnd !== undefined);
    const first = enders.length > 0 ? await recovered(cluster, { ...expected, groupsBusy: this.groupsBusy }) : null;
    for (const ender of enders) await cluster.wait(ender.atEnd?.() ?? Promise.resolve(), ENDING_MS);
    await this.quiet();
    const second = await allIsWell(cluster, this.history, expected, this.invariants.chains);
    this.judgedMetadata = judgeMetadata(this.metadata.operations());
    // The world must not run on with closed clients: their pending calls would fail.
    await audit?.();
    cluster.stopClients();
    return first ?? second;
  }
}
