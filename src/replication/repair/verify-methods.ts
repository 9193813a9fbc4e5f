/** The calls with which one node verifies the replicas of a group on others. */
import type { GroupId, NodeId, Offset, Term } from '../../../raft/index.ts';
import { isName, isWhole } from '../../../storage/index.ts';
import type { OffsetRange, UnprovenOffer } from '../../../storage/index.ts';
import { defineMethod, hasFields } from '../rpc/index.ts';

/** The most that one call reads, apart from its last batch. */
export const STEP_BYTES_MAX = 8 << 20;
/** Damaged ranges that are listed for one replica. */
export const RANGES_MAX = 1000;

export interface Offline {
  readonly offline: string;
}

export interface Extent extends OffsetRange {
  readonly highWatermark: Offset;
  readonly compactedEnd: Offset;
  /** The log may lack records that it had. */
  readonly isRebuilding: boolean;
  readonly bytes: number;
  readonly holes: readonly OffsetRange[];
  /** How many damaged ranges the node has found, in all groups. */
  readonly foundCount: number;
}

export interface FoundSince {
  readonly group: GroupId;
  /** The `foundCount` of the previous response. */
  readonly since: number;
}

/** The damage found since then, whether or not it has been repaired. */
export interface Found {
  readonly found: readonly OffsetRange[];
  readonly foundCount: number;
  /** Read by this call. */
  readonly bytes: number;
}

export interface StepRequest extends FoundSince, OffsetRange {
  readonly bytesMax: number;
}

export interface Step extends Found {
  readonly end: Offset;
  /** Null unless the range is committed, intact and uncompacted. `term` is that of its last record. */
  readonly digest: { readonly term: Term; readonly value: number } | null;
}

export interface Remaining {
  readonly holes: readonly OffsetRange[];
  /** Replicas that a repair could not ask. */
  readonly unasked: readonly NodeId[];
  /** See `RepairOutcome`. */
  readonly unproven?: readonly NodeId[];
  readonly offer?: UnprovenOffer;
  /** Why a repair failed. */
  readonly error: string | null;
}

/** The replica's copy of the range and that of `peer` are both valid, and differ. */
export interface Mismatch extends OffsetRange {
  readonly group: GroupId;
  readonly peer: NodeId;
}

export const isGroupRange = hasFields({ group: isName, base: isWhole, end: isWhole });
export const isMismatch = hasFields({ group: isName, base: isWhole, end: isWhole, peer: isWhole });

export const EXTENT = defineMethod<GroupId, Extent | Offline>('verify.extent', {
  timeoutMs: 10_000,
  isRequest: isName,
});

export const STEP = defineMethod<StepRequest, Step | Offline>('verify.step', {
  timeoutMs: 60_000,
  isRequest: hasFields({ group: isName, since: isWhole, base: isWhole, end: isWhole, bytesMax: isWhole }),
});

/** Checks the group's snapshot, and may wait for one attempt to repair. */
export const FINISH = defineMethod<FoundSince & { readonly repair: boolean }, (Found & Remaining) | Offline>(
  'verify.finish',
  { timeoutMs: 3_600_000, isRequest: hasFields({ group: isName, since: isWhole }) },
);

export const MISMATCH = defineMethod<Mismatch, null>('verify.mismatch', { timeoutMs: 10_000, isRequest: isMismatch });

export function overlaps(left: OffsetRange, right: OffsetRange): boolean {
  return left.base < right.end && right.base < left.end;
}
