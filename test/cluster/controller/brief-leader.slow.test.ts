/** Figure 8 of the Raft paper on a quiet partition: node 5 leads for a moment, and node 6 then commits a record that it lacks. */
import { expect, it } from 'vitest';
import { tell } from '../../rigs/story.ts';

const [FIRST, BRIEF, LAST] = [4, 5, 6];

it.each(['kill', 'stop'])('the brief leader does not win after an outage by %s', (ending) =>
  tell({ nodes: 6, voters: 3, settings: ['election.compare.wait.ms=1000'] }, async (stage) => {
    const { cluster } = stage;
    const record = () => cluster.record('t', 0);
    const until = (holds, what) => cluster.until(holds, 20_000, what);
    await stage.topic('t', { assignments: [[FIRST, BRIEF, LAST]] });
    const writer = stage.writer({ topic: 't', idempotent: true, everyMs: 50 }).start();
    await until(() => writer.acked > 0, 'a record');
    cluster.world.network.partition([cluster.machine(BRIEF)], [cluster.machine(FIRST), cluster.machine(LAST)]);
    await until(
      () => cluster.replica(LAST, 't', 0).logEnd > cluster.replica(BRIEF, 't', 0).logEnd + 1,
      'an open write',
    );
    writer.stop();
    cluster.kill(FIRST);
    await until(() => cluster.replica(BRIEF, 't', 0).replica.core.role.openSequence === null, 'the brief term');
    cluster.kill(BRIEF);
    await until(() => record().leader === LAST, 'the next leader');
    cluster.heal();
    await cluster.wait(cluster.start(FIRST));
    await until(() => record().isr.includes(FIRST), 'two in sync');
    await stage.quiet();
    const { highWatermark } = cluster.replica(LAST, 't', 0);
    const { leaderTerm } = record();
    if (ending === 'stop') await cluster.wait(cluster.stop(FIRST));
    else cluster.kill(FIRST);
    cluster.kill(LAST);
    await until(() => record().leader === null, 'the outage');
    for (const node of [FIRST, BRIEF]) await cluster.wait(cluster.start(node));
    const report = record().lossy.find(({ node }) => node === FIRST);
    expect(report.lastTerm).toBe(1);
    expect(report.matchedTerm).toBe(leaderTerm);
    await until(() => record().leader !== null, 'an election');
    expect(record().leader).toBe(FIRST);
    expect(cluster.replica(FIRST, 't', 0).logEnd).toBe(highWatermark);
    await stage.end();
  }),
);
