/** The SASL client: the example exchange of RFC 7677, a server that cannot be trusted, and re-authentication. */
import { expect, it } from 'vitest';
import { passwordLogin } from '../../src/client/index.ts';
import { SaslSession } from '../../src/client/sasl-session.ts';
import { tokenInTime } from '../../src/client/sasl.ts';
import { NodeCrypto } from '../../src/platform/runtime/index.ts';

const NONCE = 'rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0';
const CHALLENGE = `r=${NONCE},s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096`;
const primitives = Object.assign(new NodeCrypto(), { randomBytes: () => NONCE.slice(0, 20) });

async function scram(...replies) {
  const sent = [];
  await passwordLogin(primitives, 'SCRAM-SHA-256', 'user', 'pencil').authenticate(
    async (message) => replies[sent.push(message) - 1],
  );
  return sent;
}

it('computes the proof of the RFC example', async () => {
  const sent = await scram(CHALLENGE, 'v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=');
  expect(sent[1]).toBe(`c=biws,r=${NONCE},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=`);
});

it('refuses a wrong signature, nonce or iteration count', async () => {
  await expect(scram(CHALLENGE, 'v=AAAA')).rejects.toThrow('signature');
  await expect(scram(CHALLENGE.replace('rOpr', 'x'))).rejects.toThrow('challenge');
  await expect(scram(CHALLENGE.replace('4096', '1'))).rejects.toThrow('iterations');
});

it('logs in again before the session expires, and keeps the order of requests', async () => {
  const sent = [];
  let now = 0;
  const request = async ({ name }) => {
    sent.push(name);
    return { errorCode: 0, authBytes: [], sessionLifetimeMs: 1000 };
  };
  const session = new SaslSession(passwordLogin(primitives, 'PLAIN', 'a', 'b'), { request }, { now: () => now });
  for (now of [0, 500, 900]) await Promise.all(['a', 'b'].map((name) => session.whenValid(1, () => request({ name }))));
  expect(sent.join(' ')).toBe('SaslHandshake SaslAuthenticate a b a b SaslHandshake SaslAuthenticate a b');
});

it('gives up a token that does not arrive', async () => {
  const timers = new Map();
  const clock = { setTimer: (ms, expire) => (timers.set(ms, expire), { cancel: () => timers.delete(ms) }) };
  expect([await tokenInTime(() => 'token', clock), timers.size]).toEqual(['token', 0]);
  const stuck = tokenInTime(() => new Promise(() => {}), clock);
  timers.get(30_000)();
  await expect(stuck).rejects.toThrow('sasl.token did not resolve');
});
