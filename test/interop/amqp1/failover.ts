/**
 * `npm run task -- failover amqp1 [rabbitmq|generic]`: the crash test of `../failover.ts` with Spring Boot applications, on the
 * starter for RabbitMQ's AMQP 1.0 client and on the generic one. A message counts as confirmed when it is accepted.
 */
import { connect } from 'amqplib';
import { runFailover } from '../failover.ts';
import { javaProgram } from '../openwire/java.ts';
import { startRelay } from '../relay.ts';

const STARTERS = new Map([
  ['rabbitmq', { program: 'RabbitRelay', properties: 'spring.amqp.rabbitmq' }],
  ['generic', { program: 'GenericRelay', properties: 'spring.amqp' }],
]);

for (const name of process.argv.length > 2 ? process.argv.slice(2) : STARTERS.keys()) {
  const starter = STARTERS.get(name);
  if (starter === undefined) throw new Error(`unknown starter ${name}: choose from ${[...STARTERS.keys()].join(', ')}`);
  const relay = javaProgram(`../amqp1/spring/${starter.program}.java`, `${name}.xml`);
  console.log(`starter ${name}:`);
  await runFailover({
    protocol: 'amqp',
    reconnects: true,
    connect: async (address, queue) => {
      // The generic starter cannot declare a queue.
      const admin = await connect(`amqp://${address}`);
      await (await admin.createChannel()).assertQueue(queue, { arguments: { 'x-queue-type': 'quorum' } });
      await admin.close();
      const [host, port] = address.split(':');
      const { properties } = starter;
      return startRelay([...relay, `--${properties}.host=${host}`, `--${properties}.port=${port}`, `--queue=${queue}`]);
    },
  });
}
