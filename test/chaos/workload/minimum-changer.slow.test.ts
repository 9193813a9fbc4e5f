/** A user who changes `min.insync.replicas` of a topic is heard, and harms nobody who writes to it at the end. */
import { it } from 'vitest';
import { MinimumChanger, Stage } from '../../../chaos/workload/index.ts';

it('changes how many copies must be in sync, again and again', async () => {
  const stage = await new Stage({ seed: 'minimum', nodes: 3 }).open();
  const { cluster } = stage;
  await stage.topic('f', { replicationFactor: 2 });
  const options = { name: 'minimum', topic: 'f', random: stage.random('minimum'), everyMs: 100 };
  stage.workers.push(new MinimumChanger(cluster, options).start());
  const minimum = (): string | undefined => cluster.image()?.topicsByName.get('f')?.configs.get('min.insync.replicas');
  for (const value of ['2', '1', '2']) await cluster.until(() => minimum() === value, 10_000, `a minimum of ${value}`);
  await stage.end();
});
