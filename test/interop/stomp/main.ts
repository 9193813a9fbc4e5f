/**
 * `npm run task -- interop stomp`: stock STOMP clients on Flotilla, compared with their recorded outcomes on ActiveMQ.
 *
 * To record, start `activemq/Broker.java` as test/interop/README.md describes, and run
 * `STOMP_TCP=1 npm run task -- interop stomp --record ADDRESS`.
 */
import { join } from 'node:path';
import { startCluster } from '../../../chaos/testing.ts';
import { pythonWith } from '../client.ts';
import { runSuite } from '../suite.ts';

const source = (name: string): string => join(process.cwd(), 'test/interop', 'stomp', name);
const refused = (reason: string) => ({ outcome: 'ERROR', reason });

await runSuite({
  server: 'ActiveMQ 6.3.3',
  outcomesFile: source('activemq-outcomes.json'),
  drivers: {
    raw: () => [process.execPath, source('raw.mjs')],
    stompit: () => [process.execPath, source('stompit.mjs')],
    stompjs: () => [process.execPath, source('stompjs.mjs')],
    'stomp.py': () => [pythonWith('stomp.py==9.0.0'), source('stomp_py.py')],
  },
  differences: {
    'raw/ERROR closes the connection': { outcome: true, reason: 'the specification requires it' },
    'raw/invalid ack mode': refused('ActiveMQ falls back to auto, which can lose messages'),
    'raw/durable subscription without client-id': refused('no later connection could resume it'),
    'raw/priority': { outcome: ['high', 'normal', 'low'], reason: 'ActiveMQ needs prioritizedMessages for this' },
    'raw/selector with a number': { outcome: ['b'], reason: 'text is converted when it is compared with a number' },
    'raw/wildcards': {
      outcome: [['p.a', 'p.#'], ['p', 'p.a', 'p.a.c', 'p.#'], ['p.a.c'], ['p.a', 'q.a'], ['p', 'p.a', 'p.a.c', 'p.#']],
      reason: '# is a wildcard too',
    },
    'raw/scheduled repeat': refused('not supported'),
    'raw/browse': refused('not supported'),
    'raw/composite destination': refused('not supported'),
    'raw/queue wildcard': refused('not supported'),
  },
  async start(nodes) {
    const cluster = await startCluster({ faults: false, nodes, protocols: 'stomp' });
    return { addresses: cluster.nodes.map(({ stomp = '' }) => stomp), close: () => cluster.stop() };
  },
});
