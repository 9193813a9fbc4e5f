/**
 * Pushes check-backs to connected producers, with one poll per producer group. Only the RocketMQ protocols load this module.
 *
 * The producers take turns, so that one which cannot answer does not use up all checks.
 */
import { sleep } from '../../../platform/ports/index.ts';
import type { Clock } from '../../../platform/ports/index.ts';
import type { RequestAccess } from '../../../security/index.ts';
import type { CheckBack, HalfMessages } from '../half/index.ts';

/** A check-back that is taken after its producer has gone is repeated only 30 s later, so the poll is short. */
const POLL = { max: 64, waitMs: 2000 };
const RETRY_MS = 1000;

export interface Producer {
  readonly access: RequestAccess;
  readonly messages: HalfMessages;
  /** Kept by {@link CheckBacks}. */
  readonly producerGroups: Set<string>;
  onCheckBack(group: string, check: CheckBack): void;
}

export class CheckBacks {
  readonly #clock: Clock;
  /** A group has an entry while it is polled. */
  readonly #producers = new Map<string, Set<Producer>>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Does nothing without WRITE on the group as a transactional id. */
  join(group: string, producer: Producer): void {
    if (!producer.access.allows('write', 'transactional-id', group)) return;
    producer.producerGroups.add(group);
    const polled = this.#producers.get(group)?.add(producer);
    if (polled === undefined) void this.#poll(group, new Set([producer]));
  }

  leave(producer: Producer, groups: Iterable<string> = producer.producerGroups): void {
    for (const group of groups) {
      producer.producerGroups.delete(group);
      this.#producers.get(group)?.delete(producer);
    }
  }

  async #poll(group: string, producers: Set<Producer>): Promise<void> {
    const find = (topic?: string): Producer | undefined =>
      [...producers].find(
        ({ access }) =>
          access.allows('write', 'transactional-id', group) &&
          (topic === undefined || access.allows('write', 'topic', topic)),
      );
    const next = (topic?: string): Producer | undefined => {
      const found = find(topic);
      if (found !== undefined && producers.delete(found)) producers.add(found);
      return found;
    };
    this.#producers.set(group, producers);
    for (let producer = next(); producer !== undefined; producer = next()) {
      // Another producer may have the rights that this one lacks.
      const checks = await producer.messages.checkBacks(group, {
        ...POLL,
        mayCheck: (topic) => find(topic) !== undefined,
      });
      if (checks.kind === 'ok') for (const check of checks.value) next(check.topic)?.onCheckBack(group, check);
      else if (checks.code === 'invalid') break;
      else await sleep(this.#clock, RETRY_MS);
    }
    this.#producers.delete(group);
  }
}
