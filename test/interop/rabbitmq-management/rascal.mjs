/** rascal asserts, checks and deletes virtual hosts over HTTP. RASCAL names the directory where it is installed. */
import { createRequire } from 'node:module';
import { first, last, run } from '../amqp/steps.mjs';
import { api } from './calls.mjs';

const { BrokerAsPromised, withDefaultConfig } = createRequire(`${process.env.RASCAL}/`)('rascal');

function start(vhost, options) {
  const connection = {
    url: `amqp://guest:guest@${last}/${vhost}`,
    management: { url: first.replace('//', '//guest:guest@') },
  };
  const topology = {
    exchanges: ['events'],
    queues: ['audit'],
    bindings: ['events[order.*] -> audit'],
    publications: { placed: { exchange: 'events', routingKey: 'order.placed' } },
    subscriptions: { audit: { queue: 'audit' } },
  };
  return BrokerAsPromised.create(withDefaultConfig({ vhosts: { [vhost]: { ...options, connection, ...topology } } }));
}

await run({
  'assert, use and delete a virtual host': async (vhost) => {
    const broker = await start(vhost, { assert: true });
    const subscription = await broker.subscribe('audit');
    const received = new Promise((resolve, reject) => {
      subscription.on('error', reject).on('message', (_message, content, acknowledge) => {
        acknowledge();
        resolve(content);
      });
    });
    await broker.publish('placed', { id: 7 });
    const content = await received;
    await (await start(vhost, { check: true })).shutdown();
    await broker.nuke();
    return [content, (await api('GET', `vhosts/${vhost}`)).status];
  },
  'check a missing virtual host': (vhost) =>
    start(vhost, { check: true }).catch(({ message }) => message.replace(/http\S+/, 'URL')),
});
