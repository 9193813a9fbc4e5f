/**
 * The product's calls for one message on three simulated nodes. `STEPS=1` prints them, and `npm run task -- work` shows where they are.
 * Counting discards V8's optimized code, so this does not share a process with the other simulations.
 */
import { Session } from 'node:inspector/promises';
import { expect, test } from 'vitest';
import { expectWithinBaseline } from '../baselines.ts';
import { startRig } from '../node/steps/rig.ts';

const [QUEUES, SENDERS, EACH] = [30, 6, 100];
const BUDGETS = { headers: 11, turns: 3, clockReads: 55 };
const ROOT = new URL('../..', import.meta.url).pathname;

test('a message stays within its budgets of work', async () => {
  const { cluster, random, ...rig } = await startRig(1);
  const queues = await rig.declare(QUEUES);
  const consumers = [await rig.connect(1), await rig.connect(2), await rig.connect(3)];
  for (const [at, queue] of queues.entries()) await rig.consume(consumers[Math.floor(at / 3) % 3], queue);
  const senders = [];
  for (let at = 0; at < SENDERS; at += 1) senders.push(await rig.connect(1 + (at % 3), 'confirm.select'));
  const send = async (sender, count) => {
    for (let sent = 0; sent < count; sent += 1)
      await Promise.all([sender.confirmed(queues[random.below(QUEUES)]), rig.sleep(20)]);
  };
  const load = (count) => cluster.wait(Promise.all(senders.map((sender) => send(sender, count))));
  await load(EACH / 2);

  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: true });
  await load(EACH);
  const { result } = await session.post('Profiler.takePreciseCoverage');
  session.disconnect();

  const functions = result.flatMap((script) => {
    const path = script.url.replace('file://', '').replace(ROOT, '').replace('dist/lib/', '');
    return script.functions.map(({ functionName, ranges }) => [`${path} ${functionName}`, ranges[0].count]);
  });
  const count = (pattern) =>
    functions.reduce((sum, [name, calls]) => sum + (pattern.test(name) ? calls : 0), 0) / (SENDERS * EACH);
  const counts = {
    // Named functions only: vitest turns each use of an import into an anonymous one.
    calls: count(/^(src|raft|storage)\/\S+ (?!get$)./),
    headers: count(/ readBatchHeader$/),
    turns: count(/queue-partition\.\w+ #turn$/),
    clockReads: count(/cluster-clock\.\w+ (now|#machineTime|#clusterTime)$/),
  };
  if (process.env['STEPS'] !== undefined) console.log(counts);
  expectWithinBaseline('callsPerMessage', counts.calls);
  for (const [name, budget] of Object.entries(BUDGETS)) {
    expect(counts[name], name).toBeGreaterThan(budget / 3);
    expect(counts[name], name).toBeLessThanOrEqual(budget);
  }
});
