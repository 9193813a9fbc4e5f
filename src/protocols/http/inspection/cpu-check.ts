/** The `cpu` check of `flotilla doctor`: whether clients wait for each other, or the node waits for a core. */
import type { Finding } from '../../../operations/index.ts';
import type { ClientLoad, NodeLoad } from '../../../server/index.ts';

type Result = Omit<Finding, 'check' | 'node'>;

/** A start is busy, so a shorter history gives no warning. */
const WARNING_WINDOW_MS = 30_000;
const CORE_WAIT_PERCENT = 20;
const SCHEDULER_WAIT_MS = 50;
const CLIENTS_NAMED = 3;

function clientText({ protocol, user, clientName, address, loopPercent }: ClientLoad): string {
  const name = clientName === '' ? `at ${address}` : JSON.stringify(clientName);
  return `${protocol} client ${name}${user === null ? '' : ` of user ${JSON.stringify(user)}`} (${Math.round(loopPercent)}%)`;
}

/** Null if the node has the cores that it needs. */
function lackOfCores({ coreWaitPercent, throttledPercent }: NodeLoad, period: string): Result | null {
  if (coreWaitPercent === null || coreWaitPercent < CORE_WAIT_PERCENT) return null;
  const message = `the node waited for a core for ${Math.round(coreWaitPercent)}% of ${period}`;
  if ((throttledPercent ?? 0) >= coreWaitPercent / 2)
    return {
      severity: 'warning',
      message: `${message}, and its CPU quota throttled it`,
      fix: 'raise or remove the CPU limit of its container or service',
    };
  return { severity: 'warning', message, fix: 'add cores, or move other processes off this machine' };
}

function busyClients(load: NodeLoad, period: string): Result | null {
  const { schedulerWaitMs, waitingConnections, overloadRefusals, clients } = load;
  // A few long waits are no overload.
  if (overloadRefusals === 0 && (schedulerWaitMs < SCHEDULER_WAIT_MS || waitingConnections < 1)) return null;
  const parts = [
    `busy clients waited ${Math.round(schedulerWaitMs)} ms on average for the scheduler in ${period}`,
    ...(overloadRefusals === 0 ? [] : [`sends refused for overload: ${overloadRefusals}`]),
    ...(clients.length === 0 ? [] : [`busiest: ${clients.slice(0, CLIENTS_NAMED).map(clientText).join(', ')}`]),
  ];
  return {
    severity: 'warning',
    message: parts.join('; '),
    fix: 'set quotas for the busiest clients, or spread their partitions over more workers or nodes',
  };
}

/** A lack of cores comes first, because it also lengthens the waits for the scheduler. */
export function cpuUse(load: NodeLoad | null): readonly Result[] {
  if (load === null) return [];
  const period = `the last ${Math.round(load.windowMs / 1000)} s`;
  const problem = load.windowMs < WARNING_WINDOW_MS ? null : (lackOfCores(load, period) ?? busyClients(load, period));
  const core = load.coreWaitPercent === null ? 'unknown' : `${Math.round(load.coreWaitPercent)}% of the time`;
  const message = `in ${period}, the wait for the scheduler was ${Math.round(load.schedulerWaitMs)} ms, and for a core ${core}`;
  return [problem ?? { severity: 'ok', message, fix: null }];
}
