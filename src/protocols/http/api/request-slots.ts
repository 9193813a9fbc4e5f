/** Bounds how many requests of one kind run at once on a port. */
import { ANONYMOUS } from '../../../security/index.ts';
import type { Caller } from '../../../security/index.ts';

/** Requests and streams together stay below the port's 100 connections, which leaves room for health checks. */
export const RUNNING_MAX = { requests: 48, streams: 40, 'long lists': 4 };
/** Beyond those, each caller may still run this many, so that one who is throttled or waits does not shut out the others. */
const OWN_SLOTS = 8;
/** With the callers' own slots, as a multiple of {@link RUNNING_MAX}. */
const OVERBOOKING_MAX = 4;

export function ownerOf({ principal, host }: Caller): string {
  return principal === ANONYMOUS ? host : principal;
}

export class RequestSlots {
  /** What a caller who gets no slot is told. */
  readonly refusal: string;
  readonly #max: number;
  /** The owner of each running request. */
  readonly #owners: string[] = [];

  constructor(kind: keyof typeof RUNNING_MAX) {
    this.#max = RUNNING_MAX[kind];
    this.refusal = `this node already serves ${this.#max} ${kind}; retry, or use another node`;
  }

  /** Returns the function that frees the slot, or null if there is none. */
  take(caller: Caller): (() => void) | null {
    const [owners, owner] = [this.#owners, ownerOf(caller)];
    const hasOwnSlot = owners.filter((each) => each === owner).length < OWN_SLOTS;
    if (owners.length >= this.#max * (hasOwnSlot ? OVERBOOKING_MAX : 1)) return null;
    owners.push(owner);
    return () => void owners.splice(owners.indexOf(owner), 1);
  }
}
