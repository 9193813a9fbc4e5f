/**
 * Keeps a replica with `minVersion` from running another version than its group.
 *
 * A log that began without `minVersion` does not record its version, so a replica takes that of its snapshot or its code. While a
 * connected voter contradicts it, it applies nothing and answers no query, unless a majority agrees with it. If a majority
 * contradicts it, it stops.
 */
import { millis, votersOf } from '../../../raft/index.ts';
import type { Group } from '../contract.ts';
import { LogError } from '../errors.ts';
import type { MachineReport } from '../protocol.ts';

const POLL = millis(50);

export const OPT_IN_STEPS =
  'run one version without minVersion on all nodes, call snapshot(), and then set minVersion to it';

/** Replicas that started at the same version switch at the same offset, so any difference between them is only lag. */
export function isSplit(own: MachineReport, other: MachineReport | null | undefined): boolean {
  if (own.startVersion === null || other?.startVersion == null) return false;
  return own.version !== other.version && own.startVersion !== other.startVersion;
}

export function outvotedError(version: number, majority: number | string): LogError {
  const message = `this replica would run version ${version}, but most voters run version ${majority}`;
  return new LogError('unsupported-version', `${message}: ${OPT_IN_STEPS}`);
}

/** Stops the group if a majority contradicts this replica. */
export function isVersionContested(group: Group): boolean {
  const own = group.machineOf(group.settings.id);
  if (own?.minVersion == null) return false;
  const reports = (votersOf(group.replica.core) ?? []).map(({ node }) => group.machineOf(node));
  const against = reports.filter((report) => isSplit(own, report));
  if (against.length === 0) return false;
  if (2 * against.length > reports.length)
    group.fail(outvotedError(own.version, [...new Set(against.map((report) => report?.version))].join(' or ')));
  const agreeing = reports.filter((report) => report?.startVersion != null).length - against.length;
  return 2 * agreeing <= reports.length;
}

/** Also resolves when the group has stopped. */
export async function versionAgreed(group: Group): Promise<void> {
  while (group.stopped === null && isVersionContested(group))
    await new Promise<void>((resume) => group.host.ports.clock.setTimer(POLL, resume));
}
