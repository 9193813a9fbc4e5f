/**
 * `npm run task -- interop:rabbit-hole`: rabbit-hole's own specs, unchanged, compared with their recorded results on RabbitMQ.
 * They need a new server on the default ports, and delete its queues and policies. See `../suite.ts`.
 */
import { join } from 'node:path';
import { cache, once, succeed } from '../client.ts';
import { runSuite } from '../suite.ts';
import { source, startFlotilla } from './cluster.ts';

const MODULE = 'github.com/michaelklishin/rabbit-hole/v3';
const DEFAULT_KAFKA_PORT = 9092;

await runSuite({
  server: 'RabbitMQ 4.3.6',
  outcomesFile: source('rabbit-hole-outcomes.json'),
  drivers: {
    specs: () => {
      const program = join(cache, 'rabbit-hole-3.5.0');
      const build = ['-C', source('terraform'), 'test', '-c', '-vet=off', '-o', program, MODULE];
      once('rabbit-hole-3.5.0', () => succeed('the specs cannot be built (Go ≥ 1.26 from go.dev)', 'go', ...build));
      return ['env', `SPECS=${program}`, process.execPath, source('rabbit-hole.mjs')];
    },
  },
  differences: {},
  start: (nodes) => startFlotilla(nodes, DEFAULT_KAFKA_PORT),
});
