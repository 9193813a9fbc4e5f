/** A warm-up that lasts as long as a JIT compiler keeps raising the rate. */

const GAIN = 1.1;

/** Repeats `measure`, which resolves to a rate, until `levelWindows` calls in a row bring no gain of 10 %. */
export async function warmUntilLevel(measure: () => Promise<number>, levelWindows: number): Promise<void> {
  let best = await measure();
  for (let level = 0; level < levelWindows;) {
    const rate = await measure();
    if (rate > best * GAIN) [best, level] = [rate, 0];
    else level += 1;
  }
}
