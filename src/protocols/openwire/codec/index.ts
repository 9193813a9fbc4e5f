/** Public API of the OpenWire codec. It has no state, and never throws on its input. */
export { ACK, BODY_TYPES, DESTINATION, TRANSACTION, VERSIONS } from './commands.ts';
export type {
  Command,
  CommandOf,
  ConsumerId,
  Destination,
  Draft,
  Message,
  MessageDraft,
  MessageId,
  TransactionId,
} from './commands.ts';
export * from './frames.ts';
export * from './java-text.ts';
export * from './properties.ts';
