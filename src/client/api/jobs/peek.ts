/** `queue.peek`: reads the unfinished messages of one state or of all states, without locking them. */
import { QUEUE_LIMITS } from '../../../kafka-wire/index.ts';
import { readErrors } from '../../../message/index.ts';
import type { AttemptError } from '../../../message/index.ts';
import type { KafkaClient } from '../../kafka-client.ts';
import { PEEK_STATES, QueueAdmin } from '../../queue/queue-admin.ts';
import type { PeekedMessage as PeekedRecord, PeekState } from '../../queue/queue-admin.ts';
import type { QueueSource } from '../../queue/queue-requests.ts';
import { checkOptions, integer, oneOf } from '../arguments.ts';
import { QueuedMessage } from './held-message.ts';
import type { PeekedMessage, PeekOptions } from './queue-types.ts';

class UnlockedMessage extends QueuedMessage implements PeekedMessage {
  readonly state: PeekState;
  readonly errors: readonly AttemptError[];

  constructor(topic: string, record: PeekedRecord, state: PeekState) {
    super(topic, record.topicId, record);
    this.state = state;
    this.errors = readErrors(record.errors);
  }

  protected override shownFields(): object {
    return { ...super.shownFields(), state: this.state };
  }
}

export async function peek(kafka: KafkaClient, source: QueueSource, options: PeekOptions): Promise<PeekedMessage[]> {
  checkOptions('peek', options, ['state', 'max']);
  const max = integer('max', options.max ?? 10, 1, QUEUE_LIMITS.messages);
  const states = options.state === undefined ? PEEK_STATES : [oneOf('state', options.state, PEEK_STATES)];
  // By position, because a message can change its state between two requests.
  const found = new Map<string, PeekedMessage>();
  for (const state of states) {
    if (found.size === max) break;
    for (const record of await new QueueAdmin(kafka).peek(source, { state, max: max - found.size }))
      found.set(`${record.partition}:${record.offset}`, new UnlockedMessage(source.topic, record, state));
  }
  return [...found.values()];
}
