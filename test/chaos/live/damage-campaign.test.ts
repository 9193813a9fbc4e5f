/** The parts of `chaos damage` that need no processes: its plans, its damage and its loss check. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { damageDirectory } from '../../../chaos/live/damage/directory-damage.ts';
import { missingRecords } from '../../../chaos/live/damage/ledger.ts';
import { DAMAGE_NAMES, drawPlan, FILE_GROUPS } from '../../../chaos/live/damage/plan.ts';
import { drawHits, ROT_DAMAGES } from '../../../chaos/live/damage/segment-rot.ts';
import { seededRandom } from '../../../raft/index.ts';

it('the default campaign covers every damage, file group, victim and restart order', () => {
  const plans = Array.from({ length: 300 }, (_, n) => drawPlan(seededRandom(`damage 1 round ${n + 1}`), { nodes: 3 }));
  expect(new Set(plans.map((plan) => `${plan.damage} ${plan.files}`)).size).toBe(
    DAMAGE_NAMES.length * FILE_GROUPS.length,
  );
  expect(new Set(plans.map((plan) => `${plan.victim} ${plan.restartOrder.join()}`)).size).toBe(3 * (6 + 1));
});

it.each(DAMAGE_NAMES)('%s changes the data of a preallocated file', (damage) => {
  const root = mkdtempSync(join(tmpdir(), 'flotilla-damage-test-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const copy of ['new', 'old']) {
    mkdirSync(join(root, copy, 'journal'), { recursive: true });
    for (const name of ['1', '2']) writeFileSync(join(root, copy, 'journal', name), (copy + name).padEnd(65_536, '\0'));
  }
  const data = () =>
    readdirSync(join(root, 'new'), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => readFileSync(join(entry.parentPath, entry.name), 'latin1').slice(0, 4));
  const before = data();
  damageDirectory(join(root, 'new'), join(root, 'old'), { damage, files: 'journal' }, seededRandom(damage));
  expect(data()).not.toEqual(before);
});

it('a record is lost if it is absent, moved or changed, unless compaction kept a later one with its key', () => {
  const first = { offset: 0, key: 'a', value: '1' };
  const second = { offset: 1, key: 'a', value: '2' };
  expect(missingRecords([first, second], [first, second], false)).toEqual([]);
  expect(missingRecords([first, second], [second], false)).toEqual([first]);
  expect(missingRecords([first], [{ ...first, offset: 1 }], false)).toEqual([first]);
  expect(missingRecords([first, second], [second], true)).toEqual([]);
  expect(missingRecords([first, second], [first], true)).toEqual([second]);
  expect(missingRecords([first], [{ ...first, value: 'x' }, second], true)).toEqual([first]);
});

it.each(ROT_DAMAGES)('--rot with %s hits all replicas and leaves one good copy of each batch', (damage) => {
  const replicas = [1, 2, 3].map((node) =>
    Array.from({ length: 60 }, (_, base) => {
      const perFile = 3 + node;
      return { path: `${node}/${Math.floor(base / perFile)}`, position: base % perFile, bytes: 1, base, crc: 0 };
    }),
  );
  const hit = drawHits(seededRandom(damage), replicas, 180, damage).flatMap(({ batches }) => batches);
  expect(new Set(hit.map(({ path }) => path[0])).size).toBe(3);
  expect(Math.max(...hit.map(({ base }) => hit.filter((other) => other.base === base).length))).toBe(2);
});
