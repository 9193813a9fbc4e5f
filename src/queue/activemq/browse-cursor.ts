/** A JMS browser's place in a queue. It pages through the messages that were there when it opened. */
import { filterHeaders } from '../../message/index.ts';
import type { Filter } from '../../message/index.ts';
import type { Clock } from '../../platform/ports/index.ts';
import type { Operations } from '../operations/index.ts';
import { OK } from '../service/index.ts';
import type { MessageId, PeekedMessage, Result } from '../service/index.ts';
import { hasExpired } from './headers.ts';

const PAGE_MESSAGES = 200;
const VISIBLE: ReadonlySet<PeekedMessage['state']> = new Set(['ready', 'acquired']);
/** A leader's clock may be a little ahead of this node's. */
const CLOCK_SLACK_MS = 1000;

export class BrowseCursor {
  readonly #clock: Clock;
  readonly #topic: string;
  readonly #filter: Filter;
  readonly #endsAt: number;
  #next: MessageId | 'end' | 'closed' = { partition: 0, offset: 0 };

  constructor(clock: Clock, topic: string, filter: Filter) {
    this.#clock = clock;
    this.#topic = topic;
    this.#filter = filter;
    this.#endsAt = clock.wallNow() + CLOCK_SLACK_MS;
  }

  get state(): 'open' | 'end' | 'closed' {
    return typeof this.#next === 'string' ? this.#next : 'open';
  }

  close(): void {
    this.#next = 'closed';
  }

  /**
   * Reads one page. A queue that is missing is empty.
   * @param take returns false if the client has no room. That message is read again later, so nothing is buffered.
   */
  async read(operations: Operations, take: (message: PeekedMessage) => boolean): Promise<Result> {
    const from = this.#next;
    if (typeof from === 'string') return OK;
    const page = await operations.run('browse', { topic: this.#topic }, { max: PAGE_MESSAGES, from });
    if (this.state === 'closed') return OK;
    if (page.kind === 'error' && page.code !== 'not-found') return page;
    const next = page.kind === 'error' ? null : (this.#offer(page.value.messages, take) ?? page.value.next);
    if (this.#next === from) this.#next = next ?? 'end';
    return OK;
  }

  /** Returns where to go on, if not after these. */
  #offer(messages: readonly PeekedMessage[], take: (message: PeekedMessage) => boolean): MessageId | null {
    const now = this.#clock.wallNow();
    for (const stored of messages) {
      const { partition, offset, state } = stored;
      if (stored.appendedAt > this.#endsAt) return { partition: partition + 1, offset: 0 };
      if (!VISIBLE.has(state) || hasExpired(stored, now) || !this.#filter.matches(filterHeaders(stored))) continue;
      if (!take(stored)) return { partition, offset };
    }
    return null;
  }
}
