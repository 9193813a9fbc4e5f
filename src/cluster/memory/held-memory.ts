/**
 * A kind of state that lives only on this node, and only while clients hold it: connections, consumers or locks.
 *
 * It may borrow what the other kinds leave. Its holders share it by a dynamic threshold, as the ports of a switch share a buffer: each
 * may have a multiple of what is still free. The largest is therefore refused first, and small ones are served until nothing is left.
 */
import { noMemoryFor } from './kinds.ts';
import type { StateKind } from './kinds.ts';

/** One holder alone gets eight ninths. */
const TIMES_FREE = 8;

export interface HeldLimits {
  /** What the kind can always have. */
  readonly floor: number;
  /** With what it can borrow now. */
  readonly limit: () => number;
  readonly isHeapShort: () => boolean;
}

export class HeldMemory {
  readonly #kind: StateKind;
  readonly #limits: HeldLimits;
  readonly #held = new Map<string, number>();
  #bytes = 0;

  constructor(kind: StateKind, limits: HeldLimits) {
    this.#kind = kind;
    this.#limits = limits;
  }

  bytes(): number {
    return this.#bytes;
  }

  limit(): number {
    return this.#limits.limit();
  }

  describe(): string {
    const [holder, bytes] = this.#held.entries().reduce((most, each) => (each[1] > most[1] ? each : most), ['', 0]);
    return `${Math.round((100 * bytes) / this.#bytes)}% of that for ${holder}`;
  }

  get refusal(): string {
    return noMemoryFor(this.#kind, this.#limits.isHeapShort() ? 0 : this.limit());
  }

  /** Charges without a check. Negative bytes are freed. */
  add(holder: string, bytes: number): void {
    const held = (this.#held.get(holder) ?? 0) + bytes;
    this.#bytes += bytes;
    if (held > 0) this.#held.set(holder, held);
    else this.#held.delete(holder);
  }

  /** How many bytes the holder may add. It is exact only below `wanted`. */
  room(holder: string, wanted: number): number {
    if (this.#limits.isHeapShort()) return 0;
    const held = this.#held.get(holder) ?? 0;
    const room = (TIMES_FREE * (this.#limits.floor - this.#bytes) - held) / (TIMES_FREE + 1);
    return room >= wanted ? room : Math.max(0, (TIMES_FREE * (this.limit() - this.#bytes) - held) / (TIMES_FREE + 1));
  }

  admits(holder: string, bytes: number): boolean {
    return this.room(holder, bytes) >= bytes;
  }

  /** For what another node has admitted: whether the kind is above its limit, and this holder has more than the average. */
  isOverdrawnBy(holder: string): boolean {
    if (this.#limits.isHeapShort()) return true;
    const isOver = this.#bytes > this.#limits.floor && this.#bytes > this.limit();
    return isOver && (this.#held.get(holder) ?? 0) * this.#held.size >= this.#bytes;
  }
}
