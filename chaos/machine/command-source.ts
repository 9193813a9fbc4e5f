/** Draws and shrinks commands with the caller's fast-check arbitrary. fast-check is an optional peer, so it is loaded on first use. */
import type * as FastCheck from 'fast-check';

export interface Generated<T> {
  readonly value: T;
  readonly context: unknown;
}

/** What `checkMachine` uses of fast-check's `Arbitrary`. */
export interface Arbitrary<T> {
  generate(random: never, biasFactor: number | undefined): Generated<T>;
  shrink(value: never, context: unknown): Iterable<Generated<T>>;
}

export type CommandSource<T> = (seed: number, count: number) => Promise<readonly Generated<T>[]>;

export async function commandSource<T>(commands: Arbitrary<T>): Promise<CommandSource<T>> {
  const fc = await loadFastCheck();
  // `sample` returns bare values, but shrinking needs each one's context.
  class WithContext extends fc.Arbitrary<Generated<T>> {
    generate(random: FastCheck.Random, biasFactor: number | undefined): FastCheck.Value<Generated<T>> {
      const { value, context } = commands.generate(random as never, biasFactor);
      return new fc.Value({ value, context }, undefined);
    }

    canShrinkWithoutContext(_value: unknown): _value is Generated<T> {
      return false;
    }

    shrink(): never {
      throw new Error('fc.sample does not shrink');
    }
  }
  // The last two override `configureGlobal`. `sample` returns a promise since fast-check 5.
  return async (seed, numRuns) => fc.sample(new WithContext(), { seed, numRuns, examples: [], path: '' });
}

async function loadFastCheck(): Promise<typeof FastCheck> {
  try {
    return await import('fast-check');
  } catch (cause) {
    throw new Error('checkMachine cannot load fast-check; run: npm install --save-dev fast-check', { cause });
  }
}
