/** OAUTHBEARER tokens, verified against a key set that this test serves on loopback. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { exportJWK, generateKeyPair, SignJWT, UnsecuredJWT } from 'jose';
import { afterAll, expect, it } from 'vitest';
import { JwtVerifier } from '../../../src/platform/runtime/jwt-verifier.ts';
import { NodeClock, NodeCrypto } from '../../../src/platform/runtime/index.ts';
import { saslExchange, Security } from '../../../src/security/index.ts';

async function newKey(kid) {
  const { publicKey, privateKey } = await generateKeyPair('ES256');
  return { kid, alg: 'ES256', privateKey, jwk: { ...(await exportJWK(publicKey)), kid } };
}

const [first, second] = [await newKey('first'), await newKey('second')];
const provider = { keys: [first.jwk], status: 200, requests: 0 };
const server = createServer((_request, response) => {
  provider.requests += 1;
  if (provider.unanswered !== undefined) return void provider.unanswered.push(response);
  response.writeHead(provider.status, { connection: 'close' }).end(JSON.stringify({ keys: provider.keys }));
}).listen(0, '127.0.0.1');
await once(server, 'listening');
afterAll(() => void server.close());

const rules = {
  jwksUrl: `http://127.0.0.1:${server.address().port}/`,
  refreshMs: 60_000,
  issuer: 'issuer',
  audiences: ['flotilla'],
  clockSkewSeconds: 0,
  subjectClaim: 'sub',
};
const CLAIMS = { sub: 'alice', iss: 'issuer', aud: 'flotilla', exp: 2 ** 33 };
const sign = (claims = {}, { alg, kid, privateKey } = first) =>
  new SignJWT({ ...CLAIMS, ...claims }).setProtectedHeader({ alg, kid }).sign(privateKey);
const security = new Security(
  { tokens: rules, bootstrap: null },
  { ports: { clock: new NodeClock(), crypto: new NodeCrypto() } },
);
const login = (token, identity = '') =>
  saslExchange(security, 'OAUTHBEARER')(Buffer.from(`n,${identity},\x01auth=Bearer ${token}\x01\x01`));

it('logs in as the subject until the token expires, and as nobody else', async () => {
  expect(await login(await sign(), 'a=alice')).toMatchObject({
    login: { principal: 'User:alice', expiresAt: CLAIMS.exp * 1000 },
  });
  expect(await login(await sign(), 'a=admin')).toMatchObject({ kind: 'failed' });
});

it.each(
  Object.entries({
    expired: () => sign({ exp: 1 }),
    'without an expiry': () => sign({ exp: undefined }),
    'not valid yet': () => sign({ nbf: 2 ** 32 }),
    'from another issuer': () => sign({ iss: 'other' }),
    'for another audience': () => sign({ aud: 'other' }),
    'without a subject': () => sign({ sub: undefined }),
    'signed by another key': () => sign({}, { ...second, kid: 'first' }),
    'signed with the public key as a secret': () =>
      sign({}, { alg: 'HS256', kid: 'first', privateKey: Buffer.from(JSON.stringify(first.jwk)) }),
    unsigned: () => new UnsecuredJWT(CLAIMS).encode(),
    malformed: () => 's3cret',
  }),
)('refuses a token that is %s', async (_title, make) => {
  const token = await make();
  expect(await login(token)).toEqual({ kind: 'failed', reason: expect.not.stringContaining(token) });
});

it('refuses a token with an audience when none is configured', async () => {
  expect(await new JwtVerifier({ ...rules, audiences: [] }).verify(await sign())).toMatchObject({ kind: 'failed' });
});

it('follows a key rotation, limits reloads and survives an outage of the provider', async () => {
  let now = 0;
  const verifier = new JwtVerifier(rules, () => now);
  const kindOf = async (key) => (await verifier.verify(await sign({}, key))).kind;
  provider.requests = 0;
  expect([await kindOf(first), await kindOf(second), provider.requests]).toEqual(['valid', 'failed', 1]);
  provider.keys = [second.jwk];
  now += 5000;
  expect([await kindOf(second), await kindOf(first), provider.requests]).toEqual(['valid', 'failed', 2]);
  provider.status = 503;
  now += 60_000;
  expect([await kindOf(second), await kindOf(first), provider.requests]).toEqual(['valid', 'unavailable', 3]);
});

it.each(['first', undefined])('follows a new key that has the id of the old one, %s', async (kid) => {
  let now = 0;
  const [old, renewed] = [await newKey(kid), await newKey(kid)];
  Object.assign(provider, { keys: [old.jwk], status: 200, requests: 0 });
  const verifier = new JwtVerifier(rules, () => now);
  const kindOf = async (key) => (await verifier.verify(await sign({}, key))).kind;
  expect(await kindOf(old)).toBe('valid');
  provider.keys = [renewed.jwk];
  now += 5000;
  expect([await kindOf(renewed), await kindOf(old), provider.requests]).toEqual(['valid', 'failed', 2]);
});

it('accepts tokens of the previous keys while a reload hangs', async () => {
  let now = 0;
  Object.assign(provider, { keys: [first.jwk], status: 200 });
  const verifier = new JwtVerifier(rules, () => now);
  const kindOf = async (key) => (await verifier.verify(await sign({}, key))).kind;
  await kindOf(first);
  provider.unanswered = [];
  now += 60_000;
  const arrived = once(server, 'request');
  const rotated = kindOf(second);
  await arrived;
  expect([await kindOf(first), await kindOf({ ...first, kid: undefined })]).toEqual(['valid', 'valid']);
  provider.unanswered[0].writeHead(200, { connection: 'close' }).end(JSON.stringify({ keys: [second.jwk] }));
  expect([await rotated, await kindOf(first)]).toEqual(['valid', 'failed']);
});
