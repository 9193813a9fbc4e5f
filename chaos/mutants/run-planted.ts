/** Runs a chaos command in a copy of the build that has a planted bug. `chaos replay` uses it for the files of `mutants --shrink`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { copyWith } from './mutant-copy.ts';
import { packageRoot } from './mutant.ts';
import type { Mutant } from './mutant.ts';

const BROKEN = 2;
const INTERRUPTED = 130;
const PLANTED_VARIABLE = '_FLOTILLA_PLANTED';

/** In a command that {@link runPlanted} started: the id and name of its bug. */
export function plantedBug(): string | undefined {
  return process.env[PLANTED_VARIABLE];
}

/** Resolves to the command's exit code. */
export async function runPlanted(mutant: Mutant, args: readonly string[]): Promise<number> {
  const copy = copyWith(packageRoot(), mutant);
  const child = spawn(process.execPath, [join(copy.program, '../../main.js'), ...args], {
    stdio: 'inherit',
    env: { ...process.env, [PLANTED_VARIABLE]: `${mutant.id} (${mutant.name})` },
  });
  const interrupt = (): void => void child.kill('SIGTERM');
  process.on('SIGINT', interrupt).on('SIGTERM', interrupt);
  try {
    const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals | null];
    return code ?? (signal === 'SIGINT' || signal === 'SIGTERM' ? INTERRUPTED : BROKEN);
  } finally {
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
    copy.remove();
  }
}
