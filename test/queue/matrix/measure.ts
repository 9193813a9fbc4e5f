/** Measures and prints the cells of the cost matrix. It runs in the instrumented bundle that `main.ts` makes. */
import { checkWords, chosen, WORDS } from './choice.ts';
import { DIMENSIONS } from './dimensions.ts';
import type { Shape } from './dimensions.ts';
import { OPERATIONS } from './operations.ts';
import { Rig } from './rig.ts';
import { byFunction, counters, grownFunctions } from './visits.ts';

const GROWTH_MAX = 2;
/** Followers have applied an operation by then. */
const APPLY_MS = 150;
const METRICS = ['visits', 'read', 'held'] as const;
/** A disk reads whole blocks, and small buffers share a pool. Below these sizes, a ratio shows only what happened to be cached. */
const LEAST_BYTES = { read: 4096, held: 1024 };

/** For each item. */
type Cost = Record<(typeof METRICS)[number], number> & { readonly byFunction: ReadonlyMap<string, number> };

/** By function, since the last call. */
function takeVisits(): Map<string, number> {
  const { counts } = counters();
  const visits = byFunction(counts);
  counts.fill(0);
  return visits;
}

async function measure(shape: Shape, operations: readonly string[]): Promise<Map<string, Cost>> {
  // Where small buffers lie in their pool must not depend on the cells before.
  while (Buffer.allocUnsafe(8).byteOffset > 0);
  const rig = new Rig(shape);
  await rig.start();
  const costs = new Map<string, Cost>();
  const buffers = new Set<ArrayBufferLike>();
  const restart = (): void => {
    takeVisits();
    rig.takeBytesRead();
    buffers.clear();
  };
  const hold = ({ key, value, headers }): void => {
    for (const bytes of [key, value, ...headers.map((header) => header.value)]) if (bytes) buffers.add(bytes.buffer);
  };
  restart();
  for (const [name, operation] of Object.entries(OPERATIONS)) {
    if (operations.every((each) => costs.has(each))) break;
    const items = await operation(rig, { restart, hold });
    await rig.cluster.run(APPLY_MS);
    const shares = new Map([...takeVisits()].map(([key, count]) => [key, count / items]));
    const visits = [...shares.values()].reduce((sum, count) => sum + count, 0);
    const held = [...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0) / items;
    costs.set(name, { visits, read: rig.takeBytesRead() / items, held, byFunction: shares });
    buffers.clear();
  }
  return costs;
}

/** Bytes count as multiples of the message or of the least amount, and as one at least: any item may cost that much. */
function weigh(cost: Cost, metric: (typeof METRICS)[number], { messageBytes }: Shape): number {
  return metric === 'visits' ? cost.visits : Math.max(1, cost[metric] / Math.max(messageBytes, LEAST_BYTES[metric]));
}

checkWords(DIMENSIONS, OPERATIONS);

let [cells, failures] = [0, 0];
for (const dimension of chosen(DIMENSIONS)) {
  const shapes = [1, 10].map(DIMENSIONS[dimension]);
  const smalls = await measure(shapes[0], chosen(OPERATIONS));
  const larges = await measure(shapes[1], chosen(OPERATIONS));
  for (const operation of chosen(OPERATIONS)) {
    const [small, large] = [smalls.get(operation), larges.get(operation)] as Cost[];
    const growths = METRICS.map((metric) => weigh(large, metric, shapes[1]) / weigh(small, metric, shapes[0]));
    const columns = METRICS.map((metric, at) =>
      `${metric} ${small[metric].toFixed(0)} -> ${large[metric].toFixed(0)} (${growths[at].toFixed(1)}x)`.padEnd(36),
    );
    const isWithin = growths.every((growth) => growth <= GROWTH_MAX);
    console.log(`${isWithin ? 'ok  ' : 'OVER'} ${`${dimension} ${operation}`.padEnd(22)}${columns.join('').trimEnd()}`);
    if (growths[0] > GROWTH_MAX || WORDS.includes(operation))
      console.log(grownFunctions(small.byFunction, large.byFunction, WORDS.includes(operation) ? 30 : 6));
    cells += 1;
    if (!isWithin) failures += 1;
  }
}
console.log(`${cells - failures} of ${cells} cells are within ${GROWTH_MAX}x`);
process.exitCode = failures === 0 ? 0 : 1;
