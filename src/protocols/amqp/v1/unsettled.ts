/** The deliveries of a session that await their outcome, and what each outcome means to a queue. */
import { DURATION_MAX_MS, errorDetails } from '../../../message/index.ts';
import type { ErrorDetails } from '../../../message/index.ts';
import type { Clock } from '../../../platform/ports/index.ts';
import type { QueueConsumer } from '../../../queue/routing/index.ts';
import type { Settlement, SourcedReceipt } from '../../../queue/service/index.ts';
import { UNACKNOWLEDGED_BYTES } from '../../../server/index.ts';
import type { MemoryCharge } from '../../../server/index.ts';
import { ACK, FAIL, REJECT, REQUEUE } from '../consuming.ts';
import type { AnyComposite, Composite, Draft } from './codec/composites.ts';
import { fieldsOf, numberOf } from './codec/values.ts';
import { DELAY_ANNOTATIONS } from './to-record.ts';

/** The application never saw it. */
export const UNSEEN: Settlement = { kind: 'release', uncounted: true };

/** What is kept of an outcome. It is worked out once for a range of deliveries, and holds nothing large. */
export interface Verdict {
  /** Null for `released`, which depends on the link. */
  readonly settlement: Settlement | null;
  /** The error of a rejection, which the dead letter shows. */
  readonly report: ErrorDetails | null;
  /** For the reply to a client that has not settled. */
  readonly state: Draft;
}

export interface Holder {
  readonly consumer: QueueConsumer;
  readonly queue: string;
  /** For a delivery that is settled without an outcome. */
  readonly defaultVerdict: Verdict | null;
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

export const ERROR_CHARACTERS_MAX = 1024;
const ACCEPTED: Verdict = { settlement: ACK, report: null, state: { kind: 'accepted' } };
const RELEASED: Verdict = { settlement: null, report: null, state: { kind: 'released' } };

export const isOutcome = ({ kind }: AnyComposite): boolean =>
  kind === 'accepted' || kind === 'rejected' || kind === 'released' || kind === 'modified';

/** Whether it has annotations that would have to be stored with the message. */
export function changesMessage(outcome: AnyComposite | null): boolean {
  const annotations = outcome?.kind === 'modified' ? fieldsOf(outcome.messageAnnotations) : null;
  return (
    annotations?.keys().some((name) => name !== DELAY_ANNOTATIONS.time && name !== DELAY_ANNOTATIONS.delay) === true
  );
}

function modification(outcome: Composite<'modified'>, clock: Clock): Settlement {
  if (outcome.undeliverableHere === true) return REJECT;
  const annotations = fieldsOf(outcome.messageAnnotations);
  const time = numberOf(annotations?.get(DELAY_ANNOTATIONS.time));
  const delay = time === null ? (numberOf(annotations?.get(DELAY_ANNOTATIONS.delay)) ?? 0) : time - clock.wallNow();
  const failed = outcome.deliveryFailed === true;
  if (delay > 0) return { kind: 'release', delayMs: Math.min(Math.ceil(delay), DURATION_MAX_MS), failed };
  return failed ? FAIL : REQUEUE;
}

/** A slice would keep its whole text. */
const shortened = (text: string): string => Buffer.from(text.slice(0, ERROR_CHARACTERS_MAX)).toString();

export function verdictOf(outcome: AnyComposite, clock: Clock): Verdict {
  if (outcome.kind === 'accepted') return ACCEPTED;
  if (outcome.kind === 'modified') {
    const state = { ...outcome, messageAnnotations: null };
    return { settlement: modification(outcome, clock), report: null, state };
  }
  if (outcome.kind !== 'rejected') return RELEASED;
  const error = outcome.error?.kind === 'error' ? outcome.error : null;
  const report =
    error &&
    errorDetails({ name: shortened(error.condition), message: shortened(error.description ?? error.condition) });
  return { settlement: REJECT, report, state: { kind: 'rejected' } };
}

/** @param verdict null if it was settled without an outcome */
export function settlementOf({ holder, endsGroup }: Held, verdict: Verdict | null): Settlement {
  const settlement = (verdict ?? holder.defaultVerdict)?.settlement ?? holder.release;
  return endsGroup && settlement === ACK ? { kind: 'ack', mayLinger: true, endsGroup } : settlement;
}

export function receiptOf(held: Held, verdict: Verdict | null): SourcedReceipt {
  return verdict?.report == null ? held : { ...held, report: verdict.report };
}

export class Unsettled {
  readonly #byId = new Map<number, Held>();
  readonly #memory: MemoryCharge;
  /** The latest delivery that has returned to its queue because its link ended. */
  #lastReturned: number | null = null;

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
    const taken = this.#takeIf((held) => held.holder === holder);
    for (const { deliveryId } of taken) this.noteReturned(deliveryId);
    return taken;
  }

  noteReturned(deliveryId: number): void {
    if (this.#lastReturned === null || ((deliveryId - this.#lastReturned) | 0) > 0) this.#lastReturned = deliveryId;
  }

  /** Whether a range may name a delivery that has returned. `taken` is what it held. */
  lacksReturned(first: number, last: number, taken: readonly Held[]): boolean {
    const span = this.#lastReturned === null ? -1 : Math.min((this.#lastReturned - first) | 0, (last - first) >>> 0);
    return span >= 0 && taken.filter(({ deliveryId }) => (deliveryId - first) >>> 0 <= span).length <= span;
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
