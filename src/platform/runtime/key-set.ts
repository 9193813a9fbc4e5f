/** Loads a JSON Web Key Set from a file or a web server. */
import { createReadStream } from 'node:fs';
import type { JSONWebKeySet, JWK, JWTVerifyGetKey } from 'jose';

const LOAD_TIMEOUT_MS = 5000;
const JWKS_BYTES_MAX = 1 << 20;
const REDIRECTS_MAX = 5;
const REDIRECT_STATUSES: ReadonlySet<number> = new Set([301, 302, 303, 307, 308]);

export async function loadKeySet(url: URL): Promise<JWTVerifyGetKey> {
  const { createLocalJWKSet } = await import('jose');
  const keySet = JSON.parse(await download(url)) as JSONWebKeySet;
  if (!Array.isArray(keySet?.keys)) throw new Error('the document has no list of keys');
  return createLocalJWKSet({ keys: keySet.keys.map(withEitherEdwardsName) });
}

/** `EdDSA` and `Ed25519` name one algorithm on this curve, and a key without `alg` fits both. */
function withEitherEdwardsName(key: JWK): JWK {
  const { alg, ...rest } = key;
  return key.crv === 'Ed25519' && (alg === 'EdDSA' || alg === 'Ed25519') ? rest : key;
}

async function download(url: URL): Promise<string> {
  const signal = AbortSignal.timeout(LOAD_TIMEOUT_MS);
  const body: AsyncIterable<Uint8Array> =
    url.protocol === 'file:' ? createReadStream(url, { signal }) : await request(url, signal, REDIRECTS_MAX);
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > JWKS_BYTES_MAX) throw new Error(`the document is larger than ${JWKS_BYTES_MAX} bytes`);
    chunks.push(chunk);
  }
  return new TextDecoder().decode(Buffer.concat(chunks));
}

/** `fetch` alone would follow a redirect from https to http, where anyone on the path could supply the keys. */
async function request(url: URL, signal: AbortSignal, redirectsLeft: number): Promise<AsyncIterable<Uint8Array>> {
  const response = await fetch(url, { signal, redirect: 'manual' });
  if (response.ok && response.body !== null) return response.body;
  await response.body?.cancel();
  const location = response.headers.get('location');
  if (!REDIRECT_STATUSES.has(response.status) || location === null) throw new Error(`HTTP status ${response.status}`);
  if (redirectsLeft === 0) throw new Error(`more than ${REDIRECTS_MAX} redirects`);
  const next = new URL(location, url);
  if (next.protocol !== 'https:' && next.protocol !== url.protocol)
    throw new Error(`a redirect from ${url.protocol} to ${next.protocol} is refused; set the final URL`);
  return request(next, signal, redirectsLeft - 1);
}
