/**
 * One consumer for each queue protocol, with every way in which it can end.
 *
 * `open` starts it, and resolves to its endings by name. It calls `handle(body, job)` with up to `concurrency` messages at once, and
 * acknowledges each whose handler resolves.
 */
import { openClient } from '../../../../src/client/index.ts';
import { PROTOCOLS } from '../../../../src/config/index.ts';
import { timeOf } from '../../../../src/protocols/rocketmq/grpc/api.ts';
import { DRIVERS } from '../../../protocols/conformance/drivers.ts';
import { orClosed } from '../../../protocols/conformance/rig.ts';

const POLL_MS = 500;
const GROUP = { name: 'g' };

/** An application that starts its messages in the order of their arrival. */
function application({ concurrency, handle, isOpen }) {
  const waiting = [];
  let running = 0;
  const app = {
    last: null,
    get held() {
      return waiting.length + running;
    },
    add(body, ack, frame = null) {
      waiting.push({ body: String(body), ack, frame });
      void work();
    },
  };
  async function work() {
    while (running < concurrency && waiting.length > 0 && isOpen()) {
      const { body, ack, frame } = waiting.shift();
      running += 1;
      app.last = frame;
      await handle(body);
      if (isOpen()) await orClosed(Promise.resolve(ack()));
      running -= 1;
    }
  }
  return app;
}

/** `receive` is called while there is room, for a client that asks for its messages. */
function poll({ prefetch, isOpen, sleep }, app, receive) {
  const loop = async () => {
    while (isOpen()) {
      const before = app.held;
      if (before < prefetch) await receive(prefetch - before);
      if (app.held <= before) await sleep(POLL_MS);
    }
  };
  void orClosed(loop());
}

const onWire = (protocol, start) => async (life) => {
  const { clock, network } = life.ports;
  const client = DRIVERS.find((each) => each.protocol === protocol).create(clock);
  const { wire } = client;
  await wire.connect(network, 'node1', PROTOCOLS[protocol].defaultPort);
  if (protocol !== 'rocketmq.grpc') await client.logIn('guest', 'guest');
  const own = { ...life, isOpen: () => life.isOpen() && !wire.closed };
  const goodbyes = await start(wire, application(own), own);
  return async (ending) => {
    await goodbyes[ending]?.();
    if (ending !== 'crash') await life.sleep(100);
    wire.destroy();
  };
};

const amqp = onWire('amqp', (wire, app, { queue, prefetch }) => {
  wire.listeners.set(1, ({ name, deliveryTag }, content) => {
    if (name === 'basic.deliver') app.add(content.body, () => wire.send(1, 'basic.ack', { deliveryTag }));
  });
  wire.send(1, 'basic.qos', { prefetchCount: prefetch });
  wire.send(1, 'basic.consume', { queue });
  return {
    'close channel': () => wire.send(1, 'channel.close', {}),
    'close connection': () => wire.send(0, 'connection.close', {}),
  };
});

const amqpGet = onWire('amqp', (wire, app, life) => {
  let onResponse;
  wire.listeners.set(1, ({ name, deliveryTag }, content) => {
    if (name === 'basic.get-ok') app.add(content.body, () => wire.send(1, 'basic.ack', { deliveryTag }));
    if (name.startsWith('basic.get-')) onResponse();
  });
  poll(
    life,
    app,
    () => new Promise((resolve) => ((onResponse = resolve), wire.send(1, 'basic.get', { queue: life.queue }))),
  );
  return { 'close channel': () => wire.send(1, 'channel.close', {}) };
});

const stomp = onWire('stomp', (wire, app, { queue, prefetch }) => {
  wire.onFrame = ({ command, headers, body }) => {
    if (command === 'MESSAGE') app.add(body, () => wire.send('ACK', { id: headers.ack }));
  };
  wire.send('SUBSCRIBE', {
    id: 1,
    destination: `/queue/${queue}`,
    ack: 'client-individual',
    'prefetch-count': prefetch,
  });
  return { disconnect: () => wire.send('DISCONNECT'), unsubscribe: () => wire.send('UNSUBSCRIBE', { id: 1 }) };
});

const openwire = onWire('openwire', (wire, app, { queue, prefetch }) => {
  const consumer = wire.consumer(queue, { prefetch });
  wire.onDispatch = (frame) => app.add(frame.body, () => wire.send(wire.ack(frame)), frame);
  wire.send(consumer);
  const lastDelivered = () => app.last?.message.messageId.brokerSequence ?? -1;
  return { close: () => wire.send({ kind: 'RemoveInfo', id: consumer.consumerId, lastDelivered: lastDelivered() }) };
});

const beanstalk = onWire('beanstalk', async (wire, app, life) => {
  await Promise.all([wire.request(`watch ${life.queue}`), wire.request('ignore default')]);
  poll(life, app, async () => {
    const { words, body } = await wire.request('reserve-with-timeout 0');
    if (body !== null) app.add(body, () => wire.request(`delete ${words[0]}`));
  });
  return { quit: () => void orClosed(wire.request('quit')) };
});

const rocketmq = onWire('rocketmq.grpc', (wire, app, life) => {
  const topic = { name: life.queue };
  poll(life, app, async (batchSize) => {
    const request = { group: GROUP, messageQueue: { topic }, batchSize, autoRenew: true };
    const { messages } = await wire.call('ReceiveMessage', { ...request, longPollingTimeout: timeOf(9000) });
    for (const { body, systemProperties } of messages)
      app.add(Buffer.from(body), () => wire.call('AckMessage', { group: GROUP, topic, entries: [systemProperties] }));
  });
  return { terminate: () => orClosed(wire.call('NotifyClientTermination', { group: GROUP })) };
});

/** HTTP and `receive()`: the locks outlast the connection, and expire. */
async function receive(life) {
  const kafka = life.cluster.client(life.name);
  const queue = await openClient(kafka, () => undefined).queue(life.queue);
  const app = application(life);
  const unlessClosed = (call) => call.catch((error) => (life.isOpen() ? Promise.reject(error) : []));
  poll(life, app, async (max) => {
    if (app.held > 0) return;
    for (const job of await unlessClosed(queue.receive({ max, lock: '200s' })))
      app.add(job.text(), () => unlessClosed(job.ack()));
  });
  return async () => kafka.close();
}

const worker = (obeysSignal) => async (life) => {
  const { prefetch, concurrency, handle } = life;
  const kafka = life.cluster.client(life.name);
  const client = openClient(kafka, () => undefined);
  const aborted = ({ signal }) => new Promise((resolve) => signal.addEventListener('abort', resolve));
  const handler = (job) => Promise.race([handle(job.text(), job), ...(obeysSignal ? [aborted(job)] : [])]);
  (await client.queue(life.queue)).work(handler, { prefetch, concurrency: Math.min(concurrency, prefetch) });
  return async (ending) => {
    if (ending === 'shutdown') await client.close({ timeout: 0 });
    else kafka.close();
  };
};

/**
 * The messages of a `mobile` consumer outlast its connection. The `free` ending costs no message anything. A `recycled` one costs
 * only the first message, if the consumer has acknowledged another.
 */
export const CONSUMERS = {
  amqp: {
    open: amqp,
    endings: ['crash', 'close channel', 'close connection'],
    recycled: ['close channel', 'close connection'],
  },
  'amqp get': { open: amqpGet, endings: ['crash', 'close channel'] },
  stomp: {
    open: stomp,
    endings: ['crash', 'disconnect', 'unsubscribe'],
    free: 'unsubscribe',
    recycled: ['disconnect'],
  },
  openwire: { open: openwire, endings: ['crash', 'close'] },
  beanstalk: { open: beanstalk, endings: ['crash', 'quit'] },
  rocketmq: { open: rocketmq, endings: ['crash', 'terminate'], recycled: ['terminate'] },
  receive: { open: receive, endings: ['crash'], isMobile: true },
  worker: { open: worker(false), endings: ['crash', 'shutdown'], isMobile: true },
  'worker with a signal': { open: worker(true), endings: ['crash', 'shutdown'], free: 'shutdown', isMobile: true },
};
