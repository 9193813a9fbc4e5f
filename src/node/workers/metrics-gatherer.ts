/** Collects the metrics of all workers for one scrape. A worker that does not answer in time is left out. */
import { millis } from '../../../raft/index.ts';
import type { Clock, Timer } from '../../../storage/index.ts';
import { counter, gauge } from '../../platform/metrics/index.ts';
import type { MetricSample } from '../../platform/metrics/index.ts';

const TIMEOUT = millis(3000);

export interface MeteredWorker {
  readonly index: number;
  readonly isOpen: boolean;
  readonly isReady: boolean;
  readonly restarts: number;
}

export interface GathererOptions {
  readonly clock: Clock;
  readonly workers: readonly MeteredWorker[];
  readonly ask: (worker: number) => void;
  readonly onGathered: (samples: readonly MetricSample[]) => void;
}

export class MetricsGatherer {
  readonly #options: GathererOptions;
  /** Outlasts a scrape, so that requests do not pile up for a stalled worker. */
  readonly #asked = new Set<number>();
  readonly #answers = new Map<number, readonly MetricSample[]>();
  #timer: Timer | null = null;

  constructor(options: GathererOptions) {
    this.#options = options;
  }

  /** A request during a scrape shares its result. */
  gather(): void {
    const { clock, workers, ask } = this.#options;
    this.#timer ??= clock.setTimer(TIMEOUT, () => this.#finish());
    for (const { index, isOpen } of workers) {
      if (!isOpen || this.#asked.has(index)) continue;
      this.#asked.add(index);
      ask(index);
    }
  }

  /** Null: the worker has exited. */
  onAnswer(worker: number, samples: readonly MetricSample[] | null): void {
    this.#asked.delete(worker);
    if (this.#timer === null) return;
    if (samples !== null) this.#answers.set(worker, samples);
    if (this.#asked.size === 0) this.#finish();
  }

  #finish(): void {
    this.#timer?.cancel();
    this.#timer = null;
    const samples = this.#options.workers.flatMap(({ index, isReady, restarts }) => {
      const answer = this.#answers.get(index);
      return [
        gauge(
          'worker_up',
          '1 if the worker is ready and answered this scrape.',
          Number(isReady && answer !== undefined),
        ),
        counter('worker_restarts_total', 'Times that the supervisor restarted the worker.', restarts),
        ...(answer ?? []),
      ].map((sample) => ({ ...sample, labels: { ...sample.labels, worker: String(index) } }));
    });
    this.#answers.clear();
    this.#options.onGathered(samples);
  }
}
