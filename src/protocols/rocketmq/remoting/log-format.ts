/** Stored records as the remoting protocol filters, encodes and finds them. */
import type { LogFormat, PullRequest } from '../../../queue/rocketmq/pull/index.ts';
import { queueError } from '../../../queue/service/index.ts';
import { fromRecord, PROPERTY } from '../message.ts';
import type { Envelope, MessageEncoder, PlacedMessage } from './message-codec.ts';
import { unwrapOffset } from './message-id.ts';
import type { Expression, Filters } from './subscription.ts';

const MESSAGE_OVERHEAD = 256;

export interface Pull extends PullRequest {
  readonly envelope: Envelope;
  readonly expression: Expression;
}

export function logFormat(filters: Filters, encoder: MessageEncoder): LogFormat<Pull> {
  return {
    offsetOf: unwrapOffset,
    hasKey: (record, { key, isId }) => {
      const value = fromRecord(record).properties.get(isId ? PROPERTY.id : PROPERTY.keys);
      return isId ? value === key : value?.split(' ').includes(key) === true;
    },
    selector: ({ envelope, expression, max, bytesMax }, partition) => {
      const filter = filters.compile(expression);
      if (typeof filter === 'string') return queueError('invalid', filter);
      return (records) => {
        const selected: PlacedMessage[] = [];
        let room = bytesMax;
        let examined = 0;
        for (const record of records) {
          if (selected.length === max) break;
          const message = fromRecord(record);
          if (filter(message)) {
            room -= MESSAGE_OVERHEAD + message.body.length;
            for (const [name, value] of message.properties) room -= name.length + value.length;
            if (room < 0 && selected.length > 0) break;
            selected.push({ message, partition, offset: record.offset, timestamp: record.timestamp });
          }
          examined += 1;
        }
        return { examined, count: selected.length, body: encoder.encode(envelope, selected) };
      };
    },
  };
}
