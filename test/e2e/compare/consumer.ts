/** One process of a consuming application: it runs jobs until it is stopped or killed. */
import { millis } from '../../../raft/index.ts';
import type { Ports } from '../../../src/platform/ports/index.ts';
import { nativeLink, QUEUE, WIRE_LINKS } from './links.ts';
import type { Delivery, Link } from './links.ts';
import type { QueueProgram } from './queue-programs.ts';
import type { Site } from './site.ts';
import type { Job, Tally } from './tally.ts';

export interface Application {
  readonly site: Site;
  readonly program: QueueProgram;
  readonly jobs: readonly Job[];
  readonly tally: Tally;
}

const EMPTY_POLL_MS = 200;
const ACK_TIMER_MS = 1000;

class JobFailed extends Error {}

export class Consumer {
  /** Resolves when it has started its last job before it is recycled, or has died. */
  readonly wantsRestart: Promise<void>;
  readonly #died: Promise<void>;
  readonly #application: Application;
  readonly #slot: number;
  readonly #ports: Ports;
  /** Each interrupts one running job. */
  readonly #running = new Set<() => void>();
  readonly #handlers = new Set<Promise<unknown>>();
  readonly #prefetched: Delivery[] = [];
  readonly #unsettled: (() => unknown)[] = [];
  #jobsLeft: number;
  #isStopping = false;
  #isDead = false;
  #restart = (): void => undefined;
  #onDeath = (): void => undefined;
  #close: (graceMs: number) => Promise<unknown> = () => Promise.resolve();

  constructor(application: Application, slot: number) {
    const { site, program } = (this.#application = application);
    this.#slot = slot;
    this.#ports = site.cluster.clientPorts(`consumer${slot}`);
    this.#jobsLeft = program.lifecycle === 'recycled' ? program.recycleAfter : Infinity;
    this.wantsRestart = new Promise((resolve) => (this.#restart = resolve));
    this.#died = new Promise((resolve) => (this.#onDeath = resolve));
    this.#start().catch(this.#fail);
  }

  /** Running jobs have `graceMs` to finish. Then they are interrupted, and the consumer closes cleanly. */
  async stop(graceMs: number): Promise<void> {
    [this.#isStopping, this.#jobsLeft] = [true, 0];
    if (!this.#isDead) await Promise.race([this.#close(graceMs).catch(this.#fail), this.#died]);
    this.kill();
  }

  kill(): void {
    if (this.#isDead) return;
    [this.#isDead, this.#jobsLeft] = [true, 0];
    for (const interrupt of this.#running) interrupt();
    this.#application.site.cluster.clientMachine(`consumer${this.#slot}`).kill();
    this.#onDeath();
    this.#restart();
  }

  /** An application exits at an error of its connection, and is restarted. */
  readonly #fail = (error: unknown): void => {
    if (this.#isDead) return;
    this.#application.tally.error(error);
    this.#application.site.cluster.world.after(0, () => this.kill());
  };

  async #start(): Promise<void> {
    const { site, program, tally } = this.#application;
    const { protocol, concurrency, order } = program;
    const prefetch = program.prefetch === null ? null : program.prefetch * concurrency;
    if (protocol !== 'worker' && protocol !== 'receive') {
      const [host, name] = [site.host(this.#slot), `consumer${this.#slot}-${site.now()}`];
      const link = await WIRE_LINKS[protocol].open({ program, ports: this.#ports, host, name, onError: this.#fail });
      return this.#consume(link, prefetch);
    }
    const client = site.client(this.#ports, (error) =>
      error instanceof JobFailed || this.#isStopping ? undefined : tally.error(error),
    );
    const queue = await client.queue(QUEUE);
    if (protocol === 'receive') return this.#consume({ ...nativeLink(queue), close: () => client.close() }, null);
    if (this.#jobsLeft === 0) return;
    queue.work(
      async (message) => {
        if (await this.#run(message.text(), message.signal)) return;
        message.signal.throwIfAborted();
        throw new JobFailed();
      },
      { concurrency, ...(prefetch !== null && { prefetch }), ...(order === 'worker' && { orderBy: 'key' }) },
    );
    this.#close = (timeout) => client.close({ timeout });
  }

  async #consume(link: Link, prefetch: number | null): Promise<void> {
    if (this.#jobsLeft === 0) return;
    this.#close = async (graceMs) => {
      await Promise.race([Promise.all(this.#handlers), this.#sleep(graceMs)]);
      for (const interrupt of this.#running) interrupt();
      await this.#settle();
      await link.close?.();
    };
    await link.subscribe?.(prefetch, (delivery) => this.#receive([delivery]));
    while (link.take !== undefined && this.#jobsLeft > 0) {
      const taken = await link.take(Math.min(this.#application.program.concurrency, this.#jobsLeft));
      this.#receive(taken);
      await (taken.length === 0 ? this.#sleep(EMPTY_POLL_MS) : Promise.all(this.#handlers));
      if (this.#jobsLeft > 0) await this.#settle();
    }
  }

  #receive(deliveries: readonly Delivery[]): void {
    this.#prefetched.push(...deliveries);
    while (this.#jobsLeft > 0 && this.#handlers.size < this.#application.program.concurrency) {
      const delivery = this.#prefetched.shift();
      if (delivery === undefined) return;
      const handler = this.#handle(delivery)
        .catch(this.#fail)
        .then(() => {
          this.#handlers.delete(handler);
          this.#receive([]);
        });
      this.#handlers.add(handler);
    }
  }

  async #handle(delivery: Delivery): Promise<void> {
    const { acksInBatches, concurrency } = this.#application.program;
    delivery.begin?.();
    const isDone = await this.#run(delivery.body);
    if (isDone === null) return;
    const count = this.#unsettled.push(() => delivery.settle(isDone));
    if (!acksInBatches || count >= concurrency) await this.#settle();
    else if (count === 1)
      this.#sleep(ACK_TIMER_MS)
        .then(() => this.#settle())
        .catch(this.#fail);
  }

  #settle(): Promise<unknown> {
    return Promise.all(this.#unsettled.splice(0).map((settle) => settle()));
  }

  /** Resolves to whether the job has succeeded, or to null if it was interrupted. */
  #run(body: string, signal?: AbortSignal): Promise<boolean | null> {
    const { site, jobs, tally, program } = this.#application;
    const [job, began] = [jobs[Number.parseInt(body, 10)], site.now()];
    tally.started(job);
    if ((this.#jobsLeft -= 1) === 0) this.#restart();
    return new Promise((resolve) => {
      const end = (result: boolean | null): void => {
        if (!this.#running.delete(interrupt)) return;
        timer.cancel();
        job.remainingMs = result === null ? Math.max(0, job.remainingMs - (site.now() - began)) : program.jobMs;
        tally.ended(job, this.#slot, result === true);
        if (!this.#isDead) resolve(result);
      };
      const interrupt = (): void => end(null);
      const timer = this.#ports.clock.setTimer(millis(Math.ceil(job.remainingMs)), () =>
        job.failure === 'crash' ? this.kill() : end(job.failure === null || (job.failure === 'once' && job.starts > 1)),
      );
      this.#running.add(interrupt);
      signal?.addEventListener('abort', interrupt);
    });
  }

  #sleep(milliseconds: number): Promise<void> {
    return new Promise((resolve) => this.#ports.clock.setTimer(millis(milliseconds), resolve));
  }
}
