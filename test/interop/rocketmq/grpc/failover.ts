/** `npm run task -- failover rocketmq/grpc`: kill -9 of the leader and then of all nodes, under rocketmq-client-nodejs. */
import { setTimeout as sleep } from 'node:timers/promises';
import rocketmq from 'rocketmq-client-nodejs';
import { runFailover } from '../../failover.ts';

const ignore = (): void => undefined;
const logger = { info: ignore, warn: ignore, error: ignore };

await runFailover({
  protocol: 'rocketmq',
  field: 'rocketmqGrpc',
  async connect(endpoints, topic) {
    const common = { endpoints, namespace: '', logger };
    const producer = new rocketmq.Producer({ ...common, topic, maxAttempts: 1 });
    await producer.startup();
    const state = { isClosed: false, hasFailed: false };
    const failed = (error: unknown): never => {
      state.hasFailed = true;
      throw error;
    };
    const poll = async (consumer: rocketmq.SimpleConsumer, onBody: (body: string) => void): Promise<void> => {
      const messages = await consumer.receive(32, 10_000);
      if (state.isClosed) return;
      for (const { body } of messages) onBody(String(body));
      await Promise.all(messages.map((message) => consumer.ack(message)));
    };
    return {
      publish: (body) => producer.send({ topic, body: Buffer.from(body) }).catch(failed),
      async consume(onBody) {
        const subscriptions = new Map([[topic, '*']]);
        const consumer = new rocketmq.SimpleConsumer({
          ...common,
          consumerGroup: 'workers',
          subscriptions,
          awaitDuration: 5000,
        });
        await consumer.startup();
        void (async () => {
          while (!state.isClosed)
            await poll(consumer, onBody)
              .catch(failed)
              .catch(() => sleep(50));
        })();
      },
      // The client reconnects silently, so any failed call counts as a lost connection.
      isOpen: () => !state.hasFailed,
      close: () => (state.isClosed = true),
    };
  },
});
// The clients' timers outlive their nodes.
process.exit();
