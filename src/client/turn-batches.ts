/**
 * Combines the calls of one turn of the event loop into few requests. If a shared request fails for good, each call is made alone, so
 * that no caller gets the error of another.
 */
import { millis } from '../../raft/index.ts';
import type { Millis } from '../../raft/index.ts';
import { ClientError } from './client-error.ts';
import type { KafkaClient } from './kafka-client.ts';

export interface BatchPlan<Item, Output> {
  /** Items with different keys never share a request. */
  readonly keyOf?: (item: Item) => number | string;
  readonly itemsMax: number;
  /** Replaces the turn: an item leaves at once, unless a request is in flight. The next request then takes items for this long. */
  readonly linger?: Millis;
  /** If true, the later item starts a new request. */
  readonly conflicts?: (earlier: Item, later: Item) => boolean;
  /** An item's share of the 64 KiB of a request. */
  readonly bytesOf?: (item: Item) => number;
  /** Resolves to one output for each item. */
  send(items: readonly [Item, ...Item[]]): Promise<readonly Output[]>;
}

interface Batch<Item, Output> {
  readonly items: [Item, ...Item[]];
  readonly callers: { resolve(output: Output): void; reject(error: unknown): void }[];
  bytes: number;
  /** Sends it, unless that has happened. */
  start(): void;
}

const BYTES_MAX = 60_000;
const READ_LINGER = millis(10);

export class TurnBatches<Item, Output> {
  readonly #clock: KafkaClient['ports']['clock'];
  readonly #plan: BatchPlan<Item, Output>;
  readonly #open = new Map<number | string, Batch<Item, Output>>();
  #inFlight = 0;

  constructor({ ports }: { readonly ports: Pick<KafkaClient['ports'], 'clock'> }, plan: BatchPlan<Item, Output>) {
    this.#clock = ports.clock;
    this.#plan = plan;
  }

  add(item: Item): Promise<Output> {
    const { keyOf, bytesOf, itemsMax, linger, conflicts } = this.#plan;
    const [key, bytes] = [keyOf?.(item) ?? 0, bytesOf?.(item) ?? 0];
    return new Promise((resolve, reject) => {
      const open = this.#open.get(key);
      const fits = open !== undefined && open.items.length < itemsMax && open.bytes + bytes <= BYTES_MAX;
      if (fits && !(conflicts !== undefined && open.items.some((earlier) => conflicts(earlier, item)))) {
        open.items.push(item);
        open.callers.push({ resolve, reject });
        open.bytes += bytes;
        return;
      }
      // The new request must not overtake it.
      open?.start();
      const start = (): void => {
        if (this.#open.get(key) !== batch) return;
        this.#open.delete(key);
        void this.#send(batch);
      };
      const batch: Batch<Item, Output> = { items: [item], callers: [{ resolve, reject }], bytes, start };
      this.#open.set(key, batch);
      if (linger === undefined) this.#clock.defer(start);
      else if (this.#inFlight > 0) this.#clock.setTimer(linger, start);
      else start();
    });
  }

  async #send({ items, callers }: Pick<Batch<Item, Output>, 'items' | 'callers'>): Promise<void> {
    this.#inFlight += 1;
    const [sent] = await Promise.allSettled([this.#plan.send(items)]);
    this.#inFlight -= 1;
    if (sent.status === 'fulfilled') return callers.forEach((caller, at) => caller.resolve(sent.value[at] as Output));
    const error: unknown = sent.reason;
    const concernsAll = error instanceof ClientError && (error.retriable || error.kind === 'closed');
    if (items.length > 1 && !concernsAll)
      for (const [at, item] of items.entries()) void this.#send({ items: [item], callers: callers.slice(at, at + 1) });
    else for (const caller of callers) caller.reject(error);
  }
}

/** For a read without arguments. The calls of one turn get the same result. */
export function sharedInTurn<Output>(kafka: KafkaClient, read: () => Promise<Output>): () => Promise<Output> {
  const send = (calls: readonly null[]): Promise<Output[]> => read().then((output) => calls.map(() => output));
  const batches = new TurnBatches<null, Output>(kafka, { itemsMax: Infinity, send });
  return () => batches.add(null);
}

/**
 * For an expensive read. Calls with the same key that come while a read is running share a later one, so no call gets a result that
 * was read before it. The key must name everything that the result depends on, including whose permissions apply.
 */
export type SharedReads<Output> = (key: string, read: () => Promise<Output>) => Promise<Output>;

export function sharedReads<Output>(clock: KafkaClient['ports']['clock']): SharedReads<Output> {
  const batches = new TurnBatches<{ readonly key: string; read(): Promise<Output> }, Output>(
    { ports: { clock } },
    {
      keyOf: ({ key }) => key,
      itemsMax: Infinity,
      linger: READ_LINGER,
      send: (calls) => calls[0].read().then((output) => calls.map(() => output)),
    },
  );
  return (key, read) => batches.add({ key, read });
}
