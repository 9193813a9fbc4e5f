/** The README's tour runs word for word in a checkout that was never built. */
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { freeBasePort } from '../e2e/free-ports.ts';
import { followPage } from './page-runner.ts';

const root = resolve(import.meta.dirname, '../..');
/** The tour builds twice, and hunts and shrinks a planted bug. */
const TOUR_MS = 600_000;

it(
  'the tour runs in a fresh clone',
  async () => {
    const clone = mkdtempSync(join(tmpdir(), 'flotilla-tour-'));
    onTestFinished(() => rmSync(clone, { recursive: true, force: true }));
    const ignored = /^(\.git|node_modules|dist|coverage|flotilla-data)$/;
    cpSync(root, clone, { recursive: true, filter: (path) => !ignored.test(path.slice(root.length + 1)) });
    symlinkSync(join(root, 'node_modules'), join(clone, 'node_modules'));
    const steps = await followPage(readFileSync(join(clone, 'README.md'), 'utf8'), clone, await freeBasePort(3));
    expect(steps).toEqual(
      expect.arrayContaining(['npm start -- --chaos', 'npx flotilla cluster quorum --watch', 'node welcome.mjs']),
    );
  },
  TOUR_MS,
);
