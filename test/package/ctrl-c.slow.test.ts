/** Commands of a build that have other processes behind them: Ctrl-C reaches all. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { Level } from 'level';
import { describe, expect, it } from 'vitest';
import { until } from '../e2e/deadline.ts';
import { CHILDREN_INTERRUPTED } from '../e2e/early-interrupt.ts';
import { root, scratchFolder } from './user-project.ts';

const scratch = scratchFolder();

describe('flotilla chaos run', () => {
  it('on Ctrl-C tells what ran so far', async () => {
    const words = ['dist/bin/flotilla.js', 'chaos', 'run', '--seeds', '100000', '--jobs', '1', '--no-canaries'];
    // A group of its own, to which a terminal would send the signal.
    const child = spawn(process.execPath, words, { cwd: root, stdio: ['ignore', 'pipe', 'pipe'], detached: true });
    let told = '';
    let isInterrupted = false;
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      told += text;
      // The first line of progress.
      if (!isInterrupted) process.kill(-(child.pid ?? 0), 'SIGINT');
      isInterrupted = true;
    });
    const code = await new Promise((done) => child.on('close', done));
    expect(told).toMatch(
      /^interrupted( before a seed finished: no result|; this report covers only the \d+ seeds? that)/m,
    );
    expect(code).toBe(130);
  });
});

it.each(['chaos run --seeds 2', 'up --temp --base-port 0'])(
  'flotilla %s takes children that Ctrl-C ended for no defect',
  (line) => {
    const env = { ...process.env, ...CHILDREN_INTERRUPTED };
    const { status, output } = spawnSync(process.execPath, ['dist/bin/flotilla.js', ...line.split(' ')], {
      cwd: root,
      env,
    });
    expect(status, output.join('')).toBe(130);
  },
);

it.each([
  ['Ctrl-C', 'SIGINT', -1],
  ['SIGTERM to its process group', 'SIGTERM', -1],
  ['SIGTERM to npm alone', 'SIGTERM', 1],
  ['SIGINT to npm alone', 'SIGINT', 1],
] as const)('npm start shuts its nodes down and then exits with 0 on %s', async (_name, signal, sign) => {
  const data = mkdtempSync(join(scratch, 'data-'));
  const words = [...'start --ignore-scripts -- --nodes 1 --base-port 0 --data'.split(' '), data];
  const env = { ...process.env, FLOTILLA_HOME: scratch };
  const npm = spawn('npm', words, { cwd: root, env, stdio: ['ignore', 'pipe', 'pipe'], detached: true });
  const exited = once(npm, 'exit');
  let output = '';
  for (const stream of [npm.stdout, npm.stderr]) stream.on('data', (text) => (output += text));
  await until('the cluster', 120_000, () => /^console /m.test(output));
  const node = Number(/http:\S+ +(\d+)$/m.exec(output)?.[1]);
  expect(process.kill(node, 0)).toBe(true);
  process.kill(sign * Number(npm.pid), signal);
  expect(await exited).toEqual([0, null]);
  expect(() => process.kill(node, 0)).toThrow('ESRCH');
  const meta = new Level(join(data, 'node-1/meta'), { createIfMissing: false });
  const standing = await meta.get('standing');
  await meta.close();
  expect(standing).toContain('"clean":true');
});
