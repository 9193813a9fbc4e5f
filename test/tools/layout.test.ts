/** Tests lie in the folder of their module, and each is in one vitest project. */
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, it } from 'vitest';

const root = resolve(import.meta.dirname, '../..');

/** The folders of `test` that mirror no module. */
const OTHER_FOLDERS = {
  bench: 'benchmarks',
  e2e: 'tests with real processes',
  fixtures: 'recorded data',
  fuzz: 'fuzzers',
  interop: 'comparisons with the real servers',
  package: 'tests of the tarball and the manual',
  pairs: 'generated programs that run in two ways',
  rigs: 'set-up that the tests of many modules share',
  tools: 'checks of the repository itself',
};

const foldersIn = (path: string): string[] =>
  readdirSync(join(root, path), { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => name);

it('each folder of test/ is named after a module, or is listed', () => {
  const known = ['raft', 'storage', 'chaos', ...foldersIn('src'), ...Object.keys(OTHER_FOLDERS)];
  expect(foldersIn('test').filter((name) => !known.includes(name))).toEqual([]);
});

it('each test file is in exactly one project', () => {
  const args = ['node_modules/vitest/vitest.mjs', 'list', '--filesOnly', '--json'];
  const listed = JSON.parse(execFileSync(process.execPath, args, { cwd: root, encoding: 'utf8' }));
  const files = readdirSync(join(root, 'test'), { recursive: true, encoding: 'utf8' })
    .filter((path) => /\.test\.\w+$/.test(path) && !path.includes('node_modules'))
    .map((path) => join(root, 'test', path));
  expect(listed.map(({ file }) => resolve(file)).toSorted()).toEqual(files.toSorted());
});
