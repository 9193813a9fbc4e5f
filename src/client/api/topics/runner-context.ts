/** What the partition runners of one consumer share: its handler, buffer and limits, and the calls back to it. */
import type { Timer } from '../../../platform/ports/index.ts';
import type { TopicPartition } from '../../leader-requests.ts';
import type { Pacer } from '../pacer.ts';
import type { Wakeup } from '../wakeup.ts';
import type { DeadLetters } from './dead-letters.ts';
import type { FetchBuffer } from './fetch-buffer.ts';
import type { CallSource, HandlerCall } from './handler-call.ts';
import type { HandlerSlots } from './handler-slots.ts';
import type { RunningCalls } from './running-calls.ts';
import type { ErrorListener, TopicMessage } from './topic-types.ts';

export interface RunnerContext extends Pick<CallSource, 'host' | 'needsAck' | 'endWith'> {
  readonly handle: (call: HandlerCall) => unknown;
  readonly onError: ErrorListener;
  readonly pacer: Pacer;
  readonly wakeup: Wakeup;
  readonly slots: HandlerSlots;
  readonly buffer: FetchBuffer;
  readonly running: RunningCalls;
  readonly deadLetters: DeadLetters | null;
  /** The timer ends with the consumer. */
  readonly setTimer: (delayMs: number, callback: () => void) => Timer;
  /** A stop or a rebalance is due, so no handler may start. */
  isInterrupted(): boolean;
  /** The partition is paused, or the member cannot be sure that it still has it. */
  isHeld(partition: TopicPartition): boolean;
  /** The runner is idle, or has room for another fetch. */
  onDrained(): void;
  /** Calls the user's hook once. Resolves to false after reporting its failure. */
  onDeadLetter(message: TopicMessage, error: unknown): Promise<boolean>;
}
