/** Measures and prints how long each operation holds up a node's other work. It runs in the instrumented bundle that `program.ts` makes. */
import { checkWords, chosen, WORDS } from '../choice.ts';
import { grownFunctions } from '../visits.ts';
import { SCENES } from './scenes.ts';
import type { Scene } from './scenes.ts';
import { Site } from './site.ts';
import type { Delays } from './site.ts';
import { VISITS_PER_MS } from './turn-meter.ts';

const GROWTH_MAX = 2;
/** An operation that fits into a slice at size N may fill some at 10 N. */
const FREE_VISITS = { turn: 30 * VISITS_PER_MS, wait: 50 * VISITS_PER_MS };
/** Operations with a step that is not sliced, and the visits that it may add for each item. */
const UNSLICED: Readonly<Record<string, number>> = {
  // The controller decides and encodes a change at once, and a node applies it at once.
  create: 80,
  delete: 80,
};
const METRICS = ['turn', 'wait'] as const;

async function measure(
  { prepare, operations }: Scene,
  size: number,
  wanted: readonly string[],
): Promise<Map<string, Delays>> {
  const site = new Site();
  await site.start();
  if (prepare !== undefined) await site.cluster.wait(prepare(site, size));
  await site.cluster.run(1000);
  const delays = new Map<string, Delays>();
  for (const [name, operation] of Object.entries(operations))
    if (!wanted.every((each) => delays.has(each))) delays.set(name, await site.measure(() => operation(site, size)));
  return delays;
}

const ALL_OPERATIONS = Object.assign({}, ...Object.values(SCENES).map(({ operations }) => operations));
checkWords(SCENES, ALL_OPERATIONS);

let [cells, failures] = [0, 0];
for (const dimension of chosen(SCENES)) {
  const scene = SCENES[dimension];
  const wanted = chosen(ALL_OPERATIONS).filter((name) => name in scene.operations);
  if (wanted.length === 0) continue;
  const smalls = await measure(scene, scene.n, wanted);
  const larges = await measure(scene, 10 * scene.n, wanted);
  for (const operation of wanted) {
    const [small, large] = [smalls.get(operation), larges.get(operation)] as Delays[];
    const isWithin = METRICS.every(
      (metric) =>
        large[metric] <=
        Math.max(GROWTH_MAX * small[metric], FREE_VISITS[metric] + (UNSLICED[operation] ?? 0) * 10 * scene.n),
    );
    const columns = METRICS.map((metric) => `${metric} ${small[metric]} -> ${large[metric]}`.padEnd(28));
    console.log(`${isWithin ? 'ok  ' : 'OVER'} ${`${dimension} ${operation}`.padEnd(30)}${columns.join('').trimEnd()}`);
    if (!isWithin || WORDS.includes(operation))
      console.log(grownFunctions(small.byFunction, large.byFunction, WORDS.includes(operation) ? 30 : 6));
    cells += 1;
    if (!isWithin) failures += 1;
  }
}
console.log(`${cells - failures} of ${cells} cells are within their limits`);
process.exitCode = failures === 0 ? 0 : 1;
