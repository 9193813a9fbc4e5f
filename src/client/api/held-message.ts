/** The messages of queues. One that this client has locked has a signal and the calls that settle it. */
import { HEADERS, headerText, readDeadLetter } from '../../message/index.ts';
import { ClientError } from '../client-error.ts';
import type { ReceivedMessage, SettleAction } from '../queue/queue-requests.ts';
import type { SettleOutcome } from '../queue/settler.ts';
import { checkOptions, milliseconds } from './arguments.ts';
import { JobAbortedError } from './job-aborted-error.ts';
import { RecordMessage } from './message.ts';
import type { DeadLetter, QueueMessage } from './queue-types.ts';
import type { Duration } from './topic-types.ts';

export type Settle = (
  received: ReceivedMessage,
  action: SettleAction,
  durationMs: number | undefined,
  done: (outcome: SettleOutcome) => void,
) => void;

export class QueuedMessage extends RecordMessage {
  readonly attempts: number;
  readonly priority: number;

  constructor(topic: string, record: Omit<ReceivedMessage, 'token' | 'lockMs'>) {
    super(topic, record.partition, record);
    this.attempts = record.attempts;
    this.priority = record.priority;
  }

  get tag(): string | null {
    return headerText(this.rawHeaders, HEADERS.tag);
  }

  get deadLetter(): DeadLetter | null {
    return readDeadLetter(this.rawHeaders);
  }

  protected override shownFields(): object {
    const { attempts, priority, tag, deadLetter } = this;
    return {
      ...super.shownFields(),
      attempts,
      priority,
      ...(tag !== null && { tag }),
      ...(deadLetter && { deadLetter }),
    };
  }
}

export class HeldMessage extends QueuedMessage implements QueueMessage {
  lockLost = false;
  readonly #received: ReceivedMessage;
  readonly #settle: Settle;
  #result: Promise<boolean> | null = null;
  /** Made on first use, since most handlers never ask for it. */
  #controller: AbortController | null = null;
  #abortReason: JobAbortedError | null = null;

  constructor(topic: string, received: ReceivedMessage, settle: Settle) {
    super(topic, received);
    this.#received = received;
    this.#settle = settle;
  }

  get signal(): AbortSignal {
    this.#controller ??= new AbortController();
    if (this.#abortReason !== null) this.#controller.abort(this.#abortReason);
    return this.#controller.signal;
  }

  get usesSignal(): boolean {
    return this.#controller !== null;
  }

  /** Its handler was told to give up through no fault of its own, so even a normal return may leave the work unfinished. */
  get wasInterrupted(): boolean {
    return this.#controller !== null && this.#abortReason !== null && this.#abortReason.kind !== 'timeout';
  }

  /** Only the first reason counts. */
  abort(reason: JobAbortedError): void {
    this.#abortReason ??= reason;
    this.#controller?.abort(this.#abortReason);
  }

  loseLock(): void {
    this.lockLost = true;
    this.abort(new JobAbortedError('lock-lost', 'the lock of the job expired, or the job was cancelled'));
  }

  ack(): Promise<boolean> {
    return (this.#result ??= this.#send('ack'));
  }

  retry(options: { readonly delay?: Duration } = {}): Promise<boolean> {
    checkOptions('retry', options, ['delay']);
    const delayMs = options.delay === undefined ? undefined : milliseconds('delay', options.delay);
    return (this.#result ??= this.#send('retry', delayMs));
  }

  reject(): Promise<boolean> {
    return (this.#result ??= this.#send('reject'));
  }

  bury(): Promise<boolean> {
    return (this.#result ??= this.#send('bury'));
  }

  async renew(): Promise<boolean> {
    const isRenewed = await this.#send('renew');
    if (!isRenewed && this.#result === null) this.loseLock();
    return isRenewed;
  }

  #send(action: SettleAction, durationMs?: number): Promise<boolean> {
    return new Promise((resolve, reject) => {
      this.#settle(this.#received, action, durationMs, (outcome) =>
        outcome instanceof ClientError ? reject(outcome) : resolve(outcome === 'ok'),
      );
    });
  }
}
