/**
 * The protocol of flow control. Under a limit, every acquisition needs a *permit*. The leader of partition 0 keeps the ledger of
 * a subscription's permits, and the leader of each partition has a gate that asks for them.
 */
import type { Clock } from '../../../../storage/index.ts';
import type { Partition } from '../../../partition/index.ts';
import type { SubscriptionMachine } from '../machine/index.ts';

export const LEDGER_PARTITION = 0;

/** `term` and `logEnd` order the links of a partition, so that a late one cannot replace its successor. */
export interface PermitHello {
  readonly partition: number;
  readonly term: number;
  readonly logEnd: number;
}

/** The state of a gate. A remote one sends it once it is committed, so its successor cannot inherit more. */
export interface PermitReport {
  /** All permits that have arrived on this link. The ledger adds those that are still under way to the other numbers. */
  readonly received: number;
  /** Acquired messages and unused permits. */
  readonly slots: number;
  /** Unused permits, and those whose acquisitions are not committed yet. */
  readonly pending: number;
  /** Acquisitions that were committed since the last report. */
  readonly delivered: number;
  /** Deliveries of the current period that were returned since the last report. */
  readonly returned: number;
  readonly wanted: number;
}

/** A gate, as the ledger sees it. */
export interface PermitHolder {
  /** 0: there is none now, and a grant follows when there is. */
  onGrant(count: number): void;
  /** The link has ended, and its unused permits are void. */
  onBroken(): void;
}

export interface LedgerLink {
  report(report: PermitReport): void;
  close(): void;
}

/** Links a gate to the ledger on whichever node leads partition 0, and again after each break. `onOpen` starts each link. */
export type PermitRelay = (holder: PermitHolder & { onOpen(): PermitHello }) => LedgerLink;

/** What flow control needs from a subscription at its leader. */
export interface FlowHost {
  readonly partition: Pick<Partition, 'id' | 'logEnd'>;
  readonly term: number;
  readonly clock: Clock;
  /** See `linkAllowance`. */
  readonly allowanceMs: number;
  readonly notes: ReadonlyMap<string, Uint8Array>;
  putNote(key: string, value: Uint8Array | null): void;
  commit(mayLinger?: boolean): Promise<boolean>;
  /** Asks for a turn. */
  schedule(): void;
  /** Tells the consumers that wait for an announcement to look again. */
  wake(): void;
}

export type GatedMachine = Pick<SubscriptionMachine, 'policy' | 'state' | 'permits' | 'demand'>;
