/** A tree of child jobs as `queue tree`, `explain queue`, `doctor` and the HTTP API show it, in a cluster of `flotilla/testing`. */
import { expect, it } from 'vitest';
import { startCluster } from '../../chaos/testing.ts';
import { explainQueue } from '../../src/cli/commands/explain.ts';
import { showTree } from '../../src/cli/commands/queue-tree.ts';
import { listQueues } from '../../src/cli/commands/queue.ts';
import { checkQueues } from '../../src/operations/index.ts';
import { startWait } from '../rigs/children-rig.ts';
import { serveApi } from '../rigs/http-api-rig.ts';
import { cannedContext } from './canned-context.ts';

it('shows each level with its counts, and names a buried child with its parent', async () => {
  const cluster = await startCluster({ nodes: 1, clock: 'virtual' });
  const [client, kafka, run] = [cluster.connect(), cluster.client(), (work) => cluster.until(work)];
  const parents = await run(client.queue('parents'));
  const work = await run(client.queue('work', { deadLetter: 'drop' }));
  const sent = await startWait(run, parents, work, [1, 2, 3, 4], { onFailure: 'continue' });
  const [done, failed, buried, nested] = await run(work.receive({ max: 4 }));
  await run(Promise.all([done.ack(), failed.reject(new Error('no')), buried.bury()]));
  await run(nested.waitFor('deep', [{ queue: work, value: 5 }]));
  const printed = async (command, ...args) => {
    const bootstrap = cluster.simulation.bootstrap();
    const { context, output } = cannedContext({
      format: 'table',
      views: {},
      ports: kafka.ports,
      bootstrap,
      timeoutMs: 10_000,
    });
    await run(command(context, ...args).finally(() => context.access.close()));
    return output();
  };
  for (const text of [await printed(showTree, sent.id), await printed(explainQueue, 'parents', undefined, 10)]) {
    expect(text).toMatch(/parents:0:0 +next +work +2 +1 +1 +\d{4}-/);
    expect(text).toMatch(new RegExp(`  ${nested.id} +deep +work +1 +0 +0 `));
    expect(text).toMatch(new RegExp(`${failed.id} +parents:0:0 +failed +1 +rejected +Error: no`));
    expect(text).toMatch(new RegExp(`work:0:\\d+ +${nested.id} +ready +0 +no worker is attached to its queue`));
  }
  expect(await printed(showTree, buried.id)).toContain('parent: parents:0:0');
  expect(await printed(listQueues)).toMatch(/WAITING\nparents .* 1\n/);

  const context = { access: { kafka }, attempt: (request) => request, note: () => undefined };
  expect(await run(checkQueues(context, { stuckAfter: 60, observe: 1 }))).toMatchObject([
    { severity: 'warning', message: `job parents:0:0 waits for its child ${buried.id}, which is buried` },
  ]);

  const { ok } = serveApi(cluster.simulation);
  expect(await ok('GET /queues/parents/job?partition=0&offset=0')).toMatchObject({ state: 'waiting', inTree: true });
  expect(await ok('GET /queues/parents/tree?partition=0&offset=0')).toMatchObject({
    complete: true,
    waits: [{ problems: [{ id: failed.id }, { id: buried.id, state: 'buried' }] }, { id: nested.id, depth: 1 }],
  });
  expect((await run(parents.list())).jobs).toMatchObject([{ state: 'waiting', dueAt: expect.any(Number) }]);

  const wide = await startWait(
    run,
    parents,
    work,
    Array.from({ length: 14 }, (_, at) => at),
  );
  expect(await printed(showTree, wide.id)).toContain('and 4 more that have failed or are unfinished');
});
