/** The parts of a login that no protocol's client shows: replaced credentials, long expiries and concurrent attempts. */
import { expect, it } from 'vitest';
import { quotaKey } from '../../src/cluster/metadata/index.ts';
import { Quotas } from '../../src/security/index.ts';
import { ClientLogin } from '../../src/server/index.ts';
import { TestClock } from '../coordinators/groups/test-clock.ts';

const DAY_MS = 86_400_000;

function connect(connectionRate: number | null = null) {
  const clock = new TestClock();
  const quotas = new Quotas(clock);
  const entity = [{ type: 'ip', name: null }];
  if (connectionRate !== null)
    quotas.update(new Map([[quotaKey(entity), { entity, values: { connection_creation_rate: connectionRate } }]]));
  const [audited, ended, watchers] = [[], [], new Set<() => void>()];
  const security = {
    clock,
    quotas,
    settings: { failureDelayMs: 100 },
    audit: { authenticationFailed: (_host, _mechanism, { reason }) => audited.push(reason) },
    isReady: () => true,
    watchUsers: (watcher) => watchers.add(watcher) && (() => watchers.delete(watcher)),
  };
  const login = new ClientLogin(security, { remote: '10.0.0.1:5' }, (reason) => ended.push(reason));
  const token = (user: string, validMs: number, isRevoked = () => false) => {
    const expiresAt = clock.wallNow() + validMs;
    return login.attempt('test', () => ({
      kind: 'authenticated',
      login: { principal: `User:${user}`, expiresAt, isRevoked },
    }));
  };
  return { clock, login, token, audited, ended, watchers };
}

it('a new credential replaces the expiry and the revocation of the old one', async () => {
  const { clock, token, ended, watchers } = connect();
  let isOldRevoked = false;
  void token('alice', 1000, () => isOldRevoked);
  expect(token('alice', 30 * DAY_MS)).toMatchObject({ kind: 'authenticated' });
  isOldRevoked = true;
  for (const watcher of watchers) watcher();
  await clock.advance(30 * DAY_MS - 1);
  expect(ended).toEqual([]);
  await clock.advance(1);
  expect([ended, watchers.size]).toEqual([['the token of User:alice has expired'], 0]);
});

it("another user's credential is refused, and the old login stays", async () => {
  const { clock, login, token, audited, ended } = connect();
  void token('alice', 1000);
  const outcome = token('admin', DAY_MS);
  await clock.advance(100);
  expect([(await outcome).kind, login.caller.principal]).toEqual(['failed', 'User:alice']);
  expect(audited).toEqual(['re-authentication changed User:alice to User:admin']);
  await clock.advance(900);
  expect(ended).toHaveLength(1);
});

it('concurrent guesses on one connection pass at the rate of its address, and end with it', async () => {
  const { clock, login, audited } = connect(2);
  const guess = async () => ({ kind: 'failed', reason: 'wrong' });
  const outcomes = Array.from({ length: 50 }, async () => login.attempt('test', guess));
  for (let step = 0; step < 20; step += 1) await clock.advance(100);
  const checked = audited.length;
  expect(checked).toSatisfy((count) => count >= 5 && count <= 7);
  login.close();
  await clock.advance(100);
  expect((await Promise.all(outcomes)).filter(({ kind }) => kind === 'unavailable')).toHaveLength(50 - checked);
});
