/**
 * Everyday load that pauses or changes. A cluster of this build always runs. With `--against`, `--amqp` or `--bootstrap`, the other
 * system runs beside it, and the two are loaded alternately.
 *
 *   turns/PROTOCOL   each shape for three turns of six seconds, each with new connections and new queues or topics
 *   pause/PROTOCOL   five seconds of load before and after a pause of 30, on the same connections
 */
import { percentile } from '../figure.ts';
import type { Figures } from '../figure.ts';
import type { Measurement } from '../everyday/load.ts';
import type { Workload, WorkloadOptions } from '../workloads/workload.ts';
import { PROTOCOLS } from './protocols.ts';
import type { Protocol } from './protocols.ts';
import { openSystems } from './systems.ts';
import type { CompilerWork, System } from './systems.ts';

const TIMES = {
  full: { warmUpMs: 60_000, turns: 3, settleMs: 2000, turnMs: 4000, burstMs: 5000, pauseMs: 30_000 },
  quick: { warmUpMs: 2000, turns: 1, settleMs: 500, turnMs: 1500, burstMs: 2000, pauseMs: 2000 },
};
type Times = typeof TIMES.full;
type Turn = Measurement & CompilerWork;

const rate = ({ delays, seconds }: Measurement): number => delays.length / seconds;
const serverCpu = ({ delays, nodesCpu }: Measurement): number => (nodesCpu * 1e6) / delays.length;
const clientCpu = ({ delays, ownCpu }: Measurement): number => (ownCpu * 1e6) / delays.length;

const TURN_FIGURES: readonly { what: string; unit: string; of: (turn: Turn) => number }[] = [
  { what: 'received', unit: '/s', of: rate },
  { what: 'server CPU per message', unit: 'µs', of: serverCpu },
  { what: 'sent to received p99', unit: 'ms', of: ({ delays }) => percentile(delays, 0.99) },
  { what: 'compilations per node', unit: 'in a turn', of: ({ compiled }) => compiled },
  { what: 'discarded functions per node', unit: 'in a turn', of: ({ discarded }) => discarded },
];

function timesOf({ quick, warmUpMs }: WorkloadOptions): Times {
  const times = quick ? TIMES.quick : TIMES.full;
  return { ...times, warmUpMs: warmUpMs ?? times.warmUpMs };
}

/** The compiler's work includes that for creating and deleting the queues. */
async function runTurn(protocol: Protocol, system: System, shape: string, times: Times): Promise<Turn> {
  system.takeCompilerWork();
  const measurement = await protocol.run(system, shape, async (load) => {
    await load.window(times.settleMs);
    return load.measure(system.pids, times.turnMs);
  });
  return { ...measurement, ...system.takeCompilerWork() };
}

async function inTurns(
  protocol: Protocol,
  systems: readonly System[],
  shape: string,
  times: Times,
  figures: Figures,
): Promise<void> {
  const sides = systems.map((system) => ({ system, turns: [] as Turn[] }));
  for (let round = 0; round < times.turns; round += 1)
    for (const { system, turns } of sides) turns.push(await runTurn(protocol, system, shape, times));
  for (const { what, unit, of } of TURN_FIGURES) {
    if (unit === 'ms' && protocol.shapes[shape]?.hasBacklog) continue;
    const values = sides.map(({ turns }) => turns.map(of));
    for (const [index, each] of values.entries())
      figures.add(
        `${shape}, ${systems[index]?.name}: ${what}`,
        percentile(each, 0.5),
        unit,
        each.map(Math.round).join(', '),
      );
    const [ours = [], theirs = []] = values;
    const ratios = theirs.map((value, round) => (ours[round] ?? Number.NaN) / value);
    figures.add(`${shape}, ratio: ${what}`, percentile(ratios, 0.5), '×');
  }
}

function aroundPause(protocol: Protocol, system: System, times: Times, figures: Figures): Promise<void> {
  const add = (what: string, value: number, unit: string): void => figures.add(`${system.name}: ${what}`, value, unit);
  return protocol.run(system, protocol.usual[0], async (load) => {
    await load.window(times.warmUpMs);
    const warm = await load.measure(system.pids, times.burstMs);
    system.takeCompilerWork();
    await load.pause(times.pauseMs);
    add('discarded functions per node', system.takeCompilerWork().discarded, 'in the pause');
    const after = await load.measure(system.pids, times.burstMs);
    add('compilations per node', system.takeCompilerWork().compiled, 'after the pause');
    add('server CPU per message, warm', serverCpu(warm), 'µs');
    add('server CPU per message, after the pause', serverCpu(after) / serverCpu(warm), '×');
    add('client CPU per message, after the pause', clientCpu(after) / clientCpu(warm), '×');
    add('received, after the pause', rate(after) / rate(warm), '×');
  });
}

export interface ChangingWorkload extends Workload {
  /** What `--shapes` may name. */
  readonly shapes: readonly string[];
}

export function changingWorkloads(name: keyof typeof PROTOCOLS): readonly ChangingWorkload[] {
  const protocol = PROTOCOLS[name];
  const turns: ChangingWorkload = {
    name: `turns/${name}`,
    about: `short turns of ${protocol.usual.join(', ')}`,
    shapes: Object.keys(protocol.shapes),
    async run(flush, figures, options) {
      await using stack = new AsyncDisposableStack();
      const [systems, times] = [await openSystems(flush, options, stack), timesOf(options)];
      for (const system of systems.toReversed())
        await protocol.run(system, protocol.usual[0], (load) => load.window(times.warmUpMs));
      for (const shape of options.shapes ?? protocol.usual) await inTurns(protocol, systems, shape, times, figures);
    },
  };
  const pause: ChangingWorkload = {
    name: `pause/${name}`,
    about: `${protocol.usual[0]} before and after a pause`,
    shapes: [],
    async run(flush, figures, options) {
      await using stack = new AsyncDisposableStack();
      for (const system of await openSystems(flush, options, stack))
        await aroundPause(protocol, system, timesOf(options), figures);
    },
  };
  return [turns, pause];
}
