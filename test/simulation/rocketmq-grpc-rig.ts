/** A simulated cluster that serves RocketMQ's gRPC calls, with HTTP/2 replaced by function calls. */
import { timeOf, v2 } from '../../src/protocols/rocketmq/grpc/api.ts';
import { GrpcConnection } from '../../src/protocols/rocketmq/grpc/connection.ts';
import { frame } from '../../src/protocols/rocketmq/grpc/framing.ts';
import { tell } from './story.ts';

export const [topic, group] = [{ name: 't' }, { name: 'g' }];
export const endpoints = { addresses: [{ host: 'node1', port: 8081 }] };
export const shown = (messages) =>
  messages.map(({ body, systemProperties }) => `${body}#${systemProperties.deliveryAttempt}`);

function connectTo(cluster, node, keys, headers) {
  const client = { headers, isEnded: false };
  let onStream;
  const handler = { onClose() {} };
  const http2 = { serve: (_, options) => (({ onStream } = options), handler) };
  const socket = { remote: '10.0.0.1:5', end: () => (client.isEnded = true) };
  const connection = new GrpcConnection({ node, keys, http2, log: node.options.ports.log }, socket, {});
  client.close = () => connection.onClose('reset');
  /** Starts a call. */
  client.open = (method, request) => {
    const isStream = method === 'Telemetry';
    const [encoder, decoder] = ['Request', 'Response'].map((kind) => v2[method + (isStream ? 'Command' : kind)]);
    const call = { responses: [] };
    call.ended = new Promise((end) =>
      onStream({
        headers: {
          ':path': `/apache.rocketmq.v2.MessagingService/${method}`,
          'content-type': 'application/grpc',
          ...client.headers,
        },
        read: (onData) => onData(frame(encoder, request)),
        respond() {},
        write: (chunk, written) => (call.responses.push(decoder.decode(chunk.subarray(5))), written()),
        end,
        onClose: (listener) => (call.cancel = listener),
      }),
    );
    return call;
  };
  client.finish = async ({ ended, responses }) => {
    await cluster.wait(ended);
    return {
      ...responses.at(-1),
      code: v2.Code[responses.at(-1).status.code],
      messages: responses.flatMap(({ message }) => message ?? []),
    };
  };
  client.call = (method, request) => client.finish(client.open(method, request));
  client.route = () => client.call('QueryRoute', { topic, endpoints });
  client.send = (body, system = {}, fields = {}) =>
    client.call('SendMessage', {
      messages: [{ topic, body: Buffer.from(body), systemProperties: { messageId: 'id', ...system }, ...fields }],
    });
  client.poll = (fields) =>
    client.open('ReceiveMessage', {
      group,
      messageQueue: { topic },
      batchSize: 32,
      invisibleDuration: timeOf(30_000),
      longPollingTimeout: timeOf(1000),
      ...fields,
    });
  client.receive = async (fields) => (await client.finish(client.poll(fields))).messages;
  client.settle = async (method, { systemProperties: { receiptHandle } }, fields) =>
    (await client.call(method, { group, topic, receiptHandle, entries: [{ receiptHandle }], ...fields })).code;
  return client;
}

export function story({ nodes = 1, settings = [] }, plot) {
  return tell({ nodes, settings }, async (stage) => {
    const { cluster } = stage;
    const connect = (number = 1, keys = null, headers = {}) =>
      connectTo(cluster, cluster.node(number).node, keys, headers);
    const configure = async (configs) => {
      const changes = Object.entries(configs).map(([key, value]) => ({ key, value }));
      await cluster.wait(stage.admin.alterConfigs({ kind: 'group', name: 'g' }, changes));
      await cluster.run(100);
    };
    await plot({ stage, cluster, connect, configure, node: cluster.node(1).node });
  });
}
