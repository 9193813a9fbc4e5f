/** `npm run task -- generated openwire [--seed FIRST] [--sequences N] [--cache FILE]`: JMS sequences on three nodes and on ActiveMQ. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { parseArgs } from 'node:util';
import { startCluster } from '../../../chaos/testing.ts';
import { startActiveMq } from './activemq.ts';
import { javaProgram } from './java.ts';

const { seed, sequences, cache } = parseArgs({
  options: {
    seed: { type: 'string', default: String(Date.now()) },
    sequences: { type: 'string', default: '1000' },
    cache: { type: 'string', default: '' },
  },
}).values;
const [java = '', ...args] = javaProgram('jms/SequenceDriver.java');
// The model knows no failovers or timeouts, so a busy machine must not cause any.
const settings = {
  'transaction.state.log.num.partitions': 3,
  'broker.session.timeout.ms': 30_000,
  'election.timeout.min.ms': 5000,
  'election.timeout.max.ms': 10_000,
};
const cluster = await startCluster({ faults: false, protocols: 'openwire', settings });
const activemq = await startActiveMq();
try {
  const addresses = [...activemq.addresses, ...cluster.nodes.map(({ openwire = '' }) => openwire)];
  const driver = spawn(java, [...args, seed, sequences, cache, ...addresses], { stdio: 'inherit' });
  await once(driver, 'exit');
  process.exitCode = driver.exitCode ?? 1;
} finally {
  await Promise.all([activemq.stop(), cluster.stop()]);
}
