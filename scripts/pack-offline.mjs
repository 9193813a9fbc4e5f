/** `npm run pack:offline`: a tarball that contains its dependencies, at their locked versions and for one platform. */
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';

const USAGE = 'usage: npm run pack:offline -- [--os linux] [--cpu arm64] [--libc musl] [--pack-destination FOLDER]';
const root = resolve(import.meta.dirname, '..');

function npm(cwd, ...args) {
  const words = [process.env.npm_execpath, ...args, '--ignore-scripts', '--no-audit', '--no-fund', '--prefix', cwd];
  return execFileSync(process.execPath, words, { cwd, encoding: 'utf8', maxBuffer: 1 << 26, stdio: 'pipe' });
}

/** npm 11 prints a list of packages, and npm 12 an object with their names as keys. */
function npmPack(cwd, ...args) {
  return Object.values(JSON.parse(npm(cwd, 'pack', '--json', ...args)))[0];
}

function editManifest(folder, edit) {
  const file = join(folder, 'package.json');
  const manifest = JSON.parse(readFileSync(file, 'utf8'));
  writeFileSync(file, `${JSON.stringify({ ...manifest, ...edit(manifest) }, null, 2)}\n`);
}

/** npm expects every dependency of a bundled package in the bundle, so a user's `npm ci` would miss the other platforms' binaries. */
function dropOtherPlatforms(modules, names) {
  let kept = 0;
  for (const name of names)
    editManifest(join(modules, name), ({ optionalDependencies = {} }) => {
      const installed = Object.entries(optionalDependencies).filter(([each]) => existsSync(join(modules, each)));
      kept += installed.length;
      return { optionalDependencies: Object.fromEntries(installed) };
    });
  if (kept === 0) throw new Error('no dependency has binaries for this --os, --cpu and --libc');
}

function pack(stage, { os = process.platform, cpu = process.arch, libc, 'pack-destination': destination = '.' }) {
  const { files } = npmPack(root, '--dry-run');
  for (const { path } of [...files, { path: 'package-lock.json' }]) cpSync(join(root, path), join(stage, path));
  editManifest(stage, () => ({ scripts: {} }));
  // npm can detect the C library only on Linux.
  const library = libc ?? (process.platform === 'linux' ? undefined : 'glibc');
  npm(stage, 'ci', '--omit=dev', `--os=${os}`, `--cpu=${cpu}`, ...(library ? [`--libc=${library}`] : []));
  const names = Object.keys(JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).dependencies);
  dropOtherPlatforms(join(stage, 'node_modules'), names);
  editManifest(stage, () => ({ bundleDependencies: names }));
  const { filename, version } = npmPack(stage);
  const target = resolve(destination, `flotilla-offline-${version}-${os}-${cpu}${libc ? `-${libc}` : ''}.tgz`);
  cpSync(join(stage, filename), target);
  return target;
}

const stage = mkdtempSync(join(tmpdir(), 'flotilla-offline-'));
try {
  if (process.env.npm_execpath === undefined) throw new Error('run this script through npm');
  const text = { type: 'string' };
  const { values } = parseArgs({ options: { os: text, cpu: text, libc: text, 'pack-destination': text } });
  console.log(pack(stage, values));
} catch (error) {
  console.error(`${error.message}\n${USAGE}`);
  process.exitCode = 1;
} finally {
  rmSync(stage, { recursive: true, force: true });
}
