/** Connects amqplib to the AMQP listeners of a simulated cluster. */
import { createRequire } from 'node:module';
import { Duplex } from 'node:stream';
// oxlint-disable-next-line eslint/no-restricted-imports -- amqplib writes on setImmediate, and no real time is waited for
import { setImmediate as nextTurn } from 'node:timers/promises';
import { promisify } from 'node:util';
import { createServer } from '../../../src/protocols/amqp/index.ts';
import { tell } from '../../rigs/story.ts';

// amqplib's `connect` opens its own socket, and the package does not export the classes behind it.
const requireInside = createRequire(createRequire(import.meta.url).resolve('amqplib'));
const { Connection } = requireInside('./lib/connection.js');
const { ChannelModel } = requireInside('./lib/channel_model.js');

const LOGIN = {
  clientProperties: { capabilities: { consumer_cancel_notify: true } },
  mechanism: 'PLAIN',
  response: Buffer.from('\0guest\0guest'),
  locale: 'en_US',
  channelMax: 0,
  frameMax: 131_072,
  heartbeat: 0,
};

async function connectTo(network, host, port, outside, virtualHost = '/') {
  let socket;
  const stream = new Duplex({ read() {}, write: (chunk, _encoding, done) => (socket.write([chunk]), done()) });
  await new Promise((resolve, reject) => {
    const handler = {
      onData: (chunk) => outside.push(stream.push.bind(stream, Buffer.from(chunk))),
      onDrain() {},
      onClose: () => outside.push(() => stream.push(null)),
    };
    network.connect(host, port, (opened) => ((socket = opened), outside.push(resolve), handler), reject);
  });
  const connection = new Connection(stream);
  await promisify(connection.open).call(connection, { ...LOGIN, virtualHost });
  return new ChannelModel(connection);
}

/** amqplib needs real turns of the event loop, so simulated time advances by a millisecond after each few. */
async function drive(cluster, outside, work) {
  let isDone = false;
  const done = work.finally(() => (isDone = true));
  const advance = async () => {
    for (let turns = 0; turns < 100_000; turns += 1) {
      for (const call of outside.splice(0)) call();
      await nextTurn();
      await nextTurn();
      if (isDone) return;
      await cluster.run(1);
    }
    throw new Error('the client is still waiting');
  };
  await Promise.all([done, advance()]);
}

/** `plot` gets `connect`, and `client`, which runs a function that uses amqplib. `cluster.run` belongs between two of those. */
export function amqplibStory({ nodes = 1, settings = [] }, plot) {
  return tell({ nodes, settings: ['amqp.guest.loopback.only=false', ...settings] }, async ({ cluster }) => {
    const configOf = (id) => cluster.config(id, ['protocols=amqp']).protocols[0];
    for (let id = 1; id <= nodes; id += 1)
      await cluster.wait(createServer(cluster.node(id).node, configOf(id)).start());
    const { network, clock } = cluster.clientPorts();
    /** Calls into amqplib wait here, because the simulator forbids what it does. */
    const outside = [];
    await plot({
      cluster,
      connect: (node = 1, vhost) => connectTo(network, `node${node}`, configOf(node).port, outside, vhost),
      client: (work) => drive(cluster, outside, work()),
      pause: (milliseconds) => new Promise((resolve) => void clock.setTimer(milliseconds, () => outside.push(resolve))),
    });
  });
}
