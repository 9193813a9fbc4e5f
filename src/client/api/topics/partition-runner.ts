/** Runs a consumer's handler on the records of one partition. Subclasses decide which records run when. */
import type { LogRecord } from '../../../../storage/batch/index.ts';
import type { TopicPartition } from '../../leader-requests.ts';
import type { CallSource } from './handler-call.ts';
import { HandlerLoop } from './handler-loop.ts';
import { PartitionState } from './partition-state.ts';
import type { RunnerContext } from './runner-context.ts';

export abstract class PartitionRunner extends PartitionState {
  readonly topic: string;
  readonly partition: number;
  protected readonly context: RunnerContext;
  protected readonly loop: HandlerLoop;

  constructor(context: RunnerContext, { topic, partition }: TopicPartition) {
    super();
    this.context = context;
    this.topic = topic;
    this.partition = partition;
    this.loop = new HandlerLoop(context, this);
  }

  /** No handler is running, and no record waits. */
  abstract get isIdle(): boolean;

  /** It should not be fetched now. */
  abstract get isFull(): boolean;

  abstract push(records: readonly LogRecord[]): void;

  /** The next fetch is at `offset`. Once all is handled, that passes transaction markers, and follows a log that has lost its end. */
  skipTo(offset: number): void {
    if (this.isIdle && !this.isCancelled) this.finishAt(offset);
  }

  /** Call it while it is idle, and then push the records from `position` on. */
  start(owner: CallSource['owner']): void {
    if (!this.begin()) {
      this.forgetFinished();
      this.loop.forgetAttempts();
    }
    this.loop.setOwner(owner);
  }

  /** It stays true until the next start: handling a record behind a dropped one would commit both. */
  mustStop(): boolean {
    if (this.isCancelled) return true;
    if (!this.context.isInterrupted()) return false;
    this.cancel();
    return true;
  }

  protected forgetFinished(): void {
    // Only a runner that finishes records out of order has anything to forget.
  }
}
