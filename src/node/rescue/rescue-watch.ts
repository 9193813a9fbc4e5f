/** A running node's part in a rescue: it acts on the note in its directory, and as the controller it has the holes repaired. */
import { millis } from '../../../raft/index.ts';
import type { NodeId } from '../../../raft/index.ts';
import type { Timer } from '../../../storage/index.ts';
import { missingSurvivors } from '../../cluster/controller/index.ts';
import type { Controller } from '../../cluster/controller/index.ts';
import { nodesText } from '../../cluster/health/index.ts';
import type { MetadataGroup } from '../../cluster/metadata-log/index.ts';
import { isBeyond, isLive, machineOf, runningRescue } from '../../cluster/metadata/index.ts';
import type { MetadataImage, Rescue, RescuedPartition } from '../../cluster/metadata/index.ts';
import type { GapRecovery } from '../../partition/index.ts';
import type { ClusterNodeOptions } from '../node-options.ts';
import { forcedQuorumIn } from './history.ts';
import { rescueNote, setRescueNote } from './note.ts';
import type { RescueNote } from './note.ts';
import { emptySurvivors, keptDirectories } from './plan.ts';

const RETRY = millis(500);

interface RescuedNode {
  readonly options: ClusterNodeOptions;
  readonly controller: Controller;
  readonly metadata: MetadataGroup | null;
  readonly metadataLeader: NodeId | null;
  image(): MetadataImage;
}

export class RescueWatch {
  readonly #node: RescuedNode;
  readonly #recovery: Pick<GapRecovery, 'run'>;
  #note: RescueNote | null;
  #onAdmitted: (() => void) | null = null;
  #isRepairing = false;
  /** Why the last repair did not end. */
  #obstacle: string | null = null;
  #timer: Timer | null = null;
  #isStopped = false;

  constructor(node: RescuedNode, recovery: Pick<GapRecovery, 'run'>) {
    this.#node = node;
    this.#recovery = recovery;
    this.#note = rescueNote(node.options.store.identity);
  }

  /** Whether logs and records that the metadata does not account for must go to the quarantine. */
  get keepsUnknownLogs(): boolean {
    return this.#note !== null || runningRescue(this.#node.image()) !== null;
  }

  /** The nodes that the rescue of this directory has declared lost. The raise to the floor does not wait for them. */
  get lostNodes(): readonly NodeId[] {
    return this.#note?.plan?.lostNodes ?? [];
  }

  /** What the controller records first. */
  planned(): Rescue | null {
    const plan = this.#note?.plan;
    if (plan === undefined) return null;
    const [awaited, lost] = [plan.survivors.map(({ node }) => node), plan.lostNodes];
    const partitions = plan.partitions.map(
      ({
        replication: _mode,
        logStart: _start,
        hasCopy: _hasCopy,
        isForced: _isForced,
        truncated: _truncated,
        ...partition
      }) => partition,
    );
    const empty = emptySurvivors(plan);
    const known = [...awaited, ...lost].filter((node) => !empty.includes(node));
    const directories = keptDirectories(plan);
    return { number: plan.number, known, lost, directories, awaited, vacant: lost, retiring: [], partitions };
  }

  /** Calls `register` unless the cluster lacks metadata that this directory had before its salvage. */
  whenAdmitted(register: () => void): void {
    if (this.#note?.metadata === undefined) return register();
    this.#onAdmitted = register;
    this.#admit(this.#node.image());
  }

  onImage(image: MetadataImage): void {
    if (this.#onAdmitted !== null) this.#admit(image);
    this.#repairNext();
  }

  onOrphansGone(): void {
    if (this.#note === null || this.#isStopped) return;
    this.#note = null;
    void setRescueNote(this.#node.options.store, null);
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  /** Sentences for the status. */
  waitsFor(image: MetadataImage): readonly string[] {
    const voter = this.#note?.plan?.metadata;
    if (voter?.isForced === true && this.#node.metadataLeader === null && voter.node !== this.#node.options.config.node)
      return [
        `the rescue waits for node ${voter.node}, which has the newest metadata: start it, with the same plan applied`,
      ];
    const rescue = runningRescue(image);
    if (rescue === null) return [];
    const missing = missingSurvivors(image, rescue);
    if (missing.length > 0)
      return [`the rescue waits for ${nodesText(missing)} to start; if one is gone for good, rescue the others again`];
    const unelected = rescue.partitions.find(({ needsElection }) => needsElection);
    const repairs = rescue.partitions.filter(({ needsRepair }) => needsRepair).length;
    const worker = rescue.vacant.find(
      (node) => machineOf(image, node) !== node && isLive(image.brokers.get(machineOf(image, node))),
    );
    const machines = [...new Set(rescue.vacant.map((node) => machineOf(image, node)))].filter(
      (machine) => !isLive(image.brokers.get(machine)),
    );
    return [
      machines.length > 0 &&
        `the rescue waits for an empty node in place of ${machines.length > 1 ? 'each of ' : ''}${nodesText(machines)}`,
      worker !== undefined &&
        `node ${machineOf(image, worker)} runs without its worker ${worker}: raise its workers setting, or run \`flotilla node decommission ${worker}\``,
      rescue.retiring.length > 0 && `the rescue is removing ${nodesText(rescue.retiring)}`,
      rescue.vacant.length === 0 &&
        unelected !== undefined &&
        `the rescue waits for a replica of ${unelected.topic}-${unelected.partition} to serve`,
      repairs > 0 &&
        `the rescue is repairing ${repairs} partition${repairs === 1 ? '' : 's'}${this.#obstacle === null ? '' : ` (${this.#obstacle})`}`,
    ].filter((line) => line !== false);
  }

  #admit(image: MetadataImage): void {
    const { metadata, metadataLeader, options } = this.#node;
    const { metadata: own, original } = this.#note ?? {};
    if (own === undefined || metadata === null || metadataLeader === null || image.term < metadata.replica.term) return;
    const register = this.#onAdmitted;
    this.#onAdmitted = null;
    const { terms, start, startTerm } = metadata.replica.core.log;
    const forced = image.forcedQuorum ?? forcedQuorumIn(start > 0 ? [{ term: startTerm, start }, ...terms] : terms);
    if (forced === null || !isBeyond(own, forced)) return register?.();
    const { node, machine } = options.config;
    options.onEnd({
      kind: 'claimed',
      message:
        `node ${node} had metadata up to offset ${own.end} before its salvage, but the cluster's quorum was forced at offset ${forced.end}. ` +
        'Joining it would lose later topics, and bring back deleted topics and users',
      next:
        `stop all nodes, and run \`flotilla cluster rescue --metadata-of ${node}\` with the data.dir of each. ` +
        `To go on without that metadata, remove this directory and repeat \`flotilla cluster salvage --node ${machine}\` with --accept-loss. ` +
        `The original is ${original}`,
    });
  }

  #repairNext(): void {
    const rescue = runningRescue(this.#node.image());
    if (rescue === null || rescue.awaited.length > 0 || this.#isRepairing || this.#isStopped) return;
    if (this.#node.controller.status().state !== 'active') return;
    const due = rescue.partitions.filter(({ needsRepair, needsElection }) => needsRepair && !needsElection);
    if (due.length === 0) return;
    this.#isRepairing = true;
    void this.#repairAll(due).then(() => {
      if (this.#isStopped) return;
      this.#timer = this.#node.options.ports.clock.setTimer(RETRY, () => {
        this.#isRepairing = false;
        this.#repairNext();
      });
    });
  }

  async #repairAll(partitions: readonly RescuedPartition[]): Promise<void> {
    const { controller, options } = this.#node;
    for (const { topic, topicId, partition, damaged: within } of partitions) {
      const { topicsById, brokers } = this.#node.image();
      const record = topicsById.get(topicId)?.partitions[partition];
      if (this.#isStopped || record?.leader == null) continue;
      // A survivor that has stopped again may have the only intact copy.
      const lost = this.#node.image().rescue?.lost ?? [];
      const unasked = record.replicas.filter((node) => lost.includes(node) && !isLive(brokers.get(node)));
      const outcome = await this.#recovery.run(record.leader, {
        topicId,
        index: partition,
        within,
        unasked,
        skipsStore: true,
      });
      // 409: nothing is damaged any more, or the damage is not what the plan named. The status shows what is left.
      const isOver = outcome.kind === 'accepted' || outcome.status === 409;
      this.#obstacle = isOver ? null : `${topic}-${partition}: ${outcome.error}`;
      if (isOver && !this.#isStopped)
        await controller.submit({
          kind: 'advance-rescue',
          controller: options.config.node,
          repaired: { topicId, partition },
        });
    }
  }
}
