/**
 * Brings blocked and failed replicas back: reports them until the metadata agrees, and has their logs reopened.
 * `Hosting` holds their stages, and `recovery-step.ts` has the rules.
 */
import { METADATA_GROUP, millis } from '../../../raft/index.ts';
import type { GroupId } from '../../../raft/index.ts';
import { describeFailure } from '../../../storage/index.ts';
import type { Clock, LogFailure, Timer } from '../../../storage/index.ts';
import type { BrokerLife, ControllerClient, ReportFailedReplicas } from '../../cluster/controller/index.ts';
import { isOfflineReplica, partitionTier } from '../../cluster/metadata/index.ts';
import type { MetadataImage, Partition as PartitionRecord } from '../../cluster/metadata/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import { REQUEST_TIMEOUT } from '../hosting/controller-requests.ts';
import type { Hosting, RecoveringReplica } from '../hosting/hosting.ts';
import type { Partition } from '../partition.ts';
import type { Outage } from '../hosting/replica-stage.ts';
import { holdsTieredEnd } from '../tier/tiered-end.ts';
import { offlineReport, positionReport } from './log-report.ts';
import { needsReport, nextRetryAt, recoveryStep } from './recovery-step.ts';
import type { Situation } from './recovery-step.ts';

/** Before a report that did not help is repeated. */
const REPORT_AGAIN = millis(200);
/** A full disk is told at most this often. */
const FULL_AGAIN = 10_000;
/** Withheld replicas in one report. Their node has little memory to spare. */
const WITHHELD_REPORTS_MAX = 1000;

export interface FailedReplicasPorts {
  readonly self: BrokerLife;
  readonly client: Pick<ControllerClient, 'ask'>;
  readonly clock: Clock;
  readonly sink: LogSink;
  readonly hosting: Pick<
    Hosting,
    'recovering' | 'outages' | 'takeOffline' | 'reopen' | 'rebuild' | 'withheld' | 'isLossy'
  >;
  readonly image: () => MetadataImage;
  /** The metadata log has failed: the process must end. */
  readonly fatal: (reason: string) => void;
}

type Report = ReportFailedReplicas['replicas'][number];

export class FailedReplicas {
  readonly #ports: FailedReplicasPorts;
  /** The last advice that was logged. */
  readonly #advised = new WeakMap<Partition, string>();
  #reporting = false;
  #timer: Timer | null = null;
  #timerDue = 0;
  #fullToldAt = Number.NEGATIVE_INFINITY;
  #stopped = false;

  constructor(ports: FailedReplicasPorts) {
    this.#ports = ports;
  }

  /** Failures since the start of the node. */
  get total(): number {
    return this.#ports.hosting.outages;
  }
  /** Replicas that are offline now. */
  get offline(): number {
    const withheld = [...this.#ports.hosting.withheld.replicas().values()].flat();
    return this.#ports.hosting.recovering().filter(({ state }) => state.outage !== null).length + withheld.length;
  }

  /** Whether the applied metadata still counts on one of them. */
  get hasUnreported(): boolean {
    if (this.#unreportedWithheld().length > 0) return true;
    const replicas = this.#ports.hosting.recovering();
    return replicas.some((replica) => replica.state.outage !== null && needsReport(this.#situation(replica)));
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
  }

  /** The store says: this log has failed. A full disk, or a want of file handles, takes nothing offline: the log goes on by itself. */
  onLogFailure(group: GroupId, failure: LogFailure): void {
    const reason = describeFailure(failure);
    if (failure.kind === 'full') return this.#tellFull(reason);
    if (group === METADATA_GROUP) return this.#ports.fatal(`the metadata log has failed: ${reason}`);
    // If it is not hosted yet, whoever opens it sees that it has failed.
    this.#ports.hosting.takeOffline(group, reason);
  }

  /** Its log contradicts its leader's. */
  onViolation(partition: Partition, violation: string): void {
    this.#ports.hosting.takeOffline(partition.replica.group, `contradicts its leader: ${violation}`);
  }

  /** A disk can take thousands of replicas offline at once, so they share one pass. */
  onChange(): void {
    this.#lookAgain(0);
  }

  /** After hosting has applied it. */
  onImage(): void {
    this.#look();
  }

  #tellFull(reason: string): void {
    const now = this.#ports.clock.now();
    if (now - this.#fullToldAt < FULL_AGAIN) return;
    this.#fullToldAt = now;
    this.#ports.sink.log('error', 'storage is not writable: rejecting produce requests', { reason });
  }

  #situation({ record, state }: RecoveringReplica): Situation {
    const { self, image, clock } = this.#ports;
    return { self: self.node, image: image(), record, state, now: clock.now() };
  }

  /** Does what metadata allows. */
  #look(): void {
    if (this.#stopped) return;
    const reports: Report[] = [];
    for (const replica of this.#ports.hosting.recovering()) {
      const situation = this.#situation(replica);
      const { outage, isReopening } = replica.state;
      if (needsReport(situation)) reports.push(reportOf(replica, situation.image));
      if (outage !== null && !isReopening) this.#recover(replica.partition, situation, outage);
    }
    for (const record of this.#unreportedWithheld().slice(0, WITHHELD_REPORTS_MAX)) {
      const { topicId, index, version } = record;
      reports.push({ topicId, partition: index, version, log: offlineReport(this.#ports.hosting.isLossy(record)) });
    }
    if (reports.length > 0) this.#report(reports);
  }

  /** A withheld replica has lost nothing, so it is reported like a blocked one. */
  #unreportedWithheld(): readonly PartitionRecord[] {
    const { hosting, self } = this.#ports;
    return [...hosting.withheld.replicas().values()]
      .flat()
      .filter((record) => record.leader === self.node || !isOfflineReplica(record, self.node));
  }

  #recover(partition: Partition, situation: Situation, outage: Outage): void {
    const { action, notBefore = 0, advice } = recoveryStep(situation, outage);
    const delay = Math.max(notBefore, nextRetryAt(situation)) - situation.now;
    const { hosting, sink } = this.#ports;
    const place = { topic: partition.id.topic, partition: partition.id.index };
    if (action === 'rebuild' && delay <= 0) sink.log('warn', 'rebuilding replica from its leader', place);
    if (action !== 'wait' && delay <= 0) return hosting[action](partition.replica.group);
    if (action !== 'wait') this.#lookAgain(delay);
    if (advice === undefined || this.#advised.get(partition) === advice) return;
    this.#advised.set(partition, advice);
    sink.log('error', 'replica stays offline', { ...place, next: advice });
  }

  #report(replicas: readonly Report[]): void {
    if (this.#reporting) return;
    this.#reporting = true;
    const { client, self } = this.#ports;
    void client.ask({ kind: 'report-failed-replicas', ...self, replicas }, REQUEST_TIMEOUT, 'repeatable').then(() => {
      this.#reporting = false;
      // What the answer did is known when it is applied; an overtaken report is repeated with what is known then.
      this.#lookAgain(REPORT_AGAIN);
    });
  }

  #lookAgain(delay: number): void {
    const { clock } = this.#ports;
    const due = clock.now() + delay;
    if (this.#stopped || (this.#timer !== null && this.#timerDue <= due)) return;
    this.#timer?.cancel();
    this.#timerDue = due;
    this.#timer = clock.setTimer(millis(Math.ceil(delay)), () => {
      this.#timer = null;
      this.#look();
    });
  }
}

function reportOf(
  { record: { topicId, index, version }, state, partition: { replica } }: RecoveringReplica,
  image: MetadataImage,
): Report {
  const place = { topicId, partition: index, version };
  if (state.stage === 'failed') return place;
  const { log, core } = replica;
  if (state.stage === 'blocked') return { ...place, log: offlineReport(log.lossy) };
  const report = positionReport(log, core.log.terms.at(-1)?.term ?? core.log.startTerm, core.matched);
  const tier = partitionTier(image, topicId, index);
  // Otherwise a partition's only replica would be elected, and fail, again and again.
  return { ...place, log: tier === null || holdsTieredEnd(replica, tier) ? report : { ...report, lossy: true } };
}
