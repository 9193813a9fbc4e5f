/** Places, renews and removes the holds of backups. Every change may be repeated. */
import type { BackupHold, MetadataImage } from '../../metadata/index.ts';
import { refused } from '../commands/decide-items.ts';
import type { Decision } from '../commands/decision.ts';
import type { AdminEntry } from '../commands/entry.ts';
import { done } from '../commands/refusal.ts';
import type { ItemResult } from '../commands/refusal.ts';
import * as is from '../commands/shapes.ts';

const HOLDS_MAX = 8;
const HOLD_MS = { min: 1000, max: 600_000 };
const ID = /^[\w-]{1,64}$/;

export type BackupChange =
  | { readonly kind: 'hold'; readonly holdMs: number }
  | { readonly kind: 'renew' }
  /** Changes nothing: the answer is a read index. */
  | { readonly kind: 'read' }
  | { readonly kind: 'lift'; readonly reason: string }
  /** Ignored if the hold has been renewed since. */
  | { readonly kind: 'expire'; readonly renewals: number }
  | { readonly kind: 'end'; readonly completed: number | null };

export interface ChangeBackup {
  readonly kind: 'change-backup';
  readonly id: string;
  readonly change: BackupChange;
}

/** An image that reaches `end` has this change and all that were committed before it. */
type BackupAnswer = ItemResult<{ readonly end: number }>;

export const CHANGE_BACKUP: AdminEntry<ChangeBackup, BackupAnswer> = {
  sender: 'admin',
  fields: () => ({
    id: is.text,
    change: is.union<BackupChange>({
      hold: is.object({ holdMs: is.whole }),
      renew: is.object({}),
      read: is.object({}),
      lift: is.object({ reason: is.name }),
      expire: is.object({ renewals: is.natural }),
      end: is.object({ completed: is.nullable(is.natural) }),
    }),
  }),
  decide: decideBackup,
};

export function decideBackup(image: MetadataImage, { id, change }: ChangeBackup): Decision<BackupAnswer> {
  const refusal = refusalOf(image, id, change);
  if (refusal !== null) return { records: [], answer: refusal };
  const { holds, lastCompleted } = image.backups;
  const before = holds.find((hold) => hold.id === id) ?? null;
  const after = changed(id, before, change);
  const completed = change.kind === 'end' && (change.completed ?? 0) > (lastCompleted ?? 0) ? change.completed : null;
  if (after === before && completed === null) return { records: [], answer: done({ end: image.end }) };
  const backups = {
    holds: [...holds.filter((hold) => hold !== before), ...(after === null ? [] : [after])],
    lastCompleted: completed ?? lastCompleted,
  };
  return { records: [{ kind: 'backups-set', backups }], answer: done({ end: image.end + 1 }) };
}

function refusalOf({ backups }: MetadataImage, id: string, change: BackupChange): BackupAnswer | null {
  if (!ID.test(id)) return refused('invalid-request', `a backup id has 1 to 64 ASCII letters, digits, '_' and '-'`);
  const exists = backups.holds.some((hold) => hold.id === id);
  if (change.kind === 'renew' && !exists) return refused('resource-not-found', 'the hold of this backup has expired');
  if (change.kind !== 'hold' || exists) return null;
  if (change.holdMs < HOLD_MS.min || change.holdMs > HOLD_MS.max)
    return refused('invalid-request', `a hold lasts ${HOLD_MS.min} to ${HOLD_MS.max} ms, not ${change.holdMs}`);
  if (backups.holds.length < HOLDS_MAX) return null;
  return refused(
    'invalid-request',
    `${HOLDS_MAX} backups are running, which is the limit: wait for one to end or expire`,
  );
}

function changed(id: string, hold: BackupHold | null, change: BackupChange): BackupHold | null {
  if (hold === null)
    return change.kind === 'hold' ? { id, holdMs: change.holdMs, renewals: 0, liftedBecause: null } : null;
  switch (change.kind) {
    case 'hold':
    case 'renew':
      return { ...hold, renewals: hold.renewals + 1 };
    case 'read':
      return hold;
    case 'lift':
      return hold.liftedBecause === null ? { ...hold, liftedBecause: change.reason } : hold;
    case 'expire':
      return hold.renewals === change.renewals ? null : hold;
    case 'end':
      return null;
  }
}
