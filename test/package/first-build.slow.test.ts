/** In a clone that was never built: what `npm start` builds is enough for the tour, and the rest is built on first use. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { until } from '../e2e/deadline.ts';

const root = resolve(import.meta.dirname, '../..');
const { bin, scripts, exports } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const prestart = scripts.prestart.split(' ').slice(1);
const clone = mkdtempSync(join(tmpdir(), 'flotilla-first-build-'));
const has = (path) => existsSync(join(clone, path));

beforeAll(() => {
  const ignored = /^(\.git|node_modules|dist|coverage|flotilla-data|test|docs)$/;
  cpSync(root, clone, { recursive: true, filter: (path) => !ignored.test(path.slice(root.length + 1)) });
  symlinkSync(join(root, 'node_modules'), join(clone, 'node_modules'));
});
afterAll(() => rmSync(clone, { recursive: true, force: true }));

function start(args) {
  const child = spawn(process.execPath, args, { cwd: clone, detached: true, stdio: ['ignore', 'pipe', 'pipe'] });
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr']) child[name].on('data', (text) => (output[name] += text));
  /** To the whole process group, as a terminal sends it. */
  const signal = (name) => process.kill(-Number(child.pid), name);
  return { signal, output, ended: once(child, 'close').then(([code]) => ({ code, ...output })) };
}

it("the package's bin says how to build it", async () => {
  const { code, stderr } = await start([bin.flotilla, '--version']).ended;
  expect([code, stderr]).toEqual([78, expect.stringContaining('npm run build')]);
});

it('a build waits for another one, and takes over when that is interrupted', async () => {
  const first = start(prestart);
  await until('the first build', 120_000, () => has('dist/bin'));
  first.signal('SIGSTOP');
  const others = [start(prestart), start(prestart)];
  try {
    await until('the others to wait', 120_000, () => others.every(({ output }) => /waiting/.test(output.stderr)));
  } finally {
    for (const signal of ['SIGINT', 'SIGCONT']) first.signal(signal);
  }
  expect((await first.ended).code).not.toBe(0);
  const results = await Promise.all(others.map(({ ended }) => ended));
  expect(results.map(({ code }) => code)).toEqual([0, 0]);
  expect(results.filter(({ stdout }) => stdout.startsWith('built bin, exports in'))).toHaveLength(1);
});

it('every export loads without a run of tsc', async () => {
  expect(has('dist/lib/raft')).toBe(false);
  const names = Object.keys(exports).filter((path) => path !== './package.json');
  const script = names.map((path) => `await import('flotilla${path.slice(1)}');`).join('');
  expect(await start(['--input-type=module', '-e', script]).ended).toMatchObject({ code: 0, stderr: '' });
  expect(has('dist/bin/power-node.js') && has('dist/bin/console/app.js')).toBe(true);
});

it('the first run of planted bugs completes the build, also after an interruption, and keeps its output JSON', async () => {
  const args = 'dist/bin/flotilla.js chaos mutants --canaries --sample 1 --output json'.split(' ');
  const interrupted = start(args);
  await until('the first modules', 180_000, () => has('dist/lib/raft'));
  interrupted.signal('SIGINT');
  expect((await interrupted.ended).code).toBe(130);
  expect(has('dist/lib/.built')).toBe(false);

  const { code, stdout, stderr } = await start(args).ended;
  expect(code, stderr).toBe(0);
  expect(stderr).toContain('compiling the planted bugs');
  expect(JSON.parse(stdout)).toMatchObject([{ caught: true }]);
  expect(has('dist/lib/exports/client.d.ts') && has('dist/flotilla-client/package.json')).toBe(true);
});
