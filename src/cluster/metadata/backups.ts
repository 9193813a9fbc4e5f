/** What the metadata knows of backups: the holds of those that run, and when the last one succeeded. */
import type { flotilla } from '../../generated/metadata.js';

/** While it exists, no log start moves and nothing is compacted. */
export interface BackupHold {
  /** Chosen by the client. */
  readonly id: string;
  /** A node removes the hold when it has seen no renewal for this long. */
  readonly holdMs: number;
  readonly renewals: number;
  /** Why it no longer holds anything; null while it does. */
  readonly liftedBecause: string | null;
}

export interface Backups {
  readonly holds: readonly BackupHold[];
  /** The time of the newest cut that was copied completely, in milliseconds since 1970. */
  readonly lastCompleted: number | null;
}

export interface BackupsSet {
  readonly kind: 'backups-set';
  readonly backups: Backups;
}

export const NO_BACKUPS: Backups = { holds: [], lastCompleted: null };

type BackupsMessage = flotilla.metadata.Backups.$Properties;

export function writeBackups({ holds, lastCompleted }: Backups): BackupsMessage {
  return { holds: [...holds], lastCompleted };
}

export function readBackups(message: BackupsMessage | null | undefined): Backups {
  if (!message) return NO_BACKUPS;
  const holds = (message.holds ?? []).map(({ id, holdMs, renewals, liftedBecause }) => ({
    id: id ?? '',
    holdMs: holdMs ?? 0,
    renewals: renewals ?? 0,
    liftedBecause: liftedBecause || null,
  }));
  return { holds, lastCompleted: message.lastCompleted || null };
}
