/**
 * Hands the connections of the shared ports to the workers, round-robin for each port. A worker gets its next connection
 * only after it has confirmed the last, so a stalled worker holds up one client at most.
 *
 * A worker keeps its turn while it confirms. Skipping it would give most of a burst to the worker that was quickest just then,
 * and these connections last long.
 */
import { millis } from '../../../raft/index.ts';
import type { Clock, Timer } from '../../../storage/index.ts';

/** A worker that takes longer to confirm loses its turns until it does. */
const PATIENCE = millis(100);

export interface Closable {
  destroy(): void;
}

export class ConnectionDispatcher<Socket extends Closable> {
  readonly #clock: Clock;
  readonly #count: number;
  readonly #waitingMax: number;
  readonly #send: (worker: number, port: number, socket: Socket) => void;
  readonly #available = new Set<number>();
  readonly #unconfirmed = new Map<number, { readonly socket: Socket; readonly timer: Timer }>();
  readonly #overdue = new Set<number>();
  /** By port, the worker whose turn it is. */
  readonly #turns = new Map<number, number>();
  readonly #waiting: { readonly port: number; readonly socket: Socket }[] = [];

  /** @param send gives the worker a duplicate of the socket */
  constructor(
    clock: Clock,
    count: number,
    waitingMax: number,
    send: (worker: number, port: number, socket: Socket) => void,
  ) {
    this.#clock = clock;
    this.#count = count;
    this.#waitingMax = waitingMax;
    this.#send = send;
  }

  accept(port: number, socket: Socket): void {
    if (this.#waiting.length >= this.#waitingMax) return socket.destroy();
    this.#waiting.push({ port, socket });
    this.#dispatch();
  }

  /** The worker has its last connection, or never will. */
  settle(worker: number, isAvailable: boolean): void {
    const sent = this.#unconfirmed.get(worker);
    sent?.socket.destroy();
    sent?.timer.cancel();
    this.#overdue.delete(worker);
    this.#unconfirmed.delete(worker);
    this.setAvailable(worker, isAvailable);
  }

  setAvailable(worker: number, isAvailable: boolean): void {
    if (isAvailable) this.#available.add(worker);
    else this.#available.delete(worker);
    this.#dispatch();
  }

  #dispatch(): void {
    // The clients should try another machine.
    if (this.#available.size === 0) for (const { socket } of this.#waiting.splice(0)) socket.destroy();
    for (let next = this.#waiting[0]; next !== undefined; next = this.#waiting[0]) {
      const worker = this.#nextWorker(this.#turns.get(next.port) ?? 0);
      if (worker === null || this.#unconfirmed.has(worker)) return;
      this.#waiting.shift();
      this.#turns.set(next.port, worker + 1);
      const timer = this.#clock.setTimer(PATIENCE, () => {
        this.#overdue.add(worker);
        this.#dispatch();
      });
      this.#unconfirmed.set(worker, { socket: next.socket, timer });
      this.#send(worker, next.port, next.socket);
    }
  }

  #nextWorker(first: number): number | null {
    for (let step = 0; step < this.#count; step += 1) {
      const worker = (first + step) % this.#count;
      if (this.#available.has(worker) && !this.#overdue.has(worker)) return worker;
    }
    return null;
  }
}
