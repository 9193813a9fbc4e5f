/** A simulated cluster that serves RocketMQ's gRPC calls, and a client whose calls run the cluster until they end. */
import { GRPC_PORT, GrpcClient, resultOf } from '../../../chaos/wire/index.ts';
import { timeOf } from '../../../src/protocols/rocketmq/grpc/api.ts';
import * as grpc from '../../../src/protocols/rocketmq/grpc/index.ts';
import { tell } from '../../rigs/story.ts';

export const [topic, group] = [{ name: 't' }, { name: 'g' }];
const endpoints = { addresses: [{ host: 'node1', port: 8081 }] };
export const shown = (messages) =>
  messages.map(({ body, systemProperties }) => `${body}#${systemProperties.deliveryAttempt}`);

async function connectTo(cluster, network, number) {
  const connection = new GrpcClient();
  await cluster.wait(connection.connect(network, `node${number}`, GRPC_PORT));
  const client = { connection };
  client.open = (method, request) => {
    const call = connection.open(method, request);
    // A stream that no test waits for ends with its connection.
    void Promise.allSettled([call.ended]);
    return call;
  };
  client.finish = (call) => cluster.wait(resultOf(call));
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

export function story({ nodes = 1, settings = [], prepare }, plot) {
  return tell({ nodes, settings }, async (stage) => {
    const { cluster } = stage;
    await prepare?.(cluster);
    for (const { node } of cluster.nodes()) {
      const [config] = cluster.config(node.options.config.node, ['protocols=rocketmq.grpc']).protocols;
      await cluster.wait(grpc.createServer(node, config).start());
    }
    const { network } = cluster.clientPorts('grpc');
    const connect = (number = 1) => connectTo(cluster, network, number);
    const configure = async (configs) => {
      const changes = Object.entries(configs).map(([key, value]) => ({ key, value }));
      await cluster.wait(stage.admin.alterConfigs({ kind: 'group', name: 'g' }, changes));
      await cluster.run(100);
    };
    await plot({ stage, cluster, connect, configure, node: cluster.node(1).node });
  });
}
