/** Maps the ledger's messages to AMQP 1.0, and checks that a bare message arrives byte for byte (A3). */
import { readSections } from '../../../src/protocols/amqp/v1/codec/sections.ts';
import { textOf } from '../../../src/protocols/amqp/v1/codec/values.ts';
import { checked } from '../../activity.ts';
import { encodeMessage } from '../../wire/index.ts';
import type { Amqp1Delivery } from '../../wire/index.ts';
import type { TrackedConsumer, TrackedDelivery, TrackedMessage } from '../ledger/index.ts';
import { optionHeadersOf } from '../programs/index.ts';
import type { Outgoing, Source } from '../programs/index.ts';
import type { ScenarioContext } from '../scenario.ts';
import type { User } from '../user.ts';

/** Of the messages that were sent over AMQP 1.0. */
const bareMessages = new WeakMap<TrackedMessage, Buffer>();

/**
 * A subject, a time in milliseconds and a string body have no exact form in a record, so they need the stored bytes.
 *
 * @param to for the anonymous relay
 */
export function encode(user: User, outgoing: Outgoing, to: string | null): Buffer {
  const { message } = outgoing;
  const bytes = encodeMessage({
    header: { durable: true },
    properties: { to, ...(user.oneIn(2) && { messageId: message.id, subject: 'chaos', creationTime: 1001 }) },
    application: optionHeadersOf(outgoing),
    ...(user.oneIn(3) ? { value: message.body.toString() } : { data: message.body }),
  });
  bareMessages.set(message, bytes.subarray(readSections(bytes).bareStart));
  return bytes;
}

/** Enters a delivery in the ledger. */
export function receive(
  { ledger }: ScenarioContext,
  source: Source,
  consumer: TrackedConsumer,
  { body, bytes, bareStart, applicationProperties }: Amqp1Delivery,
): TrackedDelivery | null {
  const headers = [...(applicationProperties ?? [])].map(([name, value]) => [name, textOf(value) ?? ''] as const);
  // The wire client has asserted the credit and the window.
  checked('A16');
  const delivery = source.received(consumer, body, Object.fromEntries(headers));
  if (delivery !== null && bareMessages.get(delivery.message)?.equals(bytes.subarray(bareStart)) === false)
    ledger.report('A3', `${consumer.name} received ${delivery.message.id} with a changed bare message`);
  return delivery;
}
