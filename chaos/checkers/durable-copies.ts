/**
 * D8 and P10 against the platters (`platter.ts`), not against what processes say of their disks. Logs with flush=always only: what
 * others acknowledge is in the page cache.
 *
 *   D8   a log end, a vote, or an opened term that a replica takes for durable is on its machine's platter
 *   P10  the moment a client is told of acks=all, min.insync.replicas (quorum: a majority) of the platters hold the record
 *
 * A platter of a machine that is dead or got another disk counts with what it held: it was there when the answer was given. What was
 * cut since, because another leader had something else there, does not count.
 */
import { METADATA_GROUP, offset as toOffset, termBefore } from '../../raft/index.ts';
import type { GroupId } from '../../raft/index.ts';
import { minInsyncReplicas, replicationFactorOf } from '../../src/cluster/metadata/index.ts';
import { partitionGroup } from '../../src/partition/index.ts';
import type { Replica } from '../../src/replication/replica/index.ts';
import { checked } from '../activity.ts';
import type { SimCluster } from '../cluster/index.ts';
import type { Machine } from '../sim/index.ts';
import { violated } from '../workload/history.ts';
import type { SentRecord } from '../workload/history.ts';
import { Platter } from './platter.ts';

const DIRECTORY = '/data';
const JOURNAL = `${DIRECTORY}/journal/`;

export class DurableCopies {
  readonly #cluster: SimCluster;
  readonly #platters = new Map<Machine, Platter>();
  /** The smallest min.insync.replicas (quorum: replication factor) that each partition ever had: leaders may learn of a raise late. */
  readonly #least = new Map<string, number>();
  /**
   * Logs that were written under another policy, and are not known to be on the platter since `always` counts: a
   * checkpoint is under way.
   */
  readonly #catchingUp = new WeakSet<Replica['log']>();
  /** Acknowledgements that were compared with the platters. */
  judged = 0;

  constructor(cluster: SimCluster) {
    this.#cluster = cluster;
  }

  /** The replica's durable end has moved, or it has just come to be. */
  judgeEnd(number: number, name: string, { core, log, group }: Replica): void {
    // In these cases `flush` does not count.
    const syncsAll =
      core.config.policy === 'quorum' || this.#cluster.node(number)?.node.options.config.topics.flushMessages === 1;
    if (log.settings.flush !== 'always' && !syncsAll) return void this.#catchingUp.add(log);
    const platter = this.#platter(number);
    const held = platter.end(group);
    if (core.durableEnd <= held) return void this.#catchingUp.delete(log);
    if (this.#catchingUp.has(log)) return;
    const isMetadata = group === METADATA_GROUP;
    if (isMetadata && core.durableEnd <= platter.snapshotEnd()) return;
    const directory = isMetadata ? `@${METADATA_GROUP}` : `${name}.${group.slice(0, group.lastIndexOf(':'))}`;
    checked('D8');
    const termAt = (end: number): number => termBefore(core, toOffset(end)) ?? 0;
    platter.attach(group, directory, termAt);
    if (core.durableEnd <= platter.end(group)) return;
    if (!platter.segmentsHold(group, directory, core.durableEnd, termAt(core.durableEnd)))
      violated(
        'D8',
        `node ${number} considers ${name} durable below ${core.durableEnd}, but it is synced only below ${held}`,
      );
  }

  /** The replica takes its term and vote for durable. */
  judgeVote(number: number, name: string, { core, group }: Replica): void {
    const held = this.#platter(number).hardState(group);
    const { term, votedFor } = core.issued;
    const isHeld = held !== null && held.term === term && held.votedFor?.node === votedFor?.node;
    if (isHeld || (term === 0 && votedFor === null)) return;
    const says = `term ${term} with a vote for ${votedFor?.node ?? 'nobody'}`;
    const is = held === null ? 'nothing' : `term ${held.term} with a vote for ${held.votedFor?.node ?? 'nobody'}`;
    violated('D8', `node ${number} considers ${says} in ${name} durable, but its disk has ${is}`);
  }

  /** The replica, which leads an isr group, may send in its term from now on: all who hear of the term must find it again. */
  judgeTerm(number: number, name: string, { core, log, group }: Replica): void {
    if (log.settings.flush !== 'always') return;
    const held = this.#platter(number).newestTerm(group);
    if (held < core.term)
      violated('D8', `node ${number} sends in term ${core.term} of ${name}, but has persisted only term ${held}`);
  }

  /** End of the newest metadata snapshot on the node's platter; 0: none. */
  snapshotEnd(number: number): number {
    return this.#platter(number).snapshotEnd();
  }

  /** Metadata says so. */
  noteLeast(group: GroupId, least: number): void {
    if (least < (this.#least.get(group) ?? Number.POSITIVE_INFINITY)) this.#least.set(group, least);
  }

  /** A client was just told that the record is written, and kept. */
  judgeAck({ id, topic: label, partition, kept }: SentRecord, offset: number | null): void {
    if (!kept || offset === null) return;
    const image = this.#cluster.image();
    // See `History.label`.
    const [name = '', topicId = ''] = label.split('#');
    const topic = topicId === '' ? image?.topicsByName.get(name) : image?.topicsById.get(topicId);
    const record = topic?.partitions[partition];
    if (image === null || topic === undefined || record === undefined) return;
    const group = partitionGroup(topic.id, partition);
    const logs = record.replicas.flatMap((node) => this.#logOf(node, topic.id, partition) ?? []);
    // While the policy changes some replicas acknowledge what is in the page cache.
    if (logs.length === 0 || logs.some((log) => log.settings.flush !== 'always' || this.#catchingUp.has(log))) return;
    const isQuorum = record.replication === 'quorum';
    const least = isQuorum
      ? Math.floor(Math.min(replicationFactorOf(record), this.#least.get(group) ?? Infinity) / 2) + 1
      : Math.min(minInsyncReplicas(image, topic, record), this.#least.get(group) ?? record.replicas.length);
    checked('P10');
    this.judged += 1;
    const holders = this.#cluster.numbers().filter((node) => this.#held(node, group) > offset);
    if (new Set(holders.map((node) => this.#cluster.firstWorker(node))).size >= least) return;
    const ends = record.replicas.map((node) => `${node}:${this.#held(node, group)}`).join(' ');
    violated(
      'P10',
      `${id} was acknowledged in ${name}/${partition} at ${offset} and must be on ${least} disks; the synced logs end at ${ends}`,
    );
  }

  /** Null: it has no replica of it now. */
  #logOf(node: number, topicId: string, index: number): Replica['log'] | null {
    return this.#cluster.node(node)?.node.hosting.partition(topicId, index)?.replica.log ?? null;
  }

  /** A twin that has taken over the node's id holds that node's copy, on its own disk. */
  #held(number: number, group: GroupId): number {
    const twin = this.#cluster.existingTwin(number);
    return Math.max(this.#platter(number).held(group), twin === null ? 0 : this.#platterOf(twin).held(group));
  }

  #platter(number: number): Platter {
    return this.#platterOf(this.#cluster.machine(number));
  }

  #platterOf(machine: Machine): Platter {
    let platter = this.#platters.get(machine);
    if (platter === undefined) {
      const { disk } = machine;
      const made = new Platter(disk, DIRECTORY);
      platter = made;
      made.follow();
      disk.onSync = (path) => {
        if (path.startsWith(JOURNAL)) made.follow();
      };
      this.#platters.set(machine, platter);
    }
    return platter;
  }
}
