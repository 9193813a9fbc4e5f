/** The health of the members' machines, as they report it. A member without a machine is healthy. */
import type { NodeId } from '../../../raft/index.ts';
import type { Group } from '../contract.ts';
import { isSplit, OPT_IN_STEPS } from '../machine/index.ts';
import type { MachineHealth } from '../machine/index.ts';
import type { MachineReport } from '../protocol.ts';
import { reachableNodes } from './members.ts';

const DESCRIPTIONS: Readonly<Record<MachineHealth, string | null>> = {
  ok: null,
  restoring: 'is restoring its state',
  behind: 'is far behind the log',
  stuck: 'is stuck: apply, a query or a snapshot has not returned',
  diverged: 'is contradicted by the majority: reopen that node with an empty directory',
};

export function healthProblem(group: Group, id: NodeId): string | null {
  const report = group.machineOf(id);
  if (report?.health === 'restoring' && report.codeVersion > report.maxVersion)
    return `the machine of node ${id} is checking a state that version ${report.codeVersion} of the code has computed`;
  const description = report === undefined ? null : DESCRIPTIONS[report?.health ?? 'restoring'];
  return description === null ? null : `the machine of node ${id} ${description}`;
}

export function isHealthy(group: Group, id: NodeId): boolean {
  return healthProblem(group, id) === null;
}

/** A new machine counts as healthy until it has been stuck for a while, so it must also have caught up once. */
export function mayGainVote(group: Group, id: NodeId): boolean {
  return isHealthy(group, id) && group.machineOf(id)?.hasCaughtUp !== false;
}

function mixedVersions(id: NodeId, own: MachineReport, other: MachineReport): string {
  return `mixed machine versions: node ${id} runs version ${other.version}, and this node version ${own.version}`;
}

export function splitProblem(group: Group, id: NodeId, other = group.machineOf(id)): string | null {
  const own = group.machineOf(group.settings.id);
  if (own == null || other?.minVersion == null || !isSplit(own, other)) return null;
  return `${mixedVersions(id, own, other)}, because they started at different versions: ${OPT_IN_STEPS}`;
}

function versionProblem(group: Group, id: NodeId): string | null {
  const [own, other] = [group.machineOf(group.settings.id), group.machineOf(id)];
  if (own == null || other == null || own.version === other.version) return null;
  if (own.minVersion !== null && other.minVersion !== null) return splitProblem(group, id);
  return mixedVersions(id, own, other);
}

export function machineProblems(group: Group): readonly string[] {
  return reachableNodes(group).flatMap(({ node }) => healthProblem(group, node) ?? versionProblem(group, node) ?? []);
}
