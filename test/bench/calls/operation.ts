/** What the benchmark of calls times, and how. */
import type { RealCluster } from '../../../chaos/testing.ts';
import { present } from '../../../raft/index.ts';
import type { Client } from '../../../src/client/connect.ts';
import { percentile } from '../figure.ts';

/** Each index is used once. */
export type Call = (index: number) => Promise<unknown>;

export interface Operation {
  /** Makes what `count` calls need, under a name that is unused. */
  readonly prepare: (name: string, count: number) => Call | Promise<Call>;
  /** For what nobody does a thousand times at once, or the client cannot. */
  readonly atOnce?: number;
}

export interface Interface {
  /** The others are compared with it. */
  readonly send: Operation;
  readonly operations: Readonly<Record<string, Operation>>;
  close(): unknown;
}

export interface Site {
  readonly cluster: RealCluster;
  readonly client: Client;
  /** The cluster has so many of each: queues, topics, groups and bindings. The queue `backlog` has 100 times as many jobs. */
  readonly items: number;
}

export interface Times {
  readonly onceMs: number;
  readonly atOnceMs: number;
}

export const AT_ONCE = 1000;
export const BODY = JSON.stringify({
  order: 'A-20931',
  lines: Array.from({ length: 12 }, (_, sku) => ({ sku, count: 2 })),
});
const SINGLES = 7;

export const times = <Result>(count: number, call: (index: number) => Promise<Result>): Promise<Result[]> =>
  Promise.all(Array.from({ length: count }, (_, index) => call(index)));

/** A call for each item. It fails if the result says that nothing was done. */
export function forEach<Item>(items: readonly Item[], call: (item: Item) => Promise<unknown>): Call {
  return async (index) => {
    const result = await call(present(items[index], 'a prepared item'));
    if (result === false || result === null) throw new Error(`call ${index} returned ${result}`);
  };
}

/** One round at once warms the code up. */
export async function measure({ prepare }: Operation, name: string, atOnce: number): Promise<Times> {
  const call = await prepare(name, 2 * atOnce + SINGLES);
  let next = 0;
  const timed = async (count: number): Promise<number> => {
    const started = performance.now();
    await times(count, () => call(next++));
    return performance.now() - started;
  };
  await timed(atOnce);
  const singles: number[] = [];
  while (singles.length < SINGLES) singles.push(await timed(1));
  return { onceMs: percentile(singles, 0.5), atOnceMs: await timed(atOnce) };
}
