/**
 * Starts, restarts and stops the workers of one machine.
 *
 * Worker 0 and the workers that have data start at once. New ones start when worker 0 has admitted them, so a wrong
 * `data.dir` or `node.id` leaves nothing on disk or in the cluster. Worker 0 stops last, because it may be the only voter.
 */
import { millis } from '../../../raft/index.ts';
import type { Millis } from '../../../raft/index.ts';
import type { Clock, Timer } from '../../../storage/index.ts';
import { RetryDelay } from '../../platform/ports/index.ts';
import type { LogSink } from '../../platform/ports/index.ts';
import { STOP_ALL } from '../node-report.ts';
import type { NodeReport } from '../node-report.ts';
import { ConnectionDispatcher } from './connection-dispatcher.ts';
import type { Closable } from './connection-dispatcher.ts';
import type { Admission, FromWorker, ToWorker } from './messages.ts';
import { MetricsGatherer } from './metrics-gatherer.ts';

const RESTART_DELAY_MIN_MS = 100;
const RESTART_DELAY_MAX_MS = 30_000;
/** After so long a run, the delay starts again from its minimum. */
const STABLE_MS = 60_000;
/** For closing the data directory, after the handover of leaderships. */
const CLOSE_MS = 2000;
const SOFTWARE = 70;
const CONFIG = 78;

type Refusal = Extract<NodeReport, { readonly kind: 'refused' }>;
type StopSignal = 'SIGTERM' | typeof STOP_ALL;

export interface WorkerProcess<Socket> {
  readonly pid: number | undefined;
  send(message: ToWorker, socket?: Socket): void;
  kill(signal: StopSignal): void;
}

export interface WorkerEvents {
  readonly onMessage: (message: FromWorker) => void;
  /** Once, after its last message. `cause` is an exit code, a signal, or why it could not be spawned. */
  readonly onExit: (cause: number | string) => void;
}

export interface SupervisorOptions<Socket> {
  readonly count: number;
  readonly newWorkers: readonly number[];
  readonly connectionsMax: number;
  readonly controlledShutdown: Millis;
  readonly clock: Clock;
  readonly log: LogSink;
  readonly spawn: (worker: number, newWorkers: readonly number[], events: WorkerEvents) => WorkerProcess<Socket>;
  /** Gets the workers' warnings, and `ready` once. */
  readonly report: (report: NodeReport) => void;
}

class Worker<Socket> {
  readonly index: number;
  process: WorkerProcess<Socket> | null = null;
  isOpen = false;
  /** It has finished starting. */
  isReady = false;
  isAvailable = true;
  refusal: Refusal | null = null;
  restarts = 0;
  startedAt = 0;
  readonly restartDelay = new RetryDelay(RESTART_DELAY_MIN_MS, RESTART_DELAY_MAX_MS);
  timer: Timer | null = null;

  constructor(index: number) {
    this.index = index;
  }
}

export class Supervisor<Socket extends Closable> {
  /** Resolves when all workers have exited for good: with null after an orderly stop. */
  readonly ended: Promise<Refusal | null>;
  readonly connections: ConnectionDispatcher<Socket>;
  readonly #options: SupervisorOptions<Socket>;
  readonly #workers: readonly Worker<Socket>[];
  readonly #metrics: MetricsGatherer;
  #end: (failure: Refusal | null) => void = () => undefined;
  #unstarted: readonly number[];
  #firstReport: NodeReport | null = null;
  #wasReady = false;
  #stopSignal: StopSignal | null = null;
  #failure: Refusal | null = null;

  constructor(options: SupervisorOptions<Socket>) {
    const { count, connectionsMax, clock } = options;
    this.#options = options;
    this.#unstarted = options.newWorkers;
    this.#workers = Array.from({ length: count }, (_, index) => new Worker(index));
    this.ended = new Promise((resolve) => (this.#end = resolve));
    this.connections = new ConnectionDispatcher(clock, count, connectionsMax, (worker, port, socket) => {
      this.#send(worker, { kind: 'connection', port }, socket);
      this.#send(worker, { kind: 'confirm' });
    });
    this.#metrics = new MetricsGatherer({
      clock,
      workers: this.#workers,
      ask: (worker) => this.#send(worker, { kind: 'read-metrics' }),
      onGathered: (samples) => this.#send(0, { kind: 'gathered', samples }),
    });
  }

  start(): void {
    for (const worker of this.#workers) if (!this.#unstarted.includes(worker.index)) this.#spawn(worker);
  }

  stop(signal: StopSignal): void {
    if (this.#stopSignal !== null) return;
    this.#stopSignal = signal;
    this.#updateReadiness();
    for (const worker of this.#workers) {
      worker.timer?.cancel();
      this.connections.settle(worker.index, false);
      if (worker.index > 0 || signal === STOP_ALL) worker.process?.kill(signal);
    }
    // A worker that hangs must not keep worker 0 from handing over.
    const { clock, controlledShutdown } = this.#options;
    clock.setTimer(millis(controlledShutdown + CLOSE_MS), () => this.#workers[0]?.process?.kill(signal));
    this.#continueStop(signal);
  }

  #continueStop(signal: StopSignal): void {
    const [first, ...others] = this.#workers.map((worker) => worker.process);
    if (others.some((other) => other !== null)) return;
    if (first == null) this.#end(this.#failure);
    else first.kill(signal);
  }

  #fail(exitCode: number, message: string, next: string): void {
    this.#failure ??= { kind: 'refused', exitCode, message, next };
    this.stop('SIGTERM');
  }

  #send(worker: number, message: ToWorker, socket?: Socket): void {
    this.#workers[worker]?.process?.send(message, socket);
  }

  #spawn(worker: Worker<Socket>): void {
    const { clock, log, spawn } = this.#options;
    worker.refusal = null;
    worker.startedAt = clock.now();
    worker.process = spawn(worker.index, worker.index === 0 ? this.#unstarted : [], {
      onMessage: (message) => this.#onMessage(worker, message),
      onExit: (cause) => this.#onExit(worker, cause),
    });
    log.log('info', 'worker started', { worker: worker.index, pid: worker.process.pid ?? null });
  }

  #onMessage(worker: Worker<Socket>, message: FromWorker): void {
    const isServing = this.#stopSignal === null;
    switch (message.kind) {
      case 'log':
      case 'elected':
        return this.#options.report(message);
      case 'refused':
        worker.refusal = message;
        return;
      case 'opened':
        worker.isOpen = true;
        return;
      case 'ready':
        worker.isReady = true;
        if (worker.index === 0) this.#firstReport = message;
        return this.#onState(worker);
      case 'admitted':
      case 'not-admitted':
        return isServing ? this.#onAdmission(message) : undefined;
      case 'confirmed':
        return this.connections.settle(worker.index, this.#serves(worker));
      case 'availability':
        worker.isAvailable = message.isAvailable;
        return this.#onState(worker);
      case 'gather':
        return this.#metrics.gather();
      case 'metrics':
        return this.#metrics.onAnswer(worker.index, message.samples);
    }
  }

  #serves({ isReady, isAvailable }: Worker<Socket>): boolean {
    return this.#stopSignal === null && isReady && isAvailable;
  }

  #onState(worker: Worker<Socket>): void {
    this.connections.setAvailable(worker.index, this.#serves(worker));
    this.#updateReadiness();
  }

  #onAdmission(admission: Admission): void {
    if (admission.kind === 'not-admitted') return this.#fail(CONFIG, admission.message, admission.next);
    for (const worker of this.#workers) if (this.#unstarted.includes(worker.index)) this.#spawn(worker);
    this.#unstarted = [];
    this.#updateReadiness();
  }

  #updateReadiness(): void {
    const isReady = this.#stopSignal === null && this.#workers.every((each) => each.isReady);
    // Worker 0 adds its own state, with the reason.
    const areAvailable = this.#workers.every(({ index, isAvailable }) => index === 0 || isAvailable);
    this.#send(0, { kind: 'machine', isReady: isReady && areAvailable });
    if (!isReady || this.#wasReady || this.#firstReport === null) return;
    this.#wasReady = true;
    this.#options.log.log('info', 'workers ready', { workers: this.#workers.length - this.#unstarted.length });
    this.#options.report(this.#firstReport);
  }

  #onExit(worker: Worker<Socket>, cause: number | string): void {
    const { index, isOpen, refusal } = worker;
    worker.process = null;
    worker.isOpen = worker.isReady = false;
    this.connections.settle(index, false);
    this.#metrics.onAnswer(index, null);
    this.#updateReadiness();
    const isCode = typeof cause === 'number' && cause !== 0;
    const cannotStart = !this.#wasReady && (refusal !== null || !isOpen);
    if (this.#stopSignal === null ? cannotStart : isCode) {
      const message = `worker ${index}: ${refusal?.message ?? `exited (${cause})`}`;
      this.#fail(isCode ? cause : SOFTWARE, message, refusal?.next ?? 'see its log lines above');
    }
    if (this.#stopSignal === null) this.#restartLater(worker, cause);
    else this.#continueStop(this.#stopSignal);
  }

  #restartLater(worker: Worker<Socket>, cause: number | string): void {
    const { clock, log } = this.#options;
    if (clock.now() - worker.startedAt >= STABLE_MS) worker.restartDelay.reset();
    const delayMs = worker.restartDelay.nextMs();
    const reason = worker.refusal === null ? {} : { reason: worker.refusal.message };
    log.log('warn', 'worker exited and will be restarted', { worker: worker.index, cause, ...reason, delayMs });
    worker.timer = clock.setTimer(millis(delayMs), () => {
      worker.restarts += 1;
      this.#spawn(worker);
    });
  }
}
