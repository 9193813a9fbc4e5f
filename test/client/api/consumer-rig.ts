/** A virtual cluster with a client, for the tests of `consume`. */
import { startCluster } from '../../../chaos/testing.ts';
import { GroupAdmin, openClient } from '../../../src/client/index.ts';

export const upTo = (count: number, from = 0) => Array.from({ length: count }, (_, index) => from + index);

export const byText = (left: unknown, right: unknown) => (String(left) < String(right) ? -1 : 1);

export async function startConsumerRig({ settings = {}, ...options } = {}) {
  const cluster = await startCluster({
    nodes: 1,
    clock: 'virtual',
    settings: { 'group.initial.rebalance.delay.ms': 0, ...settings },
    ...options,
  });
  const [errors, warnings] = [[], []];
  const connect = () =>
    openClient(
      cluster.client({ strictTimeouts: true }),
      (error) => errors.push(error),
      (text) => warnings.push(text),
    );
  const [timer, client] = [cluster.client(), connect()];
  const run = (promise, limitMs?: number) => cluster.until(promise, limitMs);
  return {
    cluster,
    client,
    connect,
    errors,
    warnings,
    run,
    sleep: (ms: number) => timer.sleep(ms),
    failure: (promise) => run(promise.then(() => null).catch((error) => error)),
    create: (topic: string, partitions = 1) => cluster.createTopic(topic, partitions),
    send: (topic: string, values: unknown[], optionsOf = (_value) => ({})) =>
      run(Promise.all(values.map((value) => client.produce(topic, value, optionsOf(value))))),
    /** The offsets of group `g`, a second from now. */
    async committed() {
      await cluster.pass(1000);
      const offsets = await run(new GroupAdmin(timer).offsets('g'));
      return Object.fromEntries(offsets.map(({ topic, partition, offset }) => [`${topic}-${partition}`, offset]));
    },
  };
}
