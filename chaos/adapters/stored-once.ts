/**
 * A10: a queue stores each send once, and each forwarded or replayed copy once. Clients cannot tell a second copy from a
 * redelivery during a fault, so this reads the committed logs.
 */
import { readOrigin, replayedOffset } from '../../src/message/index.ts';
import type { PartitionId } from '../../src/partition/index.ts';
import type { MessageBatch } from '../../src/queue/engine/partition/message-batch.ts';
import type { Ledger } from './ledger/index.ts';

export function checkStoredOnce(ledger: Ledger): (id: PartitionId, batch: MessageBatch) => void {
  const places = new Map<string, string>();
  return ({ topic, topicId, index }, { records }) => {
    for (const { value, headers, offset } of records) {
      const message = value === null ? null : ledger.find(Buffer.from(value));
      if (message === null) continue;
      const copy = JSON.stringify([topicId, message.id, readOrigin(headers), replayedOffset(headers)]);
      const place = `${topic}-${index}@${offset}`;
      if (places.has(copy))
        ledger.report('A10', `${message.id} is stored at ${places.get(copy)} and again at ${place}`);
      places.set(copy, place);
    }
  };
}
