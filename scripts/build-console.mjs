/**
 * Builds the console's files into a folder, each also gzipped, with the licenses of the libraries in them.
 *
 * The app is in src/console, and its API in src/protocols/http/api. The build fails if the gzipped app exceeds `GZIPPED_BYTES_MAX`.
 * `npm run console:test` tests it in headless Chromium, which is found on the PATH or named by `CHROMIUM`.
 */
import { readFileSync, writeFileSync, mkdirSync } from 'node:fs';
import { basename, join, resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';

const root = resolve(import.meta.dirname, '..');
const LIBRARIES = ['preact', 'uplot'];
const GZIPPED_BYTES_MAX = 150_000;

export async function buildConsole(target) {
  const { outputFiles } = await build({
    absWorkingDir: join(root, 'src/console'),
    entryPoints: [
      { in: 'main.tsx', out: 'app' },
      { in: 'app.css', out: 'app' },
    ],
    outdir: target,
    write: false,
    bundle: true,
    minify: true,
    format: 'esm',
    target: 'es2022',
    legalComments: 'none',
    logLevel: 'warning',
  });
  const licenses = LIBRARIES.map((name) => `${name}\n\n${readFileSync(join(root, 'node_modules', name, 'LICENSE'))}`);
  const files = [
    ...outputFiles.map(({ path, contents }) => [basename(path), contents]),
    ...['index.html', 'icon.svg'].map((name) => [name, readFileSync(join(root, 'src/console', name))]),
    ['licenses.txt', licenses.join('\n\n')],
  ];
  mkdirSync(target, { recursive: true });
  let total = 0;
  for (const [name, contents] of files) {
    const gzipped = gzipSync(contents, { level: 9 });
    writeFileSync(join(target, name), contents);
    writeFileSync(join(target, `${name}.gz`), gzipped);
    total += gzipped.length;
  }
  if (total > GZIPPED_BYTES_MAX)
    throw new Error(`the console has ${total} bytes gzipped, more than ${GZIPPED_BYTES_MAX}`);
}
