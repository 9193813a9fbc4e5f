/** OAUTHBEARER tokens, verified against a key set that this test serves on loopback. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import { exportJWK, generateKeyPair, SignJWT, UnsecuredJWT } from 'jose';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { JwtVerifier } from '../../../src/platform/runtime/jwt-verifier.ts';
import { NodeClock } from '../../../src/platform/runtime/index.ts';
import { saslExchange, Security } from '../../../src/security/index.ts';

async function newKey(kid, alg = 'ES256') {
  const { publicKey, privateKey } = await generateKeyPair(alg);
  return { kid, alg, privateKey, jwk: { ...(await exportJWK(publicKey)), kid } };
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

/** A verifier whose waits pass at once, and move its clock. */
function start(keys, jwksUrl = rules.jwksUrl) {
  Object.assign(provider, { keys, status: 200, requests: 0, unanswered: undefined });
  const time = { ms: 0, now: () => time.ms, sleep: async (ms) => void (time.ms += ms) };
  const verifier = new JwtVerifier({ ...rules, jwksUrl }, time);
  const verify = async (key, claims = {}) => verifier.verify(await sign(claims, key));
  return { time, verifier, verify, kindOf: async (key) => (await verify(key)).kind };
}

const shared = start([first.jwk]).verifier;
const security = new Security(
  { tokens: rules, bootstrap: null },
  { ports: { clock: new NodeClock(), crypto: { tokenVerifier: () => (token) => shared.verify(token) } } },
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
    'larger than some ports accept': () => sign({ groups: 'g'.repeat(46 << 10) }),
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
  const { time, kindOf } = start([first.jwk]);
  expect([await kindOf(first), await kindOf(second), provider.requests, time.ms]).toEqual(['valid', 'failed', 2, 5000]);
  provider.keys = [second.jwk];
  time.ms += 5000;
  expect([await kindOf(second), provider.requests, time.ms]).toEqual(['valid', 3, 10_000]);
  provider.status = 503;
  time.ms += 60_000;
  expect([await kindOf(second), await kindOf(first), provider.requests]).toEqual(['valid', 'unavailable', 4]);
});

it.each([
  ['old', 'new'],
  ['same', 'same'],
  [undefined, undefined],
])('waits for a key that is published right after a load, with the ids %s and %s', async (oldId, newId) => {
  const [old, renewed] = [await newKey(oldId), await newKey(newId)];
  const { time, kindOf } = start([old.jwk]);
  expect(await kindOf(old)).toBe('valid');
  provider.keys = [renewed.jwk];
  expect([await kindOf(renewed), provider.requests, time.ms]).toEqual(['valid', 2, 5000]);
  expect(await kindOf(old)).toBe('failed');
});

it('lets 1,000 tokens wait for one load, and asks the others to retry', async () => {
  const { time, verifier, kindOf } = start([first.jwk]);
  await kindOf(first);
  const sleepers: (() => void)[] = [];
  time.sleep = () => new Promise((wake) => sleepers.push(wake));
  const token = await sign({}, second);
  const results = Array.from({ length: 1001 }, () => verifier.verify(token));
  expect(await Promise.race(results)).toMatchObject({ kind: 'unavailable' });
  time.ms += 5000;
  for (const wake of sleepers) wake();
  expect((await Promise.all(results)).filter(({ kind }) => kind === 'failed')).toHaveLength(1000);
  expect(provider.requests).toBe(2);
});

it.each([undefined, 'twin'])('tries up to 16 keys that fit a header with the id %s', async (kid) => {
  const keys = await Promise.all(Array.from({ length: 17 }, () => newKey('twin')));
  const { verify } = start(keys.map(({ jwk }) => jwk));
  for (const key of [keys[0], keys[15]]) expect(await verify({ ...key, kid })).toMatchObject({ kind: 'valid' });
  expect(await verify({ ...keys[1], kid }, { exp: 1 })).toMatchObject({ reason: expect.stringContaining('"exp"') });
  expect(await verify({ ...keys[16], kid })).toMatchObject({ reason: expect.stringContaining('more than 16 keys') });
  expect(await start([keys[0].jwk, keys[1].jwk]).kindOf({ ...second, kid })).toBe('failed');
});

it.each([
  ['Ed25519', 'EdDSA'],
  ['EdDSA', 'Ed25519'],
])('accepts a token with alg %s for a key that says %s', async (alg, keyAlg) => {
  const key = await newKey('edwards', alg);
  expect(await start([{ ...key.jwk, alg: keyAlg }]).kindOf(key)).toBe('valid');
});

it.each([
  ['https://a.test/', '/keys', 'valid'],
  ['https://a.test/', 'https://b.test/keys', 'valid'],
  ['http://a.test/', 'https://a.test/keys', 'valid'],
  ['https://a.test/', 'http://a.test/keys', 'from https: to http: is refused'],
  ['http://a.test/', 'file:///keys', 'from http: to file: is refused'],
  ['https://a.test/', '/', 'more than 5 redirects'],
])('loads %s, which redirects to %s: %s', async (url, location, expected) => {
  onTestFinished(() => void vi.unstubAllGlobals());
  vi.stubGlobal('fetch', async ({ pathname }: URL, { redirect }: RequestInit) => {
    expect(redirect).toBe('manual');
    return pathname === '/keys'
      ? Response.json({ keys: [first.jwk] })
      : new Response('moved', { status: 301, headers: { location } });
  });
  const result = await start([], url).verify(first);
  expect(result).toMatchObject(
    expected === 'valid' ? { kind: 'valid' } : { kind: 'unavailable', reason: expect.stringContaining(expected) },
  );
});

it('accepts tokens of the previous keys while a reload hangs', async () => {
  const { time, kindOf } = start([first.jwk]);
  await kindOf(first);
  const unanswered = (provider.unanswered = []);
  time.ms += 60_000;
  const arrived = once(server, 'request');
  const rotated = kindOf(second);
  await arrived;
  expect([await kindOf(first), await kindOf({ ...first, kid: undefined })]).toEqual(['valid', 'valid']);
  Object.assign(provider, { keys: [second.jwk], unanswered: undefined });
  unanswered[0].writeHead(200, { connection: 'close' }).end(JSON.stringify({ keys: provider.keys }));
  expect([await rotated, await kindOf(first)]).toEqual(['valid', 'failed']);
});
