/** What an offline command leaves in a directory's identity for the node's next start. The node removes it once it has joined. */
import { includesVoter } from '../../../raft/index.ts';
import type { Voter } from '../../../raft/index.ts';
import type { Identity, Store } from '../../../storage/index.ts';
import { keptDirectories } from './plan.ts';
import type { RescuePlan } from './plan.ts';

export type RescueNote = {
  readonly plan?: RescuePlan;
  /** The plan is only partly applied, so the node must not start. */
  readonly isUnfinished?: true;
  /** Of a salvaged directory: the one that has its metadata. It starts with `./` if it is inside, because both may be moved. */
  readonly original?: string;
  /** Where that metadata ended. Absent if its loss was accepted. */
  readonly metadata?: { readonly end: number; readonly term: number };
};

export function rescueNote({ rescue }: Identity): RescueNote | null {
  return rescue ?? null;
}

export function setRescueNote(store: Store, note: RescueNote | null): Promise<void> {
  return store.setRescue(note ?? undefined);
}

/** Whether a rescue that this node's metadata may not show yet has named `peer` as a survivor. */
export function isPlannedSurvivor(identity: Identity, peer: Voter): boolean {
  const plan = rescueNote(identity)?.plan;
  return plan !== undefined && includesVoter(keptDirectories(plan), peer);
}

/** Why the node must not start, or null. */
export function unfinishedRescue(identity: Identity): { readonly message: string; readonly next: string } | null {
  if (rescueNote(identity)?.isUnfinished !== true) return null;
  return { message: 'a rescue of this data directory was interrupted', next: 'repeat `flotilla cluster rescue`' };
}
