/** Keeps ActiveMQ's client from dead-lettering a redelivery that has not failed (`ActiveMQMessageConsumer.dispatch`). */
import type { RecordHeader } from '../../../storage/batch/index.ts';
import { headerText, textHeader } from '../../message/index.ts';
import { failuresOf } from '../../queue/service/index.ts';
import type { Delivery } from '../../queue/service/index.ts';
import type { MessageId } from './codec/index.ts';
import { idKey } from './message-mapping.ts';

/** The client does not compare the count of an arriving message that has this property with its limit, which may be 0. */
const REQUEUE_MARK = textHeader('redeliveryDelay', '0');
/** The client keeps a bitmap of each producer's sequences. */
const SEQUENCES_PER_PRODUCER = 2 ** 30;

const isMark = (header: RecordHeader): boolean => headerText([header], REQUEUE_MARK.key) === '0';

/** Marks a redelivery without failures. One with failures loses a mark that an application has forwarded. */
export function withRequeueMark(delivery: Delivery): Delivery {
  const { attempts, headers } = delivery;
  if (attempts === 1) return delivery;
  if (failuresOf(delivery) > 0) return { ...delivery, headers: headers.filter((header) => !isMark(header)) };
  if (headers.some(({ key }) => key === REQUEUE_MARK.key)) return delivery;
  return { ...delivery, headers: [...headers, REQUEUE_MARK] };
}

/** Whether the cause of a poison ack is that the client has had this id before. It may or may not have processed the message. */
export const isDuplicateReport = (cause: string): boolean => /^(Suppressing d|D)uplicate delivery /.test(cause);

/** Of one connection. */
export class Redeliveries {
  #needsNewIds = false;

  onDuplicate(): void {
    this.#needsNewIds = true;
  }

  /** A new id shows as the usual one. */
  idOf({ attempts }: Delivery, usual: MessageId): MessageId {
    if (attempts === 1 || !this.#needsNewIds) return usual;
    const { brokerSequence, text } = usual;
    const value = Math.floor(brokerSequence / SEQUENCES_PER_PRODUCER);
    const producerId = { kind: 'ProducerId', connection: 'ID:redelivery', session: 0, value } as const;
    return { ...usual, text: text ?? idKey(usual), producerId, sequence: brokerSequence % SEQUENCES_PER_PRODUCER };
  }
}
