/**
 * Installs the tarball into an empty project and uses it there with a given Node. Needs the npm registry.
 *
 *   npm run task -- platform [--node PATH] [--tarball FILE] [--only STEP,...]
 *
 * Outside Windows, a PATH that ends in `.exe` runs under `wine`. Everything after packing is done by that Node: see `steps.ts`.
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, copyFileSync, mkdtempSync, openSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { build } from 'esbuild';
import { FAST_CHECK, npmScript } from './project.ts';

const { values } = parseArgs({
  options: { node: { type: 'string' }, tarball: { type: 'string' }, only: { type: 'string' } },
});
const node = resolve(values.node ?? process.execPath);
const usesWine = node.endsWith('.exe') && process.platform !== 'win32';
const folder = mkdtempSync(join(tmpdir(), 'flotilla-platform-'));

if (values.tarball === undefined)
  execFileSync(process.execPath, [npmScript(), 'pack', '--silent', '--pack-destination', folder], { stdio: 'inherit' });
else copyFileSync(values.tarball, join(folder, 'flotilla.tgz'));
const [tarball = ''] = readdirSync(folder);
const args = ['steps.mjs', tarball, ...(values.only?.split(',') ?? [])];
// Wine 8 fails a connect after `setKeepAlive`, which npm calls. So this npm downloads, and that one installs from the cache.
if (usesWine) {
  const flags = ['--prefix=download', '--cache=npm-cache', '--os=win32', '--ignore-scripts', '--no-audit', '--silent'];
  execFileSync(process.execPath, [npmScript(), 'install', ...flags, join(folder, tarball), FAST_CHECK], {
    cwd: folder,
    stdio: 'inherit',
  });
}
await build({
  entryPoints: ['test/e2e/platform/steps.ts'],
  outfile: join(folder, 'steps.mjs'),
  bundle: true,
  platform: 'node',
  format: 'esm',
});

// Under Wine, Node cannot write to a Unix pipe or terminal.
const outputFile = join(folder, 'output.txt');
const output = openSync(outputFile, 'a');
const reader = openSync(outputFile, 'r');
const relay = (): void => void process.stdout.write(readFileSync(reader));
const child = spawn(usesWine ? 'wine' : node, usesWine ? [node, ...args] : args, {
  cwd: folder,
  stdio: ['ignore', output, output],
  env: { ...process.env, PLATFORM_CHECKOUT: process.cwd(), ...(usesWine && { WINEDEBUG: '-all', LC_ALL: 'C.UTF-8' }) },
});
const relaying = setInterval(relay, 200);
await once(child, 'exit');
clearInterval(relaying);
relay();
closeSync(output);
closeSync(reader);
process.exitCode = child.exitCode ?? 1;
if (child.exitCode === 0) rmSync(folder, { recursive: true, maxRetries: 5 });
else console.log(`the project and its logs are in ${folder}`);
