/** What the JavaScript drivers share: the addresses, a unique prefix for names, and printing each step's outcome. */
import { setTimeout as sleep } from 'node:timers/promises';

const addresses = process.argv.slice(2);
export const [first, last] = [addresses[0], addresses.at(-1)];
export const prefix = `js${Date.now().toString(36)}`;

const STEP_MS = 20_000;

/** Each step gets a name of its own for its queues and exchanges. It is printed as `N`. */
export async function run(steps, cleanUp = () => Promise.resolve()) {
  for (const [index, [step, work]] of Object.entries(steps).entries()) {
    if (process.env.STEPS !== undefined && !new RegExp(process.env.STEPS).test(step)) continue;
    const name = `${prefix}x${index}x`;
    const timeout = sleep(STEP_MS).then(() => ({ failed: 'timeout' }));
    const outcome = await Promise.race([work(name), timeout]).catch((error) => ({ failed: String(error) }));
    console.log(JSON.stringify([step, outcome ?? null]).replaceAll(name, 'N'));
    await cleanUp();
  }
  process.exit(0);
}

/** Resolves to the first truthy result. */
export async function until(probe) {
  for (const end = Date.now() + STEP_MS; Date.now() < end; await sleep(20)) {
    const result = await probe();
    if (result) return result;
  }
  throw new Error('timeout');
}
