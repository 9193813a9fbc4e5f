/** Publishing to an exchange through the HTTP API. */
import { expect, it } from 'vitest';
import { acl, passwordOf, SaslCluster } from '../../../security/sasl-cluster.ts';
import { serveApi } from '../../../rigs/http-api-rig.ts';

const as = (user) => ({
  headers: { authorization: `Basic ${Buffer.from(`${user}:${passwordOf(user)}`).toString('base64')}` },
});
const one = (value, headers) => ({ records: [{ value, headers }] });

it('routes by key and header, delays, and reports what no queue took or may take', async () => {
  const cluster = await SaslCluster.start([], 1);
  const { ok, send } = serveApi(cluster, as('admin'));
  const bind = (source, routingKey, more) => ({ source, destination: 'mail', routingKey, ...more });
  await ok('POST /queues', { name: 'mail' });
  await ok('POST /exchanges', { name: 'later', type: 'x-delayed-message', arguments: { 'x-delayed-type': 'fanout' } });
  await ok('POST /exchanges', { name: 'inner', type: 'fanout', internal: true });
  for (const binding of [
    bind('amq.topic', 'a.*'),
    bind('later'),
    bind('amq.headers', '', { arguments: { region: 'eu' } }),
  ])
    await ok('POST /bindings', binding);
  const publish = async (target, body) => (await ok(`POST /exchanges/${target}`, body)).results;
  const ready = async () => (await ok('GET /queues/mail/messages')).messages.map(({ value }) => value);

  expect(await publish('amq.topic/messages?routingKey=a.b', Buffer.from('raw'))).toEqual(['routed']);
  expect(await publish('amq.topic/messages?routingKey=b', one('lost'))).toEqual(['unroutable']);
  const records = ['us', 'eu'].map((value) => ({ value, headers: [{ key: 'region', value }] }));
  expect(await publish('amq.headers/messages', { records })).toEqual(['unroutable', 'routed']);
  await publish('amq.default/messages?routingKey=mail', one('direct'));
  await publish('amq.default/messages?routingKey=mail&ttl=2s', one('brief'));
  await publish('amq.topic/messages?routingKey=a.b&delay=2s', one('waits'));
  await publish('later/messages?delay=3s', one('held'));
  expect(await ready()).toEqual(['raw', 'eu', 'direct', 'brief']);
  expect((await ok('GET /queues/mail')).subscriptions[0].delayed).toBe(1);
  await cluster.run(5000);
  expect(await ready()).toEqual(['raw', 'eu', 'direct', 'waits', 'held']);

  for (const [target, body, status, error] of [
    ['none/messages', one('x'), 404, "no exchange 'none'"],
    ['later/messages?vhost=none', one('x'), 404, 'none'],
    ['inner/messages', one('x'), 403, 'internal exchange'],
    ['later/messages?delay=soon', one('x'), 400, 'delay'],
    ['later/messages', { records: [{ value: 'x', partition: 0 }] }, 400, 'partition is unknown'],
    ['later/messages', one('x', [{ key: 'flotilla-priority', value: 'high' }]), 400, 'flotilla-priority'],
  ])
    expect(await send(`POST /exchanges/${target}`, body), target).toMatchObject({
      status,
      error: expect.stringContaining(error),
    });

  await cluster.setAcls([acl('describe', 'cluster', 'kafka-cluster'), acl('write', 'topic', 'exchange:amq.topic')]);
  await ok('POST /exchanges/amq.topic/messages?routingKey=a.b', one('allowed'), as('alice'));
  expect((await send('POST /exchanges/amq.default/messages?routingKey=mail', one('x'), as('alice'))).status).toBe(403);
  expect((await ready()).slice(5)).toEqual(['allowed']);
});
