/**
 * `npm run task -- openwire:speed [MODE ...] [--seconds N] [--rounds N] [--nodes N] [--alone] [--cpu-prof DIRECTORY]`:
 * persistent 1 KiB messages a
 * second through one queue with 16 JMS producers and 16 consumers, on three nodes or `--nodes` and, unless `--alone`, on one ActiveMQ.
 *
 * Modes: `plain`; `transacted`, which commits each send and each receive; and on request `relay`, whose consumers also send in their
 * transactions. Each server warms up until its rate stops rising, and then they take turns.
 */
import { createInterface } from 'node:readline';
import { parseArgs } from 'node:util';
import { flotillaProgram } from '../../chaos/live/node-program.ts';
import { manualCluster } from '../../chaos/testing.ts';
import { startActiveMq } from '../interop/openwire/activemq.ts';
import type { JmsServer } from '../interop/openwire/activemq.ts';
import { javaProgram } from '../interop/openwire/java.ts';
import { present } from '../../raft/index.ts';
import { percentile, rounded } from './figure.ts';
import { Processes } from './log/speed.ts';
import { warmUntilLevel } from './warm-up.ts';

const MODES = ['plain', 'transacted', 'relay'];
const WARM_UP = { windowSeconds: 10, levelWindows: 5 };

async function startFlotilla(nodes: number, profiles: string | undefined): Promise<JmsServer> {
  const ids = Array.from({ length: nodes }, (_, index) => index + 1);
  const cluster = await manualCluster();
  const settings = { voters: cluster.voters(ids), protocols: 'openwire', flush: 'always' };
  // Node's own flags go before the program.
  const profiled = { program: '--cpu-prof', args: [`--cpu-prof-dir=${profiles}`, flotillaProgram(), 'node'] };
  await Promise.all(ids.map((id) => cluster.start(id, { settings, ...(profiles !== undefined && profiled) }).ready()));
  return {
    name: 'Flotilla',
    addresses: ids.map((id) => cluster.address(id, 'openwire')),
    stop: () => cluster.stopNodes('SIGUSR2').then(() => cluster.stop()),
  };
}

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seconds: { type: 'string', default: '4' },
    rounds: { type: 'string', default: '3' },
    nodes: { type: 'string', default: '3' },
    alone: { type: 'boolean', default: false },
    'cpu-prof': { type: 'string' },
  },
});
const [seconds, rounds, nodes] = [Number(values.seconds), Number(values.rounds), Number(values.nodes)];
if (!(seconds > 0 && rounds >= 1 && nodes >= 1 && positionals.every((mode) => MODES.includes(mode))))
  throw new Error(`--seconds, --rounds and --nodes must be positive, and the modes are ${MODES.join(', ')}`);

const [java = '', ...args] = javaProgram('jms/SpeedDriver.java');
const processes = new Processes();
const driver = processes.start(java, args, ['pipe', 'pipe', 'inherit']);
const lines = createInterface(present(driver.stdout, "the driver's output"))[Symbol.asyncIterator]();

async function rateOf(mode: string, duration: number, addresses: readonly string[]): Promise<number> {
  driver.stdin?.write(`${mode} ${duration} ${addresses.join(' ')}\n`);
  const line = await lines.next();
  if (line.done === true) throw new Error('the driver has failed');
  return rounded(Number(line.value));
}

const servers: JmsServer[] = [];
try {
  servers.push(await startFlotilla(nodes, values['cpu-prof']));
  if (!values.alone) servers.push(await startActiveMq([]));
  for (const mode of positionals.length > 0 ? positionals : MODES.slice(0, 2)) {
    const results = servers.map((server) => ({ ...server, rates: [] as number[] }));
    for (const { addresses } of results)
      await warmUntilLevel(() => rateOf(mode, WARM_UP.windowSeconds, addresses), WARM_UP.levelWindows);
    for (let round = 0; round < rounds; round += 1)
      for (const { addresses, rates } of results) rates.push(await rateOf(mode, seconds, addresses));
    for (const { name, rates } of results)
      console.log(`${mode}, ${name}: ${percentile(rates, 0.5)} messages/s (median of ${rates.join(', ')})`);
    const [ours = 0, theirs] = results.map(({ rates }) => percentile(rates, 0.5));
    if (theirs !== undefined) console.log(`${mode}, ratio: ${rounded(ours / theirs)}`);
  }
} finally {
  await processes.kill();
  await Promise.all(servers.map((server) => server.stop()));
}
