/** `upgrade`: raises the group's machine version with one entry, once every member has reported that it supports it. */
import type { NodeId } from '../../../raft/index.ts';
import type { Group } from '../contract.ts';
import { LogError } from '../errors.ts';
import { encodeControl } from '../machine/index.ts';
import type { MachineStatus } from '../machine/index.ts';
import { checkInteger, invalid } from '../options.ts';
import { MACHINE } from '../protocol.ts';
import type { MachineReport } from '../protocol.ts';
import type { AdminCall } from './admin-call.ts';
import { splitProblem } from './health.ts';
import { currentVoters, membersOf, reachableNodes } from './members.ts';

/** The entry would stop every replica that started at another version. */
function refuseSplit(group: Group, id: NodeId, report?: MachineReport): void {
  const problem = splitProblem(group, id, report);
  if (problem !== null) throw new LogError('refused', `cannot upgrade with ${problem}`);
}

/** Asks anew, because the last hello may be that of a process which older code has replaced. False: its version is unknown. */
async function confirmsSupport(group: Group, id: NodeId, version: number): Promise<boolean> {
  const refused = (reason: string): LogError =>
    new LogError('refused', `cannot upgrade to version ${version}: node ${id} ${reason}`);
  if (reachableNodes(group).every(({ node }) => node !== id)) return false;
  const result = await group.host.rpc.call(id, MACHINE, { name: group.settings.name });
  if (result.kind === 'error' && result.code === 'unsupported') throw refused('runs an older release of Flotilla');
  const report = result.value;
  if (report == null) return false;
  if (report.maxVersion < version) throw refused(`supports only up to version ${report.maxVersion}`);
  if (report.minVersion === null) throw refused('has a machine without minVersion');
  refuseSplit(group, id, report);
  return report.startVersion !== null || group.machineOf(group.settings.id)?.startVersion === null;
}

async function awaitSupport(group: Group, call: AdminCall, version: number): Promise<void> {
  for (; ; await call.pause()) {
    const known = [...reachableNodes(group), ...currentVoters(group)].map(({ node }) => node);
    const all = [...new Set([...known, ...membersOf(group).keys()])];
    const confirmed = await Promise.all(all.map((id) => confirmsSupport(group, id, version)));
    const absent = all.filter((_, index) => confirmed[index] !== true);
    if (absent.length === 0) return;
    call.waitingFor = () => `the version of node ${absent.join(', ')} is unknown: start or remove that node`;
  }
}

export async function upgrade(
  group: Group,
  call: AdminCall,
  status: () => MachineStatus,
  wanted: number | undefined,
): Promise<number> {
  const { minVersion, maxVersion } = status();
  if (minVersion === null) throw invalid('upgrade needs machine.minVersion');
  const to = wanted === undefined ? maxVersion : checkInteger('version', wanted, minVersion, maxVersion);
  for (;;) {
    let end = 0;
    await call.step(async (options) => (end = await group.barrier(options)));
    while (status().applied < end) await call.pause();
    const { version: from } = status();
    if (!call.isRequested) for (const { node } of reachableNodes(group)) refuseSplit(group, node);
    if (from > to && !call.isRequested)
      throw new LogError('refused', `the group runs version ${from}, and cannot go back to version ${to}`);
    if (from >= to) return from;
    await awaitSupport(group, call, to);
    call.isRequested = true;
    call.waitingFor = () => group.diagnosis();
    const entry = encodeControl({ kind: 'upgrade', from, to });
    await call
      .step((options) => group.propose([entry], { ...options, immediate: true }))
      // The next round shows the outcome.
      .then(undefined, (error: LogError) => (error.code === 'outcome-unknown' ? null : Promise.reject(error)));
  }
}
