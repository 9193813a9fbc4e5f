/** What both JMS adapters accept as a selector and as a transaction. */
import { errorDetails, JMS_DIALECT } from '../../message/index.ts';

const TRANSACTION_LIMITS = { messages: 100_000, bytes: 32 << 20 };

/** Why a message is rejected instead of delivered. */
export const EXPIRED = errorDetails({ name: 'Expired', message: 'the message has expired' });

/** ActiveMQ's prefix asks for text to be converted, as it is in filters without the JMS dialect. */
export function filterText(selector: string | null): string | null {
  const text = selector?.trim() ?? '';
  const untyped = text.replace(/^convert_string_expressions:/, '');
  return untyped === '' ? null : untyped === text ? JMS_DIALECT + text : untyped;
}

/** Null if a transaction with so many sends and acknowledgements, and bytes of bodies, may have one more. */
export function transactionIsFull(messages: number, bytes: number): string | null {
  const { messages: messagesMax, bytes: bytesMax } = TRANSACTION_LIMITS;
  return messages >= messagesMax || bytes > bytesMax
    ? `a transaction can have ${messagesMax} messages and ${bytesMax} bytes; commit more often`
    : null;
}
