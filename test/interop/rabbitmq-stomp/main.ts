/**
 * `npm run task -- interop rabbitmq-stomp`: RabbitMQ's STOMP destinations on Flotilla, compared with the outcomes recorded from RabbitMQ.
 * The addresses are those of STOMP, followed by one of AMQP. See `../suite.ts`.
 */
import { join } from 'node:path';
import { startCluster } from '../../../chaos/testing.ts';
import { jarsOfPom } from '../client.ts';
import { runSuite } from '../suite.ts';

const source = (name: string): string => join(process.cwd(), 'test/interop', 'rabbitmq-stomp', name);

await runSuite({
  server: 'RabbitMQ 4.3.6',
  outcomesFile: source('rabbitmq-outcomes.json'),
  drivers: {
    raw: () => [process.execPath, source('raw.mjs')],
    spring: () => [
      'java',
      '-Xmx256m',
      '-XX:TieredStopAtLevel=1',
      '-cp',
      jarsOfPom(source('java/pom.xml')),
      source('java/RelayDriver.java'),
    ],
  },
  differences: {
    'raw/other characters in a key': {
      outcome: ['m /exchange/amq.direct/Né%'],
      reason: 'RabbitMQ shows escapes that it does not accept',
    },
  },
  async start(nodes) {
    const cluster = await startCluster({ faults: false, nodes, protocols: 'stomp,amqp' });
    const addresses = [...cluster.nodes.map(({ stomp = '' }) => stomp), cluster.nodes[0]?.amqp ?? ''];
    return { addresses, close: () => cluster.stop() };
  },
});
