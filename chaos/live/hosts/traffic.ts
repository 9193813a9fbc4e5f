/** The history of one producer and one consumer on a topic of their own, from which pauses and losses are computed. */
import type { Operation } from '../../report/index.ts';

/** More than one Ethernet frame. */
const BODY_BYTES = 2000;

export type Role = 'producer' | 'consumer';

export class Traffic {
  readonly topic: string;
  readonly operations: Operation[] = [];
  isSending = true;
  readonly #now: () => number;
  readonly #acknowledged: { readonly id: number; readonly sentAt: number; readonly at: number }[] = [];
  readonly #deliveredAt = new Map<number, number>();
  #reread: Set<number> | null = null;
  #sent = 0;

  constructor(topic: string, now: () => number) {
    this.topic = topic;
    this.#now = now;
  }

  get acknowledged(): number {
    return this.#acknowledged.length;
  }

  /** Acknowledged messages that the consumer has not received, or that a second reader has not found. */
  get missing(): number {
    return this.#acknowledged.filter(({ id }) => !this.#deliveredAt.has(id) || this.#reread?.has(id) === false).length;
  }

  /** @param send resolves on the acknowledgement. A rejection is recorded, not thrown. */
  async send(send: (body: string) => Promise<unknown>): Promise<void> {
    const [id, sentAt] = [(this.#sent += 1), this.#now()];
    const operation = { who: `${this.topic} producer`, what: `send ${id}`, from: sentAt };
    const index = this.operations.push({ ...operation, until: null, outcome: 'unknown' }) - 1;
    try {
      await send(`${id} `.padEnd(BODY_BYTES, 'x'));
      this.#acknowledged.push({ id, sentAt, at: this.#now() });
      this.operations[index] = { ...operation, until: this.#now(), outcome: 'done' };
    } catch (error) {
      const what = `send ${id}: ${String(error)}`;
      this.operations[index] = { ...operation, what, until: this.#now(), outcome: 'failed' };
    }
  }

  receive(body: string): void {
    const id = Number.parseInt(body, 10);
    if (!this.#deliveredAt.has(id)) this.#deliveredAt.set(id, this.#now());
    this.#record('consumer', `receive ${id}`, 'done');
  }

  recordError(role: Role, error: unknown): void {
    this.#record(role, String(error), 'failed');
  }

  /** From now on, a message is also missing until it has been passed to the returned function. */
  beginReread(): (body: string) => void {
    const found = (this.#reread = new Set<number>());
    return (body) => void found.add(Number.parseInt(body, 10));
  }

  /** Whether a message sent since `time` has been acknowledged and delivered. */
  isServedSince(time: number): boolean {
    return this.#acknowledged.some(({ id, sentAt }) => sentAt >= time && this.#deliveredAt.has(id));
  }

  /** The longest time from `since` until now without an acknowledgement, or without a first delivery. */
  longestPause(role: Role, since: number): number {
    const all = role === 'producer' ? this.#acknowledged.map(({ at }) => at) : [...this.#deliveredAt.values()];
    const times = [...all.filter((at) => at > since), this.#now()];
    return Math.max(...times.map((at, index) => at - (times[index - 1] ?? since)));
  }

  #record(role: Role, what: string, outcome: Operation['outcome']): void {
    this.operations.push({ who: `${this.topic} ${role}`, what, from: this.#now(), until: this.#now(), outcome });
  }
}
