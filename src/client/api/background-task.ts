/** The life cycle that consumers and workers share: they retry while the cluster is unavailable, and stop gracefully. */
import { errorSummary } from '../../message/index.ts';
import type { Clock } from '../../platform/ports/index.ts';
import { ClientError } from '../client-error.ts';
import type { KafkaClient } from '../kafka-client.ts';
import { describeError } from '../queue/thrown-error.ts';
import { checkFunction, checkOptions, milliseconds } from './arguments.ts';
import { CLOCK } from './clock-of.ts';
import type { Pacer } from './pacer.ts';
import type { ErrorListener, Runner, StopOptions } from './topics/topic-types.ts';
import type { ValueEncoder } from './value-encoder.ts';
import { Wakeup } from './wakeup.ts';

const STOP_TIMEOUT_MS = 30_000;
const RETRY_PAUSE_MS = 1000;

export function stopTimeout(options: StopOptions): number {
  checkOptions('stop', options, ['timeout']);
  return milliseconds('timeout', options.timeout ?? STOP_TIMEOUT_MS);
}

/** What the tasks of one client share. */
export interface TaskHost {
  readonly kafka: KafkaClient;
  readonly pacer: Pacer;
  readonly values: ValueEncoder;
  readonly onWarning: (message: string) => void;
}

/** A listener that throws or rejects must not end the loop that called it. */
export function guarded(listener: ErrorListener, { onWarning }: TaskHost): ErrorListener {
  const summary = (error: unknown): string => errorSummary(describeError(error));
  return (...reported) =>
    void new Promise((resolve) => resolve(listener(...reported))).catch((failure: unknown) =>
      onWarning(`onError failed with "${summary(failure)}" while it handled "${summary(reported[0])}"`),
    );
}

export abstract class BackgroundTask implements Runner {
  /** Its own connections, so that its long polls delay no other request. */
  protected readonly kafka: KafkaClient;
  protected readonly pacer: Pacer;
  protected readonly wakeup: Wakeup;
  protected readonly onError: ErrorListener;
  protected stopping = false;
  readonly done: Promise<void>;
  /** Like `done`, but never rejects. Waiting for it leaves a failure unhandled, so that it cannot pass unnoticed. */
  readonly ended: Promise<void>;
  #hasEnded = false;
  #abandoning: Promise<void> | null = null;

  constructor(host: TaskHost, onError: ErrorListener) {
    checkFunction('onError', onError);
    this.kafka = host.kafka.fork();
    this.pacer = host.pacer;
    this.wakeup = new Wakeup(this.kafka.ports.clock);
    this.onError = guarded(onError, host);
    const running = Promise.resolve().then(() => this.#runToEnd());
    this.ended = Promise.allSettled([running]).then(() => undefined);
    this.done = running.then(() => undefined);
  }

  get [CLOCK](): Clock {
    return this.kafka.ports.clock;
  }

  async stop(options: StopOptions = {}): Promise<void> {
    const timeoutMs = stopTimeout(options);
    this.stopping = true;
    this.wakeup.notify();
    if (!(await this.wakeup.until(() => this.#hasEnded, timeoutMs)))
      await (this.#abandoning ??= Promise.resolve(this.abandon()));
    await this.ended;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** Returns once `stopping` is set and the work in progress is finished, or once `kafka` is closed. */
  protected abstract run(): Promise<void>;

  /** Gives up the work in progress. */
  protected abandon(): Promise<void> | void {
    this.kafka.close();
    this.wakeup.notify();
  }

  /** Runs `step` until the task is stopped. */
  protected async repeat(step: () => Promise<void>): Promise<void> {
    while (!this.stopping) {
      try {
        await step();
      } catch (error) {
        if (!(error instanceof ClientError) || !error.retriable) throw error;
        this.onError(error);
        await this.wakeup.until(() => this.stopping, RETRY_PAUSE_MS);
      }
    }
  }

  /** Resolves once the task is told to stop, or `loop` has failed. */
  protected async untilStopping(loop: Promise<void>): Promise<void> {
    void Promise.allSettled([loop]).then(() => {
      this.stopping = true;
      this.wakeup.notify();
    });
    while (!this.stopping) await this.wakeup.wait();
  }

  async #runToEnd(): Promise<void> {
    const abandoned = new Promise<void>((resolve) => void this.kafka.onClose(resolve));
    try {
      await Promise.race([abandoned, this.run()]);
    } finally {
      this.stopping = true;
      this.#hasEnded = true;
      this.kafka.close();
      this.wakeup.notify();
    }
  }
}
