/** Sequences on which Flotilla once differed from beanstalkd, with beanstalkd's responses; and tubes that beanstalkd cannot have. */
import { expect, it } from 'vitest';
import { runSequence } from '../../interop/beanstalk/sequence.ts';
import { onSimulator, simulatedServer } from '../../interop/beanstalk/simulated.ts';
import { readCases } from '../../interop/generated.ts';

const cases = readCases('test/interop/beanstalk/counterexamples.json');

it.each(cases.map((each, index) => [index, each]))(
  'responds like beanstalkd to sequence %i',
  async (_, { steps, outcomes }) => {
    expect(await onSimulator(steps)).toEqual(outcomes);
  },
);

it('serves every partition of a tube', async () => {
  const { cluster, server } = await simulatedServer(1);
  const queues = cluster.node(1).node.queues.internal;
  await cluster.wait(queues.declare('default', { partitions: 3 }));
  await cluster.wait(queues.publish('default', { value: Buffer.from('other'), partition: 2 }));
  const outcomes = await runSequence(server, [
    { client: 0, send: ['put 2000 0 60', 'reserve-with-timeout 0', 'reserve-with-timeout 0'] },
    { client: 0, send: ['peek #held', 'delete #held', 'stats-tube default'] },
  ]);
  expect(outcomes.slice(0, 2)).toEqual([
    ['INSERTED #0', 'RESERVED #-1 other', 'RESERVED #0 job-1'],
    ['FOUND #-1 other', 'DELETED', expect.stringMatching(/reserved=1 .* total-jobs=2/)],
  ]);
});
