/**
 * The requests that a client has left behind: it sent them and disconnected before they had their turn.
 *
 * Sends, acknowledgements and offset commits still run, in order. Reads have nobody to respond to. A transaction's requests to its
 * coordinator are dropped, because its producer may have reconnected, and a late EndTxn would then end its next transaction.
 */
import type { ApiHandler } from './api-handler.ts';

/** Besides the pipelined APIs. ShareFetch carries acknowledgements. */
const STILL_RUN: ReadonlySet<string> = new Set(['OffsetCommit', 'ShareAcknowledge', 'ShareFetch']);

const SETTLEMENTS: ReadonlySet<string> = new Set(['QueueSettle', 'QueueCommit', 'ShareAcknowledge', 'ShareFetch']);

export function runsAfterDisconnect({ pipelined, api }: ApiHandler): boolean {
  return pipelined || STILL_RUN.has(api.schema.name);
}

export function settlesMessages({ api }: ApiHandler): boolean {
  return SETTLEMENTS.has(api.schema.name);
}

interface Request {
  readonly handler: ApiHandler;
  readonly started: boolean;
}

interface Runner<Turn> {
  /** True: call `advance` when it is this connection's turn again. */
  yields(): boolean;
  /** Call `onFinished` when it has its result. */
  start(turn: Turn): void;
  /** All have started. */
  onStarted(): void;
}

/** Those of one connection. */
export class LeftRequests<Turn extends Request> {
  /** Resolves when those that settle messages have finished. */
  readonly settled: Promise<void>;
  readonly #runner: Runner<Turn>;
  readonly #running: Set<Turn>;
  /** The next one is last. */
  readonly #waiting: Turn[];
  readonly #settlements: Set<Turn>;
  #onSettled = (): void => undefined;
  #isAdvancing = false;

  /** @param turns without a result, in order */
  constructor(turns: readonly Turn[], runner: Runner<Turn>) {
    this.#runner = runner;
    this.#running = new Set(turns.filter(({ started }) => started));
    this.#waiting = turns.filter(({ started }) => !started).reverse();
    this.#settlements = new Set(turns.filter(({ handler }) => settlesMessages(handler)));
    this.settled = new Promise((resolve) => (this.#onSettled = resolve));
  }

  isRunning(turn: Turn): boolean {
    return this.#running.has(turn);
  }

  advance(): void {
    if (this.#isAdvancing) return;
    this.#isAdvancing = true;
    for (let next = this.#waiting.at(-1); next !== undefined && this.#mayStart(next); next = this.#waiting.at(-1)) {
      this.#waiting.pop();
      this.#running.add(next);
      this.#runner.start(next);
    }
    this.#isAdvancing = false;
    if (this.#waiting.length === 0) this.#runner.onStarted();
    if (this.#settlements.size === 0) this.#onSettled();
  }

  /** Starts no more. */
  abandon(): void {
    this.#waiting.length = 0;
  }

  onFinished(turn: Turn): void {
    this.#settlements.delete(turn);
    if (this.#running.delete(turn)) this.advance();
  }

  #mayStart({ handler }: Turn): boolean {
    const [first] = this.#running;
    return (first === undefined || (handler.pipelined && handler === first.handler)) && !this.#runner.yields();
  }
}

/** Those of all connections, by client. A client may acknowledge a message on another connection than the one that holds it. */
export class LeftRequestsByClient {
  readonly #unfinished = new Map<string, Set<Promise<void>>>();
  /** One for each connection whose left requests have not all started. */
  readonly onStop = new Set<() => void>();

  /** @param settled of a connection that has closed, or that is too full to be read and so may have closed unnoticed */
  add(client: string, settled: Promise<void>): void {
    const all = this.#unfinished.get(client) ?? new Set();
    this.#unfinished.set(client, all.add(settled));
    void settled.then(() => {
      all.delete(settled);
      if (all.size === 0) this.#unfinished.delete(client);
    });
  }

  /** Calls back when the settlements that the client has left so far have finished, and at once if there are none. */
  after(client: string, callback: () => void): void {
    const all = this.#unfinished.get(client);
    if (all === undefined) callback();
    else void Promise.all(all).then(callback);
  }
}
