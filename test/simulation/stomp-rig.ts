/** A simulated cluster that serves STOMP, and a client that sends frames as text. */
import { SimCluster } from '../../chaos/cluster/index.ts';
import { createServer } from '../../src/protocols/stomp/index.ts';

export function frameOf(command, headers = {}, body = '') {
  return `${[command, ...Object.entries(headers).map((pair) => pair.join(':'))].join('\n')}\n\n${body}\0`;
}

function parse(text) {
  const [head, body] = text.replace(/^\n+/, '').split(/\n\n(.*)/s);
  const [command, ...lines] = head.split('\n');
  return { command, body, ...Object.fromEntries(lines.map((line) => line.split(/:(.*)/s, 2)).reverse()) };
}

/** Returns the function that connects to a node. */
export async function serve(cluster) {
  for (const { node } of cluster.nodes()) {
    const [config] = cluster.config(node.options.config.node, ['protocols=stomp']).protocols;
    await cluster.wait(createServer(node, config).start());
  }
  const { network } = cluster.clientPorts('stomp');
  return async (node = 1, headers = {}) => {
    let input = '';
    const client = {
      closed: false,
      onData: (chunk) => (input += chunk),
      onDrain() {},
      onClose: () => (client.closed = true),
      /** Resolves to the frames that arrive in that time. */
      async send(frames, milliseconds = 500) {
        if (frames.length > 0) client.connection.write([Buffer.from(frames.join(''))]);
        await cluster.run(milliseconds);
        const texts = input.split('\0');
        input = texts.pop();
        return texts.map(parse);
      },
    };
    network.connect(`node${node}`, 61_613, (connection) => Object.assign(client, { connection }), client.onClose);
    await cluster.run(50);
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
