/**
 * Reports a group whose members on this node use different filters on one subscription. As in RocketMQ, each then finishes messages
 * that the others want. A filter that comes back after another one tells such members from a consumer that has changed its filter.
 */
import type { NodeServices } from '../../index.ts';
import { reportIgnored } from '../ignored.ts';
import type { Consumed } from './groups.ts';

const SUBSCRIPTIONS_MAX = 1000;
const REMEMBERED_FILTERS = 4;
const EFFECT =
  'its members use different filters, so each loses the messages that another skips; use one group per filter';

export class GroupFilters {
  readonly #node: NodeServices;
  /** The selectors of each subscription, the latest first. */
  readonly #recent = new Map<string, readonly string[]>();

  constructor(node: NodeServices) {
    this.#node = node;
  }

  note({ topic, group }: Consumed, selector: string): void {
    const key = `${topic.id} ${group}`;
    const recent = this.#recent.get(key) ?? [];
    if (recent[0] === selector) return;
    if (recent.includes(selector))
      reportIgnored(this.#node, 'filter_expression', `group ${group} on topic ${topic.name}`, EFFECT);
    this.#recent.delete(key);
    this.#recent.set(key, [selector, ...recent.filter((each) => each !== selector)].slice(0, REMEMBERED_FILTERS));
    if (this.#recent.size > SUBSCRIPTIONS_MAX) this.#recent.delete(this.#recent.keys().next().value ?? key);
  }
}
