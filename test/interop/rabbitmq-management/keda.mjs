/** The requests of KEDA's RabbitMQ scaler, and the fields that it reads. */
import { api, fill, openChannel, pick, runInVhosts, until } from './calls.mjs';

const COUNTS = ['name', 'messages', 'messages_ready', 'messages_unacknowledged'];

const matching = (vhost, pattern, size) =>
  api(
    'GET',
    `queues/${vhost}?page=1&use_regex=true&pagination=false&name=${encodeURIComponent(pattern)}&page_size=${size}`,
  );

async function length(vhost, type) {
  const channel = await openChannel(vhost);
  await channel.assertQueue('work', { arguments: { 'x-queue-type': type } });
  await fill(channel, 'work', 5);
  await channel.get('work');
  await channel.get('work');
  return until(async () => {
    const { body } = await api('GET', `queues/${vhost}/work`);
    return body.messages_unacknowledged === 2 && pick(body, ...COUNTS);
  });
}

await runInVhosts({
  'length of a classic queue': (vhost) => length(vhost, 'classic'),
  'length of a quorum queue': (vhost) => length(vhost, 'quorum'),
  'a pattern': async (vhost) => {
    const channel = await openChannel(vhost);
    for (const [index, queue] of ['mail.eu', 'mail.us', 'other'].entries()) {
      await channel.assertQueue(queue);
      await fill(channel, queue, index + 1);
    }
    const { items, page_count: pages } = await until(async () => {
      const { body } = await matching(vhost, '^mail\\..+$', 100);
      return body.items.every(({ messages }) => messages > 0) && body;
    });
    return [items.map((item) => pick(item, ...COUNTS)), pages, (await matching(vhost, '^mail', 1)).body.page_count];
  },
  'a pattern without a match': async (vhost) =>
    pick((await matching(vhost, '^none$', 100)).body, 'items', 'page_count'),
  rates: async (vhost) => {
    const channel = await openChannel(vhost);
    await channel.assertQueue('work');
    await channel.consume('work', (message) => message && channel.ack(message));
    return until(async () => {
      await fill(channel, 'work', 5);
      const stats = (await api('GET', `queues/${vhost}/work`)).body.message_stats;
      return stats?.publish_details?.rate > 0 && stats.deliver_get_details?.rate > 0;
    });
  },
  'a name with a slash': async (vhost) => {
    await (await openChannel(vhost)).assertQueue('mail/eu');
    return (await api('GET', `queues/${vhost}/mail%2Feu`)).body.name;
  },
  'a space that is escaped as in a query': async (vhost) => {
    await (await openChannel(vhost)).assertQueue('two words');
    return (await api('GET', `queues/${vhost}/two+words`)).status;
  },
  'a missing queue': (vhost) => api('GET', `queues/${vhost}/missing`),
  'a missing virtual host': (vhost) => matching(`${vhost}-missing`, '.*', 100),
});
