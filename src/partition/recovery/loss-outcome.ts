/** An operator's request to accept data loss, and its result. */

/** For a partition that has a leader. */
export interface LossOptions {
  /** Repairs what it can, and reports what would be lost. */
  readonly isDryRun?: boolean;
  /** Deals only with the damage that is known already. */
  readonly skipsVerify?: boolean;
  /** Leaves out the records that only the store of a tiered topic has. */
  readonly skipsStore?: boolean;
  /** For chunks in that store whose lost index nothing replaces. `take` is a repair, so a dry run does it too. */
  readonly unlinked?: 'take' | 'skip';
  /** Refuses if any other replica cannot be asked. */
  readonly unasked?: readonly number[];
  /** Refuses if damage outside these ranges would be given up. */
  readonly within?: readonly LostRange[];
}

export interface LostRange {
  readonly firstOffset: number;
  readonly endOffset: number;
}

/** What an operator who accepted loss is told. */
export interface LossAccepted {
  readonly topic: string;
  readonly partition: number;
  /** The node whose log was examined. */
  readonly node: number;
  readonly leader: number | null;
  readonly logEnd: number;
  /** From the first lost offset to the end of the last gap; null: they were cut off by an earlier command. */
  readonly lost: { readonly from: number; readonly to: number } | null;
  /** File and byte; null: what is lost never reached the files. */
  readonly damage: string | null;
  /** `damage` names an object in the store of a tiered topic instead. */
  readonly inStore?: true;
  /** Paths on that node of the files that were put aside. */
  readonly aside: readonly string[];
  readonly gaps: readonly LostRange[];
  /** Intact records of transactions that count as aborted, because a gap may have held their marker. */
  readonly withheld: readonly (LostRange & { readonly producerId: number; readonly records: number })[];
  /** Schedules that a queue index has, and whose last record may be lost. Absent if there are none. */
  readonly schedules?: readonly string[];
  /** Only in an assessment: the gaps include intact batches without a list entry, which an acceptance may restore. */
  readonly mayRestore?: true;
  /** Only in an assessment: the offsets that an acceptance would restore although no list proves them. Absent if there are none. */
  readonly unproven?: readonly (LostRange & { readonly node: number })[];
  /** Only in an assessment: the files that are evidently another log's, of which nothing is restored. Absent if there are none. */
  readonly foreignFiles?: readonly { readonly node: number; readonly path: string }[];
  /** A failed log without `flush=always`: it may have had records beyond `logEnd`, whose offsets are used again. */
  readonly mayLackTail?: true;
  /** Replicas that could not be asked for their copy. */
  readonly unasked: readonly number[];
}

export type LossOutcome =
  | { readonly kind: 'accepted'; readonly accepted: LossAccepted }
  | {
      readonly kind: 'refused';
      readonly status: 404 | 409 | 500 | 503;
      readonly error: string;
      readonly reason?: LossReason;
    };

/** For the refusals that a caller acts on. */
type LossReason = 'no-loss' | 'changed';

export function refused(status: 404 | 409 | 500 | 503, error: string, reason?: LossReason): LossOutcome {
  return { kind: 'refused', status, error, ...(reason && { reason }) };
}

const CHANGED = 'the partition changed during the recovery: nothing was given up, retry';

/** The leader or its log changed before anything was given up. */
export function changed(): LossOutcome {
  return refused(503, CHANGED, 'changed');
}

/** Whether a retry is safe. After another 503, a loss may have been accepted, which the retry would not report. */
export function isChanged(outcome: LossOutcome): boolean {
  return outcome.kind === 'refused' && outcome.reason === 'changed';
}
