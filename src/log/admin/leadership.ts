/** Tells the application who leads. Its listeners run in a later turn, so that they cannot disturb the replica. */
import type { Group } from '../contract.ts';
import type { Leadership } from './api.ts';

interface Subscription {
  readonly listener: (leadership: Leadership) => void;
  delivered: Leadership | null;
}

// oxlint-disable-next-line no-restricted-globals -- applications expect a signal; no real timer is involved
const newController = (): AbortController => new AbortController();

export class LeadershipEvents {
  readonly #group: Group;
  readonly #subscriptions = new Set<Subscription>();
  #ending = newController();
  current: Leadership;
  /** Leaders seen so far. */
  changes = 0;

  constructor(group: Group) {
    this.#group = group;
    this.current = this.#observe();
  }

  subscribe(listener: Subscription['listener']): () => void {
    const subscription: Subscription = { listener, delivered: null };
    this.#subscriptions.add(subscription);
    this.#deliver(subscription);
    return () => void this.#subscriptions.delete(subscription);
  }

  /** Called when the role changes, and when the group stops. Campaigns that elect nobody are no change. */
  update(): void {
    const { leader, replica, stopped } = this.#group;
    if (stopped === null && leader === this.current.leader && (leader === null || replica.term === this.current.term))
      return;
    const ended = this.#ending;
    this.#ending = newController();
    this.current = this.#observe();
    for (const subscription of this.#subscriptions) this.#deliver(subscription);
    if (stopped !== null) this.#ending.abort(stopped);
    ended.abort(stopped ?? undefined);
  }

  #observe(): Leadership {
    const { replica, settings, stopped } = this.#group;
    const leader = stopped === null ? this.#group.leader : null;
    if (leader !== null) this.changes += 1;
    return { leader, term: replica.term, isLeader: leader === settings.id, signal: this.#ending.signal };
  }

  /** Skips a leadership that has ended meanwhile: a listener never starts work under a signal that is already aborted. */
  #deliver(subscription: Subscription): void {
    this.#group.host.ports.clock.defer(() => {
      if (!this.#subscriptions.has(subscription) || subscription.delivered === this.current) return;
      subscription.delivered = this.current;
      subscription.listener(this.current);
    });
  }
}
