/**
 * Follows the committed logs of queues and of the topics that they forward to.
 *
 * A queue deletes its log within a run, so batches are copied when a replica appends them. They are replayed in the event that
 * commits them, before any client can see their effect.
 *
 *   Q1  the log start passes no unfinished message      Q5 Q10  each forwarded record is the only copy of a committed intent
 */
import { assert, present } from '../../raft/index.ts';
import type { BatchPosition } from '../../raft/index.ts';
import { HALF_TOPIC_PREFIX } from '../../src/cluster/metadata/index.ts';
import { readDeadLetter, readOrigin } from '../../src/message/index.ts';
import type { Partition } from '../../src/partition/index.ts';
import type { NodeQueueEngine } from '../../src/queue/engine/index.ts';
import type { Cause } from '../../src/queue/engine/machine/index.ts';
import { readQueueControl } from '../../src/queue/engine/partition/control-record.ts';
import { readBatchHeader, readRecords, refuseCompressed } from '../../storage/batch/index.ts';
import type { LogRecord } from '../../storage/batch/index.ts';
import type { OffsetRange } from '../../storage/index.ts';
import { checked } from '../activity.ts';
import { violated } from '../workload/history.ts';
import { recordId } from '../workload/record-content.ts';
import { CommittedBatches } from './committed-batches.ts';
import type { CommittedLogs } from './committed-logs.ts';
import type { MarkerName } from './marker-table.ts';
import { QueueLedger } from './queue-ledger.ts';
import type { LedgerMessage, LedgerPolicy } from './queue-ledger.ts';
import { listenToQueues } from './watch-queues.ts';

export interface FollowedLog {
  readonly topic: string;
  readonly partition: number;
  /** Null for a plain topic. */
  readonly ledger: QueueLedger | null;
  /** Record ids by offset. */
  readonly ids: Map<number, string>;
  readonly batches: CommittedBatches;
  /** The highest log start of any replica. */
  start: number;
}

const MARKED_CAUSES: Readonly<Partial<Record<Cause, MarkerName>>> = {
  'lock-expired': 'queue-lock-expired',
  attempts: 'queue-limit-reached',
  redrive: 'queue-redriven',
  commit: 'half-committed',
};

export class QueueLogs {
  readonly #policies = new Map<string, LedgerPolicy | null>();
  readonly #logs = new Map<string, FollowedLog>();
  /** Checks across partitions wait for the end of the event, which may commit on both sides. */
  readonly #copies: (readonly [target: string, place: string, record: LogRecord])[] = [];
  readonly #forwarded: (readonly [topic: string, message: LedgerMessage])[] = [];
  /** By `topic-partition term@base` of a batch: the holes of the leader that wrote it. */
  readonly #holes = new Map<string, readonly OffsetRange[]>();
  readonly reached = new Set<MarkerName>();

  /** Call it before the topic exists. A null policy is for a plain topic. */
  follow(topic: string, policy: LedgerPolicy | null): void {
    this.#policies.set(topic, policy);
  }

  /** Call it when a node starts. */
  listen(engine: NodeQueueEngine): void {
    listenToQueues(engine, (topic, partition) => this.log(topic, partition)?.ledger ?? null);
  }

  all(): readonly FollowedLog[] {
    return [...this.#logs.values()];
  }

  /** Null if the topic is not followed. */
  log(topic: string, partition: number): FollowedLog | null {
    const policy = this.#policies.get(topic);
    if (policy === undefined) return null;
    const name = `${topic}-${partition}`;
    const known = this.#logs.get(name);
    if (known !== undefined) return known;
    const ledger = policy === null ? null : new QueueLedger(name, policy);
    const log = { topic, partition, ledger, ids: new Map(), batches: new CommittedBatches(name), start: 0 };
    this.#logs.set(name, log);
    return log;
  }

  ledger(topic: string, partition: number): QueueLedger {
    return present(this.log(topic, partition)?.ledger, `the ledger of ${topic}`);
  }

  onAppend(topic: string, partition: number, position: BatchPosition, bytes: Uint8Array): void {
    this.log(topic, partition)?.batches.onAppend(position, bytes);
  }

  onLeaderAppend(topic: string, partition: number, { term, base }: BatchPosition, holes: readonly OffsetRange[]): void {
    if (holes.length > 0) this.#holes.set(`${topic}-${partition} ${term}@${base}`, holes);
  }

  /** After a step of a replica. */
  check({ id, replica, failed, tier }: Partition, commits: CommittedLogs): void {
    const log = this.log(id.topic, id.index);
    const committed = log === null ? null : commits.of(replica.group);
    if (log === null || committed === null) return;
    for (const [base, batch] of log.batches.take(committed)) this.#replay(log, base, batch);
    const start = tier?.logStart ?? replica.log.logStart;
    if (failed !== null || start <= log.start) return;
    log.start = start;
    this.reached.add('queue-reclaimed');
    for (const { name, state, location } of log.ledger?.unfinished ?? [])
      if (location < log.start)
        violated('Q1', `${name} is ${state} and stored at ${location}, but the log start moved to ${log.start}`);
  }

  afterEvent(): void {
    if (this.#copies.length === 0 && this.#forwarded.length === 0) return;
    for (const [target, place, record] of this.#copies.splice(0)) this.#checkCopy(target, place, record);
    for (const [topic, { name, cause, copies }] of this.#forwarded.splice(0)) {
      const targets = this.#policies.get(topic)?.fansOutTo ?? [''];
      if ((cause === 'forwarded') !== targets.every((target) => copies.has(target)))
        violated(
          'Q5',
          `${name} was settled as ${cause}, but its committed copies are [${[...copies.values()].join(', ')}]`,
        );
    }
  }

  #replay(log: FollowedLog, base: number, batch: Buffer): void {
    const { control, maxTimestamp, term } = readBatchHeader(batch);
    if (log.ledger !== null) log.ledger.holes = this.#holes.get(`${log.ledger.name} ${term}@${base}`) ?? [];
    if (control)
      return log.ledger === null ? undefined : this.#replayControl(log.topic, log.ledger, batch, base, maxTimestamp);
    const read = readRecords(batch, refuseCompressed, Infinity);
    assert(read.kind === 'records', 'a committed batch cannot be read');
    for (const record of read.records) {
      log.ids.set(record.offset, recordId(record));
      log.ledger?.publish(record, base);
      if (readOrigin(record.headers) !== null)
        this.#copies.push([log.topic, `${log.topic}-${log.partition}@${record.offset}`, record]);
    }
  }

  #replayControl(topic: string, ledger: QueueLedger, batch: Buffer, base: number, time: number): void {
    for (const entry of readQueueControl(batch)) {
      for (const run of entry.kind === 'copy' ? entry.runs : []) {
        for (const message of ledger.compare(run, `the copy at ${base}`)) message.location = base;
        this.reached.add('queue-copied');
      }
      for (const change of entry.kind === 'changes' ? entry.changes : []) {
        for (let offset = change.first; offset <= change.last; offset += 1) {
          const message = ledger.change(offset, change, time);
          if (change.cause === 'forwarded' || change.cause === 'refused') this.#forwarded.push([topic, message]);
          const marker = MARKED_CAUSES[change.cause];
          if (marker !== undefined) this.reached.add(marker);
        }
      }
    }
  }

  #checkCopy(target: string, place: string, record: LogRecord): void {
    const { topic, partition, offset } = present(readOrigin(record.headers), 'the origin');
    const source = this.ledger(topic, partition).messages.get(offset);
    const id = recordId(record);
    checked('Q5');
    if (source?.id !== id) violated('Q5', `${place} (${id}) names ${topic}-${partition}@${offset} as its origin`);
    const key = this.#policies.get(topic)?.fansOutTo === undefined ? '' : target;
    if (source.copies.has(key))
      violated('Q5', `${source.name} was forwarded to ${source.copies.get(key)} and again to ${place}`);
    if (source.forwardCause === null)
      violated(
        topic.startsWith(HALF_TOPIC_PREFIX) ? 'Q10' : 'Q5',
        `${source.name} appeared at ${place} while it was ${source.state} (${source.cause})`,
      );
    source.copies.set(key, place);
    const letter = readDeadLetter(record.headers);
    if (letter !== null && (letter.attempts !== source.attempts || letter.reason !== source.forwardCause))
      violated(
        'Q6',
        `${place} says ${letter.reason} after ${letter.attempts} attempts; it was ${source.forwardCause} after ${source.attempts}`,
      );
  }
}
