/** AMQP, with amqplib. A channel has one synchronous method in progress, so those calls share 16 channels. */
import { connect } from 'amqplib';
import type { ChannelModel, ConfirmChannel, Options } from 'amqplib';
import { present } from '../../../raft/index.ts';
import { BODY, forEach, times } from './operation.ts';
import type { Interface, Operation, Site } from './operation.ts';

const CHANNELS = 16;
const CONTENT = Buffer.from(BODY);

export const connectAmqp = ({ cluster }: Pick<Site, 'cluster'>): Promise<ChannelModel> =>
  connect(`amqp://${cluster.nodes[0]?.amqp}`, { noDelay: true });

const publish = (
  channel: ConfirmChannel,
  exchange: string,
  key: string,
  options: Options.Publish = {},
): Promise<void> =>
  new Promise((resolve, reject) => {
    channel.publish(exchange, key, CONTENT, { persistent: true, ...options }, (error: Error | null) =>
      error === null ? resolve() : reject(error),
    );
  });

export async function amqpCalls(site: Site): Promise<Interface> {
  const model = await connectAmqp(site);
  const channels = await times(CHANNELS, () => model.createConfirmChannel());
  const on = (index: number): ConfirmChannel => present(channels[index % CHANNELS], 'a channel');
  const onQueue = (call: (name: string, index: number) => Promise<unknown>): Operation => ({
    prepare: (name) =>
      on(0)
        .assertQueue(name)
        .then(() => (at) => call(name, at)),
  });
  const few = (operation: Operation): Operation => ({ ...operation, atOnce: CHANNELS });
  return {
    send: onQueue((name, at) => publish(on(at), '', name)),
    operations: {
      'publish with a TTL': onQueue((name, at) => publish(on(at), '', name, { expiration: 3_600_000 + at })),
      'publish to a topic exchange': { prepare: () => (at) => publish(on(at), 'by-topic', `t1.${at}`) },
      'publish to a headers exchange': {
        prepare: () => (at) => publish(on(at), 'by-headers', '', { headers: { kind: 'order', tenant: 't1' } }),
      },
      get: {
        async prepare(name, count) {
          await on(0).assertQueue(name);
          const indexes = await times(count, (at) => publish(on(at), '', name).then(() => at));
          return forEach(indexes, (at) => on(at).get(name));
        },
      },
      'consume and cancel': few(
        onQueue(async (name, at) => on(at).cancel((await on(at).consume(name, () => undefined)).consumerTag)),
      ),
      checkQueue: onQueue((name, at) => on(at).checkQueue(name)),
      'assertQueue, existing': onQueue((name, at) => on(at).assertQueue(name)),
      'open and close a channel': { prepare: () => async () => (await model.createChannel()).close() },
      purgeQueue: few(onQueue((name, at) => on(at).purgeQueue(name))),
      bindQueue: few(onQueue((name, at) => on(at).bindQueue(name, 'amq.direct', `${name}-${at}`))),
      assertExchange: few({ prepare: (name) => (at) => on(at).assertExchange(`${name}-${at}`, 'direct') }),
      'assertQueue, new': few({ prepare: (name) => (at) => on(at).assertQueue(`${name}-${at}`) }),
      'assertQueue, exclusive': few({ prepare: () => (at) => on(at).assertQueue('', { exclusive: true }) }),
      deleteQueue: few({
        prepare: async (name, count) =>
          forEach(
            await times(count, (at) =>
              on(at)
                .assertQueue(`${name}-${at}`)
                .then(() => at),
            ),
            (at) => on(at).deleteQueue(`${name}-${at}`),
          ),
      }),
    },
    close: () => model.close(),
  };
}
