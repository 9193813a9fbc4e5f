/** `npm run task -- interop openwire`: ActiveMQ's Java client on Flotilla, compared with its recorded outcomes on ActiveMQ Classic. */
import { startCluster } from '../../../chaos/testing.ts';
import { runSuite } from '../suite.ts';
import { javaProgram, source } from './java.ts';

await runSuite({
  server: 'ActiveMQ 6.3.3',
  outcomesFile: source('activemq-outcomes.json'),
  drivers: {
    features: () => javaProgram('jms/JmsDriver.java'),
    joram: () => javaProgram('joram/JoramDriver.java'),
  },
  differences: {
    'features/priority': { outcome: '[p9/1, p4/1, p1/1]', reason: 'ActiveMQ needs prioritizedMessages for this' },
    'features/scheduled repeat': { outcome: 'JMSException', reason: 'not supported' },
    'features/wildcards and composites': {
      outcome: '[[before/1], [after/1], [after/1], [after/1], [part/1]]',
      reason: "ActiveMQ ignores the topics in a queue consumer's composite",
    },
    'features/XA': { outcome: 'XAException', reason: 'not supported' },
  },
  async start(nodes) {
    const cluster = await startCluster({ faults: false, nodes, protocols: 'openwire' });
    return { addresses: cluster.nodes.map(({ openwire = '' }) => openwire), close: () => cluster.stop() };
  },
});
