/** After an outage, nodes serve before they have checked the files of their idle logs. */
import { expect, it, vi } from 'vitest';
import { finish } from '../../storage/index.ts';
import { Consumer, Producer, ReassignmentAdmin } from '../../src/client/index.ts';
import { NodeView } from '../../src/protocols/http/node-view.ts';
import { electUncleanly, removeDirectory, segments, stages, untilFull } from '../rigs/damage.ts';
import { tell } from '../rigs/story.ts';

/** Node 1 leads t-0, whose check waits for `release`. Nodes in `damaged` have a truncated segment, those in `failed` no directory. */
function afterOutage({ failed = [], damaged = failed.length > 0 ? [] : [1], configs = {} }, story) {
  return tell({ sizes: { assignmentSlice: 1 } }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: Array(4).fill([1, 2, 3]), configs });
    const producer = new Producer(cluster.client('producer'), { acks: 'all', idempotent: false });
    const send = (partition) => producer.send({ topic: 't', partition, key: null, value: Buffer.alloc(2000) });
    for (const partition of [0, 1, 2, 3]) await cluster.wait(send(partition));
    await cluster.run(1000);
    for (const { store } of cluster.nodes()) await cluster.wait(store.checkpoint());
    for (const node of [1, 2, 3]) cluster.kill(node);
    const [path] = segments(stage, 1, 't');
    const bytesOn = (node) => Buffer.from(cluster.machine(node).disk.cachedBytes(path) ?? []);
    const written = bytesOn(1);
    for (const node of damaged) cluster.machine(node).disk.truncateAtRest(path, 1000);
    for (const node of failed) removeDirectory(stage, node);
    cluster.startDead();
    // Keeps the others fenced, so that node 1 is elected.
    await cluster.until(() => cluster.nodes().length === 3, 5000, 'all run');
    const fences = [2, 3].map((node) => vi.spyOn(cluster.node(node).node.hosting, 'opening', 'get').mockReturnValue(1));
    await cluster.until(() => cluster.replica(1, 't', 0) !== null, 5000, 't-0 is hosted');
    let release;
    const released = new Promise((resolve) => (release = resolve));
    const hold = (log) => {
      const check = log.check.bind(log);
      log.check = () => released.then(check);
    };
    hold(cluster.replica(1, 't', 0).replica.log);
    await cluster.until(() => cluster.record('t', 0).leader === 1 && cluster.isReady(1), 5000, 'node 1 leads');
    for (const fence of fences) fence.mockRestore();
    await cluster.untilReady();
    await story({ ...stage, send, bytesOn, hold, release });
    release();
    await cluster.until(() => cluster.nodes().every(({ node }) => node.hosting.unchecked === 0), 10_000, 'all checked');
    await cluster.run(3000);
    await untilFull(stage);
    const { replicas, uncleanTerm, reassignment } = cluster.record('t', 0);
    expect([uncleanTerm, reassignment]).toEqual([null, undefined]);
    expect(replicas.filter((node) => !bytesOn(node).equals(written))).toEqual([]);
    expect([...cluster.image().brokers.values()].filter((broker) => broker.hasUncheckedLogs)).toEqual([]);
  });
}

it.each(['1', '2'])('a write checks only the logs that it needs (min.insync.replicas=%s)', (minimum) =>
  afterOutage({ configs: { 'min.insync.replicas': minimum } }, async ({ cluster, send }) => {
    await cluster.wait(send(1));
    const checked = [0, 1, 2, 3].map((index) => cluster.replica(1, 't', index).replica.log.isChecked);
    expect(checked).toEqual([false, true, false, false]);
    expect(cluster.record('t', 0)).toMatchObject({ isr: [1], elr: [2, 3] });
  }),
);

it('a move to the unchecked leader waits for the check and for the report of its damage', () =>
  afterOutage({ failed: [1] }, async ({ cluster, release }) => {
    await cluster.wait(
      new ReassignmentAdmin(cluster.client('mover')).alter([{ topic: 't', partition: 0, target: [1] }]),
    );
    await cluster.run(3000);
    expect(cluster.record('t', 0).replicas).toEqual([1, 2, 3]);
    const { controller } = cluster.node(cluster.controller()).node;
    const { submit } = controller;
    const lost = Promise.resolve({ kind: 'unknown', reason: 'lost' });
    controller.submit = (command) => (command.kind === 'report-failed-replicas' ? lost : submit(command));
    release();
    await cluster.run(3000);
    expect([cluster.node(1).node.failed.offline, cluster.record('t', 0).replicas]).toEqual([1, [1, 2, 3]]);
    controller.submit = submit;
  }));

it('a read_committed consumer of an unchecked log has not caught up', () =>
  afterOutage({ damaged: [] }, async ({ cluster }) => {
    const assignments = [{ topic: 't', partition: 0, from: { offset: 0 } }];
    const consumer = new Consumer(cluster.client('consumer'), { isolation: 'committed', maxWaitMs: 100, assignments });
    expect([await cluster.wait(consumer.poll()), consumer.caughtUp]).toEqual([[], false]);
  }));

it('a listing of replicas shows their new roles and starts no check', () =>
  afterOutage({}, async ({ cluster }) => {
    const nodes = [1, 2].map((number) => cluster.node(number).node);
    const term = cluster.record('t', 3).leaderTerm;
    expect(nodes.map((node) => finish(new NodeView(node, () => true).hosted('t'))[3])).toMatchObject([
      { role: 'leader', term, logEnd: 1 },
      { role: 'follower', term, logEnd: 1 },
    ]);
    expect(finish(new NodeView(nodes[0], () => true).hosted('other'))).toEqual([]);
    await cluster.run(200);
    expect(nodes.map(({ hosting }) => hosting.unchecked)).toEqual([4, 4]);
  }));

it('a follower joins the ISR only after its check', () =>
  afterOutage({}, async ({ cluster, send, hold }) => {
    hold(cluster.replica(2, 't', 1).replica.log);
    await cluster.wait(send(1));
    await cluster.run(2000);
    expect(cluster.record('t', 1).isr).toEqual([1, 3]);
  }));

it('lowering min.insync.replicas keeps the ELR', () =>
  afterOutage({}, async ({ cluster, admin }) => {
    await cluster.wait(admin.alterConfigs({ kind: 'topic', name: 't' }, [{ key: 'min.insync.replicas', value: '1' }]));
    expect(cluster.record('t', 0)).toMatchObject({ isr: [1], elr: [2, 3] });
  }));

it.each([[[2]], [[1, 2]]])('a failed follower is not rebuilt until a checked log leads (failed: %j)', (failed) =>
  afterOutage({ failed }, async (stage) => {
    await stage.cluster.run(4000);
    expect([stage.cluster.record('t', 0).elr, stages(stage).slice(0, 2)]).toEqual([[3], ['dormant', 'failed']]);
  }),
);

it('a leader with min.insync.replicas=1 commits alone only after its checks, and then has no ELR', () =>
  tell(
    { nodes: 5, voters: 3, sizes: { assignmentSlice: 1 }, settings: ['election.compare.wait.ms=100'] },
    async (stage) => {
      const { cluster } = stage;
      await stage.topic('t', { assignments: Array(4).fill([4, 5]), configs: { 'min.insync.replicas': '2' } });
      for (const node of [5, 4]) await cluster.wait(cluster.stop(node));
      await cluster.wait(
        stage.admin.alterConfigs({ kind: 'topic', name: 't' }, [{ key: 'min.insync.replicas', value: '1' }]),
      );
      cluster.startDead([5]);
      await cluster.until(() => cluster.record('t', 0).leader === 4, 5000, 'node 4 leads');
      expect(cluster.record('t', 0).elr).toEqual([5]);
      const producer = new Producer(cluster.client('producer'), { acks: 'all', idempotent: false });
      await cluster.wait(producer.send({ topic: 't', partition: 0, key: null, value: Buffer.alloc(1) }));
      expect(cluster.record('t', 0)).toMatchObject({ isr: [4], elr: [] });
    },
  ));

it('an ELR member whose leader kept its term is checked before it can acknowledge', () =>
  tell({ sizes: { assignmentSlice: 1 } }, async (stage) => {
    const { cluster } = stage;
    await stage.topic('t', { assignments: Array(4).fill([1, 2]), configs: { 'min.insync.replicas': '2' } });
    await cluster.run(500);
    await cluster.wait(cluster.stop(2));
    cluster.startDead();
    await cluster.until(() => cluster.replica(2, 't', 0) !== null, 5000, 't-0 is hosted');
    expect([cluster.record('t', 0).elr, cluster.replica(2, 't', 0).replica.log.isChecked]).toEqual([[2], true]);
  }));

/** Only node 4 returns, which has yet to check its copy of t-0. */
function withOneCopy({ replicas = [4, 5], isDamaged = true, configs = {} }, story) {
  return tell({ nodes: 5, voters: 3, sizes: { assignmentSlice: 1 } }, async (stage) => {
    const { cluster } = stage;
    const minimum = { 'min.insync.replicas': `${replicas.length}` };
    await stage.topic('t', { assignments: Array(4).fill(replicas), configs: { ...minimum, ...configs } });
    const producer = new Producer(cluster.client('producer'), { acks: 'all', idempotent: false });
    await cluster.wait(producer.send({ topic: 't', partition: 0, key: null, value: Buffer.alloc(2000) }));
    for (const node of [5, 4]) await cluster.wait(cluster.stop(node));
    if (isDamaged) removeDirectory(stage, 4);
    cluster.startDead([5]);
    await cluster.untilReady();
    await cluster.run(50);
    expect(cluster.image().brokers.get(4).hasUncheckedLogs).toBe(true);
    await story(stage);
  });
}

it.each([true, false])('no unclean election chooses a damaged log (automatic: %s)', (isAutomatic) =>
  withOneCopy({ configs: { 'unclean.leader.election.enable': `${isAutomatic}` } }, async (stage) => {
    const { cluster } = stage;
    const elect = { kind: 'elect-leaders', election: 'unclean', partitions: [{ topic: 't', partition: 0 }] };
    const { answer } = await cluster.wait(cluster.node(1).node.commands().submit(elect, 200));
    expect(answer[0].result.refusal?.message).toBe('node 4 is still checking its logs; retry in a few seconds');
    await cluster.run(3000);
    cluster.startDead();
    await untilFull(stage);
    expect([cluster.record('t', 0).uncleanTerm, cluster.replica(4, 't', 0).logEnd]).toEqual([null, 1]);
  }),
);

it('a requested unclean election waits for the checks', () =>
  withOneCopy({ isDamaged: false }, async (stage) => {
    expect(await electUncleanly(stage, 't')).toEqual({ kind: 'done', value: null });
  }));

it('accepting a loss waits for the checks', () =>
  withOneCopy({ replicas: [4] }, async ({ cluster, invariants }) => {
    invariants.isResting = true;
    const outcome = await cluster.wait(cluster.node(4).node.losses.accept('t', 0));
    expect(outcome).toMatchObject({ accepted: { leader: 4, lost: { from: 0, to: 1 } } });
  }));
