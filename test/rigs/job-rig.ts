/** A simulated cluster with a `flotilla/client`, for the tests of job features. */
import { openClient } from '../../src/client/index.ts';
import { tell } from './story.ts';

export function withClient(options, plot) {
  return tell({ nodes: 1, ...options }, (stage) => {
    const { cluster } = stage;
    const client = openClient(cluster.client('app'), () => undefined);
    const run = (work) => cluster.wait(Array.isArray(work) ? Promise.all(work) : work, 120_000);
    /** Receives and acknowledges what is ready. */
    const drain = async (receiver) => {
      const messages = await run(receiver.receive({ max: 10_000, wait: 200 }));
      await run(messages.map((message) => message.ack()));
      return messages.map((message) => message.text()).sort();
    };
    const finished = async (topic, cause) => {
      const [{ node }] = cluster.nodes();
      const { value } = await run(node.operations.internal.run('counts', { topic }));
      return value.reduce((sum, counts) => sum + counts.finished[cause], 0);
    };
    return plot({ stage, cluster, client, run, drain, finished });
  });
}
