/** The operations on messages that span topics or outlive a message: redrive, half messages, lookup and trace. Any node serves them. */
import type { Caller } from '../../security/index.ts';
import type { KnownDuplicates } from '../engine/dedupe/index.ts';
import type { RedriveOptions, RedriveProgress } from '../operations/redrive.ts';
import type { CheckBack, CheckOptions, Decision, PrepareOptions } from '../rocketmq/half/index.ts';
import type { HistoryListing, HistoryOptions, ReplayOptions, ReplayProgress } from '../operations/history/index.ts';
import type { FoundMessage, TraceEvent } from '../operations/lookup/index.ts';
import type { NodeSchedules } from '../operations/schedule/index.ts';
import type { MessageId, NewMessage, Result, Source } from '../service/index.ts';
import type { BrowsedPage, BrowseOptions } from '../operations/browse.ts';
import type { SentRange } from '../operations/deduplication.ts';

export interface MessageService {
  readonly schedules: Pick<NodeSchedules, 'ambiguousZones' | 'as' | 'listUnchecked' | 'usage'>;
  /** Every call is authorized for `caller`, and denials are audited under `request`. */
  as(caller: Caller, request: string): Messages;
}

export interface Messages {
  /**
   * Moves dead letters back to the topics they came from, each exactly once. One call examines at most 1,000 messages: repeat it
   * with the returned cursor, at the rate you want. Needs READ on the queue and WRITE on each origin.
   */
  redrive(queue: string, options: RedriveOptions): Promise<Result<RedriveProgress>>;

  /** Finished and purged messages, newest first. Repeat it with the returned cursor. Needs `queue.history` and READ. */
  history(source: Source, options: HistoryOptions): Promise<Result<HistoryListing>>;
  /** Moves messages from the history back into the queue, each exactly once. Repeat it with the returned cursor. Also needs WRITE. */
  replay(source: Source, options: ReplayOptions): Promise<Result<ReplayProgress>>;
  /** Makes the finished messages unreadable. Needs what a purge needs. */
  eraseHistory(source: Source, validateOnly?: boolean): Promise<Result>;
  /** A page of unfinished messages, by partition and offset. Needs READ and feature level 3. */
  browse(source: Source, options: BrowseOptions): Promise<Result<BrowsedPage>>;

  /**
   * Stores a message that reaches `topic` only if it is committed, and returns its id. Needs WRITE on the topic. The three calls
   * for half messages need WRITE on the producer group as a transactional id.
   */
  prepare(group: string, topic: string, message: NewMessage, options?: PrepareOptions): Promise<Result<string>>;
  /** The first decision wins, and is returned. Null: it was made too long ago to be known, or the id was never issued. */
  decide(group: string, id: string, decision: Decision): Promise<Result<Decision | null>>;
  /** Waits for undecided messages of the group. Respond with `decide`, or not at all if the outcome is still unknown. */
  checkBacks(group: string, options: CheckOptions): Promise<Result<readonly CheckBack[]>>;

  /** Which of these messages were duplicates, once their verdicts are committed. Needs WRITE. */
  duplicates(topic: string, range: SentRange): Promise<Result<KnownDuplicates>>;
  /** The last job that took this id. It may be finished. Needs READ and feature level 4. */
  findJob(queue: string, jobId: string): Promise<Result<MessageId | null>>;

  /** The messages with this record key or lookup key, newest first. Needs `queue.trace=true` and READ. */
  find(topic: string, key: Uint8Array, max: number): Promise<Result<readonly FoundMessage[]>>;
  /** What happened to a message, oldest first. Needs `queue.trace=true` and READ. Shows the groups that the caller may describe. */
  trace(topic: string, id: MessageId): Promise<Result<readonly TraceEvent[]>>;
}
