/** RocketMQ over gRPC, with rocketmq-client-nodejs. */
import rocketmq from 'rocketmq-client-nodejs';
import { JobMaker } from './jobs.ts';
import { BODY, forEach } from './operation.ts';
import type { Interface, Operation, Site } from './operation.ts';

type Received = Awaited<ReturnType<rocketmq.SimpleConsumer['receive']>>[number];

const INVISIBLE_MS = 3_600_000;
const ignore = (): void => undefined;

export function rocketmqCalls({ cluster, client }: Site): Interface {
  const common = {
    endpoints: cluster.nodes[0]?.rocketmqGrpc ?? '',
    namespace: '',
    logger: { info: ignore, warn: ignore, error: ignore },
  };
  const start = async <Each extends rocketmq.Producer | rocketmq.SimpleConsumer>(each: Each): Promise<Each> => {
    await each.startup();
    return each;
  };
  const sending = (fields: (index: number) => object): Operation => ({
    async prepare(topic) {
      const producer = await start(new rocketmq.Producer({ ...common, topic }));
      return (at) => producer.send({ topic, body: Buffer.from(BODY), ...fields(at) });
    },
  });
  const consumerOf = async (topic: string, count: number): Promise<rocketmq.SimpleConsumer> => {
    await new JobMaker(client).ready(topic, count);
    const subscriptions = new Map([[topic, '*']]);
    return start(
      new rocketmq.SimpleConsumer({ ...common, consumerGroup: `${topic}-workers`, subscriptions, awaitDuration: 5000 }),
    );
  };
  const onReceived = (call: (consumer: rocketmq.SimpleConsumer, message: Received) => Promise<unknown>): Operation => ({
    async prepare(topic, count) {
      const [consumer, received] = [await consumerOf(topic, count), [] as Received[]];
      while (received.length < count) received.push(...(await consumer.receive(32, INVISIBLE_MS)));
      return forEach(received, (message) => call(consumer, message));
    },
  });
  return {
    send: sending(() => ({})),
    operations: {
      'send, delayed': sending(() => ({ delay: INVISIBLE_MS })),
      'send to a message group': sending((at) => ({ messageGroup: `g${at % 50}` })),
      receive: {
        prepare: (topic, count) => consumerOf(topic, count).then((consumer) => () => consumer.receive(1, INVISIBLE_MS)),
      },
      ack: onReceived((consumer, message) => consumer.ack(message)),
      changeInvisibleDuration: onReceived((consumer, message) => consumer.changeInvisibleDuration(message, 60_000)),
    },
    // After its `shutdown`, the client throws when a node stops.
    close: ignore,
  };
}
