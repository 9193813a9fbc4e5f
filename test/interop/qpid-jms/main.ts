/**
 * `npm run task -- interop qpid-jms`: the JMS cases of OpenWire through Qpid JMS, compared with their recorded outcomes on
 * the AMQP port of ActiveMQ Classic. Those of `shared` are from Artemis. See `../suite.ts`.
 */
import { startCluster } from '../../../chaos/testing.ts';
import { javaProgram, source } from '../openwire/java.ts';
import { runSuite } from '../suite.ts';

await runSuite({
  server: 'ActiveMQ 6.3.3 or Artemis 2.57.0',
  outcomesFile: source('../qpid-jms/activemq-outcomes.json'),
  drivers: {
    features: () => javaProgram('../qpid-jms/jms/QpidDriver.java'),
    joram: () => javaProgram('../qpid-jms/joram/QpidJoramDriver.java'),
    shared: () => javaProgram('../qpid-jms/jms/SharedDriver.java'),
  },
  differences: {
    'features/priority': { outcome: '[p9/1, p4/1, p1/1]', reason: 'ActiveMQ needs prioritizedMessages for this' },
    'features/scheduled repeat': { outcome: 'JMSException', reason: 'not supported' },
    'features/wildcards and composites': { outcome: 'JMSException', reason: 'not supported' },
    'features/expiry': { outcome: '[[], [old/1]]', reason: "the client discards ActiveMQ's dead letter as expired" },
    'features/mode 0 beyond the prefetch': {
      outcome: '[m5/2, m6/1, m7/1]',
      reason: 'a transacted session returns its prefetched messages uncounted',
    },
    'features/deleted temporary queue': {
      outcome: 'InvalidDestinationException',
      reason: 'ActiveMQ gives a general error',
    },
    'shared/volatile: another selector while active': {
      outcome: 'JMSException',
      reason: 'Artemis closes the connection',
    },
  },
  async start(nodes) {
    const cluster = await startCluster({ faults: false, nodes, protocols: 'amqp' });
    return { addresses: cluster.nodes.map(({ amqp = '' }) => amqp), close: () => cluster.stop() };
  },
});
