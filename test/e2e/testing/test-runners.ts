/**
 * `npm run task -- testing:runners`: installs the tarball into an empty project, and runs two clusters and `checkMachine` there under Jest,
 * vitest and node:test, each without configuration. It downloads Jest.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

const JEST = 'jest@30.2.0';
const FAST_CHECK = 'fast-check@4.10.2';
const TESTS = `
test('simulated', async () => {
  const cluster = await startCluster({ clock: 'virtual', seed: 42 });
  await cluster.createTopic('orders');
  cluster.kill(cluster.leader('orders', 0));
  const sent = cluster.producer().send({ topic: 'orders', key: null, value: Buffer.from('1') });
  assert.equal((await cluster.until(sent)).offset, 0);
  cluster.close();
}, 60000);

test('checkMachine', async () => {
  const commands = fc.record({ key: fc.string(), at: fc.date() });
  const initial = () => ({ seen: new Map() });
  const apply = (state, { key, at }) => {
    if (state.seen.size === 1) console.log(new Error('apply may log').stack.split('\\n')[0]);
    if (key === '') throw new Error('no key');
    return { size: state.seen.set(key, { at, bytes: Buffer.from(key) }).size };
  };
  assert.ok((await checkMachine({ machine: { initial, apply }, commands, seed: 1, runs: 3 })).restores > 0);
  await assert.rejects(checkMachine({ machine: { initial, apply: () => Date.now() }, commands }), /called Date.now\\(\\)\\n.*test/);
}, 60000);

test('real', async () => {
  const cluster = await startCluster();
  await cluster.createTopic('orders');
  const leader = await cluster.leader('orders');
  await cluster.powerLoss(leader);
  assert.notEqual(await cluster.leader('orders'), leader);
  assert.equal((await cluster.records('orders')).length, 0);
  await cluster.stop();
}, 60000);
`;
const REQUIRES =
  "const assert = require('node:assert/strict');\nconst fc = require('fast-check');\nconst { checkMachine, startCluster } = require('flotilla/testing');\n";
const IMPORTS =
  "import assert from 'node:assert/strict';\nimport fc from 'fast-check';\nimport { checkMachine, startCluster } from 'flotilla/testing';\n";
const RUNNERS = [
  { file: 'jest.test.js', head: REQUIRES, args: ['node_modules/jest/bin/jest.js'] },
  {
    file: 'vitest.test.mjs',
    head: `${IMPORTS}import { test } from 'vitest';`,
    args: [resolve('node_modules/vitest/vitest.mjs'), 'run'],
  },
  { file: 'node.test.mjs', head: `${IMPORTS}import test from 'node:test';`, args: ['--test'] },
];

const project = mkdtempSync(join(tmpdir(), 'flotilla-runners-'));
try {
  const packed = execFileSync('npm', ['pack', '--silent', '--ignore-scripts', '--pack-destination', project], {
    encoding: 'utf8',
  });
  writeFileSync(join(project, 'package.json'), '{"private":true}\n');
  const run = (program: string, args: readonly string[]): unknown =>
    execFileSync(program, args, { cwd: project, stdio: 'inherit' });
  run('npm', [
    'install',
    '--no-audit',
    '--no-fund',
    '--ignore-scripts',
    `./${packed.trim().split('\n').at(-1)}`,
    JEST,
    FAST_CHECK,
  ]);
  for (const { file, head, args } of RUNNERS) {
    writeFileSync(join(project, file), head + TESTS);
    run(process.execPath, [...args, file]);
  }
  console.log('flotilla/testing works under Jest, vitest and node:test');
} finally {
  rmSync(project, { recursive: true, force: true });
}
