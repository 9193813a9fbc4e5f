/** The AMQP listener on a simulated node: logins, ACLs, quotas and timeouts. */
import { expect, it } from 'vitest';
import { tableOf, textField } from '../../../src/protocols/amqp/codec/field-table.ts';
import { CONSUME, DECLARE, publish, REMOTE_GUEST, story } from './amqp-rig.ts';

it('refuses guest from another host', () =>
  story([], async ({ open }) => {
    expect((await open()).greeting).toMatch(/connection.close: ACCESS_REFUSED .* can only connect via localhost/);
  }));

it('requeues the deliveries of a silent client, and of one that never acknowledges', () =>
  story([REMOTE_GUEST], async ({ open }) => {
    const silent = await open({ heartbeat: 2 });
    const lock = tableOf({ 'x-consumer-timeout': { type: 'I', value: 8000n } });
    const declare = ['queue.declare', { ...DECLARE[1], arguments: lock }];
    expect(await silent.send([declare, publish(), CONSUME])).toEqual([
      'queue.declare-ok',
      'basic.consume-ok',
      'basic.deliver',
    ]);
    const slow = await open();
    expect(await slow.send([CONSUME], 5000)).toEqual(['basic.consume-ok', 'basic.deliver']);
    expect([...new Set(await silent.send([]))]).toEqual(['heartbeat', 'closed']);
    expect(await slow.send([], 9000)).toContainEqual(
      expect.stringMatching(/^channel.close: PRECONDITION_FAILED .* timed out/),
    );
    const again = [['channel.close-ok'], ['channel.open'], ['basic.get', { queue: 'q' }]];
    expect(await slow.send(again)).toEqual(['channel.open-ok', 'basic.get-ok']);
  }));

it('applies ACLs and quotas', () =>
  story([REMOTE_GUEST, 'authorizer=true'], async ({ open, submit }) => {
    expect(await (await open()).send([DECLARE])).toEqual([expect.stringContaining('channel.close: ACCESS_REFUSED')]);
    const allow = (operation) => {
      const acl = { resourceType: 'topic', name: 'q', pattern: 'literal', principal: 'User:ANONYMOUS', host: '*' };
      return submit({ kind: 'create-acls', acls: [{ ...acl, operation, permission: 'allow' }] });
    };
    for (const operation of ['create', 'write']) await allow(operation);
    const client = await open();
    expect(await client.send([DECLARE, ['confirm.select'], publish()])).toEqual([
      'queue.declare-ok',
      'confirm.select-ok',
      'basic.ack',
    ]);
    expect(await (await open()).send([CONSUME])).toEqual([expect.stringContaining('channel.close: ACCESS_REFUSED')]);

    const entity = [{ type: 'client-id', name: 'amqp' }];
    await submit({
      kind: 'alter-quotas',
      entries: [{ entity, changes: [{ key: 'producer_byte_rate', value: 1000 }] }],
      validateOnly: false,
    });
    const early = await client.send([...Array.from({ length: 8 }, () => publish(1000)), ['basic.qos']], 2000);
    expect(early).not.toContain('basic.qos-ok');
    expect(await client.send([], 7000)).toContain('basic.qos-ok');
  }));

it('refills a large prefetch after a single ack, and keeps an ack that a channel error follows', () =>
  story([REMOTE_GUEST], async ({ open }) => {
    const client = await open();
    const filling = [DECLARE, ...Array.from({ length: 101 }, () => publish()), ['basic.qos', { prefetchCount: 100 }]];
    const deliveries = async (from, commands) =>
      (await from.send(commands)).filter((name) => name === 'basic.deliver').length;
    expect(await deliveries(client, [...filling, CONSUME])).toBe(100);
    expect(await deliveries(client, [['basic.ack', { deliveryTag: 1 }]])).toBe(1);
    const twice = [0, 1].map(() => ['basic.ack', { deliveryTag: 2 }]);
    expect(await client.send(twice)).toEqual(['channel.close: PRECONDITION_FAILED - unknown delivery tag 2']);
    expect(await deliveries(await open(), [CONSUME])).toBe(99);
  }));

it('rolls back a commit to a full queue', () =>
  story([REMOTE_GUEST], async ({ open }) => {
    const limit = tableOf({ 'x-max-length': { type: 'I', value: 1n }, 'x-overflow': textField('reject-publish') });
    const declareFull = ['queue.declare', { queue: 'full', durable: true, arguments: limit }];
    const toFull = ['basic.publish', { routingKey: 'full' }, Buffer.alloc(1), {}];
    const get = ['basic.get', { queue: 'q' }];
    const transaction = [['tx.select'], ['basic.ack', { deliveryTag: 1 }], publish(), toFull, ['tx.commit']];
    const replies = await (await open()).send([DECLARE, declareFull, publish(), toFull, get, ...transaction], 2000);
    expect(replies.at(-1)).toContain('channel.close: PRECONDITION_FAILED - transaction rolled back: ');
    expect(await (await open()).send([CONSUME])).toEqual(['basic.consume-ok', 'basic.deliver']);
  }));

it('applies publishes and acks of a transaction only when it commits', () =>
  story([REMOTE_GUEST], async ({ open }) => {
    const client = await open();
    const [get, ack] = [
      ['basic.get', { queue: 'q' }],
      ['basic.ack', { deliveryTag: 1 }],
    ];
    const gets = async (commands) => (await client.send(commands)).filter((name) => /get|close:/.test(name));
    expect(await gets([DECLARE, ['tx.select'], publish(), ['tx.rollback'], publish(), get])).toEqual([
      'basic.get-empty',
    ]);
    expect(await gets([['tx.commit'], get, get])).toEqual(['basic.get-ok', 'basic.get-empty']);
    expect(await gets([ack, ['tx.rollback'], ack, ['tx.commit'], ['basic.recover', { requeue: true }], get])).toEqual([
      'basic.get-empty',
    ]);
  }));
