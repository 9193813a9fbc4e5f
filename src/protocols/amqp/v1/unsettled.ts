/** The deliveries of a session that await their outcome, and what each outcome means to a queue. */
import { DURATION_MAX_MS, errorDetails } from '../../../message/index.ts';
import type { Clock } from '../../../platform/ports/index.ts';
import type { QueueConsumer } from '../../../queue/routing/index.ts';
import type { Settlement, SourcedReceipt } from '../../../queue/service/index.ts';
import { UNACKNOWLEDGED_BYTES } from '../../../server/index.ts';
import type { MemoryCharge } from '../../../server/index.ts';
import { ACK, FAIL, REJECT, REQUEUE } from '../consuming.ts';
import type { AnyComposite } from './codec/composites.ts';
import { fieldsOf, numberOf } from './codec/values.ts';
import { DELAY_ANNOTATIONS } from './to-record.ts';

/** The application never saw it. */
export const UNSEEN: Settlement = { kind: 'release', uncounted: true };

export interface Holder {
  readonly consumer: QueueConsumer;
  readonly queue: string;
  /** For a delivery that is settled without an outcome. */
  readonly defaultOutcome: AnyComposite | null;
  /** What `released` means. */
  readonly release: Settlement;
  /** Its deliveries that open transactions hold. */
  enlisted: number;
  isOpen: boolean;
}

export interface Held extends SourcedReceipt {
  readonly deliveryId: number;
  readonly holder: Holder;
  readonly endsGroup: boolean;
}

export const isOutcome = ({ kind }: AnyComposite): boolean =>
  kind === 'accepted' || kind === 'rejected' || kind === 'released' || kind === 'modified';

/** Whether it has annotations that would have to be stored with the message. */
export function changesMessage(outcome: AnyComposite | null): boolean {
  const annotations = outcome?.kind === 'modified' ? fieldsOf(outcome.messageAnnotations) : null;
  return (
    annotations?.keys().some((name) => name !== DELAY_ANNOTATIONS.time && name !== DELAY_ANNOTATIONS.delay) === true
  );
}

export function settlementOf({ holder, endsGroup }: Held, given: AnyComposite | null, clock: Clock): Settlement {
  const outcome = given ?? holder.defaultOutcome;
  if (outcome?.kind === 'accepted') return endsGroup ? { kind: 'ack', mayLinger: true, endsGroup } : ACK;
  if (outcome?.kind === 'rejected') return REJECT;
  if (outcome?.kind !== 'modified') return holder.release;
  if (outcome.undeliverableHere === true) return REJECT;
  const annotations = fieldsOf(outcome.messageAnnotations);
  const time = numberOf(annotations?.get(DELAY_ANNOTATIONS.time));
  const delay = time === null ? (numberOf(annotations?.get(DELAY_ANNOTATIONS.delay)) ?? 0) : time - clock.wallNow();
  const failed = outcome.deliveryFailed === true;
  if (delay > 0) return { kind: 'release', delayMs: Math.min(Math.ceil(delay), DURATION_MAX_MS), failed };
  return failed ? FAIL : REQUEUE;
}

/** With the error of a rejection, which the dead letter shows. */
export function receiptOf(held: Held, outcome: AnyComposite | null): SourcedReceipt {
  if (outcome?.kind !== 'rejected' || outcome.error?.kind !== 'error') return held;
  const { condition, description } = outcome.error;
  return { ...held, report: errorDetails({ name: condition, message: description ?? condition }) };
}

export class Unsettled {
  readonly #byId = new Map<number, Held>();
  readonly #memory: MemoryCharge;

  constructor(memory: MemoryCharge) {
    this.#memory = memory;
  }

  get size(): number {
    return this.#byId.size;
  }

  /** The caller charges `UNACKNOWLEDGED_BYTES` for each. */
  add(held: Held): void {
    this.#byId.set(held.deliveryId, held);
  }

  /** Removes a range of ids, which may wrap. They stay charged until `free`. */
  take(first: number, last: number): Held[] {
    const span = (last - first) >>> 0;
    if (span >= this.#byId.size) return this.#takeIf(({ deliveryId }) => (deliveryId - first) >>> 0 <= span);
    const taken: Held[] = [];
    for (let step = 0; step <= span; step += 1) {
      const held = this.#byId.get((first + step) >>> 0);
      if (held === undefined) continue;
      this.#byId.delete(held.deliveryId);
      taken.push(held);
    }
    return taken;
  }

  takeAllOf(holder: Holder): Held[] {
    return this.#takeIf((held) => held.holder === holder);
  }

  free(count: number): void {
    this.#memory.remove(count * UNACKNOWLEDGED_BYTES);
  }

  #takeIf(matches: (held: Held) => boolean): Held[] {
    const taken = [...this.#byId.values()].filter(matches);
    for (const { deliveryId } of taken) this.#byId.delete(deliveryId);
    return taken;
  }
}
