/**
 * The requests that a client has left behind: it sent them and disconnected before they had their turn.
 *
 * Sends, acknowledgements and offset commits still run, in order. Reads have nobody to respond to. A transaction's requests to its
 * coordinator are dropped, because its producer may have reconnected, and a late EndTxn would then end its next transaction.
 */
import { API_TABLE, errorCode } from '../../../kafka-wire/index.ts';
import type { ProduceResponse } from '../../../kafka-wire/index.ts';
import type { ApiHandler, HandlerResult } from './api-handler.ts';

/** Besides the pipelined APIs. ShareFetch carries acknowledgements. */
const STILL_RUN: ReadonlySet<string> = new Set(['OffsetCommit', 'ShareAcknowledge', 'ShareFetch']);

const SETTLEMENTS: ReadonlySet<string> = new Set(['QueueSettle', 'QueueCommit', 'ShareAcknowledge', 'ShareFetch']);

export function runsAfterDisconnect({ pipelined, api }: ApiHandler): boolean {
  return pipelined || STILL_RUN.has(api.schema.name);
}

export function settlesMessages({ api }: ApiHandler): boolean {
  return SETTLEMENTS.has(api.schema.name);
}

/** Why a request has failed, in whole or in part; null if it has not. A batch that was stored before has not. */
export function failureOf({ api }: ApiHandler, result: HandlerResult<unknown>): string | null {
  if (result.kind !== 'response') return result.kind === 'close' ? result.reason : null;
  const codes =
    api.schema === API_TABLE.produce.schema
      ? (result.body as ProduceResponse).responses.flatMap((topic) =>
          topic.partitionResponses.map((each) => each.errorCode),
        )
      : [(result.body as { readonly errorCode?: number }).errorCode ?? 0];
  const code = codes.find((each) => each !== 0 && each !== errorCode('DUPLICATE_SEQUENCE_NUMBER'));
  return code === undefined ? null : `its ${api.schema.name} request failed with code ${code}`;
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
  /** Of those connections' requests. A closed connection cannot be paused, and no longer counts against the connection limit. */
  bytes = 0;
  readonly #bytesMax: number;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get isFull(): boolean {
    return this.bytes >= this.#bytesMax;
  }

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
