/** Sends many messages with one call. They are validated together, but stored one by one. */
import { ClientError } from '../../client-error.ts';
import type { OutgoingRecord } from '../../producer.ts';
import { checkOptions, invalid } from '../arguments.ts';
import { BulkSendError } from './bulk-send-error.ts';
import type { BulkMessage } from './queue-types.ts';
import type { Sent } from '../topics/topic-types.ts';

const MESSAGES_MAX = 100_000;

export async function sendBulk<Result extends Sent>(
  messages: readonly BulkMessage[],
  encode: (message: BulkMessage) => OutgoingRecord,
  send: (record: OutgoingRecord) => Promise<Result>,
): Promise<Result[]> {
  if (!Array.isArray(messages)) throw invalid('messages', 'an array of { value, options? }', messages);
  if (messages.length > MESSAGES_MAX) throw invalid('messages', `at most ${MESSAGES_MAX} in one call`, messages.length);
  const records = Array.from(messages, (message: BulkMessage, index) => {
    try {
      if (typeof message !== 'object' || message === null) throw invalid('it', '{ value, options? }', message);
      checkOptions('a message of sendBulk', message, ['value', 'options']);
      return encode(message);
    } catch (error) {
      throw error instanceof TypeError
        ? new TypeError(`messages[${index}]: ${error.message}`, { cause: error })
        : error;
    }
  });
  const results = (await Promise.allSettled(records.map(send))).map((settled) => {
    if (settled.status === 'fulfilled') return settled.value;
    if (settled.reason instanceof ClientError) return settled.reason;
    throw settled.reason as Error;
  });
  const failure = results.find((result) => result instanceof ClientError);
  if (failure instanceof ClientError) throw new BulkSendError(failure, results);
  return results as Result[];
}
