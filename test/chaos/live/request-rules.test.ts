/** How nodes share the turns of a request rule, and which rules the fault controller refuses. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { ActiveFaults } from '../../../chaos/live/controller/active-faults.ts';
import { Parameters } from '../../../chaos/live/controller/parameters.ts';
import { REQUEST_ACTIONS } from '../../../chaos/live/controller/request-actions.ts';
import { withKafkaFaults } from '../../../chaos/live/port-faults.ts';
import { RequestFaults } from '../../../chaos/live/request-faults.ts';
import { API_TABLE } from '../../../src/kafka-wire/index.ts';

/** Two nodes under a controller that serves all protocols but STOMP. */
function rig() {
  const directory = mkdtempSync(join(tmpdir(), 'flotilla-claims-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const faults = new ActiveFaults();
  const newNode = () => new RequestFaults(directory, ({ rule }) => faults.removeRule(rule));
  const nodes = [newNode(), newNode()];
  const apply = () => nodes.forEach((node, at) => node.receive(faults.rulesFor(at + 1)));
  const cluster = { faults, ids: [1, 2], apply, note() {}, serves: (protocol) => protocol !== 'stomp' };
  const add = async (action, body) => {
    const { run, fields } = REQUEST_ACTIONS[action];
    return run(cluster, new Parameters(body, fields, cluster.ids));
  };
  const take = (node, protocol, api, more) =>
    nodes[node - 1].rules.take({ protocol, apis: [api], queues: () => ['jobs'], ...more })?.kind ?? null;
  return { faults, nodes, newNode, apply, add, take };
}

describe('a request rule', () => {
  it('counts across nodes and restarts, and spares other clients and APIs', async () => {
    const { faults, nodes, newNode, apply, add, take } = rig();
    await add('drop-responses', { api: 'produce', clientId: 'a', times: 3 });
    const produce = (node, clientId = 'a') => take(node, 'kafka', 'Produce', { clientId });
    expect([take(1, 'kafka', 'Fetch', { clientId: 'a' }), produce(1, 'b')]).toEqual([null, null]);
    expect([produce(1), produce(2)]).toEqual(['close', 'close']);
    nodes[0] = newNode();
    apply();
    expect([produce(1), produce(2), produce(1)]).toEqual(['close', null, null]);
    expect(faults.all).toEqual([]);
  });

  it('keeps to its node, protocol and queue, and the oldest applies first', async () => {
    const { add, take } = rig();
    await add('drop-confirms', { queue: 'other' });
    await add('drop-confirms', { node: 2, protocol: 'amqp', hang: true });
    await add('fail-requests', { api: 'publish', error: 'full', protocol: 'amqp', queue: 'jobs', times: 'always' });
    expect(take(2, 'beanstalk', 'publish')).toBe(null);
    expect([1, 2, 2].map((node) => take(node, 'amqp', 'publish'))).toEqual(['queue-error', 'hang', 'queue-error']);
  });

  it('redelivers a message only once, on whichever node it comes back', async () => {
    const { add, take } = rig();
    await add('deliver-twice', { times: 'always' });
    const ack = (node, message) => take(node, 'amqp', 'deliver-twice', { message });
    expect([ack(1, 'a'), ack(2, 'a'), ack(2, 'b')]).toEqual(['redeliver', null, 'redeliver']);
  });

  it('without a protocol skips those that cannot express it', async () => {
    const { add, take } = rig();
    await add('drop-responses', { api: 'ack' });
    expect([take(1, 'amqp', 'ack'), take(1, 'beanstalk', 'ack')]).toEqual([null, 'close']);
  });

  it('keeps produce requests in order when it ends between them', async () => {
    const { nodes, add } = rig();
    await add('drop-responses', { api: 'Produce' });
    const handled = [];
    const handle = ({ name }) => (handled.push(name), { kind: 'none' });
    const wrapped = withKafkaFaults(nodes[0], { api: API_TABLE.produce, pipelined: true, handle }, () => null);
    const results = ['first', 'second'].map(async (name) => wrapped.handle({ name }, { clientId: '' }));
    expect(handled).toEqual(['first', 'second']);
    expect(await Promise.all(results)).toMatchObject([{ kind: 'close' }, { kind: 'none' }]);
  });
});

it.each([
  [
    'deliver-twice',
    { protocol: 'rocketmq' },
    'deliver-twice is not available for rocketmq: its consumers commit offsets',
  ],
  ['expire-locks', { protocol: 'kafka' }, 'expire-locks is not available for kafka: use native'],
  ['drop-responses', { api: 'ack', protocol: 'amqp' }, 'AMQP has no response to an ack'],
  ['drop-responses', { api: 'Fetch', protocol: 'amqp' }, 'Fetch is a request of kafka'],
  ['drop-responses', { api: 'Fetch', queue: 'jobs' }, 'queue cannot be combined with Fetch'],
  ['drop-responses', { api: 'GET /readyz', clientId: 'a' }, 'only Kafka requests have a clientId'],
  ['drop-confirms', { protocol: 'stomp' }, 'this cluster does not serve stomp'],
  ['drop-confirms', { protocol: 'ampq' }, 'unknown protocol "ampq"'],
  ['fail-requests', { api: 'publish', error: 'NOT_ENOUGH_REPLICAS' }, 'use one of unavailable, full, denied'],
  ['fail-requests', { api: 'GET /readyz', error: 200 }, 'an HTTP status from 400 to 599'],
])('refuses %s %j', async (action, body, message) => {
  const { faults, add } = rig();
  await expect(add(action, body)).rejects.toThrow(message);
  expect(faults.all).toEqual([]);
});
