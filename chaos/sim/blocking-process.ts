/**
 * The ports of a client whose own code takes time. `block` stands for a computation: the process's clock moves ahead at once,
 * what it writes afterwards leaves that much later, and its timers and input wait, in order, until the world has caught up.
 */
import { millis } from '../../raft/index.ts';
import type { Random } from '../../raft/index.ts';
import type { Clock, Connection, ConnectionHandler, Network } from '../../src/platform/ports/index.ts';

interface BasePorts {
  readonly clock: Clock;
  readonly network: Network;
  readonly random: Random;
}

/** Runs callbacks in order, each in its own event and not before its time. */
class Line {
  readonly #clock: Clock;
  readonly #waiting: { readonly dueAt: () => number; readonly callback: () => void }[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  run(dueAt: () => number, callback: () => void): void {
    if (this.#waiting.length === 0 && dueAt() <= this.#clock.now()) return callback();
    if (this.#waiting.push({ dueAt, callback }) === 1) this.#clock.defer(() => this.#next());
  }

  #next(): void {
    const leftMs = (this.#waiting[0]?.dueAt() ?? 0) - this.#clock.now();
    if (leftMs > 0) return void this.#clock.setTimer(millis(Math.max(leftMs, 0.01)), () => this.#next());
    const first = this.#waiting.shift();
    if (this.#waiting.length > 0) this.#clock.defer(() => this.#next());
    first?.callback();
  }
}

export class BlockingProcess implements BasePorts {
  readonly clock: Clock;
  readonly network: Network;
  readonly random: Random;
  /** Unlike other events, it comes while the process is ahead of the world. */
  readonly afterMicrotasks: (callback: () => void) => void;
  readonly #input: Line;
  readonly #output: Line;
  #busyUntil = 0;

  constructor({ clock, network, random }: BasePorts) {
    this.random = random;
    this.afterMicrotasks = (callback): void => clock.defer(callback);
    [this.#input, this.#output] = [new Line(clock), new Line(clock)];
    const aheadMs = (): number => Math.max(0, this.#busyUntil - clock.now());
    const setTimer: Clock['setTimer'] = (delay, callback) => {
      let isCancelled = false;
      const timer = clock.setTimer(millis(delay + aheadMs()), () => this.#receive(() => isCancelled || callback()));
      return {
        cancel(): void {
          isCancelled = true;
          timer.cancel();
        },
      };
    };
    this.clock = {
      now: () => millis(Math.max(this.#busyUntil, clock.now())),
      wallNow: () => clock.wallNow() + Math.floor(aheadMs()),
      setTimer,
      defer: (callback) => clock.defer(() => this.#receive(callback)),
    };
    this.network = {
      listen: (host, port, accept) => network.listen(host, port, (connection) => this.#open(connection, accept)),
      connect: (host, port, opened, failed) =>
        network.connect(host, port, (connection) => this.#open(connection, opened), failed),
    };
  }

  block(durationMs: number): void {
    this.#busyUntil = this.clock.now() + durationMs;
  }

  #receive(callback: () => void): void {
    this.#input.run(() => this.#busyUntil, callback);
  }

  #send(action: () => void): true {
    const at = this.#busyUntil;
    this.#output.run(() => at, action);
    return true;
  }

  #open(connection: Connection, opened: (connection: Connection) => ConnectionHandler): ConnectionHandler {
    const handler = opened({
      remote: connection.remote,
      get queuedBytes() {
        return connection.queuedBytes;
      },
      write: (buffers) => this.#send(() => connection.write(buffers)),
      writeThen: (buffers, written) =>
        this.#send(() => connection.writeThen(buffers, (isGone) => this.#receive(() => written(isGone)))),
      pause: () => connection.pause(),
      resume: () => connection.resume(),
      end: () => this.#send(() => connection.end()),
      destroy: () => this.#send(() => connection.destroy()),
    });
    return {
      onData: (chunk) => this.#receive(() => handler.onData(chunk)),
      onDrain: () => this.#receive(() => handler.onDrain()),
      onClose: (reason) => this.#receive(() => handler.onClose(reason)),
    };
  }
}
