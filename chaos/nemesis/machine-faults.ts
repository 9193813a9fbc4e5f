/**
 * Faults of all workers of a machine at once. Every power loss is one too (`SimNodes.powerLoss`); other faults hit a single worker.
 *
 * | fault            | what happens                                                  |
 * |------------------|---------------------------------------------------------------|
 * | kill-machine     | kill -9 of every worker                                       |
 * | stop-machine     | SIGTERM to every worker                                       |
 * | restart-machines | one machine after the other is stopped, as for a new version  |
 * | isolate-machine  | its workers reach only each other and the clients             |
 */
import { block, duration, kill, nameOf, pick } from './harm.ts';
import type { NodeFaultContext } from './harm.ts';

function drawWorkers({ cluster, random }: NodeFaultContext): readonly number[] {
  return cluster.workersWith(pick(random, cluster.numbers()) ?? 1);
}

function stop({ cluster, act }: NodeFaultContext, workers: readonly number[]): void {
  for (const node of workers) if (cluster.machine(node).running) act({ kind: 'stop', node });
}

function killMachine(context: NodeFaultContext): void {
  for (const node of drawWorkers(context)) if (context.cluster.machine(node).running) kill(context, node);
}

function restartMachines(context: NodeFaultContext): void {
  const { cluster, random, later } = context;
  let at = 0;
  for (const first of cluster.numbers().slice(0, cluster.machineCount)) {
    later(at, () => stop(context, cluster.workersWith(first)));
    at += duration(random, 500, 4000);
  }
}

function isolateMachine(context: NodeFaultContext): void {
  const workers = drawWorkers(context);
  const others = context.cluster.numbers().filter((node) => !workers.includes(node));
  const milliseconds = duration(context.random, 50, 6000);
  for (const inside of workers.map(nameOf)) {
    for (const outside of others.map(nameOf)) {
      block(context, inside, outside, milliseconds);
      block(context, outside, inside, milliseconds);
    }
  }
}

export const MACHINE_FAULTS = {
  'kill-machine': killMachine,
  'stop-machine': (context: NodeFaultContext): void => stop(context, drawWorkers(context)),
  'restart-machines': restartMachines,
  'isolate-machine': isolateMachine,
} as const;
