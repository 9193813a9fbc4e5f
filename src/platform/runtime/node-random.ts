/** The real `Random`: the seeded generator, with a seed from the operating system. */
import { closeSync, openSync, readSync } from 'node:fs';
import { seededRandom } from '../../../raft/index.ts';
import type { Random } from '../ports/index.ts';

const SEED_BYTES = 32;

/** A generator that no other process repeats. Not for secrets: take those from the operating system. */
export function nodeRandom(): Random {
  // On Windows, /dev/urandom is an ordinary path that any user may create.
  const seed = process.platform === 'win32' ? null : deviceSeed();
  return seededRandom((seed ?? process.getBuiltinModule('node:crypto').randomBytes(SEED_BYTES)).toString('hex'));
}

/** What node:crypto would give, without loading it: that takes 5 ms of a start. */
function deviceSeed(): Buffer | null {
  const seed = Buffer.alloc(SEED_BYTES);
  try {
    const file = openSync('/dev/urandom', 'r');
    try {
      if (readSync(file, seed, 0, SEED_BYTES, null) === SEED_BYTES) return seed;
    } finally {
      closeSync(file);
    }
  } catch {
    // No such device here.
  }
  return null;
}
