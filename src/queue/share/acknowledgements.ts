/** Kafka acknowledges offset ranges, the engine settles receipts: this checks the former and translates them. */
import type { Receipt, Settlement } from '../engine/machine/index.ts';
import type { AcknowledgementBatch, ShareError } from './share-consumer.ts';

const [GAP, ACCEPT, RELEASE, REJECT, RENEW] = [0, 1, 2, 3, 4];

const ACK: Settlement = { kind: 'ack' };

const SETTLEMENTS: ReadonlyMap<number, Settlement> = new Map<number, Settlement>([
  [GAP, ACK],
  [ACCEPT, ACK],
  [RELEASE, { kind: 'retry' }],
  [REJECT, { kind: 'reject' }],
  [RENEW, { kind: 'renew' }],
]);

export interface RenewRules {
  /** The request has IsRenewAck set. */
  readonly announced: boolean;
  /** `share.renew.acknowledge.enable`. */
  readonly enabled: boolean;
}

/** Checks the form of one partition's batches. */
export function invalidAcknowledgements(
  batches: readonly AcknowledgementBatch[],
  renew: RenewRules,
): ShareError | null {
  const invalid = (message: string): ShareError => ({ error: 'INVALID_REQUEST', message });
  let previous = -1;
  for (const { firstOffset, lastOffset, acknowledgeTypes: types } of batches) {
    if (firstOffset <= previous || lastOffset < firstOffset || !Number.isSafeInteger(lastOffset))
      return invalid(`AcknowledgementBatches must ascend without overlap; found ${firstOffset} to ${lastOffset}.`);
    if (types.length !== 1 && types.length !== lastOffset - firstOffset + 1)
      return invalid('AcknowledgeTypes must have one entry, or one per offset.');
    if (!types.every((type) => SETTLEMENTS.has(type))) return invalid('AcknowledgeTypes must be from 0 to 4.');
    if (types.includes(RENEW) && !renew.announced) return invalid('Renewing a lock needs version 2 and IsRenewAck.');
    if (types.includes(RENEW) && !renew.enabled)
      return { error: 'INVALID_RECORD_STATE', message: 'The group has share.renew.acknowledge.enable=false.' };
    previous = lastOffset;
  }
  return null;
}

/**
 * The receipts for each settlement, or an error if the member does not hold one of the offsets.
 *
 * @param start the lowest unfinished offset. As in Kafka, acknowledgements below it are ignored.
 */
export function settlementsOf(
  batches: readonly AcknowledgementBatch[],
  held: readonly Receipt[],
  start: number,
): ReadonlyMap<Settlement, readonly Receipt[]> | ShareError {
  const byOffset = new Map(held.map((receipt) => [receipt.offset, receipt]));
  const settlements = new Map<Settlement, Receipt[]>();
  for (const { firstOffset, lastOffset, acknowledgeTypes: types } of batches) {
    for (let offset = Math.max(firstOffset, start); offset <= lastOffset; offset += 1) {
      const receipt = byOffset.get(offset);
      const settlement = SETTLEMENTS.get(types[types.length === 1 ? 0 : offset - firstOffset] ?? -1);
      if (receipt === undefined || settlement === undefined)
        return {
          error: 'INVALID_RECORD_STATE',
          message: `The member does not hold offset ${offset}. Its lock may have expired.`,
        };
      const receipts = settlements.get(settlement) ?? [];
      receipts.push(receipt);
      settlements.set(settlement, receipts);
    }
  }
  return settlements;
}
