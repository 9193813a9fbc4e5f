/** An error that is sent to the client in `channel.close` or `connection.close`, with RabbitMQ's `CODE_NAME - text` form. */
import type { REPLIES } from './spec.ts';

export type ReplyName = keyof typeof REPLIES;

/** The decoders throw it. Everything else returns it. */
export class AmqpError extends Error {
  override readonly name = 'AmqpError';
  readonly reply: ReplyName;

  constructor(reply: ReplyName, text: string) {
    super(`${reply} - ${text}`);
    this.reply = reply;
  }
}
