/** Without `flush=always`, the controller elects after a power loss by itself. It must not take a stale replica for such a survivor. */
import { expect, it, onTestFinished, vi } from 'vitest';
import type { Stage } from '../../../chaos/workload/index.ts';
import { decommissionNode } from '../../../src/cli/commands/placement.ts';
import { GapRecovery } from '../../../src/partition/recovery/gap-recovery.ts';
import { fill, isr, segments, SMALL, stages, untilActive } from '../../rigs/damage.ts';
import { commandLine } from '../../replication/repair/scrub-rig.ts';
import { tell } from '../../rigs/story.ts';

const CLUSTER = { nodes: 4, voters: 1, settings: SMALL.settings };

/** Node 4 leaves the ISR, and the others write on. */
async function leaveBehind(stage: Stage, replicas = [2, 3, 4]): Promise<number> {
  const { cluster } = stage;
  await stage.topic('t', { assignments: [replicas], configs: { flush: 'os' } });
  await fill(stage);
  cluster.kill(4);
  await cluster.until(() => isr(stage).length === 2, 10_000, 'node 4 has left the ISR');
  await fill(stage);
  for (const node of [2, 3]) await cluster.wait(cluster.node(node).store.checkpoint());
  const checkpointed = cluster.replica(2, 't', 0).highWatermark;
  const writer = stage.writer({ topic: 't', padding: 10 }).start();
  await cluster.until(() => writer.acked >= 3, 5000, 'records follow the checkpoint');
  cluster.stopClients();
  return checkpointed;
}

/** The log fails at the next start, because the lost bytes may have been followed by more. */
function halveActiveSegment(stage: Stage, node: number): void {
  const { disk } = stage.cluster.machine(node);
  const path = segments(stage, node, 't').at(-1);
  disk.truncateAtRest(path, disk.cachedBytes(path).length >> 1);
}

async function failInSyncLogs(stage: Stage): Promise<void> {
  const { cluster } = stage;
  for (const node of [2, 3]) cluster.kill(node);
  for (const node of [2, 3]) halveActiveSegment(stage, node);
  cluster.startDead();
  await cluster.run(40_000);
}

it('a stale replica is not elected beside the failed logs of the ISR', () =>
  tell(CLUSTER, async (stage) => {
    const { cluster } = stage;
    const end = await leaveBehind(stage);
    await failInSyncLogs(stage);
    expect([cluster.leader('t', 0), stages(stage)]).toEqual([null, ['failed', 'failed', 'active']]);
    const doctor = await commandLine(stage).request(2, '/v1/doctor');
    const findings = JSON.parse(doctor.body).findings.filter(({ check }) => check === 'damage');
    expect(findings).toMatchObject([{ severity: 'error', fix: expect.stringContaining('partition recover t 0') }]);
    const outcome = await cluster.wait(cluster.node(2).node.losses.accept('t', 0));
    expect(outcome).toMatchObject({ accepted: { leader: 2, unasked: [], mayLackTail: true } });
    await untilActive(stage);
    expect(cluster.replica(4, 't', 0).logEnd).toBeGreaterThanOrEqual(end);
  }));

it('an in-sync replica that lost power is elected beside a failed one', () =>
  tell(CLUSTER, async (stage) => {
    const { cluster } = stage;
    const end = await leaveBehind(stage);
    for (const node of [2, 3]) cluster.powerLoss(node, 'lose-all');
    halveActiveSegment(stage, 2);
    cluster.startDead();
    await untilActive(stage);
    expect(cluster.replica(4, 't', 0).logEnd).toBeGreaterThanOrEqual(end);
  }));

it('other commands advise the recovery of a failed log, and no loss of it', () =>
  tell(CLUSTER, async (stage) => {
    const { cluster } = stage;
    await leaveBehind(stage);
    await failInSyncLogs(stage);
    const onStale = await cluster.wait(cluster.node(4).node.losses.accept('t', 0));
    expect(onStale).toMatchObject({ status: 409, error: expect.stringMatching(/partition recover t 0 --node [23]`$/) });
    const refusal = await commandLine(stage)
      .run(decommissionNode, 4, { dryRun: true })
      .catch((error) => error);
    const advice = JSON.stringify({ ...refusal });
    expect(advice).toContain('flotilla partition recover t 0');
    expect(advice).not.toMatch(/empty disk|topic delete/);
  }));

it('a recovery follows the leadership to the preferred replica', () =>
  tell(CLUSTER, async (stage) => {
    const { cluster } = stage;
    await leaveBehind(stage, [4, 2, 3]);
    await failInSyncLogs(stage);
    const { run: original } = GapRecovery.prototype;
    const operator = cluster.client('slow');
    const run = vi.spyOn(GapRecovery.prototype, 'run').mockImplementation(async function (...args) {
      while (cluster.leader('t', 0) !== 4) await operator.sleep(100);
      const result = await original.apply(this, args);
      // The new leader's log may have grown, which must not move the reported start of the lost tail.
      if (result.kind === 'accepted') result.accepted.logEnd += 5;
      return result;
    });
    onTestFinished(() => run.mockRestore());
    const outcome = await cluster.wait(cluster.node(2).node.losses.accept('t', 0), 400_000);
    expect(outcome).toMatchObject({ accepted: { node: 2, leader: 4, mayLackTail: true } });
    expect(outcome.accepted.logEnd).toBe(cluster.replica(4, 't', 0).logEnd);
    await untilActive(stage);
  }));

it('a recovery that cannot give up the holes still reports the possible loss of the tail', () =>
  tell(CLUSTER, async (stage) => {
    const { cluster } = stage;
    await leaveBehind(stage);
    await failInSyncLogs(stage);
    const run = vi.spyOn(GapRecovery.prototype, 'run').mockResolvedValue({ kind: 'refused', status: 503, error: 'x' });
    onTestFinished(() => run.mockRestore());
    const outcome = await cluster.wait(cluster.node(2).node.losses.accept('t', 0), 60_000);
    expect(outcome).toMatchObject({
      status: 503,
      error: expect.stringMatching(/records from offset \d+ on may be lost/),
    });
  }));

it('a recovery whose response is lost does not report that nothing was lost', () =>
  tell(CLUSTER, async (stage) => {
    const { cluster } = stage;
    await leaveBehind(stage);
    await failInSyncLogs(stage);
    const run = vi.spyOn(GapRecovery.prototype, 'run');
    onTestFinished(() => run.mockRestore());
    run.mockImplementationOnce(async function (...args) {
      expect((await this.run(...args)).accepted.gaps).not.toEqual([]);
      return { kind: 'refused', status: 503, error: 'leader 2: timed out' };
    });
    const outcome = await cluster.wait(cluster.node(2).node.losses.accept('t', 0), 60_000);
    expect(outcome).toMatchObject({ status: 503, error: expect.stringContaining('timed out') });
  }));
