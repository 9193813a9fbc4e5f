/**
 * Half messages as the remoting protocol names them, and their check-backs.
 *
 * Clients identify a half message by two numbers: its offset in the producer group's queue, and its packed location there.
 */
import type { CheckBack } from '../../../queue/rocketmq/half/index.ts';
import { fromRecord, PROPERTY } from '../message.ts';
import { BROKER_NAME, nameOf } from '../names.ts';
import { REQUEST } from './codes.ts';
import type { Response } from './codes.ts';
import type { MessageEncoder } from './message-codec.ts';
import { messageIds, packLocation, topicNumberOf } from './message-id.ts';
import type { Location } from './message-id.ts';

export function halfLocation(id: string): Location {
  const [topicId = '', offset] = id.split(':');
  return { topicNumber: topicNumberOf({ id: topicId, name: '' }), partition: 0, offset: Number(offset) };
}

export function checkRequest(encoder: MessageEncoder, storeHost: Buffer, group: string, check: CheckBack): Response {
  const location = halfLocation(check.id);
  const topic = nameOf(check.topic) ?? check.topic;
  const stored = fromRecord(check);
  const properties = new Map(stored.properties)
    .set(PROPERTY.half, 'true')
    .set(PROPERTY.producerGroup, group)
    .set(PROPERTY.checks, String(check.check));
  const placed = { ...location, message: { ...stored, properties }, timestamp: check.timestamp };
  const offsetMsgId = messageIds(storeHost, location, [location.offset]);
  const msgId = properties.get(PROPERTY.id) ?? offsetMsgId;
  const place = { tranStateTableOffset: String(location.offset), commitLogOffset: String(packLocation(location)) };
  return {
    code: REQUEST.checkTransaction,
    fields: { topic, bname: BROKER_NAME, ...place, msgId, transactionId: msgId, offsetMsgId },
    body: encoder.encode({ topic, topicNumber: location.topicNumber, storeHost }, [placed]),
  };
}
