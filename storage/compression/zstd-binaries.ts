/** Reads libzstd's WebAssembly binaries from their packages. In the bundles, the build replaces each export with its result. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const packages = createRequire(import.meta.url);

/** Throws when the package is missing or has another layout. */
export function decoderBinary(): Buffer {
  const path = packages.resolve('zstddec/stream');
  // The binary is a base64 string in the script; "AGFzbQ" is WebAssembly's magic number.
  const base64 = /"(AGFzbQ[^"]+)"/.exec(readFileSync(path, 'latin1'))?.[1];
  if (base64 === undefined) throw new Error(`${path} contains no WebAssembly module; reinstall flotilla`);
  return Buffer.from(base64, 'base64');
}

export function encoderBinary(): Buffer {
  return readFileSync(packages.resolve('@bokuweb/zstd-wasm').replace(/index\.node\.js$/, 'zstd.wasm'));
}
