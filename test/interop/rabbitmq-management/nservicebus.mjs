/** The requests with which NServiceBus's RabbitMQ transport verifies the broker and its queues, and the fields that it reads. */
import { api, openChannel, pick, runInVhosts, until } from './calls.mjs';

const QUORUM = { arguments: { 'x-queue-type': 'quorum' } };
const FIELDS = [
  'name',
  'vhost',
  'type',
  'arguments',
  'delivery_limit',
  'policy',
  'operator_policy',
  'effective_policy_definition',
];

/** The transport polls until the statistics are there. */
const queueWhen = (vhost, name, isReady) =>
  until(async () => {
    const { body } = await api('GET', `queues/${vhost}/${name}`);
    return body.effective_policy_definition !== undefined && isReady(body) && pick(body, ...FIELDS);
  });

async function withLimit(vhost, limit) {
  await (await openChannel(vhost)).assertQueue('Sales', QUORUM);
  const before = await queueWhen(vhost, 'Sales', () => true);
  const policy = {
    'apply-to': 'quorum_queues',
    definition: { 'delivery-limit': limit },
    pattern: 'Sales',
    priority: 100,
  };
  const { status } = await api('PUT', `policies/${vhost}/nsb.Sales.delivery-limit`, policy);
  return [before, status, await queueWhen(vhost, 'Sales', (queue) => queue.policy && queue.delivery_limit !== 20)];
}

await runInVhosts({
  'broker requirements': async () => {
    const { body: overview } = await api('GET', 'overview');
    const { body: flags } = await api('GET', 'feature-flags');
    const versions = ['rabbitmq_version', 'management_version', 'product_version'].map((key) =>
      /^\d+\.\d+\.\d+/.test(overview[key]),
    );
    return [
      versions,
      overview.disable_stats,
      typeof overview.cluster_name,
      flags.find(({ name }) => name === 'stream_queue')?.state,
    ];
  },
  'a policy raises the delivery limit': (vhost) => withLimit(vhost, 100_000),
  'a policy removes the delivery limit': (vhost) => withLimit(vhost, -1),
  'a classic queue': async (vhost) => {
    await (await openChannel(vhost)).assertQueue('Sales', { arguments: { 'x-queue-type': 'classic' } });
    return queueWhen(vhost, 'Sales', () => true);
  },
  'a delay level': async (vhost) => {
    const delay = {
      'x-dead-letter-strategy': 'at-least-once',
      'x-overflow': 'reject-publish',
      'x-message-ttl': 2 ** 27 * 1000,
    };
    const given = { ...QUORUM.arguments, ...delay, 'x-dead-letter-exchange': 'nsb.v2.delay-level-26' };
    await (await openChannel(vhost)).assertQueue('nsb.v2.delay-level-27', { arguments: given });
    return queueWhen(vhost, 'nsb.v2.delay-level-27', () => true);
  },
  'pages of queues': async (vhost) => {
    const channel = await openChannel(vhost);
    for (const name of ['Sales', 'Billing', 'error']) await channel.assertQueue(name, QUORUM);
    const pages = [];
    for (const page of [1, 2, 3]) {
      const { status, body } = await api('GET', `queues/${vhost}/?page=${page}&page_size=2`);
      pages.push([
        status,
        body.items?.map(({ name }) => name) ?? body.error,
        pick(body, 'page', 'page_count', 'total_count'),
      ]);
    }
    return pages;
  },
  bindings: async (vhost) => {
    const channel = await openChannel(vhost);
    await channel.assertQueue('Sales', QUORUM);
    await channel.assertExchange('Sales', 'fanout');
    await channel.assertExchange('nsb.v2.delay-delivery', 'topic');
    await channel.bindQueue('Sales', 'Sales', '');
    await channel.bindExchange('Sales', 'nsb.v2.delay-delivery', '#.Sales');
    return [
      await api('GET', `queues/${vhost}/Sales/bindings`),
      await api('GET', `exchanges/${vhost}/Sales/bindings/destination`),
    ];
  },
});
