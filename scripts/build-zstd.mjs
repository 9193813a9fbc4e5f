/** Replacements for storage/compression/zstd-binaries.ts, so that users need not install the two packages that it reads. */
import { readFileSync } from 'node:fs';
import { deflateRawSync } from 'node:zlib';
import { transform } from 'esbuild';
import { substitute } from './build-substitute.mjs';

const source = new URL('../storage/compression/zstd-binaries.ts', import.meta.url);
const define = { 'import.meta.url': JSON.stringify(source.href) };
const SOURCE_IMPORT = /\/zstd-binaries\.ts$/;

/** An ES module with the same exports. `expressionOf` gives the body of each from its name and bytes. */
async function moduleOf(expressionOf) {
  const { code } = await transform(readFileSync(source, 'utf8'), { loader: 'ts', define });
  return Object.entries(await import(`data:text/javascript,${encodeURIComponent(code)}`))
    .map(([name, read]) => `export const ${name} = () => ${expressionOf(name, read())};`)
    .join('\n');
}

/** Several bundles have the binaries, so they are compressed. */
export async function zstdModule() {
  const inflated = (_name, bytes) =>
    `inflateRawSync(Buffer.from('${deflateRawSync(bytes).toString('base64')}', 'base64'))`;
  return `import { inflateRawSync } from 'node:zlib';\n${await moduleOf(inflated)}`;
}

/** Plugins that put the binaries into a bundle, or load them on first use from `path`, a build of `zstdModule`. */
export const zstdInside = async () => substitute('zstd', SOURCE_IMPORT, await zstdModule());
export const zstdFrom = async (path) =>
  substitute('zstd', SOURCE_IMPORT, await moduleOf((name) => `require('${path}').${name}()`));
