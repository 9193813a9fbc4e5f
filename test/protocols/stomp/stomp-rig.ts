/** A simulated cluster that serves STOMP, and a client that sends frames as text. */
import { SimCluster } from '../../../chaos/cluster/index.ts';
import { STOMP_PORT, StompClient, stompFrame as frameOf } from '../../../chaos/wire/index.ts';
import { createServer } from '../../../src/protocols/stomp/index.ts';

export { frameOf };

/** Returns the function that connects to a node. */
export async function serve(cluster) {
  for (const { node } of cluster.nodes()) {
    const [config] = cluster.config(node.options.config.node, ['protocols=stomp']).protocols;
    await cluster.wait(createServer(node, config).start());
  }
  const { network } = cluster.clientPorts('stomp');
  return async (node = 1, headers = {}) => {
    const received = [];
    const connection = await cluster.wait(new StompClient().connect(network, `node${node}`, STOMP_PORT));
    const client = {
      connection,
      closed: false,
      /** Resolves to the frames that arrive in that time. */
      async send(frames, milliseconds = 500) {
        if (frames.length > 0) connection.write(Buffer.from(frames.join('')));
        await cluster.run(milliseconds);
        return received.splice(0);
      },
    };
    connection.onFrame = ({ headers, ...frame }) => received.push({ ...frame, ...headers });
    connection.onClose = () => (client.closed = true);
    [client.greeting] = await client.send([frameOf('CONNECT', { 'accept-version': '1.2', ...headers })]);
    return client;
  };
}

export async function start(nodes, settings = []) {
  const cluster = new SimCluster({ seed: 1, nodes, settings });
  await cluster.startAll();
  return { cluster, connect: await serve(cluster) };
}

export const send = (destination, body, headers = {}) => frameOf('SEND', { destination, ...headers }, body);
export const subscribe = (destination, headers = {}) =>
  frameOf('SUBSCRIBE', { id: destination, destination, ...headers });
export const bodies = (frames) => frames.filter(({ command }) => command === 'MESSAGE').map(({ body }) => body);
export const responses = (frames) =>
  frames.flatMap((frame) => (frame['receipt-id'] ? `${frame.command} ${frame['receipt-id']}` : []));
