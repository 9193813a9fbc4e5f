/** The size of V8's old space, which holds whatever a node keeps. V8 reports only its sum with the young generation. */

const MIB = 2 ** 20;
/** When V8 sizes both from the machine's memory, the young generation is at most this large, and less than an eighth. */
const YOUNG_BYTES_MAX = 192 * MIB;
const SEMI_SPACES = 3;

/** @param flags those of NODE_OPTIONS, then those of the command line: the last one counts */
export function oldSpaceBytes(heapSizeLimit: number, memoryBytes: number, flags: string): number {
  const flag = (name: string): number => {
    const pattern = new RegExp(String.raw`--${name.replaceAll('-', '[-_]')}[= ]"?([\d.]+)`, 'g');
    return Number([...flags.matchAll(pattern)].at(-1)?.[1] ?? 0);
  };
  const chosen = (flag('max-old-space-size-percentage') / 100) * memoryBytes || flag('max-old-space-size') * MIB;
  if (chosen > 0) return Math.floor(Math.min(chosen, heapSizeLimit));
  const young = SEMI_SPACES * flag('max-semi-space-size') * MIB || Math.min(YOUNG_BYTES_MAX, heapSizeLimit / 8);
  return Math.floor(heapSizeLimit - young);
}
