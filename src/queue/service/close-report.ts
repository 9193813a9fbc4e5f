/** What a port knows when it closes a consumer. The engine decides what that costs the unsettled messages (machine/attempts.ts). */
import type * as engine from '../engine/index.ts';
import type { SourcedReceipt } from './messages.ts';

export interface ClientClose<Each = SourcedReceipt> {
  readonly by: 'client';
  /** See `ClosedDelivery`. */
  readonly isShutdown?: boolean | undefined;
  /** The progress of a delivery in neither list is unknown. */
  readonly started?: readonly Each[] | undefined;
  readonly notStarted?: readonly Each[] | undefined;
}

/** `broker`: a node or an operator has ended the connection, so no message has failed. */
export type CloseReport<Each = SourcedReceipt> = { readonly by: 'broker' } | ClientClose<Each>;

export const CLOSED_BY_BROKER: CloseReport = { by: 'broker' };
export const CLOSED_BY_CLIENT: CloseReport = { by: 'client' };

/**
 * For the deliveries of one partition.
 *
 * @param chargedMax how many of the first deliveries may be charged although their progress is unknown
 */
export function progressOf(
  held: readonly engine.Receipt[],
  { started = [], notStarted = [], isShutdown }: ClientClose<engine.Receipt>,
  chargedMax = Infinity,
): engine.ClosedDelivery[] {
  const known = new Map<number, engine.Progress>();
  for (const { offset } of notStarted) known.set(offset, 'not-started');
  for (const { offset } of started) known.set(offset, 'started');
  return held.map(({ offset, token }, at) =>
    at >= chargedMax && !known.has(offset)
      ? { offset, token, progress: 'not-started', isSpared: true }
      : { offset, token, progress: known.get(offset) ?? 'unknown', isShutdown },
  );
}
