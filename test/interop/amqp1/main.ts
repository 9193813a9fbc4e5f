/**
 * `npm run task -- interop amqp1`: stock AMQP 1.0 clients against Flotilla, compared with their recorded outcomes on
 * RabbitMQ. See `../suite.ts`.
 */
import { startCluster } from '../../../chaos/testing.ts';
import { pythonWith } from '../client.ts';
import { javaProgram } from '../openwire/java.ts';
import { runSuite } from '../suite.ts';
import { goProgram, source } from './programs.ts';

/** The Python drivers import `steps.py` of the 0-9-1 suite. */
function python(file: string): string[] {
  pythonWith('python-qpid-proton==0.40.0');
  return ['env', `PYTHONPATH=${source('../amqp')}`, pythonWith('rabbitmq-amqp-python-client==1.0.1'), source(file)];
}

await runSuite({
  server: 'RabbitMQ 4.3.6',
  outcomesFile: source('rabbitmq-outcomes.json'),
  drivers: {
    rhea: () => [process.execPath, source('rhea.mjs')],
    conversion: () => [process.execPath, source('conversion.mjs')],
    'go-amqp': () => [goProgram('go-amqp')],
    proton: () => python('proton_driver.py'),
    'rabbitmq-java': () => javaProgram('../amqp1/java/RabbitDriver.java'),
    'rabbitmq-python': () => python('rabbitmq_driver.py'),
    'rabbitmq-go': () => [goProgram('rabbitmq')],
  },
  differences: {},
  start: async (nodes) => {
    const cluster = await startCluster({ faults: false, nodes, protocols: 'amqp' });
    return { addresses: cluster.nodes.map(({ amqp = '' }) => amqp), close: () => cluster.stop() };
  },
});
