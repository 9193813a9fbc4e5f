/**
 * `flotilla chaos …`: the chaos suite, which is a program of its own beside the product (`dist/lib/exports/chaos.js`): it reads the
 * arguments and has the last word on the exit code.
 */
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { CliError, EXIT } from '../exit-code.ts';

/** From `dist/bin`, where this runs. */
const PROGRAM = join(import.meta.dirname, '..', 'lib', 'exports', 'chaos.js');

/** Answers its exit code. */
export function chaos(args: readonly string[]): Promise<number> {
  if (!existsSync(PROGRAM))
    throw new CliError(
      EXIT.config,
      `${PROGRAM} is missing`,
      'run `npm run build` in a checkout, or reinstall the package',
    );
  const child = spawn(process.execPath, [PROGRAM, ...args], { stdio: 'inherit' });
  // Ctrl-C on a terminal reaches both, and the child reports what ran so far. A second SIGINT would end it at once: it is told SIGTERM.
  // On Windows that would kill it, and Ctrl-C is the only signal.
  const forward = (): void => void (process.platform !== 'win32' && child.kill('SIGTERM'));
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, forward);
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('exit', (code) => resolve(code ?? EXIT.interrupted));
  });
}
