/**
 * Recognizes the messages that a durable no-local subscriber sent over its earlier connections.
 * As in ActiveMQ, a connection's messages count as local only after it has subscribed. From then on they carry a tag.
 *
 * Unlike in ActiveMQ, changing no-local keeps the subscription and its messages. The client's own messages stay queued until the
 * subscriber skips them.
 */
import { headerText } from '../../message/index.ts';
import { ROUTING_HEADERS } from '../routing/index.ts';
import type { StoredMessage } from '../service/index.ts';
import type { Security } from '../../security/index.ts';

export class DurableNoLocal {
  /** Empty until the connection subscribes. */
  tag = '';

  /** Client ids are unique for each user. The hash keeps the tag short. */
  onSubscribed(crypto: Security['crypto'], principal: string, clientId: string): void {
    this.tag = crypto.hash('sha256', Buffer.from(JSON.stringify([principal, clientId]))).toString('base64url', 0, 16);
  }

  isOwn({ headers }: StoredMessage): boolean {
    return this.tag !== '' && headerText(headers, ROUTING_HEADERS.jms) === this.tag;
  }
}
