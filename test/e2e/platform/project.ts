/** Runs programs as a user does in the project, which is the working directory. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import type { SpawnSyncOptions, SpawnSyncReturns } from 'node:child_process';
import { existsSync, readdirSync, realpathSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { until } from '../deadline.ts';

export const PATIENCE_MS = 120_000;
export const CLI = 'node_modules/flotilla/dist/bin/flotilla.js';
export const FAST_CHECK = 'fast-check@4';
export const IS_WINDOWS = process.platform === 'win32';

/** The npm that came with this Node. */
export function npmScript(): string {
  const script = join(dirname(process.execPath), IS_WINDOWS ? 'node_modules/npm/bin/npm-cli.js' : 'npm');
  assert(existsSync(script), `this Node has no npm: ${script} is missing`);
  return realpathSync(script);
}

export function node(args: readonly string[], options: SpawnSyncOptions = {}, exitCode = 0): SpawnSyncReturns<string> {
  const ran = spawnSync(process.execPath, args, {
    timeout: 5 * PATIENCE_MS,
    maxBuffer: 2 ** 28,
    ...options,
    encoding: 'utf8',
  });
  assert.ifError(ran.error);
  assert(
    ran.status === exitCode,
    `node ${args.join(' ')} exited with ${ran.status}\n${ran.stdout.slice(-2000)}${ran.stderr}`,
  );
  return ran;
}

export function flotilla(command: string, options?: SpawnSyncOptions): string {
  return node([CLI, ...command.split(' ')], options).stdout;
}

export function json<Result>(command: string): Result {
  return JSON.parse(flotilla(`${command} -o json`)) as Result;
}

export function refusal(command: string, exitCode: number): string {
  return node([CLI, ...command.split(' ')], {}, exitCode).stderr;
}

/** Saves and runs an ES module, in which `assert` is imported. Returns its output. */
export function program(name: string, source: string, ...args: readonly string[]): string {
  writeFileSync(`${name}.mjs`, `import assert from 'node:assert/strict';\n${source}`);
  return node([`${name}.mjs`, ...args]).stdout.trim();
}

export async function untilNoTemporaryFiles(): Promise<void> {
  await until(
    'temporary files are removed',
    PATIENCE_MS,
    () => !readdirSync(tmpdir()).some((name) => name.startsWith('flotilla')),
  );
}

/** Whether the last node in each data directory closed it, and was not killed. */
export function closedCleanly(...directories: readonly string[]): boolean[] {
  const source = `
    import { ClassicLevel } from 'classic-level';
    for (const directory of process.argv.slice(2)) {
      const meta = new ClassicLevel(directory + '/meta', { createIfMissing: false });
      console.log((await meta.get('standing')).includes('"clean":true'));
      await meta.close();
    }`;
  return program('node_modules/flotilla/standing', source, ...directories)
    .split('\n')
    .map((line) => line === 'true');
}
