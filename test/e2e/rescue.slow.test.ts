/** `cluster rescue` on real directories. `test/node/rescue/rescue.slow.test.ts` has the kinds of disaster. */
import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { manualCluster } from '../../chaos/live/manual-cluster.ts';
import { runCommand } from './command.ts';
import { CURRENT_BUILD, programOf } from './compatibility/builds.ts';
import { until } from './deadline.ts';

const program = programOf(CURRENT_BUILD);

async function cli(args, options = {}) {
  const { code, stdout, stderr } = await runCommand(args, { milliseconds: 60_000, ...options });
  expect(code, stderr).toBe(0);
  return stdout;
}

const rescue = (...args) => runCommand(['cluster', 'rescue', ...args], { milliseconds: 60_000 });

function contents(directory) {
  const paths = readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((name) => join(directory, name));
  return paths.map((path) => [path, statSync(path).mtimeMs, statSync(path).size]);
}

function damageStore(directory) {
  for (const name of readdirSync(join(directory, 'meta')))
    if (name.startsWith('MANIFEST')) writeFileSync(join(directory, 'meta', name), Buffer.alloc(512, 0x5a));
}

it('machines with workers are rescued through reports', async () => {
  const cluster = await manualCluster({ slots: 4 });
  onTestFinished(() => cluster.stop());
  const step = Number(cluster.address(3).split(':').at(-1)) - Number(cluster.address(1).split(':').at(-1));
  const settings = { voters: cluster.voters([1, 2]), workers: 2, 'worker.port.step': step };
  const start = () => Promise.all([1, 2].map((id) => cluster.start(id, { program, settings }).ready()));
  const at = ['-b', cluster.address(1)];
  const file = (name) => join(cluster.dataDir, name);
  const [first, second] = [cluster.dataDirOf(1), cluster.dataDirOf(2)];
  await start();
  await cli(['topic', 'create', 'orders', '--partitions', '4', '--replication-factor', '1', ...at]);
  for (const partition of ['0', '1', '2', '3'])
    await cli(['produce', 'orders', '--partition', partition, ...at], { input: `record-${partition}\n` });
  expect((await rescue(first)).stderr).toContain('is in use by another process');
  await cluster.stopNodes('SIGKILL');
  rmSync(join(first, 'meta'), { recursive: true });
  damageStore(join(second, 'workers', '1'));

  const before = [first, second].map(contents);
  await cli(['cluster', 'rescue', first, '--write-report', file('1.json')]);
  await cli(['cluster', 'rescue', second, '--write-report', file('2.json')]);
  const reports = ['--reports', file('1.json'), file('2.json')];
  const plan = JSON.parse(
    await cli(['cluster', 'rescue', ...reports, '--write-plan', file('plan.json'), '-o', 'json']),
  );
  expect([first, second].map(contents)).toEqual(before);
  expect(plan.survivors.map(({ node, damage }) => [node, damage !== null])).toEqual([
    [1, true],
    [2, false],
    [1001, false],
    [1002, true],
  ]);
  writeFileSync(
    file('edited.json'),
    readFileSync(file('plan.json'), 'utf8').replace('"lostNodes":[]', '"lostNodes":[2]'),
  );
  expect((await rescue(first, '--plan', file('edited.json'))).stderr).toContain('it was changed or damaged');
  for (const directory of [first, second])
    await cli(['cluster', 'rescue', directory, '--plan', file('plan.json'), '--accept-loss']);

  await start();
  await until('a healthy cluster', 60_000, async () => (await runCommand(['cluster', 'status', ...at])).code === 0);
  const read = await cli(['consume', 'orders', '--from', 'beginning', '--timeout', '10s', ...at]);
  expect(read.trim().split('\n').sort()).toEqual(['record-0', 'record-1', 'record-2', 'record-3']);
  expect(await cli(['explain', 'cluster', ...at])).toContain('The last rescue has finished');
});
