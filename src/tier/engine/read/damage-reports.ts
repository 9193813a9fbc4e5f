/** Tells the operator of the missing and damaged objects at which readers wait: one problem for each partition. */
import { millis } from '../../../../raft/index.ts';
import type { PartitionId } from '../../../partition/index.ts';
import type { Timer } from '../../../platform/ports/index.ts';
import type { BadObject, TierPlace } from '../../format/index.ts';
import type { TierContext } from '../context.ts';
import { isNeeded } from '../gaps.ts';

/** Only a reader finds out that an object was restored. Without one, the report is left to the scrub. */
const REPORTED = millis(300_000);

/** The offsets that one chunk holds, or one index describes. */
export interface ObjectSpan {
  readonly id: PartitionId;
  readonly place: TierPlace;
  readonly start: number;
  readonly end: number;
}

const keyOf = ({ place }: ObjectSpan): string => `read ${place.tierId}/${place.partition}`;

export class DamageReports {
  readonly #context: TierContext;
  readonly #open = new Map<string, { readonly span: ObjectSpan; readonly expiry: Timer }>();

  constructor(context: TierContext) {
    this.#context = context;
  }

  /** Returns the message. */
  report(span: ObjectSpan, { reason }: BadObject): string {
    const { topic, index: partition } = span.id;
    const key = keyOf(span);
    const message = `readers of ${topic}-${partition} wait at offsets ${span.start} to ${span.end - 1}, because ${reason}`;
    const next = `restore the object in the store, or see \`flotilla partition recover ${topic} ${partition}\``;
    if (this.#isObsolete(span)) return message;
    this.#context.problems.report(key, { kind: 'damaged-object', topic, partition, message, next });
    this.#open.get(key)?.expiry.cancel();
    this.#open.set(key, {
      span,
      expiry: this.#context.host.options.ports.clock.setTimer(REPORTED, () => this.#clear(key)),
    });
    return message;
  }

  onLoaded(span: ObjectSpan): void {
    const reported = this.#open.get(keyOf(span))?.span;
    if (reported?.start === span.start && reported.end === span.end) this.#clear(keyOf(span));
  }

  reconcile(): void {
    for (const [key, { span }] of this.#open) if (this.#isObsolete(span)) this.#clear(key);
  }

  close(): void {
    for (const { expiry } of this.#open.values()) expiry.cancel();
  }

  /** The records were deleted, or their loss was accepted. */
  #isObsolete({ id, place, start, end }: ObjectSpan): boolean {
    return !isNeeded(this.#context.host.image(), { ...place, topicId: id.topicId }, { base: start, end });
  }

  #clear(key: string): void {
    this.#open.get(key)?.expiry.cancel();
    this.#open.delete(key);
    this.#context.problems.clear(key);
  }
}
