/** The seed of every generated test input. It is the same on every run, unless `TEST_SEED` names another. */
import { createHash } from 'node:crypto';

const text = process.env['TEST_SEED'] ?? '1';
if (!/^\d{1,9}$/.test(text)) throw new Error(`invalid TEST_SEED "${text}"; use an integer from 0 to 999999999`);

export const SEED: number = Number(text);

/** `count` consecutive seeds, starting at {@link SEED}. */
export function seedRange(count: number): readonly number[] {
  return Array.from({ length: count }, (_, index) => SEED + index);
}

/** Incompressible bytes that depend only on the seed and the length. */
export function seededBytes(length: number): Buffer {
  return createHash('shake128', { outputLength: length }).update(`${SEED} ${length}`).digest();
}
