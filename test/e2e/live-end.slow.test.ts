/**
 * How `chaos live` ends when it cannot go on: by Ctrl-C, as a terminal sends it (to the harness and all of its nodes at once), or since the
 * disk is full. What ran so far is told, and no process and no file is left.
 */
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { live } from '../../chaos/live/index.ts';
import { until, within } from './deadline.ts';
import { CHILDREN_INTERRUPTED } from './early-interrupt.ts';

function rootAbove(folder: string): string {
  return existsSync(join(folder, 'package.json')) ? folder : rootAbove(dirname(folder));
}

/** Nobody is left in the process group that it led. */
function isEmpty(group: number): boolean {
  try {
    process.kill(-group, 0);
    return false;
  } catch {
    return true;
  }
}

describe('Ctrl-C in a live run', () => {
  let scratch = '';
  let child: ChildProcess;
  let group = 0;
  let told = '';

  beforeEach(() => {
    scratch = mkdtempSync(join(tmpdir(), 'flotilla-interrupt-'));
    told = '';
  });

  function start(environment: NodeJS.ProcessEnv): void {
    const shape = JSON.stringify({ program: 'power', kafkajs: true, members: 2 });
    const options = ['--minutes', '5', '--faults', 'wipe,power-loss-all,pause,isolate', '--shape', shape];
    child = spawn(process.execPath, ['dist/lib/chaos/main.js', 'live', ...options], {
      cwd: rootAbove(import.meta.dirname),
      env: { ...process.env, ...environment, TMPDIR: scratch },
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true,
    });
    group = child.pid ?? 0;
    for (const stream of [child.stdout, child.stderr])
      stream?.setEncoding('utf8').on('data', (text: string) => (told += text));
  }

  afterEach(() => {
    if (!isEmpty(group)) process.kill(-group, 'SIGKILL');
    rmSync(scratch, { recursive: true, force: true });
  });

  it.each([
    ['while its first cluster starts', /round 1:/, {}],
    ['when it hears of the nodes that it ended first', /exited unexpectedly with SIGINT/, CHILDREN_INTERRUPTED],
    [
      'in the middle of faults',
      /round 1:.*\n.*\d (pause|isolate|power-loss-all|wipe) .*\n.*\d (pause|isolate|power-loss-all|wipe) /,
      // On newer versions of Node, this warning of kafkajs would come between those lines.
      { NODE_OPTIONS: '--disable-warning=TimeoutNegativeWarning' },
    ],
  ])('%s: told, nothing left behind, 130', async (_when, reached, environment) => {
    start(environment);
    await until(`${reached.source} in the output`, 60_000, () => reached.test(told));
    const ended = new Promise<number | null>((resolve) => child.on('close', resolve));
    process.kill(-group, 'SIGINT');
    expect(await within('the end', 30_000, ended), told).toBe(130);
    expect(told).toMatch(/records acknowledged/);
    expect(told).not.toMatch(/ {4}at /);
    expect(readdirSync(scratch)).toEqual([]);
    expect(isEmpty(group)).toBe(true);
  });
});

describe('a live run without room', () => {
  const { TMPDIR } = process.env;
  let scratch = '';
  let told = '';

  beforeEach(() => {
    scratch = mkdtempSync(join(tmpdir(), 'flotilla-room-'));
    process.env['TMPDIR'] = scratch;
    told = '';
  });
  afterEach(() => {
    if (TMPDIR === undefined) delete process.env['TMPDIR'];
    else process.env['TMPDIR'] = TMPDIR;
    rmSync(scratch, { recursive: true, force: true });
  });

  const run = (room: (directory: string) => number): Promise<number> =>
    live({ minutes: 5, seed: 'room', nodes: 3, output: 'text', write: (text) => void (told += text), room });

  it('ends when the disk fills up: no finding, nothing kept', async () => {
    let looks = 0;
    const code = await run(() => {
      looks += 1;
      return looks < 5 ? 2 ** 40 : 0;
    });
    expect(code, told).toBe(2);
    expect(told).toMatch(/records acknowledged +\d+\n/);
    expect(told).toContain('the harness failed: less than 64 MiB are free in');
    expect(told).not.toContain('kept');
    expect(readdirSync(scratch)).toEqual([]);
  });

  it('says so when there is no place to begin', async () => {
    process.env['TMPDIR'] = join(scratch, 'missing');
    expect(await run(() => 2 ** 40)).toBe(2);
    expect(told).toContain('the harness failed: Error: ENOENT');
  });
});
