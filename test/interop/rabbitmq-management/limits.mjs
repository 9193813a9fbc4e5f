/** What limits, operator policies and a default queue type do to AMQP clients, and how bad ones are refused. */
import { api, connectTo, fill, openChannel, pick, runInVhosts, until } from './calls.mjs';

const ALL = { configure: '.*', write: '.*', read: '.*' };

const attempt = (promise) =>
  promise.then(
    () => 'ok',
    ({ message }) => message,
  );
const reason = ({ status, body }) => [status, body?.error ?? null];

async function withUser(name, limit, work) {
  await api('PUT', `users/${name}`, { password: 'secret', tags: '' });
  await api('PUT', `permissions/${name}/${name}`, ALL);
  await api('PUT', `user-limits/${name}/${limit}`, { value: 1 });
  const outcome = await work(() => connectTo(name, `${name}:secret`));
  await api('DELETE', `user-limits/${name}/${limit}`);
  await api('DELETE', `users/${name}`);
  return outcome;
}

await runInVhosts({
  'max-queues': async (vhost) => {
    await api('PUT', `vhost-limits/${vhost}/max-queues`, { value: 1 });
    const channel = (await openChannel(vhost)).on('error', () => undefined);
    const outcomes = [];
    for (const name of ['one', 'one', 'two']) outcomes.push(await attempt(channel.assertQueue(name)));
    outcomes.push(reason(await api('PUT', `queues/${vhost}/two`, { durable: true })));
    await api('PUT', `vhost-limits/${vhost}/max-queues`, { value: -1 });
    return [
      ...outcomes,
      await attempt((await openChannel(vhost)).assertQueue('two')),
      await api('GET', `vhost-limits/${vhost}`),
    ];
  },
  'max-connections of a virtual host': async (vhost) => {
    await api('PUT', `vhost-limits/${vhost}/max-connections`, { value: 1 });
    const outcomes = [await attempt(connectTo(vhost)), await attempt(connectTo(vhost))];
    return [...outcomes, (await api('PUT', `queues/${vhost}/work`, { durable: true })).status];
  },
  'max-connections of a user': (name) =>
    withUser(name, 'max-connections', async (connect) => [
      await attempt(connect()),
      await attempt(connect()),
      await attempt(connectTo(name)),
    ]),
  'max-channels of a user': (name) =>
    withUser(name, 'max-channels', async (connect) => {
      const connection = await connect();
      await connection.createChannel();
      const closed = new Promise((resolve) => connection.on('close', ({ code }) => resolve(code)));
      await attempt(connection.createChannel());
      return closed;
    }),
  'an operator policy caps a policy': async (vhost) => {
    const channel = await openChannel(vhost);
    await channel.assertQueue('work');
    const policy = (definition) => ({ pattern: '^work', 'apply-to': 'queues', definition });
    await api('PUT', `policies/${vhost}/own`, policy({ 'max-length': 5, 'message-ttl': 60_000 }));
    await api(
      'PUT',
      `operator-policies/${vhost}/cap`,
      policy({ 'max-length': 2, 'message-ttl': 90_000, expires: 600_000 }),
    );
    const queue = await until(async () => {
      const { body } = await api('GET', `queues/${vhost}/work`);
      return body.operator_policy && pick(body, 'policy', 'operator_policy', 'effective_policy_definition');
    });
    await fill(channel, 'work', 9);
    const capped = await channel.purgeQueue('work');
    await api('DELETE', `operator-policies/${vhost}/cap`);
    await until(async () => !(await api('GET', `queues/${vhost}/work`)).body.operator_policy);
    await fill(channel, 'work', 9);
    return [queue, capped, await channel.purgeQueue('work')];
  },
  'a default queue type': async (vhost) => {
    const channel = await openChannel(vhost);
    await channel.assertQueue('before');
    await api('PUT', `vhosts/${vhost}`, { default_queue_type: 'quorum' });
    await channel.assertQueue('after');
    await channel.assertQueue('exclusive', { exclusive: true, durable: false });
    await channel.assertQueue('named', { arguments: { 'x-queue-type': 'classic' } });
    return (await api('GET', `queues/${vhost}?columns=name,type`)).body;
  },
  'the last limit is deleted': async (vhost) => {
    await api('PUT', `vhost-limits/${vhost}/max-queues`, { value: 1 });
    await api('DELETE', `vhost-limits/${vhost}/max-queues`);
    return (await api('GET', `vhost-limits/${vhost}`)).body;
  },
  mistakes: async (vhost) => {
    const outcomes = {};
    for (const [method, path, body] of [
      ['PUT', `vhost-limits/${vhost}/max-queues`, { value: 'many' }],
      ['PUT', `vhost-limits/${vhost}/max-cats`, { value: 1 }],
      ['PUT', `vhost-limits/${vhost}/max-connections`, {}],
      ['PUT', `vhost-limits/${vhost}-missing/max-queues`, { value: 1 }],
      ['GET', `vhost-limits/${vhost}-missing`],
      ['PUT', `user-limits/${vhost}/max-channels`, { value: 1 }],
      ['GET', `user-limits/${vhost}`],
      ['PUT', `operator-policies/${vhost}/a`, { pattern: '.*', definition: { 'dead-letter-exchange': 'x' } }],
      ['PUT', `operator-policies/${vhost}/b`, { pattern: '(', definition: { 'max-length': 1 } }],
      ['DELETE', `operator-policies/${vhost}/missing`],
      ['PUT', `global-parameters/${vhost}`, {}],
      ['GET', `global-parameters/${vhost}`],
      ['DELETE', `global-parameters/${vhost}`],
      ['PUT', `vhosts/${vhost}`, { default_queue_type: 'fast' }],
    ])
      outcomes[/** @type {string[]} */ ([method, path]).join(' ')] = reason(await api(method, path, body));
    return outcomes;
  },
});
