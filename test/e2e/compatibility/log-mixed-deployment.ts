/** A rollback, a failed migration and an upgrade under load, in a group whose leader runs the last release. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { openLog } from '../../../src/log/index.ts';
import type { Machine } from '../../../src/log/index.ts';
import { freeBasePort } from '../free-ports.ts';

type Counter = Machine<{ total: number }, number, number>;

const first: Counter = { initial: () => ({ total: 0 }), apply: (state, add) => (state.total += add) };
const second: Counter = { ...first, minVersion: 1, version: 2, migrate: (state) => state as { total: number } };
const faulty: Counter = { ...second, apply: (state) => (state.total += 100) };
const failing: Counter = { ...second, migrate: () => assert.fail('bad record') };

export async function deployInMixedGroup(openReleased: typeof openLog, root: string): Promise<void> {
  const port = await freeBasePort(3);
  const voters = [1, 2, 3].map((id) => `${id}@127.0.0.1:${port + id - 1}`);
  const start = (id: number, open: typeof openLog, machine: Counter) =>
    open({ id, voters, directory: join(root, `mixed-${id}`), machine });
  const [leader, other] = [await start(1, openReleased, second), await start(2, openLog, second)];
  let log = await start(3, openLog, faulty);
  const deploy = async (open: typeof openLog, machine: Counter): Promise<void> => {
    await log.close();
    log = await start(3, open, machine);
    assert.equal(await log.submit(0), 1);
  };
  await leader.transferLeadership(1);
  await log.submit(1);
  await deploy(openLog, first);
  await deploy(openLog, failing);
  await assert.rejects(log.upgrade(), { code: 'refused', message: /bad record/ });
  await deploy(openReleased, first);
  await deploy(openLog, second);
  const write = async (): Promise<void> => {
    while (leader.machineStatus().version < 2) await leader.submit(1);
  };
  await Promise.all([write(), log.upgrade()]);
  const logs = [leader, other, log];
  assert.equal(new Set(await Promise.all(logs.map((each) => each.query(({ total }) => total)))).size, 1);
  await Promise.all(logs.map((each) => each.close()));
  console.log('a mixed group has outlasted a rollback and a failed migration, and has upgraded under load');
}
