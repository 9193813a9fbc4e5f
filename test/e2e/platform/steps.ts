/** The part of the `platform` task that runs on the Node under test: `steps.mjs TARBALL [STEP...]`. */
import assert from 'node:assert/strict';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, resolve } from 'node:path';
import { CLUSTER_STEPS } from './cluster-steps.ts';
import { LIBRARY_STEPS } from './library-steps.ts';
import { INSTALL_STEPS } from './install-steps.ts';
import { FAST_CHECK, IS_WINDOWS, node, npmScript } from './project.ts';

const PROJECT = 'my projé #1';
const STEPS: Readonly<Record<string, () => Promise<void> | void>> = {
  ...CLUSTER_STEPS,
  ...LIBRARY_STEPS,
  ...(!IS_WINDOWS && INSTALL_STEPS),
};
const [tarball, ...only] = process.argv.slice(2);

function enterProject(): void {
  for (const folder of [PROJECT, 'tmp']) mkdirSync(folder, { recursive: true });
  // `npm run` has set these for the checkout and its Node.
  for (const name of Object.keys(process.env))
    if (/^(flotilla_|npm_(?!config_registry)|node$)/i.test(name)) delete process.env[name];
  const PATH = dirname(process.execPath) + delimiter + (process.env['PATH'] ?? '');
  Object.assign(process.env, { PATH, TMPDIR: resolve('tmp'), TEMP: resolve('tmp'), FLOTILLA_HOME: resolve('home') });
  process.chdir(PROJECT);
}

function install(): void {
  writeFileSync('package.json', '{"name":"user","private":true}\n');
  const isWine = existsSync('../npm-cache');
  const offline = isWine ? ['--offline', '--cache=../npm-cache'] : [];
  const npm = (...args: readonly string[]): string =>
    node([npmScript(), '--no-audit', '--no-fund', '--no-update-notifier', ...offline, ...args]).stdout;
  npm('install', `../${tarball}`, FAST_CHECK);
  npm('ci');
  // Wine 8's cmd runs none of the `.cmd` files that npm writes.
  if (isWine) assert(existsSync('node_modules/.bin/flotilla.cmd'));
  else assert.match(npm('exec', '--no', '--', 'flotilla', '--version'), /\d+\.\d+\.\d+/);
}

async function passes(name: string, step: () => Promise<void> | void): Promise<boolean> {
  const started = performance.now();
  try {
    await step();
    console.log(`ok      ${name} (${Math.round((performance.now() - started) / 1000)} s)`);
    return true;
  } catch (error) {
    console.log(`FAILED  ${name}: ${(error as Error).stack}`);
    process.exitCode = 1;
    return false;
  }
}

for (const name of only)
  assert(Object.hasOwn(STEPS, name), `unknown step ${name}; use ${Object.keys(STEPS).join(', ')}`);
console.log(`Node ${process.version}, libuv ${process.versions.uv}, ${process.platform} ${process.arch}`);
enterProject();
if (await passes('install', install))
  for (const [name, step] of Object.entries(STEPS))
    if (only.length === 0 || only.includes(name)) await passes(name, step);
