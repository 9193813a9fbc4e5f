/** What stays in the heap of a long client id. A slice of a string keeps all of it. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it } from 'vitest';
import { clientNameOf } from '../../src/coordinators/groups/group-coordinator.ts';
import { Quotas } from '../../src/security/index.ts';
import { keptName } from '../../src/platform/bytes/index.ts';
import { Admission } from '../../src/server/index.ts';
import { TestClock } from '../coordinators/groups/test-clock.ts';

const COUNT = 500;
const login = {
  security: { quotas: new Quotas(new TestClock()) },
  caller: { principal: 'User:app', host: '10.0.0.1' },
  isAuthenticated: true,
  takeConnectionCost: () => [],
};

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc');
const heap = () => (collect(), process.memoryUsage().heapUsed);

it.each([
  ['a connection', (id) => keptName(id)],
  ['the quotas of a connection', (id) => new Admission(login, id, () => undefined)],
  ['a member of a group', (clientId) => clientNameOf({ clientId })],
])('keeps only the start of a long client id for %s', (_, keep) => {
  const before = heap();
  const kept = Array.from({ length: COUNT }, (_, index) => keep(Buffer.alloc(32_000, `${index} `).toString()));
  expect((heap() - before) / kept.length).toBeLessThan(8000);
});
