/** Flotilla's side of the comparison: nodes with `flush=always`, one partition with a replica on each, and the default prefetch. */
import { connect } from '../../../src/client/connect.ts';
import { startBenchCluster } from '../bench-cluster.ts';
import { runTrees } from './children.ts';
import type { Email, JobSystem } from './job-system.ts';

export async function startFlotilla(nodes: 1 | 3): Promise<JobSystem> {
  const bench = await startBenchCluster('always', nodes);
  const client = await connect(bench.cluster.bootstrap);
  return {
    name: nodes === 1 ? 'one node' : 'three nodes',
    async queue(name, keepsResults) {
      const queue = await client.queue(name, { replicationFactor: nodes, ...(keepsResults && { keepResults: '1h' }) });
      return {
        send: (email) => queue.send(email),
        sendBulk: async (emails) =>
          (await queue.sendBulk(emails.map((value) => ({ value })))).map(({ id }) => id ?? ''),
        work(handler, concurrency) {
          const worker = queue.work((job) => handler(job.json<Email>()), { concurrency });
          return () => worker.stop();
        },
        result: (id) => queue.result(id),
        unfinished: async () => Object.values(await queue.counts()).reduce((sum: number, count: number) => sum + count),
      };
    },
    trees: (...args) => runTrees(client, ...args),
    async close() {
      await client.close();
      await bench.close();
    },
  };
}
