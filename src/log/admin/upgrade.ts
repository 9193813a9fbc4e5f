/** `upgrade`: raises the group's machine version with one entry, once every member has reported that it supports it. */
import type { NodeId } from '../../../raft/index.ts';
import type { Group } from '../contract.ts';
import { LogError } from '../errors.ts';
import { encodeControl } from '../machine/index.ts';
import type { MachineStatus } from '../machine/index.ts';
import { checkInteger, invalid } from '../options.ts';
import type { AdminCall } from './admin-call.ts';
import { currentVoters, membersOf, reachableNodes } from './members.ts';

function obstacleOn(group: Group, id: NodeId, version: number): string | null {
  const report = group.machineOf(id);
  if (report === undefined) return `node ${id} runs an older release of Flotilla`;
  if (report === null) return null;
  if (report.maxVersion < version) return `node ${id} supports only up to version ${report.maxVersion}`;
  return report.minVersion === null ? `the machine of node ${id} has no minVersion` : null;
}

async function awaitSupport(group: Group, call: AdminCall, version: number): Promise<void> {
  for (; ; await call.pause()) {
    const reachable = reachableNodes(group).map(({ node }) => node);
    const obstacles = reachable.flatMap((id) => obstacleOn(group, id, version) ?? []);
    if (obstacles.length > 0)
      throw new LogError('refused', `cannot upgrade to version ${version}: ${obstacles.join('; ')}`);
    const all = new Set([...reachable, ...membersOf(group).keys(), ...currentVoters(group).map(({ node }) => node)]);
    const absent = [...all].filter((id) => group.machineOf(id) == null);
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
